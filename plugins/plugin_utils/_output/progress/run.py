# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns host results into lines, and merges identical results (pure; the caller supplies the time)."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from itertools import takewhile
from typing import NamedTuple

from ....module_utils._core import duration
from ....module_utils._core.finding import some
from ..._run import unreachable
from . import text

CHANGED, MESSAGE, FAILED, HANDLED, IGNORED, UNREACHABLE = (
    "changed", "message", "failed", "handled", "ignored", "unreachable",
)  # fmt: skip
STAGE, DIFF = "stage", "diff"
INDENTATION = " " * 6
BELOW = INDENTATION + "  "
LEAST_REMARK = 12
# Results of other hosts that arrive within this time are merged into the first entry.
GATHER_SECONDS = 3.0
WORTH_MENTIONING_SECONDS = 5
SHORT = 80
OUTCOMES = {
    FAILED: "failed",
    HANDLED: "failed, and the playbook handles it",
    IGNORED: "failed (ignored)",
    UNREACHABLE: "the host is unreachable",
}


class Line(NamedTuple):
    """One or more lines of text, and their kind, which selects the colour."""

    text: str
    kind: str


class Entry(NamedTuple):
    """The outcome of a task. The text of a change may be truncated; any other text is shown in full."""

    kind: str
    task: str
    text: str = ""
    diff: str = ""


@dataclass
class Work:
    """A task that a host is running."""

    task: str
    since: float
    attempt: int = 1
    attempts: int = 1


class Run:
    """The state of a run, and the entries that have not been printed yet."""

    def __init__(self, now: float) -> None:
        self._began = now
        self._stage = ""
        self._shown_stage = ""
        self._work: dict[str, Work] = {}
        self._entries: dict[Entry, dict[str, float]] = {}
        self._gathering_since = now
        self._failures: dict[str, str] = {}

    def stage(self, name: str) -> None:
        """A play begins; it is shown once a host has a task in it."""
        self._stage = name
        self._work.clear()

    def begin(self, host: str, task: str, now: float) -> list[Line]:
        """A host begins a task."""
        self._work[host] = Work(task, now)
        if self._stage == self._shown_stage:
            return []
        self._shown_stage = self._stage
        return [Line(f"{duration.stopwatch(now - self._began):>4}  {text.harmless(self._stage)}", STAGE)]

    def retry(self, host: str, attempts: int) -> None:
        """Record a retry of a host's task, with the maximum number of attempts."""
        if host in self._work:
            self._work[host].attempt += 1
            self._work[host].attempts = attempts

    def next_item(self, host: str) -> None:
        """A loop continues with its next item, which resets the attempts."""
        if host in self._work:
            self._work[host].attempt = 1

    def end(self, host: str, label: str, entries: Iterable[Entry], now: float) -> None:
        """A host has finished its task. label is the host's name in the output."""
        work = self._work.pop(host, None)
        for entry in entries:
            if not self._entries:
                self._gathering_since = now
            self._entries.setdefault(entry, {})[label] = now - work.since if work else 0.0

    def due(self, now: float, columns: int) -> list[Line]:
        """Entries that waited long enough for other hosts."""
        return self.flush(columns) if now - self._gathering_since >= GATHER_SECONDS else []

    def flush(self, columns: int) -> list[Line]:
        """All entries that were not shown yet."""
        entries, self._entries = _together(self._entries), {}
        return [line for entry, hosts in entries.items() for line in self._lines(entry, hosts, columns)]

    def _lines(self, entry: Entry, hosts: Mapping[str, float], columns: int) -> Iterator[Line]:
        names = text.in_order(hosts)
        seconds = max(hosts.values())
        took = f", {duration.exact(seconds)}" if seconds >= WORTH_MENTIONING_SECONDS else ""
        task = text.harmless(entry.task)
        if entry.kind == CHANGED:
            yield Line(_with_remark(f"{INDENTATION}{some(names)}: {task}", entry.text, took, columns), CHANGED)
            if entry.diff:
                yield Line(entry.diff, DIFF)
        elif entry.kind == MESSAGE:
            yield Line(f"{INDENTATION}{some(names)}: {task}\n{_table(entry.text, columns)}", MESSAGE)
        else:
            # A failure lists every host.
            head = f"{INDENTATION}{', '.join(names)}: {task}: {OUTCOMES[entry.kind]}{took}"
            below = text.indented(self._once(entry.text, names), BELOW)
            yield Line("\n".join(filter(None, [head, below])), entry.kind)

    def _once(self, failure: str, names: list[str]) -> str:
        """The message, or a reference to its earlier output. Short messages are repeated."""
        before = self._failures.get(failure)
        if before is None or len(failure) <= SHORT:
            self._failures[failure] = some(names)
            return failure
        return f"The message is the same as above, for {before}."

    def waiting(self, now: float, columns: int) -> str:
        """The longest-running task and its hosts; empty if no task is running."""
        if not self._work:
            return ""
        first = min(self._work.values(), key=lambda work: work.since)
        hosts = text.in_order(host for host, work in self._work.items() if work.task == first.task)
        attempt = f", attempt {first.attempt} of {first.attempts}" if first.attempt > 1 else ""
        end = f", {duration.exact(now - first.since)}{attempt}"
        task = first.task[:1].lower() + first.task[1:] if first.task[1:2].islower() else first.task
        for limit in (8, 3, 1):
            line = f"waiting for {some(hosts, limit)}: {text.harmless(task)}"
            if text.width(line + end) <= columns:
                return line + end
        return text.cut(text.cut(line, max(columns - len(end), 12)) + end, columns)


def _together(entries: Mapping[Entry, Mapping[str, float]]) -> dict[Entry, dict[str, float]]:
    """Merge changes of one task that start with the same steps, so that there is not one line for each host."""
    found: dict[Entry, dict[str, float]] = {}
    causes: dict[tuple[str, str], Entry] = {}
    for entry, hosts in entries.items():
        if entry.kind == UNREACHABLE:  # ssh names the host in its message
            found.setdefault(causes.setdefault((entry.task, unreachable.cause(entry.text)), entry), {}).update(hosts)
            continue
        others = (other for other in found if other.kind == CHANGED and other._replace(text=entry.text) == entry)
        alike = next((other for other in others if _shared(other.text, entry.text)), None)
        if alike is None:
            found[entry] = dict(hosts)
        else:
            found[entry._replace(text=_shared(alike.text, entry.text))] = {**found.pop(alike), **hosts}
    return found


def _shared(first: str, other: str) -> str:
    """The common leading steps; empty if there are none."""
    if first == other:
        return first
    pairs = takewhile(lambda pair: pair[0] == pair[1], zip(first.split(", "), other.split(", ")))
    steps = [step for step, __ in pairs]
    return ", ".join([*steps, "..."]) if steps else ""


def _with_remark(line: str, remark: str, end: str, columns: int) -> str:
    room = columns - text.width(line + end) - len(" ()")
    return f"{line} ({text.cut(remark, room)}){end}" if remark and room >= LEAST_REMARK else f"{line}{end}"


def _table(block: str, columns: int) -> str:
    """Indent the text below its entry. A table that would not fit is not indented."""
    widest = max((text.width(line) for line in block.splitlines()), default=0)
    return text.indented(block, BELOW if "\n" not in block or widest + len(BELOW) <= columns else "")
