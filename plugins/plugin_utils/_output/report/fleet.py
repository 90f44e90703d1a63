# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Renders the result of check_fleet as one HTML file, in the style of a cluster's report."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import datetime

from ....module_utils._core.finding import some
from ..._rules.fleet.document import moment
from ..fleet import own_columns, table
from . import certificates, checks, page, words
from .model import ERROR, LEVELS, OK, UNKNOWN, WARNING, Concern, Part

# The clusters at the top of the page.
FIRST = 3


def render(document: Part) -> str:
    """The whole file."""
    rows, now = document["clusters"], moment(document["checked_at"])
    found = [concerns(row) for row in rows]
    text: str = page.template("fleet.html.j2").render(
        document=document,
        headline=headline(rows),
        written=words.minute(now),
        first=[
            Concern(own[0].level, f"{row['name']}: {own[0].text}", own[0].fix, f"cluster-{number}")
            for number, (row, own) in enumerate(zip(rows[:FIRST], found), 1)
            if own
        ],
        found=found,
        shown_checks=table.shown_checks(rows),
        unknowns=table.unknowns,
        cell=own_columns.shown,
        ends=list(_ends(rows, now)),
        ticks=certificates.ticks(),
        style=page.style(),
    )
    return text.strip() + "\n"


def headline(rows: Sequence[Part]) -> str:
    """How many clusters have the worst status."""
    number = {level: sum(row["status"] == level for row in rows) for level in LEVELS}
    total = words.count(len(rows), "cluster")
    if number[ERROR]:
        return f"{number[ERROR]} of {total} {'needs' if number[ERROR] == 1 else 'need'} attention now"
    if number[WARNING]:
        return f"Nothing urgent, warnings in {number[WARNING]} of {total}"
    return "No known problems" if number[UNKNOWN] else "Nothing needs attention"


def concerns(row: Part) -> list[Concern]:
    """The findings of a cluster, errors first."""
    found = [
        Concern(finding["level"], checks.sentence([finding]), finding["fix"])
        for check in row["checks"].values()
        for finding in check["findings"]
    ]
    return sorted(found, key=lambda concern: concern.level != ERROR)


def _ends(rows: Sequence[Part], now: datetime) -> Iterator[certificates.End]:
    """Clusters in which the same thing expires on the same day share a line."""
    days: dict[tuple[str, str, str], list[tuple[str, str]]] = {}
    for row in rows:
        for expiry in row["expiries"]:
            # The other results of check_cluster have one status, which says nothing about this date.
            status = (
                OK if expiry["check"] == "saved" and expiry["days"] >= 0 else row["checks"][expiry["check"]]["status"]
            )
            days.setdefault((expiry["at"][:10], expiry["what"], status), []).append((expiry["at"], row["name"]))
    for (__, what, level), group in sorted(days.items(), key=lambda entry: min(entry[1])):
        at = moment(min(group)[0])
        left = (at - now).total_seconds()
        yield certificates.End(
            day=words.day(at),
            left=f"in {words.span(left)}" if left > 0 else f"{words.span(left)} ago",
            level=level,
            place=certificates.place(left / certificates.DAY),
            number=len(group),
            names=what,
            hosts=some([name for __, name in group], 12),
        )
