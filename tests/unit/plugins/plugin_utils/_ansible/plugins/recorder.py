# SPDX-License-Identifier: GPL-3.0-or-later
"""A callback that writes down what the package reads from real events."""

from __future__ import annotations

import json
import os
import threading
from pathlib import Path

from ansible.plugins.callback.default import CallbackModule as DefaultCallback
from ansible_collections.kubeops.cluster.plugins.plugin_utils._ansible import display, events, results

DOCUMENTATION = """
name: recorder
type: stdout
short_description: Records events for the contract tests
description: Records events for the contract tests.
extends_documentation_fragment: [default_callback, result_format_callback]
"""


class CallbackModule(DefaultCallback):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "recorder"

    def v2_playbook_on_start(self, playbook):
        self.seen = {"playbook": events.playbook_file(playbook), "printed": [], "tasks": {}, "forks_locked": []}
        self.process, self.original = os.getpid(), self._display.display
        display.intercept(self._display, self.note_message)
        os.register_at_fork(after_in_parent=self.note_lock)

    def note_message(self, msg, *given, **named):
        if os.getpid() == self.process:
            self.seen["printed"].append(msg)
        else:
            self.original(msg, *given, **named)  # which forwards it to the main process

    def note_lock(self):
        """Whether another thread would have to wait now."""

        def attempt():
            free = display.lock(self._display).acquire(blocking=False)
            self.seen["forks_locked"].append(not free)
            if free:
                display.lock(self._display).release()

        thread = threading.Thread(target=attempt)
        thread.start()
        thread.join()

    def record(self, result, ignore_errors=False):
        task, found = events.part(result, "task"), events.part(result, "result")
        events.show_warnings(self, dict(found))
        self.seen["tasks"].setdefault(task.name, []).append(
            {
                "host": events.part(result, "host").get_name(),
                "id": events.task_id(task),
                "handled": events.is_handled(task),
                "hidden": results.is_hidden(found),
                "message": results.is_message(found),
                "label": results.item_label(found),
                "diff": events.diff_text(self, found["diff"]) if found.get("diff") else "",
                "shown": self._dump_results(found),
                "result": {name: value for name, value in found.items() if not results.is_internal(name)},
            }
        )

    v2_runner_on_ok = v2_runner_on_failed = v2_runner_item_on_ok = record

    def v2_playbook_on_stats(self, stats):
        display.restore(self._display)
        self._display.display("restored")
        Path("seen.json").write_text(json.dumps(self.seen, default=str))
