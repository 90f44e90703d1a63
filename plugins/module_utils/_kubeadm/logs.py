# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Log lines as evidence (pure): errors only, without duplicates, stack traces and secrets."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from datetime import datetime
from typing import Any

from .._core.finding import URL_LOGIN
from .._host.runtime import cri
from .output import redact

LINES = 60
WIDTH = 600
_ERROR = re.compile(
    r"(^|\s)[EFW]\d{4} |err(or)?\b|fatal|panic|fail|refused|denied|expired|invalid|unknown|not found|no space|unable|"
    r"cannot|level\"?[:=]\"?(warn|err|fatal)|timeout|timed out|loop|exceeded|skipping csr|forbidden|unauthorized|"
    r"still waiting on|\balert\b| [CE] \| ",
    re.IGNORECASE,
)
# Only a leader logs this. Newer versions then add "leaderelection lost" (cmd/kube-controller-manager/app).
LEADER_FAILED = r'"Error (starting|building) controllers"'
# How a Go program says why it exits, the most specific first: zap and logrus, the runtime, klog, cobra, and others.
_EXIT_REASONS = tuple(
    re.compile(pattern)
    for pattern in (
        r'level"?[:=]"?(panic|fatal)',
        r"^(panic|fatal error): ",
        LEADER_FAILED,
        r'^F\d{4} |"command failed"| C \| |\[FATAL\]|^flag provided but not defined',
        r"^(Error|error|containerd): ",
        # etcd logs this as a warning, and then dozens of lines of its shutdown (run in server/etcdserver/server.go).
        r'"msg":"server error"',
    )
)
_SEVERE = re.compile(r'^E\d{4} |level"?[:=]"?error|\bERROR\b|\bALERT\b| E \| ')
_WARNING = re.compile(r"\[WARNING\]")
# Lines that are harmless, or that only say that the process exited.
_INFO = re.compile(
    r'^I\d{4} |level"?[:=]"?(info|debug)|\[INFO\]\[|^\S+\.service: |^Failed to start \S+\.service'
    r"|: Terminating$|^Calico node failed to start"
    # etcd, about a probe of its ports.
    r'|"rejected connection.*("EOF"|didn.t provide a certificate)'
)
# The lines of a Go stack trace: goroutine, function, source position, register.
_STACK = re.compile(
    r"goroutine \d+ .*\]:$|created by \S+|runtime stack:$|\[signal SIG|[\w./@%*()\[\]-]+\([^\"=]*\)$"
    r"|\S+\.(go|s):\d+( \+0x.*| fp=.*)?$|[\w.-]+(/[\w.@%-]+)+\.[\w.()*]+$|\w{2,6}\s+0x[0-9a-f]+$"
)
# At the start of a line in the CRI's format, and at the end in that of Docker's json-file driver.
_STAMP = re.compile(r'(?:^|"time":")(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)[.\d]*(Z|[+-]\d\d:\d\d)(?: std|"}$)')
_STACK_FIELD = re.compile(r',\s*"stacktrace":\s*".*')
# The id of a sandbox or container would be mistaken for a certificate key.
_ID = re.compile(r'((?:sandbox|container|task) \\*"[0-9a-f]{12})[0-9a-f]{52}')
# What differs between repetitions of the same message.
_VARIABLE = re.compile(r"0x[0-9a-f]+|[0-9a-f]{8,}|\d+")
# A named password, as text or JSON, and a service account token.
_SECRET = re.compile(
    r"""(?i)((?:authorization|password|passwd|secret)["']?\s*[=:]\s*["']?(?:(?:basic|bearer)\s+)?"""
    r"""|\bbearer\s+)[^\s"',;]+|\beyJ[\w-]+\.[\w-]+\.[\w-]+"""
)


def entry(age: float, text: str) -> dict[str, Any]:
    """One line and its age in seconds. A long line loses its middle, since Go puts the root cause last."""
    text = redacted(_ID.sub(r"\1", _STACK_FIELD.sub("}", text.strip())))
    half = (WIDTH - len(" ... ")) // 2
    return {"age": int(age), "text": text if len(text) <= WIDTH else f"{text[:half]} ... {text[-half:]}"}


def redacted(text: str) -> str:
    """The text without tokens, keys and passwords."""
    return URL_LOGIN.sub("//***@", _SECRET.sub(r"\1***", redact(text)))


def _is_message(line: str) -> bool:
    return bool(line.strip()) and not _STACK.match(line.strip())


def only_errors(journal: str) -> str:
    """The lines of a journal that errors() can choose from. Masking all others would take most of a diagnosis."""
    return "\n".join(line["text"] for line in errors(({"text": line} for line in journal.splitlines()), 2 * LINES))


def is_error(line: str) -> bool:
    """Whether a line is an error or a warning."""
    return bool(_ERROR.search(line))


def from_journal(text: str, now: float) -> list[dict[str, Any]]:
    """Parse the output of journalctl --output short-unix."""
    found = []
    for line in text.splitlines():
        stamp, _space, rest = line.partition(" ")
        _host, _space, rest = rest.partition(" ")
        message = rest.partition(": ")[2]
        try:
            age = now - float(stamp)
        except ValueError:
            continue  # a line from journalctl itself, such as the separator between two boots
        if _is_message(message):
            found.append(entry(age, message))
    return found


def from_container(
    text: str, age: float, cleaned: Callable[[str], str] = str, wanted: Callable[[str], bool] = bool
) -> list[dict[str, Any]]:
    """Parse a container's log file; age is that of the file, and so of its last line."""
    times = [_written_at(line) for line in text.splitlines() if line.strip()]
    last = max(times, default=0.0)
    lines = zip(times, cri.log_lines(text))
    return [
        entry(age + (last - time if time else 0), cleaned(line))
        for time, line in lines
        if wanted(line) and _is_message(line)
    ]


def _written_at(line: str) -> float:
    """The time that the runtime has added to a line; 0 if the line is cut off."""
    found = _STAMP.search(line)
    with suppress(ValueError):
        return datetime.fromisoformat(found[1] + found[2].replace("Z", "+00:00")).timestamp() if found else 0.0
    return 0.0


def errors(lines: Iterable[dict[str, Any]], limit: int = LINES) -> list[dict[str, Any]]:
    """The errors and warnings in their order; of repeated ones, only the newest."""
    newest: dict[str, dict[str, Any]] = {}
    for line in lines:
        if is_error(line["text"]):
            key = _VARIABLE.sub("", line["text"])
            newest.pop(key, None)
            newest[key] = line
    return list(newest.values())[-limit:]


def exit_reason(lines: Sequence[str]) -> str:
    """The line in which a program says why it exits; empty if there is none."""
    newest_first = [line for line in reversed(lines) if _is_message(line)]
    return next((line for pattern in _EXIT_REASONS for line in newest_first if pattern.search(line)), "")


def failure_reason(lines: Sequence[str]) -> str:
    """The line that best explains a failure: the reason for an exit, else the last error, else the last line."""
    newest_first = [line for line in reversed(lines) if _is_message(line)]
    messages = [line for line in newest_first if not _INFO.search(line)]
    others = (line for pattern in (_SEVERE, _ERROR, _WARNING) for line in messages if pattern.search(line))
    return exit_reason(lines) or next(others, "") or next(iter(newest_first), "")


def ending(lines: Sequence[dict[str, Any]], limit: int) -> list[dict[str, Any]]:
    """The last lines, and the reason for the failure even if it comes earlier."""
    reason, last = failure_reason([line["text"] for line in lines]), list(lines[-limit:])
    if any(line["text"] == reason for line in last):
        return last
    return [line for line in lines if line["text"] == reason][-1:] + last[1:]
