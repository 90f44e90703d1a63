# SPDX-License-Identifier: GPL-3.0-or-later
"""The diagnosis names the fault in a node's live network first, and its command ends the outage."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from typing import Any

import pytest
import yaml

from tests.e2e.cluster import FULL_ONLY
from tests.integration.test_blocked_ports import UNSHARE, slow
from tests.live_hosts import COMPANY, LAYOUTS
from tools import paths

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="network namespaces need root")
WITHOUT_NODE_IP = "registered with the NAT card"
HEALTHY = {name: layout for name, layout in yaml.safe_load(LAYOUTS.read_text()).items() if name != WITHOUT_NODE_IP}
DROP = "-p udp --dport 8472 -j DROP"
# Where the fault is, its script, and the nodes that the first finding must name if no command can end it.
FAULTS = {
    "none": ("", "", []),
    "all, between the hosts": ("switch", f"iptables -A FORWARD {DROP}", ["cp1", "w1", "w2"]),
    "w1, between the hosts": ("switch", f"iptables -A FORWARD -m physdev --physdev-in w1+ {DROP}", ["w1"]),
    "all, in their firewalls": ("cp1 w1 w2", f"iptables -I INPUT {DROP}", []),
    "w1, in its routes": ("w1", "ip route flush dev flannel.1", []),
}
QUICK = (("mesh VPN", "all, between the hosts"), ("Docker", "w1, between the hosts"), ("two bonds", "none"))
# Its own ARP requests would tell the others its address.
KNOWS_PEERS = "for M in $PEERS; do ip neighbor replace 10.9.0.$M lladdr 02:00:00:00:04:0$M dev eth0; done"
WRONG_MAC = "02:00:00:00:09:09"


def run(*arguments: str) -> dict[str, Any]:
    argv = [*UNSHARE, sys.executable, "-m", "tests.live_hosts", *arguments]
    environment = {**os.environ, "PYTHONPATH": str(paths.COLLECTIONS)}
    return dict(json.loads(subprocess.check_output(argv, env=environment, timeout=120)))


def diagnosed(plugin: str, fault: str) -> dict[str, Any]:
    return run("damaged", plugin, fault)


def on_unusual_nodes(layout: str, hosts: str, script: str) -> dict[str, Any]:
    if layout == "ufw" and not shutil.which("ufw"):
        pytest.skip("ufw is not installed")
    found = run("unusual", layout, hosts, script)
    assert (found["broken"], found["opened"]) == ([], []), found
    assert (f"container to {COMPANY}" in found["healthy"]) == (layout == "Docker")
    return found


@pytest.mark.parametrize("plugin", ["bridge", slow("flannel")])
def test_harmless_differences_are_no_findings(plugin: str) -> None:
    differences = (
        "sysctl -qw net.ipv4.tcp_fin_timeout=7; ip route add blackhole 192.0.2.0/24;"
        "ip address add 10.9.0.77/24 dev eth0; iptables -A INPUT -p tcp --dport 23 -j DROP;"
        "ip rule add from 192.0.2.1 lookup 7"
    )
    assert diagnosed(plugin, differences) == {"works": [True], "causes": []}


@pytest.mark.parametrize(
    ("plugin", "words", "fault"),
    [
        ("bridge", "routes to pods", "ip route del 10.244.3.0/24"),
        ("flannel", "FDB entries", "bridge fdb replace 02:00:00:00:01:03 dev flannel.1 dst 10.9.0.99 self permanent"),
        slow("bridge", "routes to pods", "ip route replace 10.244.3.0/24 via 10.9.0.99"),
        slow("bridge", "routes to pods", "ip route add blackhole 10.244.3.2"),
        slow("bridge", "routes to pods", "ip route del 10.244.2.0/24"),
        slow("flannel", "routes to pods", "ip route del 10.244.1.0/24"),
        slow("flannel", "routes to pods", "ip route add 10.244.1.0/25 dev eth0"),
        slow("flannel", "traffic to the node w2", "ip route add unreachable 10.9.0.3"),
        slow("flannel", "traffic to the node w2", "ip route add 10.9.0.3 via 10.9.0.99"),
        slow("bridge", "policy rule", "ip rule add to 10.244.0.0/16 prohibit"),
        slow("bridge", "MTU of eth0", "ip link set eth0 mtu 1300"),
        slow("flannel", "MTU of eth0", "ip link set eth0 mtu 1300"),
        slow(
            "flannel",
            "MTU of veth2",
            "ip link set BRIDGE mtu 1400; ip link set BRIDGE mtu 1450; ip link set veth2 mtu 1300",
        ),
        slow("bridge", "kubeops0 is down", "ip link set BRIDGE down"),
        slow("flannel", "veth2 is down", "ip link set veth2 down"),
        slow("flannel", "cut off", "ip link set veth2 nomaster"),
        slow("bridge", "cut off", "ip link del BRIDGE"),
        slow("bridge", "cut off", "ip link add other up type bridge; ip link set veth2 master other"),
        slow("bridge", "ARP turned off", "ip link set BRIDGE arp off"),
        slow("bridge", "queueing discipline", "tc qdisc add dev eth0 root pfifo limit 0"),
        slow("flannel", "10.244.9.1/24 instead", "ip address flush BRIDGE; ip address add 10.244.9.1/24 dev BRIDGE"),
        slow("flannel", "address 10.9.0.3 of w2", "ip address add 10.9.0.3/32 dev eth0"),
        slow("bridge", "routes to pods", "ip link add docker0 up type bridge; ip route add 10.244.3.0/25 dev docker0"),
        slow("bridge", "neighbor (ARP)", f"ip neighbor replace 10.9.0.3 lladdr {WRONG_MAC} dev eth0"),
        slow("flannel", "neighbor (ARP)", f"ip neighbor replace 10.244.2.2 lladdr {WRONG_MAC} dev BRIDGE"),
        slow("flannel", "FDB entries", "ip neighbor del 10.244.1.0 dev flannel.1"),
        slow("bridge", "IP forwarding is disabled", "sysctl -qw net.ipv4.ip_forward=0"),
        slow("flannel", "disabled on flannel.1", "sysctl -qw net/ipv4/conf/flannel.1/forwarding=0"),
        slow("bridge", "arp_ignore", f"{KNOWS_PEERS}; sysctl -qw net.ipv4.conf.eth0.arp_ignore=8"),
        slow("bridge", "firewall rule", "iptables -P FORWARD DROP"),
        slow("flannel", "firewall rule", "iptables -A INPUT -p udp --dport 8472 -j DROP"),
    ],
)
def test_the_command_ends_the_outage(plugin: str, words: str, fault: str) -> None:
    found = diagnosed(plugin, fault)
    first = found["causes"][0]
    assert words in first["what"], found
    assert first["hosts"] == ["w1"]
    assert (found["works"], found["left"]) == ([False, True], []), found


@pytest.mark.parametrize(
    "fault",
    [
        slow("ip link del flannel.1"),
        slow("ip address flush flannel.1"),
        slow(f"ip link set flannel.1 address {WRONG_MAC}"),
    ],
)
def test_flannel_is_restarted_where_its_device_is_wrong(fault: str) -> None:
    found = diagnosed("flannel", fault)
    assert (found["causes"][0]["hosts"], found.get("command")) == (["w1"], "-n x delete pod flannel"), found


@FULL_ONLY
def test_two_tunnels_with_one_mac_address() -> None:
    first = diagnosed("flannel", "ip link set flannel.1 address 02:00:00:00:01:03")["causes"][0]
    assert (first["hosts"], "flannel.1 has the same MAC address as on w2" in first["what"]) == (["w1"], True)


@pytest.mark.parametrize(
    ("plugin", "words", "fault"),
    [
        slow("flannel", "policy rule", "ip route add default via 10.9.0.99 table 7; ip rule add from all lookup 7"),
        slow("bridge", "overlaps the pod", "ip link add br0 up type bridge; ip address add 10.244.3.1/25 dev br0"),
        slow("bridge", "netfilter rules", "iptables -A FORWARD -m length --length 1000:2000 -j DROP"),
        slow("flannel", "netfilter rules", "iptables -t nat -A PREROUTING -i cni0 -j DNAT --to-destination 10.9.0.99"),
        slow("flannel", "policy rule discards", "ip rule add priority 9 to 10.0.0.0/8 prohibit"),
    ],
)
def test_what_other_traffic_may_need_is_named_but_not_removed(plugin: str, words: str, fault: str) -> None:
    found = diagnosed(plugin, fault)
    assert [one["hosts"] for one in found["causes"] if words in one["what"]] == [["w1"]], found
    assert not any(one["repairs"] for one in found["causes"]), found


def test_a_policy_route_that_takes_the_packets_to_pods_comes_before_its_effects() -> None:
    first = diagnosed("flannel", "ip route add 10.244.0.0/14 via 10.9.0.99 table 7; ip rule add lookup 7")["causes"][0]
    assert (first["hosts"], "rule diverts traffic to pods" in first["what"], first["repairs"]) == (["w1"], True, False)


@pytest.mark.parametrize(
    ("layout", "fault"),
    [(name, fault) if (name, fault) in QUICK else slow(name, fault) for name in HEALTHY for fault in FAULTS],
)
def test_on_unusual_nodes_no_command_breaks_what_works(layout: str, fault: str) -> None:
    hosts, script, blamed = FAULTS[fault]
    found = on_unusual_nodes(layout, hosts, script)
    assert (bool(found["causes"]), found["works"]) == (bool(script), not blamed), found
    if blamed:
        first = found["causes"][0]
        assert (first["hosts"], "pods on other nodes cannot be reached" in first["what"]) == (blamed, True), found
        assert not any(one["repairs"] for one in found["causes"]), found


@FULL_ONLY
@pytest.mark.parametrize(
    ("layout", "name"), [(one, name) for one in HEALTHY for name in HEALTHY[one].get("faults", ())]
)
def test_a_fault_of_the_kind_that_users_report(layout: str, name: str) -> None:
    fault = HEALTHY[layout]["faults"][name]
    found = on_unusual_nodes(layout, fault["hosts"], fault["script"])
    blamed = {host for one in found["causes"] if fault["finding"] in one["what"] for host in one["hosts"]}
    assert (" ".join(sorted(blamed)), found["works"]) == (fault.get("blamed", fault["hosts"]), fault["works"]), found
    assert {host for one in found["causes"] if one["repairs"] for host in one["hosts"]} <= blamed, found
    if fault["works"]:
        assert found["lost"] == fault.get("lost", []), found


@FULL_ONLY
def test_a_node_that_is_registered_with_a_shared_address() -> None:
    (cause,) = run("unusual", WITHOUT_NODE_IP, "", "")["causes"]
    assert (cause["hosts"], "--node-ip=192.168.56.3" in cause["what"], cause["repairs"]) == (["w2"], True, False)
