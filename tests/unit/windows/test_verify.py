# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of windows_verify and the report of verify_windows, from API objects."""

from __future__ import annotations

from contextlib import nullcontext
from dataclasses import asdict, replace
from datetime import datetime, timezone
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify.model import Condition, SeenNode
from ansible_collections.kubeops.cluster.plugins.module_utils._health.windows import network, workload
from ansible_collections.kubeops.cluster.plugins.modules import registered_nodes
from ansible_collections.kubeops.cluster.plugins.plugin_utils._windows import report

NOW = datetime(2026, 12, 9, 9, tzinfo=timezone.utc)
LONG_AGO, JUST_NOW = "2026-12-09T08:00:00Z", "2026-12-09T08:59:50Z"
NODE = {
    "metadata": {"name": "win1", "labels": {workload.BUILD_LABEL: "10.0.26100"}},
    "status": {"conditions": [{"type": "Ready", "status": "True"}], "nodeInfo": {"kubeletVersion": "v1.36.3"}},
}
EXPECTED = network.Expected(["win1"])
CRASHED = {"restartCount": 4, "lastState": {"terminated": {"exitCode": 1, "message": "Access\nis denied"}}}


def pod(ready: bool = True, started: str = LONG_AGO, since: str = LONG_AGO, **container: Any) -> dict[str, Any]:
    status = {
        "conditions": [{"type": "Ready", "status": str(ready), "lastTransitionTime": since}],
        "containerStatuses": [{"name": "c", "state": {"running": {"startedAt": started}}, **container}],
    }
    return {"metadata": {"name": "p"}, "spec": {"nodeName": "win1"}, "status": status}


def failures(proxies: list[dict[str, Any]], expected: network.Expected = EXPECTED) -> str:
    observed = network.Observed({"win1": NODE}, {network.FLANNEL: [pod()], network.PROXY: proxies}, NOW)
    return " | ".join(check.detail for check in network.checks(expected, observed) if not check.passed)


@pytest.mark.parametrize(
    ("proxies", "text"),
    [
        ([], "has no pod on this node"),
        ([{**pod(), "spec": {"nodeName": "win2"}}], "has no pod on this node"),
        ([{**pod(), "metadata": {"name": "p", "deletionTimestamp": JUST_NOW}}], "has no pod on this node"),
        ([pod(ready=False)], "is not ready"),
        ([pod(ready=False, state={"waiting": {"reason": "CrashLoopBackOff"}}, **CRASHED)], "code 1: Access is denied"),
        ([pod(started=JUST_NOW, **CRASHED)], "ready for 10 s, less than 30 s; 4 restarts"),
        ([pod(since=JUST_NOW)], "ready for 10 s"),
    ],
)
def test_a_ready_node_fails_without_steady_pods(proxies: list[dict[str, Any]], text: str) -> None:
    assert text in failures(proxies)


def test_old_restarts_do_not_matter() -> None:
    assert failures([pod(**CRASHED)]) == ""


def test_the_status_from_before_an_upgrade_does_not_count() -> None:
    assert "ready for 0 s" in failures([pod()], replace(EXPECTED, not_before=NOW))
    assert "reports version v1.36.3, expected v1.36.4" in failures([pod()], replace(EXPECTED, version="v1.36.4"))


@pytest.mark.parametrize("required", [True, False])
def test_missing_daemon_sets_fail_at_once_if_they_are_required(required: bool) -> None:
    expected, observed = replace(EXPECTED, daemon_sets=required), network.Observed({"win1": NODE}, {}, NOW)
    assert network.hopeless(expected, observed) is required
    assert all(check.passed for check in network.checks(expected, observed)) is not required


NO_NETWORK = Condition(False, "KubeletNotReady: container runtime network not ready: NetworkReady=false")


@pytest.mark.parametrize(
    ("ready", "created", "verified", "unfinished"),
    [
        (NO_NETWORK, JUST_NOW, "", True),
        (NO_NETWORK, "2026-11-01T00:00:00Z", "", True),
        (Condition(True), JUST_NOW, "", True),
        (Condition(True), JUST_NOW, "flannel", False),
        (Condition(False, "NodeStatusUnknown"), "2026-11-01T00:00:00Z", "", False),
    ],
)
def test_add_nodes_finishes_interrupted_nodes(ready: Condition, created: str, verified: str, unfinished: bool) -> None:
    nodes = {
        "cp1": SeenNode(Condition(True), verified_network="flannel", made_at="2026-10-01T00:00:00Z"),
        "win1": SeenNode(ready, verified_network=verified, made_at=created, testable=False),
    }
    assert network.unfinished(nodes, NOW) == ["win1"] * unfinished


def test_registered_nodes_reports_an_interrupted_first_node(monkeypatch: pytest.MonkeyPatch) -> None:
    nodes = {"cp1": SeenNode(Condition(True)), "win1": SeenNode(NO_NETWORK, testable=False)}
    monkeypatch.setattr(registered_nodes, "admin", lambda: nullcontext(SimpleNamespace(require_healthy=lambda: None)))
    monkeypatch.setattr(registered_nodes.probe, "nodes", lambda _client: nodes)
    assert registered_nodes.run(None)["unfinished"] == ["win1"]


def client(**states: dict[str, Any]) -> dict[str, Any]:
    made = workload.client_pod("windows-0", NODE, "", {"service": "http://s", "dns": "http://n"})
    return {**made, "status": {"containerStatuses": [{"name": name, "state": one} for name, one in states.items()]}}


def test_the_report_has_each_result_and_fix() -> None:
    failed = {"terminated": {"exitCode": 6, "message": "curl: (6) Could not resolve host\n"}}
    done = client(volume={"terminated": {"exitCode": 0}}, service={"running": {}}, dns=failed)
    checks = [*report.of_server("win1", None, "timed out"), *map(asdict, workload.results(done, ""))]
    lines = [" ".join(line.split()) for line in report.text("heading", {"win1": None}, checks).splitlines()]
    assert [line for line in lines if line.startswith(("ok", "FAIL"))] == [
        "FAIL connection cannot gather facts: timed out",
        "ok test pod started mcr.microsoft.com/windows/nanoserver:ltsc2025",
        "ok volume can read a volume as ContainerUser",
        "FAIL service cannot connect to a Service: it did not finish",
        "FAIL dns cannot connect to a Service by its DNS name: exit code 6 curl: (6) Could not resolve host",
    ]
    assert sum(line.startswith("Fix: ") for line in lines) == 3


@pytest.mark.parametrize(("reason", "finished"), [("ContainerCreating", False), ("ImagePullBackOff", True)])
def test_a_pod_that_does_not_start_is_reported_with_its_event(reason: str, finished: bool) -> None:
    waiting = client(volume={"waiting": {"reason": reason}})
    (check,) = workload.results(waiting, "failed to setup network for sandbox")
    assert not check.passed and reason in check.detail and "failed to setup network" in check.detail
    assert workload.finished(waiting) is finished
