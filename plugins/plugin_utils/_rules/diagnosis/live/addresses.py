# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An address is missing, or is on a host or an interface where it does not belong (pure)."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from .....module_utils._core import paths
from .....module_utils._core.finding import some
from ...preflight import rules_vip
from ..located import START
from ..model import ENDPOINT, LIKELY, Cause, Node
from ..remedy import FIREWALL, Command, Fix, Step, inspect, shell
from . import steps
from .routing import routes
from .scene import ANY, BRIDGES, TRAFFIC, Scene, bare, gateway_of, links, subnet, within
from .sysctls import values

RULE = "node.address"
# More hosts make a command hard to read.
MAX_HOSTS = 20
# These hold the addresses of Services or of other nodes on purpose.
HOLDERS = ("nodelocaldns", "kube-dummy-if", "cilium_host")
# During a migration, a node has those of two pod networks.
POD_DEVICES = (*BRIDGES.values(), "vxlan.calico", "vxlan-v6.calico", "tunl0")


def shared(scene: Scene) -> Iterator[Cause]:
    """Without --node-ip, a kubelet registers the address of the default route, which NAT gives to every machine."""
    for node, __ in scene.networks:
        if others := _sharing(scene, node):
            address = scene.addresses(node)[0]
            if address == node.address and not _registers(scene, others, address):
                what = f"the host also has the address {address} of {node.host}"
                fix = Fix("move the network that uses it there to other addresses", FIREWALL)
                line = f"Node {node.name}: InternalIP {address}, as in the inventory"
                yield Cause(RULE, tuple(others), what, (line,), fix, LIKELY, "live.node_network")
                continue
            right = node.address if node.address != address and node.address in _held(node) else "ADDRESS"
            text = (
                f"give its kubelet an address that only this host has: set --node-ip={right} in {paths.KUBELET_FLAGS}, "
                "and restart the kubelet. Put the same address in kubeops_node_ip"
            )
            fix = Fix(text, inspect(f"ip -brief address; cat {paths.KUBELET_FLAGS}"))
            lines = (f"Node {node.name}: InternalIP {address}", f"{some(others)}: the same address is on an interface")
            what = f"the Node is registered with the address {address}, which other hosts have too"
            yield Cause(RULE, (node.host,), what, lines, fix, kind="live.node_network")


def _registers(scene: Scene, hosts: list[str], address: str) -> bool:
    return any(node.host in hosts and address in scene.addresses(node) for node in scene.nodes)


def _held(node: Node) -> set[str]:
    return {bare(address) for link in links(node).values() for address in link["addresses"]}


def _sharing(scene: Scene, node: Node) -> list[str]:
    """The other hosts that have this Node's address, and need it."""
    return [
        other.host
        for address in scene.addresses(node)[:1]
        for other, link, own in scene.holders.get(address, ())
        if other is not node and link not in HOLDERS and _is_needed(scene, other, link, own)
    ]


def _is_needed(scene: Scene, node: Node, link: str, address: str) -> bool:
    """An address is spare only on lo, or beside the node's own, and if no route or login depends on it."""
    if bare(address) in (node.address, *scene.addresses(node)) or link not in ("lo", scene.uplink(node)):
        return True
    others = [other for other in links(node)[link]["addresses"] if other != address]
    used = [route for route in routes(node) if route.get("proto") != "kernel" and route.get("dev") == link]
    gateways = [route.get("via") for route in used if route.get("via") and within(route.get("via"), address)]
    only_way = any(not any(within(gateway, other) for other in others) for gateway in gateways)
    return only_way or any(route.get("src") == bare(address) for route in used)


def misplaced(scene: Scene) -> Iterator[Cause]:
    """A host answers for an address that belongs elsewhere, and keeps its own traffic to it."""
    for node, network in scene.networks:
        for name, link in network["links"].items():
            for address in link["addresses"] if name not in HOLDERS else ():
                what, owner = _taken(scene, node, name, bare(address))
                if not what or _is_needed(scene, node, name, address):
                    continue
                change = _removal(node, name, address)
                risk = "connections to this address on this host end"
                text = f"remove it from {name}. {steps.AT_BOOT}"
                fix = steps.network_fix(text, change, risk, _forget(scene, address))
                line = node.quote(name, f"has the address {address}")
                cause = Cause(RULE, (node.host,), what, (line,), fix, kind="live.node_network")
                fails = any(not ends.isdisjoint((node.host, owner)) for ends in scene.failures)
                yield cause if fails and scene.explained_by((node.host, owner)) else steps.unproven(cause)


def _removal(node: Node, link: str, address: str) -> list[Step]:
    """The later addresses of a subnet are deleted with its first: promote_secondaries in the kernel's ip-sysctl.rst."""
    first, *later = (other for other in links(node)[link]["addresses"] if subnet(other) == subnet(address))
    promote = f"net/ipv4/conf/{link}/promote_secondaries"
    keep = steps.sysctl(promote, old=values(node).get(promote, "0"), new="1")
    needed = first == address and later and ":" not in address
    return [*([keep] if needed else ()), steps.address(address, link).inverse]


def _forget(scene: Scene, address: str) -> Command | None:
    """Other nodes keep sending to this host until their neighbor entries expire."""
    hosts = tuple(node.host for node in scene.nodes)
    return replace(shell(f"ip neighbor flush to {bare(address)}"), on=hosts) if len(hosts) <= MAX_HOSTS else None


def _taken(scene: Scene, node: Node, link: str, address: str) -> tuple[str, str]:
    """What is wrong with the address, and the host that it belongs to; empty if nothing is."""
    owner = scene.owners.get(address)
    # Each host can have its own proxy on such an address.
    if subnet(address).is_loopback or subnet(address).is_link_local or address in scene.addresses(node):
        return "", ""
    if owner and scene.uplink(owner) and not _sharing(scene, owner):
        return f"the host also has the address {address} of {owner.host}", owner.host
    announces = node.container("kube-vip") or any(
        rules_vip.runs(node.facts, program) for program in ("keepalived", "haproxy")
    )
    # A load balancer with direct server return needs the address on each of its backends.
    backend = node.control_plane and (link == "lo" or scene.seen.load_balancer != "haproxy")
    if address == scene.endpoint and not (announces or backend):
        return f"the host has the virtual address {address}, but is not a load balancer", ENDPOINT
    return "", ""


def overlapping(scene: Scene) -> Iterator[Cause]:
    """The network of another interface, such as Docker's, takes the packets for pods. What is on it needs it."""
    migrating = scene.seen.migration and scene.seen.migration.replaces_plugin
    for node, network in scene.networks:
        cidrs = [cidr for other in scene.cut_from(node) for cidr in scene.pod_cidrs(other)]
        for name, link in network["links"].items() if scene.plugin(node) else ():
            ours = name == scene.bridge(node) or name.startswith("flannel") or (migrating and name in POD_DEVICES)
            for address in () if ours or name in HOLDERS else link["addresses"]:
                for cidr in (cidr for cidr in cidrs if within(address, cidr)):
                    what = f"the address {address} of {name} overlaps the pod CIDR {cidr}"
                    fix = Fix(
                        f"move the network of {name} out of the pod subnet, in the tool that created it", FIREWALL
                    )
                    line = node.quote(name, f"has the address {address}")
                    yield Cause(RULE, (node.host,), what, (line,), fix, LIKELY, "live.node_network")


def missing(scene: Scene) -> Iterator[Cause]:
    """The other nodes and the API server use a Node's first address of a family. A cloud also lists those of pods."""
    for node in (node for node, __ in scene.networks if scene.fails_anywhere(*TRAFFIC)):
        held = {bare(cidr): (name, cidr) for name, link in links(node).items() for cidr in link["addresses"]}
        firsts = {":" in cidr: cidr for cidr in reversed(scene.addresses(node))}
        for address in (cidr for cidr in firsts.values() if cidr not in held):
            near = [(name, other) for name, other in held.values() if within(address, other)]
            text = "if the host has a new address on purpose, run change_address"
            fix = Fix(f"restore the address. Or, {text}", FIREWALL)
            if near:
                step = steps.address(f"{address}/{subnet(near[0][1]).prefixlen}", near[0][0])
                fix = steps.network_fix(
                    f"add it again. Or, {text}", [step], "another machine may have the address by now"
                )
            lines = (f"Node {node.name}: InternalIP {address}", node.quote("addresses", ", ".join(held)))
            what = f"the host has lost its address {address}"
            yield Cause(RULE, (node.host,), what, lines, fix, LIKELY, "live.node_network")


def prefix(scene: Scene) -> Iterator[Cause]:
    """The node has another netmask than the nodes in its subnet."""

    def own(node: Node) -> str:
        found = links(node)[scene.uplink(node)]["addresses"] if scene.uplink(node) else ()
        return next((address for address in found if bare(address) in scene.addresses(node)[:1]), "")

    for node, __, usual in scene.odd(lambda node: str(subnet(own(node))) if own(node) else None, *TRAFFIC):
        peers = [address for other in scene.cut_from(node) for address in scene.addresses(other)]
        if within(own(node), usual) and any(within(peer, usual) and not within(peer, own(node)) for peer in peers):
            right, name = f"{bare(own(node))}/{subnet(usual).prefixlen}", scene.uplink(node)
            fix = steps.network_fix(f"add it as {right}. {steps.AT_BOOT}", [steps.address(right, name)])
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
        wanted = [address for address in wanted if ":" not in address or any(":" in other for other in own)]
        change = [steps.address(address, name).inverse for address in own if address not in wanted]
        if {*wanted} <= {*own} and not scene.fails(node, START):
            continue
        change += [steps.address(address, name) for address in wanted if address not in own]
        if change:
            what = f"the bridge {name} has {', '.join(own) or 'no address'} instead of {', '.join(wanted)}"
            risk = "pods with an address outside the node's pod CIDR must be restarted afterwards"
            fix = steps.network_fix("give it the address of the pods' gateway", change, risk)
            line = f"Node {node.name}: pod CIDR {', '.join(cidrs)}"
            cause = Cause(RULE, (node.host,), what, (line,), fix, kind="live.pod_network")
            yield cause if scene.fails(node, *ANY) or {*own} <= {*wanted} else steps.unproven(cause)
