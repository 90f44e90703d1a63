# SPDX-License-Identifier: GPL-3.0-or-later
"""The expiry of a worker's old copies, by the real systemd-tmpfiles."""

from __future__ import annotations

import os
import shutil
import subprocess
import time
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import files, paths
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import old_copies
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host


@pytest.mark.skipif(not shutil.which("systemd-tmpfiles"), reason="systemd is not installed")
@pytest.mark.parametrize(
    ("variables", "kept"),
    [({}, [0, 89]), ({"old_copies_days": 0}, [0]), ({"old_copies_keep_newest": True}, [0, 89, 91])],
)
def test_copies_expire_even_if_they_are_read(tmp_path: Path, variables: dict[str, object], kept: list[int]) -> None:
    original, copies = tmp_path / "config.toml", {}
    original.touch()
    os.utime(original, (0, 0))
    for days in (0, 89, 91):
        copies[days] = Path(str(files.keep_aside(str(original), f"{tmp_path}{paths.BACKUPS}")))
        if days:
            os.utime(copies[days], (time.time(), time.time() - days * 86400))
    (rule,) = old_copies.on_worker(Host({"inventory_hostname": "w1", "groups": {}, **variables}))
    subprocess.run(
        ["systemd-tmpfiles", "--clean", f"--root={tmp_path}", "-"], input=rule["content"].encode(), check=True
    )
    assert [days for days, path in copies.items() if path.exists()] == kept
