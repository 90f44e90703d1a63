# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Base of actions that run their module on Linux nodes, and derive the same result from facts on Windows nodes."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action import ActionBase

from ..._run import host
from . import windows_facts


class EitherSystem(ActionBase):
    """A subclass names its module and implements on_windows."""

    module = ""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the result of the module, or of on_windows."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        variables = task_vars or {}
        here = host.of_task(self, variables)
        if not here.windows:
            return {**result, **self._execute_module(module_name=self.module, task_vars=variables)}
        host.without_sudo(self)
        answer = self.gather(variables)
        return {**result, **(self.on_windows(answer, variables) if "windows" in answer else answer)}

    def gather(self, task_vars: dict[str, Any]) -> dict[str, Any]:
        """The result of windows_node_facts."""
        options = windows_facts.question(host.of_task(self, task_vars))
        return dict(self._execute_module("kubeops.cluster.windows_node_facts", options, task_vars=task_vars))

    def on_windows(self, answer: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        """The action's result, given that of windows_node_facts."""
        raise NotImplementedError
