# SPDX-License-Identifier: GPL-3.0-or-later
"""Automatic batches, from API objects to the plan's text."""

from __future__ import annotations

import json
from collections.abc import Sequence
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.action import upgrade_plan
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.drain import capacity, quantities
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.upgrade.upgrade_order import upgrade_order
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.upgrade.patch import UpgradePath

Item = dict[str, Any]
READY = {"conditions": [{"type": "Ready", "status": "True"}]}
NAMES = ("a1", "b1", "a2", "b2", "a3")
IN_ZONE_A = {"nodeSelectorTerms": [{"matchExpressions": [{"key": capacity.ZONE, "operator": "In", "values": ["a"]}]}]}
VOLUME = {
    "metadata": {"name": "disk"},
    "spec": {"claimRef": {"namespace": "shop", "name": "data"}, "nodeAffinity": {"required": IN_ZONE_A}},
}
WHOLE_ZONES = "a1 a2 a3, b1 b2"
SPLIT = "a1 a2, a3, b1 b2"


def cpu(amount: str, **more: str) -> Item:
    return {"resources": {"requests": {"cpu": amount}}, **more}


def pods(nodes: str, amount: str = "0", kind: str = "ReplicaSet", **spec: Any) -> list[Item]:
    metadata = {"namespace": "shop", "ownerReferences": [{"kind": kind, "name": "web", "controller": True}]}
    return [
        {
            "metadata": {**metadata, "name": f"web-{number}"},
            "spec": {"nodeName": node, "containers": [cpu(amount)], **spec},
            "status": READY,
        }
        for number, node in enumerate(nodes.split())
    ]


def order(running: Sequence[Item], allowed: int = 99, zone_b: Item | None = None, **pace: Any) -> Item:
    """Nodes have four CPUs, and their zone's letter. Their hosts have the same names in upper case."""
    nodes = [
        {
            "metadata": {"name": name, "labels": {capacity.ZONE: name[0], "name": name}},
            "spec": zone_b if zone_b and name[0] == "b" else {},
            "status": {**READY, "allocatable": {"cpu": "4", "pods": "110"}},
        }
        for name in NAMES
    ]
    budget = {"metadata": {"namespace": "shop", "name": "web"}, "spec": {"selector": {}}}
    seen = capacity.summary(nodes, running, [{**budget, "status": {"disruptionsAllowed": allowed}}], [VOLUME])
    hosts = [{"name": name, "host": name.upper()} for name in NAMES]
    hop = {"control_planes": [], "kubelets": NAMES}
    return upgrade_order(hop, hosts, [], **{"at_once": "auto", "capacity": json.loads(json.dumps(seen)), **pace})


def apart(key: str) -> Item:
    return {"podAntiAffinity": {capacity.REQUIRED: [{"topologyKey": key, "labelSelector": {}}]}}


TAINTED = {"zone_b": {"taints": [{"key": "gpu", "effect": "NoSchedule"}]}}
CASES: dict[str, tuple[list[Item], Item, str]] = {
    "nothing limits": (pods("a1 a2 a3", "1", "Job"), {}, WHOLE_ZONES),
    "all replicas": (pods("a1 a2 a3", "1"), {}, SPLIT),
    "budget": (pods("a1 a2 a3"), {"allowed": 2}, SPLIT),
    "a later node joins": (pods("a1 a2"), {"allowed": 1}, "a1 a3, a2, b1 b2"),
    "moved pods count": (pods("a1 b1"), {"allowed": 1}, "a1 a2 a3, b1, b2"),
    "no room for the third": (pods("a1 a2 a3", "2500m"), {}, SPLIT),
    "full": (pods(" ".join(NAMES), "3"), {}, "a1, a2, a3, b1, b2"),
    "DaemonSets use room": ([*pods("a1", "2"), *pods("b1 b2", "3", "DaemonSet")], {}, "a1 a2, a3, b1, b2"),
    "all pods of a DaemonSet": (pods("a1 a2 a3", "0", "DaemonSet"), {}, SPLIT),
    "load balancers": ([], {"single": {"A1", "A2"}}, "b1 b2, a3, a1, a2"),
    "taints": (pods("a1"), TAINTED, SPLIT),
    "tolerations": (pods("a1", tolerations=[{"operator": "Exists"}]), TAINTED, WHOLE_ZONES),
    "cordoned": (pods("a1"), {"zone_b": {"unschedulable": True}}, SPLIT),
    "pinned": (pods("a1", nodeSelector={"name": "a1"}), {}, "a1, a2 a3, b1 b2"),
    "node affinity": (pods("a1", affinity={"nodeAffinity": {capacity.REQUIRED: IN_ZONE_A}}), {}, SPLIT),
    "zonal volume": (pods("a1", volumes=[{"persistentVolumeClaim": {"claimName": "data"}}]), {}, SPLIT),
    "one for each node": (pods("a1 a2 a3", affinity=apart("kubernetes.io/hostname")), {}, SPLIT),
    "one for each zone": (pods("a1", affinity=apart(capacity.ZONE)), {}, SPLIT),
    "max_unavailable": ([], {"max_unavailable": 2}, SPLIT),
    "canary": ([], {"canary": 2}, "a1, b1, a2 a3, b2"),
    "group": ([], {"at_once": 1, "groups": [{"hosts": ["B1", "B2"], "at_once": "auto"}]}, "b1 b2, a1, a2, a3"),
}


@pytest.mark.parametrize(("running", "options", "batches"), CASES.values(), ids=CASES)
def test_batches(running: list[Item], options: Item, batches: str) -> None:
    assert ", ".join(map(" ".join, order(running, **options)["drains"])) == batches


def test_the_plan_shows_batches_before_its_conclusion() -> None:
    made: Any = SimpleNamespace(errors=[], verdicts=[], path=UpgradePath(), as_dict=lambda: {"table": "Rules\n\nGo."})
    assert upgrade_plan.concluded({"order": order(pods("a1 a2 a3"), 2)}, made, True)["table"].splitlines() == [
        "Rules",
        "",
        "Batches of workers",
        "  1. A1, A2 (zone a; limited by PodDisruptionBudget shop/web, which allows 2 disruption(s))",
        "  2. A3 (zone a)",
        "  3. B1, B2 (zone b)",
        "",
        "Go.",
    ]


def large(count: int, running: Sequence[Item] = (), **pace: Any) -> Item:
    """The default pace, without zones and budgets."""
    names = [f"w{number}" for number in range(count)]
    nodes = [{"metadata": {"name": name}, "status": {**READY, "allocatable": {"pods": "110"}}} for name in names]
    given = {"at_once": "gradual", "capacity": capacity.summary(nodes, running, [], []), **pace}
    hosts = [{"name": name, "host": name} for name in names]
    return upgrade_order({"control_planes": [], "kubelets": names}, hosts, [], **given)


@pytest.mark.parametrize(
    ("count", "pace", "sizes", "canary"),
    [
        (19, {}, [1] * 19, 0),
        (41, {}, [1, *[4] * 10], 1),
        (41, {"capacity": None}, [1] * 41, 0),
        (41, {"max_unavailable": 3, "down": 1}, [1, *[2] * 20], 1),
        (40, {"at_once": "25%"}, [10] * 4, 0),
    ],
)
def test_the_default_pace(count: int, pace: Item, sizes: list[int], canary: int) -> None:
    found = large(count, **pace)
    assert (list(map(len, found["batches"])), found["canary"]) == (sizes, canary)


@pytest.mark.parametrize(("kind", "together"), [("ReplicaSet", 2), ("StatefulSet", 1), ("InstanceManager", 1)])
def test_replicas_without_a_budget_are_spread_over_batches(kind: str, together: int) -> None:
    second = large(50, pods("w1 w2 w3 w4 w5", kind=kind))["batches"][1]
    assert (len(second), len({*second} & {"w1", "w2", "w3", "w4", "w5"})) == (5, together)


@pytest.mark.parametrize(("cordoned", "first"), [(False, ["w1", "w2"]), (True, ["w1"])])
def test_a_worker_that_a_run_has_left_cordoned_is_no_capacity(cordoned: bool, first: list[str]) -> None:
    """It stays cordoned if its pod network is broken. Only it has room."""
    names = ["w1", "w2", "w3"]
    nodes: list[Item] = [
        {"metadata": {"name": name}, "status": {**READY, "allocatable": {"cpu": "4", "pods": "110"}}} for name in names
    ]
    note = "kubeops.io/cordoned-by"
    written = {"f:spec": {"f:unschedulable": {}}, "f:metadata": {"f:annotations": {f"f:{note}": {}}}}
    nodes[2]["metadata"] |= {"annotations": {note: "upgrade_cluster"}, "managedFields": [{"fieldsV1": written}]}
    nodes[2]["spec"] = {"unschedulable": cordoned}
    seen = capacity.summary(nodes, pods("w1 w2", "2", "Job"), [], [])
    hosts = [{"name": name, "host": name} for name in names]
    found = upgrade_order({"control_planes": [], "kubelets": names[:2]}, hosts, [], "auto", capacity=seen)
    assert found["batches"][0] == first


def test_workers_that_are_down_may_leave_no_room_for_a_batch() -> None:
    with pytest.raises(ValueError, match="is 1, and 1 worker"):
        large(5, max_unavailable=1, down=1)


def test_auto_needs_the_capacity() -> None:
    with pytest.raises(ValueError, match="needs the capacity"):
        order([], capacity=None)


@pytest.mark.parametrize(
    ("text", "amount"),
    [("250m", 250), ("1.5", 1500), ("2Ki", 2048000), ("12e3", 12 * 10**6), ("1E", 10**21), ("1n", 1)],
)
def test_quantities(text: str, amount: int) -> None:
    assert quantities.amounts({"cpu": text}) == {"cpu": amount}


@pytest.mark.parametrize(
    ("spec", "amount"),
    [
        ({"initContainers": [cpu("1")]}, 2000),
        ({"initContainers": [cpu("1", restartPolicy="Always")]}, 3000),
        ({"initContainers": [cpu("1", restartPolicy="Always"), cpu("5")]}, 6000),
        ({"initContainers": [cpu("5"), cpu("1", restartPolicy="Always")]}, 5000),
        ({**cpu("3"), "overhead": {"cpu": "100m"}}, 3100),
    ],
)
def test_requests(spec: Item, amount: int) -> None:
    assert quantities.requests({"containers": [cpu("1"), cpu("1"), {}], **spec}) == {"cpu": amount, "pods": 1000}


def test_a_percentage_of_unavailable_workers_allows_the_last_one() -> None:
    hosts = [{"name": f"w{number}", "host": f"w{number}"} for number in range(197)]
    found = upgrade_order({"control_planes": [], "kubelets": ["w0"]}, hosts, [], max_unavailable="10%", down=3)
    assert (found["batches"], found["most"]) == ([["w0"]], 20)
