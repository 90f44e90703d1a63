# SPDX-License-Identifier: GPL-3.0-or-later
"""Which events of a run get into its report."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible.utils.context_objects import CLIArgs
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output import report_callback
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.report import existing

PLAN = {"playbook": "create_cluster", "cluster": "production", "hosts": ["w1"], "changes": []}
STATS = SimpleNamespace(processed={"w1": 1, "w2": 1})


def event(action: str, found: dict[str, Any], host: str = "w1", **task: Any) -> Any:
    given = {"args": {}, "name": "A task", "delegate_to": None, "ignore_unreachable": False, "_parent": None, **task}
    named = SimpleNamespace(get_name=lambda: host)
    return SimpleNamespace(_task=SimpleNamespace(action=action, **given), _result=found, _host=named)


@pytest.fixture
def callback(monkeypatch: pytest.MonkeyPatch) -> report_callback.ReportCallback:
    monkeypatch.setattr(report_callback.context, "CLIARGS", CLIArgs({"check": False}))
    made = report_callback.ReportCallback()
    made._display = SimpleNamespace(display=lambda _: None, warning=pytest.fail)
    made.v2_playbook_on_start(SimpleNamespace(_file_name="/playbooks/create_cluster.yml"))
    return made


def wanted(callback: report_callback.ReportCallback, path: Path) -> None:
    report = {"report": {"file": str(path), "cluster": "production"}}
    callback.v2_runner_on_ok(event("kubeops.cluster.preflight", report, args={"phase": "playbook"}))


def test_a_run_with_a_report(callback: report_callback.ReportCallback, tmp_path: Path) -> None:
    path = tmp_path / "report.html"
    wanted(callback, path)
    callback.v2_runner_on_ok(event("kubeops.cluster.submit_plan", {"plan": PLAN}))
    items = {
        "msg": "One or more items failed",
        "results": [{"failed": True, "item": "a", "msg": "no disk. Fix: buy one"}],
    }
    callback.v2_runner_on_failed(event("ansible.builtin.copy", items))
    callback.v2_runner_on_failed(event("ansible.builtin.copy", items, "w2"))
    callback.v2_runner_on_failed(event("ansible.builtin.copy", {"msg": "not counted"}), ignore_errors=True)
    callback.v2_runner_on_unreachable(event("ansible.builtin.ping", {"msg": "timeout"}, "w2"))
    finding = {
        "rule": "a",
        "level": "error",
        "variable": "kubeops_vip",
        "value": "b",
        "message": "no address",
        "fix": "c",
    }
    refused = {"msg": "Preflight found 1 error", "findings": [finding, {**finding, "level": "warning"}]}
    callback.v2_runner_on_failed(event("kubeops.cluster.preflight", refused))
    callback.v2_playbook_on_stats(STATS)
    parts = existing.read(path)["parts"]
    assert parts["drift"]["hosts"] == ["w1"]
    told = [(one["hosts"], one["message"], one["fix"]) for one in parts["failures"]["create_cluster"]["failures"]]
    assert told == [
        (["w1", "w2"], "a: no disk.", "buy one"),
        (["w2"], "the host is unreachable", ""),
        (["w1"], "kubeops_vip = b: no address", "c"),
    ]


def test_a_run_without_one(callback: report_callback.ReportCallback, tmp_path: Path) -> None:
    callback.v2_runner_on_ok(event("kubeops.cluster.preflight", {}, args={"phase": "playbook"}))
    callback.v2_playbook_on_stats(STATS)
    assert not list(tmp_path.iterdir())


def test_a_report_that_cannot_be_written_is_a_warning(callback: report_callback.ReportCallback, tmp_path: Path) -> None:
    warnings: list[str] = []
    callback._display.warning = warnings.append
    path = tmp_path / "report.html"
    path.write_text("something else since", encoding="utf-8")
    wanted(callback, path)
    callback.v2_playbook_on_stats(STATS)
    assert len(warnings) == 1
    assert path.read_text(encoding="utf-8") == "something else since"


def test_tasks_by_what_they_were_asked_for() -> None:
    asked = report_callback.asked_for
    function = "health/check.py:report"
    assert asked("kubeops.cluster.role_plan", {"function": function}) == f"role_plan {function}"
    assert asked("kubeops.cluster.api_probe", {"server": "a", "state": "stopped"}) == "api_probe stopped"
    assert asked("kubeops.cluster.submit_plan", {"playbook": "a"}) == "submit_plan"
    assert asked("ansible.builtin.copy", {"state": "stopped"}) == ""
