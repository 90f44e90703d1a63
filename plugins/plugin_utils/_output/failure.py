# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cause and the fix of a failed task, for the last screen."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ...module_utils._core.finding import ERROR
from .._rules.inventory.rules_playbook import TO_DECRYPT
from .progress.text import harmless
from .report_callback import COLLECTION, failures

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


def reasons(task: Any, found: Mapping[str, Any]) -> Iterator[tuple[str, Sequence[str]]]:
    """Each reason, with the hosts that it is about if these are not the task's."""
    findings = found.get("findings") or () if task.action.startswith(COLLECTION) else ()
    about = [finding.get("hosts") or ("inventory",) for finding in findings if finding["level"] == ERROR]
    # The logs in the evidence would push the cause off the screen again.
    for index, failure in enumerate(failures(task, {**found, "findings": findings, "evidence": None})):
        fix = failure.fix or _missing_fix(failure.message) or (TO_REACH if found.get("unreachable") else "")
        lines = [failure.rule or failure.task, failure.message, f"Fix: {fix}" if fix else ""]
        yield harmless("\n".join(filter(None, lines))), about[index] if about else ()


def _missing_fix(message: str) -> str:
    return "" if "Fix: " in message else next((fix for words, fix in FIXES.items() if words in message), "")
