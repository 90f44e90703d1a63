# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses and formats durations (pure)."""

from __future__ import annotations

import re
from datetime import timedelta

from .errors import KubeopsError

_DURATION = re.compile(r"^(?P<number>\d+(?:\.\d+)?)(?P<unit>[dhms])$")
# Dates end with the year 9999.
LONGEST = timedelta(days=36525)
_SECONDS = {"d": 86400, "h": 3600, "m": 60, "s": 1}
# time.ParseDuration, with which all Kubernetes components read durations. It has no unit above hours.
_GO = re.compile(r"0|(?:\d+(?:\.\d*)?(?:ns|us|µs|ms|s|m|h))+")
_DAYS = re.compile(r"(\d+)(d|days?|w|weeks?|y|years?)", re.IGNORECASE)
_HOURS = {"d": 24, "w": 168, "y": 8760}
_UNITS = (("year", 365 * 86400), ("day", 86400), ("hour", 3600), ("minute", 60))


def parse(text: str, option: str) -> timedelta:
    """Parse a duration such as 365d or 12h; raises KubeopsError naming the option."""
    match = _DURATION.match(text.strip())
    if not match:
        raise KubeopsError(
            f"{option} is not a valid duration",
            seen=repr(text),
            fix="write a number and d, h, m or s, for instance 365d",
        )
    seconds = float(match["number"]) * _SECONDS[match["unit"]]
    if seconds > LONGEST.total_seconds():
        raise KubeopsError(f"{option} is too long", seen=text[:40], fix=f"write at most {LONGEST.days}d, a century")
    return timedelta(seconds=seconds)


def for_go(text: str) -> str:
    """Return the duration in Go's syntax, such as 8760h for 365d; empty if the text is not a duration."""
    plain = text.strip().replace(" ", "")
    days = _DAYS.fullmatch(plain)
    if days:
        return f"{int(days[1]) * _HOURS[days[2][0].lower()]}h"
    return plain if _GO.fullmatch(plain) else ""


def describe(span: timedelta | float) -> str:
    """Format a time span or seconds in the largest unit that fits twice: 36 hours, 12 days. The sign is dropped."""
    seconds = abs(span.total_seconds() if isinstance(span, timedelta) else span)
    name, length = next((unit for unit in _UNITS if seconds >= 2 * unit[1]), ("second", 1))
    # Years are rounded down: rounding up would add months to a certificate's life.
    number = int(seconds // length) if name == "year" else round(seconds / length)
    return f"{number:,} {name}{'' if number == 1 else 's'}"


def compact(seconds: float) -> str:
    """Format for a table column, in the two largest units: 364d 23h, 5h 12m, -3m 10s."""
    days, rest = divmod(int(abs(seconds)), 86400)
    hours, rest = divmod(rest, 3600)
    minutes, rest = divmod(rest, 60)
    units = ((days, "d", hours, "h"), (hours, "h", minutes, "m"), (minutes, "m", rest, "s"))
    large, name, small, smaller = next((unit for unit in units if unit[0]), units[-1])
    return f"{'-' if seconds < 0 else ''}{large}{name} {small}{smaller}"


def estimate(seconds: int) -> str:
    """Format an expected duration: about 45 s, about 4 min."""
    if seconds < 90:
        return f"about {seconds} s"
    return f"about {round(seconds / 60)} min" if seconds < 5400 else f"about {round(seconds / 3600)} h"


def exact(seconds: float) -> str:
    """Format a measured time to the second: 34 s, 2 min 5 s."""
    minutes, rest = divmod(int(seconds), 60)
    return f"{minutes} min {rest} s" if minutes else f"{rest} s"


def stopwatch(seconds: float) -> str:
    """Format the time since a start: 0:34, 1:02:03."""
    minutes, rest = divmod(int(seconds), 60)
    hours, minutes = divmod(minutes, 60)
    return f"{hours}:{minutes:02}:{rest:02}" if hours else f"{minutes}:{rest:02}"
