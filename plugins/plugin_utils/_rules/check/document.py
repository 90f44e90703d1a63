# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result of check_cluster as a JSON file, a table and metrics (pure)."""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass, field
from typing import TypedDict

from ....module_utils._core import columns, prometheus
from ....module_utils._core.finding import ERROR, WARNING, FindingData, table
from ....module_utils._version.verdict import OK, UNKNOWN
from . import runs
from .model import Check, Row
from .runs import Runs

FORMAT = 1
# In order of severity. The index is the value in the metric.
LEVELS = (OK, UNKNOWN, WARNING, ERROR)
STATUS_WIDTH = max(map(len, LEVELS))


class CheckData(TypedDict):
    """status: one of LEVELS."""

    name: str
    title: str
    status: str
    summary: str
    findings: list[FindingData]


@dataclass(frozen=True)
class Document:
    """One check of one cluster. checked_at: UTC, as 2026-11-21T12:00:00Z. uid: of kube-system, if it was read."""

    cluster: str
    checked_at: str
    seconds: float
    hosts: tuple[str, ...]
    not_reached: tuple[str, ...]
    checks: tuple[Check, ...]
    uid: str = ""
    patches: tuple[Row, ...] = ()
    runs: Runs = field(default_factory=Runs)

    @property
    def status(self) -> str:
        """The worst status of all checks."""
        return max((check.status for check in self.checks), key=LEVELS.index, default=OK)

    def as_json(self) -> str:
        """Content of the file."""
        return json.dumps(self.as_dict(), indent=2) + "\n"

    def as_dict(self) -> dict[str, object]:
        """Plain data."""
        return {
            "format": FORMAT,
            "cluster": self.cluster,
            "uid": self.uid,
            "checked_at": self.checked_at,
            "seconds": self.seconds,
            "status": self.status,
            "hosts": list(self.hosts),
            "not_reached": list(self.not_reached),
            "checks": [as_dict(check) for check in self.checks],
            "patches": [dict(row) for row in self.patches],
            "measures": [
                {"check": check.name, **asdict(measure)} for check in self.checks for measure in check.measures
            ],
            "runs": {**asdict(self.runs), "last": [json.loads(record.as_json()) for record in self.runs.last]},
        }


def as_dict(check: Check) -> CheckData:
    """One check as plain data."""
    return {
        "name": check.name,
        "title": check.title,
        "status": check.status,
        "summary": _summary(check),
        "findings": [finding.as_dict() for finding in check.findings],
    }


def due(document: Document, fail_on: str) -> list[str]:
    """Describe the checks at this level or worse. An unknown status counts as a warning."""
    if fail_on == "never":
        return []
    bad = (ERROR,) if fail_on == ERROR else (UNKNOWN, WARNING, ERROR)
    return [f"{check.title}: {check.status}, {_summary(check)}" for check in document.checks if check.status in bad]


def _summary(check: Check) -> str:
    return f"{check.summary}; not read: {check.unread}" if check.unread else check.summary


def lines(document: Document) -> list[str]:
    """One line for each check, followed by the last runs and the findings."""
    rows = columns.aligned(
        [(columns.padded([check.status], [STATUS_WIDTH]), check.title, _summary(check)) for check in document.checks]
    )
    found = [finding for check in document.checks for finding in check.findings]
    return [*rows, *runs.lines(document.runs), *(["", *table(found).splitlines()] if found else ())]


def metrics(document: Document, checked_at: float) -> str:
    """Textfile for the node exporter."""
    common = {"cluster": document.cluster}
    scale = ", ".join(f"{number} {level}" for number, level in enumerate(LEVELS))
    statuses = [({**common, "check": check.name}, LEVELS.index(check.status)) for check in document.checks]
    values = [
        ({**common, "host": measure.host, "name": measure.name}, measure.value)
        for check in document.checks
        for measure in check.measures
    ]
    return prometheus.textfile(
        ("kubeops_check_status", f"Result of each check: {scale}.", statuses),
        ("kubeops_check_value", "Values that check_cluster measured.", values),
        ("kubeops_check_timestamp_seconds", "When drift was checked.", [(common, int(checked_at))]),
    )
