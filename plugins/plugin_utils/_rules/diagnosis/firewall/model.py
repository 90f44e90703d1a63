# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Firewall rules in a form that iptables and nftables share, and the path of a packet through them (pure)."""

from __future__ import annotations

from collections.abc import Generator, Iterator
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase
from ipaddress import ip_address, ip_network

ACCEPT, DROP, RETURN, JUMP, GOTO = "accept", "drop", "return", "jump", "goto"
NEW = "new"
# By IANA number, and by the names in /etc/protocols that differ from ours.
PROTOCOLS = {"4": "ipip", "ipencap": "ipip", "ipv4": "ipip", "6": "tcp", "17": "udp", "112": "vrrp"}
# Stands for the port that a client's kernel chooses.
CLIENT_PORT = 49999
# These chains are not read. They decide only about packets from or to pods.
NETWORK_POLICIES = "KUBE-ROUTER-"


@dataclass(frozen=True)
class Packet:
    """The fields have the names that nftables uses. daddr_type: local, or unicast for another host.

    between_hosts: neither address is a pod's.
    """

    protocol: str
    saddr: str
    daddr: str
    dport: int = 0
    sport: int = CLIENT_PORT
    state: str = NEW
    iif: str = ""
    oif: str = ""
    daddr_type: str = "unicast"
    between_hosts: bool = False

    @property
    def family(self) -> str:
        """ipv4 or ipv6."""
        return "ipv6" if ":" in self.daddr else "ipv4"

    def reply(self) -> Packet:
        """The packet that the server sends back."""
        return Packet(self.protocol, self.daddr, self.saddr, self.sport, self.dport, "established")


@dataclass(frozen=True)
class Match:
    """A condition on a field of Packet. Without a field, it is a condition that is not understood."""

    field: str = ""
    values: tuple[str, ...] = ()
    negated: bool = False

    def holds(self, packet: Packet) -> bool | None:
        """None if that is unknown."""
        if not self.field:
            return None
        try:
            return any(self._has(value, str(getattr(packet, self.field))) for value in self.values) != self.negated
        except ValueError:
            return None

    def _has(self, value: str, actual: str) -> bool:
        first, __, last = value.partition("-")
        if self.field in ("sport", "dport"):
            return int(first) <= int(actual) <= int(last or first)
        if self.field in ("saddr", "daddr"):
            if last:
                return int(ip_address(first)) <= int(ip_address(actual)) <= int(ip_address(last))
            return ip_address(actual) in ip_network(value, strict=False)
        if self.field in ("iif", "oif"):
            return fnmatchcase(actual, value)
        return PROTOCOLS.get(value, value.lower()) == actual


@dataclass(frozen=True)
class Rule:
    """position: in its chain, from 1; 0 for the chain's policy. target: the chain of a jump."""

    chain: str
    position: int
    text: str
    verdict: str
    matches: tuple[Match, ...] = ()
    target: str = ""
    handle: str = ""


@dataclass
class Table:
    """family: empty for both. hooks and policies: by base chain; only policies that drop are listed."""

    tool: str
    name: str
    family: str
    chains: dict[str, list[Rule]] = field(default_factory=dict)
    hooks: dict[str, str] = field(default_factory=dict)
    policies: dict[str, Rule] = field(default_factory=dict)


@dataclass(frozen=True)
class Block:
    """A rule that drops or rejects a packet.

    Attributes:
        chains: those that the packet has entered, starting with the base chain.
        sure: False if an earlier rule that is not understood may have accepted the packet.
        guards: whether the rule ends a list of what is allowed, so that deleting it would admit everyone.
    """

    table: Table
    rule: Rule
    packet: Packet
    chains: tuple[str, ...]
    sure: bool
    guards: bool


def blocks(table: Table, hooks: tuple[str, ...], packet: Packet) -> Iterator[Block]:
    """The rules that block the packet, including those that would do so once the earlier ones are deleted."""
    for chain, hook in table.hooks.items():
        if hook in hooks and table.family in ("", packet.family):
            walk = _Walk(table, replace(packet, oif="") if hook == "prerouting" else packet)
            decided = yield from walk.through(chain)
            if not decided and chain in table.policies:
                yield walk.block(table.policies[chain])


@dataclass
class _Walk:
    """allowing: the rules on the way that accept other packets. The kernel rejects loops of chains."""

    table: Table
    packet: Packet
    sure: bool = True
    entered: list[str] = field(default_factory=list)
    allowing: list[Rule] = field(default_factory=list)

    def through(self, chain: str) -> Generator[Block, None, bool]:
        """Return whether the packet's fate is decided."""
        self.entered.append(chain)
        passes = self.packet.between_hosts and chain.startswith(NETWORK_POLICIES)
        self.sure = self.sure and (passes or chain in self.table.chains)
        for rule in filter(self._applies, self.table.chains.get(chain, ())):
            if rule.verdict == DROP:
                block = self.block(rule)
                yield block
                if block.guards:
                    return True
            elif rule.verdict == ACCEPT or (rule.target and (yield from self.through(rule.target))):
                return True
            elif rule.verdict in (RETURN, GOTO):
                break
        return False

    def _applies(self, rule: Rule) -> bool:
        results = {match.holds(self.packet) for match in rule.matches}
        if rule.verdict not in ("", DROP) and not all(results):
            self.sure = self.sure and False in results
            if not rule.chain.startswith("KUBE-") and not rule.target.startswith("KUBE-"):
                self.allowing.append(rule)
        return all(results)

    def block(self, rule: Rule) -> Block:
        return Block(self.table, rule, self.packet, tuple(self.entered), self.sure, self._guards(rule))

    def _guards(self, rule: Rule) -> bool:
        if not rule.position or any(match.negated and match.field in ("saddr", "daddr") for match in rule.matches):
            return True
        if not any(match.field in ("sport", "dport", "saddr", "daddr") for match in rule.matches):
            return bool(self.allowing)
        return any(map(self._allows_other_hosts, self.allowing))

    def _allows_other_hosts(self, rule: Rule) -> bool:
        return all(match.holds(self.packet) or match.field in ("", "saddr", "daddr", "iif") for match in rule.matches)
