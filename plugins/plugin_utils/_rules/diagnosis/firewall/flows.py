# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The traffic that the cluster needs, and whether it was seen to fail (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from ipaddress import ip_address, ip_network

from .....module_utils._health.diagnosis.model import Peer
from .....module_utils._health.verify.pods import PORT
from ..live.scene import tunnel_port
from ..model import (
    API_SERVER,
    COMPONENTS,
    ENDPOINT,
    KUBELET_PORT,
    Cause,
    Evidence,
    Node,
    is_unanswered,
    quote_path,
    quote_peer,
    quote_pod,
)
from .model import Packet

DNS_PORT, BGP_PORT = 53, 179
# CoreDNS's liveness and readiness probes, as kubeadm configures them.
DNS_HEALTH_PORTS = (8080, 8181)
# By the interface that a CNI plugin creates: the protocol and the default port between nodes.
TUNNELS = {
    "flannel.1": ("udp", 8472), "flannel-v6.1": ("udp", 8472), "flannel.4096": ("udp", 4789),
    "flannel-wg": ("udp", 51820), "vxlan.calico": ("udp", 4789), "cilium_vxlan": ("udp", 8472),
    "cilium_geneve": ("udp", 6081),
}  # fmt: skip


@dataclass(frozen=True)
class Flow:
    """The first packet of a connection, from a host or one of its pods to another.

    Attributes:
        target: None if the address belongs to no inspected host.
        symptom: the evidence that it fails; empty if there is none.
        for_pods: whether it is pod traffic, or carries it.
        public: whether clients outside the cluster use the port too.
    """

    source: Node
    target: Node | None
    packet: Packet
    symptom: str
    for_pods: bool = False
    public: bool = False


def needed(seen: Evidence, found: Sequence[Cause]) -> list[Flow]:
    """found: the findings of the other rules."""
    nodes = [node for node in seen.reachable if address(node)]
    owners = {own: node for node in nodes for own in interfaces(node)}
    flows = [*_kubelets(seen, found), *_vrrp(nodes)]
    for node in nodes:
        flows += [*_peers(node, owners), *_own_ports(node), *_pod_paths(seen, node), *_unready_pods(seen, node)]
        flows += _test_paths(seen, node)
    usable = (flow for flow in flows if flow.packet.saddr and flow.packet.daddr)
    return [flow for flow in usable if flow.packet.family == flow.packet.reply().family]


def address(node: Node) -> str:
    """The address from which it reaches the control plane."""
    return str(node.network.get("address", ""))


def interfaces(node: Node) -> Mapping[str, str]:
    """The interface of each of its addresses."""
    return node.network.get("interfaces") or {}


def pod_subnet(seen: Evidence, member: str) -> str:
    """The cluster's pod subnet that has this address; empty if there is none."""
    given = ((node.kubernetes.get("made_with") or {}).get("pod_subnet") or "" for node in seen.control_planes)
    for subnet in ",".join((*given, *seen.migrating_subnets)).split(","):
        with suppress(ValueError):  # the flag is missing or invalid on that node
            if ip_address(member) in ip_network(subnet, strict=False):
                return subnet
    return ""


def _failure(node: Node, probe: Peer) -> str:
    return "" if probe["result"] == "open" else quote_peer(node, probe)


def _peers(node: Node, owners: Mapping[str, Node]) -> Iterator[Flow]:
    for peer in node.observed.get("peers") or ():
        source, target = node.network["ends"].get(peer["host"], ("", ""))
        owner = node if target in interfaces(node) else owners.get(target)
        packet = Packet("tcp", source, target, peer["port"])
        yield Flow(node, owner, packet, _failure(node, peer), public=peer["host"] == ENDPOINT)


def _own_ports(node: Node) -> Iterator[Flow]:
    for probe in node.network["own_ports"]:
        listens = probe["port"] in node.network["listening"]
        if listens or (probe["host"] in COMPONENTS and node.has_manifest(probe["host"])):
            packet = Packet("tcp", probe["address"], probe["address"], probe["port"])
            yield Flow(node, node, packet, _failure(node, probe))


def _kubelets(seen: Evidence, found: Sequence[Cause]) -> Iterator[Flow]:
    symptoms = {(cause.kind, host): next(iter(cause.evidence), cause.what) for cause in found for host in cause.hosts}
    for node in (node for node in seen.reachable if node.member):
        for source in seen.control_planes:
            packet = Packet("tcp", address(source), address(node), KUBELET_PORT)
            symptom = symptoms.get(("job.kubelet", node.host)) or symptoms.get(("job.kubelet_client", source.host), "")
            yield Flow(source, node, packet, symptom)


def _vrrp(nodes: Sequence[Node]) -> Iterator[Flow]:
    """A keepalived that hears no advertisements takes the virtual address too."""
    routers = [node for node in nodes if node.service("keepalived").get("active")]
    holders = [node.host for node in routers if node.network["ends"].get(ENDPOINT, [""])[-1] in interfaces(node)]
    symptom = f"{', '.join(holders)} have the virtual address at the same time" if len(holders) > 1 else ""
    for source in routers:
        for target in (node for node in routers if node is not source):
            yield Flow(source, target, Packet("vrrp", address(source), address(target)), symptom)


def _pod_paths(seen: Evidence, node: Node) -> Iterator[Flow]:
    targets = seen.cluster.get("targets") or {}
    pod = (targets.get("sources") or {}).get(node.name, {}).get("address", "") or _some_pod(seen, node)
    servers = {f"{dns_pod['name']} on {dns_pod['node']}": dns_pod for dns_pod in targets.get("dns_pods") or ()}
    for path in seen.paths.get(node.host, ()):
        source = address(node) if path["source"] == "node" else pod
        symptom = quote_path(node.host, path) if is_unanswered(path) else ""
        if path["kind"] in ("api_service", "api_server") and source == pod:
            yield from _pod_to_api(seen, node, pod, symptom)
        elif path["kind"] == "dns_pod" and (server := servers.get(path["target"])):
            target = seen.by_name.get(server["node"])
            if source != pod and (target is node or _tunnels(seen, node)):
                source = _gateway(seen, node) or source
            yield Flow(node, target, Packet("udp", source, server["address"], DNS_PORT), symptom, for_pods=True)
            if target and target is not node:
                yield from _tunnelled(seen, node, target, symptom)


def _some_pod(seen: Evidence, node: Node, last: int = 2) -> str:
    """An address that stands for a test pod, which is gone by the time a rule is changed."""
    cidrs = (seen.node_objects.get(node.name) or {}).get("pod_cidrs")
    return str(ip_network(cidrs[0])[-last]) if cidrs else ""


def _test_paths(seen: Evidence, node: Node) -> Iterator[Flow]:
    for path in seen.paths.get(node.host, ()):
        if path["kind"] == "test_pod" and path["seen"] and (target := seen.by_name.get(path["node"])):
            source, symptom = _some_pod(seen, node, 3), quote_path(node.host, path)
            if path["source"] == "node":
                source = (_gateway(seen, node) if target is node or _tunnels(seen, node) else "") or address(node)
            yield Flow(node, target, Packet("tcp", source, _some_pod(seen, target), PORT), symptom, for_pods=True)
            if target is not node:
                yield from _tunnelled(seen, node, target, symptom)


def _tunnels(seen: Evidence, node: Node) -> list[tuple[str, int]]:
    devices = (name for name in node.network["mtus"] if name in TUNNELS)
    found = [(TUNNELS[name][0], tunnel_port(node, name) or TUNNELS[name][1]) for name in devices]
    if "tunl0" in interfaces(node).values() and seen.pods_on(node, "calico-node"):
        found += [("ipip", 0), ("tcp", BGP_PORT)]
    return found


def _tunnelled(seen: Evidence, node: Node, other: Node, symptom: str) -> Iterator[Flow]:
    for protocol, port in _tunnels(seen, node):
        for source, target in ((node, other), (other, node)):
            yield Flow(source, target, Packet(protocol, address(source), address(target), port), symptom, for_pods=True)


def _gateway(seen: Evidence, node: Node) -> str:
    """The node's own address in the pod network."""
    return max((own for own in interfaces(node) if pod_subnet(seen, own)), default="")


def _pod_to_api(seen: Evidence, node: Node, pod: str, symptom: str) -> Iterator[Flow]:
    """Other hosts see the node's address instead of the pod's, which _peers covers."""
    own = [probe for probe in node.network["own_ports"] if probe["host"] == API_SERVER]
    others = [peer for peer in node.observed.get("peers") or () if peer["host"] != ENDPOINT]
    # The API server's port is the first that is probed on each control plane node.
    for probe in (own or others)[:1]:
        for server in seen.control_planes:
            packet = Packet("tcp", pod, address(server), probe["port"])
            yield Flow(node, node if server is node else None, packet, symptom, for_pods=True)


def _unready_pods(seen: Evidence, node: Node) -> Iterator[Flow]:
    """CoreDNS is not probed unless it is ready. The address after the gateway's stands for that of its pod."""
    for pod in seen.pods_on(node, "kube-dns"):
        if not pod["ready"] and (gateway := _gateway(seen, node)):
            own = str(ip_address(gateway) + 1)
            yield from _pod_to_api(seen, node, own, quote_pod(pod))
            for port in DNS_HEALTH_PORTS:
                yield Flow(node, node, Packet("tcp", gateway, own, port), quote_pod(pod), for_pods=True)
