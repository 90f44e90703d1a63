# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cordons, evicts and uncordons through the API."""

from __future__ import annotations

import operator
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace

from ..._core import clock, timestamps
from ..._core.errors import KubeopsError
from ..api import MERGE_PATCH, ApiClient, object_path
from . import extended, extended_guard, model, plan, predict, read
from .last_replicas import LastReplicas

POLL_SECONDS = 1.0
# A StatefulSet creates a replacement only after the old pod is gone.
RETURN_SECONDS = 2.0
# After the grace period, the kubelet still has to kill the containers and unmount the volumes.
CLEANUP_SECONDS = 30.0
# A grace period may be days long, and the run holds the cluster's lock and a cordoned node while it waits. An hour
# covers the usual CI runners and queue workers. A pod with a longer one gets only the drain's timeout.
LONGEST_GRACE_SECONDS = 3600


class DrainTimeoutError(KubeopsError):
    """Pods are still on the node after the timeout."""


@dataclass(frozen=True)
class Limits:
    """grace: termination grace period in seconds, -1 for the pod's own. timeout: seconds until all pods have left.

    A workload's last ready replica waits for a replacement for at most half of the timeout: the replacement may be
    unable to start while the old pod runs, for example because they share a volume. It waits to the end if a node that
    is down has taken another replica. Operators wait for a switchover for at most a quarter of the timeout.

    If a node that has gone down meanwhile is in the way at the end, the drain is extended once. It is also extended
    while a pod terminates within its grace period, and then by half of the timeout: a budget may be waiting for that
    pod's replacement.
    """

    grace: int = -1
    timeout: float = 300.0
    accepted: predict.Accepted = field(default_factory=predict.Accepted)


@dataclass(frozen=True)
class Drained:
    """Keys of the pods that were evicted, and of those that have come to the node since and stay there."""

    evicted: list[str]
    returned: list[str]


def cordon(api: ApiClient, name: str, reason: str) -> None:
    """Make a node unschedulable, and record the reason in the same request."""
    _patch(api, name, reason)


def uncordon(api: ApiClient, name: str) -> None:
    """Make a node schedulable, and remove the annotations in the same request."""
    _patch(api, name, None)


def drain(api: ApiClient, name: str, reason: str, limits: Limits, beside: Iterable[str] = ()) -> Drained:
    """Cordon a node and evict its pods. After a timeout, a cordon with this reason is taken back."""
    found = read.node(api, name)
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

    A pod with a loss that is not accepted has to end by itself. It is not evicted even then, because its creator may
    still have to read its result.
    """
    name, first = found.name, read.to_evict(api, found)
    due = {pod.uid for pod in first}
    served: set[str] = set()
    draining, began = {name, *beside}, clock.monotonic()
    patience = began + limits.timeout / 2 if read.takers(api, draining) else began
    gone: dict[str, float] = {}
    spared: set[str] = set()
    refused: dict[str, str] = {}
    switching = read.switchovers(api, draining, first)
    last = LastReplicas(api, draining, patience)
    half = limits.timeout / 2

    def evict_round() -> list[model.Pod]:
        present = read.leaving(api, name)
        late = plan.latecomers(present, due, served)
        due.update(pod.uid for pod in late)
        served.update(map(plan.controller, late))
        left = [pod for pod in present if pod.uid in due and not (pod.finished and pod.uid in spared)]
        here = [pod for pod in left if not pod.deleting]
        # A replacement that came back stays, so it serves as well as one on another node.
        serving = {pod.workload for pod in present if pod.uid not in due and pod.ready and not pod.deleting}
        kept = last.kept(here, serving)
        if switching and clock.monotonic() < began + limits.timeout / 4:
            kept.update(plan.possible_operators(here, read.unfinished(api, switching, draining)))
        lossy = {pod.key: reason for pod in here if (reason := _unaccepted(pod, limits.accepted))}
        spared.update(pod.uid for pod in here if pod.key in lossy)
        kept.update(lossy)
        refused.clear()
        refused.update({pod.key: kept.get(pod.key) or evict(api, pod, limits.grace) for pod in here})
        for pod in left:
            if not (refused.get(pod.key) or (pod.deleting and pod.uid in spared)):
                gone.setdefault(pod.key, clock.monotonic())
        return left

    def terminating(pods: Sequence[model.Pod]) -> bool:
        # A pod that the last round has evicted was read before it had a deletionTimestamp.
        evicted = (gone[pod.key] for pod in pods if pod.key in gone and not pod.deleting)
        return any(clock.monotonic() < at + CLEANUP_SECONDS for at in evicted) or _in_grace(api, pods)

    left = clock.watch(evict_round, operator.not_, limits.timeout, POLL_SECONDS)
    if left and (grace := read.grace_of_drain(api, name)):
        more = grace + half
        left = clock.watch(evict_round, operator.not_, more, POLL_SECONDS)
        limits = replace(limits, timeout=limits.timeout + more)
    while terminating(left):
        clock.watch(evict_round, lambda pods: not terminating(pods), LONGEST_GRACE_SECONDS, POLL_SECONDS)
        left = clock.watch(evict_round, operator.not_, half, POLL_SECONDS)
        limits = replace(limits, timeout=round(clock.monotonic() - began))
    if left:
        budgets = read.budgets_in(api, {pod.namespace for pod in left})
        fixes = [last.needed[pod.key].fix for pod in left if pod.key in last.needed and not pod.deleting]
        raise _timed_out(name, left, refused, budgets, limits, fixes)
    return Drained(list(gone), _returned(api, name, first))


def _unaccepted(pod: model.Pod, accepted: predict.Accepted) -> str:
    """Say why a pod is not evicted; empty if its eviction loses nothing that the user wants to keep."""
    lost = ", and ".join(loss.message for loss in predict.losses(pod, accepted))
    return lost and f"it is still running, and was not evicted because {lost}"


def _in_grace(api: ApiClient, pods: Iterable[model.Pod]) -> bool:
    """Tell whether a pod is terminating within a grace period that is worth waiting for."""
    ends = [timestamps.moment(pod.grace_ends) for pod in pods if pod.deleting]
    if not ends:
        return False
    now = read.server_time(api)
    return any(-CLEANUP_SECONDS < (end - now).total_seconds() <= LONGEST_GRACE_SECONDS for end in ends)


def _returned(api: ApiClient, name: str, evicted: Iterable[model.Pod]) -> list[str]:
    """Read the keys of the pods that are on a node after its drain."""
    expected = {pod.key for pod in evicted if pod.ignores_cordon and pod.stateful}

    def present() -> list[str]:
        return [pod.key for pod in read.leaving(api, name) if not pod.finished]

    return clock.watch(present, expected.issubset, RETURN_SECONDS, POLL_SECONDS)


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
    accept = dict.fromkeys(loss.fix for pod in left for loss in predict.losses(pod, limits.accepted))
    return DrainTimeoutError(
        f"{name} could not be drained within {limits.timeout:g} s",
        seen="; ".join(reasons),
        fix=f"{'; '.join((fix, *accept))}. No pod was deleted by force",
        details={"blocking": [pod.key for pod in left]},
    )


def _patch(api: ApiClient, name: str, reason: str | None, *, draining: bool = False) -> None:
    """Cordon the node for a reason, or uncordon it with None."""
    body = {
        "metadata": {"annotations": {model.CORDONED_BY: reason, model.DRAINING: "true" if draining else None}},
        "spec": {"unschedulable": None if reason is None else True},
    }
    if api.patch(object_path("nodes", name), body, MERGE_PATCH) is None:
        raise read.no_node(name)
