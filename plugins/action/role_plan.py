# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decisions of a role, made on the controller by a function in plugin_utils/_operations."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..module_utils._core.errors import KubeopsError
from ..plugin_utils._operations.registry import function
from ..plugin_utils._run import host, inputs, output_path, several_lines
from ..plugin_utils._run.step import SHOWN, WRITTEN

display = Display()


class ActionModule(ActionBase):
    """Nothing runs on the node."""

    _requires_connection = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the values, or fail with the refusal."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        __, options = self.validate_argument_spec(inputs.OPTIONS)
        here = host.of_task(self, task_vars or {})
        given = inputs.of_task(here, options["inputs"], options["per_host"])
        try:
            decided = dict(function(options["function"])(here, **given) or {})
            for path, text in decided.pop(WRITTEN, {}).items():
                if path and not self._task.check_mode:
                    output_path.write(path, text)
        except KubeopsError as error:
            return several_lines.refused(result, error)
        for line in decided.get(SHOWN, ()):
            display.display(line)
        return {**result, "changed": False, **decided}
