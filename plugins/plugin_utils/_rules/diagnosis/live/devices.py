# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A network interface is down, detached, has a wrong MTU, or has a queue that loses packets (pure)."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from dataclasses import replace
from functools import partial

from ..located import LARGE, LOCAL
from ..model import CERTAIN, LIKELY, Cause, Node
from ..remedy import Fix, Step, inspect
from ..rules_pods import LINKS, VXLAN_BYTES
from . import steps
from .scene import FLANNEL, TRAFFIC, Scene, gateway_of, links

RULE = "node.link"
ETHERNET_MTU = 1500
# The kinds of interfaces that are no tunnels.
ETHERNET = ("", "veth", "bond", "vlan", "macvlan", "bridge")
# The options are those of tc-netem(8).
IMPAIRS = re.compile(r"qdisc (netem .*\b(loss|delay|corrupt|rate)\b|blackhole )|\blimit 0[pb]")
DROPS_ALL = re.compile(r"qdisc (netem .*\bloss 100%|blackhole )|\blimit 0[pb]")


def _kind(role: str) -> str:
    return "live.node_network" if role in ("lo", "uplink") else "live.pod_network"


def down(scene: Scene) -> Iterator[Cause]:
    """An interface that goes down loses its routes. flannel writes those of its tunnel when it starts."""
    for node, network in scene.networks:
        used = {name: role for role, name in scene.roles(node).items()}
        used.update({name: f"pod {port['pod']}" for name, port in network["ports"].items()})
        for name, role in used.items():
            flags = network["links"][name]["flags"]
            if "UP" not in flags:
                what, step = "is down", steps.link(name, old="down", new="up")
            elif "NOARP" in flags and (role == "bridge" or (role == "uplink" and _arp_is_usual(scene, node))):
                what, step = "has ARP turned off", steps.link(name, "arp", old="off", new="on")
            else:
                continue
            then = steps.restart(scene.seen, node, FLANNEL) if role == "tunnel" else None
            fix = steps.network_fix(
                "turn it on" + (", then restart flannel for its routes" if then else ""), [step], then=then
            )
            line = node.quote(f"{name} ({role})", f"flags: {', '.join(flags) or 'none'}")
            yield Cause(RULE, (node.host,), f"the interface {name} {what}", (line,), fix, kind=_kind(role))


def _arp_is_usual(scene: Scene, node: Node) -> bool:
    alone = scene.has_healthy and scene.fails(node, *TRAFFIC) and scene.explained_by((node.host,))
    return alone and links(node)[scene.uplink(node)]["kind"] in ETHERNET


def detached(scene: Scene) -> Iterator[Cause]:
    """Pods are not on their bridge, for example because it was deleted. A new pod creates it again."""
    for node, network in scene.networks:
        found, change, lines = network["links"], [], []
        for name, port in network["ports"].items():
            bridge, master = port["bridge"], found[name]["master"]
            if bridge != scene.bridge(node):
                continue
            if bridge not in found:
                shows = f"ls -d /proc/sys/net/ipv4/conf/{bridge}"
                change.append(Step(f"ip link add {bridge} up type bridge", f"ip link del {bridge}", shows))
                change += [steps.address(gateway_of(cidr), bridge) for cidr in scene.pod_cidrs(node)]
            if master != bridge:
                attach = steps.link(name, "master", old=master, new=bridge)
                change.append(attach if master else replace(attach, undo=f"ip link set {shlex.quote(name)} nomaster"))
                change.append(steps.link(name, "type", "bridge_slave", "hairpin", old="off", new="on"))
                lines.append(node.quote(name, f"belongs to the pod {port['pod']}, and is not a port of {bridge}"))
            elif found[name]["isolated"] and scene.fails(node, LOCAL):
                change.append(steps.link(name, "type", "bridge_slave", "isolated", old="on", new="off"))
                lines.append(node.quote(name, f"belongs to the pod {port['pod']}, and is an isolated port"))
        if lines:
            what = f"pods are cut off from the bridge {scene.bridge(node)}"
            risk = "someone may have isolated these pods on purpose"
            fix = steps.network_fix("attach them again", change, risk)
            yield Cause(RULE, (node.host,), what, tuple(lines), fix, kind="live.pod_network")


def mtu(scene: Scene) -> Iterator[Cause]:
    """A node's MTUs are not those of the others, and large packets are lost or do not fit its uplink.

    A test can pass all the same: virtual interfaces forward TCP segments without cutting them to size.
    """

    def size(role: str, node: Node) -> int | None:
        name = scene.roles(node).get(role)
        return links(node)[name]["mtu"] if name else None

    usual = {role: scene.usual(partial(size, role)) for role in ("uplink", "tunnel", "bridge")}
    needed = usual["tunnel"] + VXLAN_BYTES if usual["tunnel"] else usual["bridge"] or 0
    for node, network in scene.networks:
        uplink = size("uplink", node) or needed
        if not scene.fails_anywhere(LARGE) and uplink >= min(needed, usual["uplink"] or 0):
            continue
        # Some nodes can have jumbo frames and others not, if each node's pods fit its own uplink.
        pods = max(size("tunnel", node) or 0, size("bridge", node) or 0) + VXLAN_BYTES * bool(size("tunnel", node))
        if uplink != usual["uplink"] and uplink >= max(pods, ETHERNET_MTU) and not scene.fails(node, LARGE):
            continue
        wanted = {name: usual.get(role) for role, name in scene.roles(node).items()}
        # A bridge follows its smallest port, so the ports come first.
        ports = [name for name, port in network["ports"].items() if port["bridge"] == scene.bridge(node)]
        wanted = {**dict.fromkeys(ports, usual["bridge"]), **wanted}
        own = {name: network["links"][name]["mtu"] for name in wanted}
        wrong = {name: right for name, right in wanted.items() if right and own[name] != right}
        if not wrong:
            continue
        first = next((name for name in (*scene.roles(node).values(), *wrong) if name in wrong), "")
        change = [steps.link(name, "mtu", old=own[name], new=right) for name, right in wrong.items()]
        saved = [
            setting
            for setting in network["mtu_settings"]
            if first == scene.uplink(node) and setting["value"] == str(own[first])
        ]
        # Several of them are for several interfaces.
        if len(saved) == 1:
            change.append(steps.edit(saved[0]["path"], f"/{saved[0]['name']}/s/{own[first]}/{wrong[first]}/"))
        lines = [node.quote(name, f"MTU {own[name]}; the other nodes have {right}") for name, right in wrong.items()]
        lines += [node.quote(setting["path"], f"{setting['name']} {setting['value']}") for setting in saved]
        risk = "if this node's network cannot carry that size, set the pod network's MTU to fit instead"
        fix = steps.network_fix(f"set the MTU of the other nodes. {steps.AT_BOOT}", change, risk)
        what = f"the MTU of {first} is {own[first]} instead of {wrong[first]}, so large packets are lost"
        certainty = CERTAIN if scene.fails(node, LARGE) else LIKELY
        cause = Cause("pods.mtu", (node.host,), what, tuple(lines), fix, certainty, "live.pod_network")
        # A VPN's MTU follows from the network below it.
        tunnelled = scene.uplink(node) in wrong and network["links"][scene.uplink(node)]["kind"] not in ETHERNET
        if any(right < own[name] for name, right in wrong.items()):
            # Pods keep the MTU that they started with, and other traffic may need the larger one.
            text = (
                "lower it if no other traffic needs it. Then restart the CNI plugin's pod, and recreate the other pods"
            )
            cause = replace(cause, fix=Fix(text, LINKS))
        yield steps.unproven(cause, LINKS) if tunnelled else cause


def queues(scene: Scene) -> Iterator[Cause]:
    """Traffic control drops or delays packets. A rate limit on a pod's veth is the CNI plugin bandwidth."""
    for node, network in scene.networks:
        roles = {name: role for role, name in scene.roles(node).items()}
        for line in network["qdiscs"]:
            found = re.match(r"qdisc (\S+) (\S+) dev (\S+) (root|parent \S+)(?: refcnt \d+)?(.*)", line)
            if not found or found[3] not in (*roles, *network["ports"]):
                continue
            slow = found[3] in roles and re.search(r"^qdisc tbf .* rate \d+K?bit", line) and scene.fails(node, *TRAFFIC)
            if IMPAIRS.search(line) or slow:
                place = ["dev", found[3], *found[4].split()]
                options = re.sub(r"(?<=\d)p\b| seed \d+", "", found[5]).split()
                undo = shlex.join(["tc", "qdisc", "add", *place, "handle", found[2], found[1], *options])
                step = Step(f"tc qdisc del {shlex.join(place)}", undo, f"tc qdisc show {shlex.join(place[:2])}")
                fix = steps.network_fix("delete it", [step])
                what = f"a queueing discipline ({found[1]}) on {found[3]} drops or delays packets"
                kind, certainty = _kind(roles.get(found[3], "")), CERTAIN if scene.fails(node, *TRAFFIC) else LIKELY
                if not (DROPS_ALL.search(line) and found[3] in roles):
                    fix = Fix("delete it, unless it shapes traffic on purpose", inspect("tc -statistics qdisc"))
                yield Cause(RULE, (node.host,), what, (node.quote("tc", line),), fix, certainty, kind)
        for place_text in network["dropping_filters"] if scene.fails(node, *TRAFFIC) else ():
            what = f"a traffic control filter on {place_text.split()[1]} drops packets"
            cause = Cause(RULE, (node.host,), what, (node.quote("tc filter", place_text),), Fix("", None))
            yield steps.unproven(cause, inspect(f"tc -statistics filter show {shlex.join(place_text.split())}"))
