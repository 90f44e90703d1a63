# SPDX-License-Identifier: GPL-3.0-or-later
"""Which snapshots may be pruned."""

from __future__ import annotations

from datetime import datetime, timedelta, timezone
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import retention
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.retention import Entry, Rule, is_postdated, surplus

NOW = datetime(2026, 11, 21, tzinfo=timezone.utc)


def daily(days: int) -> Entry:
    """A daily snapshot that is so many days old."""
    return Entry(f"daily-{days}", "daily", NOW - timedelta(days=days), "prod")


MANIFESTS: dict[str, dict[str, Any]] = {
    "P": {"rebuild": {"missing": []}},
    "u": {"rebuild": {"missing": []}, "proof": None},
    "k": {},
    "i": {"rebuild": {"missing": ["no ca.key"]}},
    "m": {"rebuild": {"missing": [retention.MIGRATING]}},
}
ENTRIES = [daily(days) for days in range(5)]
WEEKLY = Entry("weekly", "weekly", NOW - timedelta(days=90), "prod")


@pytest.mark.parametrize(
    ("rules", "verified", "gone"),
    [
        ({}, daily(0), []),
        ({"daily": Rule(count=3)}, daily(0), ["daily-4", "daily-3"]),
        ({"daily": Rule(days=1)}, daily(0), ["daily-4", "daily-3", "daily-2"]),
        ({"daily": Rule(count=4, days=2)}, daily(0), ["daily-4", "daily-3"]),
        ({"daily": Rule(count=0)}, daily(0), ["daily-4", "daily-3", "daily-2", "daily-1"]),
        ({"daily": Rule(count=1)}, daily(3), ["daily-4"]),
        ({"daily": Rule(count=1)}, daily(4), []),
        ({"weekly": Rule(days=31)}, daily(0), ["weekly"]),
    ],
)
def test_only_what_is_older_than_the_newest_verified_goes(
    rules: dict[str, Rule], verified: Entry, gone: list[str]
) -> None:
    found = surplus([*ENTRIES, WEEKLY], rules, NOW, verified)
    assert [entry.path for entry, __ in found] == gone
    assert all(reason for __, reason in found)


# Newest first, one a day; see MANIFESTS. verified: the index of the one that was just checked.
@pytest.mark.parametrize(
    ("row", "rule", "verified", "gone"),
    [
        # If the test keeps failing to run, an untested snapshot displaces only untested ones.
        ("uuuuPPP", Rule(count=2), 0, [3, 2]),
        ("uuuuPPP", Rule(count=2), 1, [3, 2]),
        ("uuuu", Rule(count=2), 0, [3, 2]),
        ("uuPPP", Rule(count=2), 0, []),
        ("uuuPPP", Rule(days=1), 0, [2]),
        ("u", Rule(count=0), 0, []),
        ("uuP", Rule(count=0), 0, [1]),
        # Untested snapshots never displace a tested one.
        ("uuuuPPP", Rule(count=2), 4, [6]),
        ("PuuPPu", Rule(count=2), 0, [5, 4, 2]),
        ("PuPuPu", Rule(count=3), 0, [5, 3]),
        ("uPPP", Rule(count=3), 1, []),
        # Nor does one that cannot rebuild the cluster displace one that can, with or without keys from elsewhere.
        ("mmmPP", Rule(count=2), 0, [2]),
        ("mmmPP", Rule(days=1), 0, [2]),
        ("mmmii", Rule(count=2), 0, [2]),
        ("ikiPP", Rule(count=2), 0, [2]),
        ("PPmikP", Rule(count=2), 0, [5, 4, 3, 2]),
    ],
)
def test_unproven_ones_are_bounded_and_take_nobodys_place(row: str, rule: Rule, verified: int, gone: list[int]) -> None:
    entries = [daily(days).with_manifest(MANIFESTS[kind]) for days, kind in enumerate(row)]
    found = surplus(entries, {"daily": rule}, NOW, entries[verified])
    assert [entries.index(entry) for entry, __ in found] == gone


def test_unproven_ones_of_each_class_are_counted_by_its_own_rule() -> None:
    unproven = [entry.with_manifest(MANIFESTS["u"]) for entry in [*ENTRIES, WEEKLY]]
    found = surplus(unproven, {"daily": Rule(count=4), "weekly": Rule(count=1)}, NOW, unproven[0])
    assert [entry.path for entry, __ in found] == ["daily-4"]


@pytest.mark.parametrize(
    ("ahead", "postdated"),
    [(-timedelta(1), False), (timedelta(0), False), (timedelta(minutes=5), False), (timedelta(seconds=301), True)],
)
def test_clocks_may_differ_by_a_little(ahead: timedelta, postdated: bool) -> None:
    assert is_postdated(NOW + ahead, NOW) is postdated


@pytest.mark.parametrize(
    ("postdated", "rule", "gone"),
    [
        (1, Rule(count=3), ["daily-4", "daily-3"]),
        # As many as are kept: they would be all that is kept.
        (3, Rule(count=3), ["daily-4", "daily-3"]),
        (3, Rule(days=2), ["daily-4", "daily-3"]),
    ],
)
def test_postdated_ones_stay_and_take_nobodys_place(postdated: int, rule: Rule, gone: list[str]) -> None:
    ahead = [daily(-300 - number) for number in range(postdated)]
    found = surplus([*ahead, *ENTRIES], {"daily": rule}, NOW, daily(0))
    assert [entry.path for entry, __ in found] == gone


@pytest.mark.parametrize(
    ("own", "of_timer", "expected"),
    [
        ({"count": 6}, {"count": 48}, {"count": 48, "days": None}),
        ({"count": 60}, {"count": 48}, {"count": 60, "days": None}),
        ({"count": 6}, {"days": 30}, {"count": None, "days": 30}),
        ({}, {"days": 30}, {"count": None, "days": None}),
        ({"count": 6}, {}, {"count": None, "days": None}),
    ],
)
def test_a_run_keeps_what_the_timer_keeps_but_not_everything(own: dict, of_timer: dict, expected: dict) -> None:
    assert retention.longer({"manual": own}, {"manual": of_timer})["manual"] == expected


@pytest.mark.parametrize(
    ("lacks", "flaws"), [("ca.key", set()), ("ca.key, etcd/ca.key", set()), ("ca.key, sa.key", {retention.INCOMPLETE})]
)
def test_old_backups_do_not_keep_a_ca_key_that_was_taken_offline(lacks: str, flaws: set[str]) -> None:
    assert retention.flaws({"rebuild": {"missing": [f"it lacks {lacks}"]}}) == flaws
