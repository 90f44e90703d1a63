# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of kubeadm_reconfigure: shows the log of a failed component only with -v."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action import ActionBase

from ..plugin_utils._run import several_lines

MODULE = "kubeops.cluster.kubeadm_reconfigure"


class ActionModule(ActionBase):
    """Runs the module on the node."""

    _supports_async = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Run the module."""
        super().run(tmp, task_vars)
        later = bool(self._task.async_val)
        return several_lines.shown(self._execute_module(module_name=MODULE, task_vars=task_vars, wrap_async=later))
