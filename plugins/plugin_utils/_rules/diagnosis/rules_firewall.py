# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host's firewall blocks traffic that the cluster needs (pure).

Each connection that was seen to fail is followed through the rules of the hosts at both ends, and so is its reply.
No rule is ever deleted, because nothing shows what else it keeps out.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import lru_cache
from ipaddress import collapse_addresses, ip_address, ip_network

from ....module_utils._core.finding import some
from ....module_utils._health.diagnosis.rulesets import NFT
from .firewall import changes, flows, iptables, nftables
from .firewall.changes import Opening
from .firewall.flows import Flow
from .firewall.model import NEW, Block, Packet, blocks
from .live import routing, steps
from .model import CERTAIN, LIKELY, Cause, Evidence, Node
from .remedy import FIREWALL, Fix, playbook

KIND = "network.blocked"
# The hooks of netfilter that a packet passes, by whether its source and its destination are the host itself.
HOOKS = {
    (True, True): ("output", "postrouting", "prerouting", "input"),
    (True, False): ("output", "postrouting"),
    (False, True): ("prerouting", "input"),
    (False, False): ("prerouting", "forward", "postrouting"),
}
Hit = tuple[Flow, Block]
# Every node can have a route to each of the others.
_network = lru_cache(maxsize=8192)(ip_network)


def blocked(seen: Evidence, found: Sequence[Cause]) -> Iterator[Cause]:
    """One finding for each host whose rules explain a symptom. found: the findings of the other rules."""
    filtering = [node for node in seen.reachable if node.network.get("rulesets")]
    by_host: dict[str, list[Flow]] = {}
    for flow in flows.needed(seen, found) if filtering else ():
        for host in dict.fromkeys((flow.source.host, (flow.target or flow.source).host)):
            by_host.setdefault(host, []).append(flow)
    for node in filtering:
        own = by_host.get(node.host, [])
        if failed := list(_hits(seen, node, [flow for flow in own if flow.symptom])):
            # The same rule can block more, which would fail next.
            rules = {block.rule for __, block in failed}
            others = _hits(seen, node, [flow for flow in own if not flow.symptom])
            hidden = [(flow, block) for flow, block in others if block.sure and block.rule in rules]
            cause = _cause(node, failed, _fix(seen, node, [*failed, *hidden]))
            yield steps.unproven(cause) if all(_is_diverted(seen, flow) for flow, __ in failed) else cause


def _is_diverted(seen: Evidence, flow: Flow) -> bool:
    """A node that does not send from its own address may have a wrong route, and the rule may be right."""
    own, source = (seen.node_objects.get(flow.source.name) or {}).get("addresses"), flow.packet.saddr
    remote = flow.target is not None and flow.target is not flow.source
    return bool(own and remote and source not in (*own, flow.source.address) and not flows.pod_subnet(seen, source))


def _hits(seen: Evidence, node: Node, wanted: Sequence[Flow]) -> Iterator[Hit]:
    tables = [
        (nftables.parse if ruleset["tool"] == NFT else iptables.parse)(
            ruleset["tool"], ruleset["table"], ruleset["lines"]
        )
        for ruleset in (node.network["rulesets"] if wanted else ())
    ]
    for flow in wanted:
        # Tunnels and VRRP have no replies.
        replies = flow.packet.protocol == "tcp" or flow.packet.dport == flows.DNS_PORT
        for packet in (flow.packet, flow.packet.reply()) if replies else (flow.packet,):
            of_pod = any(flows.pod_subnet(seen, address) for address in (packet.saddr, packet.daddr))
            hooks, routed = _routed(node, replace(packet, between_hosts=not of_pod))
            every = (block for table in tables for block in blocks(table, hooks, routed))
            yield from ((flow, block) for block in every if block.sure or _is_listening(flow))


def _is_listening(flow: Flow) -> bool:
    """Whether a stopped server cannot be the reason."""
    listening = flow.target.network.get("listening", ()) if flow.target and not flow.for_pods else ()
    return flow.packet.dport in listening


def _routed(node: Node, packet: Packet) -> tuple[tuple[str, ...], Packet]:
    """The hooks that the packet passes on this host, and the packet with its interfaces."""
    sent, received = (address in flows.interfaces(node) for address in (packet.saddr, packet.daddr))
    iif, oif = (_interface(node, address) for address in (packet.saddr, packet.daddr))
    return HOOKS[sent, received], replace(packet, iif=iif, oif=oif, daddr_type="local" if received else "unicast")


def _interface(node: Node, address: str) -> str:
    if address in flows.interfaces(node):
        return "lo"
    if way := next(routing.ways(node, flows.address(node), address), None):
        return way.next_hop[1]
    routes = ((_network(network), name) for network, name in node.network["routes"].items())
    wanted = ip_address(address)
    return str(max(((network.prefixlen, name) for network, name in routes if wanted in network), default=(0, ""))[1])


def _cause(node: Node, hits: Sequence[Hit], fix: Fix) -> Cause:
    ports = _unique(_port(flow.packet) for flow, __ in hits)
    rules = _unique(_quote(node, block) for __, block in hits)
    symptoms = _unique(flow.symptom for flow, __ in hits)
    rule = "pods.firewall" if all(flow.for_pods for flow, __ in hits) else "start.network"
    return Cause(
        "join.endpoint" if node.member and node.absent else rule,
        (node.host,),
        f"a firewall rule blocks {some(ports)}",
        (*rules, *symptoms[:3]),
        fix,
        CERTAIN if any(block.sure for __, block in hits) else LIKELY,
        KIND,
    )


def _port(packet: Packet) -> str:
    return f"{packet.protocol.upper()} port {packet.dport}" if packet.dport else packet.protocol.upper()


def _quote(node: Node, block: Block) -> str:
    tool = changes.manager(block) or block.table.tool
    return node.quote(f"{tool}, table {block.table.name}, chain {block.rule.chain}", block.rule.text)


def _fix(seen: Evidence, node: Node, hits: Sequence[Hit]) -> Fix:
    """The rule stays, and gets exceptions."""
    if any(_skips_policies(block) for __, block in hits):
        text = "move the rule behind the CNI plugin's chains, or narrow it. An exception would bypass NetworkPolicies"
        return Fix(text, FIREWALL)
    exceptions = [
        changes.exception(block, opening) for flow, block in hits for opening in _openings(seen, node, flow, block)
    ]
    if None in exceptions:
        text = "create_cluster restores the cluster's rules in firewalld. If a policy of yours has this rule, change it"
        return Fix(text, playbook("create_cluster"))
    added = list(dict.fromkeys(filter(None, exceptions)))
    text = "allow the cluster's traffic before this rule"
    if not all(step.command.startswith(changes.UFW) for step in added):
        text += ". This changes only the running firewall, so also correct the file or tool that set the rule"
    if any(block.hook == "forward" and not block.by_default for __, block in hits):
        text += ". If pods may reach hosts outside the cluster, allow that too"
    opened = "Only the addresses in the command get access"
    if any(flow.public and flow.target is node for flow, __ in hits):
        opened = "The control plane endpoint is opened to every client, and other ports to the addresses in the command"
    return steps.network_fix(text, added, f"someone may have set the rule on purpose. {opened}")


def _skips_policies(block: Block) -> bool:
    """Whether an exception for pods would come before a chain that is not read, which has the NetworkPolicies."""
    base = block.table.chains[block.chains[0]]
    unread = any(rule.target and rule.target not in block.table.chains for rule in base)
    return unread and not (block.packet.between_hosts or block.by_default)


def _openings(seen: Evidence, node: Node, flow: Flow, block: Block) -> list[Opening]:
    """Pods listen on any port, and their addresses change. The test calls only some of the nodes."""
    packet = block.packet
    if block.by_default and block.hook == "forward":
        # As flannel does it, after all other rules: ForwardRules in its pkg/trafficmngr/iptables.
        pods = flows.pod_subnet(seen, packet.saddr)
        return [Opening(saddr=pods) if pods else Opening(daddr=flows.pod_subnet(seen, packet.daddr) or packet.daddr)]

    def ends(address: str) -> list[str]:
        if address in flows.interfaces(node):
            return [""]
        if pods := flows.pod_subnet(seen, address):
            return [pods]
        return _networks(_node_addresses(seen, address)) if flow.for_pods else [address]

    opening = Opening(packet.protocol, dport=packet.dport)
    if flows.pod_subnet(seen, flow.packet.daddr):
        opening = Opening()
    elif packet.state != NEW:
        opening = Opening(packet.protocol, sport=packet.sport)
    if flow.public and flow.target is node and not ip_address(packet.daddr).is_loopback:
        return [opening]
    sources, targets = ends(packet.saddr), ends(packet.daddr)
    if sources == targets == [""]:
        sources = [packet.saddr]
    return [replace(opening, saddr=source, daddr=target) for source in sources for target in targets]


def _node_addresses(seen: Evidence, given: str) -> frozenset[str]:
    """This one, and those of all nodes in its family."""
    known = (flows.address(node) for node in seen.reachable if node.member)
    return frozenset((given, *(address for address in known if address and (":" in address) == (":" in given))))


@lru_cache(maxsize=4)
def _networks(addresses: frozenset[str]) -> list[str]:
    """The fewest networks that have exactly these addresses."""
    return [str(network) for network in collapse_addresses(map(_network, addresses))]  # type: ignore[type-var]


def _unique(texts: Iterable[str]) -> list[str]:
    return list(dict.fromkeys(texts))
