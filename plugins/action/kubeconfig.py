# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin for kubeconfig: writes a control plane's admin.conf on the controller without logging it."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from ansible.plugins.action import ActionBase

from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import failure
from ..plugin_utils._run import admin_kubeconfig
from ..plugin_utils._run.control_plane import run_anywhere


class ActionModule(ActionBase):
    """Reads on a control plane, writes on the controller."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return where the file is and whether it changed."""
        super().run(tmp, task_vars)
        result = run_anywhere(self, "kubeops.cluster.kubeconfig", task_vars or {})
        content = result.pop("content", None)
        dest = Path(str(self._task.args.get("dest", ""))).expanduser()
        if content is None:
            return self._without_cluster(result, dest)
        try:
            return {**result, **admin_kubeconfig.save(dest, str(content), dry=self._task.check_mode), "dest": str(dest)}
        except KubeopsError as error:
            return {"failed": True, **failure(error)}

    def _without_cluster(self, result: dict[str, Any], dest: Path) -> dict[str, Any]:
        """In check mode, before the cluster exists, report that the file would be written."""
        if self._task.check_mode and result.get("rule") == "no_healthy_control_plane":
            return {"changed": True, "dest": str(dest), "control_plane": ""}
        return result
