# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Repeats the warnings about ignored variables at the end of a run, where a green recap would hide them."""

from __future__ import annotations

from typing import Any

from ansible import constants
from ansible.plugins.callback import CallbackBase

from ...module_utils._core.finding import WARNING, Finding, table
from .._ansible.events import part
from .._rules.inventory.rules_names import UNKNOWN, UNUSED
from . import output


class VariableWarnings(CallbackBase):
    """Collects them from the results of the module preflight."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "kubeops_variables"
    CALLBACK_NEEDS_ENABLED = False

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._findings: list[Finding] = []

    def v2_runner_on_ok(self, result: Any) -> None:
        task = part(result, "task")
        if task.action == "kubeops.cluster.preflight":
            for row in part(result, "result").get("findings", ()):
                if row["level"] == WARNING and row["rule"] in (UNKNOWN, UNUSED):
                    self._findings.append(Finding(**{**row, "hosts": tuple(row["hosts"])}))

    def v2_playbook_on_stats(self, stats: Any) -> None:
        # The callback progress repeats all warnings itself.
        if self._findings and not output.chosen():
            self._display.display(table(list(dict.fromkeys(self._findings))), color=constants.COLOR_WARN)
