# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What forbids a change of the pod network to Cilium, and what the plan has to say about it (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from ipaddress import ip_network
from typing import Any

from ....module_utils._core.finding import ERROR, Finding, some
from ....module_utils._operations.migration.flannel_settings import PORT
from ....module_utils._operations.migration.network_cluster import State
from ....module_utils._operations.migration.network_model import FLANNEL, Entry
from ..._rules.preflight.targets import POD_NETWORK, cilium_ports
from ..._run.host import Host
from ..charts import cilium
from .replaced_settings import CLUSTER, loss

RULE = "migration.cilium"
NEEDS_ALL = "a change to Cilium, or of its Services, begins only on all nodes"
OFF = (None, "", False, "false")
# With other values, the agent writes no CNI configuration, or one that a migration does not recognize.
OWN_CONFIGURATION: dict[str, tuple[object, ...]] = {
    "cni.chainingMode": (*OFF, "none", "portmap"),
    "cni.install": (None, True),
    **dict.fromkeys(("cni.customConf", "cni.chainingTarget", "cni.configMap", "cni.readCniConf"), OFF),
}
# What the chart's values may be beside another pod network. Others change the routes, the addresses or the CNI
# configuration, or attach programs to the node's interfaces, which the way back would have to remove.
COMPATIBLE: dict[str, tuple[object, ...]] = {
    "ipam.mode": ("kubernetes",),
    "routingMode": (*OFF, "tunnel"),
    "tunnelProtocol": (*OFF, "vxlan"),
    "updateStrategy.type": ("RollingUpdate",),
    "bpf.masquerade": OFF,
    **OWN_CONFIGURATION,
    **dict.fromkeys(("encryption.enabled", "hostFirewall.enabled", "bandwidthManager.enabled"), OFF),
    **dict.fromkeys(("endpointRoutes.enabled", "socketLB.enabled", "nodePort.enabled", "ipv6.enabled"), OFF),
    **dict.fromkeys(("bgpControlPlane.enabled", "l2announcements.enabled", "kubeProxyReplacement"), OFF),
}


def values_of(host: Host) -> Mapping[str, Any]:
    """The chart's values that the inventory yields."""
    return cilium.chart(host.get(cilium.VARIABLE), cilium.cluster_values(host)).values


def value(values: Mapping[str, Any], path: str) -> Any:
    """The one at a path with dots; None if it is unset."""
    found: Any = values
    for name in path.split("."):
        found = found.get(name) if isinstance(found, Mapping) else None
    return found


def not_from_chart(host: Host) -> Iterator[Finding]:
    """A migration changes the values of the release."""
    if not cilium.from_chart(host):
        message = "a migration needs Cilium from its Helm chart, but the inventory or the bundle has a manifest for it"
        yield Finding(RULE, ERROR, message, "remove cni_manifest, and use a bundle with the chart", CLUSTER)
    elif (release := cilium.without_cluster(host).release) != (usual := cilium.chart({}, {}).release):
        message, fix = f"names another release than {usual}", "migrate_cluster works only with that name and namespace"
        yield Finding(RULE, ERROR, message, fix, variable=cilium.VARIABLE, value=release)


def incompatible(host: Host, table: Mapping[str, tuple[object, ...]]) -> Iterator[Finding]:
    """table: the allowed values of each path."""
    values = values_of(host)
    for path in (path for path, allowed in table.items() if value(values, path) not in allowed):
        message, fix = (
            "has a value that this migration does not work with",
            "remove it until the migration has finished",
        )
        yield Finding(RULE, ERROR, message, fix, (), cilium.VARIABLE, f"{path}: {value(values, path)}")


def inventory(host: Host, state: State, entry: Entry) -> Iterator[Finding]:
    """For every run towards Cilium, because the last one applies the inventory's values."""
    yield from not_from_chart(host)
    if any(":" in subnet for subnet in entry["new"]["subnets"]):
        fix = f"set it back to {entry['old']['plugin']}"
        yield Finding(RULE, ERROR, "a migration to Cilium works only with IPv4", fix, (), "kubeops_cni", "cilium")
    elif "kube-proxy" not in host.get("kubeops_addons", ["kube-proxy"]):
        message = "lacks kube-proxy, but the pod network and kube-proxy cannot be replaced in the same migration"
        fix = "add kube-proxy and run migrate_cluster; then remove it, and run migrate_cluster again"
        yield Finding(RULE, ERROR, message, fix, variable="kubeops_addons", value=str(host["kubeops_addons"]))
    else:
        yield from incompatible(host, COMPATIBLE)
    yield from _unusable_port(host, state, entry)


def tunnel_port(host: Host) -> int:
    """The inventory's, or else the one that suits the cluster."""
    return cilium_ports(host.get(cilium.VARIABLE), host.live.get("cilium_port"))[0][0]


def _unusable_port(host: Host, state: State, entry: Entry) -> Iterator[Finding]:
    """Agents with different ports cannot reach each other."""
    port, running = tunnel_port(host), int(state["cilium"]["tunnel_port"] or POD_NETWORK["cilium"][0][0])
    taken = int(state["flannel_settings"].get(PORT) or POD_NETWORK[FLANNEL][0][0])
    if any(node["labelled"] for node in state["nodes"].values()) and port != running:
        message, needed = f"changes the port of Cilium's tunnel, but changed nodes use {running}", running
    elif FLANNEL in state["networks"] and port == taken:
        message, needed = f"puts Cilium's tunnel on a UDP port that {entry['old']['plugin']} uses", taken + 1
    else:
        return
    fix = f"set tunnelPort: {needed} in its values, and open that port in firewalls between the nodes"
    yield Finding(RULE, ERROR, message, fix, variable=cilium.VARIABLE, value=f"tunnelPort: {port}")


def obstacles(state: State) -> Iterator[Finding]:
    """Why this cluster cannot begin the change."""
    if state["cilium"]["defined"]:
        message = "an earlier installation of Cilium has left its CRDs, whose objects would misdirect the agents"
        fix = (
            "deleting a CRD deletes its objects, including your own policies. List them, save what you need, and then "
            "delete Cilium's CRDs: kubectl get -A $(kubectl api-resources -o name --api-group=cilium.io | paste -sd, -)"
        )
        yield Finding(RULE, ERROR, message, fix, CLUSTER)


def policies(host: Host, state: State, entry: Entry) -> Iterator[Finding]:
    """For every run that changes a node, because policies may have been created since the last one."""
    if not state["policies"]:
        return
    names = some([policy["name"] for policy in state["policies"]], 10)
    message = f"on changed nodes, these NetworkPolicies are not enforced until the migration has finished: {names}"
    if not state["enforced"]:
        message += f". Then Cilium enforces them, although {entry['old']['plugin']} may have ignored them"
    yield loss(host, "migration.policy_enforcement", message, "check that the applications can do without them so long")
    own = [*entry["new"]["subnets"], *(address for node in state["nodes"].values() for address in node["addresses"])]
    inside = list(map(ip_network, own))
    affected = [
        policy["name"]
        for policy in state["policies"]
        if any(ip_network(block, strict=False).overlaps(part) for block in policy["blocks"] for part in inside)
    ]
    if affected:  # Cilium's Documentation/network/kubernetes/policy.rst
        message = (
            "in Cilium, an ipBlock matches neither pods nor nodes, which include the API servers. These "
            f"NetworkPolicies may deny what they allow now: {some(affected, 10)}"
        )
        fix = f"select pods by their labels. For nodes, add policyCIDRMatchMode: [nodes] to {cilium.VARIABLE}.values"
        yield loss(host, "migration.ip_blocks", message, fix)
