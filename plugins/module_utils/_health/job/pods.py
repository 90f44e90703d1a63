# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether pods are scheduled, started and deleted, by their conditions and events. Changes nothing."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from typing import Any

from ..._kube import api_object
from ..._kube.api import ApiClient, object_path
from ..._kube.metadata import TAINTS_ANNOTATION
from . import sample
from .sample import Item, age

STUCK_SECONDS = 90
MAX_NAMED = 20
CORDON = "node.kubernetes.io/unschedulable"
# Taints for a node's role or health. Removing them repairs nothing.
BUILT_IN = ("node-role.kubernetes.io/", "node.kubernetes.io/", "node.cloudprovider.", "node.cilium.io/", "kubeops.io/")
# Errors of an image pull that do not come from a wrong name or a missing login.
_REGISTRY_DOWN = re.compile(r"dial tcp|x509:|proxyconnect|toomanyrequests|no space left")


def scheduling(api: ApiClient) -> list[dict[str, Any]]:
    """The nodes to open again, if cordons and taints leave none for ordinary pods."""
    return closed_nodes(api.items(object_path("nodes", "")), sample.pods(api))


def closed_nodes(nodes: Sequence[Item], pods: Sequence[Item]) -> list[dict[str, Any]]:
    """A taint is intended if it comes from the inventory, or if an application tolerates it by name (pure)."""
    applications = [pod for pod in pods if pod["metadata"]["namespace"] != "kube-system"]
    tolerated = {toleration.get("key") for pod in applications for toleration in pod["spec"].get("tolerations", ())}
    waiting = any(
        condition.get("reason") == "Unschedulable" for pod in pods for condition in pod["status"].get("conditions", ())
    )
    found, dedicated = [], False
    for node in filter(api_object.is_ready, nodes):
        spec, annotations = node["spec"], node["metadata"].get("annotations") or {}
        taints = [
            taint
            for taint in spec.get("taints", ())
            if taint["effect"] != "PreferNoSchedule" and taint["key"] != CORDON
        ]
        if not (taints or spec.get("unschedulable")):
            return []
        if any(taint["key"].startswith(BUILT_IN) for taint in taints):
            continue
        ours = re.findall(r"[\w./-]+", annotations.get(TAINTS_ANNOTATION, ""))
        stray = [_taint(taint) for taint in taints if taint["key"] not in tolerated and taint["key"] not in ours]
        if stray or spec.get("unschedulable"):
            found.append({"node": node["metadata"]["name"], "cordoned": "unschedulable" in spec, "taints": stray})
        else:
            dedicated = True
    return found if waiting or not dedicated else []


def _taint(taint: Item) -> str:
    return f"{taint['key']}={taint.get('value', '')}".rstrip("=") + f":{taint['effect']}"


def _several_applications(pods: Iterable[Item]) -> bool:
    """The revisions of a Deployment, and the Jobs of a CronJob, are one application."""
    names = ((p["metadata"]["namespace"], p["metadata"].get("generateName") or p["metadata"]["name"]) for p in pods)
    return len({(namespace, re.sub(r"-[b-df-hj-np-tv-z\d]{6,10}-$", "", name)) for namespace, name in names}) > 1


def _settled_nodes(api: ApiClient) -> set[str]:
    return {
        node["metadata"]["name"]
        for node in filter(api_object.is_ready, api.items(object_path("nodes", "")))
        if age(api_object.ready_condition(node).get("lastTransitionTime")) > STUCK_SECONDS
    }


def starting(api: ApiClient) -> list[dict[str, Any]]:
    """Ready nodes on which pods do not start for a reason that is not their own, and no other pod has started since."""
    pods, nodes = sample.pods(api), _settled_nodes(api)
    pending = [p for p in pods if p["status"]["phase"] == "Pending" and p["spec"].get("nodeName") in nodes]
    old = [pod for pod in pending if _scheduled_for(pod) > STUCK_SECONDS]
    if not old:
        return []
    pulls = [event for event in sample.warnings(api, "Failed") if _REGISTRY_DOWN.search(event.get("message", ""))]
    sandboxes = sample.warnings(api, "FailedCreatePodSandBox")
    events, no_sandbox = (*pulls, *sandboxes), {event["involvedObject"].get("uid") for event in sandboxes}
    errors = {event["involvedObject"].get("uid"): event.get("message", "") for event in events}
    stuck: dict[str, list[Item]] = {}
    for pod in old:
        if pod["metadata"]["uid"] in errors or "startTime" not in pod["status"]:
            stuck.setdefault(pod["spec"]["nodeName"], []).append(pod)
    for pod in (candidate for candidate in pods if candidate["status"]["phase"] == "Running"):
        if _scheduled_for(pod) <= min(map(_scheduled_for, stuck.get(pod["spec"]["nodeName"], ())), default=-1):
            stuck.pop(pod["spec"]["nodeName"], None)
    return [
        {"node": node, "pods": _names(own), "error": sample.short(errors.get(own[0]["metadata"]["uid"], ""))}
        for node, own in stuck.items()
        if _several_applications(own) or any(pod["metadata"]["uid"] in no_sandbox and _is_ordinary(pod) for pod in own)
    ]


def _is_ordinary(pod: Item) -> bool:
    """Whether the pod asks nothing special of its sandbox, so that only the node can be why it gets none."""
    spec, annotations = pod["spec"], pod["metadata"].get("annotations") or {}
    special = {"runtimeClassName", "hostUsers"} & set(spec) or spec.get("securityContext")
    limited = any(container.get("resources", {}).get("limits") for container in spec["containers"])
    return not (special or limited or any("cni" in name for name in annotations))


def _scheduled_for(pod: Item) -> float:
    times = (
        condition.get("lastTransitionTime")
        for condition in pod["status"].get("conditions", ())
        if condition["type"] == "PodScheduled"
    )
    return age(next(times, None) or pod["metadata"]["creationTimestamp"])


def _names(pods: Sequence[Item]) -> list[str]:
    return [sample.label(pod) for pod in pods[:MAX_NAMED]]


def deletion(api: ApiClient) -> list[dict[str, Any]]:
    """Each finalizer, or else Ready node, that holds pods of several applications beyond their grace period."""
    nodes = _settled_nodes(api)
    held: dict[tuple[str, str], list[Item]] = {}
    for pod in sample.pods(api):
        node = pod["spec"].get("nodeName", "")
        if age(pod["metadata"].get("deletionTimestamp")) > STUCK_SECONDS and (not node or node in nodes):
            for holder in [(name, "") for name in pod["metadata"].get("finalizers", ())] or [("", node)]:
                held.setdefault(holder, []).append(pod)
    return [
        {"finalizer": finalizer, "node": node, "pods": _names(own)}
        for (finalizer, node), own in held.items()
        if _several_applications(own)
    ]


def namespaces(api: ApiClient) -> list[dict[str, Any]]:
    """Deleted namespaces that wait only for finalizers of other controllers than those of Kubernetes.

    The messages: pkg/controller/namespace/deletion/status_condition_utils.go.
    """
    found = []
    for item in api.items(
        f"{object_path('namespaces', '')}?limit={MAX_NAMED}&fieldSelector=status.phase%3DTerminating"
    ):
        text = " ".join(condition.get("message", "") for condition in item["status"].get("conditions", ()))
        finalizers = re.findall(r"(\S+) in \d+ resource instances", text)
        resources = [name.rstrip(".") for name in re.findall(r"(\S+) has \d+ resource instances", text)]
        external = finalizers and resources and not any("kubernetes.io/" in name for name in finalizers)
        if external and age(item["metadata"].get("deletionTimestamp")) > STUCK_SECONDS:
            found.append({"name": item["metadata"]["name"], "finalizers": finalizers, "resources": resources})
    return found
