# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An address is missing, or is on a host or an interface where it does not belong (pure)."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from dataclasses import replace

from ...preflight import rules_vip
from ..located import START
from ..model import CERTAIN, LIKELY, Cause, Node
from ..remedy import FIREWALL, Command, Fix, shell
from . import steps
from .scene import BRIDGES, TRAFFIC, Scene, bare, gateway_of, links, subnet, within
from .steps import Step

RULE, TOOL = "node.address", "ip address"
# More hosts make a command hard to read.
MAX_HOSTS = 20
# These hold the addresses of Services or of other nodes on purpose.
HOLDERS = ("nodelocaldns", "kube-dummy-if", "cilium_host")
# During a migration, a node has those of two pod networks.
POD_DEVICES = (*BRIDGES.values(), "vxlan.calico", "vxlan-v6.calico", "tunl0")


def misplaced(scene: Scene) -> Iterator[Cause]:
    """A host answers for an address that belongs elsewhere, and keeps its own traffic to it."""
    ranges = {"Service": scene.ranges("service_subnet"), "pod": scene.ranges("pod_subnet")}
    for node, network in scene.networks:
        for name, link in network["links"].items():
            for address in link["addresses"] if name not in HOLDERS else ():
                what, certainty = _taken(scene, node, name, bare(address)), CERTAIN
                if not what and scene.fails_anywhere(*TRAFFIC):
                    what, certainty = _overlap(scene, node, name, address, ranges), LIKELY
                if what:
                    change = _removal(name, link["addresses"], address)
                    risk = "connections to this address on this host end, also those of SSH"
                    fix = steps.fix(f"remove it from {name}. {steps.AT_BOOT}", change, risk, _forget(scene, address))
                    line = node.quote(name, f"has the address {address}")
                    yield Cause(RULE, (node.host,), what, (line,), fix, certainty, "live.node_network")


def _removal(link: str, addresses: list[str], address: str) -> list[Step]:
    """The later addresses of a subnet are deleted with its first: promote_secondaries in the kernel's ip-sysctl.rst."""
    first, *later = (one for one in addresses if subnet(one) == subnet(address))
    keep = Step(shlex.join(("sysctl", "-w", f"net/ipv4/conf/{link}/promote_secondaries=1")))
    needed = first == address and later and ":" not in address
    return [*([keep] if needed else ()), steps.removal(TOOL, (address, "dev", link))]


def _forget(scene: Scene, address: str) -> Command | None:
    """Other nodes keep sending to this host until their neighbor entries expire."""
    hosts = tuple(node.host for node in scene.nodes)
    return replace(shell(f"ip neighbor flush to {bare(address)}"), on=hosts) if len(hosts) <= MAX_HOSTS else None


def _taken(scene: Scene, node: Node, link: str, address: str) -> str:
    owner = scene.owners.get(address)
    # Each host can have its own proxy on such an address.
    if subnet(address).is_loopback or subnet(address).is_link_local or address in scene.addresses(node):
        return ""
    if owner and scene.uplink(owner):
        return f"the host also has the address {address} of {owner.host}"
    announces = node.container("kube-vip") or any(rules_vip.runs(node.facts, one) for one in ("keepalived", "haproxy"))
    # A load balancer with direct server return needs the address on each of its backends.
    backend = node.control_plane and (link == "lo" or scene.seen.load_balancer != "haproxy")
    if address == scene.endpoint and not (announces or backend):
        return f"the host has the virtual address {address}, but is not a load balancer"
    return ""


def _overlap(scene: Scene, node: Node, link: str, address: str, ranges: dict[str, list[str]]) -> str:
    """The devices of a pod network are checked with their plugin."""
    if link == scene.bridge(node) or link.startswith("flannel") or bare(address) in scene.addresses(node):
        return ""
    if scene.seen.migration and scene.seen.migration.replaces_plugin and link in POD_DEVICES:
        return ""
    for name, own in ranges.items():
        for other in own if (scene.fails(node, *TRAFFIC) if name == "Service" else scene.plugin(node)) else ():
            if subnet(address).overlaps(subnet(other)):
                return f"the address {address} of {link} overlaps the {name} subnet {other}"
    return ""


def missing(scene: Scene) -> Iterator[Cause]:
    """The other nodes and the API server use a Node's first address of a family. A cloud also lists those of pods."""
    for node in (node for node, __ in scene.networks if scene.fails_anywhere(*TRAFFIC)):
        held = {bare(one): (name, one) for name, link in links(node).items() for one in link["addresses"]}
        firsts = {":" in one: one for one in reversed(scene.addresses(node))}
        for address in (one for one in firsts.values() if one not in held):
            near = [(name, one) for name, one in held.values() if within(address, one)]
            text = "if the host has a new address on purpose, run change_node_address"
            fix = Fix(f"restore the address. Or, {text}", FIREWALL)
            if near:
                step = steps.addition(TOOL, (f"{address}/{subnet(near[0][1]).prefixlen}", "dev", near[0][0]))
                fix = steps.fix(f"add it again. Or, {text}", [step], "another machine may have the address by now")
            lines = (f"Node {node.name}: InternalIP {address}", node.quote("addresses", ", ".join(held)))
            what = f"the host has lost its address {address}"
            yield Cause(RULE, (node.host,), what, lines, fix, LIKELY, "live.node_network")


def prefix(scene: Scene) -> Iterator[Cause]:
    """The node has another netmask than the nodes in its subnet."""

    def own(node: Node) -> str:
        found = links(node)[scene.uplink(node)]["addresses"] if scene.uplink(node) else ()
        return next((one for one in found if bare(one) in scene.addresses(node)[:1]), "")

    for node, __, usual in scene.odd(lambda node: str(subnet(own(node))) if own(node) else None, *TRAFFIC):
        if within(bare(own(node)), usual):
            right, name = f"{bare(own(node))}/{subnet(usual).prefixlen}", scene.uplink(node)
            change = [steps.addition(TOOL, (right, "dev", name)), steps.removal(TOOL, (own(node), "dev", name))]
            fix = steps.fix(f"change it to {right}. {steps.AT_BOOT}", change, steps.CUTS_OFF)
            what = f"the address {own(node)} has a wrong netmask"
            line = node.quote(name, f"{own(node)}; the other nodes are in {usual}")
            yield Cause(RULE, (node.host,), what, (line,), fix, LIKELY, "live.node_network")


def gateway(scene: Scene) -> Iterator[Cause]:
    """The bridge has the first address of each pod CIDR: plugins/ipam/host-local in containernetworking/plugins."""
    for node, network in scene.networks:
        name, cidrs = scene.bridge(node), scene.pod_cidrs(node)
        if not (cidrs and name in network["links"] and (network["ports"] or scene.fails(node, START))):
            continue
        own, wanted = network["links"][name]["addresses"], list(map(gateway_of, cidrs))
        wanted = [one for one in wanted if ":" not in one or any(":" in other for other in own)]
        change = [steps.removal(TOOL, (one, "dev", name)) for one in own if one not in wanted]
        if change and not scene.fails_anywhere(*TRAFFIC, START) and {*wanted} <= {*own}:
            continue
        change += [steps.addition(TOOL, (one, "dev", name)) for one in wanted if one not in own]
        if change:
            what = f"the bridge {name} has {', '.join(own) or 'no address'} instead of {', '.join(wanted)}"
            risk = "pods with an address outside the node's pod CIDR must be restarted afterwards"
            fix = steps.fix("give it the address of the pods' gateway", change, risk)
            line = f"Node {node.name}: pod CIDR {', '.join(cidrs)}"
            yield Cause(RULE, (node.host,), what, (line,), fix, kind="live.pod_network")
