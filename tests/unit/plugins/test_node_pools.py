# SPDX-License-Identifier: GPL-3.0-or-later
"""Kubelet settings of groups and hosts: their rules, what needs a drain, and how they are adopted."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import dry_start, kubelet_drain, kubelet_managers
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.kubelet_settings import Settings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.adoption import Adopted
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.schema import NODE_KUBELET
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.adopt import node_kubelets
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan import decide
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory import (
    rules,
    rules_no_effect,
    rules_pools,
)

from tests.unit.plugins.test_settings_take_effect import AROUND, KUBELET, inventory

POLICY, RESERVED = {"cpuManagerPolicy": "static"}, {"kubeReserved": {"cpu": "500m"}}
STATIC, MEMORY = "cpuManagerPolicy: static\n", "memoryManagerPolicy: Static\n"
NUMA = {
    "memoryManagerPolicy": "Static",
    "kubeReserved": {"memory": "1Gi"},
    "reservedMemory": [{"numaNode": node, "limits": {"memory": "512Mi"}} for node in (0, 1)],
}
DISK_ONLY = {"evictionHard": {"nodefs.available": "1%"}}
STRICT = "cpuManagerPolicyOptions: {strict-cpu-reservation: 'true'}\n"
NONE = {kubelet_managers.CPU: '{"policyName":"none"}', kubelet_managers.MEMORY: '{"policyName":"None"}'}
IDLE = {kubelet_managers.CPU: '{"policyName":"static","defaultCpuSet":"0-3"}'}
PINNED = {kubelet_managers.CPU: '{"policyName":"static","entries":{"uid":{"app":"1"}}}'}
BLOCKS = {kubelet_managers.MEMORY: '{"policyName":"Static"}'}


@pytest.mark.parametrize(
    ("shared", "own", "expected"),
    [
        ({}, {"maxPods": 200, "systemReserved": {"cpu": "500m", "memory": "1Gi"}}, ""),
        ({}, {"maxPod": 50}, "write maxPods"),
        ({}, {"maxPods": "many"}, "a whole number"),
        ({}, {"maxPods": 300}, "253 pod addresses"),
        ({}, {"systemReserved": {"memory": "1GB"}}, "quantity"),
        ({}, {"healthzPort": 0}, "healthy kubelet"),
        ({}, {"featureGates": {"CPUManager": True}}, "was removed"),
        ({}, {"cgroupDriver": "cgroupfs"}, "kubeops_cgroup_driver sets it"),
        ({}, NUMA, "add up to 1124Mi"),
        ({KUBELET: {"systemReserved": {"memory": "1G"}}}, NUMA, "add up to 2178599424"),
        ({}, {**NUMA, "kubeReserved": {"memory": "924Mi"}}, ""),
        ({}, {**NUMA, "memoryManagerPolicy": "None"}, ""),
        ({KUBELET: DISK_ONLY}, NUMA, ""),
        ({KUBELET: DISK_ONLY}, {**NUMA, "mergeDefaultEvictionSettings": True}, "add up to 1124Mi"),
        ({KUBELET: {"evictionHard": {"memory.available": "5%"}}}, NUMA, ""),
        ({}, POLICY, "needs reserved CPU"),
        ({KUBELET: RESERVED}, POLICY, ""),
        ({"kubeops_kubeadm_extra": {"KubeletConfiguration": RESERVED}}, POLICY, ""),
        ({KUBELET: {**POLICY, **RESERVED}}, {"kubeReserved": {"cpu": None}}, "needs reserved CPU"),
        pytest.param({KUBELET: {"maxPods": 300}}, RESERVED, "", id="the cluster's finding is not repeated"),
    ],
)
def test_rules_judge_the_merged_settings(shared: Any, own: Any, expected: str) -> None:
    found = [*rules_pools.pools(inventory(shared, w1={NODE_KUBELET: own}), AROUND)]
    assert [(one.hosts, one.variable) for one in found] == ([(("w1",), NODE_KUBELET)] if expected else [])
    assert expected in str(found)


def test_settings_may_complete_each_other() -> None:
    assert "reserved CPU" not in str(rules.check(inventory({KUBELET: POLICY, NODE_KUBELET: RESERVED}), AROUND))
    alone = inventory({NODE_KUBELET: POLICY})
    assert [rules.left_to_the_cluster(alone, one) for one in rules_pools.pools(alone, AROUND)] == [True]


@pytest.mark.parametrize(
    ("own", "fix"),
    [
        ({"w1": {KUBELET: {"maxPods": 50}}}, NODE_KUBELET),
        ({"w1": {"kubeops_kubelet_config": {"maxPods": 50}}}, NODE_KUBELET),
        ({"w1": {"cni_manifest": "own.yml"}}, "set it once"),
        ({"w1": {"control_plane_scheduler_extra_volumes": [{"name": "a"}]}}, "set it once"),
        ({"w1": {"kubeops_cni": "flannel"}}, ""),
        ({"cp1": {"kubeops_kubelet_config": {"maxPods": 50}}}, ""),
    ],
)
def test_a_cluster_wide_variable_on_one_host(own: Any, fix: str) -> None:
    given = inventory({}, **own)
    found = [*rules_no_effect.of_other_hosts(given, {}), *rules_no_effect.of_roles(given)]
    assert [(one.hosts, fix in one.fix) for one in found] == ([(("w1",), True)] if fix else [])


@pytest.mark.parametrize(
    ("old", "new", "states", "reason"),
    [
        ("", "maxPods: 5\ncpuManagerPolicy: none", NONE, ""),
        ("", STATIC, NONE, "from none to static"),
        ("", STATIC, {}, ""),
        (STATIC, "", IDLE, "from static to none"),
        pytest.param(STATIC, "", NONE, "", id="the kubelet never started with it"),
        ("", "--cpu-manager-policy=static", NONE, "from none to static"),
        ("--cpu-manager-policy=static", STATIC, PINNED, ""),
        (STATIC, STATIC + STRICT, IDLE, "strict-cpu-reservation"),
        (STATIC + "kubeReserved: {cpu: 500m}", STATIC + "--kube-reserved=memory=1Gi,cpu=1", PINNED, ""),
        (STATIC + "kubeReserved: {cpu: 500m}", STATIC + "kubeReserved: {cpu: '1.1'}", PINNED, "reserved CPUs"),
        (STATIC + "reservedSystemCPUs: '0'", STATIC + "reservedSystemCPUs: '1'", IDLE, ""),
        (STATIC + STRICT + "--reserved-cpus=0", STATIC + STRICT + "--reserved-cpus=1", IDLE, "reserved CPUs"),
        ("", MEMORY, NONE, "from None to Static"),
        (MEMORY, MEMORY + "reservedMemory: [{numaNode: 0}]", BLOCKS, "reservedMemory"),
        ("", "reservedMemory: [{numaNode: 0}]", NONE, ""),
    ],
)
def test_what_needs_a_drain(old: str, new: str, states: dict[str, str], reason: str) -> None:
    before, after = (
        Settings(text, [dashes + flag]) for text, dashes, flag in (one.partition("--") for one in (old, new))
    )
    found = kubelet_managers.outdated(before, after, states)
    assert [reason in one for one in found.values()] == ([True] if reason else [])


@pytest.mark.parametrize("rule", [dry_start.RULE, kubelet_drain.RULE, "manual_settings", "rotation.unfinished"])
@pytest.mark.parametrize(("pending", "expected"), [(False, ["w1: no"]), (True, [])])
def test_the_plan_refuses_only_final_settings(rule: str, pending: bool, expected: list[str]) -> None:
    nodes = [
        decide.Node("cp1", "control_plane", parts={"settings": {"kubelet_config_changed": pending}}),
        decide.Node("w1", "worker", parts={"settings": {"rule": rule, "msg": "no"}, "other": {"rule": "other"}}),
    ]
    assert decide.refusals(nodes) == expected


def test_adoption_tells_settings_from_defaults() -> None:
    cluster = {"evictionHard": {"nodefs.available": "1%", "imagefs.available": "1%"}, "syncFrequency": "0s"}
    usual = {**cluster, "syncFrequency": "1m0s", "maxPods": 110, "resolvConf": "/etc/resolv.conf"}
    kubelets = {
        "cp1": {**usual, "maxPods": 60},
        "plain": {**usual, "providerID": "a", "resolvConf": "/run/systemd/resolve/resolv.conf"},
        "gpu": {**usual, "maxPods": 60, "evictionHard": {"nodefs.available": "1%"}, "cpuCFSQuota": False},
        "down": {},
        "old": usual,
        "login": {**usual, "staticPodURL": "https://me:dummy@pods.example"},
    }
    nodes = [{"name": name, "version": "1.33.4" if name == "old" else "1.34.3"} for name in kubelets]
    seen = {"node": "cp1", "nodes": nodes, "kubelets": kubelets, "own_kubelet_fields": ["maxPods"]}
    found = node_kubelets.added(Adopted({"all": {name: {} for name in kubelets}}, []), seen, cluster)
    assert {name: own[NODE_KUBELET] for name, own in found.groups["all"].items() if own} == {
        "cp1": {"maxPods": 60},
        "gpu": {"maxPods": 60, "evictionHard": {"imagefs.available": None}, "cpuCFSQuota": False},
    }
    assert all(name in found.settings[0].comment for name in ("down", "old", "login"))
