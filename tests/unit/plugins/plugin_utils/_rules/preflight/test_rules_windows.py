# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about Windows servers: a sound one gives nothing, and each fault is found."""

from __future__ import annotations

from datetime import date
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory, Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight import rules
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight.model import Observed, Thresholds
from ansible_collections.kubeops.cluster.plugins.plugin_utils._windows import layout, state

from tests.windows.kubernetes import certificate

SERVER: dict[str, Any] = {
    "build": 20348,
    "revision": 4405,
    "product": "Windows Server 2022",
    "architecture": "amd64",
    "hostname": "WIN1",
    "system_drive": "C:",
    "free_bytes": 80 * 1024**3,
    "total_bytes": 100 * 1024**3,
    "memory_bytes": 8 * 1024**3,
    "cpu_count": 4,
    "product_uuid": "",
    "interfaces": [{"address": "192.0.2.31", "netmask": "255.255.255.0", "mac": "00:15:5D:00:00:01"}],
    "firewall": {},
    "files": {},
    "services": {},
    "ports": {},
    "certificates": {},
    "kubelet": {"node": "", "version": ""},
}
MEMBER = {"files": {layout.KUBELET_CONF: "ab"}, "kubelet": {"node": "win1"}}
# It has a certificate, and nothing to use it with.
LOST = {"files": {layout.CA_CERT: "ab"}, "kubelet": {"node": "win1", "version": ""}}
KUBELET = {"node": "win1", "version": "1.36.3", "server": "https://192.0.2.10:6443"}
MANAGED = {
    "files": {layout.KUBELET_CONF: "ab", layout.KUBELET_PATCH: "cd"},
    "kubelet": KUBELET,
    "services": {"kubelet": {"path": f"{layout.LOG_RUNNER} --log-file-size=10Mi"}},
}
LINUX = {"product_uuid": "ab-cd", "kubernetes": {"state": "complete", "cluster_ca": "0123"}}
CLUSTER = {"ansible_host": "192.0.2.31", "kubeops_version": "1.36.3", "kubeops_endpoint": "192.0.2.10:6443"}


def found(windows: dict[str, Any], offset: float = 0.0, **variables: Any) -> dict[str, str]:
    """Rule to level."""
    facts = {**SERVER, **windows}
    other = {**SERVER, "hostname": "WIN2", "interfaces": []}
    servers = {"win1": (facts, offset), "win2": (other, 0.0), "win3": ({**other, "hostname": "W3"}, 0.0)}
    facts = {
        name: {"windows": one, "kubernetes": state.kubernetes(one), "time": {"offset": [ahead - 0.1, ahead + 0.1]}}
        for name, (one, ahead) in servers.items()
    }
    inventory = Inventory(
        {"control_plane": ["cp1"], "windows_workers": list(facts)}, {"win1": {**CLUSTER, **variables}}
    )
    given = Observed(inventory, Surroundings(date(2026, 12, 1)), {**facts, "cp1": LINUX})
    return {finding.rule: finding.level for finding in rules.check(given, Thresholds())}


@pytest.mark.parametrize(
    ("windows", "expected"),
    [
        ({}, {}),
        ({"build": 17763}, {"windows.server": "error"}),
        ({"architecture": "arm64"}, {"windows.server": "error"}),
        ({"revision": 2600}, {"windows.update": "error"}),
        ({"revision": 2600, **MEMBER, "services": {}}, {"windows.update": "warning", "windows.others": "warning"}),
        ({"build": 26100, "revision": 1742}, {"windows.update": "error"}),
        ({"free_bytes": 1024**3}, {"windows.disk": "error", "node.disk_pressure": "error"}),
        ({"total_bytes": 1000 * 1024**3}, {"node.disk_pressure": "error"}),
        ({"system_drive": "D:"}, {"windows.server": "error"}),
        ({"memory_bytes": 512 * 1024**2}, {"node.memory": "error"}),
        ({"product_uuid": "AB-CD"}, {"nodes.product_uuid": "error"}),
        ({"services": {"W32Time": {"start_mode": "disabled"}}}, {"node.clock": "warning"}),
        (
            {"firewall": {state.SSH_RULE: {"enabled": True, "profiles": ["Private"]}}},
            {"windows.ssh_firewall": "warning"},
        ),
        ({"firewall": {state.SSH_RULE: {"enabled": True, "profiles": ["Any"]}}}, {}),
        (MANAGED, {}),
        ({**MANAGED, "kubelet": {**KUBELET, "version": "1.35.6"}}, {"node.version": "error"}),
        ({**MANAGED, "kubelet": {**KUBELET, "server": "https://192.0.2.99:6443"}}, {"node.other_cluster": "error"}),
        ({**MANAGED, "certificates": {layout.CA_CERT: {"pem": certificate("CN=x")}}}, {"nodes.two_clusters": "error"}),
        ({"ports": {"10250": "nginx"}}, {"windows.port": "error"}),
        ({**MANAGED, "ports": {"10250": "kubelet"}}, {}),
        ({"ports": {"10250": "kubelet"}}, {"windows.other_kubelet": "error"}),
        ({**LOST, "ports": {"10250": "kubelet"}}, {"windows.other_kubelet": "error"}),
        ({"services": {"kubelet": {"state": "running", "path": "nssm.exe"}}}, {"windows.other_kubelet": "error"}),
        ({"services": {"rke2": {"state": "stopped", "start_mode": "auto"}}}, {"windows.other_kubelet": "error"}),
        ({"services": {"rke2": {"state": "stopped", "start_mode": "disabled"}}}, {}),
        ({**MEMBER, "build": 17763, "ports": {"10268": "nginx"}}, {"windows.others": "warning"}),
        ({"ports": {"10268": "nginx"}}, {"windows.port": "error"}),
        ({"ports": {"10268": "flanneld"}}, {}),
        ({"hostname": "win2"}, {"windows.name": "error"}),
        ({"files": {layout.CA_CERT: "ab"}}, {}),
        (LOST, {"windows.partial": "error"}),
    ],
)
def test_servers(windows: dict[str, Any], expected: dict[str, str]) -> None:
    assert found(windows) == expected


def test_what_the_inventory_says_of_them() -> None:
    assert found({}, windows_worker_sandbox_image="r.example.com/pause:3.10") == {"windows.pause_image": "error"}
    assert found({}, windows_worker_sandbox_image="r.example.com/pause:3.11") == {}
    assert found({}, windows_worker_containerd_version="v1.7.28") == {"windows.containerd": "error"}
    assert found({}, windows_worker_containerd_version="2.2.0") == {}
    assert found(LOST, kubeops_on_partial="reset") == {}


@pytest.mark.parametrize(
    ("variables", "rules"),
    [
        ({"ansible_host": "192.0.2.99"}, ["node.address"]),
        ({"ansible_host": "win1.example.org"}, ["node.address"]),
        ({"kubeops_node_ip": "192.0.2.99"}, ["node.address"]),
        ({"ansible_host": "win1.example.org", "kubeops_node_ip": "192.0.2.31"}, []),
        ({"kubeops_pod_subnet": "192.0.0.0/16"}, ["node.network_overlap"]),
        ({"windows_worker_source": "preinstalled"}, ["node.preinstalled"]),
    ],
)
def test_rules_of_linux_nodes_apply(variables: dict[str, str], rules: list[str]) -> None:
    assert found({}, **variables) == dict.fromkeys(rules, "error")


def test_clocks_are_compared_with_those_of_all_nodes() -> None:
    assert found({}, offset=60.0) == {"nodes.time_offset": "error"}
