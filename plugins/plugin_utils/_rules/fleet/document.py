# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result of check_fleet as plain data and as metrics (pure). docs/fleet.md describes both."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timezone
from typing import Any

from ....module_utils._core import prometheus
from ....module_utils._core.finding import ERROR, URL_LOGIN, WARNING
from ....module_utils._version.verdict import OK, UNKNOWN
from ..check import document as checks
from ..check.document import LEVELS
from ..check.model import Row
from . import judge
from .distributions import recognise, upstream_version
from .model import Seen, Standard

FORMAT = 1
TIME = "%Y-%m-%dT%H:%M:%SZ"
NODE_FIELDS = ("name", "ready", "version", "runtime_version", "os_image", "roles", "unschedulable", "labels")


def build(clusters: Sequence[Seen], standard: Standard) -> dict[str, Any]:
    """The whole result, with the most urgent cluster first."""
    rows = sorted((cluster(seen, standard) for seen in clusters), key=_urgency)
    return {
        "format": FORMAT,
        "checked_at": f"{standard.now:{TIME}}",
        "status": max((row["status"] for row in rows), key=LEVELS.index, default=UNKNOWN),
        "clusters": rows,
    }


def cluster(seen: Seen, standard: Standard) -> dict[str, Any]:
    """The result of one cluster. What was not read is None."""
    distribution, context, saved = recognise(seen), seen.context, seen.saved
    cells = judge.cells(seen, distribution, standard)
    version = upstream_version(seen.parts.get("version", ""))
    end = judge.end_of_life(version.line, distribution, standard) if version else None
    return {
        "name": seen.name,
        "status": max((cell.check.status for cell in cells if cell.counts), key=LEVELS.index),
        "reason": cells[0].check.summary if seen.failure else "",
        "context": context and context.name,
        "kubeconfig": context and context.file,
        "server": context and URL_LOGIN.sub("//", context.server),
        "distribution": distribution.name,
        "version": version and str(version),
        "server_version": seen.parts.get("version"),
        "end_of_life": end and str(end),
        "support_days": end and (end - standard.now.date()).days,
        "saved": saved and {"file": saved.file, "cluster": saved.cluster, "checked_at": f"{saved.checked_at:{TIME}}"},
        "expiries": [
            {"check": cell.check.name, "what": what, "at": f"{at:{TIME}}", "days": (at - standard.now).days}
            for cell in cells
            for what, at in cell.expiries.items()
        ],
        "checks": {
            cell.check.name: {**checks.as_dict(cell.check), "figure": cell.figure, "unread": cell.check.unread}
            for cell in cells
        },
        "deprecated_apis": seen.parts.get("deprecated_apis"),
        "webhooks": seen.parts.get("webhooks"),
        "aggregated_apis": seen.parts.get("apis", {}).get("aggregated"),
        "nodes": [{name: node[name] for name in NODE_FIELDS} for node in seen.nodes] if "nodes" in seen.parts else None,
    }


def _urgency(row: Row) -> tuple[Any, ...]:
    """By status, then by the number of errors, then by what expires first."""
    errors = sum(check["status"] == ERROR for check in row["checks"].values())
    first = min((expiry["at"] for expiry in row["expiries"]), default="9")
    return -LEVELS.index(row["status"]), -errors, first, row["name"]


def moment(text: str) -> datetime:
    """Read a time of the result."""
    return datetime.strptime(text, TIME).replace(tzinfo=timezone.utc)


def due(document: Row, fail_on: str) -> list[str]:
    """The clusters at this level or worse. As in check_cluster, an unknown status counts as a warning."""
    passing = {"never": LEVELS, ERROR: (OK, UNKNOWN, WARNING), WARNING: (OK,)}[fail_on]
    return [row["name"] for row in document["clusters"] if row["status"] not in passing]


def metrics(document: Row) -> str:
    """Textfile for the node exporter."""
    scale = ", ".join(f"{number} {level}" for number, level in enumerate(LEVELS))
    rows = [({"cluster": row["name"]}, row) for row in document["clusters"]]
    about = [({**at, "distribution": row["distribution"], "version": row["version"] or ""}, 1) for at, row in rows]
    statuses = [
        ({**at, "check": name}, LEVELS.index(check["status"]))
        for at, row in rows
        for name, check in row["checks"].items()
    ]
    ends = [
        ({**at, "check": expiry["check"]}, moment(expiry["at"]).timestamp())
        for at, row in rows
        for expiry in row["expiries"]
    ]
    nodes = [
        ({**at, "ready": str(ready).lower()}, sum(node["ready"] is ready for node in row["nodes"]))
        for at, row in rows
        for ready in (True, False)
        if row["nodes"] is not None
    ]
    return prometheus.textfile(
        (
            "kubeops_fleet_status",
            f"Status of each cluster: {scale}.",
            [(at, LEVELS.index(row["status"])) for at, row in rows],
        ),
        ("kubeops_fleet_check_status", f"Result of each check: {scale}.", statuses),
        ("kubeops_fleet_info", "Distribution and version of each cluster.", about),
        ("kubeops_fleet_expiry_timestamp_seconds", "When support, a certificate or a login expires.", ends),
        ("kubeops_fleet_nodes", "Number of nodes.", nodes),
        (
            "kubeops_fleet_timestamp_seconds",
            "When the fleet was checked.",
            [({}, moment(document["checked_at"]).timestamp())],
        ),
    )
