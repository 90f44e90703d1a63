# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Attributes etcd alarms to members (pure).

Each member's status lists the alarms of all members. An alarm makes only the member that raised it unhealthy.
https://github.com/etcd-io/etcd/blob/main/server/etcdserver/api/v3rpc/maintenance.go
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from .model import Member

FULL, CORRUPT = "NOSPACE", "CORRUPT"
# Text form of the AlarmMember protobuf. An alarm without an ID applies to all members: the corrupt one is unknown.
_ALARM = re.compile(r"(?:memberID:(?P<owner>\d+) +)?alarm:(?P<name>\w+) *")


def own(errors: Iterable[str], member_id: str) -> tuple[str, ...]:
    """Return the errors in a member's status, without other members' alarms."""
    return tuple(error for error in errors if _owner(error) in (None, "", member_id))


def hindering(errors: Iterable[str], member_id: str) -> tuple[str, ...]:
    """Return a member's own errors except NOSPACE, which blocks neither voting nor membership changes."""
    return tuple(error for error in own(errors, member_id) if _name(error) != FULL)


def split(errors: Iterable[str]) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Split the errors in a status into alarms and other errors."""
    messages = tuple(errors)
    alarms = tuple(error for error in messages if _owner(error) is not None)
    return alarms, tuple(error for error in messages if error not in alarms)


def warnings(alarms: Iterable[tuple[str, str]], members: Sequence[Member]) -> list[str]:
    """Return a warning per (member ID, alarm name). A removed member's alarm persists and blocks writes."""
    names = {member.id: member.name or member.id for member in members}
    return [
        f"etcd alarm {alarm} is active for member {names.get(owner, f'{owner} (no longer in the cluster)')}; "
        + ("run maintain_etcd" if alarm == FULL else "fix its cause, then disarm it: etcd_member with state=disarmed")
        for owner, alarm in alarms
    ]


def _name(error: str) -> str:
    """Return the alarm's name; empty if the error is not an alarm."""
    alarm = _ALARM.fullmatch(error)
    return alarm["name"] if alarm else ""


def _owner(error: str) -> str | None:
    """Return the alarm's member ID; empty if it has none, None if the error is not an alarm."""
    alarm = _ALARM.fullmatch(error)
    return (alarm["owner"] or "") if alarm else None
