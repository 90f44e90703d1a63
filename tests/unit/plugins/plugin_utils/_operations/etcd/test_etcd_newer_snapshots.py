# SPDX-License-Identifier: GPL-3.0-or-later
"""Which snapshots are newer than the one that is to be restored."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd.etcd_newer_snapshots import (
    etcd_newer_snapshots,
)

WRONG = 2027  # a year that is yet to come


def known(year: int, revision: int) -> dict[str, Any]:
    manifest = {"revision": revision} if revision else None
    taken_at = f"{year}-11-20T01:00:00+00:00"
    return {"path": f"{year}@{revision}", "taken_at": taken_at, "postdated": year >= WRONG, "manifest": manifest}


@pytest.mark.parametrize(
    ("year", "revision", "others", "newer"),
    [
        (2026, 50, [], []),
        (2026, 50, [(2026, 50)], []),
        (2025, 40, [(2026, 50), (2024, 30)], ["2026@50"]),
        # An etcd that began anew: times that are right count.
        (2025, 40, [(2026, 5)], ["2026@5"]),
        # A clock was wrong when another one was taken: by its time it is newer than all.
        (2026, 50, [(WRONG, 40)], []),
        (2026, 50, [(WRONG, 60)], ["2027@60"]),
        (2025, 40, [(WRONG, 60), (2026, 50)], ["2027@60", "2026@50"]),
        (2026, 50, [(WRONG, 0)], []),
        # Or when this one was.
        (WRONG, 40, [(2026, 50), (2025, 30)], ["2026@50"]),
        (WRONG, 60, [(2026, 50)], []),
        (WRONG, 40, [(WRONG + 1, 30), (WRONG + 1, 50)], ["2028@50"]),
    ],
)
def test_the_revision_counts_where_a_time_is_wrong(
    year: int, revision: int, others: list[tuple[int, int]], newer: list[str]
) -> None:
    own = known(year, revision)
    found = etcd_newer_snapshots([known(*each) for each in others], own["taken_at"], revision, own["postdated"])
    assert [one["path"] for one in found] == newer


def test_one_of_unknown_age_is_older_than_all() -> None:
    assert len(etcd_newer_snapshots([known(2026, 5), known(WRONG, 5)], "", 50)) == 2
