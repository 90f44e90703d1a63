# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries out the plan of one host."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._core.plan import Plan, Step
from ..._etcd import alarms, change, initial_flags, leader, quorum
from ..._etcd.gateway import Gateway
from ..._host.files.transaction import Transaction
from . import plan
from .daemon import Daemon, EtcdExitedError, set_data_aside
from .probe import Cluster, has_data

POLL_SECONDS = 0.5
HEALTHY_SECONDS = 20.0


@dataclass
class Host:
    """What the steps work on. `kept` collects where old data went. timeout: seconds for one step."""

    cluster: Cluster
    daemon: Daemon
    files: Transaction
    name: str
    url: str
    peer_url: str
    data_dir: str
    timeout: float
    kept: list[str] = field(default_factory=list)
    last_error: str = ""

    def observe(self) -> tuple[Plan, plan.Observed]:
        """Return the planned file changes, and the current state of this host and the cluster."""
        changes = self.files.plan()
        written = any(step.target in self.files.observed for step in changes.steps)
        stale = "its binary, unit or settings changed" if written or self.files.restarts_due else ""
        members, silence = self.cluster.members()
        if not stale and quorum.voter_count(members or ()) > 1:
            stale = self._unsettled()
        data, active, lacks = has_data(self.data_dir), self.daemon.active(), self.daemon.lacks()
        return changes, plan.Observed(data, active, stale, members, silence, lacks)

    def _unsettled(self) -> str:
        """Restart for the initial flags only if all members are healthy; new members get a moment to become so."""
        reason = self.daemon.unsettled()
        return reason if reason and clock.until(self._all_healthy, HEALTHY_SECONDS, POLL_SECONDS) else ""

    def _all_healthy(self) -> bool:
        members, _silence = self.cluster.members()
        return members is not None and all(member.works for member in members)

    def carry_out(self, decided: Plan, changes: Plan) -> None:
        """Write etcd's files, then run each step and wait for its effect.

        If etcd exits with the new files, the previous ones are restored. A rejoining member is not rolled back, because
        its address may have changed.
        """
        goes_on = has_data(self.data_dir) and plan.ANNOUNCE not in {step.action for step in decided.steps}
        self.files.apply(changes)
        try:
            for step in decided.steps:
                ACTIONS[step.action](self, step)
        except EtcdExitedError as error:
            if not goes_on or not self.files.put_back(changes):
                raise
            fix = "correct etcd_settings or etcd_version, and run again"
            raise KubeopsError(f"{error.what}; {self._restart_rolled_back()}", error.seen, fix) from error

    def _restart_rolled_back(self) -> str:
        try:
            self.daemon.restart()
            self._wait("become healthy again", self._leads_or_follows)
        except KubeopsError as error:
            return f"its previous files were restored, but even with them {error.what}"
        return "its previous files were restored, and it is running again"

    def set_aside(self, _step: Step) -> None:
        """Old data would start the wrong member."""
        self.daemon.stop()
        if has_data(self.data_dir):
            self.daemon.drop_caches()
        kept = set_data_aside(self.data_dir)
        if kept:
            self.kept.append(kept)

    def remove(self, step: Step) -> None:
        """Remove the old member before its replacement is added."""
        self.set_aside(step)
        self._other_member().remove(step.data["id"])

    def bootstrap(self, _step: Step) -> None:
        """The first member of a new cluster."""
        self.daemon.start_first_time((), initial_flags.NEW)
        self._wait("bootstrap a new cluster", self._leads_or_follows)

    def announce(self, _step: Step) -> None:
        """Add the member as a learner, so that quorum is not affected if it never starts.

        etcd accepts a new member only some seconds after the last one connected (strict-reconfig-check).
        """
        self._wait("get added as a learner", self._announced)

    def start(self, _step: Step) -> None:
        """Start with the existing data, or for the first time with the current member list."""
        if has_data(self.data_dir):
            self.daemon.start()
        else:
            members, silence = self.cluster.members()
            if members is None:
                raise KubeopsError("the member list cannot be read", seen=silence)
            self.daemon.start_first_time(members, initial_flags.EXISTING)
        self._wait("join the cluster", self._leads_or_follows)

    def restart(self, step: Step) -> None:
        """Leadership is handed over first: an election costs writes, a transfer does not."""
        if leader.leads(self.cluster.status(self.url)):
            leader.transfer(self.cluster.at(self.url))
        self.daemon.restart()
        self._wait("become healthy again", self._leads_or_follows)
        change.clear_if_room(self.cluster.at(self.url))  # this may be the last member to get a higher quota

    def promote(self, _step: Step) -> None:
        """A learner becomes a voter as soon as it has the leader's log."""
        self._wait("catch up with the leader", self._promoted)
        self.daemon.reconnect_client()

    def _other_member(self) -> Gateway:
        gateway, silence = Cluster(
            self.cluster.gateway, [url for url in self.cluster.urls if url != self.url]
        ).answering()
        if gateway is None:
            raise KubeopsError("no other etcd member with quorum is reachable", seen=silence)
        return gateway

    def _announced(self) -> bool:
        try:
            others = self._other_member()
            if not any(self.peer_url in member.peer_urls for member in others.members()):
                others.add_learner([self.peer_url])
        except KubeopsError as error:
            self.last_error = str(error)
            return False
        return True

    def _leads_or_follows(self) -> bool:
        status = self.cluster.status(self.url)
        me = str(status.get("header", {}).get("member_id", ""))
        return str(status.get("leader", "0")) != "0" and not alarms.hindering(status.get("errors", ()), me)

    def _promoted(self) -> bool:
        gateway, _silence = self.cluster.answering()
        if gateway is None:
            return False
        mine = [member for member in gateway.members() if self.peer_url in member.peer_urls]
        if mine and not mine[0].is_learner:
            return True
        try:
            gateway.promote(mine[0].id)
        except KubeopsError as error:
            self.last_error = str(error)  # "can only promote a learner member which is in sync with leader"
            return False
        return True

    def _wait(self, what: str, ready: Callable[[], bool]) -> None:
        if not clock.until(ready, self.timeout, POLL_SECONDS):
            raise KubeopsError(
                f"etcd member {self.name} did not {what} within {self.timeout:g} s",
                seen=self.last_error or str(dict(self.cluster.status(self.url))),
                fix="check the etcd log on this host (systemd: journalctl -u etcd; kubeadm: crictl logs)",
            )


ACTIONS: dict[str, Callable[[Host, Step], None]] = {
    plan.SET_ASIDE: Host.set_aside,
    plan.REMOVE: Host.remove,
    plan.BOOTSTRAP: Host.bootstrap,
    plan.ANNOUNCE: Host.announce,
    plan.START: Host.start,
    plan.RESTART: Host.restart,
    plan.PROMOTE: Host.promote,
}
