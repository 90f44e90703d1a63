# SPDX-License-Identifier: GPL-3.0-or-later
"""Calico and kube-proxy over the life of one cluster. The tests run in this order.

The bundle needs Calico's manifest and images (bundle_cni, docs/bundle.md). With two versions, Calico is upgraded.
"""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any

import pytest

from tests.virtual_machine import eventually

from . import pod_client, traffic
from .cluster import BUNDLE, FULL_ONLY, Cluster, PlaybookRun
from .conftest import bundle_versions, own_lab

NODES = ("cp1", "w1", "w2")
DENY = """
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: deny}
spec: {podSelector: {matchLabels: {app: traffic}}, policyTypes: [Ingress]}
"""
# Drops what kube-proxy marks for masquerading with bit 3, so Services fail while kube-proxy itself is healthy.
DROP_MARKED = "POSTROUTING -t mangle -m mark --mark 8/8 -j DROP"


def calico_versions() -> list[str]:
    manifest = BUNDLE / "manifest.json"
    files = json.loads(manifest.read_text())["files"] if manifest.is_file() else []
    found = {f["version"] for f in files if f["kind"] == "image" and "calico/node:" in f["name"]}
    return sorted(found, key=lambda version: [int(part) for part in version.lstrip("v").split(".")])


pytestmark = [FULL_ONLY, pytest.mark.skipif(not calico_versions(), reason="the bundle has no images of Calico")]


@pytest.fixture(scope="module")
def calico(make_cluster: Callable[[str, str, str], Cluster]) -> Cluster:
    made = make_cluster(own_lab("calico"), bundle_versions()[0], "cp1:control_plane,w1:workers,w2:workers")
    made.extra_vars.update(kubeops_cni="calico", cni_manifest=f"bundle:calico@{calico_versions()[0]}")
    return made


def succeeds(cluster: Cluster, *options: str, playbook: str = "create_cluster", **extra: object) -> PlaybookRun:
    run = cluster.run(*options, playbook=playbook, extra=extra)
    assert run.rc == 0, run.tail()
    return run


def get(cluster: Cluster, what: str) -> Any:
    return json.loads(cluster.kubectl("cp1", f"--namespace kube-system get {what} -o json"))


def images(cluster: Cluster) -> dict[str, str]:
    pods = get(cluster, "pods -l k8s-app=calico-node")["items"]
    return {pod["spec"]["nodeName"]: pod["spec"]["containers"][0]["image"].rpartition(":")[2] for pod in pods}


def proxy(cluster: Cluster, mode: str, **more: object) -> dict[str, Any]:
    return {
        "kubeops_kube_proxy_config": {**cluster.inventory_vars()["kubeops_kube_proxy_config"], "mode": mode, **more}
    }


def rules(cluster: Cluster) -> dict[str, str]:
    """The kinds of Service rules that each node has."""
    script = "iptables-save | grep -q KUBE-SVC && echo iptables; nft list chains | grep -q kube-proxy && echo nftables"
    return {node: cluster.sh(node, script, check=False).strip() for node in NODES}


def service(cluster: Cluster) -> str:
    return cluster.kubectl("cp1", "get service traffic -o jsonpath={.spec.clusterIP}")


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


@pytest.mark.skipif(len(calico_versions()) < 2, reason="the bundle has only one version of Calico")
def test_calico_is_upgraded_node_by_node(calico: Cluster) -> None:
    old, new = calico_versions()[0], calico_versions()[-1]
    calico.extra_vars["cni_manifest"] = f"bundle:calico@{new}"
    with pod_client.requests(calico, "w1", pod_client.address(calico, "w2")) as counted:
        assert "calico-node was not updated on w2" in succeeds(calico, "--limit", "cp1,w1").output
        assert images(calico) == {"cp1": new, "w1": new, "w2": old}
        succeeds(calico)
    assert images(calico) == dict.fromkeys(NODES, new)
    assert get(calico, "daemonset calico-node")["spec"]["updateStrategy"]["type"] == "RollingUpdate"
    assert counted.requests > 100 and not counted.failures


def test_a_node_whose_services_fail_returns_to_its_mode(calico: Cluster) -> None:
    marking = proxy(calico, "nftables", nftables={"masqueradeAll": True, "masqueradeBit": 3})
    calico.sh("w1", f"iptables -I {DROP_MARKED}")
    run = calico.run(extra={**marking, "cni_service_timeout": 15})
    calico.sh("w1", f"iptables -D {DROP_MARKED}")
    assert "on node w1. The node is back in iptables mode" in run.refusals, run.tail()
    assert "cannot connect to Services" in run.refusals
    assert rules(calico) == dict.fromkeys(NODES, "iptables")


def test_kube_proxy_moves_to_nftables(calico: Cluster) -> None:
    calico.extra_vars.update(proxy(calico, "nftables"))
    with pod_client.requests(calico, "w2", service(calico)) as counted:
        succeeds(calico)
    assert rules(calico) == dict.fromkeys(NODES, "nftables")
    assert "kube-proxy-kubeops" not in calico.kubectl("cp1", "--namespace kube-system get configmaps -o name")
    assert not succeeds(calico).changed_hosts
    assert counted.requests > 100 and len(counted.failures) < counted.requests / 20


def test_a_node_is_removed_and_added(calico: Cluster) -> None:
    succeeds(calico, playbook="remove_node", node="w2", kubeops_confirm="kubernetes")
    left = "ip link; ip route; iptables-save; nft list chains; ls /etc/cni/net.d /var/lib /run /sys/fs/bpf"
    assert "cali" not in calico.sh("w2", left, check=False)
    succeeds(calico, playbook="add_nodes")
    traffic.verify(calico, NODES)


@pytest.mark.skipif(len(bundle_versions()) < 2, reason="the bundle has only one version of Kubernetes")
def test_the_cluster_is_upgraded(calico: Cluster) -> None:
    calico.version = bundle_versions()[1]
    with pod_client.requests(calico, "w1", pod_client.address(calico, "w2")) as counted:
        succeeds(calico, playbook="upgrade_cluster")
    calico.assert_healthy(NODES)
    assert rules(calico) == dict.fromkeys(NODES, "nftables")
    assert counted.requests > 100 and len(counted.failures) < counted.requests / 20
