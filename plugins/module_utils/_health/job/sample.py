# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bounded reads that several checks share."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from typing import Any, TypeVar

from ..._core import clock, http
from ..._kube.api import ApiClient, object_path
from ..._kube.fields import below
from ..._kubeadm import logs

Item = Mapping[str, Any]
Target = TypeVar("Target")
LIMIT = 500
RECENT_SECONDS = 300
REQUEST_SECONDS = 5.0
BUDGET_SECONDS = 10.0
THREADS = 32
# The targets of the network probes come from the same list, so an observation reads it once.
RUNNING = f"{object_path('pods', '')}?fieldSelector=status.phase%3DRunning%2Cspec.hostNetwork%3Dfalse"
# What the checks read of a pod, and in addition of one that is not running.
POD_FIELDS = (
    *below("metadata", "uid", "generateName", "labels", "finalizers", "creationTimestamp", "deletionTimestamp"),
    "metadata.ownerReferences.kind",
    *below("spec", "nodeName", "schedulerName", "serviceAccountName", "resourceClaims", "tolerations.key"),
    *below("status", "phase", "podIP", "startTime"),
    *below("status.conditions", "type", "status", "reason", "message", "lastTransitionTime"),
    *below("status.containerStatuses", "name", "state.waiting", "state.terminated"),
)
WAITING_FIELDS = (
    *POD_FIELDS,
    "metadata.annotations",
    *below("spec", "runtimeClassName", "hostUsers", "securityContext", "containers.resources.limits"),
)


def running(api: ApiClient) -> list[dict[str, Any]]:
    """The running pods of the pod network."""
    return api.items(RUNNING, POD_FIELDS)


def pods(api: ApiClient) -> list[dict[str, Any]]:
    """The running pods of the pod network, and a sample of the pending and the finished ones."""
    others = ("status.phase%3DPending", "status.phase%21%3DPending%2Cstatus.phase%21%3DRunning")
    paths = (f"{object_path('pods', '')}?limit={LIMIT}&fieldSelector={selector}" for selector in others)
    return [*running(api), *(pod for path in paths for pod in api.items(path, WAITING_FIELDS))]


def warnings(api: ApiClient, reason: str) -> list[dict[str, Any]]:
    """Recent Warning events of all namespaces."""
    found = api.items(f"{object_path('events', '')}?limit={LIMIT}&fieldSelector=type%3DWarning%2Creason%3D{reason}")
    return [e for e in found if age(e.get("lastTimestamp") or e["metadata"]["creationTimestamp"]) < RECENT_SECONDS]


def age(timestamp: str | None) -> float:
    """Seconds since a time of the API; 0 for none."""
    return (clock.now() - datetime.fromisoformat(timestamp.replace("Z", "+00:00"))).total_seconds() if timestamp else 0


def label(item: Item) -> str:
    """NAMESPACE/NAME."""
    return f"{item['metadata']['namespace']}/{item['metadata']['name']}"


def short(text: str) -> str:
    """One redacted line of bounded length."""
    return str(logs.entry(0, " ".join(text.split()))["text"])


def message(answer: http.Response) -> str:
    """The error in a response; empty for a success."""
    if answer.status < 300:
        return ""
    try:
        return str(json.loads(answer.body)["message"])
    except (ValueError, KeyError, TypeError):
        return f"HTTP {answer.status}: {answer.text}"


def attempt(test: Callable[[Target], str | None], targets: Sequence[Target]) -> dict[Target, str]:
    """The error of each target that fails twice, or empty. Omits those without a result (None) or beyond the budget."""
    deadline = clock.monotonic() + BUDGET_SECONDS

    def twice(target: Target) -> str | None:
        return test(target) and test(target) if clock.monotonic() < deadline else None

    with ThreadPoolExecutor(THREADS) as pool:
        return {target: error for target, error in zip(targets, pool.map(twice, targets)) if error is not None}
