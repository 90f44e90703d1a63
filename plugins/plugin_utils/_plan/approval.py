# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a signed plan allows a run (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta
from fnmatch import fnmatchcase

from ...module_utils._core.errors import Refusal
from ...module_utils._core.finding import some
from .decide import Change
from .document import Document
from .wording import readable

LONGEST = timedelta(days=1)
# Clocks of two controllers may differ by this much.
AHEAD = timedelta(minutes=5)
AGAIN = "create a new plan with --check -e kubeops_plan_file=FILE, and have it signed"
SHOWN = 5


def refuse_own(signers: Sequence[str], runners: Sequence[str]) -> None:
    """The person who runs the playbook cannot approve it."""
    if not runners:
        raise Refusal(
            "cannot check that a second person signed the plan, because the user who runs the playbook is unknown",
            seen="the playbook runs as root, without sudo",
            fix="set kubeops_run_by to your name, as it is written in the kubeops_approvers file",
            rule="approval.runner",
        )
    if any(same_person(signer, runner) for signer in signers for runner in runners):
        raise Refusal(
            "the plan was signed by the person who runs it",
            seen=f"signed by {', '.join(signers)}, run by {', '.join(runners)}",
            fix="have another approver sign the plan",
            rule="approval.own",
        )


def same_person(signer: str, runner: str) -> bool:
    """Ignores case; alice is alice@example.com. A signer may be a pattern of the file, such as *."""
    pairs = [(signer, runner)]
    if "@" not in signer or "@" not in runner:
        pairs.append((signer.partition("@")[0], runner.partition("@")[0]))
    return any(fnmatchcase(name.strip().casefold(), pattern.casefold()) for pattern, name in pairs)


def refuse_other(approved: Document, present: Document, now: datetime) -> None:
    """Refuse a plan that is too old or that differs from this run. Settings are compared elsewhere."""
    made = datetime.strptime(approved.made_at, "%Y-%m-%dT%H:%M:%S%z")
    if not -AHEAD <= now - made <= LONGEST:
        raise Refusal(
            "the signed plan is older than a day"
            if now > made
            else "the signed plan has a creation time in the future",
            seen=f"created at {approved.made_at}; it is now {now:%Y-%m-%dT%H:%M:%SZ}",
            fix=AGAIN,
            rule="approval.age",
        )
    different = [
        *_different("playbook", approved.playbook, present.playbook),
        *_different("cluster", approved.cluster, present.cluster),
        *_hosts("signed for hosts that are not part of this run", approved.hosts, present.hosts),
        *_hosts("not in the signed plan", present.hosts, approved.hosts),
        *_without("not signed", present.to_approve, approved.to_approve),
        *_without("in the signed plan, but no longer needed", approved.to_approve, present.to_approve),
    ]
    if different:
        raise changed(different)


def changed(different: Sequence[str]) -> Refusal:
    """The refusal of a run that differs from the signed plan."""
    more = [f"and {len(different) - SHOWN} more"] if len(different) > SHOWN else []
    return Refusal(
        "this run differs from the signed plan",
        seen="; ".join([*different[:SHOWN], *more]),
        fix=AGAIN,
        rule="approval.changed",
    )


def _different(name: str, approved: str, present: str) -> list[str]:
    return [] if approved == present else [f"{name} {present}, signed for {approved}"]


def _hosts(words: str, names: Iterable[str], others: Iterable[str]) -> list[str]:
    lacking = [name for name in names if name not in others]
    return [f"{words}: {some(lacking)}"] if lacking else []


def _without(words: str, changes: Iterable[Change], others: Iterable[Change]) -> list[str]:
    """The changes that are not in others. Reasons and estimates are ignored, because they vary over time."""
    known = {(other.stage, other.host, other.change) for other in others}
    return [
        f"{words}: {readable(change.change)} on {change.host}"
        for change in changes
        if (change.stage, change.host, change.change) not in known
    ]
