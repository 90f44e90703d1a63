# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin for kubeconfig: writes a control plane's admin.conf on the controller without logging it."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import failure
from ..plugin_utils._run import admin_kubeconfig
from ..plugin_utils._run.control_plane import OnAnyControlPlane


class ActionModule(OnAnyControlPlane):
    """Reads on a control plane, writes on the controller."""

    MODULE = "kubeops.cluster.kubeconfig"

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return where the file is and whether it changed."""
        result = super().run(tmp, task_vars)
        content, dest = result.pop("content", None), self._dest()
        if content is None:
            return result
        try:
            return {**result, **admin_kubeconfig.save(dest, str(content), dry=self._task.check_mode), "dest": str(dest)}
        except KubeopsError as error:
            return {"failed": True, **failure(error)}

    def before_creation(self) -> dict[str, Any]:
        """The file would be written."""
        return {"changed": True, "dest": str(self._dest())}

    def _dest(self) -> Path:
        return Path(str(self._task.args.get("dest", ""))).expanduser()
