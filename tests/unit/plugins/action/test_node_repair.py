# SPDX-License-Identifier: GPL-3.0-or-later
"""The calls of a comparison. Each costs about a second, and another module costs more."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible.playbook.task import Task
from ansible_collections.kubeops.cluster.plugins.action import live_settings, node_repair
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import host, observed
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.control_plane import ControlPlanes

from tests.unit.plugins.action.test_live_settings import ANSWER, variables

REFERENCE = {"name": "cp2", "documents": [], "manifests": {}}
VARIABLES = {**variables({"cp1": {}, "cp2": {}}), "inventory_hostname": "cp1"}


class Nodes:
    """Records each call as its host, what it reads, and its content."""

    def __init__(self) -> None:
        self.calls: list[tuple[str, str, Any]] = []
        self.down: list[str] = []
        self.live = ANSWER

    def call(self, name: str, module: str, options: dict[str, Any]) -> dict[str, Any]:
        assert module in (node_repair.READER, live_settings.MODULE)
        self.calls.append((name, options.get("read", ""), options.get("content")))
        if name in self.down:
            return {"failed": True, "rule": "unreachable", "msg": "unreachable"}
        return {"live": self.live, "content": REFERENCE, "facts": {"arch": "amd64"}}

    def run(self, kind: Any, given: dict[str, Any], no_log: bool = False, **options: Any) -> dict[str, Any]:
        task = Task()
        task.args, task.no_log = options, no_log
        connection = SimpleNamespace(_shell=SimpleNamespace(tmpdir="unused"))
        action = kind.ActionModule(task, connection, None, None, None, None)
        action._templar = SimpleNamespace(template=lambda value: value)
        action._execute_module = lambda module, arguments, task_vars: self.call("cp1", module, arguments)
        return action.run(task_vars={**VARIABLES, **given})


@pytest.fixture
def nodes(monkeypatch: pytest.MonkeyPatch) -> Nodes:
    found = Nodes()
    monkeypatch.setattr(ControlPlanes, "run_on", lambda _self, *given, **_: found.call(*given))
    return found


@pytest.mark.parametrize("down", [[], ["cp1"], ["cp1", "cp2"]])
def test_the_settings_are_those_of_live_settings(nodes: Nodes, down: list[str]) -> None:
    nodes.down = down
    own, theirs = nodes.run(node_repair, {}, stage="settings", peer="cp1"), nodes.run(live_settings, {})
    assert {**own, "observed_at": 0} == {**theirs, "observed_at": 0}


@pytest.mark.parametrize("text", ['token: s3cret\n}{: ["', "s3cret", "- s3cret", "token: s3cret\nday: 2027-13-45"])
@pytest.mark.parametrize(
    ("document", "config_map"),
    [("cluster", "kubeadm-config"), ("kubelet", "kubelet-config"), ("kube_proxy", "kube-proxy")],
)
def test_only_a_repair_continues_without_an_unreadable_document(
    nodes: Nodes, document: str, config_map: str, text: str
) -> None:
    nodes.live = {**ANSWER, document: ""}
    without = nodes.run(node_repair, {}, stage="settings", peer="cp1")
    nodes.live = {**ANSWER, document: text}
    own, theirs = nodes.run(node_repair, {}, stage="settings", peer="cp1"), nodes.run(live_settings, {})
    assert {**own, "observed_at": 0} == {**without, "observed_at": 0}
    assert theirs["failed"] and f"ConfigMap {config_map} " in theirs["msg"] and "s3cret" not in str(theirs)


def test_a_repair_does_not_drop_settings_that_may_work(nodes: Nodes) -> None:
    nodes.live = {**ANSWER, "kubelet": "apiVersion: v1\nkind: KubeletConfiguration\n---\nmaxPods: 50\n"}
    with pytest.raises(KubeopsError, match="kubelet-config"):
        nodes.run(node_repair, {}, stage="settings", peer="cp1")


@pytest.mark.parametrize("given", [{}, {live_settings.MANUAL: "keep"}])
def test_manual_settings_are_read_only_if_they_may_be_kept(nodes: Nodes, given: dict[str, Any]) -> None:
    nodes.run(node_repair, given, stage="settings", peer="cp1")
    assert nodes.calls == [("cp1", "live", {"manual": bool(given)})]


def test_a_comparison_needs_one_call_to_the_peer_and_one_to_the_node(nodes: Nodes) -> None:
    live = nodes.run(node_repair, {}, no_log=True, stage="settings", peer="cp2")
    nodes.run(node_repair, {observed.LIVE: live}, stage="compare", components=["kube-scheduler"], peer="cp2")
    assert [call[:2] for call in nodes.calls] == [("cp2", "live"), ("cp1", "differences")]
    assert nodes.calls[-1][2]["peer"] == REFERENCE


@pytest.mark.parametrize(("no_log", "down"), [(False, []), (True, ["cp2"])])
def test_only_the_peers_reference_is_kept_and_never_logged(nodes: Nodes, no_log: bool, down: list[str]) -> None:
    nodes.down = down
    live = nodes.run(node_repair, {}, no_log=no_log, stage="settings", peer="cp2")
    assert "reference" not in live
    nodes.down = []
    nodes.run(node_repair, {observed.LIVE: live}, stage="compare", components=["etcd"], peer="cp2")
    assert [call[:2] for call in nodes.calls[-2:]] == [("cp2", "reference"), ("cp1", "differences")]


@pytest.mark.parametrize(("component", "more"), [("haproxy", {}), ("container runtime", {"arch": "amd64"})])
def test_facts_come_from_the_evidence(
    nodes: Nodes, monkeypatch: pytest.MonkeyPatch, component: str, more: dict[str, str]
) -> None:
    monkeypatch.setattr(node_repair.repair, "parts", lambda here, _components: here.node)
    nodes.run(node_repair, {}, stage="compare", components=[component], facts={"container": "lxc"}, peer="cp2")
    assert len(nodes.calls) == 1 + bool(more)
    assert nodes.calls[-1][2]["parts"] == observed.stamped({"container": "lxc", **more})


def test_a_role_default_that_needs_the_unknown_version_is_not_evaluated() -> None:
    action: Any = SimpleNamespace(_templar=SimpleNamespace(template=pytest.fail))
    here = host.of_task(action, {"kubernetes_packages_version": "{{ kubeops_version }}"})
    assert node_repair.repair.settings(here) == {}
