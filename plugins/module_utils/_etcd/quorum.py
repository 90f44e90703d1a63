# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Quorum arithmetic (pure). Every disruptive step on a control plane checks here first.

What counts is whether a member votes. A member with the NOSPACE alarm does, and repairing it may need a restart, a
replacement or a join.
https://etcd.io/docs/v3.6/faq/#what-is-failure-tolerance
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from .._core.ip import bracket
from .._version.version import numbers
from .model import Member

# The smallest cluster that tolerates the loss of one voter.
SPARE = 3
# First patch release of each minor version that can add a member while a voter is down. Later minors all can.
ASK_FOR_A_QUORUM = {(3, 5): (3, 5, 30), (3, 6): (3, 6, 11)}


def quorum(voters: int) -> int:
    """Return how many voting members must agree."""
    return voters // 2 + 1


def outnumbered(members: Sequence[Member], known: int) -> bool:
    """Return whether a member list has too few voters to belong to a cluster of known voters, even after removals.

    A member that was started on an empty disk and bootstrapped a new cluster returns such a list.
    """
    return len(_voters(members)) < quorum(known)


def likely_voters(voters: int, members: int) -> int:
    """Return the voters of a cluster by the counts in a database.

    Up to 3.5.19, etcd does not persist a learner's promotion. At most one member is a learner (--max-learners).
    """
    return max(voters, members - 1)


def voter_count(members: Sequence[Member]) -> int:
    """Return how many members have a vote."""
    return len(_voters(members))


def why_not_add(members: Sequence[Member]) -> str:
    """Return why a member cannot be added now; empty if it can.

    With strict-reconfig-check, etcd adds a member, even a learner, only if the connected voters are a quorum of the
    enlarged cluster. Before 3.5.30 and 3.6.11, all voters had to be connected. Any member may receive the request, so
    the oldest version counts.
    https://github.com/etcd-io/etcd/blob/v3.6.11/server/etcdserver/server.go, mayAddMember
    """
    voters = _voters(members)
    down = [_label(member) for member in voters if not member.works]
    spare = len(voters) - quorum(len(voters) + 1) if _ask_for_a_quorum(voters) else 0
    if len(down) > max(0, spare):
        away = "a voter is" if spare < 1 else f"more than {spare} of its {len(voters)} voters are"
        return f"etcd cannot add a member while {away} down, and these are not healthy: {', '.join(down)}"
    learners = [_label(member) for member in members if member.is_learner]
    if learners:
        return f"etcd allows only one learner at a time, and already has {', '.join(learners)}"
    return ""


def _ask_for_a_quorum(voters: Sequence[Member]) -> bool:
    """Return whether every working voter runs a release that needs only a quorum, not all voters, to add a member."""
    releases = [numbers(member.version)[:3] for member in voters if member.works]
    return bool(releases) and all(
        len(release) == 3 and release >= ASK_FOR_A_QUORUM.get(release[:2], ASK_FOR_A_QUORUM[(3, 6)])
        for release in releases
    )


def why_not_remove(members: Sequence[Member], member_id: str) -> str:
    """Return why this member cannot be removed now; empty if it can.

    The removal needs a quorum of the current members, and the remaining members must still have quorum.
    """
    voters = _voters(members)
    working = [member for member in voters if member.works]
    if len(working) < quorum(len(voters)):
        return f"etcd has no quorum: {len(working)} of {len(voters)} voters are healthy"
    remaining = [member for member in voters if member.id != member_id]
    working_after = [member for member in remaining if member.works]
    if not remaining:
        return "it is the only voting member"
    if len(working_after) < quorum(len(remaining)):
        return (
            f"only {len(working_after)} of the remaining {len(remaining)} voters are healthy, "
            f"{quorum(len(remaining))} are needed"
        )
    return ""


def why_not_stop(members: Sequence[Member], name: str) -> str:
    """Return why this member cannot be stopped temporarily; empty if it can.

    The others must keep quorum meanwhile. A cluster of one or two voters never can, so there it is enough that all
    members are healthy.
    """
    voters = _voters(members)
    down = [_label(member) for member in voters if not member.works]
    others = [member for member in voters if member.works and member.name != name]
    if len(others) >= quorum(len(voters)) or (len(voters) < SPARE and not down):
        return ""
    return (
        f"without {name} only {len(others)} of {len(voters)} voters are healthy, {quorum(len(voters))} are needed"
        + (f"; not healthy: {', '.join(down)}" if down else "")
    )


def find(members: Sequence[Member], name: str, address: str) -> Member | None:
    """Return the member of a node: by name, or by peer address while it has no name yet."""
    peer = f"//{bracket(address)}:"
    for member in members:
        if member.name == name or any(peer in url for url in member.peer_urls):
            return member
    return None


def without_vote(members: Sequence[Member], nodes: Mapping[str, str]) -> list[str]:
    """Return the nodes (given as name: address) that are learners or not members."""
    return [name for name, address in nodes.items() if find(_voters(members), name, address) is None]


def _voters(members: Sequence[Member]) -> list[Member]:
    return [member for member in members if not member.is_learner]


def _label(member: Member) -> str:
    return member.name or f"{member.id} (never started)"
