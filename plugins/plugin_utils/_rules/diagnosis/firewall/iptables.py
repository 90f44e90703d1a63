# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses the output of iptables-save (pure). The options are those of iptables(8) and iptables-extensions(8)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from .model import ACCEPT, DROP, GOTO, JUMP, NEW, RETURN, Match, Rule, Table

FIELDS = {
    "-p": "protocol", "-s": "saddr", "-d": "daddr", "-i": "iif", "-o": "oif", "--src-range": "saddr",
    "--dst-range": "daddr", "--sport": "sport", "--sports": "sport", "--dport": "dport", "--dports": "dport",
    "--state": "state", "--ctstate": "state", "--dst-type": "daddr_type",
}  # fmt: skip
VERDICTS = {"ACCEPT": ACCEPT, "DROP": DROP, "REJECT": DROP, "RETURN": RETURN}
# Targets after which the packet continues with the next rule.
CONTINUING = ("", "LOG", "NFLOG", "MARK", "CONNMARK", "CT", "NOTRACK", "TCPMSS", "TRACE", "CHECKSUM")
# Modules that have no condition apart from their options.
MODULES = ("tcp", "udp", "multiport", "comment", "conntrack", "state", "iprange", "addrtype", "mark")
# kube-proxy marks only some of the traffic to Services.
MASQUERADE_MARK = "0x4000/0x4000"
_WORD = re.compile(r'"((?:\\.|[^"\\])*)"|(\S+)')


def parse(tool: str, name: str, lines: Sequence[str]) -> Table:
    """One table."""
    table = Table(tool, name, "ipv6" if tool.startswith("ip6") else "ipv4")
    for line in lines:
        if line.startswith(":"):
            chain, policy = line[1:].split()[:2]
            table.chains[chain] = []
            if policy != "-":
                table.hooks[chain] = chain.lower()
            if policy == "DROP":
                table.policies[chain] = Rule(chain, f"-P {chain} DROP", DROP)
        else:
            table.chains.setdefault(line.split()[1], []).append(_rule(line))
    return table


def _words(line: str) -> list[str]:
    """The arguments of a rule. Unlike a shell, iptables-save also escapes apostrophes within double quotes."""
    return [plain or re.sub(r"\\(.)", r"\1", quoted) for quoted, plain in _WORD.findall(line)]


def _rule(line: str) -> Rule:
    __, chain, *rest = _words(line)
    end = max((at for at, word in enumerate(rest[:-1]) if word in ("-j", "-g")), default=len(rest))
    target, matches = "".join(rest[end + 1 : end + 2]), tuple(_matches(iter(rest[:end])))
    if target in VERDICTS or target in CONTINUING:
        return Rule(chain, line, VERDICTS.get(target, ""), matches)
    return Rule(chain, line, GOTO if rest[end] == "-g" else JUMP, matches, target)


def _matches(given: Iterator[str]) -> Iterator[Match]:
    for word in given:
        negated = word == "!"
        option = next(given, "") if negated else word
        value = next(given, "") if option in (*FIELDS, "-m", "--comment", "--mark", "--tcp-flags") else ""
        if option in FIELDS:
            value = value.replace(":", "-") if "port" in option else value.replace("+", "*")
            yield Match(FIELDS[option], tuple(value.split(",")), negated)
        elif (option, value) == ("--tcp-flags", "FIN,SYN,RST,ACK") and next(given, "") == "SYN":
            yield Match("state", (NEW,), negated)
        elif (option, value) == ("--mark", MASQUERADE_MARK):
            yield Match("state", (), negated)
        elif option != "--comment" and not (option == "-m" and value in MODULES):
            yield Match()
