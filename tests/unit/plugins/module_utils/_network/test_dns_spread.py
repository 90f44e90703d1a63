# SPDX-License-Identifier: GPL-3.0-or-later
"""When a CoreDNS replica must move so that DNS survives the loss of one node."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._modules import coredns_spread
from ansible_collections.kubeops.cluster.plugins.module_utils._network import dns_spread


def pods(*nodes: str) -> list[dict[str, Any]]:
    return [
        {"metadata": {"name": f"coredns-{number}", "uid": f"u{number}"}, "spec": {"nodeName": node} if node else {}}
        for number, node in enumerate(nodes)
    ]


@pytest.mark.parametrize(
    ("homes", "usable", "restarts"),
    [
        (("cp1", "cp1"), ["cp1", "cp2"], True),
        (("cp1", "cp1", "cp1"), ["cp1", "w1"], True),
        (("cp1", "cp2"), ["cp1", "cp2"], False),
        (("cp1", "cp1"), ["cp1"], False),
        (("cp1",), ["cp1", "cp2"], False),
        ((), ["cp1", "cp2"], False),
        (("", ""), ["cp1", "cp2"], False),
    ],
)
def test_plan(homes: tuple[str, ...], usable: list[str], restarts: bool) -> None:
    assert dns_spread.plan(pods(*homes), usable).changed is restarts


def test_one_replica_moves_and_the_others_stay() -> None:
    (step,) = dns_spread.plan(pods("cp1", "cp1", "cp1"), ["cp1", "w1"]).steps
    assert (step.action, step.target, step.data["uid"]) == ("evict", "coredns-0", "u0")


def test_a_replica_that_is_ending_already_does_not_count() -> None:
    ending, kept = pods("cp1", "cp1")
    ending["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    assert not dns_spread.plan([ending, kept], ["cp1", "w1"]).changed


def test_the_only_replica_that_answers_stays() -> None:
    ready, starting = pods("cp1", "cp1")
    ready["status"] = {"conditions": [{"type": "Ready", "status": "True"}]}
    assert dns_spread.plan([ready, starting], ["cp1", "w1"]).steps[0].target == "coredns-1"


# Of kubeadm's Deployment.
POD_SPEC = {
    "nodeSelector": {"kubernetes.io/os": "linux"},
    "tolerations": [
        {"key": "CriticalAddonsOnly", "operator": "Exists"},
        {"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"},
    ],
}


def node(name: str, taint: str = "", ready: str = "True", os: str = "linux", **spec: Any) -> dict[str, Any]:
    return {
        "metadata": {"name": name, "labels": {"kubernetes.io/os": os}},
        "spec": {"taints": [{"key": taint, "effect": "NoSchedule"}] if taint else [], **spec},
        "status": {"conditions": [{"type": "Ready", "status": ready}]},
    }


@pytest.mark.parametrize(
    ("found", "started", "usable"),
    [
        (node("n"), True, True),
        (node("n", "node-role.kubernetes.io/control-plane"), True, True),
        (node("n", "CriticalAddonsOnly"), True, True),
        (node("n", ready="False"), False, False),
        (node("n", "node.kubernetes.io/not-ready"), False, False),
        (node("n", unschedulable=True), True, False),
        (node("n", "example.com/gpu"), True, False),
        (node("n", os="windows"), True, False),
    ],
)
def test_nodes_that_take_a_replica(found: dict[str, Any], started: bool, usable: bool) -> None:
    assert (bool(dns_spread.started_nodes([found])), bool(dns_spread.usable_nodes([found], POD_SPEC))) == (
        started,
        usable,
    )


class Api:
    """Answers each list of pods with the next of these placements, and then always with the last."""

    def __init__(self, *placements: tuple[str, ...]) -> None:
        self.placements, self.evictions = list(placements), 0

    def items(self, _path: str) -> list[dict[str, Any]]:
        return [node("cp1"), node("w1")]

    def get(self, _path: str) -> dict[str, Any]:
        return {"items": pods(*(self.placements.pop(0) if self.placements[1:] else self.placements[0]))}

    def evict(self, *_pod: str) -> None:
        self.evictions += 1


TOGETHER, APART = ("cp1", "cp1"), ("cp1", "w1")


@pytest.mark.parametrize(
    ("placements", "evictions", "warned"),
    [
        pytest.param([APART], 0, False, id="spread"),
        pytest.param([("", ""), TOGETHER, ("cp1",), ("cp1", ""), APART], 1, False, id="not scheduled yet"),
        pytest.param([TOGETHER, TOGETHER, APART], 2, False, id="the replacement lands on the same node"),
        pytest.param([TOGETHER], 3, True, id="never"),
    ],
)
def test_a_run_leaves_nothing_for_the_next(
    monkeypatch: pytest.MonkeyPatch, placements: list[tuple[str, ...]], evictions: int, warned: bool
) -> None:
    monkeypatch.setattr(coredns_spread, "POLL_SECONDS", 0)
    api = Api(*placements)
    done = coredns_spread.spread(api, {"spec": {"replicas": 2, "template": {"spec": POD_SPEC}}}, 30)
    assert (api.evictions, len(done.steps), bool(done.warnings)) == (evictions, evictions, warned)


@pytest.mark.parametrize(
    ("ready", "cordoned", "key", "settled"),
    [
        ("True", False, "node.kubernetes.io/not-ready", False),
        ("True", False, "node.kubernetes.io/unschedulable", False),
        ("True", True, "node.kubernetes.io/unschedulable", True),
        ("False", False, "node.kubernetes.io/not-ready", True),
        ("True", False, "node.cilium.io/agent-not-ready", False),
        ("True", False, "example.com/pool", True),
    ],
)
def test_only_a_taint_that_is_about_to_go_is_waited_for(ready, cordoned, key, settled):
    spec = {"unschedulable": cordoned, "taints": [{"key": key, "effect": "NoSchedule"}]}
    found = {"spec": spec, "status": {"conditions": [{"type": "Ready", "status": ready}]}}
    assert dns_spread.have_settled([found]) is settled
