# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What forbids a change of the pod network or of its addresses, and what the plan has to say about it (pure)."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import ip_network

from ....module_utils._core.finding import ERROR, WARNING, Finding, counted, some
from ....module_utils._network.cni import calico, vxlan
from ....module_utils._operations.migration.calico_pools import ALL
from ....module_utils._operations.migration.flannel_settings import PORT
from ....module_utils._operations.migration.network_cluster import State
from ....module_utils._operations.migration.network_model import (
    BRIDGE,
    CALICO,
    CILIUM,
    FLANNEL,
    SUPPORTED,
    Entry,
    Move,
    Side,
)
from . import cilium_rules, pod_ranges, replaced_settings
from .model import Scene

CNI, SUBNET = "kubeops_cni", "kubeops_pod_subnet"
CLUSTER = ("cluster",)
CILIUM_GUIDE = "https://docs.cilium.io/en/stable/installation/k8s-install-migration/"
# A node's tunnel and 110 pods need two of Calico's blocks, which have 64 addresses.
CALICO_ADDRESSES = 128


def unsupported(scene: Scene, state: State, old: Side, new: Side) -> Iterator[Finding]:
    """Changes that a migration does not make."""
    before, after = old["plugin"] or "an unknown pod network", new["plugin"]
    subnet, keep = ",".join(new["subnets"]), f"set it back to {','.join(old['subnets'])}"
    if (before, after) == (CALICO, CILIUM):
        message = (
            "the cluster has Calico, which migrate_cluster does not replace. Its own policies, BGP peers and "
            "encryption would have no equivalent"
        )
        fix = f"set it back to calico or none. To migrate by hand, follow Cilium's guide: {CILIUM_GUIDE}"
        yield Finding("migration.network", ERROR, message, fix, variable=CNI, value=after)
    elif (before, after) == (BRIDGE, CILIUM):
        message = "the cluster has bridge, but a migration to Cilium starts from flannel"
        fix = "set it to flannel and run migrate_cluster; then set it to cilium, and run migrate_cluster again"
        yield Finding("migration.network", ERROR, message, fix, variable=CNI, value=after)
    elif before == after == CILIUM:
        message = "the addresses of a cluster with Cilium cannot be changed"
        yield Finding("migration.network", ERROR, message, keep, variable=SUBNET, value=subnet)
    elif old["plugin"] == after and (after not in (BRIDGE, FLANNEL, CALICO) or scene.host["kubeops_cni"] != after):
        message = f"the addresses of {before} cannot be changed, because this collection does not manage it"
        own = f", or set {CNI} to {after} and run create_cluster first" if after in (FLANNEL, CALICO) else ""
        yield Finding("migration.network", ERROR, message, keep + own, variable=SUBNET, value=subnet)
    elif old["plugin"] != after and (before, after) not in SUPPORTED:
        message = (
            f"the cluster has {before}; a migration goes from bridge to flannel or calico, or from flannel to calico "
            "or cilium"
        )
        same = before if before in (BRIDGE, FLANNEL, CALICO, CILIUM) else "none"
        yield Finding("migration.network", ERROR, message, f"set it to {same}", variable=CNI, value=after)
    elif old["plugin"] != after and old["subnets"] != new["subnets"]:
        message = "the pod network and the pod subnet cannot change in the same migration"
        fix = f"{keep} and run migrate_cluster; then change it, and run migrate_cluster again"
        yield Finding("migration.network", ERROR, message, fix, variable=SUBNET, value=subnet)
    elif [":" in cidr for cidr in old["subnets"]] != [":" in cidr for cidr in new["subnets"]]:
        message = "a migration keeps the IP families and their order"
        yield Finding("migration.network", ERROR, message, keep, variable=SUBNET, value=subnet)
    elif after == FLANNEL == before and not _is_ours(state):
        message = "flannel's objects do not have the names of its manifest"
        fix = f"{keep}, and run create_cluster first"
        yield Finding("migration.network", ERROR, message, fix, variable=SUBNET, value=subnet)


def _is_ours(state: State) -> bool:
    return {"name": "kube-flannel-ds", "namespace": "kube-flannel"} in (
        daemon_set["metadata"] for daemon_set in state["flannel"]
    )


def no_room(new: Side, nodes: int) -> Finding:
    """Old and new ranges are in use at the same time."""
    message = f"has no room for {counted(nodes, 'pod CIDR')} of /{new['prefixes'][0]} beside those that are in use"
    fix = "choose a larger subnet, or one that does not overlap the current one"
    return Finding("migration.room", ERROR, message, fix, variable=SUBNET, value=",".join(new["subnets"]))


def obstacles(scene: Scene, state: State, entry: Entry) -> Iterator[Finding]:
    """Why this cluster cannot begin the change."""
    yield from replaced_settings.findings(scene.host, state, entry)
    yield from on_nodes(scene, entry)
    if entry["old"]["plugin"] != entry["new"]["plugin"]:
        if entry["new"]["plugin"] == CALICO:
            yield from _calico(scene, state, entry)
            yield from _isolated_dns(state, "Calico")
        elif entry["new"]["plugin"] == CILIUM:
            yield from cilium_rules.obstacles(state)
            yield from _isolated_dns(state, "Cilium")
        return
    yield from _pools(state, entry)
    yield from _old_subnet_in_use(state, entry)
    for host, node in scene.nodes.items():
        if not node["kinds"]["network"]["editable"]:
            message = "the manifest of kube-controller-manager is not formatted as kubeadm writes it"
            fix = "put the old values back, and run create_cluster, which regenerates it"
            yield Finding("migration.layout", ERROR, message, fix, (host,))
    if entry["ranges"]:
        message = (
            "objects that a Node owns, such as its CSINode, are deleted with it; the kubelet creates its own again"
        )
        fix = "if other controllers keep objects for each Node, check that they create theirs again too"
        yield Finding("migration.owned_objects", WARNING, message, fix, CLUSTER)
    for name in entry["ranges"]:
        if finalizers := state["nodes"][name]["finalizers"]:
            message = f"the Node has to be created again, but the finalizer {finalizers[0]} would act on its deletion"
            fix = "detach the cluster from the controller that has set it, for the time of the migration"
            yield Finding("migration.finalizer", ERROR, message, fix, (name,))


def on_nodes(scene: Scene, entry: Entry) -> Iterator[Finding]:
    """Why these nodes cannot be prepared for it."""
    if lacking := tuple(host for host, node in scene.nodes.items() if not node["kinds"]["network"]["iptables"]):
        message = "iptables is not installed, so pods would lose their source addresses during the migration"
        yield Finding("migration.iptables", ERROR, message, "install the package iptables", lacking)
    old = entry["old"]["plugin"]
    yield from _routes(scene, entry) if old == entry["new"]["plugin"] else _configurations(scene, old)


def _isolated_dns(state: State, plugin: str) -> Iterator[Finding]:
    """Policies add up, so one that allows something may be enough. The test of each node shows whether it is."""
    for direction in ("Ingress", "Egress"):
        own = {policy["name"]: policy["dns"][direction] for policy in state["policies"] if direction in policy["dns"]}
        if own and not any(own.values()):
            message = f"{plugin} would enforce {some(list(own))}, which denies all {direction.lower()} of CoreDNS"
            also = " and calico-kube-controllers" if plugin == "Calico" else ""
            fix = f"add a NetworkPolicy that allows the traffic of CoreDNS{also}"
            yield Finding("migration.network_policies", ERROR, message, fix, CLUSTER)


def _old_subnet_in_use(state: State, entry: Entry) -> Iterator[Finding]:
    for old, new in zip(*([ip_network(cidr) for cidr in side["subnets"]] for side in (entry["old"], entry["new"]))):
        if pod_ranges.inside(new, old):
            continue
        blocks = {
            policy["name"]: [ip_network(cidr, strict=False) for cidr in policy["blocks"]]
            for policy in state["policies"]
        }
        outdated = [
            name
            for name, own in blocks.items()
            if any(map(old.overlaps, own)) and not any(pod_ranges.inside(new, block) for block in own)
        ]
        if outdated:
            message = (
                f"these NetworkPolicies have an ipBlock for pods in {old}, but none for {new}: {some(outdated, 10)}"
            )
            # A block that is larger than the subnet may be meant for other hosts.
            exact = entry["new"]["plugin"] == CALICO and any(old in blocks[name] for name in outdated)
            fix = f"add {new} to them first"
            yield Finding("migration.network_policies", ERROR if exact else WARNING, message, fix, CLUSTER)
        message = (
            f"settings of applications, routers and other firewalls that name {old} are neither checked nor changed"
        )
        fix = (
            f"add {new} to them, for example to an ingress controller's trusted proxies or a database's allowed clients"
        )
        yield Finding("migration.old_subnet", WARNING, message, fix, CLUSTER)


def _configurations(scene: Scene, plugin: str) -> Iterator[Finding]:
    for host, node in scene.nodes.items():
        if (active := node["kinds"]["network"]["active"]) != plugin:
            message = f"the node's pods use {active or 'no CNI configuration'}, and not {plugin}"
            fix = "uninstall plugins such as Multus for the time of the migration. Otherwise, run diagnose_cluster"
            yield Finding("migration.cni_configuration", ERROR, message, fix, (host,))


def _calico(scene: Scene, state: State, entry: Entry) -> Iterator[Finding]:
    encapsulation = str(scene.host.get("kubeops_calico_encapsulation") or "")
    if calico.needs_bgp(encapsulation, scene.host.get("kubeops_calico_bgp_peers")):
        message = "BGP would also announce the routes of the old pod network"
        fix = "remove kubeops_calico_encapsulation and kubeops_calico_bgp_peers until the migration has finished"
        yield Finding("migration.calico", ERROR, message, fix, CLUSTER)
    if state["flannel_settings"].get(PORT) == str(vxlan.PORT):
        message = f"flannel uses the UDP port {vxlan.PORT}, which Calico needs beside it"
        fix = f"set {CNI} to flannel and kubeops_flannel_vxlan to linux, and run create_cluster first"
        yield Finding("migration.calico", ERROR, message, fix, CLUSTER)
    if state["pools"]:
        message = f"an earlier installation of Calico has left the IP pool {state['pools'][0]['cidr']}"
        fix = (
            "deleting a CRD deletes its objects, including your own policies. List them, save what you need, and then "
            "delete Calico's CRDs: kubectl get -A $(kubectl api-resources -o name --api-group=crd.projectcalico.org "
            "| paste -sd, -)"
        )
        yield Finding("migration.calico", ERROR, message, fix, CLUSTER)
    for subnet in map(ip_network, entry["new"]["subnets"]):
        ranges = (ip_network(cidr) for node in state["nodes"].values() for cidr in node["pod_cidrs"])
        free = subnet.num_addresses - sum(pod_range.num_addresses for pod_range in ranges if pod_range.overlaps(subnet))
        if free < CALICO_ADDRESSES * len(state["nodes"]):
            message = (
                f"has {free} addresses outside the nodes' pod CIDRs, but Calico needs {CALICO_ADDRESSES} for each node"
            )
            fix = f"set {CNI} back to {entry['old']['plugin']}, and migrate to a larger pod subnet first"
            yield Finding("migration.room", ERROR, message, fix, variable=SUBNET, value=str(subnet))


def _routes(scene: Scene, entry: Entry) -> Iterator[Finding]:
    """Pods would hide these destinations. What lies in the old subnet is hidden already, or is a route to pods."""
    before, after = ([ip_network(cidr) for cidr in side["subnets"]] for side in (entry["old"], entry["new"]))
    for host, node in scene.nodes.items():
        for subnet in (item for item in after if item not in before):
            for destination, interface in pod_ranges.hidden(node["kinds"]["network"]["routes"], subnet, before):
                message = f"overlaps the node's route to {destination} ({interface}), which pods would hide"
                fix = "choose a subnet that none of the routes in `ip route show table all` overlaps"
                yield Finding("migration.routes", ERROR, message, fix, (host,), SUBNET, str(subnet))


def _pools(state: State, entry: Entry) -> Iterator[Finding]:
    if entry["new"]["plugin"] != CALICO:
        return
    before, after = ([ip_network(subnet) for subnet in side["subnets"]] for side in (entry["old"], entry["new"]))
    for pool in state["pools"]:
        cidr, retired = ip_network(pool["cidr"]), pool["cidr"] in entry["retired_pools"]
        own = any(map(cidr.overlaps, before))
        if (retired or not own) and any(map(cidr.overlaps, after)):
            message = f"overlaps Calico's IP pool {cidr}"
            fix = f"choose a subnet that {'contains the current one, or that ' if own else ''}overlaps no IP pool"
            yield Finding("migration.calico", ERROR, message, fix, variable=SUBNET, value=",".join(map(str, after)))
        elif own and (pool.get("nodeSelector") or ALL) != ALL:
            message = f"the IP pool {cidr} has the node selector {pool['nodeSelector']}, which new pools would not have"
            fix = f"set its nodeSelector to {ALL} with kubectl edit ippools"
            yield Finding("migration.calico", ERROR, message, fix, CLUSTER)


def policies(state: State, move: Move) -> Iterator[Finding]:
    """Without the collection's controller, neither flannel nor bridge enforces NetworkPolicies.

    The controller stays until every node has Calico, and so does enforcement.
    """
    if not (move.replaces_plugin and state["policies"]):
        return
    found = f"NetworkPolicies: {some([policy['name'] for policy in state['policies']], 10)}"
    if not state["enforced"] and move.plugin == CALICO:
        message = (
            f"{move.unwanted['plugin']} ignores the cluster's {found}. They begin to apply to a pod when it starts on "
            "a changed node, so from the first node on"
        )
        fix = "check that they allow what the applications need, DNS included: kubectl get networkpolicies -A -o yaml"
        yield Finding("migration.network_policies", WARNING, message, fix, CLUSTER)
    elif not state["enforced"]:
        message = f"{move.plugin} will ignore the cluster's {found}"
        fix = "afterwards, set kubeops_network_policies to true, and run create_cluster"
        yield Finding("migration.network_policies", WARNING, message, fix, CLUSTER)
    if move.unwanted["plugin"] == CALICO:
        message, fix = "Calico's own policies are deleted at the end", "save them, if you have written any"
        yield Finding("migration.network_policies", WARNING, message, fix, CLUSTER)
