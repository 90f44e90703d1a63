# SPDX-License-Identifier: GPL-3.0-or-later
"""An outage that ends by itself, on a node of which nothing is touched here."""

from __future__ import annotations

import os
import shutil
import subprocess
from collections.abc import Sequence
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.drill import outage


class Recorder:
    """Writes down commands, and fails at one."""

    def __init__(self, fails: str = "") -> None:
        self.commands: list[str] = []
        self.fails = fails

    def run(self, argv: Sequence[str], **__: object) -> SimpleNamespace:
        self.commands.append(" ".join(argv))
        if self.fails and self.fails in self.commands[-1]:
            raise KubeopsError("it failed")
        return SimpleNamespace(rc=0)


def test_the_way_back_is_there_before_anything_is_cut(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(outage, "in_pods", list)
    runner: Any = Recorder()
    outage.begin(runner, 300, 2222)
    first_cut = next(at for at, one in enumerate(runner.commands) if " rule add " in one)
    timer = next(at for at, one in enumerate(runner.commands) if one.startswith("systemd-run"))
    stops = [runner.commands.index(f"systemctl stop {name}") for name in ("keepalived", "kubelet")]
    assert timer < first_cut < stops[0] < stops[1]
    assert "--on-active=300s" in runner.commands[timer]
    assert runner.commands[timer].endswith("systemctl start kubelet")
    assert "ip -6 rule add protocol 147 priority 1 ipproto tcp sport 2222 goto 3" in runner.commands


def test_a_kernel_without_ipv6_has_no_such_rules(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(outage, "in_pods", list)
    monkeypatch.setattr(outage, "IPV6", "/nowhere")
    runner: Any = Recorder(fails="ip -6 rule add")
    outage.begin(runner, 300, 22)


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("ip"), reason="needs root and ip, for a network namespace")
@pytest.mark.parametrize("local_priority", [0, 1, 100])
@pytest.mark.parametrize(
    ("family", "own", "peer"), [("-4", "192.0.2.1/24", "192.0.2.2"), ("-6", "2001:db8::1/64 nodad", "2001:db8::2")]
)
def test_only_ssh_and_loopback_work_wherever_the_local_rule_is(
    monkeypatch: pytest.MonkeyPatch, local_priority: int, family: str, own: str, peer: str
) -> None:
    monkeypatch.setattr(outage, "in_pods", list)
    runner: Any = Recorder()
    outage.begin(runner, 300, 22)
    ip, address = f"ip {family}", own.partition("/")[0]
    ending = [command for command in outage.ending() if command.startswith("ip ")]
    script = [
        "set -e; ip link add eth0 type veth peer name eth1; for name in lo eth0 eth1; do ip link set $name up; done",
        f"ip address add {own} dev eth0",
        f"{ip} rule delete priority 0; {ip} rule add priority {local_priority} lookup local protocol kernel",
        f"before=$({ip} rule)",
        *(command for command in runner.commands if command.startswith("ip ")),
        f"{ip} route get {address} from {peer} iif eth0 ipproto tcp sport 40000 dport 22 | grep ^local",
        f"{ip} route get {address} | grep ^local",
        f"{ip} route get {peer} ipproto tcp sport 22",
        f"if {ip} route get {peer} ipproto tcp sport 10250; then exit 1; fi",
        "set +e",
        *ending * 2,
        f'test "$({ip} rule)" = "$before"',
    ]
    subprocess.run(["unshare", "--net", "sh", "-xc", "\n".join(script)], check=True)


def test_a_node_that_cannot_be_cut_off_is_brought_back_at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(outage, "in_pods", list)
    runner: Any = Recorder(fails="blackhole")
    with pytest.raises(KubeopsError):
        outage.begin(runner, 300, 22)
    assert "systemctl stop kubelet" not in runner.commands
    assert runner.commands[-2:] == [" ".join(outage.in_shell()), f"systemctl stop {outage.UNIT}.timer"]


@pytest.mark.parametrize(
    ("nodes", "ready", "refused"),
    [
        (["cp1", "w1"], ["cp1", "w1"], False),
        (["cp1", "w1"], ["cp1"], False),
        (["cp1", "w1", "w2"], ["cp1", "w1"], True),
        (["w1"], ["w1"], True),
        (["cp1", "w2"], ["cp1", "w2"], True),
    ],
)
def test_the_others_have_to_be_well(nodes: list[str], ready: list[str], refused: bool) -> None:
    if refused:
        with pytest.raises(KubeopsError, match="must be Ready"):
            outage.require_left(nodes, ready, "w1")
    else:
        outage.require_left(nodes, ready, "w1")
