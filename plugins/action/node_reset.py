# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of node_reset: runs the module on Linux nodes, and the steps of a reset on Windows nodes."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from typing import Any

from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import failure
from ..module_utils._core.plan import Step
from ..module_utils._network.cni.vxlan import HNS_NETWORK
from ..plugin_utils._ansible import actions
from ..plugin_utils._operations.windows import windows_reset, windows_steps
from ..plugin_utils._operations.windows.either_system import EitherSystem
from ..plugin_utils._windows import reset


class ActionModule(EitherSystem):
    """Resets one node."""

    module = "kubeops.cluster.node_reset"

    def on_windows(self, answer: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        """Carry out the plan, except in check mode, and return it."""
        steps = list(reset.plan(answer["windows"]))
        plan = [{"action": step.action, "target": step.target, "reason": step.reason} for step in steps]
        result: dict[str, Any] = {"changed": bool(steps), "plan": plan}
        for step in [] if self._task.check_mode else steps:
            done = self._run_step(step, task_vars) if step.data else self._remove_network(task_vars)
            if done.get("failed"):
                return {**result, **done, "msg": f"Cannot {step.action} {step.target}: {done.get('msg')}"}
        return result if self._task.check_mode else {**result, "ansible_facts": {"kubeops_node": {}}}

    def _run_step(self, step: Step, task_vars: dict[str, Any]) -> Mapping[str, Any]:
        return dict(self._execute_module(step.data["module"], dict(step.data["options"]), task_vars=task_vars))

    def _remove_network(self, task_vars: dict[str, Any]) -> Mapping[str, Any]:
        options = windows_steps.script("remove_network", {"Name": HNS_NETWORK})
        remove = partial(self._execute_module, "ansible.windows.win_powershell", options, task_vars=task_vars)
        try:
            windows_reset.remove_network(actions.connection(self), remove, partial(self.gather, task_vars))
        except KubeopsError as error:
            return {"failed": True, **failure(error)}
        return {}
