# SPDX-License-Identifier: GPL-3.0-or-later
"""flannel, the default pod network: its pods run, and other pods reach each other over VXLAN."""

from __future__ import annotations

import json

import pytest

from .cluster import Cluster
from .conftest import pod_network

pytestmark = pytest.mark.skipif(
    pod_network() != "flannel", reason="the bundle has no images of flannel (bundle_cni, docs/bundle.md)"
)
SECONDS = 20


def test_an_agent_runs_on_every_node(cluster: Cluster) -> None:
    pods = json.loads(cluster.kubectl("cp1", "--namespace kube-flannel get pods -o json"))["items"]
    ready = {pod["spec"]["nodeName"]: pod["status"]["containerStatuses"][0]["ready"] for pod in pods}
    assert ready == dict.fromkeys(cluster.nodes(), True)


def test_pods_reach_each_other_over_vxlan(cluster: Cluster) -> None:
    """CoreDNS has a pod on two nodes; a node asks the one that is elsewhere, through its own end of the tunnel."""
    pods = json.loads(cluster.kubectl("cp1", "--namespace kube-system get pods -l k8s-app=kube-dns -o json"))["items"]
    where = {pod["spec"]["nodeName"]: pod["status"]["podIP"] for pod in pods if pod["status"].get("podIP")}
    assert len(where) > 1, pods
    for node in cluster.nodes():
        assert "vxlan id 1" in cluster.sh(node, "ip -d link show flannel.1")
        address = next(ip for host, ip in where.items() if host != node)
        assert "dev flannel.1" in cluster.sh(node, f"ip route get {address}")
        asked = f"import urllib.request as r; print(r.urlopen('http://{address}:8181/ready', timeout={SECONDS}).status)"
        assert cluster.sh(node, f'python3 -c "{asked}"').strip() == "200"
