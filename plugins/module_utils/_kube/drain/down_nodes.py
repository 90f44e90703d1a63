# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the pods that a workload cannot spare, because another of its replicas is on a node that is down (pure)."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from ..._core import timestamps
from .. import api_object
from .model import Budget, Budgets, Controller, Pod, leaving
from .storage import Item, Volume

# Without AlwaysAllow, a replica that has lost its quorum could not be evicted.
ALLOW_ALL = '{"spec":{"minAvailable":0,"maxUnavailable":null,"unhealthyPodEvictionPolicy":"AlwaysAllow"}}'
# The pods of a node that is down are replaced after 300 s (plugin/pkg/admission/defaulttolerationseconds), and then
# have to start. A node that reboots is back by then.
GRACE_SECONDS = 360
DOWN_TAINTS = ("node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable")


@dataclass(frozen=True)
class Needed:
    """A pod that no drain evicts.

    reason: continues "the pod". passing: another replica may still become ready. down: the node that is to blame.
    """

    pod: str
    node: str
    reason: str
    fix: str
    passing: bool
    down: str = ""


def grace_left(node: Item, now: datetime) -> int:
    """For how many more seconds a drain waits for this Node, which is not Ready. now: by the API server's clock.

    A kubelet dates its conditions by its own clock, but the controller manager dates the taints
    (SwapNodeControllerTaint in pkg/controller/util/node of Kubernetes). The one with NoExecute may come much later.
    """
    added = (taint.get("timeAdded") for taint in node.get("spec", {}).get("taints", ()) if taint["key"] in DOWN_TAINTS)
    since = min(filter(None, added), default="") or api_object.ready_condition(node).get("lastTransitionTime")
    age = (now - timestamps.moment(since)).total_seconds() if since else GRACE_SECONDS
    return round(min(max(GRACE_SECONDS - age, 0), GRACE_SECONDS))


def needed(
    pods: Sequence[Pod],
    down: Collection[str],
    controller_of: Callable[[Pod], Controller | None],
    volumes: Iterable[Volume],
    budgets: Iterable[Budget],
) -> list[Needed]:
    """Return the pods whose eviction would add to the damage of these nodes.

    A PodDisruptionBudget that requires no pod accepts that, and one of an operator leaves it to the operator.
    controller_of: is asked only for workloads that may have such a pod.
    """
    lost = {volume.claim: min(volume.nodes) for volume in volumes if volume.nodes.issubset(down)}
    workloads: dict[str, list[Pod]] = {}
    for pod in leaving(pods):
        if pod.workload and not pod.finished:
            workloads.setdefault(pod.workload, []).append(pod)
    index, found = Budgets(budgets), []
    for replicas in workloads.values():
        for pod, missing, what, passing in _of_workload(replicas, down, lost, controller_of):
            covering, node = index.covering(pod), _down_node(missing, down, lost)
            if not any(budget.desired == 0 or budget.manager(pod) for budget in covering):
                cause = f"pod {missing.name} {'is' if missing.node else 'has its volume'} on {node}, which is down"
                fix = f"{_repair(missing, node, lost)}. {_acceptance(replicas, covering)}"
                found.append(Needed(pod.key, pod.node, f"{what}: {cause}", fix, passing, node))
    return found


def _of_workload(
    pods: Sequence[Pod],
    down: Collection[str],
    lost: Mapping[str, str],
    controller_of: Callable[[Pod], Controller | None],
) -> Iterator[tuple[Pod, Pod, str, bool]]:
    """Yield each needed pod, the missing one, what its eviction means, and whether that may pass.

    lost: by claim, the node that is down and has its volume.
    """
    missing = sorted((pod for pod in pods if _down_node(pod, down, lost)), key=lambda pod: pod.ordinal)
    ready = [pod for pod in pods if pod.ready and not pod.deleting and pod.node not in down]
    if not (missing and ready) or (len(ready) > 1 and not ready[0].stateful):
        return
    controller, passing = controller_of(ready[0]), True
    if controller is None:
        # An operator's pods may be jobs, or have been replaced. Those with volumes are taken for replicas.
        missing = [pod for pod in missing if pod.claims]
    elif ready[0].stateful:
        missing, ready = ([pod for pod in part if pod.ordinal in controller.ordinals] for part in (missing, ready))
        passing = len(controller.ordinals) - len(missing) > 1
    elif len(controller.ordinals) <= 1:
        return
    for pod in ready if missing else ():
        last = f"is the last ready replica of {pod.owner}" if len(ready) == 1 else ""
        # processReplica in pkg/controller/statefulset/stateful_set_control.go of Kubernetes.
        if controller and controller.ordered and pod.ordinal > missing[0].ordinal:
            never = "would not be recreated (podManagementPolicy is OrderedReady)"
            yield pod, missing[0], " and ".join(filter(None, (last, never))), False
        elif last:
            yield pod, missing[0], last, passing


def _down_node(pod: Pod, down: Collection[str], lost: Mapping[str, str]) -> str:
    if not pod.node:
        return _volume_node(pod, lost)
    return pod.node if pod.node in down else ""


def _volume_node(pod: Pod, lost: Mapping[str, str]) -> str:
    return next(filter(None, (lost.get(f"{pod.namespace}/{claim}") for claim in pod.claims)), "")


def _repair(missing: Pod, node: str, lost: Mapping[str, str]) -> str:
    if _volume_node(missing, lost):
        return f"repair {node}"
    other = "let a replacement become Ready elsewhere" if missing.replaceable else "first remove it with remove_node"
    return f"repair {node}, or {other}"


def _acceptance(pods: Sequence[Pod], covering: Sequence[Budget]) -> str:
    """The Eviction API rejects a pod with two budgets, so one that exists is relaxed."""
    pod = pods[0]
    shared = set(pod.labels.items()).intersection(*(other.labels.items() for other in pods))
    selector = ",".join(f"{key}={value}" for key, value in sorted(shared))
    name = covering[0].name if covering else f"{pod.owner.partition('/')[2]}-downtime"
    kubectl = f"kubectl -n {pod.namespace}"
    create = "" if covering else f"`{kubectl} create pdb {name} --min-available=0 --selector={selector}` and "
    return (
        f"To accept the downtime instead, run {create}`{kubectl} patch pdb {name} --type=merge -p '{ALLOW_ALL}'`, "
        f"and {'restore' if covering else 'delete'} that PodDisruptionBudget after the maintenance"
    )
