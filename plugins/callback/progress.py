# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stages, changes and failures of a run, and what it is waiting for."""

from __future__ import annotations

DOCUMENTATION = r"""
name: progress
type: stdout
short_description: Stages, changes, failures, and what a run is waiting for
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Prints one line for each play that does something, with the time since the run started. Below it are the changes
    with their hosts, and the reports of tasks, such as the tables of C(check_certificates).
  - In a terminal, the last line shows which hosts are running which task, and for how long. In AWX, in CI or in a file,
    this is printed as a separate line after 30 seconds without output.
  - A failure is printed in full, with all affected hosts. The run ends with its warnings, and with its result or the
    first failures.
  - Tasks that change nothing are hidden. With C(-v), the default callback prints everything, and its options apply.
  - Results of tasks with C(no_log) are hidden.
  - The callback P(kubeops.cluster.stage_timer#callback) adds how long each play took.
requirements:
  - Choose it with E(ANSIBLE_STDOUT_CALLBACK=kubeops.cluster.progress) or C(stdout_callback) in C(ansible.cfg).
extends_documentation_fragment:
  - default_callback
  - result_format_callback
"""

import atexit
import time
from collections.abc import Callable, Iterator, Mapping
from copy import deepcopy
from functools import wraps
from typing import Any

from ansible import constants
from ansible.plugins.callback.default import CallbackModule as DefaultCallback
from ansible_collections.kubeops.cluster.plugins.plugin_utils._ansible import events
from ansible_collections.kubeops.cluster.plugins.plugin_utils._ansible.events import is_handled, part, task_id
from ansible_collections.kubeops.cluster.plugins.plugin_utils._ansible.results import is_message
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.progress import result as results
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.progress import run
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.progress.event import label, name_of
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.progress.run import Entry, Line
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.progress.screen import Screen
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.result_callback import ResultCallback
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import output

COLLECTION = "kubeops.cluster."
# On success, these only print that all is well.
QUIET = ("assert", "ansible.builtin.assert", "ansible.legacy.assert")
SILENT = (
    "v2_playbook_on_include",
    "v2_playbook_on_no_hosts_matched",
    "v2_playbook_on_no_hosts_remaining",
    "v2_playbook_on_notify",
    "v2_runner_item_on_skipped",
    "v2_runner_on_async_failed",
    "v2_runner_on_async_ok",
    "v2_runner_on_async_poll",
)
COLORS = {
    run.CHANGED: "COLOR_CHANGED",
    run.FAILED: "COLOR_ERROR",
    run.HANDLED: "COLOR_SKIP",
    run.IGNORED: "COLOR_SKIP",
    run.UNREACHABLE: "COLOR_UNREACHABLE",
}


def unless_verbose(event: Callable[..., None]) -> Callable[..., None]:
    """With -v the default callback gets the event. Otherwise the last screen gets it too."""

    @wraps(event)
    def handle(self: CallbackModule, *given: Any, **named: Any) -> None:
        if self.screen is None:
            getattr(super(CallbackModule, self), event.__name__)(*given, **named)
        else:
            with self.screen.lock:
                event(self, *given, **named)
                if event.__name__ in vars(ResultCallback):
                    getattr(self.ending, event.__name__)(*given, **named)

    return handle


class CallbackModule(DefaultCallback):
    """Passes Ansible's events to Run, and Run's lines to Screen."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = output.NAME

    def __init__(self) -> None:
        super().__init__()
        self.screen: Screen | None = None
        self.ending = ResultCallback()
        self._run = run.Run(time.monotonic())
        self._tasks: dict[str, str] = {}
        self._diffs: dict[str, str] = {}
        # Results of a loop's items by host, kept until the task finishes on that host.
        self._done: dict[str, list[Mapping[str, Any]]] = {}
        self._failed: dict[str, list[Mapping[str, Any]]] = {}

    def v2_playbook_on_start(self, playbook: Any) -> None:
        if self._display.verbosity:
            super().v2_playbook_on_start(playbook)
            return
        self.ending.v2_playbook_on_start(playbook)
        self.screen = Screen(self._display)
        self.screen.open(self._every_moment)
        atexit.register(self.screen.close)

    @unless_verbose
    def v2_playbook_on_play_start(self, play: Any) -> None:
        self._flush()
        self._run.stage(play.get_name().strip())

    @unless_verbose
    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        self._flush()
        # The name is a template before and after this event.
        self._tasks[task_id(task)] = name_of(task)

    @unless_verbose
    def v2_playbook_on_handler_task_start(self, task: Any) -> None:
        self._flush()
        self._tasks[task_id(task)] = name_of(task)

    @unless_verbose
    def v2_runner_on_start(self, host: Any, task: Any) -> None:
        self._show(self._run.begin(host.get_name(), self._name(task), time.monotonic()))

    @unless_verbose
    def v2_runner_retry(self, result: Any) -> None:
        # Depending on the ansible-core version, the attempt number is that of the last or the next attempt.
        self._run.retry(part(result, "host").get_name(), part(result, "result")["retries"])

    @unless_verbose
    def v2_on_file_diff(self, result: Any) -> None:
        host, found = part(result, "host").get_name(), part(result, "result")
        if found.get("changed") and found.get("diff"):
            # A loop has one for each item.
            self._diffs[host] = self._diffs.get(host, "") + events.diff_text(self, deepcopy(found["diff"]))

    @unless_verbose
    def v2_runner_item_on_ok(self, result: Any) -> None:
        self._keep(self._done, result)

    @unless_verbose
    def v2_runner_item_on_failed(self, result: Any) -> None:
        self._keep(self._failed, result)

    @unless_verbose
    def v2_runner_on_ok(self, result: Any) -> None:
        self._end(result)

    @unless_verbose
    def v2_runner_on_skipped(self, result: Any) -> None:
        self._end(result)

    @unless_verbose
    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        kind = run.HANDLED if is_handled(part(result, "task")) else run.FAILED
        self._end(result, run.IGNORED if ignore_errors else kind)

    @unless_verbose
    def v2_runner_on_unreachable(self, result: Any) -> None:
        self._end(result, run.IGNORED if part(result, "task").ignore_unreachable else run.UNREACHABLE)

    @unless_verbose
    def v2_playbook_on_vars_prompt(self, *given: Any, **named: Any) -> None:
        self._flush()
        if self.screen:
            self.screen.live("")

    @unless_verbose
    def v2_playbook_on_stats(self, stats: Any) -> None:
        self._flush()
        if self.screen:
            self.screen.close()

    def _keep(self, items: dict[str, list[Mapping[str, Any]]], result: Any) -> None:
        host, found = part(result, "host").get_name(), part(result, "result")
        events.show_warnings(self, dict(found))
        self._run.next_item(host)
        items.setdefault(host, []).append(found)

    def _end(self, result: Any, failure: str = "") -> None:
        """A host has finished a task. failure: the kind of failure, if any."""
        host, task, found = part(result, "host").get_name(), part(result, "task"), part(result, "result")
        events.show_warnings(self, dict(found))
        done, failed = self._done.pop(host, None), self._failed.pop(host, None)
        entries = [*self._successes(host, task, done or ([] if failure else [found]))]
        if failure:
            why = results.failures(failed or [found], task.action.startswith(COLLECTION))
            entries.append(Entry(failure, self._name(task), why))
        self._run.end(host, label(host, task), entries, time.monotonic())

    def _successes(self, host: str, task: Any, done: list[Mapping[str, Any]]) -> Iterator[Entry]:
        """The changes, and the messages of debug and similar tasks."""
        changed, diff = [item for item in done if item.get("changed")], self._diffs.pop(host, "")
        if changed:
            yield Entry(run.CHANGED, self._name(task), results.changes(changed, host), diff)
        messages = [item for item in done if is_message(item)]
        if messages and task.action not in QUIET:
            yield Entry(run.MESSAGE, self._name(task), "\n".join(results.message(message) for message in messages))

    def _every_moment(self) -> None:
        now, columns = time.monotonic(), output.columns()
        self._show(self._run.due(now, columns))
        if self.screen:
            self.screen.live(self._run.waiting(now, columns - 1))

    def _flush(self) -> None:
        self._show(self._run.flush(output.columns()))

    def _show(self, lines: list[Line]) -> None:
        for line in lines:
            if self.screen:
                self.screen.line(line.text, getattr(constants, COLORS.get(line.kind, ""), None))

    def _name(self, task: Any) -> str:
        return self._tasks.get(task_id(task)) or name_of(task)


def silent(name: str) -> Callable[..., None]:
    """An event that only the default callback shows."""

    def event(self: CallbackModule, *given: Any, **named: Any) -> None:
        """Print nothing."""

    event.__name__ = name
    return unless_verbose(event)


for event_name in SILENT:
    setattr(CallbackModule, event_name, silent(event_name))
