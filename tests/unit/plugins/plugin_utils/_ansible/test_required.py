# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from ansible.module_utils.common import parameters
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display
from ansible_collections.kubeops.cluster.plugins.plugin_utils._ansible import required

from tools import paths

# Loaded into Ansible's main process, where it stands for an ansible-core without that method.
LACKING = """
from ansible.plugins.action import ActionBase
from ansible.plugins.callback import CallbackBase
del ActionBase._low_level_execute_command
class CallbackModule(CallbackBase):
    CALLBACK_VERSION, CALLBACK_TYPE, CALLBACK_NAME = 2.0, "aggregate", "lacking"
"""


def test_this_ansible_core_lacks_nothing() -> None:
    assert not list(required.missing())


@pytest.mark.parametrize(
    ("owner", "name", "found"),
    [
        (ActionBase, "_low_level_execute_command", (required.LOCK, "ActionBase._low_level_execute_command")),
        (Display, "set_queue", (required.LOCK, "Display.set_queue")),
        (parameters, "PASS_VARS", (required.MASKING, "AnsibleModule.no_log")),
    ],
)
def test_what_is_missing_is_named(monkeypatch: pytest.MonkeyPatch, owner: Any, name: str, found: Any) -> None:
    monkeypatch.delattr(owner, name)
    assert list(required.missing()) == [found]


def test_a_playbook_stops_at_its_first_task(tmp_path: Path) -> None:
    (tmp_path / "lacking.py").write_text(LACKING)
    (tmp_path / "hosts").write_text("[control_plane]\ncp1 ansible_connection=ssh ansible_ssh_executable=/bin/false\n")
    playbook = paths.ROOT / "playbooks" / "create_cluster.yml"
    argv = [Path(sys.executable).with_name("ansible-playbook"), "-i", tmp_path / "hosts", playbook]
    environment = {**os.environ, "ANSIBLE_CALLBACK_PLUGINS": str(tmp_path)}
    done = subprocess.run(argv, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    output = " ".join(done.stdout.split())
    assert "the cluster lock needs ActionBase._low_level_execute_command, which it lacks" in output
    assert done.returncode == 2 and output.count("TASK [") == 1
