# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ends every run with its warnings, and with its result or the reason why it failed.

The result is the output of the tasks whose names begin with "Result - ". A run without one lists its changes.
"""

from __future__ import annotations

import atexit
import re
import time
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from ansible import constants, context
from ansible.plugins.callback import CallbackBase

from ...module_utils._core.finding import WARNING, about, some
from .._ansible.display import warnings_printed
from .._ansible.events import is_handled, part, playbook_file, task_id
from .._ansible.results import is_hidden, is_message
from .._plan import document
from .._run import output, unreachable
from . import failure, last_screen
from .plan_callback import plan_of
from .progress import result as results
from .progress.event import name_of
from .progress.text import cut, harmless, in_order
from .report_callback import COLLECTION

RESULT = "Result - "
# A warning among a task's lines, with the indented lines below it.
PRINTED_WARNING = re.compile(r"^WARNING: (.*(?:\n .*)*)", re.MULTILINE)


class ResultCallback(CallbackBase):
    """Prints when the process exits, and so after all other callbacks, and also after an interruption."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "kubeops_result"
    CALLBACK_NEEDS_ENABLED = False

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        # The callback progress has an instance of its own, and JSON must stay valid.
        self.disabled = output.chosen() or output.is_json()
        self._began, self._check = time.monotonic(), bool(context.CLIARGS.get("check"))
        self._playbooks: list[str] = []
        self._recap: last_screen.Recap | None = None
        self._names: dict[str, str] = {}
        self._plans: list[document.Document] = []
        # By task and host, so that a task that runs again replaces its earlier result.
        self._results: dict[tuple[str, str], str] = {}
        # These have the hosts of each text.
        self._changes: dict[str, set[str]] = {}
        self._failures: dict[str, list[str]] = {}
        self._unreachable: dict[str, list[str]] = {}
        self._causes: dict[str, str] = {}
        self._warnings = last_screen.Warnings()
        self._printed: set[str] = set()

    def v2_playbook_on_start(self, playbook: Any) -> None:
        if not self._playbooks:
            atexit.register(self._show)
        self._playbooks.append(Path(playbook_file(playbook)).stem)
        self._recap = None

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        # The name is a template before and after this event.
        self._names[task_id(task)] = name_of(task)
        self._keep_printed("")

    def v2_playbook_on_handler_task_start(self, task: Any) -> None:
        self.v2_playbook_on_task_start(task, is_conditional=False)

    def v2_runner_item_on_ok(self, result: Any) -> None:
        if is_hidden(part(result, "result")):
            self._newly_printed()

    def v2_runner_item_on_failed(self, result: Any) -> None:
        self.v2_runner_item_on_ok(result)

    def v2_runner_on_ok(self, result: Any) -> None:
        self._keep(result)

    def v2_runner_on_skipped(self, result: Any) -> None:
        self._keep(result)

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        self._keep(result, failed=True)
        task = part(result, "task")
        if not (ignore_errors or is_handled(task)):
            for text, hosts in failure.reasons(task, part(result, "result")):
                self._failures.setdefault(text, []).extend(hosts or [part(result, "host").get_name()])

    def v2_runner_on_unreachable(self, result: Any) -> None:
        self._keep(result, failed=True)
        task, found = part(result, "task"), part(result, "result")
        if not task.ignore_unreachable:
            for text, __ in failure.reasons(task, found):
                # ssh names the host in its message.
                first = self._causes.setdefault(unreachable.cause(str(found.get("msg"))), text)
                self._unreachable.setdefault(first, []).append(part(result, "host").get_name())

    def v2_playbook_on_stats(self, stats: Any) -> None:
        failed, dark = ([host for host, count in counts.items() if count] for counts in (stats.failures, stats.dark))
        self._recap = last_screen.Recap(len(stats.processed), failed, dark)

    def _keep(self, result: Any, failed: bool = False) -> None:
        task, found, host = part(result, "task"), part(result, "result"), part(result, "host").get_name()
        name, ours = self._names.get(task_id(task)) or name_of(task), task.action.startswith(COLLECTION)
        # Outside a dry run, a task in check mode only plans.
        if found.get("changed") and bool(task.check_mode) == self._check:
            steps = results.changes([found], host) if ours else ""
            self._changes.setdefault(f"{name} ({steps})" if steps else name, set()).add(host)
        if is_hidden(found):
            self._newly_printed()
            return
        hosts = [] if task.run_once or task.delegate_to else [host]
        text = "" if failed else _printed_by(found, ours)
        warnings = [*map(str, found.get("warnings") or ()), *PRINTED_WARNING.findall(text)]
        for warning in warnings:
            self._warnings.add(warning, name, hosts)
        self._keep_printed(name, tuple(map(last_screen.unwrapped, warnings)))
        for row in self._findings(task.action, name, found):
            if row["level"] == WARNING:
                self._warnings.add(f"{about(row)}. Fix: {row['fix']} [{row['rule']}]", row["rule"], row["hosts"])
        if name.startswith(RESULT) and text:
            self._results[name, "".join(hosts)] = PRINTED_WARNING.sub("", text)
        if plan := plan_of(task, found):
            self._plans.append(plan)

    def _findings(self, action: str, name: str, found: Mapping[str, Any]) -> list[Mapping[str, Any]]:
        """Those that the run prints in tables. A real upgrade repeats only the warnings that outlast it."""
        if action == f"{COLLECTION}upgrade_plan" and self._check:
            return [row for verdict in found.get("verdicts", ()) for row in verdict["findings"]]
        listed = action == f"{COLLECTION}preflight" or (action.startswith(COLLECTION) and name.startswith(RESULT))
        return list(found.get("findings") or ()) if listed else []

    def _newly_printed(self) -> list[str]:
        new = sorted(warnings_printed(self._display) - self._printed)
        self._printed.update(new)
        return new

    def _keep_printed(self, source: str, known: tuple[str, ...] = ()) -> None:
        """Ansible's own warnings, and those of action plugins, need not be in any result."""
        for printed in self._newly_printed():
            # Below its origin, a warning quotes the lines of a file.
            text = printed.strip().removeprefix("[WARNING]:").partition("\nOrigin: ")[0]
            if not last_screen.unwrapped(text).startswith(known):
                self._warnings.add(text, source)

    def _outcome(self) -> list[str]:
        """The result of a run that has succeeded."""
        lines = [line for text in dict.fromkeys(self._results.values()) for line in text.splitlines() if line.strip()]
        idle = not (self._changes or any(plan.to_do for plan in self._plans))
        if self._plans and (self._check or idle):
            lines = [*dict.fromkeys(harmless(document.summary(plan)) for plan in self._plans), *lines]
        limit = context.CLIARGS.get("subset")
        limited = [cut(f"It ran with --limit {limit[:200]}", output.columns())] if limit else []
        return [*limited, *(lines or self._changed())]

    def _changed(self) -> Iterator[str]:
        verb = "Would change" if self._check else "Changed"
        for text, hosts in self._changes.items():
            yield cut(f"{verb} {some(in_order(hosts))}: {text[:400]}", 2 * output.columns())
        if self._check and not self._changes:
            yield "Nothing would change."

    def _show(self) -> None:
        self._keep_printed("")
        columns, succeeded = output.columns(), bool(self._recap and self._recap.succeeded)
        playbooks, seconds = ", ".join(self._playbooks), time.monotonic() - self._began
        lines = [last_screen.headline(playbooks, self._recap, seconds, check=self._check, changed=bool(self._changes))]
        room = last_screen.ROWS - last_screen.rows(lines, columns) - min(len(self._warnings), last_screen.WARNING_ROWS)
        if succeeded:
            lines += last_screen.result(self._outcome(), room, columns)
        else:
            lines += last_screen.failures({**self._failures, **self._unreachable}, room, columns)
        if warnings := self._warnings.lines(max(last_screen.ROWS - last_screen.rows(lines, columns), 1), columns):
            self._display.display("\n".join(["", *warnings]), color=constants.COLOR_WARN)
        self._display.banner("RESULT" if succeeded else "WHY THE RUN FAILED")
        self._display.display("\n".join(lines), color=None if succeeded else constants.COLOR_ERROR)


def _printed_by(found: Mapping[str, Any], ours: bool) -> str:
    """The lines of role_plan, or the message of debug."""
    if ours and "shown" in found:
        return harmless("\n".join(found["shown"]))
    return results.message(found) if is_message(found) else ""
