# SPDX-License-Identifier: GPL-3.0-or-later
"""A step whose module has an action of its own."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible.playbook.task import Task
from ansible_collections.kubeops.cluster.plugins.action import node_step
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.step import RoleStep


class Action:
    """Stands for the module's action."""

    def __init__(self, error: Exception | None = None) -> None:
        self.error, self.cleaned, self.options = error, False, {}

    def run(self, task_vars: Any = None) -> dict[str, Any]:
        if self.error:
            raise self.error
        return {"changed": True}

    def cleanup(self) -> None:
        self.cleaned = True


@pytest.mark.parametrize("error", [None, ValueError("lost")])
def test_what_it_copied_to_the_node_is_removed(error: Exception | None, monkeypatch: pytest.MonkeyPatch) -> None:
    """Ansible cleans up after the task's own action alone."""
    inner, task = Action(error), Task()
    task.args = {"name": "bundle"}

    def get(_name: str, task: Task, **_others: Any) -> Action:
        inner.options = task.args
        return inner

    monkeypatch.setattr(node_step.action_loader, "get", get)
    step = node_step.ActionModule(task, SimpleNamespace(_shell=None), None, None, None, None)
    if error:
        with pytest.raises(ValueError, match="lost"):
            step._call(RoleStep("role", "bundle_install", dict), {"bundle": "/b"}, {})
    else:
        assert step._call(RoleStep("role", "bundle_install", dict), {"bundle": "/b"}, {}) == {"changed": True}
    assert inner.cleaned
    assert inner.options == {"bundle": "/b"}
    assert task.args == {"name": "bundle"}
