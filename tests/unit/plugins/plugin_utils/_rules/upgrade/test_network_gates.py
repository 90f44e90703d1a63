# SPDX-License-Identifier: GPL-3.0-or-later
"""The upgrade gates for the pod network and kube-proxy."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni import compatibility
from ansible_collections.kubeops.cluster.plugins.module_utils._version.pins import newest
from ansible_collections.kubeops.cluster.plugins.module_utils._version.version import Minor
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.upgrade import network


@pytest.mark.parametrize(
    ("container", "image", "minor", "status", "words"),
    [
        ("calico-node", "quay.io/calico/node:v3.32.1", 36, "ok", ""),
        ("calico-node", "mirror:5000/calico/node:v3.31.2", 36, "warning", "not with 1.36; upgrade Calico to 3.32."),
        ("calico-node", "calico/node:v3.32.1", 33, "warning", "use Calico 3.30.7 or 3.31.7"),
        ("calico-node", "calico/node:v3.32.1", 37, "warning", "not with 1.37; upgrade Calico to 3.33."),
        ("calico-node", "calico/node:v3.33.1", 38, "warning", "check https://docs.tigera.io"),
        ("calico-node", "calico/node:v3.25.2", 34, "warning", "end of life"),
        ("calico-node", "mirror:5000/calico/node@sha256:12", 34, "unknown", "no version in its tag"),
        ("cilium-agent", "quay.io/cilium/cilium:v1.18.2@sha256:12", 34, "warning", "Cilium v1.18.2 is tested with"),
        ("cilium-agent", "quay.io/cilium/cilium:v1.99.0", 34, "unknown", "newer than this collection"),
        ("kube-flannel", "flannel:v0.25.1", 34, "ok", ""),
        ("weave", "weaveworks/weave-kube:2.8.1", 34, "warning", "archived"),
        ("kube-router", "kube-router:v2.1.0", 34, "unknown", "no Calico"),
    ],
)
def test_pod_network(container: str, image: str, minor: int, status: str, words: str) -> None:
    pods = [{"metadata": {"namespace": "kube-system"}, "spec": {"containers": [{"name": container, "image": image}]}}]
    found = network.gates({"pod_networks": compatibility.installed(pods * 2)}, Minor(1, minor))[0]
    assert (found.status, len(found.findings)) == (status, int(status == "warning"))
    assert words in found.reason + "".join(f"{one.message}; {one.fix}" for one in found.findings)


@pytest.mark.parametrize(
    ("name", "version", "origin", "target", "expected"),
    [
        ("Calico", "v3.27.3", 29, 34, {30: "3.29.7", 33: "3.30.7"}),
        ("Calico", "v3.27.3", 29, 30, {30: "3.28.5"}),
        ("Calico", "v3.26.1", 29, 32, {30: "3.29.7"}),
        ("Calico", "v3.28.0", 29, 36, {31: "3.29.7", 33: "3.31.7", 36: newest("calico", "3.32")}),
        ("Calico", "v3.29.1", 29, 32, {}),
        ("Cilium", "v1.15.4", 29, 34, {30: "1.17.18", 33: newest("cilium", "1.19")}),
    ],
)
def test_moves(name: str, version: str, origin: int, target: int, expected: dict[int, str]) -> None:
    found = compatibility.moves(name, version, Minor(1, origin), Minor(1, target))
    assert {move.before.minor: move.to for move in found} == expected


@pytest.mark.parametrize(
    ("name", "version", "namespace", "expected"),
    [
        (
            "Calico",
            "v3.27.3",
            "calico-system",
            ["v3.29.7/manifests/tigera-operator.yaml", "=30m", "typha --timeout=10m"],
        ),
        ("Calico", "v3.27.3", "kube-system", ["v3.29.7/manifests/calico.yaml", "upgrade.yaml", "calico-node"]),
    ],
)
def test_commands_of_a_move(name: str, version: str, namespace: str, expected: list[str]) -> None:
    cluster = {"pod_networks": [{"name": name, "version": version, "namespace": namespace}]}
    (found,) = network.gates(cluster, Minor(1, 32), Minor(1, 29))[0].findings
    commands = found.fix.splitlines()[1:]
    assert len(commands) == len(expected) and all(map(str.endswith, commands, expected))


def test_cilium_is_upgraded_one_minor_version_at_a_time() -> None:
    cluster = {"pod_networks": [{"name": "Cilium", "version": "v1.14.2", "namespace": "kube-system"}]}
    (found,) = network.gates(cluster, Minor(1, 32), Minor(1, 29))[0].findings
    assert "to 1.15.19, then 1.16.19, then 1.17.18 " in found.fix and "helm upgrade" not in found.fix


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
