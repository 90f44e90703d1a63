# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules that depend on more than one fact of a node, and on what the inventory wants."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import date
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.finding import Finding
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory, Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight import rules_node
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight.model import Observed, Thresholds


def findings(facts: Mapping[str, Any], **variables: Any) -> set[tuple[str, str]]:
    """(rule, level) of all that is found about one control plane."""
    return {(finding.rule, finding.level) for finding in found_about(facts, **variables)}


def found_about(facts: Mapping[str, Any], **variables: Any) -> list[Finding]:
    inventory = Inventory({"control_plane": ["cp1"]}, {"cp1": {"kubeops_version": "1.36.3", **variables}})
    observed = Observed(inventory=inventory, around=Surroundings(date(2026, 9, 1)), facts={"cp1": facts})
    return [finding for rule in rules_node.RULES for finding in rule(observed, Thresholds())]


@pytest.mark.parametrize(
    ("version", "kernel", "mode", "expected"),
    [
        ("1.33.9", "4.18.0-553.el8", "", {("node.kernel", "error")}),
        ("1.34.9", "4.18.0-553.el8", "", {("node.kernel", "warning")}),
        ("1.36.3", "5.3.18-suse", "iptables", {("node.kernel", "warning")}),
        ("1.36.3", "5.14.0-503.el9", "nftables", set()),
        ("1.36.3", "5.10.0-35-amd64", "", set()),
        ("1.36.3", "5.10.0-35-amd64", "nftables", {("node.nftables", "error")}),
        ("1.36.3", "", "nftables", set()),
    ],
)
def test_kernels(version: str, kernel: str, mode: str, expected: set[tuple[str, str]]) -> None:
    """An older one is refused where Kubernetes itself ends on it, and nowhere else."""
    config = {"mode": mode} if mode else {}
    assert findings({"kernel": kernel}, kubeops_version=version, kubeops_kube_proxy_config=config) == expected


@pytest.mark.parametrize(
    ("markers", "confirm", "level"),
    [
        ({"unfinished": "join"}, "", "warning"),
        ({"kubelet_conf": True}, "", "error"),
        ({"kubelet_conf": True}, "other", "error"),
        ({"kubelet_conf": True}, "kubernetes", "warning"),
        ({"kubelet_conf": True, "serves": True}, "", "warning"),
    ],
    ids=["never a member", "a member", "another name", "confirmed", "it works"],
)
def test_emptying_a_former_member_has_to_be_confirmed(markers: dict[str, Any], confirm: str, level: str) -> None:
    facts = {"kubernetes": {"state": "partial", "markers": markers}}
    assert findings(facts, kubeops_on_partial="reset", kubeops_confirm=confirm) == {("node.partial", level)}


def test_a_former_member_says_of_which_cluster_it_was() -> None:
    """Every cluster is called kubernetes by default, so its name alone confirms little."""
    markers = {"kubelet_conf": True}
    kubernetes = {"state": "partial", "markers": markers, "server": "https://10.0.0.1:6443", "cluster_ca": "3f" * 32}
    (finding,) = found_about({"kubernetes": kubernetes}, kubeops_on_partial="reset", kubeops_cluster_name="shop")
    assert "https://10.0.0.1:6443 and has the CA 3f3f3f3f3f3f" in finding.message
    assert finding.fix.endswith("-e kubeops_confirm=shop")


def test_two_manifests_of_one_pod() -> None:
    several = [{"pod": "etcd", "runs": "etcd.yaml.backup", "others": ["etcd.yaml"]}]
    assert findings({"kubernetes": {"state": "absent", "duplicate_manifests": several}}) == {
        ("node.duplicate_manifests", "error")
    }


@pytest.mark.parametrize(
    ("variables", "refused"),
    [
        ({}, False),
        ({"kubeops_cgroup_driver": "cgroupfs"}, False),
        ({"kubeops_cgroup_driver": "systemd"}, True),
        ({"kubeops_kubelet_config": {"cgroupDriver": "systemd"}}, True),
    ],
    ids=["the default changes nothing", "as it is", "another", "another by overlay"],
)
def test_the_cgroup_driver_of_a_live_cluster(variables: dict[str, Any], refused: bool) -> None:
    facts = {"kubernetes": {"state": "complete", "made_with": {"cgroup_driver": "cgroupfs"}}}
    assert findings(facts, **variables) == ({("node.made_with", "error")} if refused else set())


@pytest.mark.parametrize(
    ("system", "variables", "binaries", "found"),
    [
        ("rocky", {}, {}, True),
        ("rocky", {}, {"dockerd": {}, "cri-dockerd": {}}, False),
        ("rocky", {"container_runtime_repository": {"url": "https://mirror"}}, {}, False),
        ("rocky", {"container_runtime_source": "preinstalled"}, {}, False),
        ("rocky", {"kubeops_container_runtime": "crio"}, {}, False),
        ("debian", {}, {}, False),
    ],
    ids=["nowhere", "installed", "own repository", "not our business", "another runtime", "apt"],
)
def test_docker_needs_a_repository_on_systems_with_dnf(
    system: str, variables: dict[str, Any], binaries: dict[str, Any], found: bool
) -> None:
    facts = {"os": {"id": system}, "binaries": binaries}
    given = {"kubeops_container_runtime": "docker", **variables}
    assert findings(facts, **given) == ({("node.runtime_packages", "warning")} if found else set())


@pytest.mark.parametrize(
    ("system", "missing", "variables", "command"),
    [
        ("rocky", ["br_netfilter", "ip_vs"], {}, ""),
        ("rocky", ["br_netfilter"], {"kubeops_package_source": "bundle"}, "dnf install kernel-modules-extra-6.12.0-55"),
        ("ubuntu", ["vxlan"], {}, "apt-get install linux-modules-extra-6.12.0-55"),
        ("ubuntu", ["vxlan", "ip_vs"], {"kubeops_cni": "bridge"}, ""),
        ("rocky", ["br_netfilter"], {"node_prep_modules": ["overlay"]}, ""),
    ],
)
def test_missing_kernel_modules(system: str, missing: list[str], variables: dict[str, Any], command: str) -> None:
    found = found_about({"kernel": "6.12.0-55", "os": {"id": system}, "missing_kernel_modules": missing}, **variables)
    assert [(finding.rule, finding.level) for finding in found] == (
        [("node.kernel_modules", "error")] if command else []
    )
    assert all(command in finding.fix for finding in found)


def test_a_disabled_memory_cgroup_is_refused_with_the_boot_option() -> None:
    (finding,) = found_about({"cgroup": {"version": 2, "controllers": ["cpuset", "cpu", "io", "pids"]}})
    assert (finding.rule, finding.level) == ("node.cgroup_controllers", "error")
    assert "`cgroup_enable=memory`" in finding.fix


@pytest.mark.parametrize(
    ("has", "wanted", "state", "fix"),
    [
        (1, 2, "complete", "run migrate_cluster"),
        (1, "2", "absent", "add systemd.unified_cgroup_hierarchy=1"),
        (2, 1, "complete", "set kubeops_cgroup_version to 2"),
        (2, 2, "complete", ""),
        (2, None, "complete", ""),
    ],
)
def test_the_wanted_cgroup_version(has: int, wanted: Any, state: str, fix: str) -> None:
    found = found_about({"cgroup": {"version": has}, "kubernetes": {"state": state}}, kubeops_cgroup_version=wanted)
    assert [(one.rule, one.fix[: len(fix)]) for one in found] == ([("node.cgroup_version", fix)] if fix else [])


def test_modules_that_no_repository_has_are_refused() -> None:
    old = {"kernel": "6.12.0-55", "os": {"id": "rocky"}, "missing_kernel_modules": ["br_netfilter"]}
    (finding,) = found_about({**old, "kernel_modules_offered": False})
    assert (finding.rule, finding.level) == ("node.kernel_modules", "error") and "reboot" in finding.fix
    assert not found_about({**old, "kernel_modules_offered": True})
