# SPDX-License-Identifier: GPL-3.0-or-later
"""Evictions of workloads with several pods, beside a controller that makes new pods as Kubernetes would."""

from __future__ import annotations

from contextlib import nullcontext
from dataclasses import dataclass, field
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.mappings import merge
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.drain import act, model, predict, read

START_SECONDS, END_SECONDS = 5.0, 2.0
W1 = model.Node("w1")


@dataclass
class Simulated:
    """An API server with one ReplicaSet, and time.

    where: nodes of its pods. place: the node for new ones, empty where there is none.
    """

    where: tuple[str, ...]
    place: str
    nodes: tuple[str, ...] = ("w1", "w2", "w3")
    now: float = 0.0
    evicted_at: list[float] = field(default_factory=list)
    least: int = 99
    refuses_until: float = 0.0
    pods: dict[str, dict[str, Any]] = field(default_factory=dict)

    def __post_init__(self) -> None:
        for number, node in enumerate(self.where):
            self.pods[f"web-{number}"] = {"node": node, "ready_at": 0.0, "gone_at": None}

    def each(self, path: str, _fields: object = (), page: int = 0) -> list[dict[str, Any]]:
        return list(self.get(path).get("items", ()))

    items = each

    def persistently(self, *_request: object) -> Any:
        return SimpleNamespace(headers={})

    def get(self, path: str) -> dict[str, Any]:
        if path == "/api/v1/nodes":
            return {"items": [node(name) for name in self.nodes]}
        if path.startswith("/api/v1/nodes/"):
            return node(path.rpartition("/")[2])
        if path.endswith("/poddisruptionbudgets"):
            return {}
        chosen = path.partition("spec.nodeName%3D")[2]
        return {"items": [self._item(name) for name, pod in self.pods.items() if chosen in ("", pod["node"])]}

    def evict(self, name: str, _namespace: str, _uid: str, _options: object) -> None:
        if self.now < self.refuses_until:
            raise KubeopsError("refused", seen="HTTP 403: namespace shop is being terminated", details={"status": 403})
        self.pods[name]["gone_at"] = self.now + END_SECONDS
        self.evicted_at.append(self.now)
        new = {"node": self.place, "ready_at": self.now + START_SECONDS if self.place else 1e9, "gone_at": None}
        self.pods[f"web-{len(self.evicted_at) + 10}"] = new
        self._look()

    def sleep(self, seconds: float) -> None:
        self.now += seconds
        for name in [name for name, pod in self.pods.items() if pod["gone_at"] and pod["gone_at"] <= self.now]:
            del self.pods[name]
        self._look()

    def _look(self) -> None:
        self.least = min(self.least, sum(self._ready(pod) for pod in self.pods.values()))

    def _ready(self, pod: dict[str, Any]) -> bool:
        return pod["ready_at"] <= self.now and pod["gone_at"] is None

    def _item(self, name: str) -> dict[str, Any]:
        pod = self.pods[name]
        owner = {"kind": "ReplicaSet", "name": "web", "controller": True}
        metadata: dict[str, Any] = {"namespace": "shop", "name": name, "uid": name, "ownerReferences": [owner]}
        metadata |= {"deletionTimestamp": "now"} if pod["gone_at"] else {}
        condition = {"type": "Ready", "status": str(self._ready(pod))}
        return {"metadata": metadata, "spec": {"nodeName": pod["node"]}, "status": {"conditions": [condition]}}


def node(name: str) -> dict[str, Any]:
    ready = "Unknown" if name == "dead" else "True"
    return {"metadata": {"name": name}, "status": {"conditions": [{"type": "Ready", "status": ready}]}}


def simulate(monkeypatch: pytest.MonkeyPatch, seen: Simulated) -> None:
    monkeypatch.setattr(act.clock.time, "sleep", seen.sleep)
    monkeypatch.setattr(act.clock, "monotonic", lambda: seen.now)


@pytest.mark.parametrize(
    ("seen", "beside", "least", "evicted_at"),
    [
        pytest.param(Simulated(("w1", "w1"), "w2"), (), 1, [0.0, 5.0], id="both here"),
        pytest.param(Simulated(("w1", "w1", "w1"), "w2"), (), 1, [0.0, 0.0, 5.0], id="three here"),
        pytest.param(Simulated(("w1", "w2"), "w2"), (), 1, [0.0], id="another elsewhere"),
        pytest.param(Simulated(("w1", "w2"), "w3"), ("w2",), 1, [50.0], id="the last of two nodes that are drained"),
        pytest.param(Simulated(("w1",), "w2"), (), 0, [0.0], id="the only one"),
        pytest.param(Simulated(("w1", "w1"), ""), (), 0, [0.0, 50.0], id="no place for the next"),
        pytest.param(Simulated(("w1", "w1"), "", nodes=("w1",)), (), 0, [0.0, 0.0], id="no other node"),
    ],
)
def test_the_last_replica_goes_last(
    monkeypatch: pytest.MonkeyPatch, seen: Simulated, beside: tuple[str, ...], least: int, evicted_at: list[float]
) -> None:
    simulate(monkeypatch, seen)
    here = [f"shop/web-{number}" for number, node in enumerate(seen.where) if node == "w1"]
    api: Any = seen
    assert sorted(act.evict_all(api, W1, act.Limits(timeout=100.0), beside).evicted) == here
    assert (seen.evicted_at, seen.least) == (evicted_at, least)


@dataclass
class Sized(Simulated):
    """Its ReplicaSet can be read."""

    replicas: int = 1
    of_deployment: str = ""

    def get(self, path: str) -> dict[str, Any]:
        annotations = {"deployment.kubernetes.io/desired-replicas": self.of_deployment}
        found = {"metadata": {"annotations": annotations}, "spec": {"replicas": self.replicas}}
        return found if path.endswith("/replicasets/web") else super().get(path)


@pytest.mark.parametrize(
    ("replicas", "desired", "evicted_at"), [(1, "", 0.0), (1, "1", 0.0), (2, "", 50.0), (1, "2", 50.0)]
)
def test_a_pod_on_a_dead_node_does_not_delay_a_single_replica(
    monkeypatch: pytest.MonkeyPatch, replicas: int, desired: str, evicted_at: float
) -> None:
    seen = Sized(("w1",), "w2", replicas=replicas, of_deployment=desired)
    seen.pods["web-old"] = {"node": "w3", "ready_at": 0.0, "gone_at": 1e9}
    simulate(monkeypatch, seen)
    api: Any = seen
    assert act.evict_all(api, W1, act.Limits(timeout=100.0)).evicted == ["shop/web-0"]
    assert seen.evicted_at == [evicted_at]


NEVER = 1e9
STRANDED = {"node": "dead", "ready_at": NEVER, "gone_at": None}
TERMINATING = {**STRANDED, "gone_at": NEVER}
PENDING = {**STRANDED, "node": ""}


@pytest.mark.parametrize(
    ("where", "others", "nodes", "evicted_at", "stays"),
    [
        pytest.param(("w1",), [STRANDED], ("w1", "w2"), [], True, id="not replaced yet"),
        pytest.param(("w1",), [TERMINATING, PENDING], ("w1", "w2"), [], True, id="no place for the replacement"),
        pytest.param(("w1",), [TERMINATING], ("w1", "w2"), [], True, id="no replacement can be created"),
        pytest.param(("w1",), [TERMINATING, PENDING], ("w1",), [], True, id="no other node"),
        pytest.param(("w1", "w1"), [STRANDED], ("w1",), [0.0], True, id="two of three here"),
        pytest.param(("w1",), [TERMINATING, {**PENDING, "node": "w2", "ready_at": 70.0}], ("w1", "w2"), [70.0], False),
        pytest.param(("w1", "w1"), [TERMINATING], ("w1", "w2"), [0.0, 50.0], False, id="replaced long ago"),
        pytest.param(("w1",), [{**STRANDED, "node": "w2"}], ("w1", "w2"), [50.0], False, id="its node is Ready"),
    ],
)
def test_the_last_replica_stays_if_a_node_that_is_down_has_another(
    monkeypatch, where, others, nodes, evicted_at, stays
):
    live = sum(pod["gone_at"] is None for pod in others)
    seen = Sized(where, "", (*nodes, "dead"), replicas=max(2, len(where) + live))
    seen.pods.update({f"web-other-{number}": dict(pod) for number, pod in enumerate(others)})
    simulate(monkeypatch, seen)
    failure = "last ready replica of ReplicaSet/web: pod web-other-0 is on dead, which is down.*repair dead"
    with pytest.raises(KubeopsError, match=failure) if stays else nullcontext():
        act.evict_all(seen, W1, act.Limits(timeout=100.0))
    assert seen.evicted_at == evicted_at


@dataclass
class WithVolumes(Simulated):
    """A StatefulSet of two. The volume of its pod that has no node is on volume_node."""

    volume_node: str = "dead"

    def get(self, path: str) -> dict[str, Any]:
        metadata = {"namespace": "shop", "name": "web"}
        terms = [{"matchExpressions": [{"key": model.HOSTNAME, "operator": "In", "values": [self.volume_node]}]}]
        specs = {
            "statefulsets/web": {"replicas": 2, "selector": {}},
            "persistentvolumeclaims/web": {"volumeName": "web"},
            "persistentvolumes/web": {"claimRef": metadata, "nodeAffinity": {"required": {"nodeSelectorTerms": terms}}},
        }
        spec = specs.get("/".join(path.split("/")[-2:]))
        return {"metadata": metadata, "spec": spec} if spec else super().get(path)

    def _item(self, name: str) -> dict[str, Any]:
        owners = [{"kind": "StatefulSet", "name": "web", "controller": True}]
        volumes = [] if self.pods[name]["node"] else [{"persistentVolumeClaim": {"claimName": "web"}}]
        return merge(super()._item(name), {"metadata": {"ownerReferences": owners}, "spec": {"volumes": volumes}})


@pytest.mark.parametrize(
    ("other", "volume_node", "drainable"), [(TERMINATING, "", False), (PENDING, "dead", False), (PENDING, "w2", True)]
)
def test_a_stateful_set_is_judged_before_the_cordon(other, volume_node, drainable):
    seen = WithVolumes(("w1",), "w2", ("w1", "w2", "dead"), volume_node=volume_node)
    seen.pods["web-1"] = other
    assert read.surely_drainable(seen, ["w1"], predict.Accepted()) is drainable


def test_an_eviction_that_is_refused_is_asked_for_again(monkeypatch: pytest.MonkeyPatch) -> None:
    seen = Simulated(("w1",), "w2", refuses_until=30.0)
    simulate(monkeypatch, seen)
    api: Any = seen
    assert act.evict_all(api, W1, act.Limits(timeout=100.0)).evicted == ["shop/web-0"]
    assert seen.evicted_at == [30.0]


def test_a_failed_drain_reports_the_rejected_evictions(monkeypatch: pytest.MonkeyPatch) -> None:
    seen = Simulated(("w1",), "w2", refuses_until=1e9)
    simulate(monkeypatch, seen)
    api: Any = seen
    with pytest.raises(KubeopsError, match="shop/web-0: HTTP 403: namespace shop is being terminated"):
        act.evict_all(api, W1, act.Limits(timeout=100.0))
    assert 100 <= seen.now < 110


@dataclass
class WithDatabase(Simulated):
    """Its pods may be an operator. The primary of a database is on old_node, and from switched_at on w2."""

    account: str = "operator"
    budget_owner: str = "Cluster"
    old_node: str = "w3"
    switched_at: float = 10.0

    def get(self, path: str) -> dict[str, Any]:
        metadata = {"namespace": "db", "name": "db", "labels": {"role": "primary"}}
        if path.endswith("/poddisruptionbudgets"):
            owned = {**metadata, "ownerReferences": [{"kind": self.budget_owner, "name": "db"}]}
            spec = {"selector": {"matchLabels": metadata["labels"]}}
            return {"items": [{"metadata": owned, "spec": spec, "status": {"desiredHealthy": 1}}]}
        where = "w2" if self.now >= self.switched_at else self.old_node
        if "/db/" in path or path.endswith(f"%3D{where}"):
            return {"items": [{**node(""), "metadata": metadata, "spec": {"nodeName": where}}]}
        return super().get(path)

    def _item(self, name: str) -> dict[str, Any]:
        found = super()._item(name)
        return {**found, "spec": {**found["spec"], "serviceAccountName": self.account}}


@pytest.mark.parametrize(
    ("settings", "evicted_at"),
    [
        ({}, 10.0),
        ({"switched_at": 1e9}, 25.0),
        ({"old_node": "w2"}, 0.0),
        ({"account": "default"}, 0.0),
        ({"budget_owner": "Deployment"}, 0.0),
    ],
)
def test_an_operator_stays_during_a_switchover_in_its_batch(monkeypatch, settings, evicted_at):
    seen = WithDatabase(("w1",), "w2", **settings)
    simulate(monkeypatch, seen)
    act.evict_all(seen, W1, act.Limits(timeout=100.0), ["w3"])
    assert seen.evicted_at == [evicted_at]


TOLERATES = {"spec": {"tolerations": [{"operator": "Exists", "effect": "NoSchedule"}]}}
PINNED = {"metadata": {"managedFields": [{"fieldsV1": {"f:spec": {"f:nodeName": {}}}}]}}


@dataclass
class Returning(Simulated):
    """Its pods have these fields too. Replacements were created at 10:00:01, the others an hour earlier."""

    fields: dict[str, Any] = field(default_factory=dict)

    def _item(self, name: str) -> dict[str, Any]:
        created = "2027-01-04T10:00:01Z" if self.pods[name]["ready_at"] else "2027-01-04T09:00:00Z"
        return merge(merge(super()._item(name), self.fields), {"metadata": {"creationTimestamp": created}})


@pytest.mark.parametrize(
    ("where", "fields", "evicted_at", "returned"),
    [
        pytest.param(("w1",), TOLERATES, [0.0], ["shop/web-11"], id="tolerates every taint"),
        pytest.param(("w1",), PINNED, [0.0], ["shop/web-11"], id="nodeName in the template"),
        pytest.param(("w1", "w1"), TOLERATES, [0.0, 5.0], ["shop/web-11", "shop/web-12"], id="two replicas"),
        pytest.param(("w1",), {}, [0.0, 1.0], ["shop/web-12"], id="a scheduler that ignores cordons"),
    ],
)
def test_replacements_that_come_back_are_named_and_left(monkeypatch, where, fields, evicted_at, returned):
    seen = Returning(where, "w1", fields=fields)
    simulate(monkeypatch, seen)
    assert act.evict_all(seen, W1, act.Limits(timeout=100.0)).returned == returned
    assert seen.evicted_at == evicted_at
    assert seen.least >= len(where) - 1


class Stateful(Returning):
    """A StatefulSet: the replacement has the same name, and is created a second after the old pod is gone."""

    def evict(self, _name: str, namespace: str, uid: str, options: object) -> None:
        super().evict(uid, namespace, uid, options)

    def get(self, path: str) -> dict[str, Any]:
        found = super().get(path)
        if "pods" not in path:
            return found
        hidden = self.evicted_at and self.now <= self.evicted_at[-1] + END_SECONDS
        same = {"name": "db-0", "ownerReferences": [{"kind": "StatefulSet", "name": "db", "controller": True}]}
        items = [one for one in found["items"] if not hidden or "deletionTimestamp" in one["metadata"]]
        return {"items": [merge(one, {"metadata": same}) for one in items]}


def test_a_pod_that_returns_with_the_same_name_is_another_pod(monkeypatch):
    seen = Stateful(("w1",), "w1", fields=TOLERATES)
    simulate(monkeypatch, seen)
    assert act.evict_all(seen, W1, act.Limits(timeout=100.0)) == act.Drained(["shop/db-0"], ["shop/db-0"])
    assert seen.evicted_at == [0.0]


class Late(Simulated):
    """The scheduler binds one more pod to w1 just after the cordon."""

    def sleep(self, seconds: float) -> None:
        if not self.now:
            self.pods["web-late"] = {"node": "w1", "ready_at": 1e9, "gone_at": None}
        super().sleep(seconds)


def test_a_pod_that_was_being_scheduled_leaves_too(monkeypatch):
    seen = Late(("w1",), "w2")
    simulate(monkeypatch, seen)
    assert act.evict_all(seen, W1, act.Limits(timeout=100.0)) == act.Drained(["shop/web-0", "shop/web-late"], [])


def test_a_second_drain_evicts_nothing_and_the_node_counts_as_drained(monkeypatch):
    seen = Returning(("w1",), "w1", fields=TOLERATES)
    simulate(monkeypatch, seen)
    written = {"f:spec": {"f:unschedulable": {}}, "f:metadata": {"f:annotations": {f"f:{model.CORDONED_BY}": {}}}}
    metadata = {
        "annotations": {model.CORDONED_BY: "test", model.DRAINING: "true"},
        "managedFields": [{"time": "2027-01-04T10:00:01Z", "fieldsV1": written}],
    }
    cordoned = model.node(merge(node("w1"), {"metadata": metadata, "spec": {"unschedulable": True}}))
    assert [pod.name for pod in read.remaining(seen, cordoned)] == ["web-0"]
    assert act.evict_all(seen, cordoned, act.Limits()) == act.Drained(["shop/web-0"], ["shop/web-11"])
    assert act.evict_all(seen, cordoned, act.Limits()) == act.Drained([], ["shop/web-11"])
    assert read.remaining(seen, cordoned) == []


@pytest.mark.parametrize(("removed", "outcome"), [((), "like a DaemonSet pod"), (("w1",), "after the Node is deleted")])
def test_the_prediction_names_a_pod_that_may_come_back(removed, outcome):
    pod = model.pod(Returning(("w1",), "w1", fields=TOLERATES)._item("web-0"))
    (warning,) = predict.warnings(predict.Seen((W1,), (pod,)), ["w1"], removed)
    assert "shop/web-0 on w1 ignores the cordon" in warning
    assert outcome in warning
