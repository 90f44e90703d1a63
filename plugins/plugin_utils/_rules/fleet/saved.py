# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Results of check_cluster in the fleet: which cluster each belongs to, and what it still tells (pure)."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import datetime, timedelta, timezone

from ....module_utils._core.duration import describe
from ....module_utils._core.finding import Finding
from ....module_utils._version.verdict import OK, UNKNOWN
from ..check import document
from ..check.judge import KUBESPRAY, MIGRATING, UNMANAGED
from ..check.model import Check, Row
from .model import Cell, Saved, Seen

# check_cluster runs every week. The alert KubeopsClusterNotChecked has the same limit.
STALE = timedelta(days=8)
TITLES = {"backups": "Backup", "drift": "Drift"}
# check_fleet reads these itself, if it reaches the cluster.
LIVE = ("versions", "extensions")


def parse(file: str, text: str) -> Saved:
    """Raises ValueError if the text is not a result of check_cluster."""
    try:
        data = json.loads(text)
        if data["format"] != document.FORMAT:
            raise ValueError(f"its format is {data['format']!r}")
        values: dict[str, float] = {}
        for measure in data["measures"]:
            values[measure["name"]] = min(float(measure["value"]), values.get(measure["name"], float("inf")))
        at = datetime.strptime(data["checked_at"], "%Y-%m-%dT%H:%M:%SZ").replace(tzinfo=timezone.utc)
        checks = {check["name"]: _check(check) for check in data["checks"]}
        return Saved(file, str(data["cluster"]), str(data.get("uid", "")), at, checks, values)
    except (KeyError, TypeError) as error:
        raise ValueError(f"{type(error).__name__}: {error}") from error


def _check(data: Row) -> Check:
    findings = tuple(Finding(**{**finding, "hosts": tuple(finding["hosts"])}) for finding in data["findings"])
    summary, __, unread = str(data["summary"]).partition("; not read: ")
    return Check(data["name"], data["title"], summary, findings, unread=unread)


def attach(clusters: Sequence[Seen], results: Sequence[Saved]) -> list[Seen]:
    """Give each cluster its newest result. A result of no other cluster gets a row of its own."""
    newest: dict[tuple[str, str], Saved] = {}
    for result in sorted(results, key=lambda saved: saved.checked_at):
        newest[result.cluster, result.uid] = result
    found, alone = list(clusters), []
    for result in sorted(newest.values(), key=lambda saved: saved.checked_at):
        places = _places(result, clusters)
        found = [replace(seen, saved=result) if place in places else seen for place, seen in enumerate(found)]
        alone += [] if places else [Seen(result.cluster, saved=result)]
    return [*found, *alone]


def _places(saved: Saved, clusters: Sequence[Seen]) -> set[int]:
    """By UID. Where a side has none, by name, unless several servers have it: kubeadm calls them all kubernetes."""
    same = {place for place, seen in enumerate(clusters) if saved.uid and seen.parts.get("uid") == saved.uid}
    named = {
        place: seen.context.server
        for place, seen in enumerate(clusters)
        if seen.context
        and saved.cluster in (seen.context.name, seen.context.cluster)
        and not (saved.uid and seen.parts.get("uid"))
    }
    return same or (set(named) if len(set(named.values())) == 1 else set())


def cells(seen: Seen, now: datetime) -> Iterator[Cell]:
    """Backup, drift, and the other findings. Without a result they are unknown, which does not count."""
    saved = seen.saved
    for name, title in TITLES.items():
        found = saved.checks.get(name) if saved else None
        if saved and found and found.summary not in (UNMANAGED, KUBESPRAY):
            check = _aged(replace(found, title=title), saved, now)
            yield Cell(f"{_figure(check, saved)} ({_age(saved, now)} ago)", check)
        else:
            why = found.summary if found else "no saved result of check_cluster"
            yield Cell(UNKNOWN, Check(name, title, UNKNOWN, unread=why), counts=False)
    if saved:
        yield _rest(seen, saved, now)


def _age(saved: Saved, now: datetime) -> str:
    return describe(now - saved.checked_at)


def _aged(check: Check, saved: Saved, now: datetime) -> Check:
    stale = "the result is too old; run check_cluster again" if now - saved.checked_at > STALE else ""
    ago = f"{_age(saved, now)} ago"
    findings = tuple(replace(finding, message=f"{finding.message} (checked {ago})") for finding in check.findings)
    return replace(check, summary=f"{ago}: {check.summary}", findings=findings, unread=check.unread or stale)


def _figure(check: Check, saved: Saved) -> str:
    """What was true at the time of the check."""
    if check.status == UNKNOWN:
        return UNKNOWN
    if check.name == "backups":
        hours = saved.values.get("backup_age_hours")
        return f"{hours:g} h old" if hours is not None else "none"
    if MIGRATING in check.summary:
        return "migrating"
    return "differs" if check.findings else OK


def _rest(seen: Seen, saved: Saved, now: datetime) -> Cell:
    covered = (*TITLES, *(LIVE if "version" in seen.parts else ()))
    others = [other for name, other in saved.checks.items() if name not in covered]
    bad = [other.title for other in others if other.status != OK]
    check = Check(
        "saved",
        "Other results of check_cluster",
        f"not ok: {', '.join(bad)}" if bad else f"{len(others)} checks were ok",
        tuple(finding for other in others for finding in other.findings),
        unread="; ".join(dict.fromkeys(other.unread for other in others if other.unread)),
    )
    days = saved.values.get("certificate_days")
    first = {} if days is None else {"First certificate on the nodes": saved.checked_at + timedelta(days=days)}
    aged = _aged(check, saved, now)
    return Cell(aged.status, aged, first)
