# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When certificates expire, as a timeline (pure)."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from ....module_utils._core.finding import some
from ..._run import unreachable
from . import words
from .model import ERROR, OK, WARNING, Concern, Part, Topic, worst
from .state import moment

OF_VERDICT = {"ok": OK, "warning": WARNING, "critical": ERROR, "expired": ERROR, "broken": ERROR}
# One renewal fixes all of these, regardless of their expiry dates.
ENDING = ("expired", "expires_soon")
DAY = 86400
TICKS = ((7, "1 week"), (30, "1 month"), (365, "1 year"), (3650, "10 years"))
# Today's position on the timeline. Expired certificates are to its left.
TODAY = 6.0


@dataclass(frozen=True)
class Certificate:
    """One entry of a host."""

    name: str
    host: str
    path: str
    level: str
    ends: datetime | None
    is_ca: bool
    reasons: Sequence[Part]


@dataclass(frozen=True)
class End:
    """Certificates of one kind that expire on the same day. place: the position on the timeline, in percent."""

    day: str
    left: str
    level: str
    place: float
    number: int
    names: str
    hosts: str


@dataclass(frozen=True)
class Timeline:
    """ticks: positions and their labels. certificates: all, soonest first. left_out: hosts that were not checked."""

    ends: tuple[End, ...]
    ticks: tuple[tuple[float, str], ...]
    certificates: tuple[Certificate, ...]
    left_out: str


def topic(part: Part, now: datetime) -> Topic:
    """The certificate that expires first, and all certificate problems."""
    rows = sorted((_certificate(row, now) for row in part["certificates"]), key=_order)
    level = worst({row.level for row in rows})
    dated = [row for row in rows if row.ends]
    missed = [
        Concern(WARNING, f"The certificates of {some(hosts)} were not checked: {why}", topic="certificates")
        for why, hosts in unreachable.grouped(part["not_checked"]).items()
    ]
    timeline = Timeline(tuple(_ends(dated, now)), ticks(), tuple(rows), some(part["left_out"]))
    found = (*_concerns(rows, now), *missed)
    if not dated:
        return Topic(WARNING, "None", "No certificate was found.", found, timeline)
    first, left = dated[0], _left(dated[0], now)
    figure = words.span(left) if left > 0 else "Expired"
    text = f"until the first of {len(rows)} expires, {first.name} on {first.host}"
    return Topic(level, figure, text if left > 0 else f"{first.name} on {first.host}", found, timeline)


def ticks() -> tuple[tuple[float, str], ...]:
    """The positions of the timeline's labels."""
    return tuple((place(days), text) for days, text in TICKS)


def place(days: float) -> float:
    """A day's position on the timeline. The near future gets most of the space, and the end is at ten years."""
    if days < 0:
        return 0.0
    share = math.log1p(days) / math.log1p(TICKS[-1][0])
    return round(min(TODAY + (100 - TODAY) * share, 100.0), 1)


def _certificate(row: Part, now: datetime) -> Certificate:
    ends = moment(row["not_after"]) if row["not_after"] else None
    level = ERROR if ends and ends <= now else OF_VERDICT[row["verdict"]]
    return Certificate(row["name"], row["host"], row["path"], level, ends, row["is_ca"], row["reasons"])


def _order(row: Certificate) -> tuple[Any, ...]:
    return row.ends is None, row.ends.timestamp() if row.ends else 0, row.name, row.host


def _left(row: Certificate, now: datetime) -> float:
    return (row.ends - now).total_seconds() if row.ends else math.inf


def _ends(rows: Sequence[Certificate], now: datetime) -> Iterator[End]:
    days: dict[tuple[Any, ...], list[Certificate]] = {}
    for row in rows:
        days.setdefault((row.ends and row.ends.date(), row.level, row.is_ca), []).append(row)
    for (__, level, is_ca), group in days.items():
        left, names = _left(group[0], now), list(dict.fromkeys(row.name for row in group))
        kind = words.count(len(group), "CA certificate" if is_ca else "certificate")
        yield End(
            day=words.day(group[0].ends) if group[0].ends else "",
            left=f"in {words.span(left)}" if left > 0 else f"{words.span(left)} ago",
            level=level,
            place=place(left / DAY),
            number=len(group),
            names=f"{kind}: {some(names, 6)}",
            hosts=some(list(dict.fromkeys(row.host for row in group))),
        )


def _expiry(row: Certificate, now: datetime) -> str:
    if not row.ends:  # unreadable, or served by a component that is down
        return "has no known expiry date"
    left = _left(row, now)
    return f"expires in {words.span(left)}" if left > 0 else f"expired {words.span(left)} ago"


def _concerns(rows: Sequence[Certificate], now: datetime) -> Iterator[Concern]:
    """Merge identical problems of several certificates."""
    found: dict[tuple[str, str, str], list[Certificate]] = {}
    for row in rows:
        for reason in row.reasons:
            message = "" if reason["id"] in ENDING else reason["message"]
            found.setdefault((OF_VERDICT[reason["level"]], message, reason["fix"]), []).append(row)
    for (level, message, fix), group in found.items():
        names = some(list(dict.fromkeys(row.name for row in group)), 3)
        hosts = some(list(dict.fromkeys(row.host for row in group)))
        first = "the first " if len(group) > 1 and not message else ""
        yield Concern(level, f"{names} on {hosts}: {message or first + _expiry(group[0], now)}", fix, "certificates")
