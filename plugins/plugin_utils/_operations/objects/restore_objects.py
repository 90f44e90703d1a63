# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decisions and steps of the role restore_objects. Objects pass through the controller one page at a time."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from ....module_utils._core import columns
from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import counted
from ....module_utils._operations.objects import model, report, selection, store
from ..._inventory.playbooks import ENCRYPTION_CONFIG
from ..._plan.decide import CLUSTER
from ..._run.control_plane import ControlPlanes
from ..._run.host import Host
from ..._run.inputs import Result
from ..._run.maintenance import error_of
from ..._run.step import SHOWN, Steps, procedure
from . import export, query
from .source import Source, backup_key, path_of

ROLE, MODULE = "restore_objects", "kubeops.cluster.snapshot_objects"
SELECTORS = tuple(f"{ROLE}_{name}" for name in ("namespaces", "kinds", "names", "labels", "query"))
STATES = {
    model.MISSING: "missing",
    model.DIFFERS: "different",
    model.SAME: "unchanged",
    model.NEW: "only in the cluster",
    model.SKIPPED: "skipped (generated or finished)",
}
OBJECTS_PER_SECOND = 50
VOLUMES = "The contents of volumes are not in etcd, and are not restored."


def refuse_request(host: Host) -> None:
    """Refuse bad input before the snapshot is read."""
    if not host["kubeops_snapshot"]:
        fix = "set it to a file on the controller, or to newest or before:TIME for a backup target"
        raise Refusal("kubeops_snapshot is empty", fix=fix, rule="objects.request")
    backup_key(host)
    keys = path_of(host, "kubeops_encryption_config")
    if keys and not Path(keys).is_file():
        raise Refusal(
            f"{ENCRYPTION_CONFIG} is not a file on the controller", keys, "correct it", rule="objects.request"
        )
    dest = path_of(host, "restore_objects_dest")
    if dest and Path(dest).exists() and not Path(dest).is_file():
        raise Refusal("restore_objects_dest is not a file", dest, "name a file to write", rule="objects.request")
    selection.requirements(host["restore_objects_labels"])
    if host[query.VARIABLE]:
        query.matches(host[query.VARIABLE], [{}])
    if not (host["ansible_check_mode"] or dest):
        _require_intent(host)


def _require_intent(host: Host) -> None:
    if not any(host[name] for name in SELECTORS):
        raise Refusal(
            "a restore needs a selection, or it would bring back everything that was deleted on purpose",
            fix=f"set one of {', '.join(SELECTORS)}; --check shows all differences",
            rule=selection.RULE,
        )
    name = host.setting("kubeops_cluster_name")
    if host.yes("restore_objects_overwrite") and host.get("kubeops_confirm") != name:
        fix = f"review the run with --check, then add -e kubeops_confirm={name}"
        raise Refusal("restore_objects_overwrite needs a confirmation", fix=fix, rule="objects.confirm")


def matched(nodes: ControlPlanes, host: Host, options: Mapping[str, Any]) -> dict[str, Any]:
    """Evaluate the JMESPath expression on each selected object."""
    return {"matches": query.matches(host[query.VARIABLE], _objects(nodes, host, {**options, "state": "listed"}))}


def differences(_host: Host, *, planned: Result, source: Source) -> dict[str, Any]:
    """The comparison as a table."""
    summary = planned["summary"]
    counts = ", ".join(f"{summary['states'].get(state, 0)} {words}" for state, words in STATES.items())
    rows = [
        (
            row["name"],
            row["state"],
            "refused" if row["obstacle"] else row["action"] or "none",
            row["obstacle"] or row["note"],
        )
        for row in summary["objects"]
    ]
    table = columns.aligned([("OBJECT", "STATE", "ACTION", "NOTE"), *rows], (80, 8, 8, 60)) if rows else []
    more = [f"... and {summary['unlisted']} more; narrow the selection to see them"] if summary["unlisted"] else []
    return {SHOWN: [f"Compared with {Path(source['path']).name}: {counts}", *table, *more, VOLUMES]}


def changes(host: Host, *, planned: Result, source: Source) -> dict[str, Any]:
    """The plan to approve. Its hashes also cover the objects' content, and the objects that are not listed."""
    summary, exports = planned["summary"], bool(host["restore_objects_dest"])
    if not exports:
        report.refuse_obstacles(summary)
    due = [action for action in summary["actions"] if not exports or action in (model.CREATE, model.REPLACE)]
    total = sum(summary["actions"][action] for action in due)
    whole = {
        "change": f"{'export' if exports else 'restore'} {counted(total, 'object')}: "
        f"snapshot {source['facts']['sha256'][:32]}, steps {planned['digest'][:32]}",
        "reason": f"from {Path(source['path']).name}",
        "seconds": 1 + total // OBJECTS_PER_SECOND,
    }
    single = [
        {"change": f"{'export' if exports else row['action']} {row['name']}", "reason": row["note"] or "it is missing"}
        for row in summary["objects"]
        if row["action"] in due
    ]
    return {"changes": [{"stage": ROLE, "host": CLUSTER, "seconds": 1, **row} for row in (whole, *single) if total]}


def exported(nodes: ControlPlanes, host: Host, options: Mapping[str, Any]) -> dict[str, Any]:
    """Write the objects to restore_objects_dest."""
    path = Path(path_of(host, "restore_objects_dest"))
    changed, kept = export.write(path, _objects(nodes, host, {**options, "state": "exported"}))
    return {"changed": changed, "backup_file": kept}


def outcome(host: Host, *, planned: Result, done: Result) -> dict[str, Any]:
    """What the run has done."""
    actions, dest = planned["summary"]["actions"], path_of(host, "restore_objects_dest")
    kept = _kept(host, planned["summary"]["states"].get(model.DIFFERS, 0))
    if done.get("skipped"):
        nothing = "Nothing was restored." if kept else "There is nothing to restore."
        return {SHOWN: ["There is nothing to export, so no file was written." if dest else nothing, *kept]}
    restored = f"Restored {counted(sum(actions.values()), 'object')}."
    lines = [f"Exported to {dest}. Secrets in this file are not encrypted." if dest else restored]
    if done["backup_file"]:
        lines.append(f"What was replaced is in {done['backup_file']} on {'the controller' if dest else host.name}.")
    return {SHOWN: [*lines, *kept]}


def _kept(host: Host, count: int) -> list[str]:
    """An operator may have created a deleted object again, such as a Secret with another key."""
    if not count or host.yes("restore_objects_overwrite"):
        return []
    options = f"-e restore_objects_overwrite=true -e kubeops_confirm={host.setting('kubeops_cluster_name')}"
    return [f"Left out: {counted(count, 'object')} with other content in the cluster. To overwrite, add {options}"]


def _objects(nodes: ControlPlanes, host: Host, options: Mapping[str, Any]) -> Iterator[model.Body]:
    """run_on keeps the pages out of all logs."""
    offset = 0
    while True:
        result = nodes.run_on(host.name, MODULE, {**options, "offset": offset})
        if result.get("failed"):
            # The output of a module that was cut off would contain a part of its page.
            raise error_of({name: result[name] for name in ("msg", "what", "seen", "fix", "rule") if name in result})
        yield from store.unpacked(result["page"])
        if not (offset := result["next_offset"]):
            return


STEPS: Steps = {"restore_objects_query": procedure(ROLE, matched), "restore_objects_export": procedure(ROLE, exported)}
