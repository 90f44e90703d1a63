# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of package_lists: reads the signing keys that are files on the controller."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action import ActionBase

from ..plugin_utils._ansible import actions
from ..plugin_utils._operations.create import signing_keys

MODULE = "kubeops.cluster.package_lists"


class ActionModule(ActionBase):
    """Gives the module URLs as they are, and files as their content."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        keys = signing_keys.options(self._task.args.get("keys") or {}, lambda file: str(actions.find_file(self, file)))
        contents = {**(self._task.args.get("contents") or {}), **keys["contents"]}
        arguments = {**self._task.args, **keys, "contents": contents}
        result: dict[str, Any] = self._execute_module(module_name=MODULE, module_args=arguments, task_vars=task_vars)
        return result
