# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of network_change: logs in again after the change, and only then confirms it."""

from __future__ import annotations

from typing import Any

from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.action import ActionBase

from ..plugin_utils._ansible import actions

MODULE = "kubeops.cluster.network_change"
CUT_OFF = "SSH stopped responding, so the node undoes the change within a minute. Do not repeat it"


class ActionModule(ActionBase):
    """Runs the module twice."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the result of the confirmation, or of the change if that has failed."""
        super().run(tmp, task_vars)
        changed = dict(self._execute_module(MODULE, self._task.args, task_vars=task_vars))
        if "pending" not in changed:
            return changed
        try:
            # A firewall can keep an established connection, and refuse new ones.
            actions.connection(self).reset()
            return dict(self._execute_module(MODULE, {"confirm": changed["pending"]}, task_vars=task_vars))
        except AnsibleConnectionFailure as error:
            return {"failed": True, "msg": f"{CUT_OFF}: {error}"}
