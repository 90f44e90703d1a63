# SPDX-License-Identifier: GPL-3.0-or-later
"""-e ansible_become=true reaches every Linux host, and tasks on Windows become only with runas."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

from tests.e2e.cluster import FULL_ONLY
from tools import paths

# The real action, with a module that never reaches a host.
NODE_FACTS = """
from ansible_collections.kubeops.cluster.plugins.action import node_facts

class ActionModule(node_facts.ActionModule):
    def _execute_module(self, *arguments, **options):
        return {"ansible_facts": {"kubeops_node": {"hostname": "win"}}}
"""


@FULL_ONLY
@pytest.mark.oldest_core
@pytest.mark.parametrize("windows", ["win1", ""])
def test_it_outranks_host_vars_on_linux_and_a_task_overrides_it_only_on_windows(tmp_path, windows):
    (tmp_path / "hosts").write_text(f"[control_plane]\ncp1\ncp2\n[windows_workers]\n{windows}\n")
    (tmp_path / "host_vars").mkdir()
    for host in ("cp1", "cp2"):
        (tmp_path / "host_vars" / f"{host}.yml").write_text("ansible_become: false")
    only_on_linux = "ansible_become | bool == (inventory_hostname != 'win1')"
    tasks = [
        {"assert": {"that": ["ansible_become | bool", "hostvars.cp2.ansible_become | bool"]}},
        {"assert": {"that": only_on_linux}, "vars": {"ansible_become": False}},
    ]
    first = str(paths.ROOT / "playbooks/common/inventory.yml")
    plays = [
        {"import_playbook": first, "vars": {"playbook_id": "check_cluster", "playbook_needs": ["control_plane"]}},
        {"hosts": "all", "gather_facts": False, "tasks": tasks},
    ]
    (tmp_path / "play.yml").write_text(json.dumps(plays))
    argv = [Path(sys.executable).with_name("ansible-playbook"), "-i", "hosts", "play.yml", "-e", "ansible_become=true"]
    argv.append("--limit=!cp2")  # tasks are also delegated to hosts outside the limit
    done = subprocess.run(argv, cwd=tmp_path, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    assert done.returncode == 0 and "All assertions passed" in done.stdout, done.stdout + done.stderr


@pytest.mark.oldest_core
def test_the_become_option_enables_only_runas_on_windows(tmp_path):
    hosts = [
        "with_runas ansible_become_method=runas expected=true",
        "with_full_name ansible_become_method=ansible.builtin.runas expected=true",
        "turned_off ansible_become_method=runas ansible_become=false expected=false",
        "with_sudo expected=false",
    ]
    (tmp_path / "hosts").write_text("\n".join(["[windows_workers]", *hosts]))
    (tmp_path / "action_plugins").mkdir()
    (tmp_path / "action_plugins/observe.py").write_text(NODE_FACTS)
    checks = [f"{name} | bool == expected | bool" for name in ("ansible_facts.kubeops_node.runas", "ansible_become")]
    tasks = [{"observe": {}}, {"assert": {"that": checks}, "vars": {"ansible_become": "{{ __windows_worker_become }}"}}]
    of_role = str(paths.ROOT / "roles/windows_worker/vars/main.yml")
    play = {"hosts": "all", "gather_facts": False, "connection": "local", "vars_files": [of_role], "tasks": tasks}
    (tmp_path / "play.yml").write_text(json.dumps([play]))
    program = Path(sys.executable).with_name("ansible-playbook")
    argv = [program, "-i", "hosts", "play.yml", "--become", "--become-user=SYSTEM"]
    done = subprocess.run(argv, cwd=tmp_path, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    assert done.returncode == 0 and done.stdout.count("All assertions passed") == len(hosts), done.stdout + done.stderr
