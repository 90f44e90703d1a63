# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts join a running cluster, and which existing hosts must be updated."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from ....module_utils._operations.take_over.kubelet import filters_addresses
from ..._inventory.cluster_nodes import cluster_nodes, node_names
from ..._inventory.schema import LEFT_ALONE
from ..._plan import decide
from ..._plan.decide import Change
from ..._run import local_balancers
from ..._run.host import Host, named, unique
from ..._run.inputs import Result
from ..create import control_plane, firewall, kubespray_units
from ..windows.linux_only import refuse_unconnected

NODES = ("control_plane", "workers", "windows_workers")


def missing(host: Host, registered: Mapping[str, str]) -> list[str]:
    """Hosts without a Node object. Most are named like their Node, so few hosts' variables are read."""
    wanted = unique(*map(host.group, NODES))
    renamed = [name for name in wanted if name.lower() not in registered]
    return [node["host"] for node in cluster_nodes(renamed, host.hostvars) if node["name"] not in registered]


def unknown(host: Host, registered: Mapping[str, str]) -> list[str]:
    """Nodes that match no inventory host."""
    hosts = unique(*map(host.group, (*NODES, LEFT_ALONE)))
    left = set(registered) - {name.lower() for name in hosts}
    renamed = [name for name in hosts if name.lower() not in registered] if left else []
    return sorted(left - set(node_names(renamed, host.hostvars)))


def chosen(host: Host, *, registered: Result) -> dict[str, list[str]]:
    """The hosts that join (those given, or all that have not joined), and the unjoined hosts that are skipped."""
    refuse_unconnected(host)
    lacking = missing(host, registered["nodes"])
    requested = named(host.get("playbook_replacements") or host.get("node"))
    hosts = requested or [*lacking, *_hosts_of(host, registered["unfinished"])]
    return {"hosts": hosts, "waiting": [name for name in lacking if name not in hosts]}


def _hosts_of(host: Host, nodes: Sequence[str]) -> list[str]:
    """The hosts whose Nodes have these names."""
    members = unique(*map(host.group, NODES)) if nodes else []
    return [node["host"] for node in cluster_nodes(members, host.hostvars) if node["name"] in nodes]


def drift(host: Host) -> list[Change]:
    """Nodes that are only in the cluster or only in the inventory. Reachable hosts join in this run."""
    registered = {node["name"]: "" for node in host.live.get("pod_subnets") or ()}
    if not registered or host.joining is not None:
        return []
    silent = [name for name in missing(host, registered) if name not in host["ansible_play_hosts"]]
    return [*decide.unlisted_nodes(unknown(host, registered)), *decide.unjoined_hosts(silent)]


def beside(host: Host) -> dict[str, list[str]]:
    """Hosts to update: those with static routes and, for a new control plane node, load balancers and a single one."""
    joining, control_planes = host.joining or (), host.group("control_plane")
    static = joining and host.get("kubeops_cni") == "bridge"
    linux = unique(control_planes, host.group("workers")) if static else []
    routes = {"routes": [name for name in linux if name not in (*joining, *host.group(LEFT_ALONE))]}
    if not set(control_planes) & set(joining):
        return {"balancers": [], "alone": [], **routes}
    others = [name for name in control_planes if name not in joining]
    alone = others if len(others) == 1 and not control_plane.etcd_endpoints(host) else []
    balancers = local_balancers.hosts(host) or control_plane.balancers(host)
    return {"balancers": [name for name in balancers if name not in joining], "alone": alone, **routes}


def filtering(host: Host) -> dict[str, list[str]]:
    """The existing nodes whose kubelets would drop the packets of joining nodes, and the addresses to admit."""
    if not (host.joining and filters_addresses(host.live.get("kept_unit") or "")):
        return {}
    linux = unique(host.group("control_plane"), host.group("workers"))
    others = [name for name in linux if name not in host.joining]
    return {"filters": others, "admitted": kubespray_units.addresses(host)}


def changes(host: Host, hosts: Mapping[str, list[str]]) -> Iterator[Change]:
    """The results of beside and filtering, as plan entries."""
    local = local_balancers.in_use(host)
    reason = "a control plane node joins" + (", and every node has its own load balancer" if local else "")
    for name in hosts["balancers"]:
        yield Change("load_balancer", name, "add the new control plane node as a backend", reason, 5, False)
    yield from firewall.planned(host, hosts["balancers"], reason)
    for name in hosts["routes"]:
        yield Change("cni", name, "add routes to the pods of the new nodes", "the pod network is bridge", 1, False)
    for name in hosts.get("filters", ()):
        yield Change("node_prep", name, "admit the new nodes to the kubelet", "its unit filters addresses", 1, False)
    for name in hosts["alone"]:
        reason = "with its current flags, it would bootstrap a new cluster after a disk loss"
        yield Change("control_plane", name, "restart etcd after other members have joined", reason, 15, False)
