# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restarts the agents whose restored CiliumNode has an old address of their node.

Other nodes send the pods' traffic there. An agent writes the object only when it starts, or when its Node's labels or
annotations change (Cilium's pkg/nodediscovery/nodediscovery.go).
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from ..._core.plan import Plan, Step
from ..._health.system_objects.model import Item
from ..._kube import api_object
from ..._kube.api import ApiClient, object_path
from ..._kube.daemon_set import DaemonSet
from ..migration.cilium_cluster import API
from . import cilium


def stale(cilium_nodes: Iterable[Item], nodes: Iterable[Item]) -> Iterator[str]:
    """The Ready nodes whose CiliumNode has an InternalIP that the Node lacks (pure)."""
    own = {node["metadata"]["name"]: api_object.internal_ips(node) for node in nodes if api_object.is_ready(node)}
    for item in cilium_nodes:
        published = {entry["ip"] for entry in item["spec"].get("addresses", ()) if entry["type"] == "InternalIP"}
        if (addresses := own.get(item["metadata"]["name"])) and not published.issubset(addresses):
            yield item["metadata"]["name"]


def restart(api: ApiClient, timeout: float, check_mode: bool) -> Plan:
    """One at a time."""
    found = api.items(object_path("ciliumnodes", "", group=API), ("spec.addresses",))
    names = list(stale(found, api.each(object_path("nodes", "")))) if found else []
    for item in cilium.agents(api) if names and not check_mode else ():
        for name in names:
            DaemonSet(api, item["metadata"]["namespace"], item["metadata"]["name"]).replace(name, timeout, always=True)
    return Plan(tuple(Step("restart", f"Cilium on {name}", "its CiliumNode has an old address") for name in names))
