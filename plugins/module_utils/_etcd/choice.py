# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the member to take a snapshot from, and the host that takes it (pure)."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from .._core.errors import Refusal
from . import alarms
from .model import Member
from .quorum import quorum, voter_count
from .restore_mark import RESTORE_LEAD


@dataclass(frozen=True)
class Status:
    """A member's own status response.

    Attributes:
        leader: ID of the leader according to this member; empty if it knows none.
        raft_index: last raft entry that it applied.
        errors: as reported, including the alarms of all members.
    """

    member: Member
    cluster_id: str = ""
    version: str = ""
    leader: str = ""
    revision: int = 0
    raft_index: int = 0
    db_size: int = 0
    db_size_in_use: int = 0
    errors: tuple[str, ...] = ()

    @property
    def is_leader(self) -> bool:
        """Whether this member is the leader."""
        return bool(self.leader) and self.leader == self.member.id

    @property
    def own_errors(self) -> tuple[str, ...]:
        """Its errors, without other members' alarms."""
        return alarms.own(self.errors, self.member.id)

    @property
    def works(self) -> bool:
        """Whether it has no error other than the NOSPACE alarm."""
        return not alarms.hindering(self.errors, self.member.id)


@dataclass(frozen=True)
class Choice:
    """The chosen member, the reason, the number of voters, and whether quorum is lost.

    leader: the leader's name; empty without quorum.
    members: names of all listed members.
    outdated: endpoints that were skipped, because they lack the data of the last restore.
    """

    status: Status
    reason: str
    quorum_lost: bool
    voters: int = 1
    leader: str = ""
    members: tuple[str, ...] = ()
    outdated: tuple[str, ...] = ()

    @property
    def split_brain_warnings(self) -> list[str]:
        """A warning for each outdated endpoint."""
        return [
            f"etcd at {url} is not part of the restored cluster, and its data is not saved; follow "
            "docs/disaster_recovery.md#split-brain"
            for url in self.outdated
        ]


def min_revision(revisions: Iterable[int]) -> int:
    """Return the revision below which a member has missed a restore; 0 if there was none.

    revisions: of the members that have a leader. The others may be from an abandoned restore.
    """
    return max(0, max(revisions, default=0) - RESTORE_LEAD)


def is_of(member: Member, answer: Mapping[str, Any]) -> bool:
    """Return whether the response came from that member, not from another one at the same address.

    A member started on an empty disk may have bootstrapped a new cluster with a different member ID.
    """
    return str(answer.get("header", {}).get("member_id", "")) == member.id


def status_from_json(member: Member, answer: Mapping[str, Any]) -> Status:
    """Parse /v3/maintenance/status, which encodes 64-bit numbers as strings and omits zeros."""
    header = answer.get("header", {})
    leader = str(answer.get("leader", "0"))
    return Status(
        member=member,
        cluster_id=str(header.get("cluster_id", "")),
        version=str(answer.get("version", "")),
        leader="" if leader == "0" else leader,
        revision=int(header.get("revision", 0)),
        raft_index=int(answer.get("raftAppliedIndex", answer.get("raftIndex", 0))),
        db_size=int(answer.get("dbSize", 0)),
        db_size_in_use=int(answer.get("dbSizeInUse", 0)),
        errors=tuple(str(error) for error in answer.get("errors", ())),
    )


def choose(members: Sequence[Member], statuses: Sequence[Status], wanted: str = "") -> Choice:
    """Choose the requested member (name or ID), or else the healthiest follower.

    statuses are from the members that responded. Without quorum, the member with the highest raft index is chosen,
    because it holds every acknowledged write that survives. Raises Refusal if there is no member to choose.
    """
    agreed, count = followers(members, statuses), voter_count(members)
    lost = not agreed
    leader = next((member.name for member in members if agreed and member.id == agreed[0].leader), "")
    names = tuple(member.name for member in members if member.name)
    chosen = partial(Choice, quorum_lost=lost, voters=count, leader=leader, members=names)
    if wanted:
        return chosen(_wanted(members, statuses, agreed, wanted), "requested by name")
    voters = [status for status in agreed or statuses if not status.member.is_learner]
    if not voters:
        raise Refusal(
            "no etcd member responded",
            seen=f"members: {', '.join(member.name or member.id for member in members)}",
            fix="start at least one member, or restore from an earlier snapshot",
            rule="no_etcd_member",
        )
    best = max(voters, key=lambda status: (status.raft_index, status.member.name))
    if lost:
        return chosen(best, f"quorum is lost and {best.raft_index} is the highest raft index")
    fit = [status for status in voters if not status.is_leader and not status.own_errors]
    if not fit:
        return chosen(best, "the only member" if len(members) == 1 else "no healthy follower responded")
    follower = max(fit, key=lambda status: (status.raft_index, status.member.name))
    return chosen(follower, "the healthy follower with the highest raft index")


def taker(member: str, leader: str, able: Mapping[str, str]) -> str:
    """Return the host that takes a member's snapshot: its own host, else another follower's, else any.

    able: the hosts that can reach etcd, each with its member. The leader's host comes last, to spare it the load.
    """
    return min(able, key=lambda host: (able[host] != member, able[host] == leader))


def followers(members: Sequence[Member], statuses: Sequence[Status]) -> list[Status]:
    """Return the statuses of all members that follow the leader recognized by a quorum; empty if there is none.

    A member started on an empty disk may lead a new cluster. kubeadm's first member even keeps its old ID then.
    """
    named = Counter((s.cluster_id, s.leader) for s in statuses if s.leader and not s.member.is_learner)
    for leader, count in named.most_common(1):
        if count >= quorum(voter_count(members)):
            return [status for status in statuses if (status.cluster_id, status.leader) == leader]
    return []


def successor(members: Sequence[Member], statuses: Sequence[Status]) -> Member | None:
    """Return the voter that should lead next: the most up-to-date follower that counts towards quorum.

    The NOSPACE alarm stops the writes of all members alike, so it does not rule one out.
    """
    able = [
        status
        for status in followers(members, statuses)
        if status.works and not (status.is_leader or status.member.is_learner)
    ]
    return max(able, key=lambda status: (status.raft_index, status.member.name)).member if able else None


def with_health(members: Sequence[Member], statuses: Sequence[Status]) -> list[Member]:
    """Return the members with their health: following the quorum's leader, and free of errors or only out of quota."""
    following = followers(members, statuses)
    healthy = {status.member.id for status in following if not status.own_errors}
    full = {status.member.id for status in following if status.works} - healthy
    versions = {status.member.id: status.version for status in statuses}
    return [
        replace(member, healthy=member.id in healthy, full=member.id in full, version=versions.get(member.id, ""))
        for member in members
    ]


def _wanted(members: Sequence[Member], statuses: Sequence[Status], agreed: Sequence[Status], wanted: str) -> Status:
    """The refusal has the members of the quorum, so that a rescue does not take a cut-off member for a survivor."""
    found = [status for status in statuses if wanted in (status.member.name, status.member.id)]
    if found and (found[0] in agreed or not agreed):
        return found[0]
    raise Refusal(
        f"etcd member {wanted} {'is not part of the quorum' if found else 'did not respond'}",
        seen=f"members: {', '.join(member.name or member.id for member in members)}",
        fix="set member to another member, or omit it",
        details={"quorum_members": sorted(status.member.name or status.member.id for status in agreed)},
        rule="no_etcd_member",
    )
