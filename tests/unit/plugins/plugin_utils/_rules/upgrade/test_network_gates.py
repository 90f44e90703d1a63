# SPDX-License-Identifier: GPL-3.0-or-later
"""The upgrade gates for the pod network and kube-proxy."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni import compatibility
from ansible_collections.kubeops.cluster.plugins.module_utils._version.version import Minor
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.upgrade import network


@pytest.mark.parametrize(
    ("container", "image", "minor", "words"),
    [
        ("calico-node", "quay.io/calico/node:v3.32.1", 36, ""),
        ("calico-node", "mirror:5000/calico/node:v3.31.2", 36, "1.32 to 1.35, but not with 1.36; use Calico 3.32,"),
        ("calico-node", "calico/node:v3.32.1", 33, "use Calico 3.30 or 3.31,"),
        ("calico-node", "calico/node:v3.26.4", 34, "end of life"),
        ("calico-node", "mirror:5000/calico/node@sha256:12", 34, "no version in its tag"),
        ("cilium-agent", "quay.io/cilium/cilium:v1.18.2@sha256:12", 34, "Cilium v1.18.2 is tested with"),
        ("cilium-agent", "quay.io/cilium/cilium:v1.99.0", 34, "newer than this collection"),
        ("kube-flannel", "flannel:v0.1.0", 34, ""),
    ],
)
def test_pod_network(container: str, image: str, minor: int, words: str) -> None:
    pods = [{"spec": {"containers": [{"name": container, "image": image}]}}] * 2
    found = network.gates({"pod_networks": compatibility.installed(pods)}, Minor(1, minor))[0]
    assert found.status == ("warning" if words else "ok")
    assert [words in f"{one.message}; {one.fix}" for one in found.findings] == ([True] if words else [])
    assert ("are not checked" in found.title) == (container == "kube-flannel")


@pytest.mark.parametrize(
    ("cluster", "status"),
    [
        ({"proxy_mode": "ipvs"}, "warning"),
        ({"proxy_mode": "nftables"}, "ok"),
        ({"proxy_mode": "iptables", "proxy_mode_changing": True}, "error"),
        ({}, "ok"),
    ],
)
def test_proxy_mode(cluster: dict[str, Any], status: str) -> None:
    assert network.gates(cluster, Minor(1, 35))[1].status == status


@pytest.mark.parametrize(
    ("server", "endpoint", "status"),
    [
        ("https://127.0.0.1:6443", "10.0.0.11:6443", "warning"),
        ("https://127.0.0.1:8443", "127.0.0.1:8443", "ok"),
        ("https://10.0.0.11:6443", "10.0.0.11:6443", "ok"),
        ("", "10.0.0.11:6443", "ok"),
    ],
)
def test_proxy_server(server: str, endpoint: str, status: str) -> None:
    assert network.gates({"proxy_server": server, "endpoint": endpoint}, Minor(1, 36))[2].status == status
