# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Frames go to the wrong MAC address: permanent neighbor entries, and flannel's VXLAN device (pure)."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator, Mapping
from hashlib import sha256

from ..model import LIKELY, Cause, Node
from ..remedy import Fix, Step
from . import steps
from .routing import routes
from .scene import ANY, FLANNEL, TRAFFIC, Scene, bare, gateway_of, links, tunnel

RULE = "node.neighbor"


def entries(node: Node) -> list[tuple[str, str, str]]:
    """Address, interface and MAC address of each permanent entry."""
    text = node.live["network"]["neighbors"] if "network" in node.live else ""
    return re.findall(r"^(\S+) dev (\S+) lladdr (\S+)", text or "", re.MULTILINE)


def pinned(scene: Scene) -> Iterator[Cause]:
    """A permanent entry has another MAC address than the node or pod with that address."""
    macs: dict[str, set[str]] = {}
    for __, network in scene.networks:
        for link in network["links"].values():
            for address in link["addresses"]:
                macs.setdefault(bare(address), set()).add(link["mac"])
        macs.update({address: {port["mac"]} for port in network["ports"].values() for address in port["addresses"]})
    for node in scene.nodes:
        for address, device, mac in entries(node):
            # In some networks, a router answers for all addresses.
            owner = scene.owners.get(address)
            lost = owner and scene.cut(node, owner.host) and not scene.reaches(node, owner)
            used = device == scene.bridge(node) or (device == scene.uplink(node) and lost)
            if used and mac not in macs.get(address, {mac}):
                fix = steps.network_fix("delete it", [_neighbor(address, device, None, mac).inverse])
                right = ", ".join(sorted(macs[address]))
                line = node.quote("ip neighbor", f"{address} is pinned to {mac}; its owner has {right}")
                what = f"a permanent neighbor (ARP) entry sends traffic for {address} to a wrong MAC address"
                yield Cause(RULE, (node.host,), what, (line,), fix, LIKELY, "live.node_network")


def flannel(scene: Scene) -> Iterator[Cause]:
    """flannel writes its device's settings and entries only when it starts: pkg/backend/vxlan in its source."""
    nodes = [node for node, __ in scene.networks if scene.plugin(node) == FLANNEL and scene.pod_cidrs(node)]
    nodes = [node for node in nodes if steps.restart(scene.seen, node, FLANNEL)]
    if not (nodes and scene.fails_anywhere(*ANY)):
        return
    settings = scene.usual(lambda node: links(node)[tunnel(node)]["tunnel"] if tunnel(node) else None)
    faults = {node.host: _device_fault(scene, node, settings) for node in nodes}
    up = [node for node in nodes if tunnel(node) and "UP" in links(node)[tunnel(node)]["flags"]]
    wrong = {
        node.host: dict(_wrong_entries(scene, node, [candidate for candidate in up if not faults[candidate.host]]))
        for node in up
    }
    for node in up if len(up) > 2 else ():
        # If no other node has its device right, the device or its announcement has changed.
        views = [found[node.host][0] for found in wrong.values() if node.host in found]
        if len(views) == len(up) - 1:
            faults[node.host] = f"is not where the other nodes expect it: {views[0]}"
    if twins := list(_twins(scene, up, faults)):
        yield from twins
        return
    for node in nodes:
        own = [found for host, found in wrong.get(node.host, {}).items() if not faults[host]]
        if fault := faults[node.host]:
            fix = Fix("restart flannel on this node, which sets it up again", steps.restart(scene.seen, node, FLANNEL))
            line = node.quote("flannel's device and subnet", fault)
            what = f"flannel's network {fault.partition(':')[0]}"
            yield Cause("node.link", (node.host,), what, (line,), fix, LIKELY, "live.pod_network")
        elif own:
            what = f"the neighbor or FDB entries of {tunnel(node)} are missing or wrong"
            fix = steps.network_fix(
                "write them as flannel does", [step for __, change in own for step in change], risk=""
            )
            lines = tuple(node.quote(tunnel(node), line) for line, __ in own[:5])
            yield Cause(RULE, (node.host,), what, lines, fix, kind="live.pod_network")


def _twins(scene: Scene, nodes: list[Node], faults: Mapping[str, str]) -> Iterator[Cause]:
    """Cloned machines can derive the same MAC address: MACAddressPolicy in systemd.link(5)."""
    first: dict[str, Node] = {}
    for node in sorted(nodes, key=lambda candidate: (bool(faults[candidate.host]), scene.fails(candidate, *TRAFFIC))):
        mac = links(node)[tunnel(node)]["mac"]
        if (other := first.setdefault(mac, node)) is not node:
            unique = f"02:{sha256(node.name.encode()).digest()[:5].hex(':')}"
            step = steps.link(tunnel(node), "address", old=mac, new=unique)
            text = "give it another address, and restart flannel. If /etc/machine-id is the same too, regenerate it"
            fix = steps.network_fix(text, [step], "", steps.restart(scene.seen, node, FLANNEL))
            what = f"{tunnel(node)} has the same MAC address as on {other.host}"
            yield Cause("node.link", (node.host,), what, (node.quote(tunnel(node), mac),), fix, kind="live.pod_network")


def _device_fault(scene: Scene, node: Node, usual: str | None) -> str:
    link, cidrs = links(node).get(tunnel(node)), [cidr for cidr in scene.pod_cidrs(node) if ":" not in cidr]
    written = node.live["network"]["flannel_subnet"]
    if cidrs and written != gateway_of(cidrs[0]):
        return f"has a missing or wrong /run/flannel/subnet.env: FLANNEL_SUBNET={written}, pod CIDR {cidrs[0]}"
    if not link:
        return "has no VXLAN device: other nodes have one" if usual else ""
    if usual and link["tunnel"] != usual:
        return f"has other VXLAN settings than the other nodes: {link['tunnel']} instead of {usual}"
    if not {*map(bare, cidrs)} & {*map(bare, link["addresses"])}:
        return f"has lost the address of {tunnel(node)}: it has {', '.join(link['addresses']) or 'none'}"
    return ""


def _wrong_entries(scene: Scene, node: Node, peers: list[Node]) -> Iterator[tuple[str, tuple[str, list[Step]]]]:
    """By peer: what is wrong, and the steps that correct it. With DirectRouting, a peer has no entries."""
    network, device = node.live["network"], tunnel(node)
    if network["neighbors"] is None or network["fdb"] is None:
        return
    macs = {address: mac for address, name, mac in entries(node) if name == device}
    hosts = dict(re.findall(rf"^(\S+) dev {re.escape(device)} dst (\S+)", network["fdb"], re.MULTILINE))
    direct = {route.to for route in routes(node) if route.get("via") and route.get("dev") != device}
    for peer in (peer for peer in peers if peer is not node and direct.isdisjoint(scene.pod_cidrs(peer))):
        link = links(peer)[tunnel(peer)]
        address, mac, host = bare(link["addresses"][0]), link["mac"], scene.addresses(peer)[0]
        own = (bare(cidr) for other in links(peer).values() for cidr in other["addresses"])
        if macs.get(address) != mac or (hosts.get(mac) != host and hosts.get(mac, "") not in own):
            place = f"{mac} dev {shlex.quote(device)}"
            shows = f"bridge fdb show dev {shlex.quote(device)} | grep ^{mac}"
            change = [
                _neighbor(address, device, macs.get(address), mac),
                _replaced(f"bridge fdb {{}} {place} dst {{}} self permanent", hosts.get(mac), host, shows),
            ]
            line = f"{peer.host} has {mac} at {host}, but the entries lead to {macs.get(address, 'nothing')}"
            yield peer.host, (f"{line} at {hosts.get(macs.get(address, ''), 'no host')}", change)


def _neighbor(address: str, device: str, old: str | None, new: str) -> Step:
    place = shlex.join((address, "dev", device))
    return _replaced(f"ip neighbor {{}} {place} lladdr {{}}", old, new, f"ip neighbor show {place} nud permanent")


def _replaced(template: str, old: str | None, new: str, shows: str) -> Step:
    undo = template.format("replace" if old else "del", shlex.quote(old or new))
    return Step(template.format("replace", shlex.quote(new)), undo, shows)
