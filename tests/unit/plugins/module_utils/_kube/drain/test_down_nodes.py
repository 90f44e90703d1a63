# SPDX-License-Identifier: GPL-3.0-or-later
"""Tables of the pods that have to stay while another replica is on a node that is down."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.drain import down_nodes, facts, model, predict
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.drain.storage import Volume

STATES: dict[str, dict[str, Any]] = {
    "": {},
    "unready": {"ready": False},
    "terminating": {"ready": False, "deleting": True},
    "finished": {"ready": False, "finished": True},
}
PARALLEL = {"podManagementPolicy": "Parallel"}
LASTING, PASSING = False, True


def pods(kind: str, *places: str) -> list[model.Pod]:
    """A place is a node, and after a colon one of STATES."""
    return [
        model.Pod(
            "shop",
            f"db-{number}",
            place.partition(":")[0],
            owner=f"{kind}/db",
            labels={"app": "db", "index": str(number)},
            claims=() if kind == "Workflow" else (f"data-{number}",),
            **STATES[place.partition(":")[2]],
        )
        for number, place in enumerate(places)
    ]


def needed(given: list[model.Pod], volumes: Any = (), budgets: Any = (), **spec: Any) -> list[down_nodes.Needed]:
    policy = {"podManagementPolicy": "OrderedReady"} if given[0].stateful else {}
    controller = model.controller({"spec": {"replicas": len(given), **policy, **spec}})
    known = given[0].stateful or given[0].replaceable
    return down_nodes.needed(given, {"dead"}, lambda _pod: controller if known else None, volumes, budgets)


@pytest.mark.parametrize(
    ("kind", "places", "spec", "expected"),
    [
        pytest.param("StatefulSet", ("w1", "dead:terminating"), {}, {0: LASTING}, id="a pair"),
        pytest.param("StatefulSet", ("w1", "dead:unready"), {}, {0: LASTING}, id="not evicted yet"),
        pytest.param("StatefulSet", ("w1", "dead"), {}, {0: LASTING}, id="the dead pod still looks ready"),
        pytest.param("StatefulSet", ("w1", "w2:unready"), {}, {}, id="no node is to blame"),
        pytest.param("StatefulSet", ("w1:unready", "dead:unready"), {}, {}, id="down already"),
        pytest.param("StatefulSet", ("w1", "dead:terminating"), {"replicas": 1}, {}, id="scaled down to one"),
        pytest.param("StatefulSet", ("dead:terminating", "w1", "w2"), {"replicas": 2, "ordinals": {"start": 1}}, {}),
        pytest.param("StatefulSet", ("w1", "w2", "dead:terminating"), {}, {}, id="two are left"),
        pytest.param("StatefulSet", ("w1", "w2:unready", "dead:terminating"), {}, {0: PASSING}, id="one is starting"),
        pytest.param("StatefulSet", ("w1", "dead:terminating", "w2"), {}, {2: LASTING}, id="behind the dead pod"),
        pytest.param("StatefulSet", ("dead:terminating", "w1", "w2"), PARALLEL, {}, id="in any order"),
        pytest.param("StatefulSet", ("dead:unready", "dead:unready", "w2"), PARALLEL, {2: LASTING}, id="two are dead"),
        pytest.param("ReplicaSet", ("w1", "dead:unready"), {}, {0: PASSING}, id="not replaced yet"),
        pytest.param("ReplicaSet", ("w1", "dead:terminating", ":unready"), {}, {0: PASSING}, id="no place"),
        pytest.param("ReplicaSet", ("w1", "dead:terminating", "w2"), {}, {}, id="replaced"),
        pytest.param("ReplicaSet", ("w1", "dead:terminating"), {"replicas": 1}, {}, id="a single replica"),
        pytest.param("ReplicaSet", ("w1", "dead:terminating"), {}, {0: PASSING}, id="no replacement can be created"),
        pytest.param("ReplicaSet", ("w1", "dead:finished"), {}, {}, id="a failed pod"),
        pytest.param("Database", ("w1", "dead:terminating"), {}, {0: PASSING}, id="an operator"),
        pytest.param("Workflow", ("w1", "dead:terminating"), {}, {}, id="an operator, and no volumes"),
        pytest.param("Job", ("w1", "dead:unready"), {}, {}, id="a Job"),
        pytest.param("DaemonSet", ("w1", "dead:unready"), {}, {}, id="a DaemonSet"),
    ],
)
def test_pods_that_stay(kind: str, places: tuple[str, ...], spec: dict[str, Any], expected: dict[int, bool]) -> None:
    found = {entry.pod: entry.passing for entry in needed(pods(kind, *places), **spec)}
    assert found == {f"shop/db-{number}": passing for number, passing in expected.items()}


@pytest.mark.parametrize(("nodes", "stays"), [({"dead"}, True), ({"dead", "w2"}, False), ({"w2"}, False)])
def test_a_pending_pod_counts_if_its_volume_is_down(nodes: set[str], stays: bool) -> None:
    found = needed(pods("StatefulSet", "w1", ":unready"), [Volume("pv", "shop/data-1", frozenset(nodes))])
    assert bool(found) is stays
    assert all("db-1 has its volume on dead" in entry.reason and "remove_node" not in entry.fix for entry in found)


def test_the_budget_of_the_fix_lets_the_pod_go() -> None:
    pair, budget = pods("StatefulSet", "w1", "dead:terminating"), model.Budget("shop", "db", {})
    assert "`kubectl -n shop create pdb db-downtime --min-available=0 --selector=app=db`" in needed(pair)[0].fix
    assert not needed(pair, budgets=[replace(budget, selector={"matchLabels": {"app": "db"}})])
    assert needed(pair, budgets=[replace(budget, selector={"matchLabels": {"app": "web"}})])


def test_a_budget_that_other_pods_satisfy_is_no_consent() -> None:
    pair, budget = pods("StatefulSet", "w1", "dead:terminating"), model.Budget("shop", "all", {}, allowed=3, desired=1)
    (entry,) = needed(pair, budgets=[budget])
    assert "patch pdb all " in entry.fix and "create" not in entry.fix
    assert not needed(pair, budgets=[replace(budget, owner="Cluster/db")])


def test_a_plan_refuses_only_the_node_of_that_pod() -> None:
    summary = facts.summary([], [], [], needed(pods("StatefulSet", "dead:terminating", "w1")))
    seen = facts.seen(json.loads(json.dumps(summary)))
    assert not predict.blockers(seen, [["w2"]], predict.Accepted())
    (blocker,) = predict.blockers(seen, [["w2"], ["w1"]], predict.Accepted(empty_dir=True, unmanaged=True))
    assert (blocker.rule, blocker.passing, blocker.hosts) == (predict.NODE_DOWN, False, ("w1",))
    assert blocker.message == (
        "pod shop/db-1 on w1 is the last ready replica of StatefulSet/db and would not be recreated "
        "(podManagementPolicy is OrderedReady): pod db-0 is on dead, which is down"
    )
