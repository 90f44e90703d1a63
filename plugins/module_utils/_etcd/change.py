# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes the members of a cluster and applies the steps from members.plan."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Any, Callable

from .._core import clock
from .._core.errors import KubeopsError, LastingError, Refusal
from .._core.plan import Refused, Step
from . import leader, members, usage
from .alarms import FULL
from .gateway import Gateway, first_answer
from .members import Observed, Wanted
from .model import Member
from .usage import Usage

POLL_SECONDS = 0.5
PROOF_SECONDS = 10.0
CLEAR_SECONDS = 30.0


def run(wanted: Wanted, gateways: Sequence[Gateway], timeout: float, *, act: bool) -> dict[str, Any]:
    """Observe, plan, refuse or act, observe again; returns the module's result. timeout: seconds for each step."""
    seen = _observe_for(wanted, gateways)
    decided = members.plan(wanted, seen)
    for refused in decided.refusals:
        raise _with_result(refused, seen)
    if act and decided.changed:
        for step in decided.steps:
            _Change(gateways, step, seen.members, timeout).carry_out()
        seen = _with_quotas(observe(gateways), gateways[0], seen.space)
        _verify(decided.steps, seen, gateways, timeout)
    return {
        **decided.as_result(),
        **_result(seen),
        "warnings": [] if seen.alarms is not None else ["cannot list etcd alarms without quorum"],
    }


def clear_if_room(etcd: Gateway) -> bool:
    """Clear the NOSPACE alarm if all members have room, as after a higher quota. False if the alarm remains."""
    if all(alarm != FULL for __, alarm in _alarms(etcd) or ()):
        return True
    try:
        run(Wanted(members.DISARMED, alarm=FULL), [etcd], CLEAR_SECONDS, act=True)
    except Refusal as refusal:
        if refusal.rule != members.STILL_FULL:
            raise
        return False
    return True


def _verify(steps: Sequence[Step], seen: Observed, gateways: Sequence[Gateway], timeout: float) -> None:
    """A defragmented member has room, and etcd accepts a write once its last alarm is cleared."""
    shrunk = {step.data["id"] for step in steps if step.action == members.DEFRAGMENT}
    for status in seen.statuses:
        if status.member.id in shrunk and seen.is_full(status):
            space = usage.measure(gateways[0].of(status.member))
            raise _with_result(members.live_data(space), replace(seen, space=space), changed=True)
    if any(step.action == members.DISARM for step in steps) and not seen.alarms:
        clock.watch(first_answer(gateways)[0].prove_write, lambda _: True, min(timeout, PROOF_SECONDS))


def _with_result(refused: Refused, seen: Observed, **more: bool) -> Refusal:
    error = refused.as_error()
    error.details.update(_result(seen), **more)
    return error


def _result(seen: Observed) -> dict[str, Any]:
    return {
        "members": [_described(seen, member) for member in sorted(seen.with_health(), key=members.label)],
        "alarms": [{"member": _name(seen, owner), "alarm": alarm} for owner, alarm in seen.alarms or ()],
        "quorum": members.arithmetic(seen),
        **({"usage": seen.space.as_dict()} if seen.space else {}),
    }


def _observe_for(wanted: Wanted, gateways: Sequence[Gateway]) -> Observed:
    """Live data is read only if the plan depends on it: from the first endpoint, if that is near its quota."""
    seen = _with_quotas(observe(gateways), gateways[0])
    near = [status.member for status in seen.statuses if seen.is_near_quota(status)]
    if wanted.state != members.DEFRAGMENTED or not near:
        return seen
    member = min(near, key=lambda candidate: gateways[0].url not in candidate.client_urls)
    return replace(seen, space=usage.measure(gateways[0].of(member)))


def _with_quotas(seen: Observed, gateway: Gateway, space: Usage | None = None) -> Observed:
    quotas = {}
    for status in seen.statuses:
        with suppress(KubeopsError):  # a proxy may hide the metrics; the proof of a write does not need them
            quotas[status.member.id] = gateway.of(status.member).quota()
    return replace(seen, quotas=quotas, space=space)


def observe(gateways: Sequence[Gateway]) -> Observed:
    """Query the first responding endpoint, and every member that it lists."""
    gateway, listed = first_answer(gateways)
    return Observed(tuple(listed), tuple(gateway.statuses(listed)), _alarms(gateway))


def _alarms(gateway: Gateway) -> tuple[tuple[str, str], ...] | None:
    try:
        return tuple(gateway.alarms())
    except KubeopsError:
        return None  # listing alarms needs quorum


@dataclass
class _Change:
    """Applies one step and waits until it takes effect. before: the members that it was planned for."""

    gateways: Sequence[Gateway]
    step: Step
    before: Sequence[Member]
    timeout: float
    last_error: str = ""

    def carry_out(self) -> None:
        """Apply the step and wait for it."""
        target = self.step.data.get("id", "")
        {
            members.ANNOUNCE: lambda: self._ask(lambda gateway: gateway.add_learner(self.step.data["peer_urls"])),
            members.PROMOTE: lambda: self._ask(lambda gateway: gateway.promote(target)),
            members.REMOVE: lambda: self._ask(lambda gateway: gateway.remove(target)),
            members.MOVE_LEADER: lambda: self._move_leader(target),
            members.COMPACT: lambda: self._compact(self.step.data["revision"]),
            members.DEFRAGMENT: lambda: self._defragment(target),
            members.DISARM: lambda: self._ask(lambda gateway: gateway.disarm(target, self.step.data["alarm"])),
        }[self.step.action]()

    def _ask(self, call: Callable[[Gateway], object]) -> None:
        """Retry until etcd accepts: a learner must catch up, and the cluster must settle after the previous change.

        The member list is checked before each attempt, because a request that timed out may still have been applied.
        """

        def agreed() -> bool:
            try:
                gateway, listed = first_answer(self.gateways)
                if not members.has_happened(self.step, self.before, listed):
                    call(gateway)
            except LastingError:
                raise
            except KubeopsError as error:
                self.last_error = str(error)
                return False
            return True

        self._wait(agreed)

    def _move_leader(self, target: str) -> None:
        seen = observe(self.gateways)
        leading = next(status.member for status in seen.statuses if status.is_leader)
        self.gateways[0].of(leading).move_leader(target)
        self._wait(lambda: any(s.is_leader and s.member.id == target for s in observe(self.gateways).statuses))

    def _compact(self, revision: int) -> None:
        """Each member frees its pages on its own, and must be done before it is defragmented."""
        for status in observe(self.gateways).statuses:
            if not status.member.is_learner:
                self.gateways[0].of(status.member).compact(revision)

    def _defragment(self, target: str) -> None:
        """All voters must respond before and after, so that two are never unavailable at once."""
        self._wait(self._all_answer)
        seen = observe(self.gateways)
        member = next(member for member in seen.members if member.id == target)
        etcd = self.gateways[0].of(member)
        clock.watch(lambda: leader.transfer(etcd), lambda _successor: True, self.timeout, POLL_SECONDS)
        etcd.defragment()
        self._wait(self._all_answer)

    def _all_answer(self) -> bool:
        return not members.silent(observe(self.gateways))

    def _wait(self, done: Callable[[], bool]) -> None:
        if not clock.until(done, self.timeout, POLL_SECONDS):
            raise KubeopsError(
                f"{self.step.action} {self.step.target} did not take effect within {self.timeout:g} s",
                seen=self.last_error or str(members.arithmetic(observe(self.gateways))),
                fix="check that member's etcd log, then run again",
            )


def _described(seen: Observed, member: Any) -> dict[str, Any]:
    status = seen.status(member)
    status_fields = {
        "is_leader": bool(status and status.is_leader),
        "version": status.version if status else "",
        "revision": status.revision if status else 0,
        "raft_index": status.raft_index if status else 0,
        "db_size": status.db_size if status else 0,
        "db_size_in_use": status.db_size_in_use if status else 0,
        "quota": seen.quota(status) if status else 0,
        "errors": list(status.own_errors) if status else ["the member did not respond"],
    }
    return {**member.as_dict(), **status_fields}


def _name(seen: Observed, member_id: str) -> str:
    return next((members.label(member) for member in seen.members if member.id == member_id), member_id)
