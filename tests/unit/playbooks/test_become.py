# SPDX-License-Identifier: GPL-3.0-or-later
"""-e ansible_become=true reaches every Linux host, and tasks on Windows can turn it off."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

from tools import paths


@pytest.mark.parametrize(("windows", "overridden"), [("win1", False), ("", True)])
def test_a_task_overrides_it_only_beside_windows_workers(tmp_path, windows, overridden):
    (tmp_path / "hosts").write_text(f"[control_plane]\ncp1\n[windows_workers]\n{windows}\n")
    tasks = [
        {"assert": {"that": "ansible_become | bool"}},
        {"assert": {"that": f"ansible_become | bool == {overridden}"}, "vars": {"ansible_become": False}},
    ]
    first = str(paths.ROOT / "playbooks/common/inventory.yml")
    plays = [
        {"import_playbook": first, "vars": {"playbook_needs": ["control_plane"]}},
        {"hosts": "all", "gather_facts": False, "tasks": tasks},
    ]
    (tmp_path / "play.yml").write_text(json.dumps(plays))
    argv = [Path(sys.executable).with_name("ansible-playbook"), "-i", "hosts", "play.yml", "-e", "ansible_become=true"]
    done = subprocess.run(argv, cwd=tmp_path, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    assert done.returncode == 0 and "All assertions passed" in done.stdout, done.stdout + done.stderr
