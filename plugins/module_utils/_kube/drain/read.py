# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what a drain depends on from the API. Changes nothing."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from email.utils import parsedate_to_datetime
from functools import partial
from itertools import islice
from typing import Any
from urllib.parse import quote

from ..._core import clock
from ..._core.errors import KubeopsError
from .. import api_object
from ..api import ApiClient, object_path
from . import down_nodes, model, plan, predict, storage
from .down_nodes import Needed
from .predict import Seen

PODS = "/api/v1/pods"
BUDGETS = "/apis/policy/v1/poddisruptionbudgets"
NODES = object_path("nodes", "")
VOLUMES = object_path("persistentvolumes", "")
# The page size of a search that usually ends with one of the first objects.
FEW = 4
# Controllers with a selector for their pods, and their API groups.
SELECTING = {"ReplicaSet": "apps/v1", "StatefulSet": "apps/v1", "ReplicationController": ""}
Spec = Mapping[str, Any]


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
        grace=grace(api, nodes),
        now=server_time(api),
    )


def server_time(api: ApiClient) -> datetime:
    """Read the API server's clock, which dates the objects."""
    date = api.persistently("GET", "/version", None, {}).headers.get("date")
    return parsedate_to_datetime(date) if date else clock.now()


def grace(api: ApiClient, nodes: Iterable[storage.Item]) -> dict[str, int]:
    """Return the seconds for which a drain still waits for each of these nodes that has just gone down."""
    down = [item for item in nodes if not api_object.is_ready(item)]
    if not down:
        return {}
    now = server_time(api)
    return {item["metadata"]["name"]: left for item in down if (left := down_nodes.grace_left(item, now))}


def grace_of_drain(api: ApiClient, name: str) -> int:
    """Return the seconds for which a node that has just gone down may still hold up this drain."""
    if not grace(api, api.each(NODES)):
        return 0
    seen = observe(api)
    wait = predict.wait(seen, predict.blockers(seen, [[name]], predict.Accepted(empty_dir=True, unmanaged=True)))
    return wait.seconds if wait else 0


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


def needed_among(api: ApiClient, pods: Sequence[model.Pod]) -> list[Needed]:
    """Like needed_in_cluster, for the pods of a few workloads. It reads only what their unready pods depend on."""
    names = sorted({pod.node for pod in pods if pod.node and not pod.ready})
    volumes = [item for pod in pods if not pod.node for item in _pinned_volumes(api, pod)]
    nodes = (
        api.items(NODES, ("metadata.labels", "status.conditions"))
        if volumes
        else [item for name in names if (item := api.get(object_path("nodes", name)))]
    )
    return needed_in_cluster(api, nodes, pods, volumes, budgets_in(api, {pod.namespace for pod in pods}))


def surely_drainable(api: ApiClient, names: Collection[str], accepted: predict.Accepted) -> bool:
    """Tell from the workloads of these nodes that their drain may begin. If not, observe() decides."""
    pods = [pod for name in names for pod in leaving(api, name)]
    budgets = budgets_in(api, {pod.namespace for pod in pods})
    needed = needed_among(api, list(_pods_of_degraded_sets(api, pods)))
    seen = Seen(tuple(takers(api, names)), tuple(pods), tuple(budgets), needed=tuple(needed), now=server_time(api))
    found = predict.blockers(seen, [list(names)], accepted)
    doubt = not all(blocker.passing for blocker in found) or predict.depends_on_other_pods(seen)
    return not (doubt or (found and grace(api, api.each(NODES))))


def node(api: ApiClient, name: str) -> model.Node:
    """Read one node; raises KubeopsError if it does not exist."""
    found = api.get(object_path("nodes", name))
    if found is None:
        raise no_node(name)
    return model.node(found)


def leaving(api: ApiClient, name: str) -> list[model.Pod]:
    """Read the pods of one node that a drain has to move."""
    found = api.each(f"{PODS}?fieldSelector={quote(f'spec.nodeName={name}')}")
    return model.leaving([model.pod(item) for item in found])


def remaining(api: ApiClient, found: model.Node) -> list[model.Pod]:
    """Read the pods that keep a cordoned node from being drained: not those that finished or came back."""
    return [pod for pod in leaving(api, found.name) if not (pod.finished or pod.came_back(found))]


def to_evict(api: ApiClient, found: model.Node) -> list[model.Pod]:
    """Read the pods that a drain begins with. A repeated drain does not evict the replacements of the first one."""
    return remaining(api, found) if found.draining else leaving(api, found.name)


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


def takers(api: ApiClient, draining: Collection[str]) -> list[model.Node]:
    """Read one other node that can run the evicted pods; none if there is none."""
    nodes = map(model.node, api.each(NODES, page=FEW + len(draining)))
    return list(islice((node for node in nodes if node.takes_pods and node.name not in draining), 1))


def budgets_in(api: ApiClient, namespaces: Iterable[str]) -> list[model.Budget]:
    """Read the PodDisruptionBudgets of these namespaces."""
    paths = (object_path("poddisruptionbudgets", "", namespace, "policy/v1") for namespace in sorted(namespaces))
    return [model.budget(item) for path in paths for item in api.each(path)]


def switchovers(api: ApiClient, draining: Collection[str], own: Iterable[model.Pod]) -> list[model.Budget]:
    """Read the budgets for which operators have to move a role off these nodes. own: the pods of one of them."""
    alone = len(draining) == 1
    budgets = budgets_in(api, {pod.namespace for pod in own}) if alone else map(model.budget, api.each(BUDGETS))
    blocking = [budget for budget in budgets if budget.operated and not budget.allowed]
    pods = [pod for name in draining for pod in leaving(api, name)] if blocking else []
    return plan.switchovers(blocking, pods)


def unfinished(api: ApiClient, switching: Iterable[model.Budget], draining: Collection[str]) -> list[model.Budget]:
    """An operator may also change or delete its budget."""
    keys = {budget.key: budget.namespace for budget in switching}
    budgets = [budget for budget in budgets_in(api, set(keys.values())) if budget.key in keys]
    return plan.unfinished(budgets, list(_pods_in(api, {budget.namespace for budget in budgets})), draining)


def owner_object(api: ApiClient, namespace: str, owner: str) -> dict[str, Any] | None:
    """Read a controller; None if it is gone or is not in SELECTING."""
    kind, __, name = owner.partition("/")
    return api.get(object_path(f"{kind.lower()}s", name, namespace, SELECTING[kind])) if kind in SELECTING else None


def _pinned_volumes(api: ApiClient, pod: model.Pod) -> Iterator[storage.Item]:
    """Read the pod's PersistentVolumes that have a node affinity."""
    for claim in pod.claims:
        bound = (api.get(object_path("persistentvolumeclaims", claim, pod.namespace)) or {}).get("spec", {})
        found = api.get(object_path("persistentvolumes", bound["volumeName"])) if bound.get("volumeName") else None
        if found and "nodeAffinity" in found["spec"]:
            yield found


def _pods_of_degraded_sets(api: ApiClient, pods: Iterable[model.Pod]) -> Iterator[model.Pod]:
    """Read all pods of these pods' StatefulSets that lack a replica, and of such ReplicaSets with only one left."""
    for namespace, owner in sorted({(pod.namespace, pod.owner) for pod in pods}):
        item = owner_object(api, namespace, owner)
        ready = (item or {}).get("status", {}).get("readyReplicas", 0)
        if item and ready < item["spec"]["replicas"] and (ready <= 1 or owner.startswith("StatefulSet/")):
            found = map(model.pod, api.each(selected(namespace, selector(item["spec"]))))
            yield from (pod for pod in found if pod.owner == owner)


def _controller(api: ApiClient, pod: model.Pod) -> model.Controller | None:
    found = owner_object(api, pod.namespace, pod.owner)
    return model.controller(found) if found else None


def selected(namespace: str, labels: str) -> str:
    """The path of the pods with these labels."""
    return object_path("pods", "", namespace) + (f"?labelSelector={quote(labels, safe='')}" if labels else "")


def selector(spec: Spec) -> str:
    """Labels that all pods of a controller have; empty if they are unknown."""
    labels = spec.get("selector", {}).get("matchLabels", {})
    return ",".join(f"{key}={value}" for key, value in labels.items())


def _pods_in(api: ApiClient, namespaces: Iterable[str]) -> Iterator[model.Pod]:
    for namespace in sorted(namespaces):
        yield from map(model.pod, api.each(object_path("pods", "", namespace)))


def no_node(name: str) -> KubeopsError:
    """The error for a Node that does not exist."""
    fix = "set the host's kubeops_node_name to the name that kubectl get nodes shows"
    return KubeopsError(f"the cluster has no Node named {name}", fix=fix)
