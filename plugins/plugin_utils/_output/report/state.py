# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The report's data: its parts with their timestamps, and how a run updates them (pure).

drift: the last plan of create_cluster.
plan: another playbook's plan that has not been applied yet.
upgrade: the last upgrade, with the measured API availability.
failures: failed runs, kept until the same playbook succeeds.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any

from ..._plan.decide import MEMBERSHIP
from ..._plan.document import DRIFT_CHECK
from .gathered import Gathered, Plain

# A failure of these only repeats what they report.
REPORTING = {"check_certificates": "certificates", "check_cluster": "check"}
FORGOTTEN = timedelta(days=7)
MOST_SNAPSHOTS = 100
# Parts that a run can remove.
SETTLED = ("plan", "failures")


@dataclass(frozen=True)
class Failure:
    """Why a task failed, and on which hosts. fix and rule may be empty."""

    hosts: tuple[str, ...]
    task: str
    message: str
    fix: str = ""
    rule: str = ""


@dataclass(frozen=True)
class Run:
    """A finished run. hosts: the hosts that took part."""

    playbook: str
    started: datetime
    ended: datetime
    check: bool = False
    hosts: Collection[str] = ()
    failures: Sequence[Failure] = field(default=())

    @property
    def command(self) -> str:
        """The playbook's short name."""
        return f"{self.playbook} --check" if self.check else self.playbook


def merged(before: Mapping[str, Any], found: Gathered, run: Run) -> Plain:
    """The parts after a run. Parts that the run did not touch are kept."""
    at = {"at": text(run.ended)}
    new: Plain = {
        "certificates": found.certificates and {**at, **found.certificates},
        "check": found.check and {**at, **found.check},
        "support": _versions(found) and {**at, "kubelets": _versions(found)},
        "backups": found.cluster and {**at, "places": _places(before.get("backups") or {}, found)},
        "drift": _drift(found, run),
        "plan": _plan(before.get("plan") or {}, found, run),
        "upgrade": _upgrade(found, run),
        "failures": _failures(before.get("failures") or {}, found, run),
    }
    parts = {**before, **{name: part for name, part in new.items() if part}}
    return {name: part for name, part in parts.items() if name not in SETTLED or new[name]}


def text(moment: datetime) -> str:
    """Format a time as in plans: 2026-11-21T12:00:00Z."""
    return f"{moment:%Y-%m-%dT%H:%M:%SZ}"


def moment(text: str) -> datetime:
    """Parse a part's timestamp, with any UTC offset."""
    return datetime.fromisoformat(text.replace("Z", "+00:00"))


def _versions(found: Gathered) -> dict[str, str]:
    return {host: found.reached or version for host, version in found.kubelets.items()}


def _drift(found: Gathered, run: Run) -> Plain:
    """After the plan was applied, only drift that no run corrects remains."""
    if found.plan.get("playbook") != DRIFT_CHECK:
        return {}
    done = not run.check and not run.failures
    changes = [change for change in found.plan["changes"] if change["stage"] == MEMBERSHIP or not done]
    return {"at": text(run.ended), **found.plan, "changes": changes, "made": len(found.plan["changes"]) - len(changes)}


def _plan(before: Mapping[str, Any], found: Gathered, run: Run) -> Mapping[str, Any]:
    """The plan of a playbook other than create_cluster, whose plan is the drift. It is removed once applied."""
    upgrade = {name: value for name, value in found.road.items() if name != "changes"}
    asked = found.road and {"playbook": "upgrade_cluster", "hosts": run.hosts, "changes": found.road["changes"]}
    plan = found.plan or asked
    if not plan or plan["playbook"] == DRIFT_CHECK:
        return before
    if run.check or not found.plan:
        return {"at": text(run.ended), **plan, "upgrade": upgrade}
    return {} if before.get("playbook") == plan["playbook"] else before


def _upgrade(found: Gathered, run: Run) -> Plain:
    if run.check or not found.api or not found.plan.get("changes"):
        return {}
    return {
        "at": text(run.ended),
        "started": text(run.started),
        "playbook": found.plan["playbook"],
        "from": found.road.get("from", ""),
        "to": found.reached,
        "target": found.road.get("target", ""),
        "hosts": len(found.plan["hosts"]),
        "failed": bool(run.failures),
        "api": found.api,
    }


def _places(before: Mapping[str, Any], found: Gathered) -> Plain:
    """A listing replaces the known snapshots of a location; a copy is added to them."""
    own = {place: [row for row in rows if row["cluster"] == found.cluster] for place, rows in found.places.items()}
    places = {**before.get("places", {}), **own}
    for place, copies in found.copies.items():
        names = {*(copy["name"] for copy in copies), *found.removed.get(place, ())}
        places[place] = [*(row for row in places.get(place, ()) if row["name"] not in names), *copies][-MOST_SNAPSHOTS:]
    return places


def _failures(before: Mapping[str, Any], found: Gathered, run: Run) -> Plain:
    """A successful run clears the earlier failures of its playbook on the same hosts."""
    reported = run.playbook in REPORTING and bool(getattr(found, REPORTING[run.playbook]))
    # A failure from kubeops_fail_on_drift is already shown as drift.
    succeeded = reported or all(failure.rule == "drift" for failure in run.failures)
    settled = {run.command, f"{run.playbook} --check"} if not run.check else {run.command}
    left = {
        command: remedy
        for command, remedy in before.items()
        if run.ended - moment(remedy["at"]) < FORGOTTEN
        and not (succeeded and command in settled and _hosts(remedy) <= set(run.hosts))
    }
    if not succeeded:
        rows = [{**vars(failure), "hosts": list(failure.hosts)} for failure in run.failures]
        left[run.command] = {"at": text(run.ended), "failures": rows}
    return left


def _hosts(failed: Mapping[str, Any]) -> set[str]:
    return {host for failure in failed["failures"] for host in failure["hosts"]}
