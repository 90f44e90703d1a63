# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the controller manager and the scheduler have a leader that does its work. Changes nothing."""

from __future__ import annotations

import time
from collections.abc import Iterator
from typing import Any

from ..._kube.api import ApiClient, object_path
from ..._kube.workload import APPS
from ..._kubeadm.addons import NAMESPACE
from ..._kubeadm.cluster_probe import STATIC_PODS
from ..diagnosis.extensions import COORDINATION
from ..state import uncached
from ..system_objects.model import last_change
from . import sample
from .sample import age

MANAGER, SCHEDULER = "kube-controller-manager", "kube-scheduler"
# By default, a leader renews its Lease every 2 s, and is replaced after 15 s.
RENEWAL_SECONDS = 5.0
STALE_SECONDS = 45
LONGEST_LEASE_SECONDS = 300
IGNORED_SECONDS = 90
MAX_WORKLOADS = 100


def leases(api: ApiClient) -> list[dict[str, Any]]:
    """The Leases that nobody renews. blocked: it lasts so long that no other instance takes it over."""
    paths = {name: object_path("leases", name, NAMESPACE, COORDINATION) for name in (MANAGER, SCHEDULER)}
    found = []
    for name, path in paths.items():
        spec = (api.get(path) or {}).get("spec", {})
        seconds, duration = age(spec.get("renewTime")), spec.get("leaseDurationSeconds", 0)
        blocked = duration > LONGEST_LEASE_SECONDS
        if blocked or (abs(seconds) > max(STALE_SECONDS, 2 * duration) and _should_lead(api, name)):
            holder = sample.short(spec.get("holderIdentity") or "nobody")
            found.append({"name": name, "holder": holder, "renewed": spec.get("renewTime"), "blocked": blocked})
    if found:
        time.sleep(RENEWAL_SECONDS)  # the leader's clock may differ from this node's
    now = {lease["name"]: uncached(api).get(paths[lease["name"]]) or {} for lease in found}
    renewed = {name: item.get("spec", {}).get("renewTime") for name, item in now.items()}
    return [lease for lease in found if renewed[lease["name"]] == lease["renewed"]]


def steady_leader(api: ApiClient) -> str:
    """The host name of the controller manager that has led for a while; empty if there is none."""
    spec = (api.get(object_path("leases", MANAGER, NAMESPACE, COORDINATION)) or {}).get("spec", {})
    steady = age(spec.get("acquireTime")) > IGNORED_SECONDS and age(spec.get("renewTime")) < 2 * RENEWAL_SECONDS
    return str(spec.get("holderIdentity") or "").rpartition("_")[0].lower() if steady else ""


def _should_lead(api: ApiClient, name: str) -> bool:
    """False if the component does not use this Lease, or if it has only just started."""
    pods = [pod for pod in api.items(STATIC_PODS) if pod["metadata"]["labels"].get("component") == name]
    flags = [flag for pod in pods for flag in pod["spec"]["containers"][0].get("command", ())]
    states = [container.get("state", {}) for pod in pods for container in pod["status"].get("containerStatuses", ())]
    starting = any(age(state["running"].get("startedAt")) < STALE_SECONDS for state in states if "running" in state)
    return not starting and not any(
        flag.startswith(("--leader-elect=false", "--leader-elect-resource")) for flag in flags
    )


def ignored(api: ApiClient) -> list[dict[str, Any]]:
    """By component, objects that have waited for it while it handled no other. A busy component makes progress."""
    found = {MANAGER: list(_workloads(api)), SCHEDULER: _pods(api)}
    return [{"name": name, "objects": objects[:3]} for name, objects in found.items() if objects]


def _workloads(api: ApiClient) -> Iterator[str]:
    """The StatefulSet and DaemonSet controllers also leave a generation unobserved if the application is at fault."""
    for kind in ("Deployment", "ReplicaSet"):
        listed = api.get(f"{object_path(f'{kind.lower()}s', '', group=APPS)}?limit={MAX_WORKLOADS}") or {}
        items = listed.get("items") or ()
        writes = [write for item in items for write in item["metadata"].get("managedFields", ())]
        active = any(
            write.get("subresource") == "status" and age(write.get("time")) < IGNORED_SECONDS for write in writes
        )
        for item in () if active or listed["metadata"].get("continue") else items:
            status = item["status"]
            behind = status.get("observedGeneration", 0) < item["metadata"]["generation"]
            refused = any(
                condition.get("reason") == "ReplicaSetCreateError" for condition in status.get("conditions", ())
            )
            if behind and not refused and age(last_change(item)[1]) > IGNORED_SECONDS:
                yield f"{kind} {sample.label(item)}"


def _pods(api: ApiClient) -> list[str]:
    pods = [pod for pod in sample.pods(api) if pod["spec"].get("schedulerName") == "default-scheduler"]
    conditions = (condition for pod in pods for condition in pod["status"].get("conditions", ()))
    decisions = [condition for condition in conditions if condition["type"] == "PodScheduled"]
    if any(0 < age(decision.get("lastTransitionTime")) < IGNORED_SECONDS for decision in decisions):
        return []
    return [
        f"Pod {sample.label(pod)}"
        for pod in pods
        if not (pod["spec"].get("nodeName") or pod["spec"].get("resourceClaims") or pod["status"].get("conditions"))
        and "deletionTimestamp" not in pod["metadata"]
        and age(pod["metadata"]["creationTimestamp"]) > IGNORED_SECONDS
    ]
