# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The text of a run's last screen: its warnings, and its result or the reason why it failed (pure)."""

from __future__ import annotations

import re
import textwrap
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from ...module_utils._core import duration
from ...module_utils._core.finding import counted, some
from .progress.text import harmless, in_order

# A small terminal has 24 rows. The others are for a blank line, the banner and the prompt.
ROWS = 20
# A long result or failure leaves this many rows to the warnings.
WARNING_ROWS = 8
# A long failure begins with its cause and ends with its fix. A log may be between them.
FIRST_LINES, LAST_LINES = 5, 8
ANY_HOST = "HOST"


@dataclass(frozen=True)
class Recap:
    """What Ansible counts at the end of a playbook."""

    hosts: int
    failed: Sequence[str]
    unreachable: Sequence[str]

    @property
    def succeeded(self) -> bool:
        """Whether ansible-playbook exits with 0."""
        return not (self.failed or self.unreachable)


class Warnings:
    """Each warning once, with its hosts. Those that differ only in the name of their host are one."""

    def __init__(self) -> None:
        self._hosts: dict[str, set[str]] = {}
        self._texts: dict[str, str] = {}
        self._sources: dict[str, str] = {}

    def __len__(self) -> int:
        return len(self._texts)

    def add(self, text: str, source: str, hosts: Sequence[str] = ()) -> None:
        """source: the task or the rule that gave the warning."""
        text = harmless(text).strip()
        general = re.sub(rf"(?<![\w.-]){re.escape(hosts[0])}(?![\w-])", ANY_HOST, text) if len(hosts) == 1 else text
        key = unwrapped(general)
        if self._texts.setdefault(key, text) != text:
            self._texts[key] = general
        self._sources.setdefault(key, source)
        self._hosts.setdefault(key, set()).update(hosts)

    def lines(self, room: int, columns: int) -> list[str]:
        """The warnings in so many rows. If there are too many, each source gets a row before any gets a second."""
        seen: Counter[str] = Counter()
        turn = {}
        for key, source in self._sources.items():
            turn[key] = seen[source]
            seen[source] += 1
        chosen = sorted(turn, key=turn.__getitem__)[: room - 1] if len(turn) > room else list(turn)
        more = [f"See above for {counted(len(turn) - len(chosen), 'more warning')}."] if len(turn) > room else []
        texts = [self._line(key) for key in chosen]
        most = room
        while most > 1 and sum(min(rows([text], columns), most) for text in texts) > room - len(more):
            most -= 1
        return [*(_shortened(text, most, columns) for text in texts), *more]

    def _line(self, key: str) -> str:
        hosts = f" ({some(in_order(self._hosts[key]), 3)})" if self._hosts[key] else ""
        return f"Warning{hosts}: {self._texts[key]}"


def unwrapped(text: str) -> str:
    """For comparisons. Before ansible-core 2.19, warnings are wrapped, also within words."""
    return "".join(text.split())


def rows(lines: Iterable[str], columns: int) -> int:
    """How many rows of a terminal the lines fill."""
    return sum(max(len(line) - 1, 0) // columns + 1 for text in lines for line in text.splitlines())


def _shortened(text: str, room: int, columns: int) -> str:
    if rows([text], columns) <= room:
        return text
    return textwrap.shorten(text, room * columns, placeholder=" [see above]", break_on_hyphens=False)


def headline(playbook: str, recap: Recap | None, seconds: float, *, check: bool, changed: bool) -> str:
    """How the run has ended. It has no recap if it was interrupted, or if Ansible gave up."""
    subject, took = f"The dry run of {playbook}" if check else playbook, duration.exact(seconds)
    if recap is None:
        return f"{subject} did not finish. It ended after {took}."
    if not recap.succeeded:
        groups = (("Failed", recap.failed), ("Unreachable", recap.unreachable))
        named = [f"{title}: {some(in_order(hosts))}." for title, hosts in groups if hosts]
        return " ".join([f"{subject} failed after {took}.", *named])
    if not recap.hosts:
        return f"{subject} did nothing, because no host matched."
    changes = "" if check else ", with changes" if changed else ", without changes"
    return f"{subject} finished in {took} on {counted(recap.hosts, 'host')}{changes}."


def result(lines: Sequence[str], room: int, columns: int) -> list[str]:
    """A long result loses its indented details, and then its middle. No line is cut, because it may be a command."""
    if rows(lines, columns) <= room:
        return list(lines)
    outline = [line for line in lines if not line.startswith(" ")]
    if rows(outline, columns) < room:
        return [*outline, "See above for the details."]
    last = _leading(outline[::-1], (room - 1) // 2, columns)[::-1]
    first = _leading(outline[: len(outline) - len(last)], room - 1 - rows(last, columns), columns)
    return [*first, f"[see above for {counted(len(lines) - len(first) - len(last), 'more line')}]", *last]


def _leading(lines: Sequence[str], room: int, columns: int) -> list[str]:
    kept: list[str] = []
    for line in lines:
        if rows([*kept, line], columns) > room:
            break
        kept.append(line)
    return kept


def failures(hosts: Mapping[str, Sequence[str]], room: int, columns: int) -> list[str]:
    """The first failures that fit, and at least one. Later ones are often only consequences."""
    kept: list[str] = []
    for text, names in hosts.items():
        title, *lines = text.splitlines() or [""]
        if len(lines) > FIRST_LINES + LAST_LINES + 1:
            lines = [*lines[:FIRST_LINES], "[the complete message is above]", *lines[-LAST_LINES:]]
        entry = "\n  ".join([f"{title} ({some(in_order({*names}))})", *lines])
        if kept and rows([*kept, entry], columns) >= room:
            return [*kept, f"See above for {counted(len(hosts) - len(kept), 'more error')}."]
        kept.append(entry)
    return kept
