# SPDX-License-Identifier: GPL-3.0-or-later
"""One cluster with a load balancer on each node and with DNS settings, through an upgrade and a node failure."""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest
import yaml

from .cluster import FULL_ONLY, Cluster, Probe
from .conftest import bundle_versions, own_lab, pod_network

pytestmark = FULL_ONLY

NODES = ("cp1", "cp2", "cp3", "w1")
ENDPOINT = "127.0.0.1:8443"
# A port of w1 that leads to its load balancer, for a client outside the node.
RELAY = 9443
CACHE, CLUSTER_DNS = "10.96.0.11", "10.96.0.10"
# Longer than the controller manager takes to mark a silent node as not Ready.
GRACE_SECONDS = 75
# Two DNS servers on w1, which answer every query for an IPv4 address with 198.18.0.1 and 198.18.0.2.
SERVER = """
import socket, sys
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(("", 5300 + int(sys.argv[1])))
while True:
    query, client = server.recvfrom(4096)
    end = query.index(0, 12) + 5
    record = bytes([192, 12, 0, 1, 0, 1, 0, 0, 0, 30, 0, 4, 198, 18, 0, int(sys.argv[1])]) * (query[end - 3] == 1)
    server.sendto(query[:2] + bytes([129, 128, 0, 1, 0, bool(record), 0, 0, 0, 0]) + query[12:end] + record, client)
"""
# The same over TCP, which CoreDNS uses for queries that it received over TCP.
TCP = """
import socket, struct, sys
server, port = socket.create_server(("", 5300 + int(sys.argv[1]))), 5300 + int(sys.argv[1])
udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
while True:
    with server.accept()[0] as client:
        udp.sendto(client.recv(4096)[2:], ("127.0.0.1", port))
        answer = udp.recv(4096)
        client.sendall(struct.pack("!H", len(answer)) + answer)
"""
NAMES = {
    "www.upstream.test": "198.18.0.1",
    "www.corp.test": "198.18.0.2",
    "db.corp.test": "198.18.0.3",
    "registry.test": "198.18.0.4",
    "kubernetes.default.svc.cluster.local": "10.96.0.1",
}


@pytest.fixture(scope="module")
def local(make_cluster: Callable[[str, str, str], Cluster]) -> Cluster:
    nodes = "cp1:control_plane,cp2:control_plane,cp3:control_plane,w1:workers"
    made = make_cluster(own_lab("local"), bundle_versions()[-2:][0], nodes)
    for number in (1, 2):
        for name, program in (("udp", SERVER), ("tcp", TCP)):
            unit = f"--unit=dns-{name}{number}"
            command = ("systemd-run", unit, "--property=Restart=always", "python3", "-c", program, str(number))
            made.lab("exec", "--id", made.lab_id, "w1", "--", *command, check=False)
    made.sh(
        "w1",
        f"systemd-run --unit=relay socat TCP-LISTEN:{RELAY},fork,reuseaddr,nodelay TCP:{ENDPOINT},nodelay",
        check=False,
    )
    made.extra_vars.update(
        kubeops_api_server_extra_sans=[made.address("w1")],
        kubeops_cni=pod_network(),
        kubeops_load_balancer="local",
        kubeops_endpoint=ENDPOINT,
        kubeops_vip="",
        kubeops_dns_upstreams=[f"{made.address('w1')}:5301"],
        kubeops_dns_stub_zones={"corp.test": [f"{made.address('w1')}:5302"]},
        kubeops_dns_hosts={"db.corp.test": "198.18.0.3", "registry.test": ["198.18.0.4", "fd00::4"]},
        kubeops_dns_cache=True,
    )
    joined = made.sh("w1", "test -f /etc/kubernetes/kubelet.conf && echo yes", check=False).strip()
    return made if joined else made.created()


def assert_names_resolve(cluster: Cluster, nameservers: list[str]) -> None:
    """From a new pod on the worker, through each of its nameservers."""
    images = cluster.sh("w1", "ctr -n k8s.io images ls -q").split()
    image = next(name for name in images if "agnhost:" in name)
    lookups = [f"nslookup -type=a {name}. {server}" for name in NAMES for server in nameservers]
    script = "; echo ===; ".join(["grep nameserver /etc/resolv.conf", *lookups])
    pod = f"dns-{time.time_ns()}"
    cluster.kubectl("cp1", f"run {pod} --restart=Never --image={image} --command -- sh -c '{script}; true'")
    cluster.kubectl("cp1", f"wait pod/{pod} --for=jsonpath={{.status.phase}}=Succeeded --timeout=90s")
    resolv_conf, *answers = cluster.kubectl("cp1", f"logs {pod}").split("===")
    cluster.kubectl("cp1", f"delete pod {pod} --wait=false")
    assert resolv_conf.split()[1::2] == nameservers
    wanted = [address for address in NAMES.values() for _server in nameservers]
    assert [answer.split()[-1] for answer in answers] == wanted, answers


def test_nodes_reach_the_api_through_loopback(local: Cluster) -> None:
    local.assert_healthy(NODES)
    assert f"server: https://{ENDPOINT}" in local.sh("w1", "cat /etc/kubernetes/kubelet.conf")
    assert f"server: https://{ENDPOINT}" in local.kubectl("cp1", "-n kube-system get configmap kube-proxy -o yaml")


def test_names_resolve(local: Cluster) -> None:
    assert_names_resolve(local, [CACHE, CLUSTER_DNS])


def test_second_run_changes_nothing_and_saves_a_usable_kubeconfig(local: Cluster, tmp_path: Path) -> None:
    run = local.run(extra={"control_plane_kubeconfig_dest": str(tmp_path / "admin.conf")})
    assert run.rc == 0, run.tail()
    assert [task for task, _host in run.changed_tasks if "Save the admin kubeconfig" not in task] == []
    server = yaml.safe_load((tmp_path / "admin.conf").read_text())["clusters"][0]["cluster"]["server"]
    assert server in [f"https://{local.address(node)}:6443" for node in NODES[:3]]


def test_upgrade_keeps_nodes_ready_and_the_dns_settings(local: Cluster) -> None:
    upgraded = replace(local, version=bundle_versions()[-1])
    if upgraded.version == local.version:
        pytest.skip("the bundle has only one version of Kubernetes")
    with Probe(local.address("w1"), RELAY, of=local, writes=True).running() as probe:
        run = upgraded.run(playbook="upgrade_cluster")
    print(f"upgraded in {run.seconds:.0f} s; {len(probe.failures)} of {probe.requests} requests through w1 failed")
    assert run.rc == 0, run.tail()
    upgraded.assert_healthy(NODES)
    assert_names_resolve(upgraded, [CACHE, CLUSTER_DNS])
    again = upgraded.run("--check")
    assert (again.rc, again.changed_hosts) == (0, {}), again.tail()
    assert probe.failures == []


def test_other_nodes_stay_ready_without_a_control_plane(local: Cluster) -> None:
    def conditions() -> dict[str, tuple[str, str]]:
        nodes = json.loads(local.kubectl("cp2", "get nodes cp2 cp3 w1 -o json"))["items"]
        return {
            node["metadata"]["name"]: (one["status"], one["lastTransitionTime"])
            for node in nodes
            for one in node["status"]["conditions"]
            if one["type"] == "Ready"
        }

    before = conditions()
    assert {status for status, _since in before.values()} == {"True"}
    local.lab("stop", "--id", local.lab_id, "cp1")
    time.sleep(GRACE_SECONDS)
    local.kubectl("cp2", "wait node/cp1 --for=condition=Ready=Unknown --timeout=60s")
    assert conditions() == before


def test_a_removed_control_plane_leaves_every_load_balancer(local: Cluster) -> None:
    run = local.run(playbook="remove_node", extra={"node": "cp1", "kubeops_confirm": "kubernetes"})
    assert run.rc == 0, run.tail()
    for node in NODES[1:]:
        assert set(local.sh(node, "awk '$1 == \"server\" {print $2}' /etc/haproxy/haproxy.cfg").split()) == {
            "cp2",
            "cp3",
        }
