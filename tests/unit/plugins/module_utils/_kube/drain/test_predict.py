# SPDX-License-Identifier: GPL-3.0-or-later
"""Tables of what blocks a drain, and of what is done to a node."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.drain import model, plan, predict

NODES = tuple(model.Node(name) for name in ("w1", "w2"))
WEB = {"app": "web"}
NOTHING_ACCEPTED = predict.Accepted()


def web(node: str, name: str = "web-1", **changes: Any) -> model.Pod:
    return model.Pod(
        **{"namespace": "shop", "name": name, "node": node, "owner": "ReplicaSet/web", "labels": WEB, **changes}
    )


def budget(allowed: int, healthy: int, desired: int, expected: int, name: str = "web") -> model.Budget:
    return model.Budget("shop", name, {"matchLabels": WEB}, False, allowed, healthy, desired, expected)


def rules(found: list[predict.Blocker]) -> list[tuple[str, bool]]:
    return [(blocker.rule, blocker.passing) for blocker in found]


@pytest.mark.parametrize(
    ("pod", "budgets", "accepted", "expected"),
    [
        pytest.param(web("w1"), (), NOTHING_ACCEPTED, [], id="managed"),
        pytest.param(web("w1", owner=""), (), NOTHING_ACCEPTED, [(predict.UNMANAGED, False)], id="unmanaged"),
        pytest.param(web("w1", owner=""), (), predict.Accepted(unmanaged=True), [], id="unmanaged accepted"),
        pytest.param(web("w1", owner="", finished=True), (), NOTHING_ACCEPTED, [], id="unmanaged but finished"),
        pytest.param(web("w1", owner="", mirror=True), (), NOTHING_ACCEPTED, [], id="static pod"),
        pytest.param(
            web("w1", empty_dirs=("cache",)), (), NOTHING_ACCEPTED, [(predict.EMPTY_DIR, False)], id="emptyDir"
        ),
        pytest.param(
            web("w1", empty_dirs=("cache",)), (), predict.Accepted(empty_dir=True), [], id="emptyDir accepted"
        ),
        pytest.param(
            web("w1", owner="DaemonSet/agent", empty_dirs=("cache",)), (), NOTHING_ACCEPTED, [], id="DaemonSet stays"
        ),
        pytest.param(web("w2", owner=""), (), NOTHING_ACCEPTED, [], id="on a node that is not drained"),
        pytest.param(web("w1"), (budget(1, 2, 1, 2),), NOTHING_ACCEPTED, [], id="budget allows"),
        pytest.param(
            web("w1"), (budget(0, 2, 2, 2),), NOTHING_ACCEPTED, [(predict.DEADLOCK, False)], id="budget never allows"
        ),
        pytest.param(
            web("w1"), (budget(0, 1, 1, 2),), NOTHING_ACCEPTED, [(predict.DEADLOCK, True)], id="a replica is not ready"
        ),
        pytest.param(
            web("w1"),
            (budget(1, 2, 1, 2), budget(1, 2, 1, 2, "other")),
            NOTHING_ACCEPTED,
            [(predict.SEVERAL_BUDGETS, False)],
            id="two budgets",
        ),
        pytest.param(
            web("w1", pending=True, ready=False), (budget(0, 0, 1, 1),), NOTHING_ACCEPTED, [], id="not started"
        ),
        pytest.param(web("w1", deleting=True), (budget(0, 1, 1, 1),), NOTHING_ACCEPTED, [], id="on its way out"),
        pytest.param(
            web("w1", ready=False),
            (budget(0, 0, 1, 1),),
            NOTHING_ACCEPTED,
            [(predict.DEADLOCK, False)],
            id="it crashes",
        ),
        pytest.param(
            web("w1", ready=False),
            (replace(budget(0, 0, 1, 1), always_allow=True),),
            NOTHING_ACCEPTED,
            [],
            id="it crashes, and the budget lets it go",
        ),
        pytest.param(
            web("w1", ready=False), (budget(0, 2, 2, 3),), NOTHING_ACCEPTED, [], id="it crashes, and enough others run"
        ),
        pytest.param(
            web("w1"), (model.Budget("shop", "none", None, desired=1),), NOTHING_ACCEPTED, [], id="budget of no pods"
        ),
        pytest.param(
            web("w1", namespace="other"), (budget(0, 2, 2, 2),), NOTHING_ACCEPTED, [], id="budget of another namespace"
        ),
    ],
)
def test_blockers_of_one_pod(
    pod: model.Pod, budgets: tuple[model.Budget, ...], accepted: predict.Accepted, expected: list[tuple[str, bool]]
) -> None:
    found = predict.blockers(predict.Seen(NODES, (pod,), budgets), [["w1"]], accepted)
    assert rules(found) == expected
    assert all(pod.key in blocker.message and "w1" in blocker.message and blocker.fix for blocker in found)


@pytest.mark.parametrize(
    ("batches", "third", "expected"),
    [
        ([["w1", "w2"]], None, [(predict.BATCH, False)]),
        ([["w1"], ["w2"]], None, []),
        ([["w1", "w2"]], model.Node("w3"), []),
        ([["w1", "w2"]], model.Node("w3", unschedulable=True), [(predict.BATCH, False)]),
        ([["w1", "w2"]], model.Node("w3", unschedulable=True, cordoned_by="upgrade_cluster"), []),
        ([["w1", "w2"]], model.Node("w3", tainted=True), [(predict.BATCH, False)]),
        ([["w1", "w2"]], model.Node("w3", ready=False), [(predict.BATCH, False)]),
    ],
)
def test_a_batch_may_not_take_all_places_from_a_budget(
    batches: list[list[str]], third: model.Node | None, expected: list[tuple[str, bool]]
) -> None:
    nodes = (*NODES, third) if third else NODES
    seen = predict.Seen(nodes, (web("w1"), web("w2", "web-2")), (budget(1, 2, 1, 2),))
    assert rules(predict.blockers(seen, batches, NOTHING_ACCEPTED)) == expected


@pytest.mark.parametrize(
    ("apart", "third", "expected"),
    [(True, "w3", [(predict.BATCH, False)]), (True, "w2", []), (False, "w3", [])],
)
def test_a_node_with_a_replica_is_no_place_for_those_that_stay_apart(
    apart: bool, third: str, expected: list[tuple[str, bool]]
) -> None:
    """Replicas that must not share a node, and no node but those drained without one."""
    nodes = (*NODES, model.Node("w3"))
    pods = tuple(web(node, f"web-{node}", apart=apart) for node in ("w1", "w2", third))
    seen = predict.Seen(nodes, pods, (budget(1, 3, 2, 3),))
    assert rules(predict.blockers(seen, [["w1", "w2"]], NOTHING_ACCEPTED))[:1] == expected


REPLACEMENT = web("w3", "web-3", pending=True, ready=False)


@pytest.mark.parametrize(
    ("pods", "kept"),
    [
        pytest.param([web("w1")], [], id="the only one"),
        pytest.param([web("w1"), web("w3", "web-2")], [], id="another elsewhere"),
        pytest.param([web("w1"), web("w1", "web-2")], ["shop/web-1"], id="both here"),
        pytest.param([web("w1"), web("w1", "web-2", deleting=True), REPLACEMENT], ["shop/web-1"], id="one is moving"),
        pytest.param([web("w1"), web("w1", "web-2", deleting=True), web("w3", "web-3")], [], id="one has moved"),
        pytest.param([web("w1"), web("w2", "web-2")], ["shop/web-1"], id="the other is drained as well"),
        pytest.param([web("w1", "web-2"), web("w2", "web-1")], [], id="the other stays"),
        pytest.param([web("w1", ready=False), web("w1", "web-2")], ["shop/web-2"], id="one is not ready"),
        pytest.param([web("w1", ready=False), web("w1", "web-2", ready=False)], [], id="none is ready"),
        pytest.param([web("w1", owner="Job/x"), web("w1", "web-2", owner="Job/x")], [], id="a Job's"),
        pytest.param([web("w1", owner=""), web("w1", "web-2", owner="")], [], id="unmanaged"),
    ],
)
def test_the_last_replica_waits_for_another(pods: list[model.Pod], kept: list[str]) -> None:
    here = [pod for pod in pods if pod.node == "w1" and not pod.deleting]
    assert list(plan.kept_back(here, pods, {"w1", "w2"}, plan.replicated(pods))) == kept


def test_a_workload_that_had_others_still_counts_as_one_with_several() -> None:
    """Its controller may not have made the next one yet."""
    pods = [web("w1")]
    assert plan.replicated(pods) == set()
    assert list(plan.kept_back(pods, pods, {"w1"}, {"shop ReplicaSet/web"})) == ["shop/web-1"]


@pytest.mark.parametrize(("owner", "names"), [("ReplicaSet/web", ["web-1"]), ("StatefulSet/web", [])])
def test_a_replaced_pod_on_a_dead_node_is_no_second_replica(owner: str, names: list[str]) -> None:
    pods = [web("w1", owner=owner), web("w2", "web-0", owner=owner, deleting=True, ready=False)]
    assert [pod.name for pod in predict.sole(pods)] == names


def test_the_only_pod_of_a_workload_is_a_warning() -> None:
    pods = (web("w1"), web("w1", "db-0", owner="StatefulSet/db"), web("w2", "web-2"), web("w1", "run", owner="Job/run"))
    assert [text.split()[1] for text in predict.warnings(predict.Seen(NODES, pods), ["w1"])] == ["shop/db-0"]
    assert predict.warnings(predict.Seen(NODES, pods), ["w2"]) == []


@pytest.mark.parametrize(
    ("selector", "covered"),
    [
        ({}, True),
        (None, False),
        ({"matchLabels": {"app": "db"}}, False),
        ({"matchExpressions": [{"key": "app", "operator": "In", "values": ["web"]}]}, True),
        ({"matchExpressions": [{"key": "app", "operator": "NotIn", "values": ["web"]}]}, False),
        ({"matchExpressions": [{"key": "tier", "operator": "NotIn", "values": ["web"]}]}, True),
        ({"matchExpressions": [{"key": "app", "operator": "Exists"}]}, True),
        ({"matchExpressions": [{"key": "app", "operator": "DoesNotExist"}]}, False),
    ],
)
def test_selectors(selector: dict[str, Any] | None, covered: bool) -> None:
    assert model.Budget("shop", "b", selector).covers(web("w1")) is covered


@pytest.mark.parametrize(
    ("node", "pods", "actions"),
    [
        (model.Node("w1"), [web("w1")], ["cordon", "evict"]),
        (model.Node("w1"), [], ["cordon"]),
        (model.Node("w1", unschedulable=True), [web("w1")], ["evict"]),
        (model.Node("w1", unschedulable=True), [], []),
    ],
)
def test_drain(node: model.Node, pods: list[model.Pod], actions: list[str]) -> None:
    assert [step.action for step in plan.drain(node, pods).steps] == actions


@pytest.mark.parametrize(
    ("node", "changed"),
    [
        (model.Node("w1", unschedulable=True, cordoned_by="upgrade_cluster"), True),
        (model.Node("w1", unschedulable=True, cordoned_by="maintenance"), False),
        (model.Node("w1", unschedulable=True), False),
        (model.Node("w1"), False),
    ],
)
def test_only_our_own_cordon_is_lifted(node: model.Node, changed: bool) -> None:
    assert plan.uncordon(node, "upgrade_cluster").changed is changed


NOTE = {"f:metadata": {"f:annotations": {f"f:{model.CORDONED_BY}": {}}}}
CORDON = {"f:spec": {"f:unschedulable": {}}}


@pytest.mark.parametrize(
    ("written", "cordoned_by"),
    [
        pytest.param([{**NOTE, **CORDON}], "upgrade_cluster", id="ours"),
        pytest.param([NOTE, CORDON], "", id="kubectl uncordon, and kubectl cordon for another reason"),
        pytest.param([NOTE], "", id="kubectl uncordon"),
        pytest.param([], "", id="nobody knows"),
    ],
)
def test_a_note_counts_with_the_cordon_it_was_written_with(written: list[dict[str, Any]], cordoned_by: str) -> None:
    fields = [{"manager": f"m{number}", "fieldsV1": fields} for number, fields in enumerate(written)]
    metadata = {"name": "w1", "annotations": {model.CORDONED_BY: "upgrade_cluster"}, "managedFields": fields}
    assert model.node({"metadata": metadata, "spec": {"unschedulable": True}}).cordoned_by == cordoned_by


def test_objects_of_the_api() -> None:
    node = model.node(
        {
            "metadata": {
                "name": "w1",
                "annotations": {model.CORDONED_BY: "kubeops.cluster"},
                "managedFields": [{"fieldsV1": {**NOTE, **CORDON}}],
            },
            "spec": {
                "unschedulable": True,
                "taints": [{"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}],
            },
            "status": {"conditions": [{"type": "Ready", "status": "True"}]},
        }
    )
    assert node == model.Node("w1", unschedulable=True, cordoned_by="kubeops.cluster")
    pod = model.pod(
        {
            "metadata": {
                "namespace": "shop",
                "name": "web-1",
                "uid": "u",
                "labels": WEB,
                "ownerReferences": [{"kind": "ReplicaSet", "name": "web", "controller": True}],
            },
            "spec": {"nodeName": "w1", "volumes": [{"name": "cache", "emptyDir": {}}, {"name": "c", "configMap": {}}]},
            "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]},
        }
    )
    assert pod == web("w1", uid="u", empty_dirs=("cache",))


@pytest.mark.parametrize(
    ("term", "apart"),
    [
        ({"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": WEB}}, True),
        ({"topologyKey": "topology.kubernetes.io/zone", "labelSelector": {"matchLabels": WEB}}, False),
        ({"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "db"}}}, False),
        ({"topologyKey": "kubernetes.io/hostname"}, False),
    ],
)
def test_pods_that_stay_apart(term: dict[str, Any], apart: bool) -> None:
    rule = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    found = model.pod({"metadata": {"namespace": "shop", "name": "web-1", "labels": WEB}, "spec": {"affinity": rule}})
    assert found.apart is apart


def test_what_the_api_says_of_a_budget() -> None:
    item: dict[str, Any] = {"metadata": {"namespace": "shop", "name": "web"}, "spec": {"minAvailable": 1}}
    assert model.budget(item) == model.Budget("shop", "web", None)
    item["spec"] = {"selector": {}, "unhealthyPodEvictionPolicy": "AlwaysAllow"}
    assert model.budget(item) == model.Budget("shop", "web", {}, always_allow=True)


@pytest.mark.parametrize(
    ("instances", "budget_owner", "end"),
    [(1, "Cluster/db", predict.NO_SWITCHOVER), (2, "Cluster/db", predict.RELEASE), (1, "", predict.RELEASE)],
)
def test_an_only_instance_cannot_switch_over(instances, budget_owner, end):
    pods = tuple(web(f"w{number + 1}", f"db-{number}", owner="Cluster/db") for number in range(instances))
    primary = model.Budget("shop", "db", {"matchLabels": WEB}, healthy=1, desired=1, expected=1, owner=budget_owner)
    (warning,) = predict.warnings(predict.Seen(NODES, pods, (primary,)), ["w1"])
    assert warning.endswith(end)
