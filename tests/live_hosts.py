# SPDX-License-Identifier: GPL-3.0-or-later
"""Damages the live network of a node, diagnoses it, and runs the printed commands.

Three nodes with a pod each are network namespaces, connected as the pod network bridge or flannel does it.
tests/integration/test_live_network.py starts this program in mount, network and PID namespaces of its own.
"""

from __future__ import annotations

import json
import os
import socket
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import product
from pathlib import Path
from typing import Any
from unittest import mock

import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis import network
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis.live import network as live
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify.paths import enter
from ansible_collections.kubeops.cluster.plugins.module_utils._network.reachability import (
    OPEN,
    REFUSED,
    probe_reachability,
    try_tcp,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._operations import network_change
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis import rank
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.model import (
    KUBELET_PORT,
    Cause,
    Evidence,
    Node,
    PodTest,
)
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.remedy import SHELL, Command, Step

NODES = {"cp1": 1, "w1": 2, "w2": 3}
PORT, SECONDS = 8080, 0.15
# A node's firewall may keep the company's server out of this port.
DATABASE_PORT = 5432
PRIVATE_UFW = "test -d /run/ufw$N || cp -a /run/ufw /run/ufw$N; mount --bind /run/ufw$N /etc/ufw; "
SIZES = {"test_pod": 10, "large_packets": 1400}
LAYOUTS = Path(__file__).with_name("unusual_nodes.yml")
# The switch is also the gateway to a company's server.
COMPANY = "172.30.0.1"
SWITCH = f"""
ip link add lan up type bridge; ip address add 10.9.0.254/24 dev lan; ip address add {COMPANY} dev lo
ip link add side up type bridge; sysctl -qw net.bridge.bridge-nf-call-iptables=1
"""
NODE = """
ip link set eth0 address 02:00:00:00:04:0$N
sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 net.ipv6.conf.default.accept_dad=0
ip link add BRIDGE address 02:00:00:00:02:0$N up type bridge; ip address add 10.244.$N.1/24 dev BRIDGE
ip link add veth$N up mtu $MTU master BRIDGE type veth peer eth0 address 02:00:00:00:03:0$N mtu $MTU netns $POD
"""
POD = "ip address add 10.244.$N.2/24 dev eth0; ip link set eth0 up; ip route add default via 10.244.$N.1"
# What a repair can change, without what the kernel derives from it a moment later.
STATE = """
ip -4 route show table all | sed 's/ linkdown//'; ip -6 route | grep -v fe80 || true; ip rule; ip -6 rule
ip -4 -oneline address | cut -d' ' -f2-7
ip -oneline link | sed -E 's/(NO-CARRIER,|,LOWER_UP| state \\S+| qdisc \\S+)//g'
ip neighbor show nud permanent; bridge fdb | grep dst || true; nft --stateless list ruleset 2>/dev/null
grep . /proc/sys/net/ipv4/conf/*/forwarding /proc/sys/net/ipv4/conf/*/arp_ignore /proc/sys/net/ipv6/conf/all/forwarding
"""
NETWORKS = {
    "bridge": "for M in $PEERS; do ip route add 10.244.$M.0/24 via $NET.$M proto 147; done",
    "flannel": """
ip link add flannel.1 address 02:00:00:00:01:0$N up type vxlan id 1 local $NET.$N dev $DEV dstport 8472 nolearning
ip address add 10.244.$N.0/32 dev flannel.1
for M in $PEERS; do
  ip neighbor add 10.244.$M.0 lladdr 02:00:00:00:01:0$M dev flannel.1
  bridge fdb add 02:00:00:00:01:0$M dev flannel.1 dst $NET.$M self permanent
  ip route add 10.244.$M.0/24 via 10.244.$M.0 dev flannel.1 onlink
done
iptables-restore <<END
*filter
-N KUBE-FORWARD
-N FLANNEL-FWD
-A FORWARD -j KUBE-FORWARD
-A FORWARD -j FLANNEL-FWD
-A KUBE-FORWARD -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A FLANNEL-FWD -s 10.244.0.0/16 -j ACCEPT
-A FLANNEL-FWD -d 10.244.0.0/16 -j ACCEPT
COMMIT
*nat
-N FLANNEL-POSTRTG
-A POSTROUTING -j FLANNEL-POSTRTG
-A FLANNEL-POSTRTG -s 10.244.0.0/16 ! -d 10.244.0.0/16 -j MASQUERADE
COMMIT
END
""",
}


@dataclass(frozen=True)
class Layout:
    """See unusual_nodes.yml."""

    device: str = "eth0"
    net: str = "10.9.0"
    lan: str = "ip address add 10.9.0.$N/24 dev eth0; ip link set eth0 up; ip route add default via 10.9.0.254"
    every: str = ""
    w1: str = ""
    switch: str = ""
    pods6: str = ""
    internal_ip: dict[str, str] = field(default_factory=dict)
    faults: dict[str, dict[str, Any]] = field(default_factory=dict)


class Cluster:
    def __init__(self, plugin: str, layout: Layout) -> None:
        assert os.getpid() == 1, "not in namespaces of its own"
        subprocess.run(["sh", "-ec", "mount -t tmpfs none /run"], check=True)
        self.prefix = PRIVATE_UFW if "ufw" in layout.every else ""
        if self.prefix:
            subprocess.run(["sh", "-ec", "cp -a /etc/ufw /run/ufw; : > /run/ufw/sysctl.conf"], check=True)
        self.plugin, self.layout, self.bridge = plugin, layout, "cni0" if plugin == "flannel" else "kubeops0"
        start = "unshare --net sh -c 'ip link set lo up; sleep 600 >&- 2>&- & echo $!'"
        names = ["switch", "container", *NODES, *(f"pod-{name}" for name in NODES)]
        self.pids = {name: int(subprocess.check_output(["sh", "-c", start])) for name in names}
        self.servers: list[socket.socket] = []
        cards = [
            f"ip link add {name}-{card} up master {bridge} type veth peer eth{card} netns {self.pids[name]}"
            for name in NODES
            for card, bridge in enumerate(("lan", "side"))
        ]
        self.sh("switch", "\n".join((SWITCH, *cards, layout.switch)))
        for name in NODES:
            self.sh(name, "\n".join((NODE, layout.lan, NETWORKS[plugin], layout.every, layout.w1 * (name == "w1"))))
            self.servers += [socket.create_server(("", port), backlog=1000) for port in (KUBELET_PORT, DATABASE_PORT)]
            self.sh(f"pod-{name}", POD)
            server = socket.socket(type=socket.SOCK_DGRAM)
            server.bind(("", PORT))
            threading.Thread(target=self.echo, args=(server,), daemon=True).start()

    @staticmethod
    def echo(server: socket.socket) -> None:
        while True:
            with suppress(OSError):
                server.sendto(*server.recvfrom(2000))

    def sh(self, host: str, script: str) -> None:
        name = host.removeprefix("pod-")
        variables = {
            "N": NODES.get(name),
            "PEERS": " ".join(str(n) for other, n in NODES.items() if other != name),
            "POD": self.pids.get(f"pod-{name}"),
            "CONTAINER": self.pids["container"],
            "MTU": 1450 if self.plugin == "flannel" else 1500,
            "NET": self.layout.net,
            "DEV": self.layout.device,
        }
        environment = {**os.environ, **{key: str(value) for key, value in variables.items()}}
        enter(self.pids[host])
        script = self.prefix * (host in NODES) + script.replace("BRIDGE", self.bridge)
        subprocess.run(["sh", "-ec", script], check=True, stdout=sys.stderr, env=environment)

    def address(self, host: str) -> str:
        return f"{self.layout.net}.{NODES[host]}"

    def paths(self) -> dict[str, list[dict[str, Any]]]:
        def probe(host: str, name: str, kind: str) -> dict[str, Any]:
            enter(self.pids[f"pod-{host}"])
            target = f"10.244.{NODES[name]}.2"
            seen = error(target, SIZES[kind])
            # As in the real test, a large packet fails only where a small one arrives.
            seen = "" if kind == "large_packets" and seen and error(target, 10) else seen
            return {"kind": kind, "source": "pod", "target": name, "node": name, "seen": seen}

        with ThreadPoolExecutor(18) as pool:
            every = {host: [pool.submit(probe, host, name, kind) for name in NODES for kind in SIZES] for host in NODES}
        return {host: [one.result() for one in own] for host, own in every.items()}

    def working(self) -> set[str]:
        """The pairs that reach each other: pods, nodes, a container of another tool, the switch and the company."""

        def responds(pair: tuple[str, str]) -> bool:
            enter(self.pids[pair[0]])
            if pair[0] == "switch":
                return try_tcp(pair[1], DATABASE_PORT, 4 * SECONDS)[0] == OPEN
            # Nothing listens on the switch or in a pod. A firewall's refusal looks the same, so faults use others.
            return try_tcp(pair[1], KUBELET_PORT, 4 * SECONDS)[0] in (OPEN, REFUSED)

        pods, addresses = [f"pod-{name}" for name in NODES], list(map(self.address, NODES))
        six = [f"{self.layout.pods6}:{n}::2" for n in NODES.values() if self.layout.pods6]
        pairs = [*product(NODES, (COMPANY, *addresses)), *product(pods, (COMPANY, "10.9.0.254", *six))]
        pairs += [("container", COMPANY), *product(["switch"], addresses)]
        with ThreadPoolExecutor(len(pairs)) as pool:
            found = {" to ".join(pair) for pair, works in zip(pairs, pool.map(responds, pairs), strict=True) if works}
        small = [(host, one) for host, own in self.paths().items() for one in own if one["kind"] == "test_pod"]
        return found | {f"pod of {host} to {one['node']}" for host, one in small if not one["seen"]}

    def node(self, host: str) -> Node:
        enter(self.pids[host])
        n, runner = NODES[host], Runner(Programs())
        state = live.collect(runner)
        port = {"pod": host, "bridge": self.bridge, "mac": f"02:00:00:00:03:0{n}", "addresses": [f"10.244.{n}.2"]}
        files = ["10-flannel.conflist" if self.plugin == "flannel" else "10-kubeops-bridge.conflist"]
        mtus = {name: link["mtu"] for name, link in state["links"].items()}  # /sys shows another namespace
        pod_subnets = "10.244.0.0/16" + (f",{self.layout.pods6}::/56" if self.layout.pods6 else "")
        subnets = {"pod_subnet": pod_subnets, "service_subnet": "10.96.0.0/12"}
        peers = [{"host": "cp1", "address": self.address("cp1"), "ports": [{"port": KUBELET_PORT}]}] * (host != "cp1")
        observed = {
            "facts": {"kubernetes": {"state": "complete", "api_ready": True, "made_with": subnets}},
            "peers": probe_reachability(peers, [], [], 4 * SECONDS)["peers"],
            "network": {**network.collect(runner, peers), "configurations": files, "mtus": mtus},
            "live": {
                "network": {**state, "ports": {f"veth{n}": port}, "flannel_subnet": f"10.244.{n}.1/24"},
                "sysctls": {**live.sysctls(), "settings": []},
            },
        }
        if host == "cp1":  # a control plane of a real cluster has the endpoint as a peer
            observed["network"]["address"] = self.address(host)
        return Node(host, host, control_plane=host == "cp1", observed=observed, address=self.address(host))

    def works(self) -> bool:
        return not any(path["seen"] for own in self.paths().values() for path in own)

    def evidence(self) -> Evidence:
        ready = {"ready": True, "reason": "", "pressures": [], "taints": [], "unscheduled": ""}
        nodes = {
            name: {
                **ready,
                "addresses": [self.layout.internal_ip.get(name, self.address(name))],
                "pod_cidrs": [f"10.244.{n}.0/24", *([f"{self.layout.pods6}:{n}::/64"] if self.layout.pods6 else ())],
            }
            for name, n in NODES.items()
        }
        apps = ["kube-controller-manager", "kube-dns", *(["flannel"] if self.plugin == "flannel" else [])]
        pods = [{**ready, "app": app, "name": app, "namespace": "x", "node": name} for name in NODES for app in apps]
        test = PodTest(nodes=frozenset(NODES))
        return Evidence(list(map(self.node, NODES)), {"nodes": nodes, "pods": pods}, self.paths(), pod_test=test)

    def diagnose(self) -> list[Cause]:
        return rank.ranked(self.evidence())

    def run(self, cause: Cause) -> None:
        """Its scripts, without the module that would undo a harmful one. No firewalld runs here."""
        commands = (one for one in (cause.fix.command, cause.fix.then) if one and one.kind == SHELL)
        for command in (one for one in commands if not one.words[0].startswith("firewall-cmd")):
            for host in command.on or [host for host in cause.hosts if host in NODES]:
                if command.repairs and command is cause.fix.command:
                    self.interrupt(host, command)
                self.sh(host, command.words[0] if command.repairs else f"({command.words[0]}) >/dev/null || true")
        self.forget()

    def interrupt(self, host: str, command: Command) -> None:
        """The module takes the command back if its last step fails after it has had its effect."""
        assert command.steps and all(step.undo and step.shows for step in command.steps), command
        if not self.prefix:  # ufw's files are those of a node only in sh
            enter(self.pids[host])
            require_undone(command.steps)

    def forget(self) -> None:
        """What a host has learned expires by itself."""
        for host in self.pids:
            self.sh(host, "ip neighbor flush all; ip route flush cache")


def require_undone(steps: tuple[Step, ...]) -> None:
    def state() -> list[str]:
        return sorted(subprocess.check_output(["sh", "-ec", STATE], text=True).splitlines())

    before, given = state(), [{"run": step.command, "undo": step.undo, "shows": step.shows} for step in steps]
    given[-1]["run"] += " && exit 77"
    said = ""
    with tempfile.TemporaryDirectory() as directory, mock.patch.object(paths, "RUN", directory):
        try:
            network_change.apply(Runner(Programs()), given, [], 60)
        except KubeopsError as failure:
            said = f"{failure.what} {failure.seen}"
    assert "was undone" in said and "exit code 77" in said, said
    after = state()
    assert after == before, set(after) ^ set(before)


def error(address: str, size: int) -> str:
    """A neighbor entry that has failed needs a second attempt."""
    for __ in range(2):
        with socket.socket(type=socket.SOCK_DGRAM) as client, suppress(OSError):
            client.settimeout(SECONDS)
            client.sendto(bytes(size), (address, PORT))
            client.recv(2000)
            return ""
    return "no response"


def repairs(cause: Cause) -> bool:
    return bool(cause.fix.command and cause.fix.command.repairs)


def plain(cause: Cause) -> dict[str, Any]:
    text = f"{cause.what} ({cause.certainty}): {cause.fix.text}"
    return {"rule": cause.rule, "hosts": cause.hosts, "what": text, "repairs": repairs(cause)}


def damaged(plugin: str, fault: str) -> dict[str, Any]:
    """A fault of w1, and the first finding's command."""
    cluster = Cluster(plugin, Layout())
    cluster.sh("w1", fault)
    result: dict[str, Any] = {"works": [cluster.works()]}
    causes = cluster.diagnose()
    result["causes"] = list(map(plain, causes))
    command = causes[0].fix.command if causes else None
    if command and command.kind == SHELL and command.repairs:
        cluster.run(causes[0])
        result["works"].append(cluster.works())
        result["left"] = [one.what for one in cluster.diagnose()]
    elif command:
        result["command"] = command.words[0]
    return result


def unusual(name: str, hosts: str, fault: str) -> dict[str, Any]:
    """A fault of these hosts among unusual nodes, and the commands of all findings."""
    cluster = Cluster("flannel", Layout(**yaml.safe_load(LAYOUTS.read_text())[name]))
    healthy = before = cluster.working()
    if hosts:
        for host in hosts.split():
            cluster.sh(host, fault)
        cluster.forget()
        before = cluster.working()
    causes = cluster.diagnose()
    for cause in causes:
        cluster.run(cause)
    after = cluster.working() if any(map(repairs, causes)) else before
    pairs = {"healthy": healthy, "broken": before - after, "opened": after - before - healthy, "lost": healthy - after}
    found = {key: sorted(own) for key, own in pairs.items()}
    return {**found, "causes": list(map(plain, causes)), "works": cluster.works()}


if __name__ == "__main__":
    print(json.dumps({"damaged": damaged, "unusual": unusual}[sys.argv[1]](*sys.argv[2:])))
