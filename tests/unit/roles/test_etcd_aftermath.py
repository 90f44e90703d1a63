# SPDX-License-Identifier: GPL-3.0-or-later
"""The role that restores and rescues end with, where a check run passes over it."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

from tests.e2e.cluster import FULL_ONLY
from tools import paths


@FULL_ONLY
def test_a_check_run_passes_over_it(tmp_path: Path) -> None:
    """Ansible asks where a task runs before it skips the task."""
    hosts = {"cp1": {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}}
    inventory, playbook = tmp_path / "hosts.json", tmp_path / "play.json"
    inventory.write_text(json.dumps({"all": {"children": {"control_plane": {"hosts": hosts}}}}))
    role = {"role": "kubeops.cluster.etcd_aftermath", "when": "not ansible_check_mode"}
    playbook.write_text(json.dumps([{"hosts": "control_plane", "gather_facts": False, "roles": [role]}]))
    program = Path(sys.executable).with_name("ansible-playbook")
    argv = [str(program), "--check", f"--inventory={inventory}", str(playbook)]
    done = subprocess.run(argv, cwd=paths.ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
