# SPDX-License-Identifier: GPL-3.0-or-later
"""Drains in a cluster where pods come and go, budgets are used up for a while, and pods take long to terminate."""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.action import upgrade_plan
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.mappings import merge
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.drain import act, facts, model, predict, read
from ansible_collections.kubeops.cluster.plugins.modules import node_drain

from .test_act import NEVER, W1, simulate
from .test_grace import START, Outage, at, task

BARE = {"metadata": {"ownerReferences": []}}
SCRATCH = {"spec": {"volumes": [{"name": "work", "emptyDir": {}}]}}
CI = merge(merge(BARE, SCRATCH), {"spec": {"restartPolicy": "Never"}})


@dataclass
class Busy(Outage):
    """Its first pods have these fields, were created age seconds ago, and succeed at finishes_at.

    takes: seconds from an eviction until the pod is gone. one_by_one: a budget waits for each replacement.
    """

    kind: str = "ReplicaSet"
    down_at: float = NEVER
    fields: dict[str, Any] = field(default_factory=dict)
    age: float = 10.0
    finishes_at: float = NEVER
    grace: int = 30
    takes: float = 2.0
    one_by_one: bool = False

    def evict(self, name: str, namespace: str, uid: str, options: object) -> None:
        if self.one_by_one and self.evicted_at:
            self.refuses_until = self.evicted_at[-1] + self.takes + 20
        super().evict(name, namespace, uid, options)
        self.pods[name].update(gone_at=self.now + self.takes, grace_ends=self.now + self.grace)

    def _item(self, name: str) -> dict[str, Any]:
        pod, found = self.pods[name], super()._item(name)
        found["metadata"]["creationTimestamp"] = at(-self.age)
        found["spec"]["terminationGracePeriodSeconds"] = self.grace
        found["status"]["phase"] = "Succeeded" if self.now >= self.finishes_at else "Running"
        if pod["gone_at"]:
            found["metadata"]["deletionTimestamp"] = at(pod["grace_ends"])
        return merge(found, self.fields) if pod["node"] == "w1" else found


@pytest.mark.parametrize(("fields", "fix"), [(BARE, "safe-to-evict=true"), (SCRATCH, "local-volumes=work")])
def test_a_pod_that_arrives_after_the_check_is_not_evicted(monkeypatch, fields, fix):
    seen = Busy((), "w2", fields=fields)

    def storage_recovers(*_arguments: object, fresh: bool) -> list[str]:
        seen.pods["late"] = {"node": "w1", "ready_at": 0.0, "gone_at": None}
        return []

    monkeypatch.setattr(node_drain, "_await_conditions", storage_recovers)
    message = task(monkeypatch, seen, "drained")[0]["msg"]
    assert seen.evicted_at == []
    assert "within 100 s; it has been uncordoned" in message
    assert fix in message


def test_an_accepted_loss_is_evicted(monkeypatch):
    simulate(monkeypatch, seen := Busy(("w1",), "w2", fields=CI))
    assert act.evict_all(seen, W1, act.Limits(accepted=predict.Accepted(True, True))).evicted == ["shop/web-0"]


def test_a_pod_that_ends_by_itself_is_awaited_and_stays(monkeypatch):
    seen = Busy(("w1",), "w2", fields=CI, finishes_at=40)
    predicted = task(monkeypatch, seen, "drained", check=True)[0]
    result = task(monkeypatch, seen, "drained")[0]
    assert [step["action"] for step in result["plan"]] == ["cordon", "wait"]
    assert predicted["plan"] == result["plan"]
    assert (result["evicted"], seen.now) == ({"w1": []}, 40)
    act.evict_all(seen, model.Node("w1", draining=True), act.Limits())
    assert (seen.evicted_at, read.remaining(seen, W1)) == ([], [])


def test_a_pod_that_does_not_finish_fails_the_drain(monkeypatch):
    message = task(monkeypatch, seen := Busy(("w1",), "w2", fields=CI), "drained")[0]["msg"]
    assert (seen.evicted_at, seen.now) == ([], 100)
    assert "or raise the drain timeout" in message


@pytest.mark.parametrize(
    ("settings", "terminating", "rule"),
    [
        pytest.param({"fields": CI, "age": 100}, False, None, id="it may finish"),
        pytest.param({"fields": CI, "age": 101}, False, predict.UNMANAGED, id="older than the timeout"),
        pytest.param({"fields": SCRATCH}, False, predict.EMPTY_DIR, id="it never ends"),
        pytest.param({"fields": CI, "age": 999, "grace": 9999}, True, None, id="terminating"),
        pytest.param({"grace": 604800}, False, None, id="a grace period that the pod rarely uses"),
    ],
)
def test_the_plan_and_the_module_agree(monkeypatch, settings, terminating, rule):
    seen = Busy(("w1",), "w2", **settings)
    if terminating:
        seen.pods["web-0"].update(gone_at=50, grace_ends=50)
    summary = json.loads(json.dumps(facts.summary((), seen.each(read.PODS), (), now=START)))
    options = {"drain": True, "delete_empty_dir": False, "evict_unmanaged": False, "drain_timeout": 100}
    found = predict.blockers(facts.seen(summary), [["w1"]], upgrade_plan.accepted(options))
    assert next((blocker.rule for blocker in found), None) == rule
    assert task(monkeypatch, seen, "drainable")[0].get("rule") == rule
    assert task(monkeypatch, seen, "drained", check=True)[0].get("rule") == rule


@pytest.mark.parametrize(
    ("where", "settings", "ended", "fails"),
    [
        pytest.param(("w1",), {"grace": 600, "takes": 605}, 605, False, id="the whole grace period"),
        pytest.param(("w1",), {"grace": 600, "takes": 200}, 200, False, id="a part of it"),
        pytest.param(("w1",), {"grace": 600, "takes": 200, "refuses_until": 100}, 300, False, id="in the last round"),
        pytest.param(("w1", "w1"), {"grace": 600, "takes": 200, "one_by_one": True}, 420, False, id="a budget waits"),
        pytest.param(("w1",), {"takes": NEVER}, 100, True, id="stuck"),
        pytest.param(("w1",), {"grace": 600, "takes": NEVER}, 680, True, id="stuck after a long grace period"),
        pytest.param(("w1",), {"grace": 9999, "takes": 9999}, 100, True, id="beyond the limit"),
    ],
)
def test_a_pod_gets_its_grace_period(monkeypatch, where, settings, ended, fails):
    simulate(monkeypatch, seen := Busy(where, "w2", **settings))
    if fails:
        with pytest.raises(KubeopsError, match="still terminating"):
            act.evict_all(seen, W1, act.Limits(timeout=100.0))
    else:
        act.evict_all(seen, W1, act.Limits(timeout=100.0))
    assert seen.now == ended


@pytest.mark.parametrize(("stuck", "rule", "ended"), [("", None, 15), ("a", predict.DEADLOCK, 60)])
def test_only_a_budget_that_is_used_up_in_every_read_refuses(monkeypatch, stuck, rule, ended):
    seen = Busy((), "w2")

    def observe(_client: object) -> predict.Seen:
        used_up = {"ab"[int(seen.now // 15) % 2], stuck}
        pods = tuple(model.Pod(name, "web", "w1", owner="ReplicaSet/web") for name in "ab")
        budgets = (
            model.Budget(name, "web", {}, allowed=int(name not in used_up), desired=2, expected=3) for name in "ab"
        )
        return predict.Seen((), pods, tuple(budgets))

    monkeypatch.setattr(read, "observe", observe)
    result = task(monkeypatch, seen, "drainable")[0]
    assert (result.get("rule"), seen.now) == (rule, ended)
    assert [blocker["pod"] for blocker in result.get("blockers", ())] == (["a/web"] if stuck else [])
