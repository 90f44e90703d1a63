# SPDX-License-Identifier: GPL-3.0-or-later
"""What a connection to another control plane is given, with Ansible's own plugins."""

from __future__ import annotations

import subprocess
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import API_SERVER_MANIFEST
from ansible_collections.kubeops.cluster.plugins.plugin_utils._ansible import delegation
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.control_plane import ControlPlanes


@pytest.mark.parametrize(
    ("first", "asked"),
    [
        ({"failed": True, "msg": "no answer from its API server", "no_answer": True}, ["cp1", "cp2"]),
        ({"failed": True, "msg": "down", "rule": "control_plane_not_healthy"}, ["cp1", "cp2"]),
        ({"failed": True, "msg": "the API server refused it"}, ["cp1"]),
        ({"changed": False}, ["cp1"]),
    ],
)
def test_another_control_plane_is_asked(
    monkeypatch: pytest.MonkeyPatch, first: dict[str, Any], asked: list[str]
) -> None:
    answers = {"cp1": first, "cp2": {"changed": True}}
    hosts: list[str] = []

    def run_on(_self: ControlPlanes, host: str, *_call: Any, **_options: Any) -> dict[str, Any]:
        hosts.append(host)
        return answers[host]

    monkeypatch.setattr(ControlPlanes, "run_on", run_on)
    planes = ControlPlanes(cast(Any, SimpleNamespace()), {"groups": {"control_plane": ["cp1", "cp2"]}})
    assert planes.run("node_metadata", {}) == (asked[-1], answers[asked[-1]])
    assert hosts == asked


@pytest.mark.parametrize(
    ("first", "patience", "rounds"),
    [
        ({"failed": True, "msg": "down", "rule": "control_plane_not_healthy"}, 60, 2),
        ({"failed": True, "msg": "silent", "no_answer": True}, 60, 2),
        ({"failed": True, "msg": "down", "rule": "control_plane_not_healthy"}, 0, 1),
        # What no minute changes.
        ({"failed": True, "msg": "a worker", "rule": "not_a_control_plane"}, 60, 1),
        ({"failed": True, "msg": "off", "rule": "unreachable"}, 60, 1),
    ],
)
def test_the_only_api_server_gets_a_moment(
    monkeypatch: pytest.MonkeyPatch, first: dict[str, Any], patience: float, rounds: int
) -> None:
    answers = iter([first, {"changed": True}])
    asked: list[str] = []
    monkeypatch.setattr("time.sleep", lambda _: None)
    monkeypatch.setattr(ControlPlanes, "run_on", lambda _self, host, *_, **__: asked.append(host) or next(answers))
    planes = ControlPlanes(cast(Any, SimpleNamespace()), {"groups": {"control_plane": ["cp1"]}})
    host, result = planes.run("node_drain", {}, patience=patience)
    assert len(asked) == rounds and host == ("cp1" if rounds == 2 else "") and bool(host) != bool(result.get("failed"))


def test_a_host_that_leaves_is_not_asked(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ControlPlanes, "run_on", lambda _self, host, *_, **__: {"of": host})
    action = SimpleNamespace(_templar=SimpleNamespace(template=lambda value: value.replace("{{ node }}", "cp1")))
    variables = {"groups": {"control_plane": ["cp1", "cp2"]}, "kubeops_leaving": "{{ node }}"}
    assert ControlPlanes(cast(Any, action), variables).run("cluster_facts", {}) == ("cp2", {"of": "cp2"})


@pytest.mark.parametrize(
    ("limit", "fix"),
    [
        (None, "if a control plane failed earlier in this run, correct that first error"),
        ("w1", "run the playbook without --limit"),
    ],
)
def test_no_control_plane_answers(monkeypatch: pytest.MonkeyPatch, limit: str | None, fix: str) -> None:
    answer = {"failed": True, "msg": "this is no control plane. Fix: run it on one.", "rule": "not_a_control_plane"}
    monkeypatch.setattr(ControlPlanes, "run_on", lambda *_, **__: answer)
    variables = {"groups": {"control_plane": ["cp1"]}, **({"ansible_limit": limit} if limit else {})}
    host, result = ControlPlanes(cast(Any, SimpleNamespace()), variables).run("node_metadata", {})
    assert host == "" and result["rule"] == "no_healthy_control_plane"
    assert "cp1: this is no control plane. Fix: run it on one. Fix: " in result["msg"]
    assert fix in result["msg"] and ("--limit" in result["msg"]) == bool(limit)


@pytest.mark.parametrize(
    ("may_be_empty", "login", "with_manifest", "asked"),
    [
        (True, "uid=0", ["cp1", "cp2"], "cp1"),
        (True, "uid=0", ["cp2"], "cp2"),
        (True, "uid=0", [], ""),
        (True, "uid=1000", [], "cp1"),
        (True, "exit 1", [], "cp1"),
        (False, "uid=0", [], "cp1"),
    ],
)
def test_no_module_runs_where_root_finds_no_manifest(
    monkeypatch: pytest.MonkeyPatch,
    tmp_path: Path,
    may_be_empty: bool,
    login: str,
    with_manifest: list[str],
    asked: str,
) -> None:
    def connected(_action: Any, _variables: Any, host: str) -> Any:
        def shell(command: str) -> dict[str, int]:
            script = f"{login}; id() {{ echo $uid; }}; {command.replace(API_SERVER_MANIFEST, host)}"
            return {"rc": subprocess.run(["sh", "-c", script], cwd=tmp_path, check=False).returncode}

        return nullcontext(SimpleNamespace(shell=shell, module=lambda *_: {}))

    for name in with_manifest:
        (tmp_path / name).touch()
    monkeypatch.setattr(delegation, "connected", connected)
    variables = {"groups": {"control_plane": ["cp1", "cp2"]}, "hostvars": {"cp1": {}, "cp2": {}}}
    planes = ControlPlanes(cast(Any, SimpleNamespace()), variables, may_be_empty=may_be_empty)
    assert planes.run("live_settings", {})[0] == asked
