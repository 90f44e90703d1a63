# SPDX-License-Identifier: GPL-3.0-or-later
"""What a failed run prints with Ansible's default output."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output import failure, last_screen

from tests.benchmarks import scale
from tests.e2e.cluster import FULL_ONLY
from tools import paths

pytestmark = pytest.mark.oldest_core
BANNER = "WHY THE RUN FAILED"


def output(directory: Path, tasks: list[dict[str, Any]], **variables: Any) -> str:
    """Of a failing play, with the collection's callbacks and without its ansible.cfg."""
    (directory / "callback_plugins").symlink_to(paths.ROOT / "playbooks/callback_plugins")
    (directory / "play.json").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": tasks}]))
    hosts = {"hosts": {"cp1": None, "cp2": None}}
    (directory / "hosts.json").write_text(json.dumps({"control_plane": {**hosts, "vars": variables}}))
    return failed(directory, "-c", "local", "play.json")


def failed(directory: Path, *arguments: str) -> str:
    (directory / "ansible.cfg").touch()
    environment = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
    environment["ANSIBLE_COLLECTIONS_PATH"] = str(paths.ROOT / ".build/collections")
    environment.update(ANSIBLE_CONNECTION_PLUGINS=str(scale.RECORDED / "connection"), ANSIBLE_PIPELINING="1")
    argv = [str(Path(sys.executable).with_name("ansible-playbook")), "-i", "hosts.json", *arguments]
    done = subprocess.run(
        argv, cwd=directory, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False
    )
    assert done.returncode == 2, done.stdout
    return done.stdout


def test_a_refused_plan_is_printed_once_and_keeps_its_result(tmp_path: Path) -> None:
    """The real role from its plan on. It finds no cluster."""
    text = (paths.ROOT / "roles/plan_upgrade/tasks/main.yml").read_text()
    text = text[text.index("- name: Plan the upgrade") :]
    role = tmp_path / "roles/part"
    (role / "tasks").mkdir(parents=True)
    (role / "tasks/main.yml").write_text(text)
    for name in ("defaults", "vars", "tasks/refuse.yml"):
        (role / name).symlink_to(paths.ROOT / "roles/plan_upgrade" / name)
    save = {"copy": {"content": "{{ plan_upgrade_result | to_json }}", "dest": str(tmp_path / "result")}}
    printed = output(
        tmp_path,
        [{"block": [{"include_role": {"name": "part"}}], "always": [{**save, "run_once": True}]}],
        kubeops_version="1.36.3",
        ansible_python_interpreter=sys.executable,
        __plan_upgrade_seen={"msg": "no control plane responds"},
    )
    result = json.loads((tmp_path / "result").read_text())
    (error, *__) = (one for one in result["verdicts"] if one["status"] == "error")
    assert (result["failed"], result["msg"], result["rule"]) == (True, result["table"], error["rule"])
    assert printed.count(result["table"].splitlines()[-1]) == 1 and '"verdicts"' not in printed
    ending = "\n".join(printed.splitlines()[-24:])
    assert all(error["findings"][0][key] in ending for key in ("message", "fix"))


@pytest.mark.parametrize("hosts", [5, pytest.param(50, marks=FULL_ONLY)])
@pytest.mark.parametrize(
    ("playbook", "variables", "cause", "fix", "in_result"),
    [
        ("patch_nodes", {"upgrade_cluster_drain_timeout": "soon"}, "convert to int", "roles/upgrade_cluster/README", 2),
        ("restore_etcd", {}, "it needs a confirmation", "-e kubeops_confirm=kubernetes", 1),
        ("migrate_cluster", {"upgrade_cluster_hooks": {"before": "/hook.yml"}}, "not a known hook", "Use absolute", 1),
    ],
    ids=["invalid option, in msg and findings", "no confirmation", "unknown hook"],
)
def test_only_one_host_reports_a_refusal(
    tmp_path: Path, playbook: str, variables: dict[str, Any], cause: str, fix: str, in_result: int, hosts: int
) -> None:
    inventory = scale.inventory(hosts, new=False)
    inventory["all"]["vars"].update(variables)
    inventory["all"]["vars"]["answers"]["cluster_identity"] = {"text": "the cluster kubernetes"}
    (tmp_path / "hosts.json").write_text(json.dumps(inventory))
    printed = failed(tmp_path, f"kubeops.cluster.{playbook}").splitlines()
    (result,) = (line for line in printed if line.startswith("fatal:"))
    assert result.count(fix) == in_result and "argument_spec_data" not in result
    ending = "\n".join(printed[-24:])
    assert cause in ending and fix in ending


def test_ansibles_own_validation_is_repeated_without_the_argument_spec(tmp_path: Path) -> None:
    spec = {"size": {"type": "int", "description": "A long text. " * 200}}
    printed = output(tmp_path, [{"validate_argument_spec": {"argument_spec": spec}}], size="large")
    repeated = printed.partition(BANNER)[2]
    assert repeated.count("argument 'size'") == 1 and "A long text" not in repeated


def test_a_failed_run_ends_with_the_failure_and_without_a_result(tmp_path: Path) -> None:
    tasks: list[dict[str, Any]] = [
        {"name": "Result - too early", "debug": {"msg": "All is well."}},
        {"fail": {"msg": "ignored"}, "ignore_errors": True},
        {"block": [{"fail": {"msg": "rescued"}}], "rescue": [{"meta": "noop"}]},
        {
            "block": [{"name": "Check", "fail": {"msg": "It is full. Fix: empty it."}}],
            "always": [{"debug": {"msg": "cleaning up"}}],
        },
    ]
    headline, *repeated = output(tmp_path, tasks).partition(BANNER)[2].strip("* \n").splitlines()
    assert headline.startswith("play failed after ") and headline.endswith(". Failed: cp1, cp2.")
    assert repeated == ["Check (cp1, cp2)", "  It is full.", "  Fix: empty it."]


def test_a_missing_prompt_of_sudo_gets_a_fix(tmp_path: Path) -> None:
    printed = output(tmp_path, [{"fail": {"msg": "Timeout (12s) waiting for privilege escalation prompt:"}}])
    assert "ansible_become_exe: sudo.ws" in printed.partition(BANNER)[2]


def test_a_forgotten_vault_password_gets_a_fix(tmp_path: Path) -> None:
    secret = {"__ansible_vault": VaultLib([("default", VaultSecret(b"phrase"))]).encrypt("text").decode()}
    printed = output(tmp_path, [{"debug": {"msg": "It is {{ secret }}"}}], secret=secret)
    assert "Fix: give the password with --ask-vault-pass" in printed.partition(BANNER)[2], printed


def test_the_logs_of_a_failed_kubeadm_are_not_repeated() -> None:
    task = SimpleNamespace(name="Upgrade", action="kubeops.cluster.kubeadm_upgrade")
    found = {"failed": True, "msg": "It failed. Fix: this.", "evidence": {"kubelet_log": ["E0105 " * 200] * 20}}
    assert list(failure.reasons(task, found)) == [("Upgrade\nIt failed.\nFix: this.", ())]


def test_many_and_long_failures_fit_on_one_screen() -> None:
    text = "\n".join(["Join", "the cause", *["a log line"] * 100, "Fix: this"])
    lines = "\n".join(last_screen.failures({text: ["w2", "w1"], f"{text}, too": ["w3"]}, 18, 80)).splitlines()
    assert lines[:2] == ["Join (w1, w2)", "  the cause"] and len(lines) <= 18
    assert lines[-2:] == ["  Fix: this", "See above for 1 more error."]
