# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings that stop a component, do harm or have no effect: preflight names each, and accepts it once it is fixed."""

from __future__ import annotations

from datetime import date
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._host.firewall import ufw_plan
from ansible_collections.kubeops.cluster.plugins.module_utils._host.firewall.model import Wanted
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni import installed
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory, Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create.patch_files import patch_files
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory import rules, rules_no_effect
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight import rules_cni
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight.model import Observed, Thresholds

from tools import paths

CASES = paths.ROOT / "tests/unit/fixtures/partial_input"
AROUND = Surroundings(date(2026, 9, 1), exists=lambda __: True)
KUBELET, API, ETCD = "kubeops_kubelet_config", "kubeops_api_server_extra_args", "kubeops_etcd_extra_args"
GATES, NO_PROXY = "kubeops_feature_gates", "kubeops_no_proxy"
PROXY = {"kubeops_https_proxy": "http://proxy.example.com:3128"}
LOGIN = {"username": "me", "password": "dummy"}


def inventory(shared: dict[str, Any], **own: dict[str, Any]) -> Inventory:
    base = {"kubeops_version": "1.36.3", "kubeops_load_balancer": "none", **shared}
    hosts = {"cp1": "192.0.2.11", "w1": "192.0.2.21", "lb1": "192.0.2.31"}
    groups = {"control_plane": ["cp1"], "workers": ["w1"], "load_balancers": ["lb1"] * ("lb1" in own)}
    return Inventory(groups, {host: {**base, "ansible_host": at, **own.get(host, {})} for host, at in hosts.items()})


def findings_of(shared: dict[str, Any], around: Surroundings = AROUND) -> list[str]:
    found = rules.check(inventory(shared), around)
    return [f"{one.level} {one.value} {one.message}. {one.fix}" for one in found if one.rule != "version.unknown"]


def case(name: str) -> dict[str, Any]:
    return dict(yaml.safe_load((CASES / f"{name}.yml").read_text())["all"]["vars"])


@pytest.mark.parametrize(
    ("given", "expected", "fixed"),
    [
        (case("removed-feature-gate"), ["error TopologyAwareHints", "error ExpandCSIVolumes"], {GATES: {}}),
        (
            {API: {"feature-gates": "A=true,PodSecurity=true"}},
            ["error PodSecurity"],
            {API: {"feature-gates": "A=true"}},
        ),
        ({KUBELET: {"featureGates": {"MemoryManager": True}}}, ["removed in 1.36"], {"kubeops_version": "1.35.1"}),
        ({GATES: {"SidecarContainers": True}, "kubeops_version": "1.37.0"}, ["error Sidecar"], {GATES: {}}),
        (
            {GATES: {"KubeletTracing": True}, "kubeops_version": "1.38.0"},
            ["is untested", "warning KubeletTracing"],
            {"kubeops_version": "1.37.0"},
        ),
        ({KUBELET: {"defaultPodSysctls": {"a.b": 1}}}, ["needs Kubernetes 1.37"], {"kubeops_version": "1.37.0"}),
        ({"kubeops_firewall_ports": [7946]}, ["error 7946"], {"kubeops_firewall_ports": ["7946/tcp"]}),
        (
            {"worker_kubelet_extra_args": {"pod-infra-container-image": "a"}},
            ["error pod-infra-container-image"],
            {"kubeops_version": "1.34.3"},
        ),
        (
            case("kubelet-fields-conflict"),
            ["add imageGCLowThresholdPercent: 65", "add kubeReserved: {cpu: 500m}"],
            {KUBELET: {"imageGCHighThresholdPercent": 70, "imageGCLowThresholdPercent": 65}},
        ),
        (
            {KUBELET: {"cpuManagerPolicy": "static"}, "kubeops_patches": "/patches"},
            ["warning  the kubelet does not start"],
            {KUBELET: {"cpuManagerPolicy": "static", "kubeReserved": {"cpu": "500m"}}},
        ),
        ({KUBELET: {"memoryManagerPolicy": "static"}}, ["None, Static"], {KUBELET: {"memoryManagerPolicy": "None"}}),
        (
            {KUBELET: {"evictionSoft": {"memory.available": "1Gi"}, "shutdownGracePeriodCriticalPods": "10s"}},
            ["longer than shutdownGracePeriod", "without a grace period"],
            {KUBELET: {"shutdownGracePeriodCriticalPods": "10s", "shutdownGracePeriod": "1m"}},
        ),
        (
            case("etcd-heartbeat-alone"),
            ["write election-timeout: 3000"],
            {ETCD: {"heartbeat-interval": 300, "election-timeout": 3000}},
        ),
        ({ETCD: {"election-timeout": "5s"}}, ["number of milliseconds"], {ETCD: {"election-timeout": "5000"}}),
        (
            case("eviction-one-signal"),
            ["nodefs.available, nodefs.inodesFree, imagefs.available, imagefs.inodesFree. add mergeDefaultEviction"],
            {KUBELET: {"evictionHard": {"memory.available": "750Mi"}, "mergeDefaultEvictionSettings": True}},
        ),
        (case("max-pods-over-subnet"), ["has 253 pod addresses"], {"kubeops_cni": "calico"}),
        (
            {KUBELET: {"maxPods": "254"}},
            ["node-cidr-mask-size-ipv4: 23"],
            {"kubeops_controller_manager_extra_args": {"node-cidr-mask-size-ipv4": 23}},
        ),
        (
            case("node-ports-cover-cluster"),
            ["2379 (etcd), 2380 (etcd), 6443 (API server)"],
            {API: {"service-node-port-range": "11256-32767"}},
        ),
        ({API: {"enable-admission-plugins": "EventRateLimit"}}, ["EventRateLimit"], {"kubeops_hardening": "cis"}),
        (case("docker-hub-login-name"), ["write docker.io"], {"kubeops_registry_auth": {"docker.io": LOGIN}}),
        (
            {"kubeops_registry_auth": {"https://index.docker.io/v1/": LOGIN}},
            ["write docker.io:"],
            {"kubeops_registry_auth": {"registry-1.docker.io": LOGIN}},
        ),
        (
            {"kubeops_registry_mirrors": {"registry-1.docker.io": ["https://m.example"]}},
            ["write docker.io"],
            {"kubeops_registry_mirrors": {"docker.io": ["https://m.example"]}},
        ),
        (case("no-proxy-address-wildcard"), ["write 198.51.100.0/24"], {NO_PROXY: "localhost,198.51.100.0/24"}),
        (case("no-proxy-network"), ["add 198.51.100.8"], {NO_PROXY: "198.51.100.0/24,198.51.100.8"}),
        (
            {**PROXY, NO_PROXY: "10.*.*.*,https://a.example/,*corp.example,*.b.example"},
            ["write 10.0.0.0/8", "write a.example", "write .corp.example"],
            {NO_PROXY: "*"},
        ),
        (
            {**PROXY, NO_PROXY: "*.example.com", "kubeops_repository_url": "https://repo.example.com"},
            ["add repo.example.com"],
            {NO_PROXY: ".example.com"},
        ),
        (
            {KUBELET: {"newField": {"a.b": "1"}}, "kubeops_version": "1.38.0"},
            ["is untested", "warning newField is passed on"],
            {KUBELET: {}, "kubeops_version": "1.37.0"},
        ),
        (case("stub-zone-underscore"), [], {}),
    ],
)
def test_findings(given: dict[str, Any], expected: list[str], fixed: dict[str, Any]) -> None:
    found = findings_of(given)
    assert len(found) == len(expected) and all(part in line for part, line in zip(expected, found)), found
    assert findings_of({**given, **fixed}) == []


@pytest.mark.parametrize(
    ("version", "name", "expected"),
    [
        ("1.37.0", "kubeproxydaemonset+merge.yaml", ""),
        ("1.38.0", "somethingnew.yaml", "is passed on"),
        ("1.38.0", "kubeproxyconfiguration.yaml", "is passed on"),
        ("1.37.0", "kubeproxydaemonset.yml", "rename it to kubeproxydaemonset.yaml"),
        ("1.36.3", "kubeproxydaemonset.yaml", "ignores this patch before 1.37"),
    ],
)
def test_patch_targets(version: str, name: str, expected: str, tmp_path: Any) -> None:
    around = Surroundings(AROUND.today, exists=AROUND.exists, names=lambda __: [name])
    found = "".join(findings_of({"kubeops_version": version, "kubeops_patches": "/patches"}, around))
    assert expected in found and bool(found) == bool(expected)
    (tmp_path / name).write_text("{}")
    assert len(patch_files([str(tmp_path / name)], "/d")) == name.endswith(".yaml")


@pytest.mark.parametrize(
    ("shared", "own", "kept", "expected"),
    [
        ({}, {"w1": {"kubeops_kube_proxy_config": {"mode": "ipvs"}}}, {}, ["w1"]),
        ({GATES: {"A": True}}, {"w1": {GATES: {"A": False}}}, {}, ["w1"]),
        ({}, {"lb1": {"kubeops_vip": "192.0.2.100"}}, {}, ["lb1"]),
        ({}, {"cp1": {API: {"v": 2}}}, {}, []),
        ({}, {"cp1": {API: {"v": 2}}, "w1": {API: {"v": "1"}}}, {"w1": {API: {"v": "1"}}}, []),
        ({}, {"w1": {"kubeops_kubeadm_extra": {"JoinConfiguration": {"dryRun": False}}}}, {}, []),
    ],
)
def test_a_cluster_wide_variable_on_another_host(shared: Any, own: Any, kept: Any, expected: list[str]) -> None:
    found = list(rules_no_effect.of_other_hosts(inventory(shared, **own), kept))
    assert [host for one in found for host in one.hosts] == expected
    assert all(one.level == "warning" for one in found)


@pytest.mark.parametrize(
    ("daemon_sets", "plugin", "refused"),
    [
        (["kube-flannel-ds", "kube-proxy"], "calico", True),
        (["weave-net"], "flannel", True),
        (["kube-flannel"], "flannel", False),
        (["kube-flannel-ds", "cilium"], "cilium", False),
        (["calico-node"], "none", False),
        (["kube-proxy"], "flannel", False),
    ],
)
def test_a_second_pod_network(daemon_sets: list[str], plugin: str, refused: bool) -> None:
    running = installed.networks({"metadata": {"name": name}} for name in daemon_sets)
    seen = Observed(inventory({"kubeops_cni": plugin}), AROUND, {}, live_networks=running)
    assert [one.level for one in rules_cni.second_network(seen, Thresholds())] == ["error"] * refused
    named = [rules_cni.MIGRATE in one.fix for one in rules_cni.second_network(seen, Thresholds())]
    assert named == [plugin == "calico"] * refused


@pytest.mark.parametrize(
    ("listed", "blocked"),
    [
        ((CASES / "ufw-deny-first.rules").read_text(), True),
        ("### tuple ### reject_log tcp 22,10000:11000 0.0.0.0/0 any 192.0.2.7 in_eth0", True),
        ("### tuple ### deny any any 0.0.0.0/0 any 0.0.0.0/0 in", True),
        ("### tuple ### deny any any 0.0.0.0/0 any 0.0.0.0/0 in_eth1", False),
        ("### tuple ### deny tcp 10250 0.0.0.0/0 any 0.0.0.0/0 out", False),
        ("### tuple ### deny udp 10250 0.0.0.0/0 any 0.0.0.0/0 in", False),
        ("### tuple ### deny any any 0.0.0.0/0 any 198.51.100.0/24 in", False),
        (
            "### tuple ### allow tcp 10250 0.0.0.0/0 any 192.0.2.0/24 in\n"
            "### tuple ### deny tcp 10250 0.0.0.0/0 any 0.0.0.0/0 in",
            False,
        ),
    ],
)
def test_a_deny_rule_of_ufw(listed: str, blocked: bool) -> None:
    seen = ufw_plan.Observed(*ufw_plan.parse_rules(listed), ordered=ufw_plan.parse_order(listed))
    plan = ufw_plan.make(Wanted(("192.0.2.0/24",), ("10250/tcp",), interface="eth0"), seen)
    assert ["blocks 10250/tcp" in warning for warning in plan.warnings] == [True] * blocked
