# SPDX-License-Identifier: GPL-3.0-or-later
"""The diagnosis agrees with the kernel about which rule blocks a port, and its command ends the outage."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from typing import Any

import pytest

from tests.e2e.cluster import FULL_ONLY
from tools import paths

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="network namespaces need root")
UNSHARE = ("unshare", "--mount", "--net", "--pid", "--kill-child", "--mount-proc")
USUAL = "iptables -A INPUT -i lo -j ACCEPT; iptables -A INPUT -m state --state ESTABLISHED -j ACCEPT; "
POLICIES = "iptables -N KUBE-ROUTER-INPUT; iptables -A INPUT -j KUBE-ROUTER-INPUT; "
PRIVATE = "mount -t tmpfs none /run; cp -a /etc/{0} /run/etc; mount --bind /run/etc /etc/{0}; "
UFW = f"ufw version; {PRIVATE.format('ufw')} : > /etc/ufw/sysctl.conf; ufw logging off; ufw --force enable; "
FIREWALLD = (
    f"firewalld --help; {PRIVATE.format('firewalld')} mkdir /run/dbus; dbus-daemon --system; "
    "firewalld --log-file /run/log; until firewall-cmd --state; do sleep 1; done; "
)


def nft(hook: str, rules: str, more: str = "", table: str = "inet filter") -> str:
    return f"nft 'table {table} {{ {more} chain own {{ type filter hook {hook} priority 0; {rules}; }}; }}'"


def slow(*values: Any) -> Any:
    return pytest.param(*values, marks=FULL_ONLY)


def diagnosed(host: str, fault: str) -> dict[str, Any]:
    if not shutil.which(tool := fault.partition(" ")[0]):
        pytest.skip(f"{tool} is not installed")
    argv = [*UNSHARE, sys.executable, "-m", "tests.firewall_hosts", host, fault]
    environment = {**os.environ, "PYTHONPATH": str(paths.COLLECTIONS)}
    return dict(json.loads(subprocess.check_output(argv, env=environment, timeout=120)))


@pytest.mark.parametrize(
    ("host", "port", "fault"),
    [
        ("w1", 10250, 'iptables -A INPUT -p tcp --dport 10250 -m comment --comment "it\'s \\$x" -j REJECT'),
        ("cp1", 6443, nft("input", "tcp dport 22 accept; tcp dport { 80, 6000-7000 } counter reject")),
        slow("w1", 10250, "iptables -t raw -A PREROUTING -p tcp -m multiport --dports 80,10240:10255 -j DROP"),
        slow("w1", 10250, "iptables -t mangle -A OUTPUT -p tcp --sport 10250 -j DROP"),
        slow("w1", 6443, "iptables-legacy -A OUTPUT -p tcp --syn --dport 6443 -j DROP"),
        slow("cp1", 10259, "; ".join(f"iptables -A {c}PUT -p tcp --dport 10259 -j DROP" for c in ("IN", "IN", "OUT"))),
        slow("cp1", 6443, "iptables -N own; iptables -A own -j DROP; iptables -A INPUT -s 10.9.0.2 -g own"),
        slow("w1", 53, "iptables -P FORWARD DROP"),
        slow("w1", 10250, f"{POLICIES} iptables -A INPUT -p tcp --dport 10250 -j DROP"),
        slow("w1", 53, nft("forward", 'oifname "cni*" udp dport 53 drop comment "no accept"', table="ip filter")),
        slow("cp1", 10250, nft("output", "tcp dport @p drop", "set p { type inet_service; elements = { 10250 }; };")),
        slow("w1", 53, f"{UFW} ufw deny 10250/tcp"),
        slow("cp1", 10250, f"{UFW} ufw allow 6443; ufw reject out 10250/tcp"),
    ],
)
def test_the_command_ends_the_outage_and_the_undo_brings_it_back(host: str, port: int, fault: str) -> None:
    found = diagnosed(host, fault)
    (cause,) = found["causes"]
    assert cause.startswith(f"{host}: ") and f"port {port}" in cause
    assert not found["works"] and found["repaired"] and found["undone"], found


@pytest.mark.parametrize(
    "fault",
    [
        "iptables -A INPUT -s 10.9.0.7 -p tcp --dport 6443 -j ACCEPT; iptables -A INPUT -p tcp --dport 6443 -j REJECT",
        slow("iptables -A INPUT -p tcp -s 10.9.0.0/24 --dport 6443 -j DROP"),
        slow(nft("input", "ip saddr 10.9.0.0/24 tcp dport 6443 drop")),
        slow("iptables -A INPUT ! -s 10.9.0.7 -p tcp --dport 6443 -j DROP"),
        slow(f"{USUAL} iptables -A INPUT -j REJECT"),
        slow("iptables -P INPUT DROP"),
        slow(nft("input", "policy drop; iif lo accept; ct state vmap { established : accept, invalid : drop }")),
        slow(UFW),
        slow(FIREWALLD),
        slow(f"{FIREWALLD} firewall-cmd --add-rich-rule 'rule port port=6443 protocol=tcp drop'"),
    ],
)
def test_a_firewall_that_keeps_others_out_still_does(fault: str) -> None:
    found = diagnosed("cp1", fault)
    assert found["repaired"] and found["undone"] and not found["open"], found


@pytest.mark.parametrize(
    ("fault", "works"),
    [
        ("iptables -A INPUT -p tcp --dport 10249 -j DROP", True),
        slow(f"{USUAL} iptables -A INPUT -s 10.9.0.1 -j ACCEPT; iptables -P INPUT DROP; ip link delete cni0", False),
    ],
)
def test_a_rule_that_explains_no_symptom_is_no_finding(fault: str, works: bool) -> None:
    assert diagnosed("w1", fault) == {"works": works, "causes": []}
