# SPDX-License-Identifier: GPL-3.0-or-later
"""A drain waits for a node that has just gone down, and not for one that has been down for long."""

from __future__ import annotations

import json
from contextlib import nullcontext
from dataclasses import dataclass, replace
from datetime import datetime, timedelta, timezone
from email.utils import format_datetime
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.action.node_drain import ActionModule
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.mappings import merge
from ansible_collections.kubeops.cluster.plugins.module_utils._core.module_call import failure
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.drain import act, down_nodes, facts, model, predict
from ansible_collections.kubeops.cluster.plugins.modules import node_drain
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.upgrade import gates
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.control_plane import OnAnyControlPlane

from .test_act import NEVER, STRANDED, W1, Sized, node, simulate
from .test_down_nodes import needed, pods

# The API server's clock, which is years from this machine's.
START = datetime(2020, 1, 4, 10, tzinfo=timezone.utc)


def at(seconds: float) -> str:
    return f"{START + timedelta(seconds=seconds):%Y-%m-%dT%H:%M:%SZ}"


def taint(name: str, seconds: float) -> dict[str, str]:
    return {"key": f"node.kubernetes.io/{name}", "timeAdded": at(seconds)}


@pytest.mark.parametrize(
    ("taints", "transition", "left"),
    [
        pytest.param([taint("unreachable", -20)], -20, 340, id="just now"),
        pytest.param([taint("unreachable", -900)], -900, 0, id="long ago"),
        pytest.param([taint("not-ready", -20)], -9000, 340, id="the kubelet's clock is behind"),
        pytest.param([taint("not-ready", -900)], 9000, 0, id="the kubelet's clock is ahead"),
        pytest.param([taint("unreachable", 9000)], 9000, 360, id="the controller manager's clock is ahead"),
        pytest.param([taint("unreachable", -5), taint("unreachable", -900)], -900, 0, id="NoExecute came later"),
        pytest.param([taint("unschedulable", -900)], -1, 359, id="not tainted yet"),
        pytest.param([{"key": "node.kubernetes.io/not-ready"}], None, 0, id="it has never reported"),
    ],
)
def test_the_time_that_is_left(taints: list[dict[str, str]], transition: int | None, left: int) -> None:
    conditions = [{"type": "Ready", "status": "False", "lastTransitionTime": at(transition)}] if transition else []
    assert down_nodes.grace_left({"spec": {"taints": taints}, "status": {"conditions": conditions}}, START) == left


@dataclass
class Outage(Sized):
    """The node dead is not Ready from down_at until back_at. flaps: it has always only just gone down."""

    kind: str = "StatefulSet"
    down_at: float = -20.0
    back_at: float = NEVER
    flaps: bool = False

    def require_healthy(self) -> None:
        pass

    def persistently(self, *_request: object) -> Any:
        return SimpleNamespace(headers={"date": format_datetime(START + timedelta(seconds=self.now), usegmt=True)})

    def patch(self, *_request: object) -> dict[str, Any]:
        assert not self.down_at <= self.now < min(self.back_at, self.pods.get("web-new", STRANDED)["ready_at"])
        return {}

    def get(self, path: str) -> dict[str, Any]:
        if path.startswith("/api/v1/nodes"):
            found = {name: self._node(name) for name in ("w1", "w2", "dead")}
            return found.get(path.rpartition("/")[2]) or {"items": list(found.values())}
        if path.endswith("persistentvolumes"):
            return {}
        return super().get(path.replace("statefulsets", "replicasets"))

    def _node(self, name: str) -> dict[str, Any]:
        if name == "dead" and self.down_at <= self.now < self.back_at:
            return {**node(name), "spec": {"taints": [taint("unreachable", self.now if self.flaps else self.down_at)]}}
        return {**node(""), "metadata": {"name": name}}

    def _item(self, name: str) -> dict[str, Any]:
        owners = [{"kind": self.kind, "name": "web", "controller": True}]
        return merge(super()._item(name), {"metadata": {"ownerReferences": owners}})


def outage(replaced_at: float = 0.0, **settings: Any) -> Outage:
    seen = Outage(("w1",), "w2", replicas=2, **settings)
    seen.pods["web-1"] = {**STRANDED, "ready_at": seen.back_at + 15}
    if replaced_at:
        seen.kind, seen.pods["web-new"] = "ReplicaSet", {**STRANDED, "node": "w2", "ready_at": replaced_at}
    return seen


def task(monkeypatch: pytest.MonkeyPatch, seen: Outage, state: str, check: bool = False) -> tuple[Any, list[str]]:
    """The result of the action with the real module, and what it has printed."""
    options = {
        "batches": [["w1"]], "beside": [], "reason": "test", "delete_empty_dir": False, "evict_unmanaged": False,
        "grace_period": -1, "timeout": 100, "settle_timeout": 60, "removing": [], "abandon_local_volumes": False,
        "wait_for": [], "wait_timeout": 0, "extended_resources": False, "state": state,
    }  # fmt: skip

    def module(*_arguments: object) -> dict[str, Any]:
        try:
            return node_drain.ensure(SimpleNamespace(params=options, check_mode=check))
        except KubeopsError as error:
            return failure(error)

    simulate(monkeypatch, seen)
    monkeypatch.setattr(node_drain.api, "admin", lambda: nullcontext(seen))
    monkeypatch.setattr(OnAnyControlPlane, "run", module)
    printed: list[str] = []
    action = ActionModule.__new__(ActionModule)
    action._display = SimpleNamespace(display=printed.append)
    return action.run(), printed


@pytest.mark.parametrize(
    ("settings", "state", "ended", "evicted_at"),
    [
        pytest.param({"back_at": 40}, "drainable", 40, [], id="it returns"),
        pytest.param({"back_at": 40}, "drained", 57, [55], id="it returns, and its pod has to be ready too"),
        pytest.param({"replaced_at": 290}, "drainable", 290, [], id="its pod is replaced"),
        pytest.param({"replaced_at": 290}, "drained", 292, [290], id="its pod is replaced after the timeout"),
    ],
)
def test_it_waits_and_goes_on(monkeypatch, settings, state, ended, evicted_at):
    result, (line,) = task(monkeypatch, seen := outage(**settings), state)
    assert line.startswith("Waiting up to 340 s until dead is Ready again") and "shop/web-0 on w1" in line
    assert ("rule" in result, seen.now, seen.evicted_at) == (False, ended, evicted_at)


@pytest.mark.parametrize("state", ["drainable", "drained"])
@pytest.mark.parametrize(("settings", "ended"), [({}, 340), ({"flaps": True}, 360), ({"down_at": -360}, 0)])
def test_the_wait_ends_with_a_refusal(monkeypatch, state, settings, ended):
    result, printed = task(monkeypatch, seen := outage(**settings), state)
    assert (result["rule"], seen.now, seen.evicted_at, bool(printed)) == (predict.NODE_DOWN, ended, [], bool(ended))


@pytest.mark.parametrize("state", ["drainable", "drained"])
def test_a_dry_run_only_says_so(monkeypatch, state):
    result, printed = task(monkeypatch, seen := outage(), state, check=True)
    assert sum("would wait up to 340 s until dead" in warning for warning in result["warnings"]) == 1
    assert (seen.now, printed) == (0, [])
    assert task(monkeypatch, outage(down_at=-360), state, check=True)[0]["rule"] == predict.NODE_DOWN


@pytest.mark.parametrize(
    ("down_at", "replaced_at", "error", "ended"),
    [(30, 335, "", 337), (30, NEVER, "440 s", 440), (-360, NEVER, "100 s", 100)],
)
def test_a_node_that_goes_down_during_a_drain_extends_it(monkeypatch, down_at, replaced_at, error, ended):
    simulate(monkeypatch, seen := outage(replaced_at, down_at=down_at))
    with pytest.raises(KubeopsError, match=f"within {error}.*on dead, which is down") if error else nullcontext():
        act.evict_all(seen, W1, act.Limits(timeout=100.0))
    assert (seen.now, seen.evicted_at) == (ended, [] if error else [replaced_at])


TRIO = predict.Seen(
    (),
    tuple(pods("ReplicaSet", "w1", "w2", "dead:unready")),
    (model.Budget("shop", "db", {}, healthy=2, desired=2, expected=3),),
    grace={"dead": 200},
)


@pytest.mark.parametrize(
    ("changes", "seconds"),
    [
        pytest.param({}, 200, id="the budget lacks that node's pod"),
        pytest.param({"grace": {"other": 200}}, None, id="another node"),
        pytest.param({"grace": {"w1": 200}}, None, id="the drained node itself"),
        pytest.param({"pods": (*TRIO.pods, model.Pod("lab", "bare", "w1"))}, None, id="it would be refused anyway"),
    ],
)
def test_only_a_node_in_the_way_is_awaited(changes: dict[str, Any], seconds: int | None) -> None:
    seen = replace(TRIO, **changes)
    wait = predict.wait(seen, predict.blockers(seen, [["w1"]], predict.Accepted()))
    assert (wait and wait.seconds) == seconds


@pytest.mark.parametrize(("grace", "status"), [({"dead": 200}, "warning"), ({"other": 200}, "error")])
def test_the_plan_leaves_the_wait_to_the_run(grace: dict[str, int], status: str) -> None:
    summary = facts.summary([], [], [], needed(pods("StatefulSet", "w1", "dead")), grace)
    seen: Any = SimpleNamespace(cluster={"drain": json.loads(json.dumps(summary))})
    verdict = gates.drain_gate(seen, [["w1"]], predict.Accepted())
    assert verdict.status == status
    assert ("waits up to 6 minutes for dead" in verdict.findings[0].message) is (status == "warning")
