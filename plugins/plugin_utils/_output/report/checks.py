# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The results of check_cluster in the report (pure). The role check_cluster describes the input document."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime

from ....module_utils._core.finding import some
from ....module_utils._kubeadm import run_record
from ..._plan.decide import CLUSTER
from ..._rules.check import runs
from . import words
from .model import OK, UNKNOWN, WARNING, Concern, Part, Topic

END_OF_LIFE = ("support", "versions.support")
RUNS_SHOWN = 10
FIGURES = {OK: "OK", UNKNOWN: "Unknown"}


@dataclass(frozen=True)
class Check:
    """The result of one check."""

    title: str
    level: str
    summary: str
    findings: tuple[Concern, ...]


@dataclass(frozen=True)
class Measure:
    """The host that is closest to the limit. share: percent of the limit; None if lower values are worse."""

    title: str
    value: str
    host: str
    limit: str
    share: float | None
    level: str = OK


@dataclass(frozen=True)
class Checks:
    """The results of all checks. runs: each record with its cells. recorded: the document's part about runs."""

    checks: tuple[Check, ...]
    measures: tuple[Measure, ...]
    runs: tuple[tuple[run_record.RunRecord, tuple[str, ...]], ...]
    recorded: Part


def topic(document: Part, now: datetime, others: Collection[str] = (), has_support: bool = False) -> Topic:
    """others: checks that newer parts of the report cover. has_support: another part shows the end of life."""
    rows = tuple(
        Check(check["title"], check["status"], check["summary"], tuple(findings(check))) for check in document["checks"]
    )
    own = [check for check in document["checks"] if check["name"] not in others]
    found = tuple(
        concern for check in own for concern in findings(_without_end_of_life(check) if has_support else check)
    )
    recorded = document.get("runs") or {}
    records = filter(None, (run_record.parse(json.dumps(found)) for found in recorded.get("last", ())[:RUNS_SHOWN]))
    last = tuple((record, runs.cells(record)) for record in records)
    detail = Checks(rows, tuple(_measures(document)), last, recorded)
    text = f"{words.count(len(rows), 'check')} of {words.count(len(document['hosts']), 'host')}"
    number = sum(concern.level == document["status"] for row in rows for concern in row.findings)
    figure = FIGURES.get(document["status"]) or words.count(number, document["status"])
    return Topic(document["status"], figure, text, found, detail)


def _without_end_of_life(check: Part) -> Part:
    return {**check, "findings": [finding for finding in check["findings"] if finding["rule"] not in END_OF_LIFE]}


def of_check(check: Part) -> Topic:
    """One check, for a subject whose own part is missing or older."""
    figure = FIGURES.get(check["status"]) or words.count(len(check["findings"]), "finding")
    return Topic(check["status"], figure, check["summary"])


def findings(check: Part) -> Iterator[Concern]:
    """The check's findings, merged across hosts, or the reason why it could not run."""
    alike: dict[tuple[str, str, str], list[Part]] = {}
    for finding in check["findings"]:
        alike.setdefault((finding["rule"], finding["level"], finding["fix"]), []).append(finding)
    for (__, level, fix), same in alike.items():
        yield Concern(level, sentence(same), fix, "check")
    if check["status"] == UNKNOWN:
        yield Concern(WARNING, f"{check['title']} could not be checked: {check['summary']}", topic="check")


def sentence(same: Sequence[Part]) -> str:
    """Numbers may differ between hosts, so show those of the first host."""
    text, hosts = same[0]["message"], [host for host in same[0]["hosts"] if host != CLUSTER]
    others = [host for finding in same[1:] for host in finding["hosts"]]
    if all(finding["message"] == text for finding in same):
        hosts, others = [*hosts, *others], []
    also = f" (also {some(others)})" if others else ""
    return f"{some(hosts)}: {text}{also}" if hosts else text[:1].upper() + text[1:]


def _measures(document: Part) -> Iterator[Measure]:
    """The measurements that have a limit. For remaining days, the lowest value counts."""
    titles = {check["name"]: check["title"] for check in document["checks"]}
    levels = {check["name"]: check["status"] for check in document["checks"]}
    rows = [row for row in document["measures"] if None not in (row["value"], row["limit"])]
    for name in dict.fromkeys(row["name"] for row in rows):
        same = [row for row in rows if row["name"] == name]
        fewest = same[0]["unit"] == "days"
        row = (min if fewest else max)(same, key=lambda row: row["value"])
        limit, unit = row["limit"], row["unit"]
        yield Measure(
            title=f"{titles.get(row['check'], '')}: {row['title']}".lstrip(": "),
            value=f"{round(row['value'], 1):,g} {unit}",
            host=row["host"],
            limit=f"{'at least' if fewest else 'at most'} {limit:,g} {unit}",
            share=None if fewest or not limit else round(min(100 * row["value"] / limit, 100.0), 1),
            level=levels.get(row["check"], OK) if not fewest and row["value"] > limit else OK,
        )
