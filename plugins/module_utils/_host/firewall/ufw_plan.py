# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which rules to add to ufw, and which of ours to remove. Ours have a comment. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from ipaddress import ip_network
from typing import NamedTuple

from ..._core.plan import Plan, Step
from .model import ALLOW, NEEDED, OBSOLETE, REMOVE, Wanted, family

COMMENT = "kubeops.cluster"
ANY = "any"
DENIALS = ("deny", "reject")
EVERYONE = {"ipv4": "0.0.0.0/0", "ipv6": "::/0"}


class Rule(NamedTuple):
    """What ufw tells rules apart by. Adding a rule that differs only in its action or comment replaces the other."""

    route: bool
    protocol: str
    ports: str
    source: str
    destination: str

    def words(self) -> list[str]:
        """Arguments of `ufw allow`."""
        protocol = [] if self.protocol == ANY else ["proto", self.protocol]
        ports = [] if self.ports == ANY else ["port", self.ports]
        return [*protocol, "from", self.source, "to", self.destination, *ports]

    def __str__(self) -> str:
        return " ".join(["ufw route:" if self.route else "ufw:", *self.words()])


class Listed(NamedTuple):
    """A rule for incoming traffic. interface: empty for all."""

    action: str
    rule: Rule
    interface: str


@dataclass(frozen=True)
class Observed:
    """ipv6: ufw filters IPv6. vrrp: it knows that protocol. ordered: see parse_order."""

    ours: frozenset[Rule] = frozenset()
    others: frozenset[Rule] = frozenset()
    ipv6: bool = True
    vrrp: bool = True
    ordered: tuple[Listed, ...] = ()


def parse_rules(text: str) -> tuple[frozenset[Rule], frozenset[Rule]]:
    """Our rules and the operator's in user.rules or user6.rules (_write_rules in ufw's backend_iptables.py).

    Rules with a source port, an application or an interface can never be the same as ours, and are skipped.
    """
    ours: set[Rule] = set()
    others: set[Rule] = set()
    for line in text.splitlines():
        head, __, comment = line.partition(" comment=")
        words = head.split()
        if words[:3] == ["###", "tuple", "###"] and len(words) == 10 and (words[7], words[9]) == (ANY, "in"):
            action, protocol, ports, destination, __, source = words[3:9]
            rule = Rule(action.startswith("route:"), protocol, ports, _cidr(source), _cidr(destination))
            (ours if comment.strip() == COMMENT.encode().hex() else others).add(rule)
    return frozenset(ours), frozenset(others)


def parse_order(text: str) -> tuple[Listed, ...]:
    """The rules in the order in which ufw tries them, without those for a source port."""
    found = []
    for line in text.splitlines():
        words = line.partition(" comment=")[0].split()
        if words[:3] == ["###", "tuple", "###"] and len(words) >= 10 and words[7] == ANY and "out" not in words[-1]:
            action, protocol, ports, destination, __, source = words[3:9]
            rule = Rule(action.startswith("route:"), protocol, ports, _cidr(source), _cidr(destination))
            found.append(Listed(action.removeprefix("route:").partition("_")[0], rule, words[-1].partition("_")[2]))
    return tuple(found)


def _cidr(text: str) -> str:
    return str(ip_network(text, strict=False))


def make(wanted: Wanted, seen: Observed) -> Plan:
    """New rules are added before obsolete ones are removed."""
    wanted = wanted.widened({rule.source for rule in seen.ours})
    rules = [rule for rule in dict.fromkeys(_rules(wanted, seen)) if seen.ipv6 or family(rule.source) == "ipv4"]
    added = [Step(ALLOW, str(rule), NEEDED, {"rule": rule}) for rule in rules if rule not in seen.ours | seen.others]
    removed = [Step(REMOVE, str(rule), OBSOLETE, {"rule": rule}) for rule in sorted(seen.ours.difference(rules))]
    warnings = []
    if added and "vrrp" in wanted.ports and not seen.vrrp:
        warnings.append("this version of ufw cannot match VRRP, so all traffic from the cluster's hosts is allowed")
    if added and not seen.ipv6 and any(family(source) == "ipv6" for source in wanted.sources):
        warnings.append("ufw drops all IPv6 traffic, which the cluster needs: set IPV6=yes in /etc/default/ufw")
    warnings += _blocked(rules, seen, wanted.interface)
    return Plan((*added, *removed), warnings=tuple(warnings))


def _blocked(rules: Sequence[Rule], seen: Observed, interface: str) -> Iterator[str]:
    """ufw uses the first rule that matches, and ours come last. The operator's rules are never overridden."""
    listed = [entry for entry in seen.ordered if entry.interface in ("", interface)]
    blocked: dict[Listed, list[str]] = {}
    for rule in rules:
        for entry in listed:
            if entry.action in DENIALS and _matches(entry.rule, rule, whole=False):
                what = f"{rule.ports}/{rule.protocol}" if rule.ports != ANY else f"traffic from {rule.source}"
                blocked.setdefault(entry, []).append(what)
            elif entry.action not in DENIALS and _matches(entry.rule, rule, whole=True):
                break
    for entry, traffic in blocked.items():
        words = " ".join(
            [entry.action, *(["in", "on", entry.interface] if entry.interface else []), *entry.rule.words()]
        )
        command = "ufw route" if entry.rule.route else "ufw"
        again = "" if entry.rule in rules else f", and add it again after this run: {command} {words}"
        yield (
            f"ufw's rule '{words}' comes before the cluster's rules, and blocks {', '.join(dict.fromkeys(traffic))}. "
            f"Fix: {command} delete {words}{again}"
        )


def _matches(first: Rule, ours: Rule, *, whole: bool) -> bool:
    """Whether a rule matches all of our rule's traffic, or else the part that the cluster needs."""
    if first.route != ours.route or family(first.source) != family(ours.source):
        return False
    source, own = ip_network(first.source), ip_network(ours.source)
    # Denying single hosts on a port that is open to everyone is deliberate.
    inside = own[0] in source and own[-1] in source
    sources = inside or (not whole and own.prefixlen > 0 and source[0] in own)
    ranges = [[int(end) for end in part.split(":")] for part in first.ports.split(",") if part != ANY]
    ports = first.ports == ANY or (
        ours.ports != ANY and any(bounds[0] <= int(ours.ports) <= bounds[-1] for bounds in ranges)
    )
    anywhere = first.destination in (ours.destination, *EVERYONE.values())
    return sources and ports and anywhere and first.protocol in (ANY, ours.protocol)


def _rules(wanted: Wanted, seen: Observed) -> Iterator[Rule]:
    """ufw cannot match IPIP. Calico allows that itself, ahead of ufw's chains."""
    public = wanted.public or any(rule.source in EVERYONE.values() for rule in seen.ours)
    for source in wanted.sources:
        anywhere = EVERYONE[family(source)]
        yield from _port_rules(anywhere, wanted.public_ports if public else ())
        yield from _port_rules(source, (*wanted.ports, *(() if public else wanted.public_ports)))
        if "vrrp" in wanted.ports:
            yield Rule(False, "vrrp" if seen.vrrp else ANY, ANY, source, anywhere)
    for subnet in (*wanted.pod_subnets, *wanted.service_subnets):
        yield from (Rule(route, ANY, ANY, subnet, EVERYONE[family(subnet)]) for route in (False, True))
    for source, pods in wanted.routes():
        # Unlike firewalld, ufw also filters what a hostPort or a NodePort has redirected to a pod.
        yield Rule(True, ANY, ANY, EVERYONE[family(source)] if public else source, pods)


def _port_rules(source: str, ports: tuple[str, ...]) -> Iterator[Rule]:
    """One rule for each port, so that a change of one leaves the others in place."""
    for port in ports:
        number, __, protocol = port.partition("/")
        if protocol:
            yield Rule(False, protocol, number, source, EVERYONE[family(source)])
