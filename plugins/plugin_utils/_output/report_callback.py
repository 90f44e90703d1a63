# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds the task results of a run to the report file named by kubeops_report."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from ansible import context
from ansible.plugins.callback import CallbackBase

from ...module_utils._core import clock
from ...module_utils._core.errors import KubeopsError
from ...module_utils._core.finding import ERROR, about
from .._ansible.events import is_handled, part, playbook_file
from .progress import result as results
from .progress.text import harmless, in_order
from .report.gathered import CONTROLLER, Gathered, TaskResult
from .report.state import Failure, Run

COLLECTION = "kubeops.cluster."
PREFLIGHT = "preflight playbook"
# The option that selects what each of these tasks does.
ASKED = ("function", "state", "phase")
ACTIONS = ("role_plan", "node_step", "api_probe", "etcd_snapshot", "preflight")
SILENT = "the host is unreachable"


class ReportCallback(CallbackBase):
    """Receives all results. The first relevant one determines whether a report is written."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "kubeops_report"
    CALLBACK_NEEDS_ENABLED = False

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._report: dict[str, str] = {}
        self._found = Gathered()
        self._failures: dict[Failure, list[str]] = {}
        self._playbook, self._started = "", clock.now()

    def v2_playbook_on_start(self, playbook: Any) -> None:
        self._playbook = Path(playbook_file(playbook)).stem

    def v2_runner_on_ok(self, result: Any) -> None:
        self._take(result)

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        self._take(result)
        if not (ignore_errors or is_handled(part(result, "task"))):
            for failure in failures(part(result, "task"), part(result, "result")):
                self._fail(result, failure)

    def v2_runner_on_unreachable(self, result: Any) -> None:
        task = part(result, "task")
        if not task.ignore_unreachable:
            self._fail(result, Failure((), str(task.name), SILENT))

    def v2_playbook_on_stats(self, stats: Any) -> None:
        if not self._report:
            return
        failures = [replace(failure, hosts=tuple(in_order(hosts))) for failure, hosts in self._failures.items()]
        check, hosts = bool(context.CLIARGS.get("check")), sorted(stats.processed)
        run = Run(self._playbook, self._started, clock.now(), check, hosts, failures)
        path = Path(self._report["file"]).expanduser().absolute()
        # Imported late, so that runs without a report do not pay for it.
        from .report import store  # noqa: PLC0415

        try:
            store.add(path, self._report["cluster"], self._found, run)
            self._display.display(f"Report: {path}")
        except (KubeopsError, OSError, ValueError) as error:
            self._display.warning(f"The report {path} was not written: {error}")

    def _take(self, result: Any) -> None:
        task, found = part(result, "task"), part(result, "result")
        asked = asked_for(task.action, task.args)
        if asked == PREFLIGHT:
            self._report = self._report or found.get("report") or {}
        elif self._report and asked:
            place = task.delegate_to or part(result, "host").get_name()
            # Newer versions of ansible-core tag each string with its origin.
            plain = json.loads(json.dumps(found, default=str))
            self._found.take(TaskResult(asked, CONTROLLER if place == "localhost" else place, plain))

    def _fail(self, result: Any, failure: Failure) -> None:
        self._failures.setdefault(failure, []).append(part(result, "host").get_name())


def asked_for(action: str, arguments: Mapping[str, Any]) -> str:
    """The task's name as a report source; empty if the task is not from this collection."""
    if not action.startswith(COLLECTION):
        return ""
    name = action.removeprefix(COLLECTION)
    given = next((str(arguments[option]) for option in ASKED if option in arguments), "") if name in ACTIONS else ""
    return f"{name} {given}".strip()


def failures(task: Any, found: Mapping[str, Any]) -> Iterator[Failure]:
    """All reasons why a task failed: each preflight error, and each failed loop item."""
    name, errors = (
        str(task.name or task.action),
        [finding for finding in found.get("findings") or () if finding["level"] == ERROR],
    )
    for error in errors:
        yield Failure((), name, about(error), error["fix"], error["rule"])
    if not errors:
        items = [item for item in found.get("results") or () if isinstance(item, Mapping) and item.get("failed")]
        text = harmless(results.failures(items or [found], task.action.startswith(COLLECTION)))
        # Tables have a fix in each row.
        message, __, fix = text.partition("Fix: ") if "\n" not in text else (text, "", "")
        yield Failure((), name, message.strip(), fix.strip(), str(found.get("rule") or ""))
