# SPDX-License-Identifier: GPL-3.0-or-later
"""Inventories and survey answers as users write them, from fixtures/variables, and more cases of the same kinds."""

from __future__ import annotations

import json
from datetime import date
from pathlib import Path
from typing import Any

import pytest
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import service_data
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import metadata
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import act, config, drift, output, plan, state
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.generate import Generated
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.identity import Identity
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import extra_vars, groups
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory, Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory import rules, rules_numbers
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import inventory_sources

from tools import paths

CASES = paths.ROOT / "tests/unit/fixtures/variables"
DIRECTORY = "etcd_backup_controller_directory"


def inventory(name: str) -> Inventory:
    """As Ansible reads it, with other tools' groups mapped."""
    manager = InventoryManager(loader=DataLoader(), sources=[str(CASES / name)])
    hosts = {host.name: {**manager.groups["all"].vars, **host.vars} for host in manager.get_hosts()}
    theirs = manager.get_groups_dict()
    new = groups.joining(theirs, groups.translation(theirs, {}), hosts)
    for one in new:
        hosts[one.host].update(one.variables)
    return Inventory(groups.joined(theirs, new), hosts)


def test_an_unquoted_null_or_boolean_is_refused_with_the_quoted_value() -> None:
    found = rules.check(inventory("label-and-taint-words.yml"), Surroundings(date(2026, 9, 1)))
    assert {finding.rule: finding.fix for finding in found} == {
        "variables.label": 'write node-role.kubernetes.io/worker: ""',
        "variables.taint": 'write {key: example.com/gpu, value: "true", effect: NoSchedule}',
    }


@pytest.mark.parametrize(("value", "text"), [(None, ""), (True, "true"), (False, "false"), (0, "0"), ("1.10", "1.10")])
def test_the_module_never_writes_pythons_words(value: Any, text: str) -> None:
    taints = [{"key": "a", "value": value, "effect": "NoSchedule"}]
    node = metadata.patch({"metadata": {}}, {"a": value}, taints)
    assert node["metadata"]["labels"] == {"a": text}
    assert node["spec"]["taints"][0].get("value", "") == text
    assert metadata.patch(node, {"a": value}, taints) == {}


def test_the_module_refuses_a_decimal_number() -> None:
    with pytest.raises(Refusal, match="quotes"):
        metadata.patch({"metadata": {}}, {"cuda": 12.10}, None)


@pytest.mark.parametrize("name", ["awx-blank-directory.json", "awx-blank-null.json"])
def test_blank_answers_of_a_file(name: str) -> None:
    answers = json.loads((CASES / name).read_text())
    assert extra_vars.blank_answers(answers, [f"@{CASES / name}"]) == [DIRECTORY]


@pytest.mark.parametrize(
    ("given", "options", "dropped"),
    [
        ({"kubeops_version": " \n", "node": None, "mine": ""}, ["@answers"], ["kubeops_version", "node"]),
        ({"etcd_backup_targets": [], "etcd_backup_prove": False, "upgrade_cluster_hops": 0}, ["@answers"], []),
        ({DIRECTORY: ""}, [f"{DIRECTORY}="], []),
        ({DIRECTORY: ""}, [json.dumps({DIRECTORY: ""})], []),
        ({DIRECTORY: "{{ '' }}", "awx_job_id": 7}, ["@answers"], []),
        ({"kubeops_http_proxy": ""}, ["@mine.yml"], []),
        ({"kubeops_http_proxy": "", "awx_job_id": 7}, ["@answers"], ["kubeops_http_proxy"]),
    ],
)
def test_what_counts_as_blank(given: dict[str, Any], options: list[str], dropped: list[str]) -> None:
    assert extra_vars.blank_answers(given, options) == dropped


def test_a_worker_in_the_group_etcd_gets_the_same_directory_as_the_other_members() -> None:
    given = inventory("worker-with-etcd.yml")
    assert {own["etcd_data_dir"] for own in given.variables.values()} == {groups.ETCD_BESIDE}
    assert rules.check(given, Surroundings(date(2026, 9, 1))) == []


@pytest.mark.parametrize("interrupted", [{}, {"unfinished": "join", "unfinished_role": "worker"}])
def test_a_worker_with_an_etcd_service_joins_without_a_reset(interrupted: dict[str, Any]) -> None:
    markers = state.Markers(etcd_data=True, etcd_service=True, **interrupted)
    observed = {**vars(state.classify(markers)), "markers": markers.as_dict()}
    planned = plan.plan_join(observed, "w1", state.WORKER, "fail", plan.Known(node=False, etcd_member=False))
    assert ([step.action for step in planned.steps], planned.refusals) == ([plan.JOIN], ())


def test_an_interrupted_init_never_continues_on_the_data_of_an_etcd_service() -> None:
    markers = state.Markers(etcd_data=True, etcd_service=True, unfinished="init", unfinished_role="control_plane")
    assert not state.goes_on(markers.as_dict())


@pytest.mark.parametrize(
    ("environment", "cgroup", "stays"),
    [
        ("ETCD_DATA_DIR={data}\n", "", True),
        ('ETCD_DATA_DIR="{data}/"\n', "", True),
        ("", "0::/system.slice/etcd.service\n", True),
        ("ETCD_DATA_DIR={data}-service\n", "0::/kubepods.slice/pod1\n", False),
        ("", "", False),
    ],
)
def test_a_reset_leaves_the_data_of_an_etcd_service(
    environment: str, cgroup: str, stays: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    data, process = tmp_path / "etcd", tmp_path / "proc" / "7"
    (data / "member" / "snap").mkdir(parents=True)
    (tmp_path / "etcd.env").write_text(environment.format(data=data))
    if cgroup:
        (process / "fd").mkdir(parents=True)
        (process / "comm").write_text("etcd\n")
        (process / "cgroup").write_text(cgroup)
        (process / "fd" / "9").symlink_to(data / "member" / "snap" / "db")
    monkeypatch.setattr(service_data, "ENVIRONMENTS", [str(tmp_path / "etcd.env")])
    monkeypatch.setattr(service_data, "PROCESSES", process.parent)
    monkeypatch.setattr(act.paths, "ETCD_DATA", str(data))
    monkeypatch.setattr(act.paths, "MANIFESTS", str(tmp_path))
    for owner, name in ((act.journal, "begin"), (act.journal, "end"), (act.command, "run"), (act, "stop_kubelet")):
        monkeypatch.setattr(owner, name, lambda *_given: [])
    act.reset(None, config.Node("w1", "192.0.2.21"), state.WORKER)
    assert (data / "member").is_dir() is stays


@pytest.mark.parametrize(("old", "new", "steps"), [("prod", "staging", 2), ('"17"', "prod", 2), ("prod", "prod", 0)])
def test_a_rename_is_the_first_step_of_the_plan(old: str, new: str, steps: int) -> None:
    wanted, live = (
        kind(config_maps={"kubeadm-config": {"ClusterConfiguration": f"clusterName: {name}\n"}})
        for kind, name in ((Generated, new), (drift.Live, old))
    )
    planned = drift.with_rename(
        drift.plan(wanted, live), wanted, live, lambda name: Identity(name, "https://api:6443", "AB:CD", nodes=("cp1",))
    )
    assert len(planned.steps) == steps
    for step in planned.steps[:1]:
        assert f"{step.action} {step.target}" == f"rename the cluster from {old.strip(chr(34))} to {new}"
        assert all(word in step.reason for word in ("https://api:6443", "AB:CD", "cp1", "kube-controller-manager"))


@pytest.mark.parametrize(
    ("message", "failed_request"),
    [
        ('Get "https://127.0.0.1:6443/api/v1/namespaces/kube-system": net/http: request canceled', True),
        ("client rate limiter Wait returned an error: context deadline exceeded", True),
        ("unable to create ConfigMap: etcdserver: request timed out", True),
        ("the server has received too many requests and has asked us to try again later", True),
        ('networking.podSubnet: Invalid value: "10.244.0.0": couldn\'t parse subnet', False),
        ('strict decoding error: unknown field "apiServer.timeoutForControlPlane"', False),
    ],
)
def test_a_failed_request_is_not_blamed_on_a_variable(message: str, failed_request: bool) -> None:
    assert output.is_failed_request(message) is failed_request


@pytest.mark.parametrize(
    ("line", "fix"),
    [
        ("kubeops_node_labels: {example.com/rack: 007, row: 7}", 'write example.com/rack: "007"'),
        ("kubeops_node_labels:\r\n  rack: 010  # octal\r\n", 'write rack: "010"'),
        ("kubeops_node_labels: {disk: 1_000}", 'write disk: "1_000"'),
        ("kubeops_node_labels: {vendor: 0x10de}", 'write vendor: "0x10de"'),
        ("kubeops_node_taints: [{key: reboot, value: 3:30, effect: NoSchedule}]", 'write value: "3-30"'),
        ("kubeops_node_labels: {rack: 7, zero: 0, quoted: '007', text: 089}  # rack: 007", ""),
    ],
)
def test_an_integer_that_yaml_changes_is_refused(line: str, fix: str, tmp_path: Path) -> None:
    file, loader = tmp_path / "host_vars/w1.yml", DataLoader()
    file.parent.mkdir()
    file.write_text(line)
    given = Inventory({"workers": ["w1"]}, {"w1": loader.load_from_file(str(file))})
    files = inventory_sources.files({"ansible_inventory_sources": [str(tmp_path)]})
    found = rules_numbers.check(given, (path.read_bytes().decode() for path in files))
    assert [one.fix for one in found] == ([fix] if fix else [])
