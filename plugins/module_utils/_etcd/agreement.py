# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that the members form one healthy cluster with consistent data."""

from __future__ import annotations

import time
from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from typing import Any

from .._core import clock
from .._core.errors import KubeopsError
from . import alarms, snapshot_store
from .choice import Status, followers, status_from_json
from .content import AGREES, UNKNOWN, Content, judge
from .gateway import Gateway, first_answer
from .members import label
from .model import Member
from .programs import Source
from .quorum import voter_count

POLL_SECONDS = 1.0
COMPARE_SECONDS = 30.0


@dataclass(frozen=True)
class Wanted:
    """The expected state of the members.

    Attributes:
        names: all member names. excused: members that may be unreachable.
        revision: the minimum revision. cluster_id: empty accepts any. content: whether to compare key hashes.
    """

    names: frozenset[str]
    revision: int = 0
    cluster_id: str = ""
    excused: frozenset[str] = frozenset()
    content: bool = True

    def away(self, statuses: Sequence[Status]) -> frozenset[str]:
        """Return the excused members that did not respond."""
        return self.excused - {status.member.name for status in statuses}


def missing(wanted: Wanted, members: Sequence[Member], statuses: Sequence[Status]) -> str:
    """Return the first unmet expectation, or an empty string (pure). Hashes are compared separately.

    Alarms are ignored: they are restored with a snapshot, and waiting does not clear them.
    """
    # A learner that has never started has no name. It may belong to an excused host.
    members = [member for member in members if member.name or not (member.is_learner and wanted.excused)]
    listed, away = {label(member) for member in members}, wanted.away(statuses)
    if listed - away != wanted.names - away:
        return f"the members are {', '.join(sorted(listed))}; expected {', '.join(sorted(wanted.names))}"
    silent = wanted.names - away - {status.member.name for status in statuses}
    if silent:
        return f"{', '.join(sorted(silent))} did not respond"
    for what, values in (
        ("cluster IDs", {status.cluster_id for status in statuses}),
        ("leaders", {status.leader for status in statuses}),
    ):
        if len(values) > 1 or "" in values:
            return f"the members report these {what}: {', '.join(sorted(value or 'none' for value in values))}"
    found = statuses[0].cluster_id
    if wanted.cluster_id not in ("", found):
        return f"the cluster ID is {found}, expected {wanted.cluster_id}: etcd is running on different data"
    errors = {status.member.name: alarms.split(status.errors)[1] for status in statuses}
    ill = [f"{name}: {', '.join(messages)}" for name, messages in errors.items() if messages]
    learners = [member.name for member in members if member.is_learner and member.name not in away]
    if ill or learners:
        return "; ".join(ill + [f"{name} is a learner" for name in learners])
    behind = [status.member.name for status in statuses if status.revision < wanted.revision]
    return f"{', '.join(behind)} not yet at revision {wanted.revision}" if behind else ""


def wait(gateways: Sequence[Gateway], wanted: Wanted, timeout: float, source: Source) -> dict[str, Any]:
    """Wait until all members agree; after timeout seconds, raises KubeopsError with the unmet expectation.

    source provides etcdctl, which is used if the gRPC gateway is disabled.
    """
    deadline = clock.monotonic() + timeout
    with ExitStack() as held:
        while True:
            try:
                found, why = _look(gateways, wanted)
            except KubeopsError as error:
                found, why = {}, str(error)
                if error.details.get("gateway") == "off":
                    gateways = held.enter_context(snapshot_store.by_etcdctl(gateways, source))
            if not why:
                return found
            if clock.monotonic() > deadline:
                fix = "check the etcd logs, and that the inventory has the hosts of all members; then run again"
                raise KubeopsError("the etcd members do not form one healthy cluster", seen=why, fix=fix)
            time.sleep(POLL_SECONDS)


def _look(gateways: Sequence[Gateway], wanted: Wanted) -> tuple[dict[str, Any], str]:
    gateway, members = first_answer(gateways)
    statuses = gateway.statuses(members)
    why = missing(wanted, members, statuses)
    return ({}, why) if why else _compared(gateway, statuses, wanted)


def _compared(gateway: Gateway, statuses: Sequence[Status], wanted: Wanted) -> tuple[dict[str, Any], str]:
    """Hash all keys at a revision that every member has."""
    revision = min(status.revision for status in statuses)
    asked = statuses if wanted.content else ()
    hashes = {status.member.name: gateway.of(status.member).hash_kv(revision) for status in asked}
    if len(set(hashes.values())) > 1:
        return {}, f"hashes at revision {revision} differ: {hashes}"
    first = statuses[0]
    leader = next((status.member.name for status in statuses if status.is_leader), "")
    return {
        "cluster_id": first.cluster_id,
        "leader": leader,
        "revision": revision,
        "hash": hashes.get(first.member.name),
        "away": sorted(wanted.away(statuses)),
        "alarms": [alarm.strip() for alarm in alarms.split(first.errors)[0]],
    }, ""


def compare(gateway: Gateway, own: Member) -> Content:
    """Compare a working voter's data with the other voters'. Retries while the result is unknown."""
    deadline = clock.monotonic() + COMPARE_SECONDS
    while True:
        try:
            found = _against_others(gateway, own)
        except KubeopsError as error:  # a revision may be compacted meanwhile
            found = Content(UNKNOWN, str(error))
        if found.verdict != UNKNOWN or clock.monotonic() > deadline:
            return found
        time.sleep(POLL_SECONDS)


def _against_others(gateway: Gateway, own: Member) -> Content:
    members = gateway.members()
    voters = voter_count(members)
    if voters == 1:
        return Content(AGREES, "it is the only voter")
    following = [status for status in followers(members, gateway.statuses(members)) if not status.member.is_learner]
    others = [status for status in following if status.member.id != own.id]
    versions = sorted({status.version for status in following})
    if not others or len(versions) > 1:
        reason = (
            f"they run different versions ({', '.join(versions)}), whose hashes may differ"
            if others
            else "no other voter responds"
        )
        return Content(UNKNOWN, reason)
    revision, index = min(status.revision for status in others), max(status.raft_index for status in others)
    mine = gateway.of(own)
    applied = status_from_json(own, mine.status()).raft_index
    if applied < index:
        return Content(
            UNKNOWN, f"{own.name} has applied the raft log up to index {applied}, the other members up to {index}"
        )
    # Query again: a status is not atomic, and etcd reads its revision before its index.
    reached = status_from_json(own, mine.status()).revision
    hashed = [status.member for status in others] + ([own] if reached >= revision else [])
    hashes = {member.name: gateway.of(member).content_at(revision) for member in hashed}
    return judge(own.name, revision, hashes, voters)
