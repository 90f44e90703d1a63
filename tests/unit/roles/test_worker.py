# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of the role's tasks, after Ansible has templated them."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import Rehearsal, play, role

GROUPS = {"control_plane": ["cp1"], "workers": ["w1"]}
PATCH = '{"kind": "KubeletConfiguration", "providerID": "{{ 6 * 7 }}"}'
VARIABLES = """
kubeops_patches: patches
worker_kubelet_extra_args:
  text: !unsafe "{{{{ 6 * 7 }}}}"
  template: "{{{{ 6 * 7 }}}}x"
  number: 7
  date: 2030-01-02
  nothing:
  encrypted: {encrypted}
"""


def rehearsal(directory: Path, state: str) -> Rehearsal:
    node = {"run": "THIS RUN", "kubernetes": {"state": state}}
    answers = {
        "node_facts": {"ansible_facts": {"kubeops_node": node}},
        "kubeadm_reconfigure cp1": {"kubelet_config_changed": True},
    }
    return Rehearsal(directory, GROUPS, answers=answers, roles=["worker"], decisions=())


def encrypted(text: str, password_file: Path) -> str:
    program = str(Path(sys.executable).with_name("ansible-vault"))
    argv = [program, "encrypt_string", f"--vault-password-file={password_file}", text]
    return subprocess.run(argv, capture_output=True, text=True, check=True).stdout


@pytest.mark.oldest_core
def test_values_reach_the_module_unchanged(tmp_path: Path) -> None:
    (tmp_path / "files/patches").mkdir(parents=True)
    (tmp_path / "files/patches/kubeletconfiguration.json").write_text(PATCH)
    (tmp_path / "password").write_text("password")
    (tmp_path / "more.yml").write_text(VARIABLES.format(encrypted=encrypted("a secret", tmp_path / "password")))
    scene = rehearsal(tmp_path, "absent")
    options = ("--extra-vars=@more.yml", "--vault-password-file=password")
    done = scene.run_plays([play("workers", role("worker"))], *options)
    assert done.returncode == 0, done.stdout + done.stderr
    asked = {call.module: call.asked for call in scene.calls}
    assert asked["kubeadm_join"]["node"]["kubelet_extra_args"] == {
        "text": "{{ 6 * 7 }}",
        "template": "42x",
        "number": 7,
        "date": "2030-01-02",
        "nothing": None,
        "encrypted": "a secret",
    }
    assert [file["content"] for file in asked["managed_files"]["files"]] == [PATCH]


def test_results_of_other_hosts_reach_the_function(tmp_path: Path) -> None:
    scene = rehearsal(tmp_path, "complete")
    reconfigure = {"kubeops.cluster.kubeadm_reconfigure": {}, "register": "__control_plane_settings"}
    done = scene.run_plays([play("control_plane", reconfigure), play("workers", role("worker"))])
    assert done.returncode == 0, done.stdout + done.stderr
    asked = {call.module: call.asked for call in scene.calls if call.host == "w1"}
    assert asked["kubeadm_reconfigure"]["kubelet_config_pending"] is True
    assert "managed_files" not in asked


@pytest.mark.parametrize("blocked", [pytest.param(False, marks=FULL_ONLY), True])
def test_workers_are_drained_one_at_a_time_until_one_fails(tmp_path: Path, blocked: bool) -> None:
    scene = rehearsal(tmp_path, "complete")
    scene.groups = {**GROUPS, "workers": ["w1", "w2", "w3"]}
    due = {f"kubeadm_reconfigure {host}": {"needs_drain": True, "needs_uncordon": True} for host in ("w1", "w3")}
    scene.answers = {**scene.answers, **due, "node_drain": {"failed": blocked}}
    done = scene.run_plays([play("workers", role("worker"))], kubeops_kubelet_drain="true")
    assert bool(done.returncode) == blocked, done.stdout + done.stderr
    calls = [call for call in scene.calls if call.module == "node_drain" or call.asked.get("drain") == "done"]
    turns = [["w1"], ["w3"]] if blocked else [["w1"] * 3 + ["w3"] * 3, ["w3"] * 3 + ["w1"] * 3]
    assert [call.host for call in calls] in turns


@pytest.mark.oldest_core
def test_an_error_of_the_function_fails_the_task_with_its_fix(tmp_path: Path) -> None:
    done = rehearsal(tmp_path, "complete").run_plays([play("workers", role("worker"))], kubeops_hardening="hard")
    assert done.returncode != 0
    assert "is not a known hardening profile" in done.stdout
    assert "Fix: use one of" in done.stdout
