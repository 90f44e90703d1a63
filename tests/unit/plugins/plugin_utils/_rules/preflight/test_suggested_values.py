# SPDX-License-Identifier: GPL-3.0-or-later
"""The value that the fix of a node rule suggests, typed into the inventory as printed, is accepted."""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core.finding import ERROR, WARNING, Finding, merge
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory import rules as inventory_rules
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight import rules
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight.model import Observed

from .test_rules import LIMITS, complete, play, set_on

Data = dict[str, Any]
Fault = Callable[[Data], None]


def no_fault(given: Data) -> None:
    """The variables are wrong, not the nodes."""


def created_with(**settings: str) -> Fault:
    def change(given: Data) -> None:
        complete(given)
        given["facts"]["cp1"]["kubernetes"]["made_with"] = settings

    return change


def in_network(prefix: int) -> Fault:
    return lambda given: given["facts"]["w1"]["addresses"][0].update(prefix=prefix)


def former_member(given: Data) -> None:
    given["facts"]["w1"]["kubernetes"].update(state="partial", markers={"kubelet_conf": True, "etcd_data": True})


def networking(**settings: str) -> Data:
    return {"kubeops_kubeadm_extra": {"ClusterConfiguration": {"networking": settings}}}


CASES: list[tuple[str, Data, Fault]] = [
    ("version.too_old", {"kubeops_version": "1.32.3"}, no_fault),
    ("node.swap", {}, set_on("w1", "swap", {"active": ["/dev/sda2"]})),
    ("node.cgroup", {}, set_on("w1", "cgroup", {"version": 1})),
    ("node.cgroup_version", {"kubeops_cgroup_version": 1}, no_fault),
    ("node.nftables", {"kubeops_kube_proxy_config": {"mode": "nftables"}}, set_on("w1", "kernel", "5.10.0")),
    ("node.preinstalled", {"kubeops_package_source": "preinstalled"}, no_fault),
    ("node.runtime_packages", {"kubeops_container_runtime": "docker"}, set_on("w1", "os.id", "rocky")),
    ("node.network_overlap", {"kubeops_pod_subnet": "192.1.0.0/16"}, in_network(8)),
    ("node.network_overlap", {"kubeops_service_subnet": "192.1.0.0/16"}, in_network(8)),
    ("node.partial", {}, former_member),
    ("node.partial", {"kubeops_on_partial": "reset"}, former_member),
    ("node.version", {}, lambda given: complete(given, version="1.35.6")),
    ("node.made_with", {}, created_with(pod_subnet="10.32.0.0/16")),
    ("node.made_with", {}, created_with(service_subnet="10.32.0.0/16", dns_domain="k8s.example")),
    ("node.made_with", {}, created_with(encryption="/etc/kubernetes/encryption.yaml")),
    ("node.made_with", {}, created_with(endpoint="192.0.2.100:9443")),
    ("node.made_with", {"kubeops_cgroup_driver": "systemd"}, created_with(cgroup_driver="cgroupfs")),
    ("node.made_with", networking(dnsDomain="new.example"), created_with(dns_domain="k8s.example")),
    ("node.made_with", networking(podSubnet="10.33.0.0/16"), created_with(pod_subnet="10.32.0.0/16")),
    (
        "node.made_with",
        {"kubeops_controller_manager_extra_args": {"cluster-cidr": "10.33.0.0/16"}},
        created_with(pod_subnet="10.32.0.0/16"),
    ),
    ("node.made_with", {"kubeops_kubelet_config": {"cgroupDriver": "systemd"}}, created_with(cgroup_driver="cgroupfs")),
]
# Their fix is an action, or a value that only the user knows. That of node.clock takes effect after preflight.
WITHOUT_VALUE = """
    hosts.unreachable nodes.* network.* vip.in_use windows.* node.address node.architecture node.busy node.clock
    node.cgroup_controllers node.containerd node.disk node.disk_pressure node.duplicate_manifests node.kernel
    node.kernel_modules node.os node.other_cluster node.port_taken node.role node.root node.vip_network
    node.runtime_binary node.nvidia_* node.gpu_operator
    node.kubelet_* node.shadowed node.containerd_drop_ins node.proxy node.python node.crictl etcd.version
"""
# These remain as a warning about what the run does.
STILL_WARN = ("node.cgroup", "node.partial")
REMOVALS = r"`?(?P<key>[\w-]+)(?:: \w+`)? from (?P<name>kubeops_\w+)"
FORMS = (
    r"-e (?P<name>\w+)=(?P<value>\S+)$",
    r"(?:with|set) (?P<name>\w+)=(?P<value>\w+)",
    r"write (?P<name>\w+): (?P<value>\S+)$",
    r"set (?P<value>\w+: \w+) in (?P<name>\w+)$",
    r"set (?P<name>\w+) (?:back )?to (?P<value>[^\s;]*[^\s;,])",
)


def findings(variables: Data, fault: Fault) -> list[Finding]:
    """Of all of preflight, since a suggestion must also pass the rules about the inventory."""
    given = play(**variables)
    fault(given)
    return merge([*inventory_rules.check(given["inventory"], given["around"]), *rules.check(Observed(**given), LIMITS)])


def without(value: Any, key: str) -> Any:
    return (
        {name: without(inner, key) for name, inner in value.items() if name != key}
        if isinstance(value, dict)
        else value
    )


def typed(variables: Data, fix: str) -> Data:
    """The variables after a user has followed the fix."""
    removed = {name: without(variables[name], key) for key, name in re.findall(REMOVALS, fix)}
    match = next(filter(None, (re.search(form, fix) for form in FORMS)), None)
    assert match or removed, fix
    return {**variables, **removed, **({match["name"]: yaml.safe_load(match["value"])} if match else {})}


@pytest.mark.parametrize(("rule", "variables", "fault"), CASES)
def test_no_error_is_left(rule: str, variables: Data, fault: Fault) -> None:
    found = [finding for finding in findings(variables, fault) if finding.rule == rule]
    assert found
    for finding in found:
        variables = typed(variables, finding.fix)
    left = [finding for finding in findings(variables, fault) if finding.level == ERROR or finding.rule == rule]
    assert [(one.rule, one.level) for one in left] == [(rule, WARNING)] * (rule in STILL_WARN)


def test_no_version_is_suggested_that_other_nodes_would_refuse() -> None:
    def half_upgraded(given: Data) -> None:
        complete(given)
        given["facts"]["w1"]["binaries"] = {"kubelet": {"version": "1.35.6"}}

    (finding,) = findings({}, half_upgraded)
    assert (finding.rule, finding.hosts) == ("node.version", ("w1",))
    assert "upgrade_cluster" in finding.fix and "1.35.6" not in finding.fix


def test_every_rule_has_a_case_or_suggests_no_value() -> None:
    sources = "".join(path.read_text() for path in Path(rules.__file__).parent.glob("rules_*.py"))
    names = set(re.findall(r'"((?:nodes?|hosts|network|vip|windows)\.[a-z_]+)"', sources)) - {case[0] for case in CASES}
    assert [name for name in sorted(names) if not any(map(Path(name).match, WITHOUT_VALUE.split()))] == []
