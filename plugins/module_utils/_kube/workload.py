# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of the rollout of a Deployment, DaemonSet or StatefulSet (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from . import api_object
from .drain.model import FINISHED, selected

APPS = "apps/v1"
KINDS = {"Deployment": "deployments", "DaemonSet": "daemonsets", "StatefulSet": "statefulsets"}


class Cause(NamedTuple):
    """Why a rollout is incomplete, and the object whose events say more, as kubectl names it."""

    reason: str
    target: str


def on_delete(item: Mapping[str, Any]) -> bool:
    """Whether its controller updates a pod only after someone else has deleted it."""
    return (item["spec"].get("updateStrategy") or {}).get("type") == "OnDelete"


def partition(item: Mapping[str, Any]) -> int:
    """How many pods of a StatefulSet keep the old template."""
    return int(((item["spec"].get("updateStrategy") or {}).get("rollingUpdate") or {}).get("partition", 0))


def pending(item: Mapping[str, Any], outdated: int = 0) -> str:
    """Why the rollout is incomplete; empty if it is complete. outdated: how many pods may keep the old template."""
    status = item.get("status", {})
    if not _observed(item):
        return "its controller has not seen the change yet"
    if on_delete(item):
        return ""
    wanted, updated, ready = _counts(item)
    if updated < wanted - outdated or ready < wanted:
        return f"{updated} of {wanted} pods are up to date, and {ready} are ready"
    return "old pods are still running" if status.get("replicas", wanted) > wanted else ""


def rolled_out(item: Mapping[str, Any] | None) -> bool:
    """Whether every pod is up to date and ready, or the workload is gone."""
    return item is None or not pending(item)


def remaining(*items: Mapping[str, Any] | None) -> int:
    """How many pods still have to be updated, plus how many have to become ready. It falls as rollouts progress."""
    left = 0
    for item in filter(None, items):
        wanted, updated, ready = _counts(item)
        # Until the controller has seen a change, the status describes the previous template.
        left += max(0, wanted - updated) + max(0, wanted - ready) if _observed(item) else 2 * wanted
    return left


def _observed(item: Mapping[str, Any]) -> bool:
    return bool(item.get("status", {}).get("observedGeneration", 0) >= item["metadata"].get("generation", 0))


def _counts(item: Mapping[str, Any]) -> tuple[int, int, int]:
    status = item.get("status", {})
    wanted = status.get("desiredNumberScheduled", item["spec"].get("replicas", 0))
    updated = status.get("updatedNumberScheduled", status.get("updatedReplicas", 0))
    ready = status.get("numberReady", status.get("readyReplicas", 0))
    return wanted, updated, ready


def stall_cause(item: Mapping[str, Any], pods: Iterable[Mapping[str, Any]]) -> Cause:
    """Explain an incomplete rollout by its newest pod that is unready or terminating. pods: those of its namespace."""
    own = [
        pod
        for pod in pods
        if selected(item["spec"]["selector"], pod["metadata"].get("labels") or {})
        and pod["status"].get("phase") not in FINISHED
        and (pod["metadata"].get("deletionTimestamp") or not api_object.is_ready(pod))
    ]
    conditions = item.get("status", {}).get("conditions") or ()
    reasons = [
        pending(item),
        *(condition["message"] for condition in conditions if condition["type"] == "ReplicaFailure"),
    ]
    if not own:
        return Cause(", ".join(reasons), f"{item['kind'].lower()}/{item['metadata']['name']}")
    pod = max(own, key=lambda candidate: str(candidate["metadata"]["creationTimestamp"]))
    why = "it is terminating" if pod["metadata"].get("deletionTimestamp") else api_object.unready_reason(pod)
    target = f"pod/{pod['metadata']['name']}"
    return Cause(", ".join([*reasons, f"{target} on {pod['spec'].get('nodeName') or 'no node'}: {why}"]), target)
