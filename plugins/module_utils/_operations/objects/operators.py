# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the conventions of operators say about a custom resource (pure).

The names are from the API types of Tekton, Velero, Argo Workflows, CloudNativePG and Flagger.
"""

from __future__ import annotations

from typing import Any

from .model import CLAIM, Body, key_of
from .rules import owners

END_TIMES = ("completionTime", "completionTimestamp", "finishedAt", "stoppedAt", "endTime")
SUCCESSES = frozenset({"complete", "completed", "succeeded", "finished"})
RESULTS = SUCCESSES | {"failed", "partiallyfailed", "failedvalidation", "error", "cancelled", "canceled", "aborted"}
# Ends of kinds that run once. A Velero restore that failed its validation has no end time, and could pass now.
TASKS = ("Backup", "Restore", "Run", "Job", "Migration")
VOLUME_SNAPSHOT = "VolumeSnapshot.snapshot.storage.k8s.io"


def has_result(body: Body) -> bool:
    """Whether the status reports a success or a failure. A Succeeded condition is Unknown until the end."""
    status, conditions = _mapping(body.get("status")), _conditions(body)
    words = {str(status.get(name)).lower() for name in ("phase", "state")}
    words |= {name for name, value in conditions.items() if value == "True"}
    return bool(words & RESULTS) or conditions.get("succeeded") == "False"


def finished(body: Body) -> bool:
    """Whether it runs once, and has ended. A result is not enough: Flagger's Canary is Succeeded between releases."""
    spec, status, conditions = _mapping(body.get("spec")), _mapping(body.get("status")), _conditions(body)
    if key_of(body).kind == VOLUME_SNAPSHOT:
        return bool(status.get("readyToUse") and _mapping(spec.get("source")).get("persistentVolumeClaimName"))
    if spec.get("schedule") or not has_result(body):
        return False
    like_job = any(conditions.get(name) == "True" for name in SUCCESSES) and not {"ready", "available"} & {*conditions}
    return like_job or any(map(status.get, END_TIMES)) or body["kind"].endswith(TASKS)


def controller(body: Body) -> Body:
    """Return the reference to the object that controls this one; empty if there is none."""
    return next((owner for owner in owners(body) if owner.get("controller")), {})


def adopts(owner: Body, body: Body) -> bool:
    """Whether a restored owner must find the object without a reference.

    CloudNativePG recognises its data only in claims without owners: getOrphanPVCs in its cluster_restore.go.
    """
    custom = "." in owner["apiVersion"]
    return custom and bool(owner.get("controller")) and key_of(body).kind == CLAIM


def _conditions(body: Body) -> dict[str, str]:
    found = _mapping(body.get("status")).get("conditions")
    listed = map(_mapping, found) if isinstance(found, list) else ()
    return {str(condition.get("type")).lower(): str(condition.get("status")) for condition in listed}


def _mapping(value: Any) -> Body:
    """A custom resource's fields can have any type."""
    return value if isinstance(value, dict) else {}
