# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A maintenance window: the time of day in which work on a node may start (pure)."""

from __future__ import annotations

import re
from dataclasses import dataclass
from datetime import datetime

DAY = 24 * 60
HALF_A_DAY = DAY // 2
TIME = re.compile(r"([01]?\d|2[0-3]):([0-5]\d)|(24):(00)")


@dataclass(frozen=True)
class Window:
    """Minutes since midnight. An end before the start is on the next day."""

    start: int
    end: int

    def is_open(self, at: datetime) -> bool:
        """Whether the window is open at this local time."""
        minute = at.hour * 60 + at.minute
        if self.start < self.end:
            return self.start <= minute < self.end
        return minute >= self.start or minute < self.end

    def __str__(self) -> str:
        return f"{_text(self.start)} to {_text(self.end)}"


def window(start: object, end: object) -> Window | None:
    """Parse the start and end; None if both are empty. If only one is given, the window lasts twelve hours.

    Raises ValueError for an invalid time or an empty window.
    """
    first, last = minutes(start), minutes(end)
    if first is None:
        return None if last is None else Window((last - HALF_A_DAY) % DAY, last % DAY)
    if last is None:
        return Window(first % DAY, (first + HALF_A_DAY) % DAY)
    if first == last:
        raise ValueError(f"start and end are both {_text(last)}")
    return Window(first % DAY, last % DAY)


def minutes(value: object) -> int | None:
    """Minutes since midnight; None where nothing was given. Raises ValueError for everything but 5:00 or 05:00."""
    text = str("" if value is None else value).strip()
    if not text:
        return None
    found = TIME.fullmatch(text)
    if found:
        hour, minute = (part for part in found.groups() if part is not None)
        return int(hour) * 60 + int(minute)
    if isinstance(value, (int, float)) or text.isdigit():
        time = meant(value)
        raise ValueError(f"{text} is a number. Without quotes, YAML reads {time.lstrip('0')} as {minutes(time)}")
    raise ValueError(f"{text!r} is not a valid time in hours and minutes")


def meant(value: object) -> str:
    """The time that YAML would read as this number, or else an example."""
    return _text(value) if isinstance(value, int) and 60 <= value <= DAY else "05:00"


def _text(minute: int) -> str:
    return f"{minute // 60:02}:{minute % 60:02}"
