# SPDX-License-Identifier: GPL-3.0-or-later
"""Hours in which nodes may be started."""

from __future__ import annotations

from datetime import datetime

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan.window import Window, minutes, window


@pytest.mark.parametrize(
    ("given", "found"),
    [
        ("5:00", 300),
        ("05:00", 300),
        (" 22:30 ", 1350),
        ("0:00", 0),
        ("24:00", 1440),
        ("", None),
        (None, None),
    ],
)
def test_times_as_people_write_them(given: object, found: int | None) -> None:
    assert minutes(given) == found


@pytest.mark.parametrize(
    ("given", "said"),
    [
        (300, "300 is a number. Without quotes, YAML reads 5:00 as 300"),
        (500, "500 is a number"),
        ("0500", "0500 is a number"),
        (5.3, "5.3 is a number"),
        ("25:00", "'25:00' is not a valid time"),
        ("24:30", "'24:30' is not a valid time"),
        ("5:60", "'5:60' is not a valid time"),
        ("5am", "'5am' is not a valid time"),
        ("22:00-05:00", "'22:00-05:00' is not a valid time"),
    ],
)
def test_what_may_mean_something_else_is_refused(given: object, said: str) -> None:
    with pytest.raises(ValueError, match=said):
        minutes(given)


@pytest.mark.parametrize(
    ("start", "end", "open_at", "closed_at"),
    [
        ("22:00", "05:00", ["22:00", "23:59", "00:00", "04:59"], ["05:00", "12:00", "21:59"]),
        ("01:00", "05:00", ["01:00", "04:59"], ["00:59", "05:00", "23:00"]),
        ("22:00", "24:00", ["22:00", "23:59"], ["00:00", "21:59"]),
        ("00:00", "24:00", ["00:00", "12:00", "23:59"], []),
        # One of them alone: the other is half a day away.
        ("", "05:00", ["17:00", "04:59"], ["05:00", "05:10", "16:59"]),
        ("22:00", "", ["22:00", "09:59"], ["10:00", "21:59"]),
    ],
)
def test_when_nodes_may_be_started(start: str, end: str, open_at: list[str], closed_at: list[str]) -> None:
    found = window(start, end)
    assert found
    for times, is_open in ((open_at, True), (closed_at, False)):
        assert [found.is_open(datetime.fromisoformat(f"2026-12-23T{time}")) for time in times] == [is_open] * len(times)


def test_no_window_and_one_without_a_length() -> None:
    assert window("", None) is None
    with pytest.raises(ValueError, match="start and end are both 05:00"):
        window("5:00", "05:00")
    assert str(Window(1320, 300)) == "22:00 to 05:00"
