# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about what the pod network needs from nodes and from a live cluster (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING

from ....module_utils._core.finding import ERROR, WARNING, Finding, some
from ....module_utils._core.ip import as_address
from ....module_utils._core.mappings import leaves
from ....module_utils._host.runtime import handlers
from ....module_utils._kubeadm.made_with import MIGRATE
from ....module_utils._kubeadm.state import ABSENT, COMPLETE
from ....module_utils._network.cni import compatibility, policy_manifest
from ....module_utils._operations.migration.network_model import SUPPORTED
from ..._inventory.model import networks_or_none
from ..._inventory.schema import BY_NAME, EXTRA_SERVICE_SUBNETS, NODE_RUNTIMES
from .model import Observed, Thresholds, section
from .targets import calico_uses_bgp

if TYPE_CHECKING:
    from ....module_utils._core.live_model import NodeSubnets
    from ....module_utils._core.node_model import Address

BGP_PORT = 179
# TCP ports that the upstream manifests listen on in the host's network namespace. flanneld exits if its port is taken
# (mustRunHealthz in flannel's main.go).
HOST_PORTS = {
    "flannel": {8081: "flannel's health endpoint"},
    "calico": {BGP_PORT: "Calico's BGP daemon", 9099: "Calico's health endpoint"},
}


def host_ports(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """The ports are free on new nodes. A custom manifest may use other ports, so it gets only a warning."""
    needed = HOST_PORTS.get(str(observed.inventory.value("kubeops_cni")), {})
    if observed.inventory.value("kubeops_cni") == "flannel" and observed.inventory.value("kubeops_network_policies"):
        needed = {**needed, policy_manifest.HEALTH_PORT: "the NetworkPolicy controller's health endpoint"}
    if not calico_uses_bgp(observed.inventory):
        needed = {port: purpose for port, purpose in needed.items() if port != BGP_PORT}
    level = WARNING if observed.inventory.is_given("cni_manifest") else ERROR
    for host, facts in observed.nodes():
        listening = (facts.get("listening") or ()) if observed.state(host) == ABSENT else ()
        taken = {entry["port"]: entry["process"] for entry in listening if entry["protocol"] == "tcp"}
        for port in sorted(needed.keys() & taken.keys()):
            message = f"port {port} is needed for {needed[port]}, but {taken[port] or 'another process'} listens on it"
            fix = "move that process to another port, or stop it if neither the node's routes nor its clients need it"
            yield Finding("node.port_taken", level, message, fix, hosts=(host,))


def kube_proxy(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """The published manifests reach the API server through its Service. The user's own may be set up differently.

    A live cluster may implement Services in another way, such as its own kube-proxy or Calico's eBPF data plane.
    """
    inventory = observed.inventory
    plugin, addons = inventory.value("kubeops_cni"), inventory.value("kubeops_addons")
    own = any(inventory.variables.get(host, {}).get("cni_manifest") for host in inventory.control_planes)
    missing = plugin in ("flannel", "calico") and isinstance(addons, list) and "kube-proxy" not in addons
    if missing and not own and not observed.cluster_exists:
        message = "cannot start without kube-proxy, which is missing from kubeops_addons"
        fix = "write kubeops_addons: [coredns, kube-proxy], or use Cilium, which can replace kube-proxy"
        yield Finding("network.kube_proxy", ERROR, message, fix, variable="kubeops_cni", value=plugin)


def dropped_kube_proxy(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Cilium would take over Services without a drain, and kube-proxy would stay. The user's own value opts out."""
    inventory, addons = observed.inventory, observed.inventory.value("kubeops_addons")
    follows = inventory.value("kubeops_cni") == "cilium" and not inventory.is_given("cni_manifest")
    follows = follows and "kubeProxyReplacement" not in str(inventory.value("kubeops_cilium"))
    has_both = "cilium" in observed.live_networks and observed.proxy_server
    if follows and has_both and isinstance(addons, list) and "kube-proxy" not in addons and not observed.migrating:
        fix = f"put kube-proxy back; {MIGRATE}. If only its ConfigMap in kube-system is left, delete that"
        message = "lacks kube-proxy, which the cluster has"
        yield Finding("network.kube_proxy", ERROR, message, fix, variable="kubeops_addons", value=str(addons))


def second_network(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Only a migration removes the old one. What the user's own manifest installs is unknown, so that is a warning."""
    plugin, running = observed.inventory.value("kubeops_cni"), observed.live_networks
    if running and plugin not in (*running, "none", "manifest") and not observed.migrating:
        level = WARNING if observed.inventory.is_given("cni_manifest") else ERROR
        message = f"the cluster has {' and '.join(running)}, so this would install a second pod network beside it"
        same = f"{running[0]} or none" if running[0] in BY_NAME["kubeops_cni"].choices else "none"
        fix = f"set it to {same}; migrate_cluster does not support this change"
        if (*running, plugin) in SUPPORTED:
            fix = f"set it back to {running[0]}; {MIGRATE}"
        yield Finding("network.second", level, message, fix, variable="kubeops_cni", value=plugin)


def service_subnets(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Only a migration changes the additional ones, unless the cluster's creation ended before its pod network."""
    if observed.live_service_subnets is None or observed.migrating:
        return
    live, wanted = observed.live_service_subnets, [*map(str, observed.inventory.networks(EXTRA_SERVICE_SUBNETS))]
    missing = (
        [subnet for subnet in wanted if subnet not in live] if observed.in_service or observed.live_networks else []
    )
    surplus = (
        [subnet for subnet in live if subnet not in wanted]
        if observed.inventory.is_given(EXTRA_SERVICE_SUBNETS)
        else []
    )
    parts = [f"{verb} {', '.join(subnets)}" for verb, subnets in (("lacks", missing), ("also has", surplus)) if subnets]
    if parts:
        message = f"the running cluster {', and '.join(parts)}"
        fix = (
            f"run migrate_cluster, which drains no node for this; or write {EXTRA_SERVICE_SUBNETS}: [{', '.join(live)}]"
        )
        yield Finding(
            "network.service_subnets", ERROR, message, fix, (), EXTRA_SERVICE_SUBNETS, f"[{', '.join(wanted)}]"
        )


def cilium_kernel(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """A node that has joined gets a warning, so that playbooks can still repair it.

    A joining node gets the running version, whoever installed it, before the inventory's is rolled out.
    """
    given = observed.inventory.value("kubeops_cilium") if observed.inventory.value("kubeops_cni") == "cilium" else None
    version = observed.live_cilium or (str(given.get("version") or "") if isinstance(given, Mapping) else "")
    for host, facts in observed.nodes():
        if needed := compatibility.cilium_needed(version, str(facts.get("kernel") or "")):
            level = ERROR if observed.state(host) == ABSENT else WARNING
            message = f"the agent of Cilium {version} exits on the kernel {facts['kernel']}"
            fix = f"use Cilium {needed} or later, or a kernel older than 7.2"
            if observed.live_cilium and level == ERROR:
                fix += ". Upgrade Cilium before you add this host to the inventory"
            yield Finding("network.cilium_kernel", level, message, fix, (host,), "kubeops_cilium", version)


def cilium_sandboxes(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Cilium does not see the sockets in a sandbox (Cilium's Documentation/network/kubernetes/kubeproxy-free.rst).

    A run for all nodes sets the chart's value, unless the user has turned it off. A node that had the sandbox before
    gets a warning, so that playbooks can still repair or replace it.
    """
    inventory, from_chart = observed.inventory, observed.cilium_from_chart
    own = leaves(inventory.mapping("kubeops_cilium")).get(("values", "socketLB", "hostNamespaceOnly"))
    settled = from_chart and (str(own).lower() == "false" or {*observed.left_out}.isdisjoint(inventory.nodes))
    if not observed.cilium_at_pod_sockets or settled or observed.migrating:
        return
    message = "its pods would reach no Service, because the running Cilium lacks socketLB.hostNamespaceOnly"
    fix = "first set it to true in the running Cilium. In a manifest, its name is bpf-lb-sock-hostns-only"
    if from_chart:
        fix = "run create_cluster without --limit. It joins new hosts, and restarts Cilium's agents one node at a time"
    for host, _facts in observed.nodes():
        # Adopted nodes get their label only from the first create_cluster, which cannot change another Cilium.
        had_it = inventory.node_name(host) in observed.sandbox_nodes or not from_chart
        level = WARNING if observed.replacing or (had_it and observed.state(host) == COMPLETE) else ERROR
        for name in handlers.sandboxes(inventory.value(NODE_RUNTIMES, host)):
            yield Finding("network.cilium_sandbox", level, message, fix, (host,), NODE_RUNTIMES, name)


def added_family(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """A Node's podCIDRs are immutable, and flanneld exits without one for each IP family of its configuration.

    See configureDeviceIPv4IPv6 in flannel's pkg/backend/vxlan/vxlan.go. If the cluster has the second subnet already,
    this is a warning, because the nodes are repaired with playbooks that run preflight.
    """
    counts = {node["name"]: len(node["pod_cidrs"]) for node in observed.live_nodes}
    lacking = [name for name, count in counts.items() if count == 1]
    if not _dual_stack_flannel(observed) or not lacking:
        return
    value = str(observed.inventory.value("kubeops_pod_subnet"))
    live = [section(observed.kubernetes(host), "made_with").get("pod_subnet") for host in observed.facts]
    applied = any("," in (subnet or "") for subnet in live) or 2 in counts.values()
    if applied:
        message = (
            f"is dual-stack, but {some(lacking)} joined with one pod CIDR; flannel exits there at its next restart"
        )
        fix = "remove these nodes with remove_node and join them again with add_nodes, one at a time"
    else:
        message = (
            "adds a second IP family to a live cluster. Existing nodes cannot get a second pod CIDR, so flannel would "
            f"exit at its next restart on {some(lacking)}"
        )
        fix = "remove the second pod subnet and the second service subnet. Dual-stack needs a new cluster"
    # A run without a joined control plane changes neither the subnets nor flannel.
    level = WARNING if applied or not any(live) else ERROR
    yield Finding("network.added_family", level, message, fix, variable="kubeops_pod_subnet", value=value)


def flannel_addresses(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Dual-stack flannel finds its interface by the node's first address, and takes both families from it."""
    if not _dual_stack_flannel(observed):
        return
    first = networks_or_none(observed.inventory.value("kubeops_pod_subnet"))[0].version
    for host, facts in observed.nodes():
        given = observed.inventory.node_ips(host)
        problem = _address_problem(given, facts.get("addresses") or (), first)
        if problem:
            level = ERROR if observed.state(host) == ABSENT else WARNING
            fix = f"set kubeops_node_ip to an IPv4 and an IPv6 address of one interface, with IPv{first} first"
            yield Finding("network.flannel_address", level, problem, fix, (host,), "kubeops_node_ip", ",".join(given))


def _address_problem(given: Iterable[str], entries: Iterable[Address], first: int) -> str:
    """Link-local addresses are not among the entries; flannel would fall back to one."""
    wanted = [address for address in map(as_address, given) if address]
    interface_of = {address: entry.get("interface") for entry in entries if (address := as_address(entry["address"]))}
    if not wanted or any(address not in interface_of for address in wanted):
        return ""  # another rule reports it
    interface = interface_of[wanted[0]]
    if wanted[0].version != first:
        return f"starts with an IPv{wanted[0].version} address, but flannel needs the order of kubeops_pod_subnet"
    if any(interface_of[address] != interface for address in wanted):
        return "has addresses on two interfaces, but dual-stack flannel uses only one interface"
    if all(address.version == first for address, name in interface_of.items() if name == interface):
        return (
            f"is on {interface}, which has only IPv{first} addresses, but dual-stack flannel needs both families there"
        )
    return ""


def other_family_first(nodes: Iterable[NodeSubnets]) -> list[str]:
    """Dual-stack Nodes whose first address and first pod CIDR are of different IP families."""
    dual_stack = (node for node in nodes if node["addresses"] and len(node["pod_cidrs"]) > 1)
    return [node["name"] for node in dual_stack if (":" in node["addresses"][0]) != (":" in node["pod_cidrs"][0])]


def _dual_stack_flannel(observed: Observed) -> bool:
    subnets = networks_or_none(observed.inventory.value("kubeops_pod_subnet"))
    return observed.inventory.value("kubeops_cni") == "flannel" and len(subnets) > 1


RULES = (
    host_ports,
    kube_proxy,
    dropped_kube_proxy,
    second_network,
    service_subnets,
    cilium_kernel,
    cilium_sandboxes,
    added_family,
    flannel_addresses,
)
