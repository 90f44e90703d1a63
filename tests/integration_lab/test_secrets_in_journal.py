# SPDX-License-Identifier: GPL-3.0-or-later
"""What modules log on a real node with the oldest and the newest ansible-core, and how systemd reads our files."""

from __future__ import annotations

import base64
import json
import subprocess
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd.environment_file import environment_file

from tests.e2e.cluster import FULL_ONLY
from tests.integration_lab.lab_runner import REPOSITORY, LabRunner
from tools import paths

VALUE = "geheim-1 'a' \"b\" \\ $HOME `id` %h #\n; geheim-2 größe ☃ "
KEY = f"-----BEGIN PRIVATE KEY-----\n{VALUE}\n-----END PRIVATE KEY-----\n"
PIECES = ("geheim", "PRIVATE KEY", base64.b64encode(b"geheim-1 'a").decode()[:12])
TARGET = {"type": "s3", "endpoint": "https://127.0.0.1:9", "bucket": "b", "access_key": "robot", "secret_key": KEY}
PLAY = [
    {
        "hosts": "all",
        "gather_facts": False,
        "tasks": [
            {
                "name": "Write secrets",
                "kubeops.cluster.managed_files": {
                    "files": [
                        {"path": "/etc/test/client.key", "content": KEY, "mode": "0600", "secret": True},
                        {
                            "path": "/etc/test/values.env",
                            "content": "{{ environment_text }}",
                            "mode": "0600",
                            "secret": True,
                        },
                    ]
                },
            },
            {
                "name": "Send something to a place that is not there",
                "kubeops.cluster.etcd_ship": {"path": "/etc/test/client.key", "targets": [TARGET]},
                "failed_when": False,
            },
            {
                "name": "Replace one by what is no secret",
                "kubeops.cluster.managed_files": {
                    "files": [{"path": "/etc/test/client.key", "content": "none\n", "mode": "0644"}]
                },
            },
            {
                "name": "Read it back as a service does",
                "ansible.builtin.command": {
                    "argv": ["systemd-run", "--quiet", "--pipe", "--wait",
                             "--property=EnvironmentFile=/etc/test/values.env", "python3", "-c",
                             "import os; print(os.environ['VALUE'] == open('/run/value').read(), os.environ['NEXT'])"]
                },
                "register": "read",
            },
            {"name": "Tell", "ansible.builtin.debug": {"msg": "read back: {{ read.stdout }}"}},
            {
                "name": "Remove the other",
                "kubeops.cluster.managed_files": {"files": [{"path": "/etc/test/values.env", "state": "absent"}]},
            },
        ],
    }
]  # fmt: skip


@pytest.mark.parametrize(
    "venv", [pytest.param(paths.VENV_OLDEST, marks=FULL_ONLY), paths.VENV_NEWEST], ids=["oldest", "newest"]
)
def test_no_secret_is_logged_or_shown(shared_lab: LabRunner, tmp_path: Path, venv: Path) -> None:
    shared_lab("up", "--id", "secrets", "--nodes", "w1:workers", "--no-bundle")
    inventory = shared_lab("inventory", "--id", "secrets", "--path").strip()
    written = json.dumps(base64.b64encode(VALUE.encode()).decode())
    shared_lab(
        "exec", "--id", "secrets", "w1", "--", "python3", "-c",
        f"import base64; open('/run/value', 'wb').write(base64.b64decode({written}))",
    )  # fmt: skip
    playbook, variables = tmp_path / "play.yml", tmp_path / "variables.json"
    playbook.write_text(json.dumps(PLAY))
    variables.write_text(json.dumps({"environment_text": environment_file({"VALUE": VALUE, "NEXT": "next"})}))
    done = subprocess.run(
        [venv / "bin" / "ansible-playbook", "-i", inventory, playbook, "-e", f"@{variables}", "-vvv", "--diff"],
        cwd=REPOSITORY, capture_output=True, text=True, check=False,
        env={**shared_lab.environment, "ANSIBLE_COLLECTIONS_PATH": str(paths.COLLECTIONS), "ANSIBLE_NOCOLOR": "1"},
    )  # fmt: skip
    output = done.stdout + done.stderr
    assert done.returncode == 0, output[-4000:]
    assert "read back: True next" in output
    journal = shared_lab("exec", "--id", "secrets", "w1", "--", "journalctl", "--all", "--output=export", "--no-pager")
    assert "/etc/test/client.key" in journal, "the modules must have logged something, or this proves nothing"
    assert [piece for piece in PIECES if piece in output] == []
    assert [piece for piece in PIECES if piece in journal] == []
