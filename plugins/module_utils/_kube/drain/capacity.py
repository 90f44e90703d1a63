# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What nodes have free, what pods request, and where they may run, as plain data for planning batches (pure)."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from .. import api_object
from . import model, storage
from .quantities import amounts, requests
from .storage import Item

ZONE = "topology.kubernetes.io/zone"
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
CORDON_TAINT = model.CORDON_TAINT["key"]
LONGHORN = "Longhorn's volumes"
STATELESS = ("ReplicaSet/", "ReplicationController/", "DaemonSet/")
POD_FIELDS = (*model.POD_FIELDS, "spec.nodeSelector", "spec.topologySpreadConstraints")


def summary(nodes: Sequence[Item], pods: Iterable[Item], budgets: Iterable[Item], volumes: Iterable[Item]) -> Item:
    """Amounts are thousandths of their unit.

    zones, free: by node. allowed: disruptions by budget. pods: those that a drain evicts. places: lists of nodes; each
    pod has the index of the one where it may run. spare: by workload, how many replicas may be evicted together.
    daemons: by node, the DaemonSets that are ready there. No drain evicts them, but a reboot stops them.
    """
    free = {_name(node): amounts(node.get("status", {}).get("allocatable")) for node in nodes}
    found = [(pod, item["spec"]) for item in pods if (pod := model.pod(item)).node in free and not pod.finished]
    known = [model.budget(item) for item in budgets]
    index = model.Budgets(known)
    places = _Places(nodes, storage.local_volumes(volumes, nodes, [pod for pod, __ in found]))
    for pod, spec in found:
        free[pod.node].subtract(requests(spec))
    resident = [pod for pod, __ in found if pod.ready and pod.owner.startswith("DaemonSet/")]
    daemons: dict[str, list[str]] = {}
    for pod in resident:
        daemons.setdefault(pod.node, []).append(pod.workload)
    evicted = [
        {
            "key": pod.key,
            "node": pod.node,
            "requests": dict(requests(spec)),
            "budgets": [budget.key for budget in index.covering(pod) if budget.guards(pod)],
            "workload": _workload(pod),
            "apart": pod.workload if pod.apart else "",
            "place": places.index(pod, spec),
        }
        for pod, spec in found
        if not (pod.stays or pod.deleting)
    ]
    return {
        "zones": {_name(node): _labels(node).get(ZONE, "") for node in nodes},
        "free": {name: dict(left) for name, left in free.items()},
        "allowed": {budget.key: budget.allowed for budget in known},
        "spare": _spare([*resident, *(pod for pod, __ in found if not (pod.stays or pod.deleting))], index),
        "daemons": daemons,
        "pods": evicted,
        "places": [sorted(names) for names in places.indexes],
    }


def _workload(pod: model.Pod) -> str:
    """Longhorn's instance managers each have a budget and an owner of their own, but hold replicas of the same data."""
    return LONGHORN if pod.owner.startswith("InstanceManager/") else pod.workload


def _spare(pods: Sequence[model.Pod], budgets: model.Budgets) -> dict[str, int]:
    """With a budget, one ready replica stays. Without, half of them do, and all but one if they may hold data."""
    ready = Counter(_workload(pod) for pod in pods if pod.ready)
    spare: dict[str, int] = {}
    for pod in pods:
        workload = _workload(pod)
        if workload and workload not in spare:
            if workload != LONGHORN and any(budgets.covering(pod)):
                spare[workload] = ready[workload] - 1
            else:
                spare[workload] = ready[workload] // 2 if pod.owner.startswith(STATELESS) else 1
    return spare


class _Places:
    """The nodes on which pods may run. Many pods have the same constraints, so each is evaluated once."""

    def __init__(self, nodes: Sequence[Item], volumes: Iterable[storage.Volume]) -> None:
        self.indexes: dict[frozenset[str], int] = {}
        self._labels = {_name(node): _labels(node) for node in nodes}
        self._open = [node for node in nodes if _is_open(model.node(node))]
        self._volumes = {volume.claim: volume.nodes for volume in volumes}
        self._admitting: dict[str, frozenset[str]] = {}

    def index(self, pod: model.Pod, spec: Item) -> int:
        """The number of the set of nodes that could take this pod's replacement."""
        domains = {key: value for key in _topology_keys(spec) if (value := self._labels[pod.node].get(key))}
        terms = spec.get("affinity", {}).get("nodeAffinity", {}).get(REQUIRED, {}).get("nodeSelectorTerms", ())
        rules = ({**domains, **spec.get("nodeSelector", {})}, terms, spec.get("tolerations", ()))
        if repr(rules) not in self._admitting:
            self._admitting[repr(rules)] = frozenset(_name(node) for node in self._open if admits(node, *rules))
        names = self._admitting[repr(rules)]
        for claim in pod.claims:
            names &= self._volumes.get(f"{pod.namespace}/{claim}", names)
        return self.indexes.setdefault(names, len(self.indexes))


def _topology_keys(spec: Item) -> list[str]:
    """Labels of the domains, such as the zone, that a pod is assumed to stay in, since its rules hold there now."""
    rules = [
        constraint
        for constraint in spec.get("topologySpreadConstraints", ())
        if constraint["whenUnsatisfiable"] == "DoNotSchedule"
    ]
    for kind in ("podAffinity", "podAntiAffinity"):
        rules += spec.get("affinity", {}).get(kind, {}).get(REQUIRED, ())
    return [rule["topologyKey"] for rule in rules if rule["topologyKey"] != model.HOSTNAME]


def _is_open(node: model.Node) -> bool:
    """A node that an earlier run has left cordoned stays so if its pod network is broken."""
    return node.ready and not node.unschedulable


def admits(node: Item, labels: Mapping[str, str], terms: Sequence[Item], tolerations: Sequence[Item]) -> bool:
    """Whether a pod with this node selector, node affinity and tolerations may run on the node, cordoned or not."""
    taints = [taint for taint in node.get("spec", {}).get("taints", ()) if taint["effect"] in model.REPELLING_EFFECTS]
    return (
        model.selected({"matchLabels": labels}, _labels(node))
        and (not terms or storage.node_matches(terms, node))
        and all(taint["key"] == CORDON_TAINT or api_object.is_tolerated(taint, tolerations) for taint in taints)
    )


def _name(node: Item) -> str:
    return str(node["metadata"]["name"])


def _labels(node: Item) -> dict[str, Any]:
    return dict(node["metadata"].get("labels", {}))
