# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of reachability: runs the module on Linux hosts, and a PowerShell script on Windows servers."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action import ActionBase

from ..plugin_utils._operations.windows import windows_reachability
from ..plugin_utils._run import host


class ActionModule(ActionBase):
    """Tests the network paths of one host."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the same result for both operating systems."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        here = host.of_task(self, task_vars or {})
        if not here.windows:
            return {**result, **self._execute_module("kubeops.cluster.reachability", task_vars=task_vars)}
        host.without_sudo(self)
        targets = windows_reachability.targets(here, self._task.args)
        options = windows_reachability.script_options(targets, float(self._task.args.get("timeout") or 0))
        answer = self._execute_module("ansible.windows.win_powershell", options, task_vars=task_vars)
        if answer.get("failed"):
            return {**result, **answer}
        return {**result, "changed": False, **windows_reachability.results(targets, answer["result"])}
