# SPDX-License-Identifier: GPL-3.0-or-later
"""Why a node lacks a test pod: a fault of the cluster, or something that only keeps the test from running."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify import pods, unlocked
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.health import pod_test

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
        (
            [{**pod(True), "metadata": {"name": "echo-1", "creationTimestamp": "2020-01-01T00:00:00Z"}}],
            [],
            True,
            True,
            "kubelet",
        ),
        ([pod(True)], [event("Pulling")], False, False, "still being pulled"),
        ([pod(True)], [event("Pulling"), event("Failed", PULL)], False, True, "lookup registry"),
        ([pod(True)], [event("Failed", PULL), event("Pulled", "Successfully pulled", "echo-2")], True, True, "lookup"),
        ([pod(True)], [event("Failed", PULL), event("Pulled", "already present", "echo-2")], False, True, "lookup"),
        ([pod(True)], [event("FailedCreatePodSandBox", "failed to pull image pause")], True, True, "pause"),
        ([pod(True)], [event("Unhealthy", "Readiness probe failed")], True, False, "Readiness"),
    ],
)
def test_verdicts(listed: list[Any], events: list[Any], fault: bool, error: bool, reason: str) -> None:
    found = unlocked.judge(["w1"], listed, events, 60)["w1"]
    assert (found["fault"], found["error"]) == (fault, error)
    assert reason in found["reason"]


def test_only_namespaces_of_test_pods_are_deleted() -> None:
    api = Mock()
    with pytest.raises(KubeopsError, match="not a namespace of test pods"):
        unlocked.remove(api, Mock(), "kube-system")
    api.delete.assert_not_called()


def test_after_an_outage_a_kubelet_gets_the_minute_of_its_back_off(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(unlocked.sample, "age", lambda created: 65)
    timeouts = (pod_test.START_SECONDS, pod_test.AFTER_OUTAGE_SECONDS)
    assert [unlocked.judge(["w1"], [pod(True)], [], timeout)["w1"]["error"] for timeout in timeouts] == [True, False]
