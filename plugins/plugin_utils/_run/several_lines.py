# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints multi-line failure messages. Before ansible-core 2.19, line breaks are printed escaped."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible import constants
from ansible.plugins.action import ActionBase
from ansible.release import __version__
from ansible.utils.display import Display

from ...module_utils._core.errors import VERBOSE, KubeopsError
from ...module_utils._core.module_call import failure
from ...module_utils._version.version import numbers
from . import output

display = Display()
# Newer versions print a failure message themselves, before the result.
PRINTED = numbers(__version__) >= (2, 19)


def shown(result: dict[str, Any]) -> dict[str, Any]:
    """Print a multi-line failure message unchanged, and keep a one-line version in the result. Logs are for -v."""
    if not display.verbosity:
        result.pop(VERBOSE, None)
    message = str(result.get("msg") or "")
    if result.get("failed") and "\n" in message and not (PRINTED or output.chosen()):
        display.display(message, color=constants.COLOR_ERROR)
        result["msg"] = " | ".join(" ".join(line.split()) for line in message.splitlines() if line.strip())
    return result


def refused(result: Mapping[str, Any], error: KubeopsError) -> dict[str, Any]:
    """The result of a decision that ends the run. Ansible prints every key, so none repeats a part of the message."""
    keys = {key: value for key, value in failure(error).items() if key not in ("what", "seen", "fix")}
    return shown({**result, "failed": True, **keys})


class ShownAction(ActionBase):
    """The action of a module whose failures quote a log. A subclass names the module."""

    MODULE = ""
    _supports_async = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Run the module on the node."""
        super().run(tmp, task_vars)
        later = bool(self._task.async_val)
        return shown(self._execute_module(module_name=self.MODULE, task_vars=task_vars, wrap_async=later))
