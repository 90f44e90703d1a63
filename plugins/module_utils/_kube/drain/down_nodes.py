# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the pods that a workload cannot spare, because another of its replicas is on a node that is down (pure)."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from .model import Budget, Budgets, Pod, StatefulSet, leaving
from .storage import Volume


@dataclass(frozen=True)
class Needed:
    """A pod that no drain evicts. reason: continues "the pod". passing: another replica may still become ready."""

    pod: str
    node: str
    reason: str
    fix: str
    passing: bool


def needed(
    pods: Sequence[Pod],
    down: Collection[str],
    sets: Mapping[str, StatefulSet],
    volumes: Iterable[Volume],
    budgets: Iterable[Budget],
) -> list[Needed]:
    """Return the pods whose eviction would add to the damage of these nodes. sets: by workload.

    A PodDisruptionBudget says what its pods' owner accepts, so it alone decides about them.
    """
    lost = {volume.claim: min(volume.nodes) for volume in volumes if volume.nodes.issubset(down)}
    workloads: dict[str, list[Pod]] = {}
    for pod in leaving(pods):
        if pod.workload and not pod.finished:
            workloads.setdefault(pod.workload, []).append(pod)
    index = Budgets(budgets)
    return [
        entry
        for workload, replicas in workloads.items()
        for pod, entry in _of_workload(replicas, down, lost, sets.get(workload))
        if not index.covering(pod)
    ]


def replaced(pods: Sequence[Pod]) -> set[str]:
    """Keys of the terminating pods whose workloads have all their replicas ready again."""
    short = {pod.workload for pod in pods if not (pod.ready or pod.deleting or pod.finished)}
    return {pod.key for pod in pods if pod.deleting and pod.replaceable and pod.workload not in short}


def _of_workload(
    pods: Sequence[Pod], down: Collection[str], lost: Mapping[str, str], stateful: StatefulSet | None
) -> Iterator[tuple[Pod, Needed]]:
    """lost: by claim, the node that is down and has its volume."""
    gone = replaced(pods)
    wanted = [pod for pod in pods if pod.key not in gone and (not stateful or pod.ordinal in stateful.ordinals)]
    missing = sorted((pod for pod in wanted if _down_node(pod, down, lost)), key=lambda pod: pod.ordinal)
    if not missing:
        return
    first, node = missing[0], _down_node(missing[0], down, lost)
    cause = f"pod {first.name} {'is' if first.node else 'has its volume'} on {node}, which is down"
    ready = [pod for pod in wanted if pod.ready and not pod.deleting and pod.node not in down]
    fix = _fix(pods, node, movable=not _volume_node(first, lost))
    for pod in ready:
        last = f"is the last ready replica of {pod.owner}" if len(ready) == 1 else ""
        # processReplica in pkg/controller/statefulset/stateful_set_control.go of Kubernetes.
        if stateful and stateful.ordered and pod.ordinal > first.ordinal:
            what = " and ".join(filter(None, (last, "would not be recreated (podManagementPolicy is OrderedReady)")))
            yield pod, Needed(pod.key, pod.node, f"{what}: {cause}", fix, passing=False)
        elif last:
            passing = not stateful or len(stateful.ordinals) - len(missing) > 1
            yield pod, Needed(pod.key, pod.node, f"{last}: {cause}", fix, passing)


def _down_node(pod: Pod, down: Collection[str], lost: Mapping[str, str]) -> str:
    if not pod.node:
        return _volume_node(pod, lost)
    return pod.node if pod.node in down else ""


def _volume_node(pod: Pod, lost: Mapping[str, str]) -> str:
    return next(filter(None, (lost.get(f"{pod.namespace}/{claim}") for claim in pod.claims)), "")


def _fix(pods: Sequence[Pod], node: str, *, movable: bool) -> str:
    pod = pods[0]
    shared = set(pod.labels.items()).intersection(*(other.labels.items() for other in pods))
    selector = ",".join(f"{key}={value}" for key, value in sorted(shared))
    name = f"{pod.owner.partition('/')[2]}-downtime"
    other = "let a replacement become Ready on another node" if pod.replaceable else "first remove it with remove_node"
    return (
        f"repair {node}{f', or {other}' if movable else ''}. To accept the downtime instead, run "
        f"`kubectl -n {pod.namespace} create pdb {name} --min-available=0 --selector={selector}`, and delete that "
        "PodDisruptionBudget after the maintenance"
    )
