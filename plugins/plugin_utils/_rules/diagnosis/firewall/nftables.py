# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses the output of nft --handle --stateless list table (pure). The syntax is that of nft(8)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence

from .model import DROP, JUMP, Match, Rule, Table

FAMILIES = {"ip": "ipv4", "ip6": "ipv6"}
FIELDS = {
    **{f"{header} {name}": name for header in FAMILIES for name in ("saddr", "daddr")},
    **{f"{header} {name}": name for header in ("tcp", "udp", "th") for name in ("sport", "dport")},
    **dict.fromkeys(("ip protocol", "ip6 nexthdr", "meta l4proto"), "protocol"),
    **dict.fromkeys(("ct state", "ct status"), "state"),
    **{name: name[:3] for name in ("iifname", "oifname", "iif", "oif")},
    "meta nfproto": "family",
    "fib daddr type": "daddr_type",
}
_MATCH = re.compile(rf"(?<!\. )\b({'|'.join(FIELDS)}) (!= )?(\{{[^}}]*\}}|[\w\"@:]\S*)")
_HEADER = re.compile(r"(?<![\w\"-])(ip6?|tcp|udp|icmp|icmpv6) [a-z]")
_NO_CONDITION = re.compile(r'\bcomment "[^"]*"|(?<!\S)(counter( name \S+)?|log( prefix "[^"]*")?( level \w+)?)(?!\S)')
_VERDICT = re.compile(r"(?:^| )(?:(accept|drop|return)|(reject)(?: with .*)?|(jump|goto) (\S+))$")
_VERDICT_MAP = re.compile(r"(.*) vmap \{ (.*) \}")
_SET = re.compile(r"^set (\S+) \{[^{}]*(?:\{([^}]*)\})?", re.MULTILINE)


def parse(tool: str, name: str, lines: Sequence[str]) -> Table:
    """One table, whose name starts with its family."""
    table = Table(tool, name, FAMILIES.get(name.split(maxsplit=1)[0], ""))
    sets = {f"@{found}": elements for found, elements in _SET.findall("\n".join(lines))}
    chain = ""
    for line in lines:
        if line.startswith("chain "):
            chain = line.split()[1]
            table.chains[chain] = []
        elif line == "}":
            chain = ""
        elif chain and (hook := re.match(r"type \w+ hook (\w+)", line)) and "flags dormant" not in lines:
            table.hooks[chain] = hook[1]
            if "policy drop" in line:
                table.policies[chain] = Rule(chain, "policy drop", DROP)
        elif chain and (rule := re.fullmatch(r"(.*) # handle \d+", line)):
            for branch in _branches(_NO_CONDITION.sub("", rule[1]).strip()):
                verdict, target, conditions = _verdict(branch)
                table.chains[chain].append(Rule(chain, rule[1], verdict, tuple(_matches(conditions, sets)), target))
    return table


def _branches(text: str) -> list[str]:
    """A verdict map is one rule for each of its entries."""
    found = _VERDICT_MAP.fullmatch(text)
    return [f"{found[1]} {entry.replace(' : ', ' ')}" for entry in found[2].split(", ")] if found else [text]


def _verdict(text: str) -> tuple[str, str, str]:
    """The verdict, the chain that it names, and the text before it."""
    if found := _VERDICT.search(text):
        return found[1] or found[3] or DROP, found[4] or "", text[: found.start()]
    return (JUMP, "?", "") if re.search(r"\b(vmap|queue|xt target)\b", text) else ("", "", "")


def _matches(text: str, sets: Mapping[str, str]) -> Iterator[Match]:
    for name, negated, value in _MATCH.findall(text):
        yield Match(FIELDS[name], tuple(re.findall(r'[^\s{},"]+', sets.get(value, value))), bool(negated))
    for header in _HEADER.findall(text):
        yield Match("family", (FAMILIES[header],)) if header in FAMILIES else Match("protocol", (header,))
    if _MATCH.sub("", text).strip():
        yield Match()
