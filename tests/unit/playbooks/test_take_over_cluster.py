# SPDX-License-Identifier: GPL-3.0-or-later
"""take_over_cluster with the real preflight and roles, on the simulated hosts of the benchmark scale."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests import awx_jobs
from tests import kubespray_cluster as theirs
from tests.benchmarks import scale
from tests.e2e.cluster import FULL_ONLY
from tests.unit.playbooks.test_adopt_cluster import encrypted
from tools import paths

RECORDED = (scale.RECORDED / "answers.json").read_text(encoding="utf-8")
STEPS = [{"action": "replace", "target": "etcd.service", "reason": "a test"}]
VARIABLES = {
    "ansible_connection": "answering",
    "ansible_python_interpreter": "/usr/bin/python3",
    "kubeops_version": "1.36.3",
    "kubeops_pod_subnet": "10.128.0.0/10",
    "kubeops_cni": "none",
    "kubeops_package_source": "repository",
    "preflight_time_offset": 1e12,
    **theirs.VARIABLES,
}


def answers(host: str) -> dict[str, Any]:
    role, address = "control_plane" if host in theirs.CONTROL_PLANES else "worker", theirs.MACHINES[host]
    text = RECORDED.replace("NAME", host).replace("ADDRESS", address).replace("ROLE", role)
    recorded = json.loads(text.replace("MAC", f"02:00:00:00:00:0{host[-1]}").replace("10.9.0.1:8443", "10.8.0.2:6443"))
    node = recorded["node_facts"]["ansible_facts"]["kubeops_node"]
    node["runtime"].update(managed=False, base_spec="/etc/containerd/cri-base.json")
    node["binaries"]["haproxy"] = {"path": "/usr/sbin/haproxy", "version": "2.6.12"}
    node["kubernetes"].update(server="https://localhost:6443")
    if role == "control_plane":
        node["kubernetes"]["made_with"] = {"etcd": "external", "endpoint": "10.8.0.2:6443"}
    return {
        "node_facts": recorded["node_facts"],
        "live_settings": recorded["live_settings"],
        "take_over": {"found": theirs.found(host), "plan": STEPS, "changed": True},
    }


def run(directory: Path, *options: str, **own: Any) -> tuple[int, str]:
    hosts = {
        name: {"ansible_host": at, "answers": {**answers(name), **own.get(name, {})}}
        for name, at in theirs.ADDRESSES.items()
    }
    groups = {"workers": {"hosts": {"w3": hosts.pop("w3")}}, "control_plane": {"hosts": hosts}}
    (directory / "hosts.yml").write_text(json.dumps({"all": {"children": groups}}), encoding="utf-8")
    return play(directory, *options)


def play(directory: Path, *options: str) -> tuple[int, str]:
    environment = {
        **os.environ,
        "ANSIBLE_COLLECTIONS_PATH": str(paths.COLLECTIONS),
        "ANSIBLE_CONNECTION_PLUGINS": str(scale.RECORDED / "connection"),
        "ANSIBLE_PIPELINING": "1",
    }
    program = Path(sys.executable).with_name("ansible-playbook")
    done = subprocess.run(
        [program, "-i", directory, "kubeops.cluster.take_over_cluster", *options],
        env=environment, capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL,
    )  # fmt: skip
    return done.returncode, done.stdout + done.stderr


@pytest.fixture
def variables(tmp_path: Path) -> Path:
    path = tmp_path / "group_vars/all.yml"
    path.parent.mkdir()
    path.write_text(yaml.safe_dump(VARIABLES), encoding="utf-8")
    return path


@FULL_ONLY
def test_a_dry_run_shows_the_plan_and_writes_nothing(tmp_path: Path, variables: Path) -> None:
    code, said = run(tmp_path, "--check", "--diff")
    assert code == 0, said
    assert "+kubeops_endpoint: 127.0.0.1:8443" in said and "replace etcd.service" in said
    assert "Restart the kubelet with" not in said and "Compare the node with the inventory" not in said
    assert yaml.safe_load(variables.read_text()) == VARIABLES


@FULL_ONLY
def test_a_resolver_is_edited_after_the_plan_and_before_any_kubelet(tmp_path: Path, variables: Path) -> None:
    facts = answers("w3")["node_facts"]
    facts["ansible_facts"]["kubeops_node"]["resolver"] = {"kubespray": False}
    step = {"action": "edit", "target": "the resolver of w3", "reason": "a test"}
    edits = [{"node": "w3", "address": "169.254.25.10", "instead": []}]
    planned = {"changed": True, "plan": [step], "edits": edits, "stays": ["nodelocaldns stays"]}
    own = {name: {"nodelocaldns": planned} for name in theirs.CONTROL_PLANES}
    code, said = run(tmp_path, **own, w3={"node_facts": facts, "nodelocaldns": {"failed": True, "msg": "read-only"}})
    assert code != 0 and "nodelocaldns stays" in said and "Restart the kubelet with" not in said, said
    assert said.index("Remove nodelocaldns from") < said.index("read-only")


@FULL_ONLY
def test_a_variable_from_a_vault_is_left_to_the_user(tmp_path: Path, variables: Path) -> None:
    (tmp_path / "group_vars/control_plane.yml").write_text('kubeops_kubelet_config: {providerID: "{{ vault_token }}"}')
    (tmp_path / "group_vars/workers.yml").write_text('kubeops_kubelet_config: {providerID: "{{ vault_token }}"}')
    (tmp_path / ".secrets").write_text(encrypted("vault_token: hush-hush"))
    (tmp_path / ".password").write_text("dummy")
    code, said = run(tmp_path, "-e", f"@{tmp_path}/.secrets", f"--vault-password-file={tmp_path}/.password", "-Dv")
    assert code != 0 and "kubeops_kubelet_config has values from Ansible Vault" in " ".join(said.split()), said
    assert "kubeops_endpoint: 127.0.0.1:8443" in said and "hush" not in said
    assert yaml.safe_load(variables.read_text()) == VARIABLES


@FULL_ONLY
def test_a_limit_is_refused_before_anything_is_written(tmp_path: Path, variables: Path) -> None:
    code, said = run(tmp_path, "--limit", "!w3")
    assert code != 0 and "the run leaves out w3" in " ".join(said.split())
    assert yaml.safe_load(variables.read_text()) == VARIABLES


@FULL_ONLY
def test_a_member_that_was_interrupted_comes_first_and_its_failure_stops_the_run(
    tmp_path: Path, variables: Path
) -> None:
    interrupted = answers("cp2")["take_over"]
    interrupted["found"]["etcd"]["interrupted"] = True
    code, said = run(tmp_path, cp2={"take_over": interrupted, "static_pods": {"failed": True, "msg": "no spare"}})
    assert code != 0
    assert re.findall(r"TASK \[Replace the etcd service.*?^(\w+): \[(\w+)", said, re.DOTALL | re.MULTILINE) == [
        ("fatal", "cp2")
    ], said
    assert "Point the API server" not in said and "Remove nginx-proxy" not in said
    assert yaml.safe_load(variables.read_text())["kubeops_external_etcd"] == {}


@FULL_ONLY
def test_one_signed_plan_covers_every_stage(
    tmp_path: Path, variables: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    approver = awx_jobs.Approver(tmp_path_factory.mktemp("approver"))
    plan = approver.directory / "plan.json"
    # The simulated nodes still report Kubespray's settings afterwards.
    ignored = json.dumps({"preflight_ignore": {"node.made_with": "simulated"}})
    enforced = ("-e", f"kubeops_approvers={approver.allowed_signers} kubeops_run_by=bob", "-e", ignored)
    code, said = run(tmp_path, *enforced)
    assert code != 0 and "a second person has signed" in " ".join(said.split()), said
    assert yaml.safe_load(variables.read_text()) == VARIABLES
    code, said = run(tmp_path, *enforced, "--check", "-e", f"kubeops_plan_file={plan}")
    assert code == 0 and "run create_cluster" in plan.read_text(), said
    approver.sign(plan)
    differs = {"node_compare": {"changed": False, "parts": {"kernel": {"changed": True, "plan": STEPS}}}}
    nodes = dict.fromkeys(theirs.ADDRESSES, differs)
    said = run(tmp_path, *enforced, "-e", f"kubeops_approved_plan={plan}", **nodes)[1]
    assert "TASK [kubeops.cluster.node_prep" in said.partition("cluster_plan : Report the plan")[2], said


@FULL_ONLY
def test_patches_reach_the_plan_and_the_inventory(tmp_path: Path, variables: Path) -> None:
    name, text = "kube-scheduler0+strategic.yaml", "metadata: {annotations: {team: a}}\n"
    own = {host: answers(host) for host in theirs.CONTROL_PLANES}
    for answered in own.values():
        answered["take_over"]["found"]["patches"] = {f"/etc/kubernetes/patches/{name}": text}
    code, said = run(tmp_path, "--check", "--diff", **own)
    assert code == 0 and f"+{text}" in said and not (tmp_path / ".kubeadm-patches").exists(), said
    own["cp0"]["static_pods"] = {"failed": True, "msg": "interrupted"}
    said = run(tmp_path, **own)[1]
    assert (tmp_path / ".kubeadm-patches" / name).read_text() == text, said
    assert yaml.safe_load(variables.read_text())["kubeops_patches"] == "{{ inventory_dir }}/.kubeadm-patches"
    code, said = run(tmp_path, "--check", **own)
    assert code == 0 and "kubeadm-patches" not in said, said
