# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries out one step of a node: its options are decided in plugin_utils/_operations."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import partial
from typing import Any

from ansible.plugins.action import ActionBase
from ansible.plugins.loader import action_loader

from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import failure
from ..plugin_utils._ansible import actions
from ..plugin_utils._operations.registry import fits, step_of
from ..plugin_utils._run import host, inputs, several_lines
from ..plugin_utils._run.control_plane import ControlPlanes
from ..plugin_utils._run.maintenance import Maintenance, succeeded
from ..plugin_utils._run.step import COLLECTION, RoleStep


class ActionModule(ActionBase):
    """Runs the step's module, or the action of the same name."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the module's result; unchanged if the step does not apply to the host."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        __, given = self.validate_argument_spec({"options": {"type": "dict", "default": {}}, **inputs.OPTIONS})
        here = host.of_task(self, task_vars or {})
        if here.windows:
            host.without_sudo(self)
        try:
            step = step_of(given["function"]).given(inputs.of_task(here, given["inputs"], given["per_host"]))
            options = step.options(here) if fits(step, here) else None
            if options is None:
                reason = "The step does not apply to this host"
                return {**result, "changed": False, "skipped": True, "skip_reason": reason}
            answer = self._carry_out(step, here, {**options, **given["options"]}, task_vars or {})
        except KubeopsError as error:
            return several_lines.shown({**result, "failed": True, **failure(error)})
        if step.refuse and not answer.get("failed"):
            try:
                step.refuse(here, answer)
            except KubeopsError as error:
                answer.update(failed=True, **failure(error))
        return several_lines.shown(answer)

    def _carry_out(
        self, step: RoleStep, here: host.Host, options: Mapping[str, Any], task_vars: dict[str, Any]
    ) -> dict[str, Any]:
        if step.procedure:
            return {"changed": False, **step.procedure(ControlPlanes(self, task_vars), here, options)}
        call = partial(self._call, step, options, task_vars)
        # In check mode the module asks the guard itself.
        disruption = (
            None if self._task.check_mode or not step.disrupts else step.disrupts(here, partial(self._dry, call))
        )
        if disruption is None:
            return call()
        return Maintenance(ControlPlanes(self, task_vars), here, here.name, disruption).around(call)

    def _dry(self, call: Callable[[], dict[str, Any]]) -> dict[str, Any]:
        """Raises KubeopsError if the module refuses: the real run must not follow without maintenance."""
        self._task.check_mode = True
        try:
            return succeeded(call())
        finally:
            self._task.check_mode = False

    def _call(self, step: RoleStep, options: Mapping[str, Any], task_vars: dict[str, Any] | None) -> dict[str, Any]:
        name = step.module if "." in step.module else COLLECTION + step.module
        if step.whole_cluster and not action_loader.has_plugin(name):
            control_planes = ControlPlanes(self, task_vars or {})
            asked, answer = control_planes.run(name, options, patience=step.patience)
            return {**answer, "control_plane": asked}
        if not action_loader.has_plugin(name):
            found: dict[str, Any] = self._execute_module(
                module_name=name, module_args=dict(options), task_vars=task_vars
            )
            return found
        return actions.run_other(self, name, options, task_vars)
