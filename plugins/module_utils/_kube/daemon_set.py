# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replaces the pods of a DaemonSet one node at a time, while its update strategy is OnDelete.

https://kubernetes.io/docs/tasks/manage-daemon/update-daemon-set/
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

from .._core import clock
from .._core.errors import KubeopsError
from .._core.plan import Step
from . import api_object
from .api import MERGE_PATCH, ApiClient, object_path

Object = Mapping[str, Any]

ON_DELETE = "OnDelete"
# The node whose pod was replaced last. It may not have passed its test, so a repeated run starts with it.
LAST_NODE = "kubeops.io/rollout-node"
REVISION = "controller-revision-hash"
CONTROLLER_SECONDS = 60.0
POLL_SECONDS = 0.5
# A container that has exited this often is not waited for.
CRASHES = 2


@dataclass(frozen=True)
class DaemonSet:
    """A DaemonSet in the cluster."""

    api: ApiClient
    namespace: str
    name: str

    @property
    def path(self) -> str:
        """Its API path."""
        return object_path("daemonsets", self.name, self.namespace, "apps/v1")

    def read(self) -> dict[str, Any]:
        """The object; empty if it does not exist."""
        return self.api.get(self.path) or {}

    def pods(self, item: Object, node: str = "") -> dict[str, Object]:
        """Its pods that are not terminating, by node. node: only this one."""
        only = f"&fieldSelector={quote(f'spec.nodeName={node}')}" if node else ""
        found = self._owned(item, object_path("pods", "", self.namespace), only)
        scheduled = (pod for pod in found if pod["spec"].get("nodeName"))
        return {pod["spec"]["nodeName"]: pod for pod in scheduled if not pod["metadata"].get("deletionTimestamp")}

    def revision(self) -> str:
        """The hash of the current template. Generations cannot be used: an earlier template gets its old hash back."""
        item = clock.watch(self.read, _observed, CONTROLLER_SECONDS, POLL_SECONDS)
        history = self._owned(item, object_path("controllerrevisions", "", self.namespace, "apps/v1")) if item else []
        if not history or not _observed(item):
            raise KubeopsError(
                f"DaemonSet {self.namespace}/{self.name} has no revision for its current template",
                fix="check that kube-controller-manager is running, then run again",
            )
        return revision_of(max(history, key=lambda entry: entry["revision"]))

    def outdated(self, item: Object) -> list[str]:
        """The nodes whose pod does not have the current template."""
        revision = self.revision()
        return [node for node, pod in self.pods(item).items() if revision_of(pod) != revision]

    def mark(self, node: str | None) -> None:
        """Record the node that is being updated; None removes the record."""
        self.api.patch(self.path, {"metadata": {"annotations": {LAST_NODE: node}}}, MERGE_PATCH)

    def replace(self, node: str, seconds: float, *, always: bool = False) -> Object:
        """Replace this node's pod if it is outdated or not ready, and return the new one when it is ready.

        The pod of a failed rollout would otherwise stay in the kubelet's back-off for up to five minutes.
        """
        revision, item = self.revision(), self.read()
        old = self.pods(item, node).get(node)
        if old and (always or revision_of(old) != revision or not api_object.is_ready(old)):
            self.api.delete(object_path("pods", old["metadata"]["name"], self.namespace))
        pod = clock.watch(lambda: self.pods(item, node).get(node), _settled, seconds, POLL_SECONDS)
        if pod is None or not api_object.is_ready(pod):
            raise KubeopsError(
                f"the new pod of DaemonSet {self.namespace}/{self.name} on {node} is not ready",
                seen=f"{api_object.unready_reason(pod)}{self.log(pod)}" if pod else "no pod was scheduled",
            )
        return pod

    def advance(self, item: Object, down: Collection[str], at_once: int) -> bool:
        """Help a rolling update on, and return whether it is complete on all nodes that are not down.

        A pod on such a node counts as unavailable, which stalls the controller (rollingUpdate in
        pkg/controller/daemon/update.go). at_once: how many pods may restart together, once a new one is ready.
        """
        if not _observed(item):
            return False
        revision, found = self.revision(), self._owned(item, object_path("pods", "", self.namespace))
        away = {pod["spec"].get("nodeName") for pod in found} & {*down}
        pods = [pod for pod in found if pod["spec"].get("nodeName") not in away]
        pods = [pod for pod in pods if not pod["metadata"].get("deletionTimestamp")]
        ready = sum(api_object.is_ready(pod) for pod in pods if revision_of(pod) == revision)
        outdated = [pod["metadata"]["name"] for pod in pods if revision_of(pod) != revision]
        starting = item["status"]["desiredNumberScheduled"] - len(away) - ready - len(outdated)
        for name in outdated[: max(0, (at_once if ready else min(len(away), 1)) - max(0, starting))]:
            self.api.delete(object_path("pods", name, self.namespace))
        return not outdated and starting <= 0

    def log(self, pod: Object) -> str:
        """The last lines of a container that has exited, as an addition to a message; empty without one."""
        crashed = next(
            (container["name"] for container in api_object.container_statuses(pod) if container.get("restartCount")), ""
        )
        path = object_path("pods", pod["metadata"]["name"], self.namespace)
        try:
            answer = self.api.request(f"{path}/log?container={crashed}&previous=true&tailLines=3") if crashed else None
        except KubeopsError:
            return ""  # the pod's status is reported in any case
        return f"; its log ends with: {' '.join(answer.text.split())}" if answer and answer.status == 200 else ""

    def _owned(self, item: Object, path: str, more: str = "") -> list[dict[str, Any]]:
        labels = ",".join(f"{key}={value}" for key, value in item["spec"]["selector"].get("matchLabels", {}).items())
        return [
            found
            for found in self.api.items(f"{path}?labelSelector={quote(labels)}{more}")
            if any(owner["uid"] == item["metadata"]["uid"] for owner in found["metadata"].get("ownerReferences", ()))
        ]


def revision_of(item: Object) -> str:
    """The template hash of a Pod or ControllerRevision."""
    return str(item["metadata"].get("labels", {}).get(REVISION, ""))


def strategy(item: Object) -> str:
    """The type of a DaemonSet's update strategy."""
    return str((item["spec"].get("updateStrategy") or {}).get("type", "RollingUpdate"))


def last_node(item: Object) -> str:
    """The node that an unfinished rollout updated last; empty without one."""
    return api_object.annotation(item, LAST_NODE)


def replacement(name: str) -> Step:
    """The rollout of a pod network's DaemonSet as a step of a plan."""
    return Step("replace", f"the pods of {name}", "one node at a time, each with a test of the pod traffic")


def in_order(outdated: Iterable[str], last: str, nodes: Iterable[Object]) -> tuple[list[str], list[str]]:
    """The nodes to update, and the outdated ones that are skipped because they are not Ready (pure).

    First comes the node that was updated last, even if the update made it NotReady. Control plane nodes come last.
    """
    known = {node["metadata"]["name"]: node for node in nodes}
    others = sorted(set(outdated) & set(known) - {last})
    ready = [name for name in others if api_object.is_ready(known[name])]
    ready.sort(key=lambda name: "node-role.kubernetes.io/control-plane" in known[name]["metadata"].get("labels", {}))
    return ([last] if last in known else []) + ready, [name for name in others if not api_object.is_ready(known[name])]


def _observed(item: Object) -> bool:
    return not item or item.get("status", {}).get("observedGeneration", 0) >= item["metadata"]["generation"]


def _settled(pod: Object | None) -> bool:
    """Whether the pod is ready or crash looping."""
    return api_object.is_ready(pod) or any(
        container.get("restartCount", 0) >= CRASHES and "waiting" in container["state"]
        for container in api_object.container_statuses(pod)
    )
