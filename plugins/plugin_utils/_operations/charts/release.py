# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares an installed Helm release with its chart in the inventory (pure)."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ....module_utils._core.errors import Refusal
from ....module_utils._kube import helm_secret
from .chart import Chart, numbers

DEPLOYED, UNINSTALLED, UNINSTALLING = "deployed", "uninstalled", "uninstalling"
# Helm copies labels to later revisions, so REVISION tells whether they describe this one.
REVISION, CHECKSUM = "kubeops.io/revision", "kubeops.io/chart-sha256"
LABEL_LENGTH = 63


@dataclass(frozen=True)
class Package:
    """A verified chart archive or directory on the controller."""

    path: Path
    name: str
    version: str
    sha256: str


@dataclass(frozen=True)
class Release:
    """The newest revision of a release. values: those that were given. defaults: those of its chart."""

    revision: int
    status: str
    chart: str
    version: str
    labels: Mapping[str, str] = field(default_factory=dict)
    values: Mapping[str, Any] = field(default_factory=dict, repr=False)
    manifest: str = field(default="", repr=False)
    defaults: Mapping[str, Any] = field(default_factory=dict, repr=False)

    @property
    def ours(self) -> bool:
        """Whether this collection created the revision."""
        return self.labels.get(REVISION) == str(self.revision)

    @property
    def pending(self) -> bool:
        """Whether helm is working on it, or was interrupted."""
        return self.status.startswith("pending-")


def from_secret(secret: Mapping[str, Any]) -> Release:
    """Decode a Secret of type helm.sh/release.v1."""
    stored = helm_secret.decoded(secret)
    chart = stored["chart"]["metadata"]
    return Release(
        stored["version"],
        stored["info"]["status"],
        chart["name"],
        chart["version"],
        secret["metadata"]["labels"],
        stored.get("config") or {},
        stored.get("manifest") or "",
        stored["chart"].get("values") or {},
    )


def labels(package: Package, revision: int) -> dict[str, str]:
    """The labels of a revision that this collection creates."""
    return {REVISION: str(revision), CHECKSUM: package.sha256[:LABEL_LENGTH]}


def refuse_unsafe(chart: Chart, package: Package, live: Release) -> None:
    """Raise Refusal if an upgrade would replace another application, or undo or disturb somebody's work."""
    command = f"--namespace {chart.namespace} {chart.name}"
    if live.chart != package.name:
        seen = f"it runs the chart {live.chart}, but the inventory names {package.name}"
        fix = "correct the chart, or choose another name or namespace"
        raise Refusal(f"{chart.release} belongs to another chart", seen, fix, rule="addons.other_chart")
    if live.status == UNINSTALLING or (live.pending and not live.ours):
        seen = f"revision {live.revision} has the status {live.status}"
        # The objects of an interrupted installation may be in use. A rollback to its own revision keeps them.
        repair = f"rollback {command} {max(live.revision - 1, 1)}" if live.pending else f"uninstall {command}"
        fix = f"wait until it has finished. If it was interrupted, run helm {repair}"
        raise Refusal(f"Another helm command is changing {chart.release}", seen, fix, rule="addons.busy")
    if not live.ours and numbers(live.version) > numbers(package.version):
        seen = f"it was upgraded to {live.version} with helm, and the inventory has {package.version}"
        fix = f"update version and sha256 in the inventory, or run helm rollback {command}"
        raise Refusal(f"{chart.release} would be downgraded", seen, fix, rule="addons.downgrade")


def difference(chart: Chart, package: Package, live: Release) -> str:
    """Why the release needs an upgrade; empty if its record matches.

    Rendered manifests are not compared, because many charts generate random passwords and certificates each time.
    """
    reasons = {
        f"revision {live.revision} has the status {live.status}": live.status != DEPLOYED,
        f"the chart version changes from {live.version} to {package.version}": live.version != package.version,
        "the values differ": not _same(live.values, chart.values),
        "the chart's content differs": live.ours
        and live.version == package.version
        and live.labels.get(CHECKSUM) != labels(package, 0)[CHECKSUM],
    }
    return "; ".join(reason for reason, applies in reasons.items() if applies)


def _same(first: Any, other: Any) -> bool:
    """Helm stores every number as a float64. Unlike Python, it tells true from 1."""
    if isinstance(first, Mapping) and isinstance(other, Mapping):
        return first.keys() == other.keys() and all(_same(first[name], other[name]) for name in first)
    if isinstance(first, list) and isinstance(other, list):
        return len(first) == len(other) and all(map(_same, first, other))
    if type(first) in (int, float) and type(other) in (int, float):
        return float(first) == float(other)
    return type(first) is type(other) and bool(first == other)
