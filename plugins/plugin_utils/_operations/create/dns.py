# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of the cluster DNS, and the DNS cache on each node. Unset variables leave the cluster as it is."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.utils.display import Display

from ....module_utils._network.dns import cache
from ..._inventory.cluster_nodes import node_names
from ..._run.control_plane import PATIENCE_SECONDS, ControlPlanes
from ..._run.host import Host, unique
from ..._run.maintenance import succeeded
from ..._run.step import COLLECTION, Steps, cluster_step, cluster_step_on_demand

CACHE = "kubeops_dns_cache"
SETTINGS = ("upstreams", "stub_zones", "hosts")


def _cached(host: Host) -> bool:
    return host.get(CACHE) is not None and host.yes(CACHE)


def for_kubelets(host: Host) -> dict[str, Any]:
    """Fields of KubeletConfiguration. kubeadm keeps them in an upgrade."""
    return {"clusterDNS": cache.nameservers(host["kubeops_service_subnet"])} if _cached(host) else {}


def settings(host: Host) -> dict[str, Any] | None:
    """Options of the module cluster_dns. A run for workers alone leaves the DNS as it is."""
    given = {name: host.get(f"kubeops_dns_{name}") for name in (*SETTINGS, "cache")}
    options = {name: value for name, value in given.items() if value is not None}
    if (
        not options
        or host.joining is not None
        or set(host.group("control_plane")).isdisjoint(host["ansible_play_hosts"])
    ):
        return None
    # With an external cloud provider, CoreDNS cannot be scheduled until its controller manager has been installed.
    starts = host["kubeops_cni"] != "none" and host.get("kubeops_cloud_provider") != "external"
    return {**options, "domain": host.setting("kubeops_dns_domain"), "pod_network": starts}


def only_cache(host: Host) -> dict[str, Any] | None:
    """After an upgrade, the cache gets CoreDNS's new image."""
    return {"cache": True, "domain": host.setting("kubeops_dns_domain")} if _cached(host) else None


def before_kubelets(host: Host) -> dict[str, Any] | None:
    """In a live cluster, the cache has to work before the kubelets give its address to pods."""
    live = host.live.get("pod_subnets")
    return only_cache(host) if live and host.joining is None and not host["ansible_check_mode"] else None


def _by_node(host: Host) -> dict[str, str]:
    """The inventory's hosts by node name."""
    names = unique(host.group("control_plane"), host.group("workers"))
    return dict(zip(node_names(names, host.hostvars), names))


def nodelocaldns(host: Host, *, taking_over: bool = False) -> dict[str, Any] | None:
    """Options of the module nodelocaldns; None unless the cluster was taken over from Kubespray."""
    found = (host.node_of(name).get("resolver") for name in unique(host.group("control_plane"), host.group("workers")))
    if host.joining is not None or not any(node and (taking_over or node["kubespray"]) for node in found):
        return None
    nodes = {node: host.node_of(name).get("resolver") for node, name in _by_node(host).items()}
    return {"nodes": nodes, "replaced": _cached(host)}


def retire_nodelocaldns(control_planes: ControlPlanes, host: Host, options: Mapping[str, Any]) -> dict[str, Any]:
    """Change the cluster's objects, and then one resolver at a time."""
    module, hosts = f"{COLLECTION}nodelocaldns", _by_node(host)
    result = succeeded(control_planes.run(module, options, patience=PATIENCE_SECONDS)[1])
    for edit in () if control_planes.check_mode else result["edits"]:
        own = {name: edit[name] for name in ("address", "instead")}
        succeeded(control_planes.run_on(hosts[edit["node"]], module, own))
    for line in result["stays"]:
        Display().display(line)
    return result


STEPS: Steps = {
    "nodelocaldns": cluster_step("cni", "nodelocaldns", nodelocaldns, procedure=retire_nodelocaldns),
    "dns_settings": cluster_step("cni", "cluster_dns", settings),
    "dns_cache": cluster_step_on_demand("control_plane", "cluster_dns", before_kubelets),
    "upgrade_dns_cache": cluster_step_on_demand("upgrade_cluster", "cluster_dns", only_cache),
}
