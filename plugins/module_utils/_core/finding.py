# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Findings of checks, and their formatting as a table (pure)."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, TypedDict

from . import columns
from .errors import way_out

ERROR = "error"
WARNING = "warning"
VALUE_WIDTH = 80
HOSTS_SHOWN = 4
DRAIN_GATE, PODS_SHOWN = "gate.drain", 3
# Of the columns for the level and the rule.
WIDTHS = (8, 28)
URL_LOGIN = re.compile(r"//[^/@\s]+@")


class FindingData(TypedDict):
    """A Finding in a result."""

    rule: str
    level: str
    message: str
    fix: str
    hosts: list[str]
    variable: str
    value: str


@dataclass(frozen=True)
class Finding:
    """One problem: the affected hosts, the variable and its value, and the fix.

    level is error or warning. variable and value are empty where no variable is at fault.
    related: other variables whose values lead to the finding; not part of a result.
    """

    rule: str
    level: str
    message: str
    fix: str
    hosts: tuple[str, ...] = ()
    variable: str = ""
    value: str = ""
    related: tuple[str, ...] = field(default=(), compare=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "fix", way_out(self.fix))

    def as_dict(self) -> FindingData:
        """Plain data for a module's result."""
        return {
            "rule": self.rule,
            "level": self.level,
            "message": self.message,
            "fix": self.fix,
            "hosts": list(self.hosts),
            "variable": self.variable,
            "value": self.value,
        }


def shown(value: Any) -> str:
    """Format a value for a message: one line, truncated, without URL credentials."""
    text = URL_LOGIN.sub("//***@", " ".join(str(value).split()))
    return text if len(text) <= VALUE_WIDTH else text[: VALUE_WIDTH - 3] + "..."


def merge(findings: Iterable[Finding]) -> list[Finding]:
    """Errors first; the same finding on many hosts becomes one."""
    hosts: dict[Finding, list[str]] = {}
    for finding in findings:
        hosts.setdefault(replace(finding, hosts=()), []).extend(finding.hosts)
    merged = [replace(finding, hosts=tuple(dict.fromkeys(names))) for finding, names in hosts.items()]
    return sorted(merged, key=lambda finding: finding.level != ERROR)


def without_ignored(findings: Iterable[Finding], ignore: Mapping[str, str]) -> tuple[list[Finding], list[str]]:
    """Return the remaining findings, and a line with the reason for each ignored rule."""
    left, ignored = [], {}
    for finding in findings:
        if finding.rule in ignore:
            ignored[finding.rule] = f"{finding.rule} ignored: {ignore[finding.rule]}"
        else:
            left.append(finding)
    return left, list(ignored.values())


def table(findings: Sequence[Finding], width: int = 120) -> str:
    """The findings as text: a line with level, rule and hosts, below it what is wrong and the fix."""
    return "\n".join(line for finding in findings for line in _rows(finding, width))


def abridged(findings: Sequence[Finding]) -> list[Finding]:
    """For a plan's text. A drain has a finding for each pod, so one finding counts all but the first few."""
    of_pods = [finding for finding in findings if finding.rule == DRAIN_GATE]
    if len(of_pods) <= PODS_SHOWN + 1:
        return list(findings)
    rest = of_pods[PODS_SHOWN:]
    message = f"{len(rest)} more findings about pods are not shown"
    fix = "run plan_upgrade with -e kubeops_json=plan.json, which saves each finding with its fix"
    hosts = tuple(dict.fromkeys(host for finding in rest for host in finding.hosts))
    others = [finding for finding in findings if finding.rule != DRAIN_GATE]
    return [*others, *of_pods[:PODS_SHOWN], Finding(DRAIN_GATE, rest[0].level, message, fix, hosts)]


def summary(findings: Sequence[Finding]) -> str:
    """Return the table with a heading that counts errors and warnings."""
    errors = sum(finding.level == ERROR for finding in findings)
    found = [counted(number, level) for number, level in ((errors, ERROR), (len(findings) - errors, WARNING)) if number]
    return f"Preflight found {' and '.join(found)}; nothing has been changed.\n{table(findings)}"


def counted(number: int, noun: str) -> str:
    """1 host, 5 hosts."""
    return f"{number} {noun}{'' if number == 1 else 's'}"


def some(names: Sequence[str], limit: int = HOSTS_SHOWN) -> str:
    """cp1, cp2 and 48 more."""
    if len(names) <= limit:
        return ", ".join(names)
    return f"{', '.join(names[:limit])} and {len(names) - limit} more"


def about(found: Mapping[str, Any]) -> str:
    """The message of a finding in a result. Its variable comes first, because the message may have no other subject."""
    setting = " = ".join(filter(None, (found.get("variable"), found.get("value"))))
    return f"{setting}: {found['message']}" if found.get("variable") else str(found["message"])


def _rows(finding: Finding, width: int) -> list[str]:
    where = some(finding.hosts) if finding.hosts else "inventory"
    head = columns.padded((finding.level.upper(), finding.rule, where), WIDTHS)
    return [head, *_indented(about(finding.as_dict()), width), *_indented(f"Fix: {finding.fix}", width)]


def _indented(text: str, width: int) -> list[str]:
    pad = " " * 9
    return textwrap.wrap(text, width, initial_indent=pad, subsequent_indent=pad, break_on_hyphens=False)
