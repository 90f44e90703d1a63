# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes, Pods, their controllers and PodDisruptionBudgets, reduced to the fields that a drain needs (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from .. import api_object
from ..fields import below
from . import quantities, scratch

MIRROR = "kubernetes.io/config.mirror"
# Annotations of a Node. Only a node that this collection cordoned is uncordoned again.
CORDONED_BY = "kubeops.io/cordoned-by"
DRAINING = "kubeops.io/draining"
# The reason of the cordon on a worker that was down when a migration began.
UNPREPARED = "migrate_cluster"
# The workload controllers of Kubernetes itself. None of them reacts to a cordon.
BUILT_IN = ("ReplicaSet", "StatefulSet", "DaemonSet", "Deployment", "Job", "ReplicationController")
FINISHED = ("Succeeded", "Failed")
HOSTNAME = "kubernetes.io/hostname"
REPELLING_EFFECTS = ("NoSchedule", "NoExecute")
# A cordon does not apply to pods that tolerate this: pkg/scheduler/framework/plugins/nodeunschedulable.
CORDON_TAINT = {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}
_CONTAINER = ("restartPolicy", *below("resources", "requests"))
# What pod() reads.
POD_FIELDS = (
    *below("metadata", "uid", "labels", "annotations", "ownerReferences", "creationTimestamp", "deletionTimestamp"),
    "metadata.managedFields.fieldsV1.f:spec.f:nodeName",
    *below("spec", "nodeName", "serviceAccountName", "tolerations", "affinity", "overhead", "resources"),
    "spec.restartPolicy",
    *below("spec.volumes", "name", "emptyDir", "persistentVolumeClaim", "ephemeral"),
    *below("spec.containers", *_CONTAINER),
    *below("spec.initContainers", *_CONTAINER),
    *below("status", "phase", "conditions.type", "conditions.status"),
)


@dataclass(frozen=True)
class Node:
    """One node.

    Attributes:
        tainted: it has a taint other than those that Kubernetes derives from the node's conditions.
        draining: this collection has cordoned it and has started to evict its pods.
        cordoned_at: when the client that cordoned it last changed it, by the API server's clock; empty if unknown.
        extended: its allocatable extended resources, such as GPUs.
    """

    name: str
    unschedulable: bool = False
    cordoned_by: str = ""
    ready: bool = True
    tainted: bool = False
    draining: bool = False
    cordoned_at: str = ""
    extended: Mapping[str, int] = field(default_factory=dict, hash=False)

    @property
    def takes_pods(self) -> bool:
        """An ordinary pod can be scheduled on it, now or after this collection uncordons it."""
        return self.ready and not self.tainted and (not self.unschedulable or bool(self.cordoned_by))


@dataclass(frozen=True)
class Pod:
    """One pod.

    Attributes:
        owner: kind and name of its controller, for instance ReplicaSet/web-5d8; empty for an unmanaged pod.
        pending: it has not started yet; no budget applies to it.
        apart: it must not share a node with others of its kind (required anti-affinity by hostname).
        empty_dirs: names of its emptyDir volumes that can hold data, and whose loss it has not accepted.
        safe_volumes, safe_to_evict: the losses that it accepts.
        claims, ephemeral_claims: names of its PersistentVolumeClaims; the latter are deleted with the pod.
        own_account: it has another ServiceAccount than default, as every operator has.
        ignores_cordon: it tolerates the cordon, or its creator chose the node. Its replacement may do the same.
        created: its creationTimestamp.
        extended: the extended resources that it holds.
        ends_by_itself: its restartPolicy is not Always, as with Jobs and CI pods.
        grace_ends: its deletionTimestamp, which is when the grace period of a terminating pod ends.
    """

    namespace: str
    name: str
    node: str
    uid: str = ""
    owner: str = ""
    mirror: bool = False
    finished: bool = False
    deleting: bool = False
    pending: bool = False
    ready: bool = True
    apart: bool = False
    empty_dirs: tuple[str, ...] = ()
    labels: Mapping[str, str] = field(default_factory=dict)
    claims: tuple[str, ...] = ()
    ephemeral_claims: tuple[str, ...] = ()
    own_account: bool = False
    ignores_cordon: bool = False
    created: str = ""
    extended: Mapping[str, int] = field(default_factory=dict)
    safe_volumes: tuple[str, ...] = ()
    safe_to_evict: bool = False
    ends_by_itself: bool = False
    grace_ends: str = ""

    @property
    def key(self) -> str:
        """namespace/name."""
        return f"{self.namespace}/{self.name}"

    @property
    def acceptance(self) -> str:
        """How its workload accepts the loss of empty_dirs. A Deployment names its ReplicaSets after this label."""
        suffix = f"-{self.labels.get('pod-template-hash')}"
        deployed = self.owner.startswith("ReplicaSet/") and self.owner.endswith(suffix)
        workload = f"Deployment/{self.owner.partition('/')[2].removesuffix(suffix)}" if deployed else self.owner
        return scratch.acceptance(self.namespace, self.name, workload, (*self.safe_volumes, *self.empty_dirs))

    @property
    def stays(self) -> bool:
        """Static pods and those of DaemonSets belong to the node: a drain leaves them."""
        return self.mirror or self.owner.startswith("DaemonSet/")

    def came_back(self, node: Node) -> bool:
        """Tell whether it was put on this node in spite of the cordon."""
        return self.ignores_cordon and bool(node.cordoned_at) and self.created >= node.cordoned_at

    @property
    def ignores_budgets(self) -> bool:
        """The Eviction API checks no budget for a pod that is pending or terminating."""
        return self.pending or self.deleting

    @property
    def workload(self) -> str:
        """Namespace and controller whose pods are replicas of each other; empty for Jobs and pods without one."""
        return f"{self.namespace} {self.owner}" if self.owner and not self.owner.startswith("Job/") else ""

    @property
    def replaceable(self) -> bool:
        """Its controller creates the replacement as soon as it is terminating. A StatefulSet waits until it is gone."""
        return self.owner.startswith(("ReplicaSet/", "ReplicationController/"))

    @property
    def stateful(self) -> bool:
        """It belongs to a StatefulSet."""
        return self.owner.startswith("StatefulSet/")

    @property
    def ordinal(self) -> int:
        """Its number in a StatefulSet; -1 if its name has none."""
        suffix = self.name.rpartition("-")[2]
        return int(suffix) if suffix.isdecimal() else -1


@dataclass(frozen=True)
class Controller:
    """ordinals: one for each pod that it wants. ordered: it creates a pod only if all before it are ready."""

    ordinals: range
    ordered: bool = False


@dataclass(frozen=True)
class Budget:
    """A PodDisruptionBudget with the counts that its controller last published.

    always_allow: pods that are not ready may always be evicted (unhealthyPodEvictionPolicy AlwaysAllow).
    owner: kind and name of the object that owns the budget; empty if it has none.
    """

    namespace: str
    name: str
    selector: Mapping[str, Any] | None = None
    always_allow: bool = False
    allowed: int = 0
    healthy: int = 0
    desired: int = 0
    expected: int = 0
    owner: str = ""

    @property
    def key(self) -> str:
        """namespace/name."""
        return f"{self.namespace}/{self.name}"

    @property
    def operated(self) -> bool:
        """A custom resource owns it."""
        return _is_custom(self.owner)

    def covers(self, pod: Pod) -> bool:
        """Tell whether the selector matches the pod. An empty selector matches all pods, a missing one none."""
        return pod.namespace == self.namespace and self.selector is not None and selected(self.selector, pod.labels)

    def guards(self, pod: Pod) -> bool:
        """Tell whether evicting the pod counts against the budget.

        For a pod that is not ready, that depends on the budget's unhealthyPodEvictionPolicy.
        https://kubernetes.io/docs/tasks/run-application/configure-pdb/#unhealthy-pod-eviction-policy
        """
        if pod.ignores_budgets or not self.covers(pod):
            return False
        return pod.ready or not (self.always_allow or self.healthy >= self.desired > 0)

    def manager(self, pod: Pod) -> str:
        """Return the custom resource whose operator may release the pod after a cordon; empty if there is none.

        CloudNativePG and Rook own their budgets, and switch over or rewrite them during a drain
        (internal/controller/replicas.go; pkg/operator/ceph/disruption/clusterdisruption/osd.go). Longhorn's budgets
        have no owner, but its pods do (syncInstanceManagerPDB in controller/instance_manager_controller.go).
        """
        return next(filter(_is_custom, (self.owner, pod.owner)), "")


class Budgets:
    """Finds the budgets of a pod without trying all of them, which takes minutes in a large cluster."""

    def __init__(self, budgets: Iterable[Budget]) -> None:
        self._by_label: dict[tuple[str, tuple[str, str] | None], list[tuple[int, Budget]]] = {}
        for number, budget in enumerate(budgets):
            required = ((budget.selector or {}).get("matchLabels") or {}).items()
            # Budgets of one chart share labels, so take the label that has the fewest budgets so far.
            keys = [(budget.namespace, label) for label in required or [None]]
            rarest = min(keys, key=lambda key: len(self._by_label.get(key, ())))
            self._by_label.setdefault(rarest, []).append((number, budget))

    def covering(self, pod: Pod) -> list[Budget]:
        """The budgets whose selector matches the pod, in their order."""
        return [budget for __, budget in self._numbered(pod)]

    def guarded(self, pods: Iterable[Pod]) -> list[tuple[Budget, list[Pod]]]:
        """Each budget against which evictions of these pods count, with those pods; both in their order."""
        found: dict[int, tuple[Budget, list[Pod]]] = {}
        for pod in pods:
            for number, budget in self._numbered(pod):
                if budget.guards(pod):
                    found.setdefault(number, (budget, []))[1].append(pod)
        return [found[number] for number in sorted(found)]

    def _numbered(self, pod: Pod) -> list[tuple[int, Budget]]:
        labels = (None, *pod.labels.items())
        candidates = (entry for label in labels for entry in self._by_label.get((pod.namespace, label), ()))
        return sorted((number, budget) for number, budget in candidates if budget.covers(pod))


def _is_custom(owner: str) -> bool:
    return bool(owner) and owner.partition("/")[0] not in BUILT_IN


def node(item: Mapping[str, Any]) -> Node:
    """From a Node object."""
    spec, metadata = item.get("spec", {}), item["metadata"]
    taints = [entry for entry in spec.get("taints", []) if not entry["key"].startswith("node.kubernetes.io/")]
    cordoned_by = metadata["annotations"][CORDONED_BY] if _annotation_is_current(metadata) else ""
    return Node(
        name=metadata["name"],
        unschedulable=bool(spec.get("unschedulable", False)),
        cordoned_by=cordoned_by,
        draining=bool(cordoned_by) and DRAINING in metadata["annotations"],
        cordoned_at=max((entry.get("time", "") for entry in _writers(metadata, "unschedulable")), default=""),
        ready=api_object.is_ready(item),
        tainted=any(entry.get("effect") in REPELLING_EFFECTS for entry in taints),
        extended=quantities.extended(item.get("status", {}).get("allocatable")),
    )


def _annotation_is_current(metadata: Mapping[str, Any]) -> bool:
    """Whether the annotation belongs to the current cordon: managedFields shows that one client wrote both.

    kubectl uncordon leaves the annotation behind, and someone else may cordon the node later.
    """
    return any(
        f"f:{CORDONED_BY}" in entry["fieldsV1"].get("f:metadata", {}).get("f:annotations", {})
        for entry in _writers(metadata, "unschedulable")
    )


def _writers(metadata: Mapping[str, Any], name: str) -> list[Mapping[str, Any]]:
    """The entries of managedFields that own this field of the spec. A scheduler's binding leaves none."""
    entries = metadata.get("managedFields", [])
    return [entry for entry in entries if f"f:{name}" in entry.get("fieldsV1", {}).get("f:spec", {})]


def pod(item: Mapping[str, Any]) -> Pod:
    """From a Pod object."""
    metadata, spec = item["metadata"], item.get("spec", {})
    volumes = spec.get("volumes", [])
    phase = item.get("status", {}).get("phase")
    return Pod(
        namespace=metadata["namespace"],
        name=metadata["name"],
        node=spec.get("nodeName", ""),
        uid=metadata.get("uid", ""),
        owner=_owner(entry for entry in metadata.get("ownerReferences", []) if entry.get("controller")),
        mirror=MIRROR in metadata.get("annotations", {}),
        finished=phase in FINISHED,
        deleting="deletionTimestamp" in metadata,
        pending=phase == "Pending",
        ready=api_object.is_ready(item),
        apart=_apart(spec, metadata.get("labels", {})),
        empty_dirs=scratch.lost_volumes(item),
        labels=metadata.get("labels", {}),
        claims=tuple(
            volume["persistentVolumeClaim"]["claimName"] for volume in volumes if "persistentVolumeClaim" in volume
        ),
        ephemeral_claims=tuple(f"{metadata['name']}-{volume['name']}" for volume in volumes if "ephemeral" in volume),
        own_account=spec.get("serviceAccountName", "default") != "default",
        ignores_cordon=api_object.is_tolerated(CORDON_TAINT, spec.get("tolerations", ()))
        or bool(_writers(metadata, "nodeName")),
        created=metadata.get("creationTimestamp", ""),
        extended=quantities.extended_requests(spec),
        safe_volumes=scratch.safe_volumes(metadata),
        safe_to_evict=scratch.is_safe_to_evict(metadata),
        ends_by_itself=spec.get("restartPolicy", "Always") != "Always",
        grace_ends=metadata.get("deletionTimestamp", ""),
    )


def controller(item: Mapping[str, Any]) -> Controller:
    """From a ReplicaSet, ReplicationController or StatefulSet object."""
    spec = item["spec"]
    start = spec.get("ordinals", {}).get("start", 0)
    return Controller(range(start, start + spec["replicas"]), spec.get("podManagementPolicy") == "OrderedReady")


def _owner(references: Iterable[Mapping[str, Any]]) -> str:
    return next((f"{entry['kind']}/{entry['name']}" for entry in references), "")


def budget(item: Mapping[str, Any]) -> Budget:
    """From a PodDisruptionBudget object of policy/v1."""
    status = item.get("status", {})
    return Budget(
        namespace=item["metadata"]["namespace"],
        name=item["metadata"]["name"],
        selector=item.get("spec", {}).get("selector"),
        always_allow=item.get("spec", {}).get("unhealthyPodEvictionPolicy") == "AlwaysAllow",
        allowed=status.get("disruptionsAllowed", 0),
        healthy=status.get("currentHealthy", 0),
        desired=status.get("desiredHealthy", 0),
        expected=status.get("expectedPods", 0),
        owner=_owner(item["metadata"].get("ownerReferences", [])),
    )


def leaving(pods: Sequence[Pod]) -> list[Pod]:
    """Pods that a drain has to move."""
    return [entry for entry in pods if not entry.stays]


def _apart(spec: Mapping[str, Any], labels: Mapping[str, str]) -> bool:
    """Whether the pod is kept off nodes where one with its own labels runs."""
    anti_affinity = spec.get("affinity", {}).get("podAntiAffinity", {})
    rules = anti_affinity.get("requiredDuringSchedulingIgnoredDuringExecution", [])
    return any(
        rule.get("topologyKey") == HOSTNAME
        and rule.get("labelSelector") is not None
        and selected(rule["labelSelector"], labels)
        for rule in rules
    )


def selected(selector: Mapping[str, Any], labels: Mapping[str, str]) -> bool:
    """Tell whether a LabelSelector matches these labels; an empty one matches all."""
    exact = selector.get("matchLabels") or {}
    if any(labels.get(key) != value for key, value in exact.items()):
        return False
    return all(_expression(entry, labels) for entry in selector.get("matchExpressions") or ())


def _expression(entry: Mapping[str, Any], labels: Mapping[str, str]) -> bool:
    value = labels.get(entry["key"])
    operator: str = entry["operator"]
    values: Sequence[str] = entry.get("values") or ()
    if operator == "In":
        return value in values
    if operator == "NotIn":
        return value not in values
    if operator in ("Gt", "Lt"):
        numeric = value is not None and value.removeprefix("-").isdecimal()
        return numeric and (int(value or 0) - int(values[0])) * (1 if operator == "Gt" else -1) > 0
    return (value is not None) == (operator == "Exists")
