# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A plan as a file for pipelines, as a table for people, and as a metric (pure)."""

from __future__ import annotations

import hashlib
import json
from collections import Counter
from collections.abc import Sequence
from dataclasses import asdict, dataclass

from ...module_utils._core import columns, prometheus
from ...module_utils._core.finding import counted, some
from ...module_utils._version.verdict import UNKNOWN
from . import typical
from .decide import MEMBERSHIP, Change
from .wording import readable

DRIFT_CHECK = "create_cluster"  # other playbooks plan requested changes, which are not drift
FORMAT = 1
HEADINGS = ("STAGE", "HOST", "CHANGE", "REASON", "TIME")
WIDTHS = (20, 24, 44, 44, 12)


@dataclass(frozen=True)
class Document:
    """What one run of a playbook would do.

    made_at: UTC, as 2026-11-21T12:00:00Z. hosts: the hosts that were checked. settings: a fingerprint of the variables.
    version: the Kubernetes release, if kubeops_version is only a minor version.
    """

    playbook: str
    cluster: str
    made_at: str
    hosts: tuple[str, ...]
    changes: tuple[Change, ...]
    settings: str = ""
    version: str = ""

    @property
    def drift(self) -> tuple[Change, ...]:
        """The differences from the inventory."""
        return tuple(change for change in self.changes if change.drift)

    @property
    def to_do(self) -> tuple[Change, ...]:
        """What the run changes."""
        return tuple(change for change in self.changes if change.stage not in (MEMBERSHIP, UNKNOWN))

    @property
    def to_approve(self) -> tuple[Change, ...]:
        """The changes that need a second person's approval, if approval is required."""
        return tuple(change for change in self.to_do if not change.is_routine)

    @property
    def seconds(self) -> int:
        """How long all of it typically takes."""
        return typical.total((change.stage, change.seconds) for change in self.changes)

    @property
    def fingerprint(self) -> str:
        """Equal for plans that do the same with the same settings and salt; empty if the settings are unknown."""
        changes = sorted({(change.stage, change.host, change.change) for change in self.to_approve})
        text = json.dumps([self.settings, self.playbook, self.cluster, sorted(self.hosts), changes])
        return self.settings and f"{self.settings.partition(':')[0]}:{hashlib.sha256(text.encode()).hexdigest()}"

    def as_json(self) -> str:
        """Content of the file."""
        found = {"format": FORMAT, "drift": bool(self.drift), "seconds": self.seconds, **asdict(self)}
        return json.dumps(found, indent=2) + "\n"


def read(text: str) -> Document:
    """Parse a plan file. Raises ValueError if it is not a plan in this format."""
    found = json.loads(text)
    if not isinstance(found, dict) or found.get("format") != FORMAT:
        raise ValueError(f"the file is not a plan in format {FORMAT}")
    try:
        changes = tuple(Change(**change) for change in found["changes"])
        head = (found["playbook"], found["cluster"], found["made_at"], tuple(found["hosts"]))
        return Document(*head, changes, found["settings"], found.get("version", ""))
    except (KeyError, TypeError) as error:
        raise ValueError(f"a key is missing or unknown: {error}") from error


def summary(plan: Document) -> str:
    """One line."""
    others = [change.host for change in plan.changes if change.stage == MEMBERSHIP]
    differ = f"; only in the cluster or only in the inventory: {some(others)} (see --check)" if others else ""
    if unknown := [change for change in plan.changes if change.stage == UNKNOWN]:
        first, affected = unknown[0], some([change.host for change in unknown])
        gap = f"could not {first.change} on {affected} ({first.host}: {first.reason})"
        if not plan.to_do:
            return f"It is unknown whether {plan.cluster} needs {plan.playbook}: {gap}."
        differ += f"; {gap}"
    if not plan.to_do:
        hosts = counted(len(plan.hosts), "host")
        compared = plan.playbook == DRIFT_CHECK
        found = "matches the inventory" if compared else f"needs no change from {plan.playbook}"
        return f"Nothing to do: {plan.cluster} {found} ({hosts} checked){differ}."
    changes = counted(len(plan.to_do), "change")
    version = f" with Kubernetes {plan.version}" if plan.version else ""
    return f"Plan for {plan.cluster}{version}: {changes}, {typical.about(plan.seconds)}{differ}"


def table(plan: Document) -> list[str]:
    """The plan as a table, with one row for each change and all hosts that it applies to."""
    same: dict[tuple[str, str, str], list[Change]] = {}
    for change in plan.changes:
        same.setdefault((change.stage, change.change, change.reason), []).append(change)
    if not same:
        return [summary(plan)]
    rows = [HEADINGS, *map(_cells, same.values())]
    return [summary(plan), "", *columns.aligned(rows, WIDTHS)]


def metrics(plan: Document, checked_at: float) -> str:
    """Textfile for the node exporter: the number of differences on each host, and the time of the check."""
    found = Counter(change.host for change in plan.drift)
    hosts = dict.fromkeys([*plan.hosts, *found])
    common = {"cluster": plan.cluster}
    samples = [({**common, "host": host}, found[host]) for host in hosts]
    return prometheus.textfile(
        ("kubeops_drift_changes", f"Changes that {plan.playbook} would make.", samples),
        ("kubeops_drift_checked_timestamp_seconds", "When drift was checked.", [(common, int(checked_at))]),
    )


def _cells(changes: Sequence[Change]) -> tuple[str, ...]:
    first = changes[0]
    seconds = typical.total((change.stage, change.seconds) for change in changes)
    hosts = some([change.host for change in changes])
    return first.stage, hosts, readable(first.change), first.reason, typical.about(seconds)
