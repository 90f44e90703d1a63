# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints the plan at the end of the output, with --check or if the plan was refused."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible import context
from ansible.plugins.callback import CallbackBase

from .._ansible.events import part
from .._plan import document
from .._plan.decide import Change


class PlanCallback(CallbackBase):
    """Waits for results of submit_plan."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "kubeops_plan"
    CALLBACK_NEEDS_ENABLED = False

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._plans: list[document.Document] = []

    def v2_runner_on_ok(self, result: Any) -> None:
        if context.CLIARGS.get("check"):
            self._keep(result)

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        self._keep(result)

    def v2_playbook_on_stats(self, stats: Any) -> None:
        for plan in self._plans:
            self._display.banner("PLAN")
            for line in document.table(plan):
                self._display.display(line)

    def _keep(self, result: Any) -> None:
        if plan := plan_of(part(result, "task"), part(result, "result")):
            self._plans.append(plan)


def plan_of(task: Any, found: Mapping[str, Any]) -> document.Document | None:
    """The plan in a result of submit_plan."""
    plan = found.get("plan") if task.action == "kubeops.cluster.submit_plan" else None
    if not plan:
        return None
    return document.Document(**{**plan, "changes": tuple(Change(**change) for change in plan["changes"])})
