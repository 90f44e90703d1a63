# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses a restore while etcd members outside the inventory would keep their quorum."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from typing import Any

import yaml

from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._etcd import access
from ....module_utils._etcd.quorum import quorum
from ....module_utils._kubeadm.probe import CONTROL_PLANE_LABEL
from ....module_utils._operations.rebuild import stored
from ..._run.host import Host, unique
from ..._run.inputs import PerHost
from . import decrypted
from .etcd import connection, hosts, listed, members
from .since_snapshot import read_values


def endpoints(values: Mapping[bytes, bytes]) -> list[str]:
    """The client URLs of etcd at the time of a snapshot (pure)."""
    # A broken kubeadm-config must not prevent a restore.
    with suppress(yaml.YAMLError, KeyError, TypeError):
        return list(yaml.safe_load(stored.text(values.get, stored.CLUSTER))["etcd"]["external"]["endpoints"])
    nodes = stored.nodes(values, CONTROL_PLANE_LABEL)
    return [access.url(address, access.CLIENT_PORT) for addresses in nodes.values() for address in addresses]


def question(host: Host, *, path: str) -> dict[str, Any]:
    """Options of etcd_snapshot. An unrelated machine at a former address has no certificate from etcd's CA.

    endpoint_lists: by host. Each is asked separately, because they may already be separate clusters.
    """
    options, former = connection(host), []
    if not host.yes("etcd_restore_other_cluster"):
        with suppress(KubeopsError, ValueError, IndexError):  # a damaged Node object
            former = endpoints(read_values(path, decrypted.restore_key(host, path)))
    unlisted = [url for url in unique(former) if url not in options["endpoints"]]
    shared = [urls for urls in (options["endpoints"], unlisted) if urls]
    return {
        **options,
        "endpoint_lists": {member["host"]: [[member["client_url"]], *shared] for member in members(host)},
    }


def refuse(host: Host, *, asked: PerHost) -> None:
    """If etcd has a quorum and these members are a majority, some of them are running."""
    here = [member["name"] for member in members(host)]
    views = [view for name in hosts(host) for view in asked[name].get("results", ())]
    for view in (view for view in views if view.get("quorum_lost") is False):
        others = sorted(name for name in view["members"] if name not in here)
        learners = max(0, len(view["members"]) - view["voters"])
        if len(others) - learners >= quorum(view["voters"]):
            raise Refusal(
                "etcd has a quorum with members that are not in the inventory, so the restored members would be a "
                "second cluster (split brain)",
                f"its member list includes {listed(others)}, but the inventory has only {listed(here)}",
                "add their hosts to the inventory, or stop their etcd permanently; then run again",
                rule="unlisted_members",
            )
