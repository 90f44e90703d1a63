# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Firewall rules in a form that iptables and nftables share, and the path of a packet through them (pure)."""

from __future__ import annotations

from collections.abc import Iterator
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
        return (PROTOCOLS.get(value, value) if self.field == "protocol" else value).lower() == actual


@dataclass(frozen=True)
class Rule:
    """target: the chain of a jump."""

    chain: str
    text: str
    verdict: str
    matches: tuple[Match, ...] = ()
    target: str = ""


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
    """

    table: Table
    rule: Rule
    packet: Packet
    chains: tuple[str, ...]
    sure: bool

    @property
    def by_default(self) -> bool:
        """Whether the policy of an iptables chain drops the packet, because no rule is about it."""
        return self.rule.text.startswith("-P ")

    @property
    def hook(self) -> str:
        """That of its base chain."""
        return self.table.hooks[self.chains[0]]


def blocks(table: Table, hooks: tuple[str, ...], packet: Packet) -> Iterator[Block]:
    """The first rule of each base chain that blocks the packet."""
    for chain, hook in table.hooks.items():
        if hook in hooks and table.family in ("", packet.family):
            walk = _Walk(table, replace(packet, oif="") if hook == "prerouting" else packet)
            rule = walk.through(chain) or table.policies.get(chain)
            if rule and rule.verdict == DROP:
                yield Block(table, rule, walk.packet, tuple(walk.entered), walk.sure)


@dataclass
class _Walk:
    """The kernel rejects loops of chains."""

    table: Table
    packet: Packet
    sure: bool = True
    entered: list[str] = field(default_factory=list)

    def through(self, chain: str) -> Rule | None:
        """The rule that decides the packet's fate."""
        self.entered.append(chain)
        passes = self.packet.between_hosts and chain.startswith(NETWORK_POLICIES)
        self.sure = self.sure and (passes or chain in self.table.chains)
        for rule in filter(self._applies, self.table.chains.get(chain, ())):
            if rule.verdict in (ACCEPT, DROP):
                return rule
            if rule.target and (decisive := self.through(rule.target)):
                return decisive
            if rule.verdict in (RETURN, GOTO):
                break
        return None

    def _applies(self, rule: Rule) -> bool:
        results = {match.holds(self.packet) for match in rule.matches}
        if rule.verdict not in ("", DROP) and not all(results):
            self.sure = self.sure and False in results
        return all(results)
