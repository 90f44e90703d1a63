# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The certificates of one node as Prometheus metrics (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import Any

from .._core import prometheus
from .policy import LEVELS

FILE = "kubeops_certificates.prom"
Row = Mapping[str, Any]


def metrics(rows: Iterable[Row], checked_at: float, labels: Mapping[str, str] | None = None) -> str:
    """Textfile of one node: expiry and verdict of every entry, and the time of the check. All get these labels."""
    # Of entries that share labels the soonest counts.
    common = labels or {}
    named = [({**common, "name": row["name"], "path": row["path"]}, row) for row in rows]
    ends = [(at, _end(row)) for at, row in named if row["certificate"]]
    verdicts = [(at, LEVELS.index(row["verdict"])) for at, row in named]
    checked = [(common, int(checked_at))]
    scale = ", ".join(f"{index} {level}" for index, level in enumerate(LEVELS))
    return prometheus.textfile(
        ("kubeops_certificate_not_after_timestamp_seconds", "When the certificate expires.", ends),
        ("kubeops_certificate_verdict", f"Verdict: {scale}.", verdicts),
        (
            "kubeops_certificate_checked_timestamp_seconds",
            "When the certificates of the node were checked.",
            checked,
        ),
    )


def _end(row: Row) -> int:
    return int(datetime.strptime(row["certificate"]["not_after"], "%Y-%m-%dT%H:%M:%S%z").timestamp())
