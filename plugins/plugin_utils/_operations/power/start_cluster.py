# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of the role start_cluster. It needs nothing that a stop has left, so it also works after a power cut."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, TypedDict

from ....module_utils._core import clock, duration
from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._etcd.quorum import quorum
from ....module_utils._host.systemd.hold import RUNNING
from ..._run import commands
from ..._run.host import Host
from ..._run.inputs import PerHost
from ..._run.step import SHOWN
from ..etcd import etcd
from . import machines

# A certificate must outlast the start. Others are left to renew_certificates, which causes no outage.
RENEW_SECONDS = 3600
CLOCK_SECONDS = 3600
SHORTEST_WAIT_SECONDS = 10


class Deadline(TypedDict):
    """at: in seconds since 1970."""

    at: int


def deadline(host: Host) -> Deadline:
    """When a wait ends. Ansible runs only a few hosts at a time, so their timeouts would add up."""
    seconds = str(host["start_cluster_timeout"])
    if not seconds.isdecimal():
        raise Refusal("start_cluster_timeout is invalid", repr(seconds), "set it to a number of seconds, such as 600")
    return {"at": int(clock.now().timestamp()) + int(seconds)}


def remaining(_host: Host, *, until: Deadline) -> dict[str, Any]:
    """The timeout of a host whose wait begins now."""
    return {"timeout": max(until["at"] - int(clock.now().timestamp()), SHORTEST_WAIT_SECONDS)}


def plan(host: Host, *, seen: PerHost, checked: PerHost) -> dict[str, Any]:
    """What to start, and where certificates are renewed."""
    present = machines.reachable(host, seen=seen)["present"]
    _refuse_wrong_clocks(present, checked)
    stopped = [name for name in present if {*seen[name]["services"].values()} - {RUNNING}]
    expired = [
        name
        for name in present
        if seen[name].get("renewing")
        or any(row["seconds_left"] < RENEW_SECONDS for row in machines.certificates(checked[name]))
    ]
    rows = [
        (stopped, "start the node's services and pods", "they are stopped"),
        (expired, "renew certificates", "they have expired, or expire within an hour"),
    ]
    return {
        "changed": host["ansible_check_mode"] and bool(stopped or expired),
        "changes": machines.changes("start_cluster", rows),
        "expired": expired,
        "degraded": not {*host.group("control_plane"), *host.group("workers")} <= {*present},
        "renew_before": f"{RENEW_SECONDS}s",
    }


def require_quorum(host: Host, *, absent: Sequence[str]) -> None:
    """Fail instead of waiting for an API that cannot come. Hosts that --limit excludes may be running."""
    lost = {*absent} & {*host["ansible_play_hosts_all"]}
    members = etcd.hosts(host) if etcd.stacked(host) or etcd.external(host) else []
    no_quorum = members and len({*members} - lost) < quorum(len(members))
    if no_quorum or {*host.group("control_plane")} <= lost:
        raise Refusal(
            f"the cluster has {'no etcd quorum' if no_quorum else 'no control plane'} without the missing machines",
            f"unreachable: {some(sorted(lost))}",
            "power them on and run again. If they are lost, this prints the command for the recovery: "
            + commands.of_run().playbook("diagnose_cluster"),
            rule="power.quorum",
        )


def summary(host: Host, *, absent: Sequence[str], waited: PerHost) -> dict[str, Any]:
    """Name the machines that need attention."""
    failed = [name for name in host["ansible_play_hosts_all"] if name not in (*host["ansible_play_hosts"], *absent)]
    lines = [f"The start is incomplete on {some(failed)}." if failed else "The cluster is running."]
    if pods := [pod for name in host["ansible_play_hosts"] for pod in waited[name].get("pods", ())]:
        lines.append(f"These pods are not ready: {some(pods, 10)}.")
    if absent:
        lines.append(
            f"Not started by this run: {some(absent)}. Run start_cluster again when they are back. If a machine is "
            "lost, run remove_node, so that its stateful pods can move."
        )
    return {SHOWN: lines}


def _refuse_wrong_clocks(names: Sequence[str], checked: PerHost) -> None:
    """A machine with an empty battery loses its time. It would reject valid certificates, or issue unusable ones."""
    offsets = {name: abs(checked[name].get("clock_offset") or 0) for name in names}
    if wrong := [
        f"{name} by {duration.describe(offset)}" for name, offset in offsets.items() if offset > CLOCK_SECONDS
    ]:
        raise Refusal(
            "clocks differ from the controller's",
            some(wrong),
            "wait for the time service or set the time with date --set, then run again",
            rule="power.clock",
        )
