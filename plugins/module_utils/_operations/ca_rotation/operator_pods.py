# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evicts the pods of operators that have read only the old CAs.

No rolling restart reaches these pods, but operators expect drains. So the pods are evicted, one of each owner at a
time. If only protected pods are left, such as a database's primary, their node is cordoned until they are released.
"""

from __future__ import annotations

import operator
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._core.finding import some
from ..._core.plan import Step
from ..._kube.api import ApiClient, object_path
from ..._kube.drain import act, model, read
from ..._kube.workload import APPS, on_delete
from . import publish
from .publish import Item, Owner

REASON = "rotate_ca"
# A budget's status lags, and a webhook may just have restarted.
RETRY_SECONDS, POLL_SECONDS = 15.0, 3.0
# How long an owner must have the same pods to count as scaled down.
STEADY_SECONDS = 60.0
SCALABLE = {"ReplicaSet": "replicasets", "StatefulSet": "statefulsets"}
RESUME = "then run rotate_ca again to resume"


@dataclass(frozen=True)
class Member:
    """A pod of an operator. old: it started before its namespace had the new CA."""

    owner: Owner
    pod: model.Pod
    old: bool

    @property
    def serves(self) -> bool:
        return self.pod.ready and not self.pod.deleting


def members(
    pods: Iterable[Item], replica_sets: Iterable[Item], stateful_sets: Iterable[Item], published: Mapping[str, str]
) -> list[Member]:
    """Return the long-running pods of custom resources, and of their StatefulSets with the strategy OnDelete (pure).

    Pods that run once, such as the steps of a pipeline, have another restart policy.
    """
    above = publish.by_name(replica_sets)
    owned = (
        stateful_set["metadata"]
        for stateful_set in stateful_sets
        if on_delete(stateful_set) and stateful_set["metadata"].get("ownerReferences")
    )
    held = {Owner("StatefulSet", metadata["namespace"], metadata["name"]) for metadata in owned}
    found = []
    for pod in pods:
        owner = publish.owner_of(pod, above)
        operated = owner in held or owner.kind not in (*model.BUILT_IN, "Pod", "Node")
        if operated and pod["spec"].get("restartPolicy") == "Always":
            old = pod["status"].get("phase") == "Running" and publish.has_old_cas(pod, published)
            found.append(Member(owner, model.pod(pod), old))
    return found


@dataclass(frozen=True)
class Restart:
    """published: when each namespace in scope got the new CA. timeout: seconds for each wait."""

    client: ApiClient
    published: Mapping[str, str]
    timeout: float
    at_once: int

    def observe(self, namespaces: Collection[str] = ("",)) -> list[Member]:
        """Read the members in these namespaces, by default in all."""

        def items(resource: str, group: str) -> Iterable[Item]:
            return (item for name in namespaces for item in self.client.each(object_path(resource, "", name, group)))

        if not self.published:
            return []
        found = members(items("pods", ""), items("replicasets", APPS), items("statefulsets", APPS), self.published)
        return [member for member in found if member.pod.namespace in self.published]

    def run(self, guard: Callable[[], None]) -> None:
        """Evict each old pod once. On a node whose clock is late, its replacement looks old too.

        guard: raises if no further pod must be evicted.
        """
        for node in map(model.node, self.client.items(object_path("nodes", ""))):
            if node.cordoned_by == REASON:
                act.uncordon(self.client, node.name)
        found = self.observe()
        first = {member.pod.uid for member in found}
        while _due(found, first):
            guard()
            owners = clock.watch(partial(self._evict, first), bool, min(self.timeout, RETRY_SECONDS), POLL_SECONDS)
            if not owners:
                found = self.observe()
                if _held(found, first):
                    found = clock.watch(self.observe, lambda now: not _held(now, first), self.timeout, POLL_SECONDS)
                    if not _held(found, first):
                        continue
                due = _due(found, first)
                owners = self._release(due, found) if due else set()
            self._await_replacements([member for member in found if member.owner in owners])
            found = self.observe()

    def _evict(self, uids: Collection[str]) -> set[Owner]:
        """Evict one of these pods for each owner, if its budget allows that. Return these owners."""
        found = self.observe()
        due = _due(found, uids)
        owners = {member.owner for member in due if member.pod.deleting}
        for member in (candidate for candidate in due if not obstacle(candidate, found)):
            if member.owner not in owners and len(owners) < self.at_once and not act.evict(self.client, member.pod):
                owners.add(member.owner)
        return owners

    def _release(self, due: Sequence[Member], found: Sequence[Member]) -> set[Owner]:
        """Cordon the node of a protected pod, so that its operator moves that role to another pod."""
        reasons = {member.pod.uid: obstacle(member, found) or _alone(member, found) for member in due}
        replicated = [member for member in due if not reasons[member.pod.uid]]
        if not replicated:
            raise _protected(due, "; ".join(dict.fromkeys(reasons.values())))
        member = replicated[0]
        ours = not read.node(self.client, member.pod.node).unschedulable
        if ours:
            act.cordon(self.client, member.pod.node, REASON)
        try:
            rejection = clock.watch(lambda: self._evict_if_old(member), operator.not_, self.timeout)
        finally:
            if ours:
                act.uncordon(self.client, member.pod.node)
        if rejection:
            raise _protected([member], f"{rejection}; {member.pod.node} was cordoned for {self.timeout:g} s")
        return {member.owner}

    def _evict_if_old(self, member: Member) -> str:
        """A switchover may restart the pod's container instead."""
        same = [
            other for other in self.observe([member.pod.namespace]) if other.pod.uid == member.pod.uid and other.old
        ]
        return act.evict(self.client, member.pod) if same else ""

    def _await_replacements(self, before: Sequence[Member]) -> None:
        namespaces = {member.pod.namespace for member in before}
        owners = {str(member.owner): member.owner for member in before}
        since: dict[tuple[Owner, frozenset[str]], float] = {}

        def has_shrunk(owner: Owner, found: Sequence[Member]) -> bool:
            had, has = ([member for member in group if member.owner == owner] for group in (before, found))
            if not has and self.client.get(object_path("namespaces", owner.namespace)) is None:
                return True
            if not all(member.serves for member in has):
                return False
            began = since.setdefault((owner, frozenset(member.pod.uid for member in has)), clock.monotonic())
            return clock.monotonic() - began >= STEADY_SECONDS and self._wants_fewer(had, has)

        def waiting() -> list[str]:
            found = self.observe(namespaces)
            return [name for name in short_of_pods(before, found) if not has_shrunk(owners[name], found)]

        if left := clock.watch(waiting, operator.not_, self.timeout):
            raise KubeopsError(
                f"evicted pods were not replaced for {some(left, 10)}",
                seen=f"waited {self.timeout:g} s",
                fix=f"find out why in the operator's log; {RESUME}",
            )

    def _wants_fewer(self, had: Sequence[Member], has: Sequence[Member]) -> bool:
        """Whether an owner was scaled down or deleted. One that cannot create pods must not lose the others too."""
        controllers = {member.pod.owner.partition("/")[::2] for member in (*had, *has)}
        if all(kind in SCALABLE for kind, __ in controllers):
            paths = (object_path(SCALABLE[kind], name, had[0].pod.namespace, APPS) for kind, name in controllers)
            return sum(int(item["spec"]["replicas"]) for item in map(self.client.get, paths) if item) <= len(has)
        replaced = {member.pod.uid for member in has} - {member.pod.uid for member in had}
        return bool(replaced) or (not has and len(had) > 1)


def _due(found: Sequence[Member], uids: Collection[str]) -> list[Member]:
    return [member for member in found if member.old and member.pod.uid in uids]


def _held(found: Sequence[Member], uids: Collection[str]) -> bool:
    """Whether all these pods only wait for other pods of their owners to become ready."""
    due = _due(found, uids)
    return bool(due) and all(obstacle(member, found) and not member.pod.empty_dirs for member in due)


def steps(found: Iterable[Member]) -> list[Step]:
    """One step for each old pod."""
    return [Step("evict", member.pod.key, "it read the CAs when it started") for member in found if member.old]


def short_of_pods(before: Sequence[Member], now: Sequence[Member]) -> list[str]:
    """Return the owners that have a terminating pod, or fewer ready pods than before (pure)."""

    def ready(found: Sequence[Member], owner: Owner) -> int:
        return sum(member.serves for member in found if member.owner == owner)

    terminating = {member.owner for member in now if member.pod.deleting}
    owners = sorted({member.owner for member in before})
    return [str(owner) for owner in owners if owner in terminating or ready(now, owner) < ready(before, owner)]


def obstacle(member: Member, found: Sequence[Member]) -> str:
    """Why an eviction could cost data or a quorum, which only a budget would prevent; empty if it cannot (pure)."""
    others = [other for other in found if other.owner == member.owner and other.pod.uid != member.pod.uid]
    if member.pod.empty_dirs:
        return f"{member.owner} has data in emptyDir volumes"
    if member.serves and not all(other.serves for other in others):
        return f"another pod of {member.owner} is not ready"
    return ""


def _alone(member: Member, found: Sequence[Member]) -> str:
    elsewhere = any(
        other.owner == member.owner and other.serves and other.pod.node != member.pod.node for other in found
    )
    return "" if elsewhere else f"the eviction was rejected, and {member.owner} has no ready pod on another node"


def _protected(due: Sequence[Member], why: str) -> KubeopsError:
    commands = "; ".join(f"kubectl -n {member.pod.namespace} delete pod {member.pod.name}" for member in due[:10])
    return KubeopsError(
        f"these pods trust only the old CAs, and cannot be evicted: {some([member.pod.key for member in due], 10)}",
        seen=f"{why}. The old CAs still sign",
        fix=f"repair that, or restart them when you can accept the consequences ({commands}); {RESUME}",
        details={"changed": True},
    )
