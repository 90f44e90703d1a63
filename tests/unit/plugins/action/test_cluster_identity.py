# SPDX-License-Identifier: GPL-3.0-or-later
"""cluster_identity queries a healthy control plane, or else reads files. Finding none is not a failure."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible.errors import AnsibleActionFail
from ansible_collections.kubeops.cluster.plugins.action import cluster_identity

NOBODY = {"failed": True, "msg": "nobody answers", "rule": "no_healthy_control_plane"}
KNOWN = {"changed": False, "text": "the cluster production (...)"}


@pytest.mark.parametrize(
    ("answers", "text", "host"),
    [
        ([KNOWN], KNOWN["text"], "cp1"),
        ([NOBODY, KNOWN], KNOWN["text"], "cp1"),
        ([NOBODY, NOBODY], "the cluster production (no control plane node could be queried)", ""),
    ],
    ids=["it serves", "it is down", "there is none"],
)
def test_whom_it_asks(monkeypatch: pytest.MonkeyPatch, answers: list[dict[str, Any]], text: str, host: str) -> None:
    asked: list[bool] = []

    def run(_module: str, arguments: dict[str, Any], _try_next: object) -> tuple[str, dict[str, Any]]:
        asked.append(arguments["offline"])
        return "cp1", dict(answers[len(asked) - 1])

    monkeypatch.setattr(cluster_identity, "ControlPlanes", lambda *_: SimpleNamespace(run=run))
    monkeypatch.setattr(cluster_identity.ActionBase, "run", lambda *_: {})
    action = object.__new__(cluster_identity.ActionModule)
    action._task = SimpleNamespace(args={"name": "production"})
    result = action.run()
    assert asked == [False, True][: len(answers)]
    assert (result["text"], result["control_plane"], result.get("failed", False)) == (text, host, False)


@pytest.mark.parametrize("name", ["", None])
def test_a_blank_name_cannot_be_confirmed(monkeypatch: pytest.MonkeyPatch, name: str | None) -> None:
    monkeypatch.setattr(cluster_identity, "ControlPlanes", lambda *_: None)
    monkeypatch.setattr(cluster_identity.ActionBase, "run", lambda *_: {})
    action = object.__new__(cluster_identity.ActionModule)
    action._task = SimpleNamespace(args={"name": name})
    with pytest.raises(AnsibleActionFail, match="set kubeops_cluster_name"):
        action.run()
