# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A route is missing or wrong, or a route or a policy rule diverts the cluster's traffic (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from itertools import islice
from typing import NamedTuple

from .....module_utils._network.cni import bridge
from ..located import SERVICE
from ..model import CERTAIN, ENDPOINT, LIKELY, Cause, Node
from ..remedy import FIREWALL, Fix
from . import steps
from .routing import EVERYTHING, STANDARD_RULE, Route, Way, routes, selector, ways
from .scene import ANY, BRIDGE, FLANNEL, TRAFFIC, Scene, bare, links, subnet, tunnel, within

RULE, KIND = "pods.routes", "live.node_network"
SHOWN = 20


def to_pods(scene: Scene) -> Iterator[Cause]:
    """With bridge and flannel, each pod CIDR has one route, and nothing more specific leads elsewhere."""
    cidrs = {cidr: name for name, found in scene.seen.node_objects.items() for cidr in found.get("pod_cidrs", ())}
    lengths = {(":" in cidr, subnet(cidr).prefixlen) for cidr in cidrs}
    for node, network in scene.networks:
        if not scene.plugin(node) or None in network["routes"].values():
            continue
        present: dict[str, list[Route]] = {}
        for route in (route for route in routes(node) if not route.get("table")):
            present.setdefault(route.to if route.to in cidrs else _cidr_of(route, cidrs, lengths), []).append(route)
        change, lines, doubts = [], [], []
        for cidr, name in cidrs.items():
            own = present.get(cidr, [])
            # The kernel's routes come from addresses, which addresses.py reports.
            wrong = [
                candidate
                for candidate in own
                if candidate.get("proto") != "kernel" and not _leads_to(scene, node, candidate, name, cidr)
            ]
            quoted = [node.quote(f"wrong route to the pods of {name}", route) for route in wrong]
            peer = scene.seen.by_name.get(name)
            if wrong and not (peer and (scene.cut(node, peer.host) or (peer is node and scene.fails(node, *ANY)))):
                tested = {node.name, name} <= scene.seen.pod_test.nodes
                doubts += [line for line, route in zip(quoted, wrong) if route.type or not tested]
                continue
            change += [route.removal for route in wrong]
            lines += quoted
            if all(route in wrong or route.to != cidr for route in own) and (words := _wanted(scene, node, name, cidr)):
                change.append(steps.route(cidr, words))
                lines += () if wrong else [node.quote("routes", f"none to {cidr}, the pods of {name}")]
        text = "correct them. Check whether a script or a network manager on the node changes routes"
        certainty = CERTAIN if scene.fails_anywhere(*TRAFFIC) else LIKELY
        what, shown = "routes to pods are missing or wrong", tuple((lines or doubts)[:SHOWN])
        cause = Cause(RULE, (node.host,), what, shown, steps.network_fix(text, change), certainty, "live.pod_network")
        if shown:
            yield cause if change else steps.unproven(cause)


def _cidr_of(route: Route, cidrs: Mapping[str, str], lengths: set[tuple[bool, int]]) -> str:
    own = subnet(route.to)
    wider = (own.supernet(new_prefix=n) for six, n in lengths if six == (own.version == 6) and n <= own.prefixlen)
    return next((str(network) for network in wider if str(network) in cidrs), "")


def _leads_to(scene: Scene, node: Node, route: Route, name: str, cidr: str) -> bool:
    if route.type or ("mtu" in route.words and scene.fails_anywhere(*TRAFFIC)):
        return False
    if name == node.name:
        return route.get("dev") in (
            name for name, link in links(node).items() if link["kind"] == "bridge"
        ) and not route.get("via")
    if route.get("dev").startswith("flannel"):  # only with the backend vxlan, the gateway is in the pod CIDR
        return route.get("via") == bare(cidr) or not re.fullmatch(r"flannel\.\d+", route.get("dev"))
    # With host-gw or DirectRouting, flannel can use another address than the Node's.
    peer = scene.seen.by_name.get(name)
    if route.get("via") in scene.seen.node_objects[name]["addresses"] or not (peer and links(peer)):
        return True
    return any(route.get("via") == bare(address) for link in links(peer).values() for address in link["addresses"])


def _wanted(scene: Scene, node: Node, name: str, cidr: str) -> tuple[str, ...]:
    """Empty if no route is expected, or if another finding says why there is none."""
    found = scene.seen.node_objects[name]
    vxlan = tunnel(node, ":" in cidr)
    device = scene.bridge(node) if name == node.name else vxlan or scene.uplink(node)
    link = links(node).get(device)
    if not (link and "UP" in link["flags"] and found["ready"]):
        return ()
    if name == node.name:
        source = [bare(address) for address in link["addresses"] if str(subnet(address)) == cidr]
        return (cidr, "dev", device, "proto", "kernel", "src", source[0]) if source else ()
    if scene.plugin(node) == BRIDGE:
        via = [address for address in found["addresses"] if (":" in address) == (":" in cidr)]
        return (cidr, "via", via[0], "proto", str(bridge.PROTOCOL)) if via else ()
    peer = scene.seen.by_name.get(name)
    both_run = peer and all(steps.restart(scene.seen, end, FLANNEL) for end in (node, peer))
    if both_run and vxlan and link["addresses"]:
        return cidr, "via", bare(cidr), "dev", device, "onlink"
    return ()


class Packet(NamedTuple):
    """One that was lost. name: of its target."""

    source: str
    target: str
    name: str


def _lost(scene: Scene, node: Node) -> Iterator[Packet]:
    """Packets of the node's failed paths. Those to an address that it was seen to reach are not among them."""

    def between(sources: list[str], targets: list[str], name: str) -> Iterator[Packet]:
        return (Packet(source, to, name) for source in sources for to in targets if (":" in source) == (":" in to))

    def pods(owner: Node) -> list[str]:
        return [str(subnet(cidr)[2]) for cidr in scene.pod_cidrs(owner)]

    own = scene.addresses(node)
    for other in scene.cut_from(node)[:SHOWN]:
        if other is not node and not scene.reaches(node, other):
            yield from between(own, scene.addresses(other), f"the node {other.host}")
        yield from between(pods(node), pods(other), "pods")
    if scene.endpoint and scene.cut(node, ENDPOINT):
        yield from between(own, [scene.endpoint], "the control plane endpoint")
    if scene.fails(node, SERVICE):
        yield from between(own, _services(scene), "Services")


def _services(scene: Scene) -> list[str]:
    return [str(subnet(cidr)[1]) for cidr in scene.ranges("service_subnet")]


def diverting(scene: Scene) -> Iterator[Cause]:
    """A lost packet is discarded by a route or a policy rule, or leaves the way that it would take without it."""
    for node in (node for node, __ in scene.networks if scene.fails(node, *TRAFFIC)):
        found: dict[Way, Packet] = {}
        for packet in _lost(scene, node):
            every = list(islice(ways(node, packet.source, packet.target), 2))
            if every and _is_obstacle(scene, node, packet, every[0], every[1:]):
                found.setdefault(every[0], packet)
        yield from (_obstacle(scene, node, way, packet) for way, packet in found.items())


def _is_obstacle(scene: Scene, node: Node, packet: Packet, way: Way, later: list[Way]) -> bool:
    if packet.name == "pods" and STANDARD_RULE.match(way.rule) and scene.plugin(node):
        return False  # to_pods knows these routes
    if way.discards:
        return True
    if packet.name == "pods" and way.route and node.cilium and _is_of_cilium(way.route):
        return False
    # The packet filter translates a Service's address, and the packet is then routed again.
    if packet.name == "Services" or not later or later[0].discards or later[0].next_hop == way.next_hop:
        return False
    if packet.name == "pods" and scene.plugin(node) and later[0].route:
        return any(within(later[0].route.to, cidr) for cidr in scene.ranges("pod_subnet"))
    direct = later[0].route and (not later[0].route.get("via") or packet.name == "pods")
    return bool(direct) and scene.has_healthy and not _carries_traffic(scene, node, packet, way)


def _is_of_cilium(route: Route) -> bool:
    """It marks its routes as the kernel's, also those through other nodes: Cilium's pkg/datapath/linux/node.go."""
    return route.get("proto") == "kernel" and (
        route.get("dev").startswith(("cilium_", "lxc")) or bool(route.get("via"))
    )


def _carries_traffic(scene: Scene, node: Node, packet: Packet, way: Way) -> bool:
    """Whether the node reaches another through the same next hop, or a healthy node has the same policy route."""
    healthy = [peer for peer in scene.nodes if peer.host not in scene.failing and "network" in peer.live][:SHOWN]
    if not STANDARD_RULE.match(way.rule) and any(way in ways(peer, packet.source, packet.target) for peer in healthy):
        return True
    reached = [peer for peer in (*scene.seen.control_planes, *healthy) if scene.reaches(node, peer)]
    pairs = ((own, to) for peer in reached for own, to in zip(scene.addresses(node), scene.addresses(peer)))
    return any(other.next_hop == way.next_hop for own, to in pairs for other in islice(ways(node, own, to), 1))


def _obstacle(scene: Scene, node: Node, way: Way, packet: Packet) -> Cause:
    """Only what discards packets, or leads to one address, carries nothing else."""
    verb, version = "discards" if way.discards else "diverts", "6" if ":" in packet.target else "4"
    lines = [node.quote("route", way.route)] if way.route else []
    if way.route and STANDARD_RULE.match(way.rule):
        what, step = f"a route {verb} traffic to {packet.name}", way.route.removal
        alone = way.route.get("proto") not in ("kernel", "bird") and subnet(way.route.to).num_addresses == 1
    else:
        rule = selector(version, way.rule)
        what = f"a routing policy rule {verb} traffic to {packet.name}"
        tool, priority = f"ip -{version} rule", way.rule.partition(":")[0]
        step = steps.addition(tool, ("priority", priority, *rule.words), f"{tool} | grep ^{priority}:").inverse
        lines, alone = [node.quote("ip rule", way.rule), *lines], False
    # A VPN's kill switch discards everything else too, and a table has other routes.
    scope = way.route.to if way.route else selector(version, way.rule).get("to") or EVERYTHING[version]
    ours = [*scene.ranges("pod_subnet"), *scene.ranges("service_subnet"), packet.target]
    confined = any(within(scope, cidr) for cidr in ours) and not (way.route and way.route.get("table"))
    fix = steps.network_fix(f"delete it. {steps.AT_BOOT}", [step])
    cause = Cause("node.route", (node.host,), what, tuple(lines), fix, CERTAIN if way.discards else LIKELY, KIND)
    if confined if way.discards else alone:
        return cause
    text = "let the cluster's traffic bypass it. Do not just delete it, because other traffic may depend on it"
    return replace(cause, fix=Fix(text, FIREWALL))


def default(scene: Scene) -> Iterator[Cause]:
    """Without a default route, a node cannot even send to a Service: the kernel routes before it translates."""

    def own(node: Node) -> list[Route]:
        return [route for route in routes(node) if route.to == EVERYTHING["4"] and not route.get("table")][:1]

    def gateway(node: Node) -> str | None:
        known = "network" in node.live and node.live["network"]["routes"]["4"] is not None
        return "".join(route.get("via") or route.type or route.get("dev") for route in own(node)) if known else None

    for node, found, usual in scene.odd(gateway, *TRAFFIC):
        uplink = links(node).get(scene.uplink(node))
        ends = zip(scene.addresses(node), _services(scene))
        if found or any(next(ways(node, source, service), None) for source, service in ends):
            continue
        if uplink and re.fullmatch(r"[\d.]+", usual) and any(within(usual, address) for address in uplink["addresses"]):
            change = [steps.route(EVERYTHING["4"], ("default", "via", usual))]
            line = node.quote("default route", f"none; healthy nodes use the gateway {usual}")
            fix = steps.network_fix(f"use the gateway of the other nodes. {steps.AT_BOOT}", change)
            yield Cause("node.route", (node.host,), "the node has no default route", (line,), fix, LIKELY, KIND)


def on_link(scene: Scene) -> Iterator[Cause]:
    """The route to the node's own subnet is missing."""
    for node, network in scene.networks if scene.fails_anywhere(*TRAFFIC) else ():
        name = scene.uplink(node)
        for address in network["links"][name]["addresses"] if name and network["routes"]["4"] is not None else ():
            own = subnet(address)
            used = bare(address) in scene.addresses(node) and own.version == 4 and own.num_addresses > 1
            lost = any(within(packet.target, address) for packet in _lost(scene, node))
            if used and lost and all(route.to != str(own) for route in routes(node)):
                words = (str(own), "dev", name, "proto", "kernel", "src", bare(address))
                fix = steps.network_fix("add it again", [steps.route(str(own), words)])
                what, line = f"the node has no route to its own subnet {own}", node.quote(name, address)
                yield Cause("node.route", (node.host,), what, (line,), fix, LIKELY, "live.node_network")
