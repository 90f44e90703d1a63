# SPDX-License-Identifier: GPL-3.0-or-later
"""What makes roles run although nothing can be compared, or could be left out."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any, cast

import pytest
from ansible.plugins.action import ActionBase
from ansible_collections.kubeops.cluster.plugins.action import cluster_plan, node_compare, node_step
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import host
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

MISTYPED = {
    "inventory_hostname": "w1",
    "groups": {"workers": ["w1"]},
    "kubeops_pod_subnet": "",
    "kubeops_swap": "off",
    "node_prep_modules": [],
    "node_prep_modules_extra": [],
    "node_prep_sysctls": {},
    "node_prep_sysctls_extra": "vm.swappiness=1",
}
UNPINNED = {"kubeops_cni": "manifest", "cni_manifest": "https://example.com/cni.yaml", "cni_manifest_sha256": ""}


def run(monkeypatch: pytest.MonkeyPatch, module: Any, variables: dict[str, Any], **arguments: Any) -> dict[str, Any]:
    monkeypatch.setattr(ActionBase, "run", lambda *_: {})
    monkeypatch.setattr(host, "of_task", lambda *_: Host(variables))
    action = module.ActionModule.__new__(module.ActionModule)
    action._task = SimpleNamespace(args=arguments)
    return cast(dict[str, Any], action.run(None, {}))


def test_a_full_verification_is_asked_for() -> None:
    here = Host({"cluster_verify_depth": "full"})
    assert cluster_plan.ActionModule._cluster(cast(Any, None), here, {}) is None


def test_roles_name_a_variable_of_the_wrong_type(monkeypatch: pytest.MonkeyPatch) -> None:
    found = run(monkeypatch, node_compare, MISTYPED)
    assert found["not_compared"] == ["a variable does not have the type that its role expects"]


def test_a_step_that_cannot_be_decided_says_why(monkeypatch: pytest.MonkeyPatch) -> None:
    variables = {**UNPINNED, "kubeops_bundle": "", "kubeops_pod_subnet": ""}
    variables.update(groups={"control_plane": ["cp1"]}, ansible_play_hosts=["cp1"])
    found = run(monkeypatch, node_step, variables, function="create/network_rollout.py:apply_pod_network")
    assert found["failed"] and "is not pinned" in found["msg"]


def etcd_host(authority: str, has_data: bool = True) -> dict[str, Any]:
    parts = {"etcd_certificates": {"authority": authority}, "etcd_member": {"has_data": has_data}, "etcd_agreed": {}}
    return {"compared": {"parts": parts}}


def test_hosts_of_etcd_are_new_until_they_have_data() -> None:
    hostvars = {"e1": etcd_host("a"), "e2": etcd_host("", has_data=False)}
    here = Host({"groups": {"etcd": list(hostvars)}, "hostvars": hostvars, "ansible_play_hosts": list(hostvars)})
    found = [(node.role, node.state, [*(node.parts or ())]) for node in cluster_plan.nodes_of(here, "compared")]
    assert found == [("etcd", "", ["etcd_certificates", "etcd_member"]), ("etcd", "absent", [])]


def test_another_ca_of_etcd_on_one_host_concerns_all() -> None:
    """Nobody else sees by its own files that there is another one."""
    hostvars = {"e1": etcd_host("new"), "e2": etcd_host("old"), "w1": {"compared": {"parts": {}}}}
    groups = {"etcd": ["e1", "e2"], "workers": ["w1"]}
    here = Host({"groups": groups, "hostvars": hostvars, "ansible_play_hosts": list(hostvars)})
    unsure = {node.host: bool(node.unsure) for node in cluster_plan.nodes_of(here, "compared")}
    assert unsure == {"e1": True, "e2": True, "w1": False}


def test_wrong_options_for_the_cluster_do_not_fail_the_control_plane(monkeypatch: pytest.MonkeyPatch) -> None:
    def ask(_action: object, parts: list[dict[str, Any]], _variables: object) -> dict[str, Any]:
        return {"failed": True} if parts else {"parts": {}, "differs": []}

    monkeypatch.setattr(node_compare.ActionModule, "_ask", ask)
    monkeypatch.setattr(node_compare.cluster_parts, "asked_with", lambda _host: True)
    monkeypatch.setattr(node_compare.cluster_parts, "of", lambda _host: [{"name": "verification"}])
    found = run(monkeypatch, node_compare, {"inventory_hostname": "cp1", "groups": {}})
    assert found == {"parts": {}, "differs": [], "not_compared": []}


@pytest.mark.parametrize(("networks", "expected"), [(["cilium"], ["w1", "cluster"]), ([], ["w1"])])
def test_a_running_cilium_is_planned_while_a_node_joins(
    monkeypatch: pytest.MonkeyPatch, networks: list[str], expected: list[str]
) -> None:
    monkeypatch.setattr(cluster_plan.ActionModule, "validate_argument_spec", lambda *_: (None, {"compared": "parts"}))
    monkeypatch.setattr(cluster_plan.ActionModule, "_templar", None, raising=False)
    monkeypatch.setattr(cluster_plan, "ControlPlanes", lambda *_: None)
    monkeypatch.setattr(cluster_plan, "hosts_of_roles", lambda *_: {})
    monkeypatch.setattr(cluster_plan.cilium_rollout, "compared", lambda *_: {"cilium": {"changed": True}})
    monkeypatch.setattr(Host, "live", {"networks": networks})
    variables = {"kubeops_cni": "cilium", "groups": {"workers": ["w1"]}, "hostvars": {"w1": {}}}
    found = run(monkeypatch, cluster_plan, {**variables, "inventory_hostname": "w1", "ansible_play_hosts": ["w1"]})
    assert [change["host"] for change in found["changes"]] == expected
