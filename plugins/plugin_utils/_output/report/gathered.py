# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the tasks of a run tell for the report (pure). SOURCES lists all tasks that do."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from ....module_utils._etcd.retention import is_unproven
from ..._plan import sources

Plain = dict[str, Any]
CONTROLLER = "controller"
# As snapshot_store writes them.
NAME = re.compile(r"etcd-(.+)-\d{8}T\d{6}Z-")
OF_A_CERTIFICATE = ("host", "name", "path", "verdict", "reasons")


class TaskResult(NamedTuple):
    """A result. task: its action and what that was asked for, as SOURCES has them. place: where it happened."""

    task: str
    place: str
    result: Mapping[str, Any]


@dataclass
class Gathered:
    """Everything of one run so far. Empty is what no task told of.

    plan: the last that was submitted. road: the first plan of an upgrade, which knows where it began. reached: the
    version that all nodes have since. api: what clients saw of it. kubelets: version by host. places: all snapshots of
    a place. copies: snapshots that came to a place, which may have others. removed: names that left it. cluster: whose
    snapshots they are; clusters may share a place.
    """

    plan: Plain = field(default_factory=dict)
    road: Plain = field(default_factory=dict)
    reached: str = ""
    api: Plain = field(default_factory=dict)
    certificates: Plain = field(default_factory=dict)
    check: Plain = field(default_factory=dict)
    kubelets: dict[str, str] = field(default_factory=dict)
    places: dict[str, list[Plain]] = field(default_factory=dict)
    copies: dict[str, list[Plain]] = field(default_factory=dict)
    removed: dict[str, set[str]] = field(default_factory=dict)
    cluster: str = ""

    def take(self, event: TaskResult) -> None:
        """Add what this result tells, if anything."""
        source = SOURCES.get(event.task)
        if source:
            source(self, event)


def _plan(found: Gathered, event: TaskResult) -> None:
    plan = event.result.get("plan")
    if plan:
        found.plan = {name: value for name, value in plan.items() if name != "settings"}


def _road(found: Gathered, event: TaskResult) -> None:
    """An upgrade is planned again before each minor version. The plan of patch_nodes has no target."""
    planned = event.result
    if found.road or not planned.get("road", {}).get("target"):
        return
    hops = planned["road"]["hops"]
    findings = [
        finding for verdict in planned["verdicts"] if verdict["status"] != "skipped" for finding in verdict["findings"]
    ]
    found.road = {
        "from": hops[0]["from"] if hops else "",
        "target": planned["road"]["target"],
        "allowed": planned["allowed"],
        "findings": findings,
        "disruption": planned["disruption"],
        "changes": [change.as_dict() for change in dict.fromkeys(sources.of_upgrade(planned))],
    }


def _reached(found: Gathered, event: TaskResult) -> None:
    found.reached = event.result.get("version") or found.reached


def _api(found: Gathered, event: TaskResult) -> None:
    if event.result.get("account"):
        found.api = {**event.result["account"], "blind": event.result.get("blind") or ""}


def _certificates(found: Gathered, event: TaskResult) -> None:
    data = event.result.get("data")
    if not data:
        return
    rows = [
        {
            **{name: row[name] for name in OF_A_CERTIFICATE},
            "not_after": (row["certificate"] or {}).get("not_after", ""),
            "is_ca": (row["certificate"] or {}).get("is_ca", False),
        }
        for row in data["certificates"]
    ]
    found.certificates = {"certificates": rows, **{name: data[name] for name in ("left_out", "not_checked")}}


def _check(found: Gathered, event: TaskResult) -> None:
    found.check = dict(event.result.get("data") or found.check)


def _kubelet(found: Gathered, event: TaskResult) -> None:
    facts = event.result.get("ansible_facts") or {}
    node, upgraded = facts.get("kubeops_node") or {}, facts.get("kubeops_upgrade") or {}
    member = (node.get("kubernetes") or {}).get("state") == "complete"
    kubelet = (node.get("binaries") or {}).get("kubelet") or {}
    version = kubelet.get("version") if member else (upgraded.get("binaries") or {}).get("kubelet")
    if version:
        found.kubelets[event.place] = version


def _kept(found: Gathered, event: TaskResult) -> None:
    if "snapshots" in event.result:
        found.places[event.place] = [_snapshot(row["path"], row) for row in event.result["snapshots"]]
        found.copies.pop(event.place, None)


def _taken(found: Gathered, event: TaskResult) -> None:
    if "snapshot" in event.result:
        taken = _snapshot(event.result["snapshot"], event.result)
        found.cluster = taken["cluster"]
        found.copies.setdefault(event.place, []).append(taken)


def _shipped(found: Gathered, event: TaskResult) -> None:
    """They got the snapshot that the host has just taken."""
    taken = found.copies.get(event.place) or found.places.get(event.place) or []
    for target in event.result.get("shipped") or ():
        found.copies.setdefault(target["target"], []).extend(taken[-1:])
        found.removed[target["target"]] = {posixpath.basename(entry["path"]) for entry in target["pruned"]}


def _backed_up(found: Gathered, event: TaskResult) -> None:
    """One task takes the backup on another host, and sends its copies."""
    result = event.result
    if result.get("snapshot"):
        _taken(found, event._replace(place=result["host"]))
        _shipped(found, event._replace(place=result["host"]))
    if result.get("on_controller"):
        _kept(found, event._replace(place=CONTROLLER, result={"snapshots": result["on_controller"]}))


def _snapshot(path: str, entry: Mapping[str, Any]) -> Plain:
    manifest, name = entry.get("manifest") or {}, posixpath.basename(path)
    named = NAME.match(name)
    return {
        "name": name,
        "cluster": manifest.get("cluster_name") or (named[1] if named else ""),
        "taken_at": manifest.get("taken_at") or entry["taken_at"],
        "schedule": manifest.get("schedule") or entry.get("schedule") or "",
        "size": (manifest.get("stored") or manifest).get("size") or entry.get("size") or 0,
        "fault": "" if entry.get("condition", "complete") == "complete" else entry["condition"],
        "unproven": is_unproven(manifest),
        "restore_seconds": (manifest.get("proof") or {}).get("restore_seconds"),
        "rebuilds": "rebuild" in manifest and not manifest["rebuild"]["missing"],
        "quorum_lost": bool(manifest.get("quorum_lost")),
    }


SOURCES: Mapping[str, Callable[[Gathered, TaskResult], None]] = {
    "submit_plan": _plan,
    "upgrade_plan": _road,
    "role_plan upgrade/upgrade.py:hop_end": _reached,
    "api_probe stopped": _api,
    "role_plan certificates/certificates.py:checked": _certificates,
    "role_plan health/check.py:report": _check,
    "node_facts": _kubelet,
    "upgrade_node_facts": _kubelet,
    "etcd_snapshot pruned": _kept,
    "etcd_snapshot taken": _taken,
    "etcd_ship": _shipped,
    "node_step etcd/etcd_backup_take.py:take": _backed_up,
    "node_step etcd/etcd_backup_take.py:send": _backed_up,
}
