# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which rules to add to ufw, and which of ours to remove. Ours have a comment. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from ipaddress import ip_network
from typing import NamedTuple

from ..._core.plan import Plan, Step
from .model import ALLOW, NEEDED, OBSOLETE, REMOVE, Wanted, family

COMMENT = "kubeops.cluster"
ANY = "any"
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


@dataclass(frozen=True)
class Observed:
    """ipv6: ufw filters IPv6. vrrp: it knows that protocol."""

    ours: frozenset[Rule] = frozenset()
    others: frozenset[Rule] = frozenset()
    ipv6: bool = True
    vrrp: bool = True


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
    return Plan((*added, *removed), warnings=tuple(warnings))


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
