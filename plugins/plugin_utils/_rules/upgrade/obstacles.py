# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The findings of an upgrade plan, in the order of the steps before which they must be solved (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ....module_utils._core import finding as findings
from ....module_utils._core.finding import ERROR, Finding
from ....module_utils._version.upgrade_path import Hop
from ....module_utils._version.verdict import SKIPPED, Obstacle, Verdict
from ..commands import Commands

COMMAND_INDENT = " " * 11


@dataclass(frozen=True)
class Due:
    """step: the number of the step before which the finding must be solved; 0 for a warning that no step waits for."""

    step: int
    finding: Finding

    def as_dict(self) -> dict[str, Any]:
        """The finding, with step and commands."""
        return {**self.finding.as_dict(), "step": self.step, "commands": self.finding.fix.splitlines()[1:]}


def in_order(verdicts: Iterable[Verdict], hops: Sequence[Hop]) -> tuple[Due, ...]:
    """By step, errors first."""
    found = (
        Due(_step(finding, hops), finding)
        for entry in verdicts
        if entry.status != SKIPPED
        for finding in entry.findings
    )
    return tuple(sorted(found, key=lambda due: (due.step, due.finding.level != ERROR)))


def _step(finding: Finding, hops: Sequence[Hop]) -> int:
    if isinstance(finding, Obstacle):
        return next((number for number, hop in enumerate(hops, 1) if hop.to.line >= finding.since), 1)
    return int(finding.level == ERROR)


def lines(found: Sequence[Due], hops: Sequence[Hop]) -> Iterator[str]:
    """A section for each step that has findings."""
    for step in dict.fromkeys(due.step for due in found):
        yield from ("", _heading(step, hops))
        for finding in findings.abridged([due.finding for due in found if due.step == step]):
            yield from _finding(finding)


def _heading(step: int, hops: Sequence[Hop]) -> str:
    if not step:
        return "Warnings"
    return f"Before step {step} ({hops[step - 1].origin} -> {hops[step - 1].to})" if hops else "To solve now"


def _finding(finding: Finding) -> Iterator[str]:
    """Commands are not wrapped, so that they can be pasted."""
    text, *commands = finding.fix.splitlines() or [""]
    yield findings.table([replace(finding, fix=text)])
    yield from (COMMAND_INDENT + command for command in commands)


def stops(found: Sequence[Due], hops: Sequence[Hop], commands: Commands) -> Iterator[str]:
    """How to run the steps that come before the first obstacle of a later step."""
    refused = min((due.step for due in found if due.finding.level == ERROR), default=len(hops) + 1)
    step = min((due.step for due in found if due.step > 1), default=0)
    if step:
        first = "Step 1" if step == 2 else f"Steps 1 to {step - 1}"
        when = "once the errors before step 1 are solved" if refused == 1 else "now"
        yield from ("", f"{first} can run {when}. To stop before step {step}, and plan again from there:")
        yield f"  {commands.playbook('upgrade_cluster', kubeops_version=str(hops[step - 2].to))}"
