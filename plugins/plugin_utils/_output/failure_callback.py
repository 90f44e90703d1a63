# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ends a failed run with the cause and the fix, if results or later tasks have pushed them off the screen."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ansible import constants
from ansible.plugins.callback import CallbackBase

from ...module_utils._core.finding import ERROR, counted, some
from .._ansible.events import is_handled, part
from .._rules.inventory.rules_playbook import TO_DECRYPT
from .._run import output
from .progress.text import harmless, in_order
from .report_callback import COLLECTION, failures

# A small terminal has 24 rows. The others are for the banner, the prompt, and a part of the recap.
ROWS, COLUMNS = 18, 80
BANNER_ROWS = 2
# A long message begins with its cause and ends with its fix. A log may be between them.
FIRST_LINES, LAST_LINES = 5, 8
TO_REACH = "start the host, or correct its address and login in the inventory; then run again"
TO_BECOME = (
    "if the host has sudo-rs, as Ubuntu 26.04 does, set ansible_become_exe: sudo.ws, because Ansible does not "
    "recognize its password prompt. Otherwise check that sudo responds there"
)
# For Ansible's own errors, which have no fix.
FIXES = {
    # Raised by _bare_run in Ansible's plugins/connection/ssh.py. sudo-rs wraps the prompt that Ansible gives it.
    "waiting for privilege escalation prompt": TO_BECOME,
    # Raised by VaultLib in parsing/vault/__init__.py, without a password and with a wrong one.
    "no vault secrets": f"{TO_DECRYPT}. It must be the one that encrypted this value",
}


class FailureCallback(CallbackBase):
    """Collects the failures that no task ignores or rescues."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "kubeops_why_failed"
    CALLBACK_NEEDS_ENABLED = False

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._hosts: dict[str, list[str]] = {}
        # An estimate of what Ansible has printed since the first failure began.
        self._rows = 0

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        self._rows += BANNER_ROWS + 1 if self._hosts else 0

    def v2_playbook_on_play_start(self, play: Any) -> None:
        self._rows += BANNER_ROWS + 1 if self._hosts else 0

    def v2_runner_on_ok(self, result: Any) -> None:
        self._rows += 1 if self._hosts else 0

    def v2_runner_on_skipped(self, result: Any) -> None:
        self._rows += 1 if self._hosts else 0

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        if not (ignore_errors or is_handled(part(result, "task"))):
            self._keep(result)

    def v2_runner_on_unreachable(self, result: Any) -> None:
        if not part(result, "task").ignore_unreachable:
            self._keep(result)

    def v2_playbook_on_stats(self, stats: Any) -> None:
        scrolled = self._rows + BANNER_ROWS + rows("-" * 100) * len(stats.processed) > ROWS
        # The callback progress has a summary of its own, and JSON must stay valid.
        if self._hosts and scrolled and (stats.failures or stats.dark) and not (output.chosen() or output.is_json()):
            self._display.banner("WHY THE RUN FAILED")
            self._display.display(screen(self._hosts), color=constants.COLOR_ERROR)
        self._hosts, self._rows = {}, 0

    def _keep(self, result: Any) -> None:
        task, found = part(result, "task"), part(result, "result")
        for text, hosts in _reasons(task, found):
            self._hosts.setdefault(text, []).extend(hosts or [part(result, "host").get_name()])
        # The callback kubeops_plan prints a refused plan after the recap.
        always = "plan" in found or _missing_fix(str(found.get("msg")))
        self._rows += rows(json.dumps(found, default=str)) + (ROWS if always else 0)


def _reasons(task: Any, found: Mapping[str, Any]) -> Iterator[tuple[str, Sequence[str]]]:
    """Each reason, with the hosts that it is about if these are not the task's."""
    findings = found.get("findings") or () if task.action.startswith(COLLECTION) else ()
    about = [one.get("hosts") or ("inventory",) for one in findings if one["level"] == ERROR]
    # The logs in the evidence would push the cause off the screen again.
    for index, one in enumerate(failures(task, {**found, "findings": findings, "evidence": None})):
        fix = one.fix or _missing_fix(one.message) or (TO_REACH if found.get("unreachable") else "")
        lines = [one.rule or one.task, one.message, f"Fix: {fix}" if fix else ""]
        yield harmless("\n".join(filter(None, lines))), about[index] if about else ()


def _missing_fix(message: str) -> str:
    return "" if "Fix: " in message else next((fix for words, fix in FIXES.items() if words in message), "")


def rows(text: str) -> int:
    """How many rows of a small terminal the text fills."""
    return sum(len(line) // COLUMNS + 1 for line in text.splitlines())


def screen(hosts: Mapping[str, Sequence[str]]) -> str:
    """The first failures that fit on one screen, and at least one. Later ones are often only consequences (pure)."""
    kept: list[str] = []
    for text, names in hosts.items():
        title, *lines = text.splitlines() or [""]
        if len(lines) > FIRST_LINES + LAST_LINES + 1:
            lines = [*lines[:FIRST_LINES], "[the complete message is above]", *lines[-LAST_LINES:]]
        entry = "\n  ".join([f"{title} ({some(in_order({*names}))})", *lines])
        if kept and rows("\n".join([*kept, entry])) > ROWS:
            return "\n".join([*kept, f"See above for {counted(len(hosts) - len(kept), 'more error')}."])
        kept.append(entry)
    return "\n".join(kept)
