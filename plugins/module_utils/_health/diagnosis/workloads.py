# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The DaemonSets and Deployments of the system namespaces, and why they lack pods. Read-only."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ..._kube import api_object
from ..._kube.api import ApiClient, object_path
from ..._kubeadm.addons import APPS
from ..job import admission, sample
from ..job.sample import Item
from .containers import NAMESPACES
from .live.model import Exclusion, Workload

MAX_EXCLUDED = 50
OS_LABEL = "kubernetes.io/os"
# The DaemonSet controller tolerates most of these by itself, and the others have findings of their own.
CONDITION_TAINTS = "node.kubernetes.io/"


def collect(api: ApiClient) -> list[Workload]:
    """All DaemonSets, and the Deployments that lack pods."""
    nodes = api.items(object_path("nodes", ""))
    found = (
        _summary(api, kind, item, nodes)
        for namespace in NAMESPACES
        for kind in ("DaemonSet", "Deployment")
        for item in api.items(object_path(f"{kind.lower()}s", "", namespace, APPS))
    )
    return [workload for workload in found if workload["lacking"] or workload["kind"] == "DaemonSet"]


def lacking(kind: str, item: Item) -> int:
    """The number of pods that should exist, but have not been created (pure)."""
    status = item.get("status", {})
    if kind == "DaemonSet":
        return max(0, int(status.get("desiredNumberScheduled", 0) - status.get("currentNumberScheduled", 0)))
    return max(0, int(item["spec"].get("replicas", 1) - status.get("replicas", 0)))


def _summary(api: ApiClient, kind: str, item: Item, nodes: Sequence[Item]) -> Workload:
    name, namespace, template = item["metadata"]["name"], item["metadata"]["namespace"], item["spec"]["template"]
    labels, missing = template["metadata"].get("labels") or {}, lacking(kind, item)
    rejection, culprit = admission.rejection(api, namespace, template) if missing else ("", {})
    events = [
        event
        for event in (sample.warnings(api, "FailedCreate") if missing else ())
        if event["metadata"]["namespace"] == namespace
        and name in (event["involvedObject"]["name"], event["involvedObject"]["name"].rpartition("-")[0])
    ]
    return Workload(
        kind=kind,
        namespace=namespace,
        name=name,
        app=labels.get("k8s-app") or labels.get("app") or "",
        lacking=missing,
        rejection=rejection,
        culprit=culprit,
        event=sample.short(max(events, key=lambda event: event.get("lastTimestamp") or "")["message"])
        if events
        else "",
        selector=template["spec"].get("nodeSelector") or {},
        tolerations=template["spec"].get("tolerations") or [],
        excluded=dict(list(excluded(template["spec"], nodes))[:MAX_EXCLUDED]) if kind == "DaemonSet" else {},
    )


def excluded(spec: Item, nodes: Sequence[Item]) -> Iterator[tuple[str, Exclusion]]:
    """The Linux nodes on which a DaemonSet's pod does not fit (pure)."""
    selector = spec.get("nodeSelector") or {}
    for node in nodes if selector.get(OS_LABEL) != "windows" else ():
        own = node["metadata"].get("labels") or {}
        labels = {key: own.get(key) for key, value in selector.items() if own.get(key) != value}
        taints = [
            f"{taint['key']}{'=' + taint['value'] if taint.get('value') else ''}:{taint['effect']}"
            for taint in node.get("spec", {}).get("taints") or ()
            if taint["effect"] != "PreferNoSchedule"
            and not taint["key"].startswith(CONDITION_TAINTS)
            and not api_object.is_tolerated(taint, spec.get("tolerations") or ())
        ]
        if (labels or taints) and node.get("status", {}).get("nodeInfo", {}).get("operatingSystem") != "windows":
            yield node["metadata"]["name"], Exclusion(labels=labels, taints=taints)
