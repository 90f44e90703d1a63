# SPDX-License-Identifier: GPL-3.0-or-later
"""Calico and kube-proxy over the life of one cluster. The tests run in this order.

The bundle needs Calico's manifest and images (bundle_cni, docs/bundle.md). With two versions, Calico is upgraded.
On a kept lab, each test starts from the cluster's current state. pytest -s shows the lost requests of each step.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from typing import Any

import pytest
import yaml

from tests.lab.network import PUBLIC
from tests.virtual_machine import eventually

from . import pod_client, traffic
from .cluster import BUNDLE, FULL_ONLY, Cluster, PlaybookRun
from .conftest import bundle_versions, own_lab

WORKERS = ("w1", "w2", "w3", "w4")
NODES = ("cp1", *WORKERS)
DENY = """
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: deny}
spec: {podSelector: {matchLabels: {app: traffic}}, policyTypes: [Ingress]}
"""
# Drops what kube-proxy marks for masquerading with bit 3, so Services fail while kube-proxy itself is healthy.
DROP_MARKED = "POSTROUTING -t mangle -m mark --mark 8/8 -j DROP"
# Requests that may time out on a busy machine during a step that does not interrupt pod traffic.
SLOW_REQUESTS = 2
SECOND = str(PUBLIC[11])


def calico_versions() -> list[str]:
    manifest = BUNDLE / "manifest.json"
    files = json.loads(manifest.read_text())["files"] if manifest.is_file() else []
    found = {f["version"] for f in files if f["kind"] == "image" and "calico/node:" in f["name"]}
    return sorted(found, key=lambda version: [int(part) for part in version.lstrip("v").split(".")])


pytestmark = [FULL_ONLY, pytest.mark.skipif(not calico_versions(), reason="the bundle has no images of Calico")]


@pytest.fixture(scope="module")
def calico(make_cluster: Callable[[str, str, str], Cluster]) -> Cluster:
    nodes = ",".join(["cp1:control_plane", *(f"{name}:workers" for name in WORKERS)])
    made = make_cluster(own_lab("calico"), bundle_versions()[0], nodes)
    made.extra_vars.update(kubeops_cni="calico", cni_manifest=f"bundle:calico@{calico_versions()[0]}")
    if made.sh("cp1", "ls /etc/cni/net.d/*calico*", check=False):
        made.version = made.nodes()["cp1"]["version"].lstrip("v")
        made.extra_vars["cni_manifest"] = f"bundle:calico@{tag(get(made, 'daemonset calico-node')['spec']['template'])}"
        if stored_mode(made) == "nftables":
            made.extra_vars.update(proxy(made, "nftables"))
    return made


def succeeds(cluster: Cluster, *options: str, playbook: str = "create_cluster", **extra: object) -> PlaybookRun:
    run = cluster.run(*options, playbook=playbook, extra=extra)
    assert run.rc == 0, run.tail()
    return run


def get(cluster: Cluster, what: str) -> Any:
    return json.loads(cluster.kubectl("cp1", f"--namespace kube-system get {what} -o json"))


def tag(pod: dict[str, Any]) -> str:
    return str(pod["spec"]["containers"][0]["image"].rpartition(":")[2])


def images(cluster: Cluster) -> dict[str, str]:
    return {pod["spec"]["nodeName"]: tag(pod) for pod in get(cluster, "pods -l k8s-app=calico-node")["items"]}


def stored_mode(cluster: Cluster) -> str:
    return str(yaml.safe_load(get(cluster, "configmap kube-proxy")["data"]["config.conf"])["mode"] or "iptables")


def proxy(cluster: Cluster, mode: str, **more: object) -> dict[str, Any]:
    return {
        "kubeops_kube_proxy_config": {**cluster.inventory_vars()["kubeops_kube_proxy_config"], "mode": mode, **more}
    }


@contextmanager
def marked_packets_dropped(cluster: Cluster, node: str) -> Iterator[dict[str, Any]]:
    """Yield the variables of an nftables mode in which this node cannot reach Services."""
    cluster.sh(node, f"iptables -C {DROP_MARKED} || iptables -I {DROP_MARKED}")
    try:
        yield proxy(cluster, "nftables", nftables={"masqueradeAll": True, "masqueradeBit": 3})
    finally:
        cluster.sh(node, f"iptables -D {DROP_MARKED}")


def rules(cluster: Cluster) -> dict[str, str]:
    """The kinds of Service rules that each node has. Debian 12's nft can list chains, but crashes on newer sets."""
    script = "iptables-save | grep -q KUBE-SVC && echo iptables; nft list chains | grep -q kube-proxy && echo nftables"
    return {node: cluster.sh(node, script, check=False).strip() for node in NODES}


def service(cluster: Cluster) -> str:
    return cluster.kubectl("cp1", "get service traffic -o jsonpath={.spec.clusterIP}")


def tunnel_address(cluster: Cluster, node: str) -> str:
    annotations = get(cluster, f"node {node}")["metadata"]["annotations"]
    return str(annotations["projectcalico.org/IPv4Address"].partition("/")[0])


def between_pods(cluster: Cluster, step: str) -> AbstractContextManager[pod_client.Counted]:
    return pod_client.requests(cluster, "w1", pod_client.address(cluster, "w2"), f"{step}, pod to pod")


def test_pods_reach_each_other_over_vxlan(calico: Cluster) -> None:
    succeeds(calico)
    traffic.verify(calico, NODES)
    assert "dev vxlan.calico" in calico.sh("w1", f"ip route get {pod_client.address(calico, 'w2')}")
    assert not succeeds(calico).changed_hosts


def test_a_network_policy_blocks(calico: Cluster) -> None:
    connect = f"import socket; socket.create_connection(('{pod_client.address(calico, 'w2')}', 8080), 2); print('open')"
    command = f'{pod_client.in_pod(calico, "w1")} python3 -c "{connect}"'
    assert calico.sh("w1", command)
    calico.kubectl("cp1", f"apply -f - <<'EOF'\n{DENY}\nEOF")
    eventually(lambda: not calico.sh("w1", command, check=False), 30)
    calico.kubectl("cp1", "delete networkpolicy deny")
    eventually(lambda: bool(calico.sh("w1", command, check=False)), 30)


def test_a_live_cluster_gets_the_node_ip_as_a_planned_change(calico: Cluster) -> None:
    """Starts from the DaemonSet that release 1.0 applied, on a node whose newest interface has another address."""
    calico.sh("w1", f"ip link add second0 up type bridge && ip address add {SECOND}/24 dev second0")
    live = get(calico, "daemonset calico-node")
    container = live["spec"]["template"]["spec"]["containers"][0]
    container["env"] = [entry for entry in container["env"] if entry["name"] != "IP_AUTODETECTION_METHOD"]
    metadata = {key: live["metadata"][key] for key in ("name", "namespace", "labels")}
    old = json.dumps({"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": metadata, "spec": live["spec"]})
    calico.kubectl("cp1", f"apply --server-side --field-manager=kubeops -f - <<'EOF'\n{old}\nEOF")
    calico.kubectl("cp1", "--namespace kube-system rollout status daemonset calico-node --timeout=600s")
    assert tunnel_address(calico, "w1") == SECOND

    assert "calico-node" in succeeds(calico, "--check").output.rpartition("\nPLAN ")[2]
    succeeds(calico)
    assert [tunnel_address(calico, node) for node in NODES] == [calico.address(node) for node in NODES]
    traffic.verify(calico, NODES)
    calico.sh("w1", "ip link delete second0")


@pytest.mark.skipif(len(calico_versions()) < 2, reason="the bundle has only one version of Calico")
def test_calico_is_upgraded_node_by_node(calico: Cluster) -> None:
    before, new = images(calico), calico_versions()[-1]
    calico.extra_vars["cni_manifest"] = f"bundle:calico@{new}"
    with between_pods(calico, "Calico upgrade") as counted:
        if before["w2"] != new:
            assert "calico-node was not updated on w2" in succeeds(calico, "--limit", "cp1,w1").output
            assert images(calico) == {**before, "cp1": new, "w1": new}
        succeeds(calico)
    assert images(calico) == dict.fromkeys(NODES, new)
    assert get(calico, "daemonset calico-node")["spec"]["updateStrategy"]["type"] == "RollingUpdate"
    assert counted.requests > 50 and len(counted.failures) <= SLOW_REQUESTS


def test_a_node_whose_services_fail_returns_to_its_mode(calico: Cluster) -> None:
    if rules(calico)["w2"] == "nftables":
        pytest.skip("this kept lab has already moved to nftables")
    with marked_packets_dropped(calico, "w1") as marking, between_pods(calico, "failed change to nftables") as counted:
        run = calico.run(extra={**marking, "cni_service_timeout": 30})
    assert "on node w1. The node is back in iptables mode" in run.refusals, run.tail()
    assert "cannot connect to Services" in run.refusals
    assert rules(calico) == dict.fromkeys(NODES, "iptables")
    assert counted.requests > 50 and len(counted.failures) < counted.requests / 20


def test_kube_proxy_moves_to_nftables(calico: Cluster) -> None:
    calico.extra_vars.update(proxy(calico, "nftables"))
    with (
        between_pods(calico, "change to nftables") as direct,
        pod_client.requests(calico, "w2", service(calico), "change to nftables, pod to Service") as proxied,
    ):
        succeeds(calico)
    assert (stored_mode(calico), rules(calico)) == ("nftables", dict.fromkeys(NODES, "nftables"))
    assert "kube-proxy-kubeops" not in calico.kubectl("cp1", "--namespace kube-system get configmaps -o name")
    calico.kubectl("cp1", "--namespace kube-system rollout status daemonset/kube-proxy --timeout=120s")
    assert not succeeds(calico).changed_hosts
    for counted in (direct, proxied):
        assert counted.requests > 50 and len(counted.failures) < counted.requests / 20


def test_a_node_is_removed_and_added(calico: Cluster) -> None:
    with between_pods(calico, "removal and addition of a node") as counted:
        if "w4" in calico.nodes() or calico.sh("w4", "ls /etc/kubernetes", check=False):
            succeeds(calico, playbook="remove_node", node="w4", kubeops_confirm="kubernetes")
        left = "ip link; ip route; iptables-save; nft list chains; ls /etc/cni/net.d /var/lib /run /sys/fs/bpf"
        assert not [line for line in calico.sh("w4", left, check=False).splitlines() if "cali" in line]
        succeeds(calico, playbook="add_nodes")
    traffic.verify(calico, NODES)
    assert counted.requests > 50 and len(counted.failures) <= SLOW_REQUESTS


@pytest.mark.skipif(len(bundle_versions()) < 2, reason="the bundle has only one version of Kubernetes")
def test_the_cluster_is_upgraded(calico: Cluster) -> None:
    calico.version, mode = bundle_versions()[1], stored_mode(calico)
    with between_pods(calico, "Kubernetes upgrade") as counted:
        succeeds(calico, playbook="upgrade_cluster", upgrade_cluster_at_once=2)
    calico.assert_healthy(NODES)
    assert rules(calico) == dict.fromkeys(NODES, mode)
    assert counted.requests > 50 and len(counted.failures) < counted.requests / 20
