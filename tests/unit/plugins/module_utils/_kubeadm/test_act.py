# SPDX-License-Identifier: GPL-3.0-or-later
"""What a join does to an etcd member that is already promoted, and to a kubelet that backs off."""

from __future__ import annotations

from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import act

PHASES = (Path(__file__).parents[3] / "fixtures/kubeadm/1.36.3/join_help_phases.txt").read_text(encoding="utf-8")
OLDER = "".join(line for line in PHASES.splitlines(keepends=True) if not line.startswith("etcd-join"))


@pytest.mark.parametrize(
    ("usage", "given", "skipped"),
    [
        pytest.param(PHASES, {}, ["etcd-join"], id="the phase is skipped"),
        pytest.param(PHASES, {"skipPhases": ["preflight"]}, ["preflight", "etcd-join"], id="beside others"),
        pytest.param(OLDER, {}, None, id="kubeadm would refuse a phase that it lacks"),
    ],
)
def test_the_member_stays_as_it_is(usage: str, given: dict[str, Any], skipped: list[str] | None) -> None:
    runner = cast(Any, SimpleNamespace(run=lambda _argv, **_options: SimpleNamespace(stdout=usage)))
    document = act.without_etcd(runner, {"kind": "JoinConfiguration", **given})
    assert (document["kind"], document.get("skipPhases")) == ("JoinConfiguration", skipped)


@pytest.mark.parametrize("fails", [False, True])
@pytest.mark.parametrize(
    ("role", "events", "restarted_at"),
    [
        ("control_plane", "start wait manifest wait ready wait", ["ready"]),
        ("control_plane", "start manifest wait", []),
        ("control_plane", "start manifest certificate ready", []),
        ("control_plane", "start ready", []),
        ("control_plane", "manifest ready", []),
        ("worker", "start manifest ready", []),
    ],
)
def test_the_kubelet_restarts_once_if_it_lacks_a_certificate_when_its_api_server_is_ready(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, role: str, events: str, restarted_at: list[str], fails: bool
) -> None:
    """The first event precedes the join. Each later one happens during a pause of the watcher."""
    coming, past, restarts = [*events.split(), "end"], list[str](), list[str]()

    def wait(_seconds: float) -> bool:
        past.append(coming.pop(0))
        (tmp_path / past[-1]).touch()
        return not coming

    def restart(_runner: object) -> None:
        restarts.append(past[-1])
        if fails:
            raise KubeopsError("systemctl restart kubelet failed")

    monkeypatch.setattr(act.api, "API_SERVER_MANIFEST", str(tmp_path / "manifest"))
    monkeypatch.setattr(act.paths, "KUBELET_CLIENT", str(tmp_path / "certificate"))
    monkeypatch.setattr(act.api, "own_url", lambda: "url" if "manifest" in past else "")
    monkeypatch.setattr(act.local_health, "healthy", lambda name: name == "kube-apiserver" and "ready" in past)
    monkeypatch.setattr(act.kubelet_unit, "restart", restart)
    monkeypatch.setattr(act.clock, "meanwhile", lambda watcher, _: nullcontext(watcher(SimpleNamespace(wait=wait))))
    monkeypatch.setattr(act, "_kubeadm", lambda *_: [])
    wait(0)
    assert act.join(cast(Any, None), {}, role, lambda: None) == []
    assert restarts == restarted_at


@pytest.mark.parametrize("role", ["control_plane", "worker"])
def test_a_join_is_unfinished_until_its_last_file_is_written(monkeypatch: pytest.MonkeyPatch, role: str) -> None:
    done: list[str] = []
    monkeypatch.setattr(act.command, "version", lambda _runner: "")
    monkeypatch.setattr(act.command, "config_file", lambda *_given: nullcontext(""))
    monkeypatch.setattr(act.command, "validate", lambda *_given: None)
    monkeypatch.setattr(act.command, "run", lambda *_given: done.append("kubeadm"))
    monkeypatch.setattr(act.journal, "begin", lambda *_given: done.append("begin"))
    monkeypatch.setattr(act.journal, "end", lambda: done.append("end"))
    act.join(cast(Any, None), {}, role, lambda: done.append("kube-vip"))
    assert done == ["begin", "kubeadm", "kube-vip", "end"]
