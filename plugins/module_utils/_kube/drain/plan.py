# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that drain or uncordon a node (pure)."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Sequence

from ..._core.plan import Plan, Step
from .model import Budget, Node, Pod

CORDON, EVICT, WAIT, UNCORDON = "cordon", "evict", "wait", "uncordon"


def drain(node: Node, leaving: Sequence[Pod], spared: Collection[str] = ()) -> Plan:
    """Cordon the node unless it is unschedulable, then evict its pods. spared: keys of pods that it only waits for."""
    steps = [] if node.unschedulable else [Step(CORDON, node.name, "it is schedulable")]
    steps += [Step(EVICT, pod.key, f"it runs on {node.name}") for pod in leaving if pod.key not in spared]
    steps += [Step(WAIT, pod.key, f"it has to finish on {node.name}") for pod in leaving if pod.key in spared]
    return _plan(node, steps, unschedulable=True, pods=leaving)


def latecomers(pods: Iterable[Pod], due: Collection[str], served: Collection[str]) -> list[Pod]:
    """Return the pods that the scheduler was already placing when the cordon was set. They have to leave too.

    due: UIDs of the pods that the drain evicts. served: controllers that have had latecomers. Each gets one turn,
    because another scheduler may ignore cordons.
    """
    new = (pod for pod in pods if not (pod.uid in due or pod.finished))
    return [pod for pod in new if not (pod.ignores_cordon or controller(pod) in served)]


def controller(pod: Pod) -> str:
    """Namespace and controller, also for Jobs. Pods without one share their namespace's."""
    return f"{pod.namespace} {pod.owner}"


def replicated(pods: Iterable[Pod]) -> set[str]:
    """Workloads with more than one pod, including terminating pods."""
    counts = Counter(pod.workload for pod in pods if pod.workload and not pod.finished)
    return {workload for workload, count in counts.items() if count > 1}


def kept_back(
    leaving: Sequence[Pod], pods: Iterable[Pod], draining: Collection[str], several: Collection[str]
) -> dict[str, str]:
    """Return the last ready replica of each workload, by key with the reason why its eviction is delayed.

    Without a budget, the Eviction API would evict all replicas at once. pods: those of the workloads of leaving.
    draining: nodes that are drained at the same time; their drains have to agree on the pod that stays.
    several: workloads that have, or had, more than one pod. A single replica has nothing to wait for.
    """
    ready: dict[str, list[Pod]] = {}
    for pod in pods:
        if pod.workload in several and pod.ready and not (pod.deleting or pod.finished):
            ready.setdefault(pod.workload, []).append(pod)
    last = {
        min(found, key=lambda pod: pod.key).key
        for found in ready.values()
        if all(pod.node in draining for pod in found)
    }
    return {
        pod.key: f"waiting for a replica of {pod.owner} to become ready on another node"
        for pod in leaving
        if pod.key in last
    }


def switchovers(budgets: Iterable[Budget], leaving: Sequence[Pod]) -> list[Budget]:
    """Return the budgets of custom resources whose operator may have to act before one of these pods goes.

    A switchover that has begun may have taken the budget's label off the pod already.
    """
    owners = {(pod.namespace, pod.owner) for pod in leaving}
    blocking = (budget for budget in budgets if budget.operated and not budget.allowed)
    return [
        budget for budget in blocking if (budget.namespace, budget.owner) in owners or any(map(budget.covers, leaving))
    ]


def unfinished(budgets: Iterable[Budget], pods: Sequence[Pod], draining: Collection[str]) -> list[Budget]:
    """Return the budgets that the pods on other nodes do not satisfy yet. A budget's own status lags."""
    serving = [pod for pod in pods if pod.ready and not pod.deleting and pod.node not in draining]
    return [budget for budget in budgets if sum(map(budget.covers, serving)) < budget.desired]


def possible_operators(leaving: Iterable[Pod], budgets: Sequence[Budget]) -> dict[str, str]:
    """Return the pods that stay during these switchovers, by key with the reason.

    An operator that is evicted in the middle of one leaves its database without a primary until it runs again.
    Nothing says which pod that is. Pods with volumes do not wait, because a storage operator waits for them.
    """
    return {
        pod.key: f"waiting for the operator of {budgets[0].owner}, which may be this pod"
        for pod in leaving
        if budgets and pod.own_account and pod.owner.startswith(("ReplicaSet/", "StatefulSet/"))
        if not (pod.claims or pod.ephemeral_claims or any(budget.covers(pod) for budget in budgets))
    }


def uncordon(node: Node, reason: str) -> Plan:
    """Uncordon only a node that this collection cordoned for the same reason."""
    if node.cordoned_by != reason:
        return _plan(node, [], unschedulable=node.unschedulable)
    return _plan(node, [Step(UNCORDON, node.name, f"it was cordoned by {reason}")], unschedulable=False)


def _plan(node: Node, steps: Sequence[Step], *, unschedulable: bool, pods: Sequence[Pod] = ()) -> Plan:
    before = {"unschedulable": node.unschedulable, "pods": [pod.key for pod in pods]}
    after = {"unschedulable": unschedulable, "pods": []}
    return Plan(tuple(steps), before=before, after=after)
