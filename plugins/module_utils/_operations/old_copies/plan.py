# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which backup copies of replaced files and data may be deleted (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone

from ..._core.plan import Plan, Step

REMOVE = "remove"
DAYS = 90
# Ends the reason for a copy that would stay by default. With approvers, its removal needs a signature.
EARLY = f", which is less than the default of {DAYS}"
# ca.key.20261121T120000.000000Z, member.20261121T120000Z, 20261121T120000.000000Z.tar.gz
_STAMP = re.compile(r"\.?(\d{8}T\d{6})(?:\.\d{6})?Z")


@dataclass(frozen=True)
class Copy:
    """A backup copy of a file or directory, with the original's path and the time of the copy.

    is_leftover: a killed run left it, and no later run uses it. It expires after a day.
    """

    path: str
    original: str
    taken_at: datetime
    is_leftover: bool = False


def named(path: str) -> Copy | None:
    """Parse the name of a copy; None if this collection did not create it."""
    directory, _slash, name = path.rpartition("/")
    found = _STAMP.search(name)
    if not found:
        return None
    try:
        taken_at = datetime.strptime(found[1], "%Y%m%dT%H%M%S").replace(tzinfo=timezone.utc)
    except ValueError:
        return None
    return Copy(path, f"{directory}/{name[: found.start()]}{name[found.end() :]}", taken_at)


def make(copies: Iterable[Copy], now: datetime, days: int, keep_newest: bool) -> Plan:
    """Remove copies older than days. With keep_newest, the newest copy of each original is always kept."""
    groups: dict[str, list[Copy]] = {}
    for copy in copies:
        groups.setdefault(copy.original, []).append(copy)
    surplus = (copy for group in groups.values() for copy in _surplus(group, keep_newest and not group[0].is_leftover))
    old = (copy for copy in surplus if _age(copy, now).days >= (1 if copy.is_leftover else days))
    steps = (Step(REMOVE, copy.path, _reason(copy, _age(copy, now).days)) for copy in old)
    return Plan(tuple(sorted(steps, key=lambda step: step.target)))


def _reason(copy: Copy, days: int) -> str:
    return f"{days} days old{EARLY if days < DAYS and not copy.is_leftover else ''}"


def _surplus(copies: Sequence[Copy], keep_newest: bool) -> Sequence[Copy]:
    ordered = sorted(copies, key=lambda copy: (copy.taken_at, copy.path))
    return ordered[:-1] if keep_newest else ordered


def _age(copy: Copy, now: datetime) -> timedelta:
    return now - copy.taken_at
