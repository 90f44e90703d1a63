# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result of a pure plan function: steps, refusals and the diff."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field
from typing import Any, Union

from .errors import KubeopsError, Refusal, way_out

# What a diff shows: plain text, or a mapping that Ansible renders as JSON.
DiffSide = Union[str, Mapping[str, Any]]


def named_diff(name: str, before: str, after: str) -> dict[str, str]:
    """An entry of Ansible's diff output that has the file's name above its lines."""
    return {"before_header": name, "after_header": name, "before": before, "after": after}


@dataclass(frozen=True)
class Step:
    """One thing to do, and why. `data` is for the code that acts and is never shown."""

    action: str
    target: str
    reason: str
    data: Mapping[str, Any] = field(default_factory=dict, repr=False)


@dataclass(frozen=True)
class Refused:
    """A rule that forbids the plan: its ID, the evidence, the variable to change, and a fix that is never empty.

    It is not a Finding: it always stops the module, concerns only that host, and is shown as an error and not in a
    table. Its fields are the keys of the return value `refusals`, which playbooks of users read.
    """

    rule: str
    evidence: str
    variable: str
    fix: str

    def __post_init__(self) -> None:
        object.__setattr__(self, "fix", way_out(self.fix))

    def as_error(self) -> Refusal:
        """The refusal as the exception a module raises."""
        what = f"refused by rule {self.rule}"
        if self.variable:
            what += f" (variable {self.variable})"
        return Refusal(what, self.evidence, self.fix, rule=self.rule)


@dataclass(frozen=True)
class Plan:
    """The whole decision. `before` and `after` are what --diff prints, or else `diffs`, which has an entry per file."""

    steps: tuple[Step, ...] = ()
    refusals: tuple[Refused, ...] = ()
    before: DiffSide = ""
    after: DiffSide = ""
    warnings: tuple[str, ...] = ()
    diffs: tuple[Mapping[str, str], ...] = ()

    @property
    def changed(self) -> bool:
        """A plan without steps changes nothing."""
        return bool(self.steps)

    def as_result(self) -> dict[str, Any]:
        """Keys for exit_json: changed, plan, refusals, diff, warnings."""
        return {
            "changed": self.changed,
            "plan": [{"action": step.action, "target": step.target, "reason": step.reason} for step in self.steps],
            "refusals": [asdict(refusal) for refusal in self.refusals],
            "diff": [dict(diff) for diff in self.diffs] or {"before": self.before, "after": self.after},
            "warnings": list(self.warnings),
        }

    @classmethod
    def listing(cls, *steps: Step) -> Plan:
        """A plan whose diff is the list of its steps, for changes that have no text to compare."""
        return cls(steps, after="".join(f"{step.action} {step.target}: {step.reason}\n" for step in steps))


def refuse(refusals: Sequence[Refused]) -> None:
    """Raise the first refusal, if there is one."""
    if refusals:
        raise refusals[0].as_error()


def require_done(left: Plan, what: str, fix: str = "") -> None:
    """Verify a change: raise KubeopsError with the steps that a new plan still has."""
    if left.changed:
        raise KubeopsError(what, "; ".join(f"{step.target}: {step.reason}" for step in left.steps), fix)
