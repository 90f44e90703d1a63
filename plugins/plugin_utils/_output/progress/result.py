# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the result of a task has to say to people. Pure."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterable, Mapping
from typing import Any

from ..._ansible.results import is_hidden, is_internal, item_label
from ..._plan.wording import readable
from .text import harmless, indented

ASSERTION_FAILED = "Assertion failed"
HIDDEN = "(hidden by no_log)"
# Keys that repeat the message or are for programs.
_NOT_SHOWN = frozenset(
    [
        "ansible_facts", "ansible_index_var", "ansible_loop", "ansible_loop_var", "attempts", "changed", "delta",
        "deprecations", "diff", "end", "evaluated_to", "exception", "failed", "failed_when_result", "invocation",
        "item", "msg", "results", "retries", "skip_reason", "skipped", "start", "stderr_lines", "stdout_lines",
        "unreachable", "warnings", "argument_errors", "argument_spec_data", "validate_args_context",
    ]
)  # fmt: skip
# Modules of this collection put everything into the message but for these.
_BESIDE_OUR_MESSAGE = ("likely_cause", "evidence")


def _item(result: Mapping[str, Any]) -> str:
    """The name of a loop's item; empty where the task is no loop."""
    return "" if is_hidden(result) else _as_text(item_label(result))


def changes(changed: Iterable[Mapping[str, Any]], host: str) -> str:
    """What changed, in one line: items of a loop, steps of a plan, or files of a diff. Empty where nothing names it."""
    named = [_item(found) or ", ".join(_steps(found, host)) for found in changed]
    return ", ".join(dict.fromkeys(filter(None, named)))


def _steps(result: Mapping[str, Any], host: str) -> list[str]:
    if is_hidden(result):
        return []
    plan = result.get("plan")
    if isinstance(plan, list):
        # A step about the host itself, such as its join, is what the task's name says, and the same on all hosts.
        steps = [
            step for step in plan if isinstance(step, Mapping) and step.get("action") and step.get("target") != host
        ]
        return [readable(f"{step['action']} {step.get('target') or ''}".strip()) for step in steps]
    diffs = result.get("diff") or []
    files = [diff.get("before_header") for diff in ([diffs] if isinstance(diffs, Mapping) else diffs)]
    return [str(file) for file in files if file]


def failures(failed: Iterable[Mapping[str, Any]], ours: bool) -> str:
    """Why it failed, in full; of a loop, for each item that did."""
    named = [(_item(found), failure(found, ours)) for found in failed]
    return "\n".join(dict.fromkeys(f"{item}: {text}" if item else text for item, text in named))


def failure(result: Mapping[str, Any], ours: bool) -> str:
    """The message, and below it what the module says besides."""
    if is_hidden(result):
        return HIDDEN
    message = harmless(str(result.get("msg") or ""))
    if "evaluated_to" in result and message != ASSERTION_FAILED:
        return message  # the condition of an assert says nothing that its own message does not
    names = _BESIDE_OUR_MESSAGE if ours else [name for name in result if not is_internal(name)]
    besides = {name: _value(name, result) for name in names if name not in _NOT_SHOWN}
    more = [_named(name, text) for name, text in besides.items() if text and text not in message]
    return "\n".join(filter(None, [message, *more]))


def message(result: Mapping[str, Any]) -> str:
    """What a task was made to show, as debug is."""
    if is_hidden(result):
        return HIDDEN
    for name in ("msg", "text"):
        if name in result:
            return _as_text(result[name])
    shown = {name: value for name, value in result.items() if name not in _NOT_SHOWN and not name.startswith("_")}
    return "\n".join(_named(name, _as_text(value)) for name, value in shown.items())


def _named(name: str, text: str) -> str:
    return f"{name}:\n{indented(text, '  ')}" if "\n" in text else f"{name}: {text}"


def _value(name: str, result: Mapping[str, Any]) -> str:
    value = result.get(name)
    return harmless(shlex.join(map(str, value))) if name == "cmd" and isinstance(value, list) else _as_text(value)


def _as_text(value: Any) -> str:
    if value is None or value in ("", [], {}):
        return ""
    if isinstance(value, (list, tuple)) and all(isinstance(line, str) for line in value):
        return harmless("\n".join(value))
    if isinstance(value, str):
        return harmless(value)
    return harmless(json.dumps(value, indent=2, ensure_ascii=False, default=str))
