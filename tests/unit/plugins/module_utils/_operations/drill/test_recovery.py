# SPDX-License-Identifier: GPL-3.0-or-later
"""Test pods, and when a cluster has recovered."""

from __future__ import annotations

from datetime import datetime, timedelta, timezone
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.drill import recovery

START = datetime(2026, 11, 21, 1, tzinfo=timezone.utc)


def a_pod(name: str, node: str, began: int = 0) -> dict[str, Any]:
    running = {"state": {"running": {"startedAt": f"{START + timedelta(seconds=began):%Y-%m-%dT%H:%M:%SZ}"}}}
    return {
        "metadata": {"name": name, "labels": {"app.kubernetes.io/name": name}},
        "spec": {"nodeName": node},
        "status": {"conditions": [{"type": "Ready", "status": "True"}], "containerStatuses": [running]},
    }


class Cluster:
    """By seconds since the loss: who leads, and where the pods are."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, moments: dict[int, tuple[str, list[dict[str, Any]]]]) -> None:
        self.now, self.moments = 0, moments
        monkeypatch.setattr(clock, "now", lambda: START + timedelta(seconds=self.now))
        monkeypatch.setattr(clock, "monotonic", lambda: float(self.now))
        monkeypatch.setattr(clock.time, "sleep", self.sleep)

    def sleep(self, _seconds: float) -> None:
        self.now += 1

    def items(self, path: str, _fields: object = ()) -> list[dict[str, Any]]:
        return list(self.get(path).get("items", ()))

    def get(self, path: str) -> dict[str, Any]:
        leader, pods = self.moments[max(moment for moment in self.moments if moment <= self.now)]
        return {"spec": {"holderIdentity": f"{leader}_abc"}} if "/leases/" in path else {"items": pods}


def test_times_until_others_lead_and_the_pod_runs_elsewhere(monkeypatch: pytest.MonkeyPatch) -> None:
    lost, moved = a_pod("moves", "cp1"), a_pod("moves", "cp2")
    api: Any = Cluster(monkeypatch, {0: ("cp1", [lost]), 14: ("cp2", [lost]), 40: ("cp2", [lost, moved])})
    assert recovery.measure(api, "cp1", START, ["kube-scheduler"], 60) == {"leader": 14, "move": 40}


def test_what_does_not_happen_in_time_has_no_time(monkeypatch: pytest.MonkeyPatch) -> None:
    api: Any = Cluster(monkeypatch, {0: ("cp1", [a_pod("moves", "w1")])})
    assert recovery.measure(api, "w1", START, [], 5) == {}


def test_a_pod_that_the_api_still_takes_for_running_has_not_restarted(monkeypatch: pytest.MonkeyPatch) -> None:
    old, new = a_pod("stays", "w1", began=-600), a_pod("stays", "w1", began=9)
    api: Any = Cluster(monkeypatch, {0: ("cp1", [old]), 10: ("cp1", [new])})
    assert recovery.restart(api, "w1", START, 60) == {"restart": 10}


def test_a_control_plane_is_back_with_its_components() -> None:
    def answers(ready: str) -> Any:
        conditions = {"conditions": [{"type": "Ready", "status": "True"}]}
        node = {"metadata": {"name": "cp1"}, "status": conditions}
        etcd = a_pod("etcd", "cp1")
        etcd["spec"]["containers"] = [{"image": "etcd:3.6.8-0"}]
        etcd["status"]["conditions"][0]["status"] = ready
        return SimpleNamespace(items=lambda path: [node] if "/nodes" in path else [etcd])

    assert recovery.is_back(answers("True"), "cp1")
    assert not recovery.is_back(answers("False"), "cp1")


@pytest.mark.parametrize(("toleration", "more"), [(-1, []), (20, list(recovery.GONE))])
def test_the_pod_tolerates_the_node_while_it_is_well_and_no_more(toleration: int, more: list[str]) -> None:
    """With every taint tolerated, it was scheduled to the lost node again."""
    taints = [{"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}]
    spec = recovery.moving("cp1", "image", toleration, taints)["spec"]["template"]["spec"]
    assert [one["key"] for one in spec["tolerations"]] == [taints[0]["key"], *more]
    assert {one.get("tolerationSeconds", 20) for one in spec["tolerations"]} == {20}
