# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the names in this node's API server certificate, and reissues it with more names."""

from __future__ import annotations

from pathlib import Path
from urllib.parse import urlsplit

from ..._core import paths
from ..._core.plan import Plan
from ..._core.runner import Runner
from ..._kube.api import ApiClient, admin
from ..._kubeadm import cluster_configuration, config, reconfigure, stored_configuration
from ..._kubeadm.probe import own_node_name
from ..._network.cni.installed import HTTPS_PORT
from . import plan


def observe(wanted: plan.Wanted) -> Plan:
    """Ask the API server for its certificate, and plan."""
    with admin() as api:
        return plan.certificate(wanted, reconfigure.served_names(api.url), can_sign=Path(paths.CA_KEY).exists())


def act(runner: Runner, planned: Plan, wanted: plan.Wanted) -> None:
    """Issue a certificate with all names that the present one has, and the new ones."""
    with admin() as api:
        names = sorted(reconfigure.served_names(api.url))
        text = stored_configuration.read(api)
        changed = cluster_configuration.changed(text, wanted.endpoint, plan.with_hosts(names, wanted.old))

        def configuration(directory: str) -> str:
            return node_document(api) + cluster_configuration.with_certificates(changed, directory)

        for step in planned.steps:
            reconfigure.renew_certificate(runner, configuration, step.data["names"], api.url)


def node_document(api: ApiClient) -> str:
    """kubeadm's configuration for this node, to be placed before the ClusterConfiguration."""
    own = urlsplit(api.url)
    document = config.upload_certs_document("", own.hostname or "", own.port or HTTPS_PORT)
    del document["certificateKey"]
    return config.dump([{**document, "nodeRegistration": {"name": own_node_name()}}]) + "---\n"
