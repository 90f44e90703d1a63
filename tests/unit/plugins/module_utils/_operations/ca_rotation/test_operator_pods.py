# SPDX-License-Identifier: GPL-3.0-or-later
"""Which pods are evicted in a rotation, and when their node is cordoned."""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import nullcontext
from dataclasses import dataclass, field
from typing import Any, cast

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import ApiClient
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.drain.model import CORDONED_BY
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.ca_rotation import operator_pods

BEFORE, AFTER = "2026-11-21T11:00:00Z", "2026-11-21T13:00:00Z"
PUBLISHED = {"shop": "2026-11-21T12:00:00Z"}


def metadata(name: str, owner: str = "") -> dict[str, Any]:
    kind, __, owner_name = owner.partition("/")
    owned = [{"kind": kind, "name": owner_name, "controller": True}] if owner else []
    return {"namespace": "shop", "name": name, "uid": name, "ownerReferences": owned}


def pod(owner: str, name: str = "p", began: str = BEFORE, **spec: object) -> dict[str, Any]:
    status = {"phase": "Running", "startTime": began, "conditions": [{"type": "Ready", "status": "True"}]}
    return {"metadata": metadata(name, owner), "spec": {"restartPolicy": "Always", **spec}, "status": status}


def stateful_set(name: str, strategy: str, owner: str = "") -> dict[str, Any]:
    return {"metadata": metadata(name, owner), "spec": {"updateStrategy": {"type": strategy}}}


REPLICA_SETS = [{"metadata": metadata("web", "Deployment/web")}, {"metadata": metadata("argo", "Rollout/web")}]
STATEFUL_SETS = [
    stateful_set("search", "OnDelete", "Elasticsearch/search"),
    stateful_set("manual", "OnDelete"),
    stateful_set("rolling", "RollingUpdate", "Prometheus/main"),
]


@pytest.mark.parametrize(
    ("one", "evicted"),
    [
        (pod("Cluster/db"), True),
        (pod("ReplicaSet/argo"), True),
        (pod("StatefulSet/search"), True),
        (pod("Cluster/db", began=AFTER), False),
        (pod("Cluster/db", automountServiceAccountToken=False), False),
        (pod("TaskRun/build", restartPolicy="Never"), False),
        *((pod(owner), False) for owner in ("", "Node/cp1", "Job/import", "DaemonSet/agent", "ReplicaSet/web")),
        *((pod(f"StatefulSet/{name}"), False) for name in ("manual", "rolling")),
    ],
)
def test_only_old_long_running_pods_of_operators_are_evicted(one: dict[str, Any], evicted: bool) -> None:
    assert bool(operator_pods.steps(operator_pods.members([one], REPLICA_SETS, STATEFUL_SETS, PUBLISHED))) is evicted


@dataclass
class Database:
    """An API with one pod for each node. The first is protected until its node is cordoned."""

    nodes: tuple[str, ...]
    releases: bool = True
    cordons: dict[str, str] = field(default_factory=dict)
    events: list[str] = field(default_factory=list)
    replaced_at: str = AFTER

    def __post_init__(self) -> None:
        self.pods = {node: pod("Cluster/db", f"db-{node}", nodeName=node) for node in self.nodes}

    def items(self, path: str) -> list[dict[str, Any]]:
        found = {"pods": self.pods.values(), "nodes": map(self.get, self.nodes)}
        return list(found.get(path.rpartition("/")[2], ()))

    each = items

    def get(self, path: str) -> dict[str, Any]:
        name = path.rpartition("/")[2]
        fields = {"f:metadata": {"f:annotations": {f"f:{CORDONED_BY}": {}}}, "f:spec": {"f:unschedulable": {}}}
        annotations = {CORDONED_BY: self.cordons.get(name, "")}
        return {
            "metadata": {"name": name, "annotations": annotations, "managedFields": [{"fieldsV1": fields}]},
            "spec": {"unschedulable": name in self.cordons},
        }

    def patch(self, path: str, body: dict[str, Any], _kind: str) -> dict[str, Any]:
        name, reason = path.rpartition("/")[2], body["metadata"]["annotations"][CORDONED_BY]
        self.events.append(f"{'cordon' if reason else 'uncordon'} {name}")
        self.cordons = {node: why for node, why in {**self.cordons, name: reason}.items() if why is not None}
        return body

    def evict(self, name: str, *_others: object) -> None:
        node = name.removeprefix("db-")
        if node == self.nodes[0] and not (self.releases and node in self.cordons):
            raise KubeopsError("rejected", seen="it would violate the pod's disruption budget")
        self.events.append(f"evict {name}")
        self.pods[node] = pod("Cluster/db", f"new-{node}", self.replaced_at, nodeName=node)

    def restart(self, guard: Callable[[], None] = lambda: None) -> list[str]:
        operator_pods.Restart(cast(ApiClient, self), PUBLISHED, timeout=0, at_once=10).run(guard)
        return self.events


@pytest.mark.parametrize("replaced_at", [AFTER, BEFORE], ids=["right clock", "late clock"])
def test_replicas_come_first_and_the_primary_after_a_cordon(replaced_at: str) -> None:
    events = Database(("w1", "w2", "w3"), replaced_at=replaced_at).restart()
    assert events == ["evict db-w2", "evict db-w3", "cordon w1", "evict db-w1", "uncordon w1"]


def test_a_spent_error_budget_ends_the_evictions() -> None:
    database = Database(("w1", "w2", "w3"))

    def guard() -> None:
        if database.events:
            raise KubeopsError("spent")

    with pytest.raises(KubeopsError, match="spent"):
        database.restart(guard)
    assert database.events == ["evict db-w2"]


def test_only_the_cordon_of_an_interrupted_rotation_is_removed() -> None:
    events = Database(("w1", "w2"), cordons={"w1": "", "w2": operator_pods.REASON}).restart()
    assert events == ["uncordon w2", "evict db-w1", "evict db-w2"]


@pytest.mark.parametrize("nodes", [("w1",), ("w1", "w2")], ids=["no replica", "never released"])
def test_a_protected_pod_stops_the_run_without_a_cordon(nodes: tuple[str, ...]) -> None:
    database = Database(nodes, releases=False)
    with pytest.raises(KubeopsError, match="kubectl -n shop delete pod db-w1"):
        database.restart()
    assert not database.cordons


@pytest.mark.parametrize(
    ("change", "waits"),
    [
        ({}, False),
        ({"status": {}}, True),
        ({"metadata": {**metadata("b", "Cluster/db"), "deletionTimestamp": AFTER}}, True),
    ],
)
def test_the_next_eviction_waits_for_the_replacement(change: dict[str, Any], waits: bool) -> None:
    pods = [pod("Cluster/db", "a"), pod("Cluster/db", "b")]
    before, now = (operator_pods.members(one, (), (), PUBLISHED) for one in (pods, [pods[0], {**pods[1], **change}]))
    assert operator_pods.short_of_pods(before, now) == (["shop/db (Cluster)"] if waits else [])


SCRATCH = [{"name": "data", "emptyDir": {}}]


@pytest.mark.parametrize(
    ("one", "others", "why"),
    [
        (pod("Cluster/db"), [], ""),
        (pod("Cluster/db", volumes=SCRATCH), [], "emptyDir"),
        (pod("Cluster/db", volumes=SCRATCH), [pod("Cluster/other", "b")], "emptyDir"),
        (pod("Cluster/db", volumes=SCRATCH), [pod("Cluster/db", "b")], "emptyDir"),
        (pod("Cluster/db"), [{**pod("Cluster/db", "b"), "status": {}}], "not ready"),
        ({**pod("Cluster/db"), "status": {}}, [pod("Cluster/db", "b")], ""),
    ],
)
def test_no_eviction_costs_data_or_a_second_replica(one: dict[str, Any], others: list[Any], why: str) -> None:
    found = operator_pods.members([one, *others], (), (), PUBLISHED)
    obstacle = operator_pods.obstacle(found[0], found)
    assert why in obstacle and bool(obstacle) is bool(why)


class Application:
    """Three pods of one owner. Time passes only in sleep, and a pod named late is ready after 100 s."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, owner: str) -> None:
        self.owner, self.now, self.replicas, self.namespace_exists = owner, 0.0, 3, True
        self.pods = {name: pod(owner, name) for name in "abc"}
        self.evicted: list[str] = []
        self.react: Callable[[str], None] = self.replace
        monkeypatch.setattr(time, "monotonic", lambda: self.now)
        monkeypatch.setattr(time, "sleep", self.sleep)

    def sleep(self, seconds: float) -> None:
        self.now += seconds
        if "late" in self.pods and self.now >= 100:
            self.pods["late"] = pod(self.owner, "late", AFTER)

    def replace(self, name: str) -> None:
        self.pods[f"new-{name}"] = pod(self.owner, f"new-{name}", AFTER)

    def items(self, path: str) -> list[Any]:
        return {"pods": [*self.pods.values()], "replicasets": REPLICA_SETS}.get(path.rpartition("/")[2], [])

    each = items

    def get(self, _path: str) -> dict[str, Any] | None:
        return {"spec": {"replicas": self.replicas}} if self.namespace_exists else None

    def evict(self, name: str, *_others: object) -> None:
        self.evicted.append(name)
        del self.pods[name]
        self.react(name)

    def restart(self) -> None:
        operator_pods.Restart(cast(ApiClient, self), PUBLISHED, timeout=900, at_once=10).run(lambda: None)


@pytest.mark.parametrize("owner", ["ReplicaSet/argo", "Cluster/db"])
@pytest.mark.parametrize(
    ("event", "evicted"), [("scaled down", "ab"), ("deleted", "a"), ("namespace deleted", "a"), ("no new pods", "a")]
)
def test_only_an_owner_that_wants_fewer_pods_may_have_fewer(
    monkeypatch: pytest.MonkeyPatch, owner: str, event: str, evicted: str
) -> None:
    application = Application(monkeypatch, owner)

    def react(name: str) -> None:
        if event == "scaled down":
            application.replace(name)
            application.pods.pop("c", None)
            application.replicas = 2
        elif event != "no new pods":
            application.pods, application.replicas, application.namespace_exists = {}, 0, event == "deleted"

    application.react = react
    with pytest.raises(KubeopsError, match="not replaced") if event == "no new pods" else nullcontext():
        application.restart()
    assert application.evicted == list(evicted)
    assert (application.now == 0) is (event == "namespace deleted")


@pytest.mark.parametrize("name", ["late", "never"])
def test_a_starting_pod_gets_the_whole_timeout(monkeypatch: pytest.MonkeyPatch, name: str) -> None:
    application = Application(monkeypatch, "Cluster/db")
    application.pods[name] = {**pod("Cluster/db", name), "status": {}}
    with pytest.raises(KubeopsError, match="cannot be evicted") if name == "never" else nullcontext():
        application.restart()
    assert application.evicted == (list("abc") if name == "late" else [])
