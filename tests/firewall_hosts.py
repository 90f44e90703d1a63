# SPDX-License-Identifier: GPL-3.0-or-later
"""Applies a firewall fault to a host, diagnoses it, and runs the printed command and its undo.

The hosts cp1 and w1, and a DNS pod on w1, are network namespaces. tests/integration/test_blocked_ports.py starts this
program in mount, network and PID namespaces of its own.
"""

from __future__ import annotations

import json
import os
import socket
import subprocess
import sys
import threading
from typing import Any

from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis import network
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify.paths import enter
from ansible_collections.kubeops.cluster.plugins.module_utils._network import reachability
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis import rules_firewall
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.model import Cause, Evidence, Node
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.remedy import Fix

from tests.live_hosts import require_undone

CP1, W1, STRANGER, POD = "10.9.0.1", "10.9.0.2", "10.9.0.3", "10.244.1.2"
SECONDS = 0.3
SETUP = {
    "cp1": f"link add eth0 type veth peer eth0 netns {{w1}}; address add {CP1}/24 dev eth0; link set eth0 up;"
    f"route add 10.244.1.0/24 via {W1}",
    "w1": f"address add {W1}/24 dev eth0; address add {STRANGER}/24 dev eth0; link set eth0 up;"
    "link add cni0 type veth peer eth0 netns {pod}; address add 10.244.1.1/24 dev cni0; link set cni0 up",
    "pod": f"address add {POD}/24 dev eth0; link set eth0 up; route add default via 10.244.1.1",
}
FACTS = {"kubernetes": {"components": {"kube-scheduler": {}}, "made_with": {"pod_subnet": "10.244.0.0/16"}}}


class Hosts:
    def __init__(self) -> None:
        start = "unshare --net sh -c 'ip link set lo up; sleep 600 >&- 2>&- & echo $!'"
        self.pids = {name: int(subprocess.check_output(["sh", "-c", start])) for name in SETUP}
        self.servers: list[socket.socket] = []
        for name, commands in SETUP.items():
            self.sh(name, "sysctl -qw net.ipv4.ip_forward=1; ip " + commands.format(**self.pids).replace(";", "; ip "))
            self.servers += [socket.create_server(("", port)) for port in (6443, 10250, 10259)]
        self.dns = socket.socket(type=socket.SOCK_DGRAM)
        self.dns.bind((POD, 53))
        threading.Thread(target=self.echo, daemon=True).start()

    def echo(self) -> None:
        while True:
            self.dns.sendto(b"x", self.dns.recvfrom(1)[1])

    def sh(self, host: str, script: str) -> None:
        enter(self.pids[host])
        subprocess.run(["sh", "-ec", script], check=True, stdout=sys.stderr)

    def node(self, host: str, peers: list[dict[str, Any]]) -> Node:
        enter(self.pids[host])
        probed = reachability.probe_reachability(peers, [], [], SECONDS)["peers"]
        observed = {"facts": FACTS, "peers": probed, "network": network.collect(Runner(Programs()), peers)}
        return Node(host, host, control_plane=host == "cp1", observed=observed)

    def diagnose(self) -> tuple[bool, list[Cause]]:
        """Whether all connections work, and the findings."""
        nodes = [self.node("w1", [{"host": "cp1", "address": CP1, "ports": [{"port": 6443}]}]), self.node("cp1", [])]
        kubelet, health = (reachability.try_tcp(*to, SECONDS)[1] for to in ((W1, 10250), ("127.0.0.1", 10259)))
        dns = reachability.try_udp(POD, 53, 10 * SECONDS)[1]
        seen = Evidence(
            nodes,
            cluster={"targets": {"dns_pods": [{"name": "dns", "node": "w1", "address": POD}]}},
            paths={"cp1": [{"kind": "dns_pod", "source": "node", "target": "dns on w1", "seen": dns}]},
        )
        others = [Cause("job.kubelet", ("w1",), kubelet, (), Fix("", None))] if kubelet else []
        works = not (kubelet or health or dns or nodes[0].observed["peers"][0]["detail"])
        return works, list(rules_firewall.blocked(seen, others))

    def admits_stranger(self) -> bool:
        enter(self.pids["w1"])
        try:
            with socket.create_connection((CP1, 6443), SECONDS, (STRANGER, 0)):
                return True
        except OSError:
            return False


def main(host: str, fault: str) -> dict[str, Any]:
    assert os.getpid() == 1, "not in a namespace of its own"
    network.CONNECT_SECONDS = SECONDS
    hosts = Hosts()
    hosts.sh(host, fault)
    works, causes = hosts.diagnose()
    found = {"works": works, "causes": [f"{one.hosts[0]}: {one.what}: {one.evidence[0]}" for one in causes]}
    if causes and (command := causes[0].fix.command) and (undo := causes[0].fix.undo):
        enter(hosts.pids[host])
        require_undone(command.steps)
        hosts.sh(host, *command.words)
        found.update(command=command.words, repaired=hosts.diagnose() == (True, []), open=hosts.admits_stranger())
        hosts.sh(host, *undo.words)
        found["undone"] = [one.fix.undo for one in hosts.diagnose()[1]] == [undo]
    return found


if __name__ == "__main__":
    json.dump(main(*sys.argv[1:]), sys.stdout)
