# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The workloads of any namespace whose pods have not been created or scheduled for minutes. Read-only."""

from __future__ import annotations

from collections.abc import Iterator

from ..._kube.api import ApiClient, object_path
from ..._kube.fields import below
from ..._kubeadm.addons import APPS
from ..job import sample
from ..job.sample import Item, age
from .parts import Lacking
from .workloads import lacking

LASTING_SECONDS = 120
MAX_NAMED = 20
# The admission plugin records here what it has set: plugin/pkg/admission/limitranger.
LIMIT_RANGER = "kubernetes.io/limit-ranger"
FIELDS = (
    "metadata.creationTimestamp",
    "spec.replicas",
    *below("status", "replicas", "conditions", "desiredNumberScheduled", "currentNumberScheduled"),
)


def collect(api: ApiClient) -> list[Lacking]:
    """Those of each namespace come in turn, so that one namespace does not hide the others."""
    found: dict[str, list[Lacking]] = {}
    for workload in (*_not_created(api), *_not_scheduled(api)):
        found.setdefault(workload["namespace"], []).append(workload)
    return [own[turn] for turn in range(MAX_NAMED) for own in found.values() if turn < len(own)][:MAX_NAMED]


def why_not_scheduled(pod: Item) -> str:
    """Empty unless it has had no node for minutes. A default scheduler that does nothing is a finding of its own."""
    metadata, scheduler = pod["metadata"], pod["spec"].get("schedulerName")
    if pod["spec"].get("nodeName") or pod["status"].get("phase") != "Pending" or "deletionTimestamp" in metadata:
        return ""
    state: Item = next((found for found in pod["status"].get("conditions", ()) if found["type"] == "PodScheduled"), {})
    is_queued = state.get("reason") == "SchedulingGated"
    if is_queued or age(state.get("lastTransitionTime") or metadata["creationTimestamp"]) <= LASTING_SECONDS:
        return ""
    if state:
        return str(state.get("message") or state.get("reason", "no reason"))
    return "" if scheduler == "default-scheduler" else f"no scheduler named {scheduler} has looked at it"


def _not_scheduled(api: ApiClient) -> Iterator[Lacking]:
    waiting: dict[tuple[str, str], list[tuple[Item, str]]] = {}
    for pod in sample.pods(api):
        if reason := why_not_scheduled(pod):
            metadata = pod["metadata"]
            owner = next((reference["kind"] for reference in metadata.get("ownerReferences", ())), "pod")
            name = metadata.get("generateName", "").rstrip("-") or metadata["name"]
            waiting.setdefault((metadata["namespace"], f"{owner} {name}"), []).append((pod, reason))
    for (namespace, workload), own in waiting.items():
        first, reason = own[0]
        refused = any(state.get("reason") == "Unschedulable" for state in first["status"].get("conditions", ()))
        yield Lacking(
            namespace=namespace,
            workload=workload,
            pods=len(own),
            reason=sample.short(reason),
            pod=first["metadata"]["name"],
            defaults=sample.short((first["metadata"].get("annotations") or {}).get(LIMIT_RANGER, ""))
            if refused
            else "",
        )


def _not_created(api: ApiClient) -> Iterator[Lacking]:
    """Only a ReplicaSet keeps the reason in its status. The other controllers repeat an event, ever less often."""
    events = api.items(f"{object_path('events', '')}?limit={sample.LIMIT}&fieldSelector=reason%3DFailedCreate")
    failures = {
        (about.get("kind"), about.get("namespace"), about.get("name")): event
        for event in sorted(events, key=lambda warning: warning.get("lastTimestamp") or "")
        if (about := event["involvedObject"])
    }
    for kind in ("Deployment", "StatefulSet", "DaemonSet"):
        for item in api.items(object_path(f"{kind.lower()}s", "", group=APPS), FIELDS):
            namespace, name = item["metadata"]["namespace"], item["metadata"]["name"]
            states = (
                condition
                for condition in item.get("status", {}).get("conditions", ())
                if condition["type"] == "ReplicaFailure"
            )
            missing = lacking(kind, {"spec": {}, **item})
            failure = next(states, None) or (failures.get((kind, namespace, name)) if missing else None) or {}
            if age(failure.get("lastTransitionTime") or failure.get("firstTimestamp")) > LASTING_SECONDS:
                reason = sample.short(failure.get("message", ""))
                yield Lacking(
                    namespace=namespace,
                    workload=f"{kind} {name}",
                    pods=missing or 1,
                    reason=reason,
                    pod="",
                    defaults="",
                )
