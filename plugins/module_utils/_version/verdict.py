# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result of a rule or a gate (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import TypedDict

from .._core.finding import ERROR, WARNING, Finding, FindingData, merge, some
from .version import Minor

OK = "ok"
SKIPPED = "skipped"
UNKNOWN = "unknown"
ALWAYS = Minor(0, 0)


@dataclass(frozen=True)
class Obstacle(Finding):
    """A finding that matters from a minor version on. Each further line of its fix is a command."""

    since: Minor = ALWAYS


class VerdictData(TypedDict):
    """A Verdict in a result."""

    rule: str
    status: str
    title: str
    source: str
    findings: list[FindingData]
    reason: str


@dataclass(frozen=True)
class Verdict:
    """One rule or gate.

    Attributes:
        rule: its id, for instance skew.kubelet.
        status: ok, warning, error, skipped (switched off, with the reason), or unknown (what it
            judges could not be read).
        title: what it asks for, as a sentence fragment.
        source: the page or KEP it comes from.
        findings: what is wrong, empty for ok.
        reason: why it was skipped, or what could not be checked.
    """

    rule: str
    status: str
    title: str
    source: str
    findings: tuple[Finding, ...] = ()
    reason: str = ""

    def as_dict(self) -> VerdictData:
        """Plain data."""
        return {
            "rule": self.rule,
            "status": self.status,
            "title": self.title,
            "source": self.source,
            "findings": [finding.as_dict() for finding in self.findings],
            "reason": self.reason,
        }


def status_of(findings: Iterable[Finding]) -> str:
    """The worst level among findings."""
    levels = {finding.level for finding in findings}
    return ERROR if ERROR in levels else WARNING if WARNING in levels else OK


def verdict(rule: str, title: str, source: str, findings: Iterable[Finding], unknown: str = "") -> Verdict:
    """The verdict that the findings amount to; the same finding on many nodes is one.

    unknown: what could not be checked. The verdict is then never ok.
    """
    merged = tuple(merge(findings))
    return Verdict(rule, UNKNOWN if unknown and not merged else status_of(merged), title, source, merged, unknown)


def unread(what: str, nodes: Sequence[str]) -> str:
    """The reason for an unknown verdict; empty without nodes."""
    return f"{what} could not be read on {some(nodes)}" if nodes else ""
