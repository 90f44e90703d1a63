# SPDX-License-Identifier: GPL-3.0-or-later
"""Routes and filters of a real kernel, without Kubernetes: IPv6 forwarding, and the traffic tests of cluster_verify."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._host.kernel.accept_ra import FORWARDING

from tests.e2e.cluster import FULL_ONLY
from tests.integration_lab.lab_runner import REPOSITORY, LabRunner
from tests.lab import state

LAB = "net"
# One router advertisement (RFC 4861, section 4.2) with a router lifetime of 1800 s.
ADVERTISE = """
import socket
s = socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6)
s.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
s.sendto(bytes([134, 0, 0, 0, 64, 0, 7, 8]) + bytes(8), ("ff02::1", 0, 0, socket.if_nametoindex("eth0")))
"""
POD = {"name": "echo", "node": "n1", "address": "10.244.1.2"}
# A network namespace behind a veth, masqueraded as the bridge plugin does it.
START_POD = """
ip netns add pod; ip link add pod0 type veth peer name eth0 netns pod
ip address add 10.244.1.1/24 dev pod0; ip link set pod0 up
ip -n pod address add 10.244.1.2/24 dev eth0; ip -n pod link set eth0 up; ip -n pod route add default via 10.244.1.1
sysctl -q net.ipv4.ip_forward=1; iptables -t nat -A POSTROUTING -s 10.244.1.0/24 -j MASQUERADE
mkdir /www; echo echo > /www/hostname
systemd-run -q ip netns exec pod python3 -m http.server -d /www 8080
systemd-run -q socat TCP-LISTEN:10250,fork /dev/null
until ip netns exec pod ss -ltn | grep -q 8080; do sleep 0.2; done
"""
# What the checks of cluster_verify find, run from a copy of module_utils. Arguments: direction, pod, other address.
CHECK = """
import json, sys
from module_utils._core.runner import Programs, Runner
from module_utils._health.verify import inbound, local, paths
from module_utils._health.verify.model import Node
pod, node = json.loads(sys.argv[2]), Node("n1", sys.argv[3])
if sys.argv[1] == "in":
    found = inbound.routed(Runner(Programs()), [pod], [node]) + inbound.kubelets([node])
else:
    found = local.egress(node, [sys.argv[3] + ":22"], paths.owner(pod["address"]))
print(*(finding.rule for finding in found))
"""


@pytest.fixture(scope="module")
def nodes(shared_lab: LabRunner) -> LabRunner:
    shared_lab("up", "--id", LAB, "--nodes", "n1:workers,n2:control_plane", "--no-bundle")
    return shared_lab


def on(lab: LabRunner, node: str, *argv: str) -> str:
    return lab("exec", "--id", LAB, node, "--", *argv)


def forward_ipv6(lab: LabRunner) -> str:
    options = json.dumps({"swap": "tolerate", "sysctls": {FORWARDING: 1}})
    argv = [str(Path(sys.executable).with_name("ansible")), "n1", "-i", str(lab.paths.inventory(LAB))]
    argv += ["-m", "kubeops.cluster.node_settings", "-a", options]
    return subprocess.run(argv, cwd=REPOSITORY, capture_output=True, text=True, check=True).stdout


@FULL_ONLY
def test_ipv6_forwarding_keeps_the_advertised_default_route(nodes: LabRunner) -> None:
    for node in ("n1", "n2"):
        on(nodes, node, "sh", "-c", "while ip -6 address show tentative | grep -q .; do sleep 0.2; done")
    on(nodes, "n2", "python3", "-c", ADVERTISE)
    assert "proto ra" in on(nodes, "n1", "ip", "-6", "route", "show", "default")
    assert "CHANGED" in forward_ipv6(nodes)
    assert "proto ra" in on(nodes, "n1", "ip", "-6", "route", "show", "default")
    assert "SUCCESS" in forward_ipv6(nodes)


@FULL_ONLY
def test_verification_notices_each_blocked_direction(nodes: LabRunner) -> None:
    lab = state.require(nodes.paths, LAB)
    n1, n2 = (str(lab.address(node)) for node in lab.nodes)
    archive = subprocess.run(
        ["tar", "-c", "--exclude=__pycache__", "module_utils"],
        cwd=REPOSITORY / "plugins",
        capture_output=True,
        check=True,
    ).stdout
    for node in ("n1", "n2"):
        unpack = [sys.executable, "-m", "tests.lab", "exec", "--id", LAB, node, "--", "tar", "-x", "-C", "/"]
        subprocess.run(unpack, cwd=REPOSITORY, env=nodes.environment, input=archive, check=True)
    on(nodes, "n1", "sh", "-ec", START_POD)

    def findings() -> list[str]:
        checks = (("n2", "in", n1), ("n1", "out", n2))
        printed = (on(nodes, node, "python3", "-c", CHECK, way, json.dumps(POD), to) for node, way, to in checks)
        return " ".join(printed).split()

    assert findings() == []
    for rule, expected in (
        ("FORWARD -o pod0 -m conntrack --ctstate NEW", "pod_unreachable"),
        ("FORWARD -i pod0 -m conntrack --ctstate NEW", "pod_egress"),
        ("INPUT -p tcp --dport 10250", "kubelet_unreachable"),
    ):
        on(nodes, "n1", "iptables", "-A", *rule.split(), "-j", "REJECT")
        assert findings() == [expected]
        on(nodes, "n1", "iptables", "-D", *rule.split(), "-j", "REJECT")
    on(nodes, "n2", "iptables", "-A", "INPUT", "-p", "tcp", "--dport", "22", "-j", "REJECT")
    assert findings() == [], "a target that is down says nothing about the pod"
    assert POD["address"] not in on(nodes, "n2", "ip", "route")
