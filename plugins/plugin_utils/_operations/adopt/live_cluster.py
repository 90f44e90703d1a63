# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses the cluster settings that were read on a control plane node."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

import yaml

from ....module_utils._network.cni import vxlan
from ..._inventory.live_settings import LiveCluster
from ..._run.control_plane import GROUP


def read(answer: Mapping[str, Any], groups: Mapping[str, Any], known: Collection[str]) -> LiveCluster:
    """Parse the documents, which the node returns as text. known: names of the variables that are set."""
    defaults = [document for document in yaml.safe_load_all(answer["defaults"]) if document]
    own_balancer = answer["balanced"] or "kubeops_vip" in known or bool(groups.get("load_balancers"))
    return LiveCluster(
        cluster=yaml.safe_load(answer["cluster"]) or {},
        kubelet=yaml.safe_load(answer["kubelet"]) or {},
        kube_proxy=yaml.safe_load(answer["kube_proxy"]) or {},
        defaults={document["kind"]: document for document in defaults},
        addons=tuple(answer["addons"]),
        api_port=answer["api_port"],
        runtime=answer["runtime"],
        network=answer["network"],
        vxlan=_vxlan(answer, groups),
        calico_encapsulation=answer.get("calico_encapsulation", "") if answer["network"] == "calico" else "",
        other_balancer=len(groups.get(GROUP, [])) > 1 and not own_balancer,
        etcd_hosts=bool(groups.get("etcd")),
        hardening=answer.get("hardening", ""),
    )


def _vxlan(answer: Mapping[str, Any], groups: Mapping[str, Any]) -> str:
    """flannel's default settings need no variable, unless Windows workers would make the collection change them."""
    found = str(answer["vxlan"]) if answer["network"] == "flannel" else ""
    return found if found == vxlan.WINDOWS or groups.get("windows_workers") else ""
