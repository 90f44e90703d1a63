# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's routes and policy rules, and the way that a packet takes through them (pure).

The syntax is that of ip-route(8) and ip-rule(8).
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import lru_cache
from typing import NamedTuple

from ..model import Node
from ..remedy import Step
from . import steps
from .scene import Subnet, subnet, within

DISCARDING = ("blackhole", "unreachable", "prohibit")
TYPES = (*DISCARDING, "throw", "local", "broadcast", "multicast", "anycast")
EVERYTHING = {"4": "0.0.0.0/0", "6": "::/0"}
STANDARD_RULE = re.compile(r"\d+: from all lookup (local|main|default)$")
DEFAULT_RULES = "32766: from all lookup main"
# With any other word, a rule is about only some packets, such as those of one user or port.
UNDERSTOOD = re.compile(
    rf"(not )?from \S+( to \S+)?( fwmark \S+)? (lookup \S+( suppress_prefixlength \d+)?|{'|'.join(DISCARDING)})"
    r"( proto \S+)?"
)


@dataclass(frozen=True)
class Route:
    """words: as ip route add takes them. type: empty for unicast."""

    version: str
    words: tuple[str, ...]
    type: str
    to: str

    def get(self, name: str) -> str:
        """The word after this one, such as via or dev."""
        return self.words[self.words.index(name) + 1] if name in self.words[:-1] else ""

    @property
    def removal(self) -> Step:
        """The step that deletes it."""
        return steps.route(self.to, self.words).inverse

    def __str__(self) -> str:
        return " ".join(self.words)


@lru_cache(maxsize=8192)
def parse(version: str, line: str) -> Route:
    """One line of ip -oneline route."""
    words = tuple(re.sub(r" (linkdown|dead|offload|trap|\\|expires \S+|error \S+)(?= |$)", "", line).split())
    kind = words[0] if words[0] in TYPES else ""
    to = words[bool(kind)]
    return Route(version, words, kind, str(subnet(EVERYTHING[version] if to == "default" else to)))


def routes(node: Node) -> list[Route]:
    """Of all tables but local."""
    tables = node.live["network"]["routes"] if "network" in node.live else {}
    return [parse(version, line) for version, text in tables.items() for line in (text or "").splitlines()]


class Way(NamedTuple):
    """rule: as ip rule prints it. route: None if the rule itself discards the packet."""

    rule: str
    route: Route | None

    @property
    def discards(self) -> bool:
        """Whether the packet ends here."""
        return not self.route or self.route.type in DISCARDING

    @property
    def next_hop(self) -> tuple[str, str]:
        """Gateway and interface."""
        return (self.route.get("via"), self.route.get("dev")) if self.route else ("", "")


def ways(node: Node, source: str, target: str) -> Iterator[Way]:
    """The way of a packet without a mark, and then those that it would take if the earlier ones did not exist."""
    version = "6" if ":" in target else "4"
    text = node.live["network"]["rules"].get(version) if "network" in node.live else None
    known = _by_length(version, node.live["network"]["routes"].get(version) or "") if "network" in node.live else {}
    fitting = [route for length, own in known.items() for route in own.get(subnet(f"{target}/{length}"), ())]
    for line in (text or DEFAULT_RULES).splitlines():
        rule = selector(version, line)
        if not _applies(rule, source, target):
            continue
        if not rule.get("lookup"):
            yield Way(line, None)
        for route in (route for route in fitting if (route.get("table") or "main") == rule.get("lookup")):
            if route.type == "throw" or subnet(route.to).prefixlen <= int(rule.get("suppress_prefixlength") or -1):
                break
            yield Way(line, route)


@lru_cache(maxsize=8)
def _by_length(version: str, text: str) -> dict[int, dict[Subnet, list[Route]]]:
    """Routes by their destination, in the kernel's order: the longest prefix, then the lowest metric."""
    found: dict[int, dict[Subnet, list[Route]]] = {}
    every = (parse(version, line) for line in text.splitlines())
    for route in sorted(every, key=lambda route: (-subnet(route.to).prefixlen, int(route.get("metric") or 0))):
        found.setdefault(subnet(route.to).prefixlen, {}).setdefault(subnet(route.to), []).append(route)
    return found


def selector(version: str, line: str) -> Route:
    """A policy rule without its priority."""
    return Route(version, tuple(line.partition(": ")[2].split()), "", "")


def _applies(rule: Route, source: str, target: str) -> bool:
    if not UNDERSTOOD.fullmatch(str(rule)):
        return False
    ends = ((source, rule.get("from")), (target, rule.get("to")))
    fits = all(network in ("", "all") or within(address, network) for address, network in ends)
    unmarked = not int(rule.get("fwmark").partition("/")[0] or "0", 0)
    return (fits and unmarked) != ("not" in rule.words)
