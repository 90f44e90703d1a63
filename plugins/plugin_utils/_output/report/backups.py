# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The etcd snapshots in the report: age, verification and location (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime

from ....module_utils._etcd import backup_age
from . import words
from .gathered import CONTROLLER
from .model import ERROR, OK, WARNING, Concern, Part, Topic
from .state import moment

SHOWN = 12
AGAIN = "run backup_etcd"


@dataclass(frozen=True)
class Snapshot:
    """One snapshot, stored in one or more places. good: it has no known problem."""

    name: str
    taken: str
    age: str
    schedule: str
    size: str
    proof: str
    good: bool
    places: tuple[str, ...]


@dataclass(frozen=True)
class Snapshots:
    """The newest snapshots, and the number of older ones."""

    rows: tuple[Snapshot, ...]
    older: int


def topic(part: Part, now: datetime) -> Topic:
    """The age of the newest usable snapshot."""
    places: dict[str, list[str]] = {}
    known: dict[str, Part] = {}
    for place, rows in part["places"].items():
        for row in rows:
            places.setdefault(row["name"], []).append(place)
            known[row["name"]] = row
    newest_first = sorted(known.values(), key=lambda row: moment(row["taken_at"]), reverse=True)
    good = next((row for row in newest_first if _is_good(row, now)), None)
    shown = tuple(_shown(row, places[row["name"]], now) for row in newest_first[:SHOWN])
    detail = Snapshots(shown, len(newest_first) - len(shown))
    found = tuple(_concerns(newest_first, good, now))
    level = found[0].level if found else OK
    if not good:
        return Topic(level, "None", "There is no usable etcd snapshot.", found, detail)
    text = f"since the last usable snapshot, in {words.count(len(places[good['name']]), 'location')}"
    offsite = next((row for row in newest_first if any(map(_is_offsite, places[row["name"]]))), None)
    text += f"; {_rebuild(offsite)}"
    return Topic(level, words.span(backup_age.seconds(moment(good["taken_at"]), now)), text, found, detail)


def _is_offsite(place: str) -> bool:
    """Other places are the cluster's own hosts."""
    return place == CONTROLLER or place.startswith("s3://") or "@" in place


def _rebuild(row: Part | None) -> str:
    if not row:
        return "no off-site backup is known"
    able = row.get("rebuilds") and not row["fault"]
    return f"the newest off-site backup {'could' if able else 'could not'} rebuild the cluster"


def _is_good(row: Part, now: datetime) -> bool:
    return backup_age.counts(moment(row["taken_at"]), now, complete=not row["fault"], unproven=row["unproven"])


def _proof(row: Part) -> str:
    if row["fault"]:
        return f"Unusable: {row['fault']}"
    if row["unproven"]:
        return "Could not be tested"
    if row["restore_seconds"] is None:
        return "Checksum verified, no test restore"
    return f"Test restore took {row['restore_seconds']:.1f}\u00a0s"


def _shown(row: Part, places: Sequence[str], now: datetime) -> Snapshot:
    taken = moment(row["taken_at"])
    age, size = words.span((now - taken).total_seconds()), words.size(row["size"])
    proof, good = _proof(row), _is_good(row, now)
    return Snapshot(row["name"], words.minute(taken), age, row["schedule"], size, proof, good, tuple(places))


def _concerns(rows: Sequence[Part], good: Part | None, now: datetime) -> Iterator[Concern]:
    if rows and rows[0]["quorum_lost"]:
        text = "etcd had no quorum when its last snapshot was taken"
        yield Concern(ERROR, text, "start its members, or see rescue_etcd", "backups")
    if not good:
        yield Concern(ERROR, "There is no usable etcd snapshot", AGAIN, "backups")
    elif now - moment(good["taken_at"]) > backup_age.LIMIT:
        age = words.span(backup_age.seconds(moment(good["taken_at"]), now))
        yield Concern(WARNING, f"The last usable etcd snapshot is {age} old", AGAIN, "backups")
