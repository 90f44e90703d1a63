# SPDX-License-Identifier: GPL-3.0-or-later
"""Which member an alarm belongs to. The texts are recorded from etcd 3.6.8."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import alarms
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.model import Member

MINE, THEIRS, NOBODYS = "memberID:7 alarm:NOSPACE ", "memberID:77 alarm:CORRUPT ", "alarm:CORRUPT "
NO_LEADER = "etcdserver: no leader"


@pytest.mark.parametrize(
    ("errors", "own"),
    [
        ((), ()),
        ((MINE,), (MINE,)),
        ((THEIRS,), ()),
        ((THEIRS, MINE), (MINE,)),
        # If etcd cannot tell which member is corrupt, the alarm has no ID, and no member counts as healthy.
        ((NOBODYS,), (NOBODYS,)),
        ((NO_LEADER, THEIRS), (NO_LEADER,)),
        (("alarm: what no version says",), ("alarm: what no version says",)),
    ],
)
def test_own(errors: tuple[str, ...], own: tuple[str, ...]) -> None:
    assert alarms.own(errors, "7") == own


@pytest.mark.parametrize(
    ("errors", "hindering"),
    [((MINE,), ()), ((MINE, NO_LEADER), (NO_LEADER,)), ((NOBODYS, MINE), (NOBODYS,)), ((THEIRS,), ())],
)
def test_a_member_with_a_full_database_still_votes(errors: tuple[str, ...], hindering: tuple[str, ...]) -> None:
    assert alarms.hindering(errors, "7") == hindering


def test_warnings_name_the_member_or_say_that_there_is_none() -> None:
    told = alarms.warnings([("7", "NOSPACE"), ("8", "CORRUPT")], [Member("7", "cp1", (), ())])
    assert [line.partition(";")[0] for line in told] == [
        "etcd alarm NOSPACE is active for member cp1",
        "etcd alarm CORRUPT is active for member 8 (no longer in the cluster)",
    ]


def test_split() -> None:
    assert alarms.split([NO_LEADER, MINE, NOBODYS]) == ((MINE, NOBODYS), (NO_LEADER,))
