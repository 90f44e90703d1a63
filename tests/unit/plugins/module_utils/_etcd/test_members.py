# SPDX-License-Identifier: GPL-3.0-or-later
"""What may be changed about members, and what is refused."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.plan import Step
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import members
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.choice import Status, successor
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.members import Observed, Wanted
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.model import Member
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.usage import MIB, Usage


def cluster(
    size: int = 3, down: tuple[int, ...] = (), learner: int = 0, leader: int = 1, free: dict[int, int] | None = None
) -> Observed:
    """Members m1 to m<size>, a learner behind them, the databases 100 bytes each with so many free."""
    listed = [Member(str(n), f"m{n}", (f"https://192.0.2.{n}:2380",), (f"https://192.0.2.{n}:2379",))
              for n in range(1, size + 1)]  # fmt: skip
    if learner:
        listed.append(Member("9", "", ("https://192.0.2.9:2380",), (), is_learner=True))
    statuses = [
        Status(member, leader=str(leader), db_size=100, db_size_in_use=100 - (free or {}).get(int(member.id), 0))
        for member in listed
        if int(member.id) not in down
    ]
    return Observed(tuple(listed), tuple(statuses), (("2", "NOSPACE"), ("3", "CORRUPT")))


CHANGES: dict[str, tuple[dict[str, Any], Observed, list[tuple[str, str]]]] = {
    "only look": ({"state": "listed"}, cluster(), []),
    "announce": ({"state": "learner", "peer_urls": ("https://192.0.2.4:2380",)}, cluster(), [("announce", "https://192.0.2.4:2380")]),
    "announced before": ({"state": "learner", "peer_urls": ("https://192.0.2.9:2380",)}, cluster(learner=1), []),
    "a voter already": ({"state": "learner", "peer_urls": ("https://192.0.2.3:2380",)}, cluster(), []),
    "promote": ({"state": "voter", "peer_urls": ("https://192.0.2.9:2380",)}, cluster(learner=1), [("promote", "9")]),
    "promoted before": ({"state": "voter", "name": "m2"}, cluster(), []),
    "remove a dead one": ({"state": "absent", "name": "m3"}, cluster(down=(3,)), [("remove", "m3")]),
    "remove the leader": (
        {"state": "absent", "name": "m1"}, cluster(down=(2,), size=4), [("move_leader", "m4"), ("remove", "m1")]),
    "remove the only other one": ({"state": "absent", "name": "m2"}, cluster(2, leader=1), [("remove", "m2")]),
    "remove a learner without quorum to spare": (
        {"state": "absent", "name": "9"}, cluster(learner=1, down=(3,)), [("remove", "9")]),
    "removed before": ({"state": "absent", "name": "m7"}, cluster(), []),
    "lead": ({"state": "leader", "name": "m2"}, cluster(), [("move_leader", "m2")]),
    "leads": ({"state": "leader", "name": "1"}, cluster(), []),
    "defragment, leader last": ({"state": "defragmented"}, cluster(leader=1, free={1: 50, 2: 30, 3: 25}),
                                [("defragment", "m2"), ("defragment", "m3"), ("defragment", "m1")]),
    "defragment what is worth it": ({"state": "defragmented"}, cluster(free={1: 19, 3: 60}), [("defragment", "m3")]),
    "defragment one": ({"state": "defragmented", "name": "m2", "free_share": 0.0}, cluster(), [("defragment", "m2")]),
    "disarm all": ({"state": "disarmed"}, cluster(), [("disarm", "m2"), ("disarm", "m3")]),
    "disarm one": ({"state": "disarmed", "name": "m3"}, cluster(), [("disarm", "m3")]),
}  # fmt: skip


@pytest.mark.parametrize(("options", "seen", "steps"), CHANGES.values(), ids=CHANGES)
def test_steps(options: dict[str, Any], seen: Observed, steps: list[tuple[str, str]]) -> None:
    decided = members.plan(Wanted(**options), seen)
    assert not decided.refusals
    assert [(step.action, step.target) for step in decided.steps] == steps


REFUSALS: dict[str, tuple[dict[str, Any], Observed, str, str]] = {
    "add without quorum": (
        {"state": "learner", "peer_urls": ("https://192.0.2.4:2380",)}, cluster(down=(2, 3)), "quorum", "m2, m3"),
    "a second learner": (
        {"state": "learner", "peer_urls": ("https://192.0.2.4:2380",)}, cluster(learner=1), "quorum", "one learner"),
    "remove a healthy one beside a dead one": (
        {"state": "absent", "name": "m1"}, cluster(down=(3,)), "quorum", "1 of the remaining 2"),
    "remove the last": ({"state": "absent", "name": "m1"}, cluster(1), "quorum", "only voting member"),
    "remove nobody": ({"state": "absent"}, cluster(), "unnamed_member", "neither name nor peer_urls"),
    "a share in percent": ({"state": "defragmented", "free_share": 20.0}, cluster(), "free_share", "free_share is 20"),
    "a share below nothing": ({"state": "defragmented", "free_share": -0.2}, cluster(), "free_share", "is -0.2"),
    "promote a stranger": ({"state": "voter", "name": "x"}, cluster(), "unknown_member", "m1, m2, m3"),
    "a dead leader": ({"state": "leader", "name": "m3"}, cluster(down=(3,)), "leader", "not healthy"),
    "a leader without a vote": ({"state": "leader", "name": "9"}, cluster(learner=1), "leader", "is a learner"),
    "nobody leads": ({"state": "leader", "name": "m1"}, cluster(leader=0), "quorum", "etcd has no leader"),
    "defragment beside a dead one": ({"state": "defragmented"}, cluster(down=(3,), free={1: 90}), "quorum", "m3"),
    "defragment a stranger": ({"state": "defragmented", "name": "x"}, cluster(), "unknown_member", "m1"),
    "disarm a stranger": ({"state": "disarmed", "name": "x"}, cluster(), "unknown_member", "m1"),
}  # fmt: skip


@pytest.mark.parametrize(("options", "seen", "rule", "evidence"), REFUSALS.values(), ids=REFUSALS)
def test_refusals(options: dict[str, Any], seen: Observed, rule: str, evidence: str) -> None:
    decided = members.plan(Wanted(**options), seen)
    assert not decided.steps
    (refused,) = decided.refusals
    assert refused.rule == rule
    assert evidence in refused.evidence


ANNOUNCE = Step("announce", "", "", {"peer_urls": ("https://192.0.2.9:2380",)})
PROMOTE, REMOVE = Step("promote", "", "", {"id": "9"}), Step("remove", "", "", {"id": "3"})
LIST, WITH_LEARNER = cluster().members, cluster(learner=1).members
PROMOTED = (*LIST, replace(WITH_LEARNER[-1], is_learner=False))
# Of m3, which began anew with the peer URL of the learner.
ANEW = (replace(LIST[2], id="77", peer_urls=WITH_LEARNER[-1].peer_urls),)


@pytest.mark.parametrize(
    ("step", "before", "now", "happened"),
    [
        (ANNOUNCE, LIST, LIST, False),
        (ANNOUNCE, LIST, WITH_LEARNER, True),
        (ANNOUNCE, LIST, ANEW, False),
        (PROMOTE, WITH_LEARNER, WITH_LEARNER, False),
        (PROMOTE, WITH_LEARNER, PROMOTED, True),
        (PROMOTE, WITH_LEARNER, LIST, False),
        (REMOVE, LIST, LIST, False),
        (REMOVE, LIST, LIST[:2], True),
        (REMOVE, LIST[1:], LIST[1:2], True),
        # Somebody else added one meanwhile.
        (REMOVE, LIST, (*LIST[:2], WITH_LEARNER[-1]), True),
        (REMOVE, LIST, ANEW, False),
        (Step("disarm", "", "", {"id": "3", "alarm": "NOSPACE"}), LIST, LIST, False),
    ],
)
def test_what_a_lost_answer_leaves_done(
    step: Step, before: Sequence[Member], now: Sequence[Member], happened: bool
) -> None:
    assert members.has_happened(step, before, now) is happened


def test_full_members_are_replaced_and_joined_by_others() -> None:
    """With the quota reached by all, the disk of m3 died, or nothing more."""
    full = tuple(f"memberID:{number} alarm:NOSPACE " for number in (1, 2, 3))
    for wanted, down in (
        (Wanted("absent", "m3"), (3,)),
        (Wanted("leader", "m2"), (3,)),
        (Wanted("learner", peer_urls=("https://192.0.2.4:2380",)), ()),
    ):
        seen = cluster(down=down)
        seen = replace(seen, statuses=tuple(replace(status, errors=full) for status in seen.statuses))
        spare = {"voters": 3, "healthy": 0, "needed": 2, "may_be_lost": 1 - len(down)}
        assert members.arithmetic(seen) == spare
        decided = members.plan(wanted, seen)
        assert decided.changed and not decided.refusals


def test_arithmetic() -> None:
    assert members.arithmetic(cluster(5, down=(4,), learner=1)) == {
        "voters": 5, "healthy": 4, "needed": 3, "may_be_lost": 1,
    }  # fmt: skip


def sized(size: int, in_use: int, live: int, *, alarm: bool, down: tuple[int, ...] = ()) -> Observed:
    """Three members with a quota of 1000 MiB; sizes in MiB."""
    seen, quota = cluster(down=down), 1000 * MIB
    return replace(
        seen,
        statuses=tuple(replace(one, db_size=size * MIB, db_size_in_use=in_use * MIB) for one in seen.statuses),
        alarms=(("2", "NOSPACE"),) if alarm else (),
        quotas={one.member.id: quota for one in seen.statuses},
        space=Usage(quota, size * MIB, in_use * MIB, live * MIB),
    )


SHRINK = ["defragment"] * 3


@pytest.mark.parametrize(
    ("state", "seen", "expected"),
    [
        pytest.param("defragmented", sized(1000, 1000, 10, alarm=True), ["compact", *SHRINK], id="full of history"),
        pytest.param("defragmented", sized(1000, 1000, 920, alarm=True), ["compact", *SHRINK], id="little history"),
        pytest.param("defragmented", sized(1000, 1000, 990, alarm=True), ["etcd_live_data"], id="no history"),
        pytest.param("defragmented", sized(1000, 1000, 10, alarm=True, down=(3,)), ["quorum"], id="one is down"),
        pytest.param("defragmented", sized(500, 490, 480, alarm=True), [], id="the quota was raised"),
        pytest.param("defragmented", sized(850, 850, 10, alarm=False), ["compact", *SHRINK], id="before the alarm"),
        pytest.param("defragmented", sized(850, 700, 620, alarm=False), SHRINK, id="near the quota, and compacted"),
        pytest.param("defragmented", sized(850, 840, 750, alarm=False), [], id="near the quota, nothing to gain"),
        pytest.param("defragmented", sized(500, 500, 10, alarm=False), [], id="history that API servers compact"),
        pytest.param("defragmented", sized(40, 4, 3, alarm=False), [], id="small"),
        pytest.param("defragmented", sized(400, 40, 30, alarm=False), SHRINK, id="fragmented"),
        pytest.param("disarmed", sized(999, 10, 10, alarm=True), ["etcd_full"], id="the alarm would return"),
        pytest.param("disarmed", sized(900, 900, 800, alarm=True), ["disarm"], id="there is room"),
        pytest.param("disarmed", replace(cluster(), alarms=None), ["quorum"], id="alarms need quorum"),
    ],
)
def test_space(state: str, seen: Observed, expected: list[str]) -> None:
    decided = members.plan(Wanted(state, free_share=0.5, free_mib=50), seen)
    assert [*(step.action for step in decided.steps), *(one.rule for one in decided.refusals)] == expected


def test_only_the_named_alarm_is_cleared() -> None:
    (step,) = members.plan(Wanted("disarmed", alarm="NOSPACE"), cluster()).steps
    assert step.data["alarm"] == "NOSPACE"


@pytest.mark.parametrize(("errors", "heir"), [("memberID:3 alarm:NOSPACE ", "m3"), ("memberID:3 alarm:CORRUPT ", "m2")])
def test_the_next_leader(errors: str, heir: str) -> None:
    seen = cluster()
    found = successor(seen.members, [replace(status, errors=(errors,)) for status in seen.statuses])
    assert found and found.name == heir
