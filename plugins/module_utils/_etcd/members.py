# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans membership changes and maintenance of etcd members (pure)."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace

from .._core.plan import Plan, Refused, Step
from . import usage
from .alarms import FULL
from .choice import Status, followers, successor, with_health
from .model import Member
from .quorum import quorum, why_not_add, why_not_remove
from .usage import Usage, in_words

LISTED, LEARNER, VOTER, ABSENT, LEADER = "listed", "learner", "voter", "absent", "leader"
DEFRAGMENTED, DISARMED = "defragmented", "disarmed"
STATES = (LISTED, LEARNER, VOTER, ABSENT, LEADER, DEFRAGMENTED, DISARMED)
ANNOUNCE, PROMOTE, REMOVE, MOVE_LEADER, COMPACT, DEFRAGMENT, DISARM = (
    "announce", "promote", "remove", "move_leader", "compact", "defragment", "disarm",
)  # fmt: skip
# Rules: a member has no room until it is defragmented, and it has none even then.
STILL_FULL, LIVE_DATA = "etcd_full", "etcd_live_data"
# A write raises the alarm if it does not fit, and it may have this size (--max-request-bytes).
LARGEST_WRITE = 3 * usage.MIB // 2
# Near the quota, it is worth a compaction or a defragmentation to gain this share of it.
GAIN = 0.1


@dataclass(frozen=True)
class Wanted:
    """The options of the etcd_member module."""

    state: str
    name: str = ""
    peer_urls: tuple[str, ...] = ()
    free_share: float = 0.2
    free_mib: int = 0
    alarm: str = ""


@dataclass(frozen=True)
class Observed:
    """The current state of the cluster.

    statuses: from the members that responded. alarms: (member ID, alarm name) pairs; None without quorum.
    quotas: in bytes, by member ID. space: what takes the space; measured only if a member is near its quota.
    """

    members: tuple[Member, ...]
    statuses: tuple[Status, ...] = ()
    alarms: tuple[tuple[str, str], ...] | None = ()
    quotas: Mapping[str, int] = field(default_factory=dict)
    space: Usage | None = None

    @property
    def out_of_space(self) -> bool:
        """Whether the NOSPACE alarm is active."""
        return any(alarm == FULL for __, alarm in self.alarms or ())

    def quota(self, status: Status) -> int:
        """Return a member's quota; 0 if it is disabled or unknown."""
        return self.quotas.get(status.member.id, 0)

    def is_full(self, status: Status) -> bool:
        """Whether a member's database leaves no room for writes."""
        return usage.is_full(status.db_size, self.quota(status))

    def is_near_quota(self, status: Status) -> bool:
        """Whether a member's database is near its quota, or may have raised the alarm."""
        size = status.db_size + (LARGEST_WRITE if self.out_of_space else 0)
        return 0 < usage.HIGH * self.quota(status) <= size

    def with_health(self) -> list[Member]:
        """Return the members with their health."""
        return with_health(self.members, self.statuses)

    def status(self, member: Member) -> Status | None:
        """Return a member's status, if it responded."""
        return next((status for status in self.statuses if status.member.id == member.id), None)

    def find(self, wanted: Wanted) -> Member | None:
        """Find a member by name, ID or peer URL."""
        for member in self.members:
            if wanted.name and wanted.name in (member.name, member.id):
                return member
            if set(wanted.peer_urls) & set(member.peer_urls):
                return member
        return None


def plan(wanted: Wanted, seen: Observed) -> Plan:
    """Return the steps to the requested state, or a refusal."""
    if not 0 <= wanted.free_share <= 1:
        evidence = f"free_share is {wanted.free_share:g}, but must be a fraction between 0 and 1"
        return _refused("free_share", evidence, "free_share", "use a number from 0 to 1, such as 0.2 for 20 %")
    if wanted.state == ABSENT and not (wanted.name or wanted.peer_urls):
        return _refused(
            "unnamed_member",
            "neither name nor peer_urls is given",
            "name",
            "set name or peer_urls to the member to remove",
        )
    return {
        LISTED: lambda *_: Plan(),
        LEARNER: _learner,
        VOTER: _voter,
        ABSENT: _absent,
        LEADER: _leader,
        DEFRAGMENTED: _defragmented,
        DISARMED: _disarmed,
    }[wanted.state](wanted, seen)


def has_happened(step: Step, before: Sequence[Member], now: Sequence[Member]) -> bool:
    """Return whether the member list reflects a step. before: the list that the step was planned for.

    A list that lacks other members comes from a member that bootstrapped a new cluster, and is ignored.
    """
    target = step.data.get("id", "")
    found = {member.id: member for member in now}
    if not {member.id for member in before} - {target} <= set(found):
        return False
    if step.action == ANNOUNCE:
        return any(set(step.data["peer_urls"]) & set(member.peer_urls) for member in now)
    if step.action == PROMOTE:
        return target in found and not found[target].is_learner
    return step.action == REMOVE and target not in found


def arithmetic(seen: Observed) -> dict[str, int]:
    """Return the quorum figures."""
    voters = [member for member in seen.with_health() if not member.is_learner]
    healthy = sum(bool(member.healthy) for member in voters)
    needed = quorum(len(voters))
    working = sum(member.works for member in voters)
    return {"voters": len(voters), "healthy": healthy, "needed": needed, "may_be_lost": max(0, working - needed)}


def silent(seen: Observed) -> list[str]:
    """Return the voters that do not respond or follow no leader. An alarm does not prevent defragmentation."""
    following = {status.member.id for status in followers(seen.members, seen.statuses)}
    return [label(member) for member in seen.members if not member.is_learner and member.id not in following]


def label(member: Member) -> str:
    """Return a member's name, or its ID if it has never started."""
    return member.name or member.id


def _learner(wanted: Wanted, seen: Observed) -> Plan:
    if seen.find(replace(wanted, name="")):
        return Plan()
    reason = why_not_add(seen.with_health())
    if reason:
        return _refused("quorum", reason, "state", "repair the cluster first, or promote or remove the learner")
    urls = ", ".join(wanted.peer_urls)
    return Plan.listing(Step(ANNOUNCE, urls, "no member has these peer URLs", {"peer_urls": wanted.peer_urls}))


def _voter(wanted: Wanted, seen: Observed) -> Plan:
    member = seen.find(wanted)
    if member is None:
        return _unknown(wanted, seen)
    if not member.is_learner:
        return Plan()
    return Plan.listing(Step(PROMOTE, label(member), "it is a learner", {"id": member.id}))


def _absent(wanted: Wanted, seen: Observed) -> Plan:
    member = seen.find(wanted)
    if member is None:
        return Plan()
    reason = "" if member.is_learner else why_not_remove(seen.with_health(), member.id)
    if reason:
        return _refused("quorum", reason, "name", "start the other members first")
    return Plan.listing(
        *_leader_transfer(member, seen), Step(REMOVE, label(member), "it is a member of the cluster", {"id": member.id})
    )


def _leader_transfer(member: Member, seen: Observed) -> list[Step]:
    """Transfer leadership before the leader is removed, because an election would interrupt writes."""
    own, heir = seen.status(member), successor(seen.members, seen.statuses)
    if heir is None or own is None or not own.is_leader:
        return []
    return [Step(MOVE_LEADER, label(heir), f"{label(member)} is the leader and will be removed", {"id": heir.id})]


def _leader(wanted: Wanted, seen: Observed) -> Plan:
    member = seen.find(wanted)
    if member is None:
        return _unknown(wanted, seen)
    status = seen.status(member)
    if status is not None and status.is_leader:
        return Plan()
    if member.is_learner or status is None or not status.works:
        why = "is a learner and cannot be the leader" if member.is_learner else "is not healthy"
        return _refused("leader", f"{label(member)} {why}", "name", "set name to a healthy voting member")
    leads = next((label(other.member) for other in seen.statuses if other.is_leader), "")
    if not leads:
        return _refused("quorum", "etcd has no leader", "state", "start enough members to restore quorum first")
    return Plan.listing(Step(MOVE_LEADER, label(member), f"{leads} is the current leader", {"id": member.id}))


def _defragmented(wanted: Wanted, seen: Observed) -> Plan:
    if wanted.name and seen.find(wanted) is None:
        return _unknown(wanted, seen)
    meant = [status for status in seen.statuses if _is_meant(wanted, status.member)]
    if seen.space and any(usage.is_full(seen.space.live, seen.quota(status)) for status in meant):
        return Plan(refusals=(live_data(seen.space),))
    compaction = _compaction(meant, seen)
    due = [
        status
        for status in meant
        if _is_fragmented(wanted, status) or _is_urgent(status, seen) or _gains(status, status.db_size, seen)
    ]
    if not due:
        return Plan()
    away = silent(seen)
    if away:
        evidence = (
            "a member is unavailable while it is defragmented, and these voters are already unavailable: "
            f"{', '.join(away)}"
        )
        return _refused("quorum", evidence, "state", "start all voting members first")
    # The leader is last: it can stall the cluster, and by then the others are done.
    ordered = sorted(due, key=lambda status: (status.is_leader, label(status.member)))
    return Plan.listing(*compaction, *(_defragment(status, seen) for status in ordered))


def _is_fragmented(wanted: Wanted, status: Status) -> bool:
    free = status.db_size - status.db_size_in_use
    return _free(status) >= wanted.free_share and free >= wanted.free_mib * usage.MIB


def _is_urgent(status: Status, seen: Observed) -> bool:
    """The size in use is no guide here: it is updated by writes, and there may be none."""
    return seen.is_full(status) or (seen.out_of_space and seen.is_near_quota(status))


def _gains(status: Status, size: int, seen: Observed) -> bool:
    """Whether a member near its quota gains enough by shrinking from this size to that of its live data."""
    return bool(seen.space and seen.is_near_quota(status) and size - seen.space.needed >= GAIN * seen.quota(status))


def _compaction(meant: Sequence[Status], seen: Observed) -> list[Step]:
    """API servers compact every five minutes, but they record that with a write, which a full etcd rejects."""
    if not any(_is_urgent(status, seen) or _gains(status, status.db_size_in_use, seen) for status in meant):
        return []
    reason = "the database is near its quota, and old revisions keep their space until they are compacted"
    return [Step(COMPACT, "etcd", reason, {"revision": max(status.revision for status in seen.statuses)})]


def _defragment(status: Status, seen: Observed) -> Step:
    reason = f"{round(100 * _free(status))} % of {status.db_size} bytes are free"
    if seen.is_near_quota(status):
        reason = f"its database has {_of_quota(status, seen)}"
    return Step(DEFRAGMENT, label(status.member), reason, {"id": status.member.id})


def _of_quota(status: Status, seen: Observed) -> str:
    return f"{in_words(status.db_size)}, and its quota is {in_words(seen.quota(status))}"


def live_data(space: Usage) -> Refused:
    """The refusal for a database that is full without any history."""
    return Refused(
        LIVE_DATA,
        f"etcd is full of live data, so a compaction and a defragmentation do not help: {usage.describe(space)}",
        "",
        f"delete objects, or raise quota-backend-bytes to {usage.suggested_quota(space)}; then run again",
    )


def _disarmed(wanted: Wanted, seen: Observed) -> Plan:
    member = seen.find(wanted)
    if wanted.name and member is None:
        return _unknown(wanted, seen)
    if seen.alarms is None:
        return _refused("quorum", "etcd lists no alarms without quorum", "state", "start enough members first")
    names = {listed.id: label(listed) for listed in seen.members}
    due = [(owner, alarm) for owner, alarm in seen.alarms if member is None or owner == member.id]
    due = [(owner, alarm) for owner, alarm in due if wanted.alarm in ("", alarm)]
    full = [f"{label(status.member)} has {_of_quota(status, seen)}" for status in seen.statuses if seen.is_full(status)]
    if full and any(alarm == FULL for __, alarm in due):
        evidence = f"the next write would raise {FULL} again: the database of {'; that of '.join(full)}"
        return _refused(STILL_FULL, evidence, "", "run maintain_etcd for all members, or state=defragmented first")
    return Plan.listing(
        *(
            Step(DISARM, names.get(owner, owner), f"it has the alarm {alarm}", {"id": owner, "alarm": alarm})
            for owner, alarm in due
        )
    )


def _is_meant(wanted: Wanted, member: Member) -> bool:
    return not wanted.name or wanted.name in (member.name, member.id)


def _free(status: Status) -> float:
    return 1 - status.db_size_in_use / status.db_size if status.db_size else 0.0


def _unknown(wanted: Wanted, seen: Observed) -> Plan:
    given = wanted.name or ", ".join(wanted.peer_urls)
    known = ", ".join(label(member) for member in seen.members)
    return _refused(
        "unknown_member", f"etcd has no member {given}; the members are {known}", "name", "set name to one of them"
    )


def _refused(rule: str, evidence: str, variable: str, fix: str) -> Plan:
    return Plan(refusals=(Refused(rule, evidence, variable, fix),))
