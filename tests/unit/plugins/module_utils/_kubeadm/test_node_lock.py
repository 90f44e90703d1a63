# SPDX-License-Identifier: GPL-3.0-or-later
"""A job on a node and a playbook exclude each other, through the same file."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import lock_record, node_lock
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import cluster_lock

JOB, PLAYBOOK = (lock_record.Holder("host 1 2", name, name, "root", "now").as_line() for name in ("timer", "upgrade"))


@pytest.fixture
def path(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(lock_record, "PATH", str(tmp_path / "lock"))
    return tmp_path / "lock"


def playbook_takes(path: Path) -> bool:
    subprocess.run(["sh", "-c", cluster_lock.SWAP, "sh", path, PLAYBOOK, PLAYBOOK, ""], check=True, capture_output=True)
    return path.read_text() == PLAYBOOK


def test_either_has_it(path: Path) -> None:
    job = node_lock.LockFile(JOB)
    assert (job.take(), job.take(), playbook_takes(path)) == ("", "", False)
    job.release()
    assert playbook_takes(path)
    assert job.take().startswith("upgrade, run by root")
    job.release()
    assert path.read_text() == PLAYBOOK


@pytest.mark.parametrize("left", [PLAYBOOK, cluster_lock.INTERRUPTED])
def test_the_next_playbook_still_learns_of_an_interrupted_run(path: Path, left: str) -> None:
    path.write_text(left)
    os.utime(path, (0, 0))
    job = node_lock.LockFile(JOB)
    assert (job.take(), job.take(), path.read_text()) == ("", "", JOB)
    job.release()
    assert path.read_text() == cluster_lock.INTERRUPTED
