# SPDX-License-Identifier: GPL-3.0-or-later
"""Who has to reach whom, and what the attempts mean; tried on loopback."""

from __future__ import annotations

import errno
import os
import shutil
import socket
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._network import reachability
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight.targets import ETCD_RELEASES, targets

from tools import paths

KUBERNETES, DOCKER = ["https://pkgs.k8s.io", "registry.k8s.io"], "https://download.docker.com"
HUB = "registry-1.docker.io"


def inventory(**variables: Any) -> Inventory:
    numbers = {"cp1": 11, "cp2": 12, "w1": 21, "lb1": 31}
    groups = {"control_plane": ["cp1", "cp2"], "workers": ["w1"], "load_balancers": ["lb1"]}
    common = {"kubeops_endpoint": "192.0.2.100:8443", "kubeops_cni": "bridge", **variables}
    return Inventory(groups, {host: {"ansible_host": f"192.0.2.{last}", **common} for host, last in numbers.items()})


def ports(given: Inventory, host: str) -> dict[str, list[int]]:
    return {peer["host"]: [port["port"] for port in peer["ports"]] for peer in targets(given, host)["peers"]}


@pytest.mark.parametrize(
    ("host", "expected"),
    [
        ("cp1", {"cp2": [6443, 2379, 2380, 10250], "w1": [10250]}),
        ("w1", {"cp1": [6443], "cp2": [6443]}),
        ("lb1", {"cp1": [6443], "cp2": [6443]}),
    ],
)
def test_ports(host: str, expected: dict[str, list[int]]) -> None:
    assert ports(inventory(), host) == expected


@pytest.mark.parametrize(
    ("plugin", "expected"),
    [
        ("flannel", [(8472, "udp")]),
        ("calico", [(4789, "udp")]),
        ("cilium", [(8473, "udp"), (4240, "tcp")]),
        ("none", []),
    ],
)
def test_ports_of_the_pod_network(plugin: str, expected: list[tuple[int, str]]) -> None:
    given = inventory(kubeops_cni=plugin)
    groups = {**given.groups, "workers": ["w1", "w2"]}
    peers = targets(Inventory(groups, {**given.variables, "w2": {"ansible_host": "192.0.2.22"}}), "w1", 8473)["peers"]
    found = {peer["host"]: [(port["port"], port["protocol"]) for port in peer["ports"]] for peer in peers}
    assert found == {
        "cp1": [(6443, "tcp"), *expected],
        "cp2": [(6443, "tcp"), *expected],
        **({"w2": expected} if expected else {}),
    }


@pytest.mark.parametrize(
    ("encapsulation", "peers", "expected"),
    [
        ("vxlan-cross-subnet", [], [(4789, "udp")]),
        ("vxlan", [{"address": "192.0.2.1", "as_number": 64601}], [(179, "tcp"), (4789, "udp")]),
        ("ipip", [], [(179, "tcp"), (0, "ipip")]),
        ("ipip-cross-subnet", [], [(179, "tcp"), (0, "ipip")]),
        ("none", [], [(179, "tcp")]),
    ],
)
def test_protocols_of_calico(encapsulation: str, peers: list[Any], expected: list[tuple[int, str]]) -> None:
    given = inventory(kubeops_cni="calico", kubeops_calico_encapsulation=encapsulation, kubeops_calico_bgp_peers=peers)
    found = targets(given, "w1")["peers"][0]["ports"]
    assert [(port["port"], port["protocol"]) for port in found] == [(6443, "tcp"), *expected]


@pytest.mark.parametrize(("chosen", "port"), [("", 4789), ("linux", 8472)])
def test_windows_workers_move_the_pod_network_to_another_port(chosen: str, port: int) -> None:
    given = inventory(kubeops_cni="flannel", kubeops_flannel_vxlan=chosen)
    groups = {**given.groups, "windows_workers": ["win1"]}
    found = ports(Inventory(groups, {**given.variables, "win1": {"ansible_host": "192.0.2.41"}}), "w1")
    assert found["cp1"] == [6443, port]
    assert "win1" not in found, "its firewall is closed until it joins"


@pytest.mark.parametrize(
    ("balancers", "expected"),
    [
        (["lb1"], {"cp1": [6443], "cp2": [6443], "lb1": [8443]}),
        ([], {"cp1": [6443, 8443], "cp2": [6443, 8443]}),
    ],
)
def test_ports_of_the_load_balancers(balancers: list[str], expected: dict[str, list[int]]) -> None:
    given = inventory(kubeops_vip="192.0.2.100")
    groups = {**given.groups, "load_balancers": balancers}
    assert ports(Inventory(groups, given.variables), "w1") == expected


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ({"kubeops_vip": "192.0.2.100"}, 8405),
        ({"kubeops_vip": "192.0.2.100", "load_balancer_monitor_port": 9405}, 9405),
        ({}, None),
        ({"kubeops_vip": "192.0.2.100", "kubeops_load_balancer": "external"}, None),
    ],
)
def test_load_balancers_ask_each_other(variables: dict[str, Any], expected: int | None) -> None:
    given = inventory(**variables)
    groups = {**given.groups, "load_balancers": ["lb1", "lb2"]}
    hosts = {**given.variables, "lb2": {**given.variables["lb1"], "ansible_host": "192.0.2.32"}}
    assert ports(Inventory(groups, hosts), "lb1").get("lb2") == ([expected] if expected else None)
    assert expected not in ports(Inventory(groups, hosts), "cp1").get("lb2", [])


def test_external_etcd_is_a_source_of_control_planes() -> None:
    given = inventory(kubeops_external_etcd={"endpoints": ["https://192.0.2.41:2379"]}, kubeops_api_port=7443)
    assert ports(given, "cp1") == {"cp2": [7443, 10250], "w1": [10250]}
    assert targets(given, "cp1")["sources"][0] == "https://192.0.2.41:2379"
    assert "https://192.0.2.41:2379" not in targets(given, "w1")["sources"]


@pytest.mark.parametrize(
    ("host", "expected"),
    [
        ("cp1", {"cp2": [6443, 10250], "w1": [10250], "e1": [2379], "e2": [2379]}),
        ("w1", {"cp1": [6443], "cp2": [6443]}),
        ("e1", {"e2": [2379, 2380]}),
    ],
)
def test_ports_with_etcd_on_hosts_of_its_own(host: str, expected: dict[str, list[int]]) -> None:
    given = inventory(kubeops_endpoint="api.example.com:8443")
    with_etcd = Inventory(
        {**given.groups, "etcd": ["e1", "e2"]},
        {**given.variables, "e1": {"ansible_host": "192.0.2.41"}, "e2": {"ansible_host": "192.0.2.42"}},
    )
    assert ports(with_etcd, host) == expected
    assert targets(with_etcd, host)["names"] == ([] if host == "e1" else ["api.example.com"])


@pytest.mark.parametrize(
    ("own", "expected"),
    [
        ({}, ["https://github.com"]),
        ({"etcd_download_url": "https://user:secret@mirror.example:8443/etcd"}, ["https://mirror.example:8443"]),
        ({"kubeops_https_proxy": "http://proxy.example:3128"}, ["http://proxy.example:3128"]),
        ({"kubeops_package_source": "bundle"}, []),
        ({"kubeops_package_source": "bundle", "etcd_source": "repository"}, ["https://github.com"]),
        ({"etcd_source": "bundle"}, []),
        ({"etcd_source": "bundle", "kubeops_https_proxy": "http://proxy.example:3128"}, []),
    ],
)
def test_hosts_of_etcd_reach_its_releases(own: dict[str, str], expected: list[str]) -> None:
    given = inventory(**{name: value for name, value in own.items() if name == "kubeops_package_source"})
    with_etcd = Inventory({**given.groups, "etcd": ["e1"]}, {**given.variables, "e1": own})
    assert targets(with_etcd, "e1")["sources"] == expected
    assert "https://github.com" not in targets(with_etcd, "cp1")["sources"]
    defaults = yaml.safe_load((paths.ROOT / "roles" / "etcd" / "defaults" / "main.yml").read_text())
    assert defaults["etcd_download_url"] == ETCD_RELEASES


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ({}, [*KUBERNETES, DOCKER]),
        ({"kubeops_cni": "flannel"}, [*KUBERNETES, DOCKER, "ghcr.io", HUB]),
        ({"kubeops_cni": "calico", "container_runtime_source": "preinstalled"}, [*KUBERNETES, "quay.io"]),
        ({"kubeops_cni": "flannel", "cni_manifest": "own.yml"}, [*KUBERNETES, DOCKER, HUB]),
        (
            {"kubeops_cni": "flannel", "kubeops_registry_mirrors": {"*": ["https://mirror.example"]}},
            ["https://pkgs.k8s.io", "https://mirror.example", DOCKER],
        ),
        ({"kubeops_repository_url": "https://mirror.example/k8s"}, ["https://mirror.example", "registry.k8s.io"]),
        ({"kubeops_container_runtime": "crio"}, [*KUBERNETES, "https://download.opensuse.org"]),
        ({"kubeops_container_runtime": "docker"}, [*KUBERNETES, "https://github.com"]),
        ({"kubeops_container_runtime": "docker", "container_runtime_cri_dockerd": "/root/a.deb"}, KUBERNETES),
        (
            {"kubeops_image_repository": "registry.example.com:5000/k8s"},
            ["https://pkgs.k8s.io", "registry.example.com:5000", DOCKER],
        ),
        (
            {"kubeops_registry_mirrors": {"registry.k8s.io": ["https://mirror.example/k8s", "https://other.example"]}},
            ["https://pkgs.k8s.io", "https://mirror.example", DOCKER],
        ),
        (
            {"container_runtime_repository": {"url": "https://download.docker.com/linux/debian", "key": "x"}},
            ["https://pkgs.k8s.io", "https://download.docker.com", "registry.k8s.io"],
        ),
        ({"container_runtime_repository": {}}, ["https://pkgs.k8s.io", "registry.k8s.io"]),
        ({"kubeops_https_proxy": "http://user:secret@proxy:3128"}, ["http://proxy:3128"]),
        ({"kubeops_package_source": "bundle"}, []),
    ],
)
def test_sources(variables: dict[str, Any], expected: list[str]) -> None:
    assert targets(inventory(**variables), "w1")["sources"] == expected
    assert targets(inventory(**variables), "lb1")["sources"] == []


class Counted(dict[str, Any]):
    """Variables of a host, which count how often one is looked up."""

    lookups = 0

    def get(self, key: str, default: Any = None) -> Any:
        Counted.lookups += 1
        return super().get(key, default)


def effort(size: int) -> tuple[int, int]:
    """Lookups and attempts of the whole inventory."""
    hosts = {f"n{number}": Counted(kubeops_node_ip=f"10.1.{number // 250}.{number % 250}") for number in range(size)}
    given = Inventory({"control_plane": list(hosts)[:3], "workers": list(hosts)[3:]}, hosts)
    Counted.lookups = 0
    attempts = [port for host in hosts for peer in targets(given, host)["peers"] for port in peer["ports"]]
    return Counted.lookups, len(attempts)


def test_effort_grows_no_faster_than_the_nodes() -> None:
    (few_lookups, few_attempts), (lookups, attempts) = effort(100), effort(1000)
    assert lookups < 11 * few_lookups
    assert attempts < 11 * few_attempts


def test_every_worker_tries_others_and_is_tried() -> None:
    hosts = {f"n{number}": {"kubeops_node_ip": f"10.1.0.{number}"} for number in range(100)}
    given = Inventory({"control_plane": ["n0"], "workers": list(hosts)[1:]}, hosts)
    tried = {host: set(ports(given, host)) for host in hosts}
    assert tried["n0"] == set(hosts) - {"n0"}
    assert {len(peers - {"n0"}) for host, peers in tried.items() if host != "n0"} <= {3, 4}
    assert set.union(*(peers for host, peers in tried.items() if host != "n0")) == set(hosts)


def test_names() -> None:
    assert targets(inventory(), "w1")["names"] == []
    assert targets(inventory(kubeops_endpoint="api.example.com:8443"), "w1")["names"] == ["api.example.com"]


@pytest.fixture
def listener() -> Iterator[int]:
    with socket.create_server(("127.0.0.1", 0)) as server:
        yield server.getsockname()[1]


@pytest.fixture
def closed() -> int:
    with socket.socket() as once:
        once.bind(("127.0.0.1", 0))
        port: int = once.getsockname()[1]
        return port


def test_open_and_refused(listener: int, closed: int) -> None:
    wanted = [{"port": listener}, {"port": closed, "protocol": "tcp"}, {"port": closed, "protocol": "udp"}]
    peers = [{"host": "cp1", "address": "127.0.0.1", "ports": wanted}]
    found = reachability.probe_reachability(
        peers, ["localhost", "no-such-name.invalid"], [f"http://127.0.0.1:{listener}"], 2.0
    )
    assert [entry["result"] for entry in found["peers"]] == ["open", "refused", "refused"]
    assert found["names"][0]["addresses"]
    assert found["names"][1]["addresses"] == []
    assert found["sources"][0]["result"] == "open"


def test_silence_over_udp_is_unknown() -> None:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
        server.bind(("127.0.0.1", 0))
        assert reachability.try_udp("127.0.0.1", server.getsockname()[1], 0.1)[0] == "unknown"


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("iptables-nft"), reason="needs root and iptables")
@pytest.mark.skipif(not hasattr(os, "unshare"), reason="needs Python 3.12")
@pytest.mark.parametrize(
    ("target", "result"),
    [
        ("DROP", "unknown"),
        ("REJECT --reject-with icmp-proto-unreachable", "refused"),
        ("REJECT --reject-with icmp-admin-prohibited", "unreachable"),
    ],
)
def test_ip_in_ip_behind_a_firewall(target: str, result: str) -> None:
    def in_namespace() -> str:
        os.unshare(os.CLONE_NEWNET)
        for command in ("ip link set lo up", f"iptables-nft -A INPUT -p 4 -j {target}"):
            subprocess.run(command.split(), check=True)
        return reachability.try_ipip("127.0.0.2", 0, 0.2)[0]

    with ThreadPoolExecutor(1) as pool:
        assert pool.submit(in_namespace).result() == result


def test_a_full_backlog_is_filtered_and_all_wait_at_once() -> None:
    with socket.create_server(("127.0.0.1", 0), backlog=0) as server:
        port = server.getsockname()[1]
        waiting = []
        for __ in range(4):
            filler = socket.socket()
            filler.setblocking(False)
            filler.connect_ex(("127.0.0.1", port))
            waiting.append(filler)
        peers = [{"host": f"h{number}", "address": "127.0.0.1", "ports": [{"port": port}]} for number in range(20)]
        started = time.monotonic()
        found = reachability.probe_reachability(peers, [], [], 0.5)
        assert {entry["result"] for entry in found["peers"]} == {"filtered"}
        assert time.monotonic() - started < 5
        for filler in waiting:
            filler.close()


@pytest.mark.parametrize(
    ("number", "meaning"),
    [
        (errno.ECONNREFUSED, "refused"),
        (errno.ECONNRESET, "refused"),
        (errno.EHOSTUNREACH, "unreachable"),
        (errno.ETIMEDOUT, "filtered"),
    ],
)
def test_meaning(number: int, meaning: str) -> None:
    assert reachability.RESULTS[number] == meaning
