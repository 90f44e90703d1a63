# SPDX-License-Identifier: GPL-3.0-or-later
"""Why a node lacks a test pod: a fault of the cluster, or something that only keeps the test from running."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify import pods, unlocked
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify.model import pod_condition
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.health import diagnosis

PULL = 'Failed to pull image "agnhost:2.53": dial tcp: lookup registry.k8s.io'


def pod(scheduled: bool) -> dict[str, Any]:
    spec = pods.daemon_set("agnhost", ["w1"])["spec"]["template"]["spec"]
    return {"metadata": {"name": "echo-1"}, "spec": {**spec, **({"nodeName": "w1"} if scheduled else {})}, "status": {}}


def event(reason: str, message: str = "", about: str = "echo-1") -> dict[str, Any]:
    kind = "Normal" if reason.startswith("Pull") else "Warning"
    return {"reason": reason, "message": message, "type": kind, "involvedObject": {"name": about}}


@pytest.mark.parametrize(
    ("listed", "events", "fault", "error", "reason"),
    [
        ([], [], True, False, "has created no pod"),
        ([], [event("FailedCreate", "violates PodSecurity", "echo")], False, True, "violates PodSecurity"),
        ([pod(False)], [], True, False, "the scheduler"),
        ([pod(False)], [event("FailedScheduling", "1 Too many pods")], False, True, "Too many pods"),
        ([pod(True)], [], True, False, "the kubelet has not accepted"),
        ([pod(True)], [event("Pulling")], False, False, "still being pulled"),
        ([pod(True)], [event("Pulling"), event("Failed", PULL)], False, True, "lookup registry"),
        ([pod(True)], [event("Failed", PULL), event("Pulled", "Successfully pulled", "echo-2")], True, True, "lookup"),
        ([pod(True)], [event("Failed", PULL), event("Pulled", "already present", "echo-2")], False, True, "lookup"),
        ([pod(True)], [event("FailedCreatePodSandBox", "failed to pull image pause")], True, True, "pause"),
        ([pod(True)], [event("Unhealthy", "Readiness probe failed")], True, False, "Readiness"),
    ],
)
def test_verdicts(listed: list[Any], events: list[Any], fault: bool, error: bool, reason: str) -> None:
    found = unlocked.judge(["w1"], listed, events)["w1"]
    assert (found["fault"], found["error"]) == (fault, error)
    assert reason in found["reason"]


def test_only_namespaces_of_test_pods_are_deleted() -> None:
    api = Mock()
    with pytest.raises(KubeopsError, match="not a namespace of test pods"):
        unlocked.remove(api, Mock(), "kube-system")
    api.delete.assert_not_called()


def waited(monkeypatch: pytest.MonkeyPatch, limits: Any, pods_at: Any, events: list[Any]) -> tuple[float, Any]:
    """The seconds until the wait ends, and its verdicts. pods_at: returns the pods at a time."""
    now = [0.0]
    monkeypatch.setattr(unlocked.clock, "monotonic", lambda: now[0])
    monkeypatch.setattr(unlocked.clock.time, "sleep", lambda seconds: now.__setitem__(0, now[0] + seconds))
    api = Mock(items=lambda path: events if path.endswith("events") else pods_at(now[0]))
    found: Any = {"namespace": "a", "without_pods": {"failed": {}, "untested": {}}}
    unlocked._wait(api, found, ["w1"], limits)
    return now[0], {kind: own["w1"] for kind, own in found["without_pods"].items() if own}


DIAGNOSIS = unlocked.Limits(**diagnosis.POD_LIMITS)
NOT_READY = f"the pod is not ready: {pod_condition(pod(True)).reason}"
SANDBOX = event("FailedCreatePodSandBox", "no addresses")


@pytest.mark.parametrize(
    ("limits", "events", "seconds", "verdict"),
    [
        (DIAGNOSIS, [], 12.5, {"failed": "the kubelet has not accepted the pod"}),
        (DIAGNOSIS, [event("Pulling"), event("Pulled", "Successfully pulled")], 25, {"failed": NOT_READY}),
        (DIAGNOSIS, [event("Pulled", "already present")], 12.5, {"failed": NOT_READY}),
        (DIAGNOSIS, [event("Pulling")], 30, {"untested": "the image is still being pulled"}),
        (unlocked.Limits(180), [], 180, {"failed": "the kubelet has not accepted the pod"}),
        (unlocked.Limits(180), [SANDBOX], 15.5, {"failed": "no addresses"}),
    ],
)
def test_how_long_a_pod_without_progress_is_awaited(monkeypatch, limits, events, seconds, verdict) -> None:
    assert waited(monkeypatch, limits, lambda _now: [pod(True)], events) == (seconds, verdict)


def test_a_slow_cluster_that_makes_progress_has_no_fault(monkeypatch: pytest.MonkeyPatch) -> None:
    stages = [[], [pod(False)], [pod(True)], [{**pod(True), "status": {"startTime": "2026-01-01T00:00:00Z"}}]]
    found = waited(monkeypatch, DIAGNOSIS, lambda now: stages[int(now // 9)], [])
    assert found == (30, {"untested": "the pods were still starting after 30 s"})
