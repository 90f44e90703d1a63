# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures pod rescheduling and leader election after a node failure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from datetime import datetime
from typing import Any

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._health.verify.model import node_from_api, pod_condition
from ..._health.verify.pods import container
from ..._kube.api import ApiClient, object_path
from ..._kubeadm.cluster_probe import STATIC_PODS, component_summary

NAMESPACE = "kubeops-drill"
MOVES, STAYS = "moves", "stays"
# Control plane components that use leader election.
LEASES = ("kube-controller-manager", "kube-scheduler")
POLL_SECONDS = 0.5
GONE = ("node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable")


def pod(name: str, image: str) -> dict[str, Any]:
    """What both test pods have in common (pure)."""
    containers = [container(name, image, "pause")]
    return {
        "metadata": {"labels": {"app.kubernetes.io/name": name, "app.kubernetes.io/managed-by": "kubeops"}},
        "spec": {"automountServiceAccountToken": False, "terminationGracePeriodSeconds": 0, "containers": containers},
    }


def staying(node: str, image: str) -> dict[str, Any]:
    """Return a pod that is bound to the node and tolerates its failure (pure)."""
    pinned = pod(STAYS, image)
    pinned["spec"].update(nodeName=node, tolerations=[{"operator": "Exists"}])
    pinned["metadata"].update(name=STAYS, namespace=NAMESPACE)
    return {"apiVersion": "v1", "kind": "Pod", **pinned}


def moving(node: str, image: str, toleration: int, taints: Iterable[Mapping[str, Any]] = ()) -> dict[str, Any]:
    """Return a Deployment whose pod starts on the node, and is evicted like any other (pure).

    toleration: tolerationSeconds for a failed node; negative means the cluster default. taints: the node's taints while
    healthy. Tolerating more would schedule the pod back onto the failed node.
    """
    template = pod(MOVES, image)
    own = [{"key": key, "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": toleration} for key in GONE]
    here = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}
    template["spec"].update(
        tolerations=[
            *({"key": taint["key"], "operator": "Exists"} for taint in taints),
            *(own if toleration >= 0 else []),
        ],
        affinity={
            "nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "preference": here}]}
        },
    )
    labels = template["metadata"]["labels"]
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": MOVES, "namespace": NAMESPACE, "labels": labels},
        "spec": {"replicas": 1, "selector": {"matchLabels": labels}, "template": template},
    }


def prepare(api: ApiClient, node: str, image: str, toleration: int, timeout: float) -> list[str]:
    """Start both test pods on the node; returns the leader leases that the node holds."""
    remove(api, timeout)
    api.create(object_path("namespaces", ""), {"kind": "Namespace", "metadata": {"name": NAMESPACE}})
    api.create(object_path("pods", "", NAMESPACE), staying(node, image))
    taints = ((api.get(object_path("nodes", node)) or {}).get("spec") or {}).get("taints") or []
    api.create(object_path("deployments", "", NAMESPACE, "apps/v1"), moving(node, image, toleration, taints))
    if not clock.until(lambda: len(ready(pods(api), {node})) == 2, timeout, POLL_SECONDS):
        seen = {item["metadata"]["name"]: _place(item) for item in pods(api)}
        raise KubeopsError(
            f"the test pods are not running on {node}",
            seen=", ".join(f"{name} {where}" for name, where in seen.items()) or "none was created",
            fix=f"check kubectl -n {NAMESPACE} describe pods; the image may be missing, or the node may lack resources",
        )
    return [name for name in LEASES if holder(api, name) == node]


def _place(item: Mapping[str, Any]) -> str:
    return f"on {item['spec'].get('nodeName') or 'no node'}: {pod_condition(item).reason or 'ready'}"


def pods(api: ApiClient) -> list[dict[str, Any]]:
    """Return the existing test pods."""
    return api.items(object_path("pods", "", NAMESPACE))


def ready(found: Sequence[Mapping[str, Any]], nodes: Collection[str]) -> list[str]:
    """Return the names of the test pods that are ready on these nodes (pure)."""
    return [
        item["metadata"]["labels"]["app.kubernetes.io/name"]
        for item in found
        if item["spec"].get("nodeName") in nodes and pod_condition(item).ready
    ]


def holder(api: ApiClient, lease: str) -> str:
    """Return the node that holds a leader lease; empty if none does."""
    found = api.get(object_path("leases", lease, "kube-system", "coordination.k8s.io/v1")) or {}
    return str((found.get("spec") or {}).get("holderIdentity") or "").partition("_")[0]


def measure(api: ApiClient, node: str, since: datetime, leases: Sequence[str], timeout: float) -> dict[str, float]:
    """Return the seconds from the failure to new leaders and to the rescheduled pod; omits what did not happen."""
    found: dict[str, float] = {}
    wanted = {"move", *(["leader"] if leases else [])}

    def look() -> bool:
        if leases and "leader" not in found and all(holder(api, name) not in ("", node) for name in leases):
            found["leader"] = elapsed(since)
        others = {item["spec"].get("nodeName", "") for item in pods(api)} - {node, ""}
        if "move" not in found and MOVES in ready(pods(api), others):
            found["move"] = elapsed(since)
        return wanted <= found.keys()

    clock.until(look, timeout, POLL_SECONDS)
    return found


def restart(api: ApiClient, node: str, since: datetime, timeout: float) -> dict[str, float]:
    """Return the seconds from the node's recovery until its bound pod ran again."""
    found: dict[str, float] = {}

    def look() -> bool:
        here = [item for item in pods(api) if item["metadata"]["name"] == STAYS]
        if ready(here, {node}) and began(here[0]) > since:
            found["restart"] = elapsed(since)
        return bool(found)

    clock.until(look, timeout, POLL_SECONDS)
    return found


def readiness(api: ApiClient) -> dict[str, bool]:
    """Every node, and whether it is Ready."""
    nodes = api.items(object_path("nodes", ""))
    return {item["metadata"]["name"]: node_from_api(item).ready.ready for item in nodes}


def is_back(api: ApiClient, node: str) -> bool:
    """Whether the node and its control plane pods are Ready."""
    pods = map(component_summary, api.items(STATIC_PODS))
    return readiness(api).get(node, False) and all(item["ready"] for item in pods if item["node"] == node)


def began(item: Mapping[str, Any]) -> datetime:
    """Return the start time of a running pod's container (pure)."""
    text = item["status"]["containerStatuses"][0]["state"]["running"]["startedAt"]
    return datetime.fromisoformat(text.replace("Z", "+00:00"))


def elapsed(since: datetime) -> float:
    """Seconds until now."""
    return round((clock.now() - since).total_seconds(), 1)


def remove(api: ApiClient, timeout: float) -> bool:
    """Remove the test pods, and wait until they are gone; False where there are none."""
    path = object_path("namespaces", NAMESPACE)
    if not api.delete(path):
        return False
    if not clock.until(lambda: api.get(path) is None, timeout, POLL_SECONDS):
        raise KubeopsError(f"namespace {NAMESPACE} still exists {timeout:g} s after it was deleted")
    return True
