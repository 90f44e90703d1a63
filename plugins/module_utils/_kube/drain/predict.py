# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Predicts what would block a drain or lose data, before the first node is cordoned (pure).

Rules of the Eviction API:
https://kubernetes.io/docs/concepts/scheduling-eviction/api-eviction/#how-api-initiated-eviction-works
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any

from ..._core import timestamps
from ..._core.finding import ERROR, WARNING, Finding, some
from .down_nodes import Needed
from .model import Budget, Budgets, Node, Pod, leaving
from .scratch import SAFE_TO_EVICT
from .storage import Volume

UNMANAGED = "drain.unmanaged_pod"
EMPTY_DIR = "drain.empty_dir"
DEADLOCK = "drain.budget_deadlock"
BATCH = "drain.budget_batch"
SEVERAL_BUDGETS = "drain.several_budgets"
EXTENDED = "drain.extended_resources"
LOCAL_VOLUME = "drain.local_volume"
NODE_DOWN = "drain.node_down"
RELEASE = "the drain cordons the node and waits for its release"
STAYS = "stays during the maintenance, like a DaemonSet pod, and is down while the node is"
NO_SWITCHOVER = (
    "it has no other pod to switch over to, so the drain will probably time out. Add an instance, or accept the "
    "downtime and turn the budget off (for CloudNativePG, set enablePDB to false)"
)
Guarded = Iterable[tuple[Budget, Sequence[Pod]]]


@dataclass(frozen=True)
class Blocker(Finding):
    """A reason why a node cannot be drained. It is a warning if it may clear by itself, when pods become ready.

    awaited: the node that causes it, if that has only just gone down.
    used_up: the budget that causes it, if that allows evictions again when its pods are ready.
    """

    pod: str = ""
    awaited: str = ""
    used_up: str = ""

    @property
    def passing(self) -> bool:
        """Whether it may clear by itself."""
        return self.level == WARNING

    def as_entry(self) -> dict[str, Any]:
        """Return an entry of node_drain's result."""
        where = {"node": self.hosts[0], "pod": self.pod}
        return {"rule": self.rule, **where, "evidence": self.message, "fix": self.fix, "passing": self.passing}


@dataclass(frozen=True)
class Accepted:
    """The losses and waits that the user accepts. timeout: seconds for the drain of one node."""

    empty_dir: bool = False
    unmanaged: bool = False
    timeout: float = math.inf


@dataclass(frozen=True)
class Seen:
    """The cluster as far as a drain is concerned.

    grace: seconds to wait for each node that has just gone down. now: when it was read, by the control plane's clock.
    """

    nodes: tuple[Node, ...]
    pods: tuple[Pod, ...]
    budgets: tuple[Budget, ...] = ()
    volumes: tuple[Volume, ...] = ()
    needed: tuple[Needed, ...] = ()
    grace: Mapping[str, int] = field(default_factory=dict)
    now: datetime | None = None


@dataclass(frozen=True)
class Wait:
    """A wait for nodes that have just gone down. what: continues "wait"."""

    seconds: int
    what: str


def blockers(seen: Seen, batches: Sequence[Sequence[str]], accepted: Accepted) -> list[Blocker]:
    """Return everything that would block draining these batches of nodes, one after the other."""
    found: list[Blocker] = []
    free, budgets = _free(seen), Budgets(seen.budgets)
    on_node: dict[str, list[tuple[int, Pod]]] = {}
    for number, pod in enumerate(leaving(seen.pods)):
        if not pod.finished:
            on_node.setdefault(pod.node, []).append((number, pod))
    taken = _taken(seen.pods, budgets)
    lacking = {budget.key: pod.node for pod in seen.pods if pod.node in seen.grace for budget in budgets.covering(pod)}
    for batch in batches:
        pods = [pod for __, pod in sorted(entry for name in set(batch) for entry in on_node.get(name, ()))]
        for pod in pods:
            lost = losses(pod, accepted)
            if lost and _may_finish(pod, seen.now, accepted.timeout):
                continue
            found += lost
            found += _budgets(pod, budgets.covering(pod), lacking)
        found += _together(seen.nodes, batch, budgets.guarded(pods), taken)
        found += _without_devices(batch, budgets.guarded(pod for pod in pods if pod.extended), free)
    drained = {name for batch in batches for name in batch}
    return found + [_cannot_be_spared(entry, seen.grace) for entry in seen.needed if entry.node in drained]


def wait(seen: Seen, found: Sequence[Blocker]) -> Wait | None:
    """Return the wait for nodes that may end these blockers; None if there is none, or one would remain anyway."""
    awaiting = [blocker for blocker in found if blocker.awaited]
    if not awaiting or not all(blocker.passing for blocker in found):
        return None
    names = sorted({blocker.awaited for blocker in awaiting})
    seconds = max(seen.grace[name] for name in names)
    reasons = some([blocker.message for blocker in awaiting])
    return Wait(seconds, f"up to {seconds} s until {some(names)} is Ready again or its pods are replaced: {reasons}")


def by_variety(found: Iterable[Blocker]) -> list[Blocker]:
    """Order blockers so that the first few say the most: errors first, and each rule and fix before any repeats."""
    fixes: Counter[str] = Counter()
    rules: Counter[tuple[str, int]] = Counter()

    def rank(blocker: Blocker) -> tuple[bool, int, int]:
        fixes[blocker.fix] += 1
        rules[blocker.rule, fixes[blocker.fix]] += 1
        return blocker.passing, fixes[blocker.fix], rules[blocker.rule, fixes[blocker.fix]]

    return sorted(found, key=rank)


def depends_on_other_pods(seen: Seen) -> bool:
    """Whether the pods of other nodes decide if all these pods can leave together; see _together."""
    guarded = Budgets(seen.budgets).guarded(pod for pod in seen.pods if pod.apart)
    return any(0 < budget.allowed < len(pods) for budget, pods in guarded)


def stranded(seen: Seen, removed: Collection[str]) -> list[Blocker]:
    """Return the volumes that no remaining node could mount after these nodes are removed."""
    users = {f"{pod.namespace}/{claim}": pod.key for pod in seen.pods for claim in pod.claims}
    return [
        Blocker(
            LOCAL_VOLUME,
            ERROR,
            f"{volume} exists only on {', '.join(sorted(volume.nodes))}, so its data would be unavailable after the "
            f"removal{f' and pod {users[volume.claim]} could not use it' if volume.claim in users else ''}",
            "move the data and delete the PersistentVolumeClaim, or accept the loss with "
            "-e remove_node_abandon_local_volumes=true (module option abandon_local_volumes)",
            tuple(sorted(volume.nodes)),
            pod=users.get(volume.claim, ""),
        )
        for volume in seen.volumes
        if volume.nodes.issubset(removed)
    ]


def managed(pod: Pod, budgets: Iterable[Budget]) -> str:
    """Describe the operator-managed budget that protects the pod now; empty if there is none."""
    return next(
        (
            f"PodDisruptionBudget {budget.key}, which the operator of {budget.manager(pod)} manages"
            for budget in budgets
            if budget.guards(pod) and budget.allowed < 1 and budget.manager(pod)
        ),
        "",
    )


def may_return(pod: Pod, *, removed: bool = False) -> str:
    """Say what becomes of a replacement that returns to the node; empty if the cordon keeps it away.

    removed: the Node is deleted. Its pods then go after 40 to 60 s: gcOrphaned in pkg/controller/podgc.
    """
    if not (pod.ignores_cordon and pod.owner) or pod.finished:
        return ""
    then = STAYS
    if removed:
        then = f"moves about {'seven minutes' if pod.claims else 'a minute'} after the Node is deleted"
    return f"pod {pod.key} on {pod.node} ignores the cordon, so its replacement may return to that node. It then {then}"


def came_back(name: str, pods: Sequence[str]) -> str:
    """Name the pods that are on a node after its drain."""
    return f"{name} is drained, but {', '.join(pods)} came back in spite of the cordon. Such a pod {STAYS}"


def warnings(seen: Seen, names: Iterable[str], removed: Collection[str] = ()) -> list[str]:
    """Return the interruptions and waits that draining these nodes causes, at most one for each pod."""
    drained = set(names)
    single = {pod.key for pod in sole(seen.pods)}
    pinned = {volume.claim: volume for volume in seen.volumes if len(volume.nodes) == 1}
    found, free, budgets = [], _free(seen), Budgets(seen.budgets)
    for pod in (pod for pod in leaving(seen.pods) if pod.node in drained and not pod.finished):
        about = f"pod {pod.key} on {pod.node}"
        local = [str(pinned[key]) for key in (f"{pod.namespace}/{claim}" for claim in pod.claims) if key in pinned]
        if budget := managed(pod, covering := budgets.covering(pod)):
            alone = pod.key in single and any(other.owner == pod.owner for other in covering)
            found.append(f"{about} is protected by {budget}: {NO_SWITCHOVER if alone else RELEASE}")
        elif local:
            found.append(f"{about} uses the local {', '.join(local)}: that data is not available on any other node")
        elif returning := may_return(pod, removed=pod.node in removed):
            found.append(returning)
        elif pod.extended and not _room(pod.extended, free, (pod.node,)):
            found.append(f"{about} needs {_listed(pod.extended)}, which no other node has free: it cannot move")
        elif pod.key in single:
            found.append(f"{about} is the only replica of {pod.owner}: it is down until it has started on another node")
    return found


def sole(pods: Sequence[Pod]) -> list[Pod]:
    """Return pods that are their workload's only replica. A ReplicaSet has already replaced a terminating pod."""
    owned: dict[str, list[Pod]] = {}
    for pod in leaving(pods):
        if pod.workload and not pod.finished and not (pod.deleting and pod.replaceable):
            owned.setdefault(pod.workload, []).append(pod)
    return [found[0] for _workload, found in sorted(owned.items()) if len(found) == 1]


def _blocker(rule: str, pod: Pod, message: str, fix: str, *, passing: bool = False) -> Blocker:
    return Blocker(rule, WARNING if passing else ERROR, message, fix, (pod.node,), pod=pod.key)


def _cannot_be_spared(entry: Needed, grace: Collection[str]) -> Blocker:
    message = f"pod {entry.pod} on {entry.node} {entry.reason}"
    awaited = entry.down if entry.down in grace else ""
    level = WARNING if entry.passing or awaited else ERROR
    return Blocker(NODE_DOWN, level, message, entry.fix, (entry.node,), pod=entry.pod, awaited=awaited)


def losses(pod: Pod, accepted: Accepted) -> list[Blocker]:
    """Return what evicting the pod would lose without the user's consent. No drain evicts such a pod."""
    return [] if pod.finished or pod.deleting else list(_losses(pod, accepted))


def _may_finish(pod: Pod, now: datetime | None, timeout: float) -> bool:
    """Whether the drain can expect the pod to end by itself. One that is older than the timeout may run for days."""
    if not (pod.ends_by_itself and pod.created and now):
        return False
    return (now - timestamps.moment(pod.created)).total_seconds() <= timeout


def _losses(pod: Pod, accepted: Accepted) -> Iterator[Blocker]:
    if not (pod.owner or pod.safe_to_evict or accepted.unmanaged):
        yield _blocker(
            UNMANAGED,
            pod,
            f"pod {pod.key} on {pod.node} has no controller, so it would not be recreated after its eviction",
            "delete the pod or run it in a Deployment, or accept its loss with "
            f"`kubectl -n {pod.namespace} annotate --overwrite pod {pod.name} {SAFE_TO_EVICT}=true`",
        )
    if pod.empty_dirs and not accepted.empty_dir:
        yield _blocker(
            EMPTY_DIR,
            pod,
            f"pod {pod.key} on {pod.node} would lose the data in its emptyDir {', '.join(pod.empty_dirs)}",
            f"{pod.acceptance}. Otherwise move the data to a PersistentVolume",
        )


def _budgets(pod: Pod, budgets: Sequence[Budget], lacking: Mapping[str, str]) -> Iterator[Blocker]:
    """lacking: by budget, a node that has just gone down with one of its pods."""
    covering = () if pod.ignores_budgets else budgets
    if len(covering) > 1:
        yield _blocker(
            SEVERAL_BUDGETS,
            pod,
            f"pod {pod.key} on {pod.node} matches more than one PodDisruptionBudget "
            f"({', '.join(budget.key for budget in covering)}), and the Eviction API rejects such pods",
            "change the selectors so that only one PodDisruptionBudget matches the pod",
            # An operator that replaces its budgets has both for a moment.
            passing=all(budget.owner for budget in covering),
        )
    elif covering and covering[0].guards(pod) and covering[0].allowed < 1:
        down = lacking.get(covering[0].key, "")
        for blocker in _no_disruption(pod, covering[0]):
            yield replace(blocker, awaited=down) if blocker.passing and down != pod.node else blocker


def _no_disruption(pod: Pod, budget: Budget) -> Iterator[Blocker]:
    """A budget that requires all its pods blocks for ever, unless an operator changes it after the cordon."""
    what = f"PodDisruptionBudget {budget.key} does not allow the eviction of pod {pod.key} on {pod.node}"
    if budget.desired < budget.expected:
        message = f"{what} now: {budget.healthy} pods are healthy, and it requires {budget.desired} to remain"
        fix = "repair the workload's pods that are not Ready"
        yield replace(_blocker(DEADLOCK, pod, message, fix, passing=True), used_up=budget.key)
    elif not budget.manager(pod):
        message = f"{what}: it requires {budget.desired} of {budget.expected} pods to be healthy at all times"
        yield _blocker(DEADLOCK, pod, message, "add a replica, or relax the PodDisruptionBudget during the maintenance")


def _taken(pods: Iterable[Pod], budgets: Budgets) -> dict[str, set[str]]:
    """By budget, the nodes that have one of its pods and so cannot take another."""
    found: dict[str, set[str]] = {}
    for pod in pods:
        for budget in budgets.covering(pod) if pod.apart and not pod.finished else ():
            found.setdefault(budget.key, set()).add(pod.node)
    return found


def _together(
    nodes: Iterable[Node], batch: Sequence[str], guarded: Guarded, taken: Mapping[str, set[str]]
) -> Iterator[Blocker]:
    """If no other node can run the evicted pods, a batch must not evict more of them than their budget allows."""
    others = {node.name for node in nodes if node.takes_pods}.difference(batch)
    for budget, covered in guarded:
        full = all(pod.apart for pod in covered) and others <= taken.get(budget.key, set())
        if 0 < budget.allowed < len(covered) and (full or not others) and not budget.manager(covered[0]):
            yield _blocker(
                BATCH,
                covered[0],
                f"PodDisruptionBudget {budget.key} allows {budget.allowed} disruption(s), but draining "
                f"{', '.join(batch)} evicts {len(covered)} of its pods, and no other node can run them",
                "drain fewer nodes at a time, or add a worker",
            )


def _free(seen: Seen) -> dict[str, Counter[str]]:
    """Unused extended resources by node. Nodes with taints count: pods that need devices usually tolerate them."""
    usable = (node for node in seen.nodes if node.ready and (not node.unschedulable or node.cordoned_by))
    free = {node.name: Counter(node.extended) for node in usable if node.extended}
    for pod in seen.pods:
        if pod.node in free and not (pod.finished or pod.deleting):
            free[pod.node].subtract(pod.extended)
    return {name: +left for name, left in free.items() if +left}


def _room(needs: Mapping[str, int], free: Mapping[str, Counter[str]], away: Collection[str]) -> int:
    """For how many such pods the other nodes have extended resources. One pod cannot use those of two nodes."""
    others = (left for node, left in free.items() if node not in away)
    return sum(min(left[name] // count for name, count in needs.items()) for left in others)


def _listed(needs: Mapping[str, int]) -> str:
    return " and ".join(f"{count} {name}" for name, count in sorted(needs.items()))


def _without_devices(batch: Sequence[str], guarded: Guarded, free: Mapping[str, Counter[str]]) -> Iterator[Blocker]:
    """Replacements that find no device stay Pending, and use up their budget. Other pods may release devices."""
    for budget, covered in guarded:
        alike = [pod for pod in covered if pod.extended == covered[0].extended]
        if budget.manager(alike[0]):
            continue
        room = _room(alike[0].extended, free, batch)
        if 0 < budget.allowed < len(alike) - room:
            yield _blocker(
                EXTENDED,
                alike[0],
                f"PodDisruptionBudget {budget.key} allows {budget.allowed} disruption(s), but draining "
                f"{', '.join(batch)} evicts {len(alike)} of its pods that each need {_listed(alike[0].extended)}, and "
                f"other nodes have room for {room}",
                "free these resources on another node, drain fewer nodes at a time, or relax the PodDisruptionBudget",
                passing=True,
            )
