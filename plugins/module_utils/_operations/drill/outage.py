# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulates a power failure of a node. The node recovers automatically."""

from __future__ import annotations

import os
import signal
from collections.abc import Iterable, Sequence
from contextlib import suppress
from pathlib import Path

from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._kubeadm import kubelet_unit

UNIT = "kubeops-drill-end"
FAMILIES = ("-4", "-6")
# Missing if the kernel was booted without IPv6.
IPV6 = "/proc/net/if_inet6"
# Priorities of routing rules that precede all others, see ip-rule(8).
SSH, CUT, ON = "1", "2", "3"
# Tells them from other rules with these priorities. No routing daemon in /etc/iproute2/rt_protos has this number.
OURS = ("protocol", "147")
CGROUP = "kubepods"
# Stopping it releases the virtual IP. A node that is only isolated would still answer ARP for it.
KEEPALIVED = "keepalived"


def begin(runner: Runner, seconds: int, ssh_port: int) -> None:
    """Schedule the recovery, then isolate the node, stop its kubelet, and kill its containers."""
    end_later(runner, seconds)
    try:
        for family in FAMILIES if Path(IPV6).exists() else FAMILIES[:1]:
            for words in rules(ssh_port):
                runner.run(["ip", family, "rule", "add", *OURS, *words], timeout=30)
        runner.run(["systemctl", "stop", KEEPALIVED], timeout=120, check=False)
        kubelet_unit.stop(runner)
        kill(in_pods())
    except BaseException:
        end(runner)
        raise


def rules(ssh_port: int) -> list[list[str]]:
    """Return routing rules that drop all outgoing traffic except SSH replies, so the drill can be ended (pure)."""
    return [
        ["priority", ON, "nop"],
        # Incoming packets and loopback need it. Cilium's pkg/datapath/linux/node.go moves the kernel's from 0 to 100.
        ["priority", SSH, "lookup", "local"],
        ["priority", SSH, "ipproto", "tcp", "sport", str(ssh_port), "goto", ON],
        ["priority", CUT, "blackhole"],
    ]


def ending() -> list[str]:
    """Return the idempotent commands that recover the node (pure)."""
    delete = f"rule delete {' '.join(OURS)} priority"
    rules_gone = [f"ip {family} {delete} {priority}" for family in FAMILIES for priority in (CUT, SSH, SSH, ON)]
    balancer = f"if systemctl is-enabled --quiet {KEEPALIVED}; then systemctl start {KEEPALIVED}; fi"
    return [*rules_gone, balancer, "systemctl start kubelet"]


def end_later(runner: Runner, seconds: int) -> None:
    """Schedule the recovery with systemd, so that it happens even if the run dies. A reboot also recovers it."""
    runner.run(["systemctl", "stop", f"{UNIT}.timer"], timeout=30, check=False)
    timer = [f"--unit={UNIT}", "--collect", "--quiet", f"--on-active={seconds}s", "--timer-property=AccuracySec=1s"]
    runner.run(["systemd-run", *timer, *in_shell()], timeout=30)


def in_shell() -> list[str]:
    """Return the recovery as one shell command, whose exit code is that of its last part (pure)."""
    return ["/bin/sh", "-c", "; ".join(ending())]


def under_way(runner: Runner) -> bool:
    """Whether a drill is in progress on this node."""
    return runner.run(["systemctl", "is-active", f"{UNIT}.timer"], timeout=30, check=False).rc == 0


def end(runner: Runner) -> None:
    """Bring the node back now."""
    runner.run(in_shell(), timeout=120)
    runner.run(["systemctl", "stop", f"{UNIT}.timer"], timeout=30, check=False)


def in_pods() -> list[int]:
    """Processes of the kubelet's containers, by their control groups."""
    found = []
    for entry in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            if CGROUP in (entry / "cgroup").read_text(encoding="utf-8", errors="replace"):
                found.append(int(entry.name))
    return found


def kill(processes: Iterable[int]) -> None:
    """Kill processes without a grace period, as a power failure does."""
    for pid in processes:
        with suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)


def require_left(nodes: Sequence[str], ready: Sequence[str], node: str) -> None:
    """Raise KubeopsError unless all other nodes are Ready, so that the drill measures only this node (pure)."""
    ill = [name for name in nodes if name != node and name not in ready]
    if ill or node not in nodes or len(nodes) < 2:
        raise KubeopsError(
            "a drill needs at least two nodes, including this one, and all other nodes must be Ready",
            seen=f"nodes {', '.join(nodes)}; not Ready: {', '.join(ill) or 'none'}",
            fix="repair the nodes that are not Ready, then run again",
        )
