# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes, cordons, evicts and uncordons through the API."""

from __future__ import annotations

import operator
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache, partial
from itertools import islice
from typing import Any
from urllib.parse import quote

from ..._core import clock
from ..._core.errors import KubeopsError
from ..api import MERGE_PATCH, PAGE, ApiClient, object_path
from . import down_nodes, extended, extended_guard, model, plan, predict, storage
from .down_nodes import Needed
from .predict import Seen

POLL_SECONDS = 1.0
# A StatefulSet creates a replacement only after the old pod is gone.
RETURN_SECONDS = 2.0
PODS = "/api/v1/pods"
BUDGETS = "/apis/policy/v1/poddisruptionbudgets"
NODES = object_path("nodes", "")
VOLUMES = object_path("persistentvolumes", "")
# The page size of a search that usually ends with one of the first objects.
FEW = 4
# Controllers with a selector for their pods, and their API groups.
SELECTING = {"ReplicaSet": "apps/v1", "StatefulSet": "apps/v1", "ReplicationController": ""}
Spec = Mapping[str, Any]


class DrainTimeoutError(KubeopsError):
    """Pods are still on the node after the timeout."""


@dataclass(frozen=True)
class Limits:
    """grace: termination grace period in seconds, -1 for the pod's own. timeout: seconds until all pods have left.

    A workload's last ready replica waits for a replacement for at most half of the timeout: the replacement may be
    unable to start while the old pod runs, for example because they share a volume. It waits to the end if a node that
    is down has taken another replica. Operators wait for a switchover for at most a quarter of the timeout.
    """

    grace: int = -1
    timeout: float = 300.0


@dataclass(frozen=True)
class Drained:
    """Keys of the pods that were evicted, and of those that have come to the node since and stay there."""

    evicted: list[str]
    returned: list[str]


def observe(api: ApiClient) -> Seen:
    """Read all nodes, budgets, pods and PersistentVolumes."""
    nodes = api.items(NODES, ("metadata", "spec", "status.conditions", "status.allocatable"))
    pods = tuple(map(model.pod, api.each(PODS)))
    budgets = tuple(map(model.budget, api.each(BUDGETS)))
    volumes = api.items(VOLUMES, storage.VOLUME_FIELDS)
    return Seen(
        nodes=tuple(map(model.node, nodes)),
        pods=pods,
        budgets=budgets,
        volumes=tuple(storage.local_volumes(volumes, nodes, pods)),
        needed=tuple(needed_in_cluster(api, nodes, pods, volumes, budgets)),
    )


def needed_in_cluster(
    api: ApiClient,
    nodes: Sequence[storage.Item],
    pods: Iterable[model.Pod],
    volumes: Iterable[storage.Item],
    budgets: Iterable[model.Budget],
) -> list[Needed]:
    """Return the pods that have to stay because of nodes that are down."""
    down = {found.name for found in map(model.node, nodes) if not found.ready}
    if not down:
        return []
    known = list(pods)
    local = storage.local_volumes(volumes, nodes, known)
    return down_nodes.needed(known, down, partial(_controller, api), local, budgets)


def surely_drainable(api: ApiClient, names: Collection[str], accepted: predict.Accepted) -> bool:
    """Tell from the workloads of these nodes that nothing blocks their drain for good. If not, observe() decides."""
    pods = [pod for name in names for pod in leaving(api, name)]
    budgets = _budgets_in(api, {pod.namespace for pod in pods})
    needed = _needed(api, list(_pods_of_degraded_sets(api, pods)))
    seen = Seen(tuple(_takers(api, names)), tuple(pods), tuple(budgets), needed=tuple(needed))
    found = predict.blockers(seen, [list(names)], accepted)
    return all(blocker.passing for blocker in found) and not predict.depends_on_other_pods(seen)


def node(api: ApiClient, name: str) -> model.Node:
    """Read one node; raises KubeopsError if it does not exist."""
    found = api.get(object_path("nodes", name))
    if found is None:
        raise _no_node(name)
    return model.node(found)


def leaving(api: ApiClient, name: str) -> list[model.Pod]:
    """Read the pods of one node that a drain has to move."""
    found = api.each(f"{PODS}?fieldSelector={quote(f'spec.nodeName={name}')}")
    return model.leaving([model.pod(item) for item in found])


def remaining(api: ApiClient, found: model.Node) -> list[model.Pod]:
    """Read the pods that keep a cordoned node from being drained: not those that came back."""
    return [pod for pod in leaving(api, found.name) if not pod.came_back(found)]


def to_evict(api: ApiClient, found: model.Node) -> list[model.Pod]:
    """Read the pods that a drain begins with. A repeated drain does not evict the replacements of the first one."""
    return remaining(api, found) if found.draining else leaving(api, found.name)


def cordon(api: ApiClient, name: str, reason: str) -> None:
    """Make a node unschedulable, and record the reason in the same request."""
    _patch(api, name, reason)


def uncordon(api: ApiClient, name: str) -> None:
    """Make a node schedulable, and remove the annotations in the same request."""
    _patch(api, name, None)


def in_progress(api: ApiClient, names: Collection[str], beside: Collection[str] = ()) -> bool:
    """Tell whether one of these nodes is being drained, or one of names is already cordoned and empty."""
    nodes = [model.node(item) for name in {*names, *beside} if (item := api.get(object_path("nodes", name)))]
    if any(state.draining for state in nodes):
        return True
    return any(
        state.unschedulable and not state.cordoned_by and not remaining(api, state)
        for state in nodes
        if state.name in names
    )


def drain(api: ApiClient, name: str, reason: str, limits: Limits, beside: Iterable[str] = ()) -> Drained:
    """Cordon a node and evict its pods. After a timeout, a cordon with this reason is taken back."""
    found = node(api, name)
    ours = not found.unschedulable or found.cordoned_by == reason
    if ours and not found.draining:
        _patch(api, name, reason, draining=True)
    try:
        return evict_all(api, found, limits, beside)
    except DrainTimeoutError as error:
        item = api.get(object_path("nodes", name)) or {}
        undo = ours and not extended.lost(item)
        if undo:
            uncordon(api, name)
        if undo and extended.recorded(item):
            extended_guard.write(api, name, "")
        outcome = "it has been uncordoned" if undo else "it stays cordoned, as it was before"
        details = {**error.details, "changed": True}
        raise KubeopsError(f"{error.what}; {outcome}", error.seen, error.fix, details) from error


def evict_all(api: ApiClient, found: model.Node, limits: Limits, beside: Iterable[str] = ()) -> Drained:
    """Evict the pods that are on the node now, except static and DaemonSet pods. Raises DrainTimeoutError.

    Like kubectl drain, it follows them by UID (waitForDelete in k8s.io/kubectl/pkg/drain/drain.go): a replacement may
    return to the node, even with the same name. beside: nodes that other tasks drain at the same time.
    """
    name, first = found.name, to_evict(api, found)
    due = {pod.uid for pod in first}
    served: set[str] = set()
    draining, began = {name, *beside}, clock.monotonic()
    patience = began + limits.timeout / 2 if _takers(api, draining) else began
    gone: dict[str, None] = {}
    refused: dict[str, str] = {}
    switching = _switchovers(api, draining, first)
    last = _LastReplicas(api, draining, patience)

    def evict_round() -> list[model.Pod]:
        present = leaving(api, name)
        late = plan.latecomers(present, due, served)
        due.update(pod.uid for pod in late)
        served.update(map(plan.controller, late))
        left = [pod for pod in present if pod.uid in due]
        here = [pod for pod in left if not pod.deleting]
        # A replacement that came back stays, so it serves as well as one on another node.
        serving = {pod.workload for pod in present if pod.uid not in due and pod.ready and not pod.deleting}
        kept = last.kept(here, serving)
        if switching and clock.monotonic() < began + limits.timeout / 4:
            kept.update(plan.possible_operators(here, _unfinished(api, switching, draining)))
        refused.clear()
        refused.update({pod.key: kept.get(pod.key) or evict(api, pod, limits.grace) for pod in here})
        gone.update(dict.fromkeys(pod.key for pod in left if not refused.get(pod.key)))
        return left

    left = clock.watch(evict_round, operator.not_, limits.timeout, POLL_SECONDS)
    if left:
        budgets = _budgets_in(api, {pod.namespace for pod in left})
        fixes = [last.needed[pod.key].fix for pod in left if pod.key in last.needed and not pod.deleting]
        raise _timed_out(name, left, refused, budgets, limits, fixes)
    return Drained(list(gone), _returned(api, name, first))


class _LastReplicas:
    """The last ready replicas of one drain. After patience, only those in needed wait any longer."""

    def __init__(self, api: ApiClient, draining: Collection[str], patience: float) -> None:
        self.needed: dict[str, Needed] = {}
        self._api, self._draining, self._patience = api, draining, patience
        self._spec_of = cache(partial(_spec, api))
        self._several: set[str] = set()
        self._complete: set[str] = set()
        self._judged: set[str] = set()

    def kept(self, here: Sequence[model.Pod], serving: set[str]) -> dict[str, str]:
        """Return the pods that are not evicted now, by key with the reason. serving: workloads that need no wait."""
        pods = _replicas(self._api, here, self._draining, self._spec_of)
        self._several.update(plan.replicated(pods))
        ready = Counter(pod.workload for pod in pods if pod.ready and not pod.deleting)
        wanted = {pod.workload: self._spec_of(pod.namespace, pod.owner)["replicas"] for pod in here if pod.replaceable}
        self._complete.update(name for name, count in wanted.items() if count and ready[name] >= count)
        kept = plan.kept_back(here, pods, self._draining, self._several - serving)
        if clock.monotonic() < self._patience:
            return kept
        # Each is judged once, as if the other ready replicas had left already.
        due = {pod.workload for pod in here if pod.key in kept and pod.key not in self._judged}
        rest = [pod for pod in pods if pod.workload in due and (pod.key in kept or not pod.ready)]
        # If a workload had all its replicas, its terminating pods have been replaced, also on a node that is down.
        found = _needed(self._api, [pod for pod in rest if not (pod.deleting and pod.workload in self._complete)])
        self.needed.update({entry.pod: entry for entry in found})
        self._judged.update(kept)
        return {key: f"it {self.needed[key].reason}" for key in kept if key in self.needed}


def _needed(api: ApiClient, pods: Sequence[model.Pod]) -> list[Needed]:
    """Like needed_in_cluster, for the pods of a few workloads. It reads only what their unready pods depend on."""
    names = sorted({pod.node for pod in pods if pod.node and not pod.ready})
    volumes = [item for pod in pods if not pod.node for item in _pinned_volumes(api, pod)]
    nodes = (
        api.items(NODES, ("metadata.labels", "status.conditions"))
        if volumes
        else [item for name in names if (item := api.get(object_path("nodes", name)))]
    )
    return needed_in_cluster(api, nodes, pods, volumes, _budgets_in(api, {pod.namespace for pod in pods}))


def _pinned_volumes(api: ApiClient, pod: model.Pod) -> Iterator[storage.Item]:
    """Read the pod's PersistentVolumes that have a node affinity."""
    for claim in pod.claims:
        bound = (api.get(object_path("persistentvolumeclaims", claim, pod.namespace)) or {}).get("spec", {})
        found = api.get(object_path("persistentvolumes", bound["volumeName"])) if bound.get("volumeName") else None
        if found and "nodeAffinity" in found["spec"]:
            yield found


def _pods_of_degraded_sets(api: ApiClient, pods: Iterable[model.Pod]) -> Iterator[model.Pod]:
    """Read all pods of these pods' StatefulSets that lack a replica. Other controllers may still replace theirs."""
    for namespace, owner in sorted({(pod.namespace, pod.owner) for pod in pods if pod.stateful}):
        item = _owner(api, namespace, owner)
        if item and item.get("status", {}).get("readyReplicas", 0) < item["spec"]["replicas"]:
            found = map(model.pod, api.each(_selected(namespace, _selector(item["spec"]))))
            yield from (pod for pod in found if pod.owner == owner)


def _returned(api: ApiClient, name: str, evicted: Iterable[model.Pod]) -> list[str]:
    """Read the keys of the pods that are on a node after its drain."""
    expected = {pod.key for pod in evicted if pod.ignores_cordon and pod.stateful}

    def present() -> list[str]:
        return [pod.key for pod in leaving(api, name) if not pod.finished]

    return clock.watch(present, expected.issubset, RETURN_SECONDS, POLL_SECONDS)


def _takers(api: ApiClient, draining: Collection[str]) -> list[model.Node]:
    """Read one other node that can run the evicted pods; none if there is none."""
    nodes = map(model.node, api.each(NODES, page=FEW + len(draining)))
    return list(islice((node for node in nodes if node.takes_pods and node.name not in draining), 1))


def _budgets_in(api: ApiClient, namespaces: Iterable[str]) -> list[model.Budget]:
    paths = (object_path("poddisruptionbudgets", "", namespace, "policy/v1") for namespace in sorted(namespaces))
    return [model.budget(item) for path in paths for item in api.each(path)]


def _switchovers(api: ApiClient, draining: Collection[str], own: Iterable[model.Pod]) -> list[model.Budget]:
    """Read the budgets for which operators have to move a role off these nodes. own: the pods of one of them."""
    alone = len(draining) == 1
    budgets = _budgets_in(api, {pod.namespace for pod in own}) if alone else map(model.budget, api.each(BUDGETS))
    blocking = [budget for budget in budgets if budget.operated and not budget.allowed]
    pods = [pod for name in draining for pod in leaving(api, name)] if blocking else []
    return plan.switchovers(blocking, pods)


def _unfinished(api: ApiClient, switching: Iterable[model.Budget], draining: Collection[str]) -> list[model.Budget]:
    """An operator may also change or delete its budget."""
    keys = {budget.key: budget.namespace for budget in switching}
    budgets = [budget for budget in _budgets_in(api, set(keys.values())) if budget.key in keys]
    return plan.unfinished(budgets, list(_pods_in(api, {budget.namespace for budget in budgets})), draining)


def _replicas(
    api: ApiClient, pods: Sequence[model.Pod], draining: Collection[str], spec_of: Callable[[str, str], Spec]
) -> list[model.Pod]:
    """Read the pods of these pods' workloads. A ready one on another node ends the search: no pod has to wait then.

    A single replica has nothing to wait for, even if its predecessor is still terminating on a node that is down.
    """
    searches: dict[tuple[str, str], set[str]] = {}
    for pod in pods:
        if pod.workload and (spec := spec_of(pod.namespace, pod.owner)).get("replicas") != 1:
            searches.setdefault((pod.namespace, _selector(spec)), set()).add(pod.workload)
    found = {pod.uid: pod for pod in pods}
    for (namespace, labels), workloads in searches.items():
        for pod in map(model.pod, api.each(_selected(namespace, labels), page=FEW if labels else PAGE)):
            found[pod.uid] = pod
            if pod.ready and not (pod.deleting or pod.finished or pod.node in draining):
                workloads.discard(pod.workload)
            if not workloads:
                break
    return list(found.values())


def _selected(namespace: str, labels: str) -> str:
    return object_path("pods", "", namespace) + (f"?labelSelector={quote(labels, safe='')}" if labels else "")


def _owner(api: ApiClient, namespace: str, owner: str) -> dict[str, Any] | None:
    kind, __, name = owner.partition("/")
    return api.get(object_path(f"{kind.lower()}s", name, namespace, SELECTING[kind])) if kind in SELECTING else None


def _controller(api: ApiClient, pod: model.Pod) -> model.Controller | None:
    found = _owner(api, pod.namespace, pod.owner)
    return model.controller(found) if found else None


def _spec(api: ApiClient, namespace: str, owner: str) -> Spec:
    """Read the number of replicas and the selector of this controller; empty if they are unknown."""
    found = _owner(api, namespace, owner)
    metadata, spec = ((found or {}).get(part, {}) for part in ("metadata", "spec"))
    # During a rollout, a ReplicaSet has only a part of them: SetReplicasAnnotations in pkg/controller/deployment/util.
    desired = str(metadata.get("annotations", {}).get("deployment.kubernetes.io/desired-replicas", ""))
    replicas = int(desired) if desired.isdigit() else spec.get("replicas")
    return {"replicas": replicas, "selector": spec.get("selector", {})}


def _selector(spec: Spec) -> str:
    """Labels that all pods of a controller have; empty if they are unknown."""
    labels = spec.get("selector", {}).get("matchLabels", {})
    return ",".join(f"{key}={value}" for key, value in labels.items())


def _pods_in(api: ApiClient, namespaces: Iterable[str]) -> Iterator[model.Pod]:
    for namespace in sorted(namespaces):
        yield from map(model.pod, api.each(object_path("pods", "", namespace)))


def evict(api: ApiClient, pod: model.Pod, grace: int = -1) -> str:
    """Request one eviction; returns why it was rejected, or an empty string.

    A rejection may be temporary: a budget, a webhook that restarts, a namespace that is being deleted.
    """
    try:
        api.evict(pod.name, pod.namespace, pod.uid, {"gracePeriodSeconds": grace} if grace >= 0 else None)
    except KubeopsError as error:
        return error.seen or error.what
    return ""


def _timed_out(
    name: str,
    left: Sequence[model.Pod],
    refused: dict[str, str],
    budgets: Sequence[model.Budget],
    limits: Limits,
    fixes: Sequence[str],
) -> DrainTimeoutError:
    held = {pod.key: f"still protected by {found}" for pod in left if (found := predict.managed(pod, budgets))}
    reasons = [f"pod {pod.key}: {held.get(pod.key) or refused.get(pod.key) or 'still terminating'}" for pod in left]
    if held:
        first = "find out in the operator's log why it keeps the pod (often it holds the last healthy replica)"
    else:
        first = "resolve what keeps each pod on the node"
    fix = "; ".join(fixes) or f"{first}, or raise the drain timeout, then run again"
    return DrainTimeoutError(
        f"{name} could not be drained within {limits.timeout:g} s",
        seen="; ".join(reasons),
        fix=f"{fix}. No pod was deleted by force",
        details={"blocking": [pod.key for pod in left]},
    )


def _patch(api: ApiClient, name: str, reason: str | None, *, draining: bool = False) -> None:
    """Cordon the node for a reason, or uncordon it with None."""
    body = {
        "metadata": {"annotations": {model.CORDONED_BY: reason, model.DRAINING: "true" if draining else None}},
        "spec": {"unschedulable": None if reason is None else True},
    }
    if api.patch(object_path("nodes", name), body, MERGE_PATCH) is None:
        raise _no_node(name)


def _no_node(name: str) -> KubeopsError:
    fix = "set the host's kubeops_node_name to the name that kubectl get nodes shows"
    return KubeopsError(f"the cluster has no Node named {name}", fix=fix)
