# SPDX-License-Identifier: GPL-3.0-or-later
"""How a snapshot gets to the controller, with real modules on temporary files. A snapshot holds every Secret."""

from __future__ import annotations

import getpass
import os
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import IN_PROCESS, STAND_IN, Rehearsal, play, role

NAME = "etcd-kubernetes-20260102T030405Z.db"
SECRET = "every Secret of the cluster"
HOUR = 3600


def download(directory: Path, *then: Mapping[str, Any], **variables: Any) -> tuple[Rehearsal, str]:
    """Downloads a snapshot with become, and returns the output. The user becomes itself, so Ansible needs no sudo."""
    (directory / "copies").mkdir(exist_ok=True)
    (directory / NAME).write_text(SECRET)
    (directory / f"{NAME}.json").write_text("{}")
    become = {"ansible_become": True, "ansible_become_user": getpass.getuser(), "ansible_user": getpass.getuser()}
    scene = Rehearsal(directory, {"etcd": ["e1"]}, roles=["etcd_backup"], builtins=IN_PROCESS)
    done = scene.run_plays(
        [{**play("etcd", role("etcd_backup", "to_controller"), *then), "vars": become}],
        etcd_backup_controller_directory=str(directory / "controller"),
        __etcd_backup_source=str(directory / NAME),
        __etcd_backup_copies=str(directory / "copies"),
        **variables,
    )
    return scene, " ".join((done.stdout + done.stderr).split())


def leave(path: Path, hours_ago: int) -> Path:
    """A directory for a private copy, or a file for an incomplete one."""
    path.parent.mkdir(parents=True, exist_ok=True)
    if path.suffix == ".db":
        path.touch()
    else:
        path.mkdir()
    os.utime(path, (time.time() - hours_ago * HOUR,) * 2)
    return path


def test_a_snapshot_travels_as_a_file_and_only_abandoned_copies_go(tmp_path: Path) -> None:
    """A young copy may belong to another run that is still copying."""
    controller, copies = tmp_path / "controller", tmp_path / "copies"
    leave(controller / ".incoming/etcd-kubernetes-20260101T000000Z.db", hours_ago=5)
    young = leave(controller / ".incoming/etcd-kubernetes-20260102T000000Z.db", hours_ago=1)
    kept = {leave(copies / "kubeops-etcd-copy.young", hours_ago=1), leave(copies / "of-others", hours_ago=5)}
    # What a killed run leaves. mkdir fails if this run has left its own copy.
    abandon = {"raw": "mkdir {{ __etcd_backup_copy.path }} && touch -t 200001010000 {{ __etcd_backup_copy.path }}"}
    scene, output = download(tmp_path, abandon, role("etcd_backup", "left_copies"))
    assert "failed=0" in output, output
    assert (controller / NAME).read_text() == SECRET
    modes = {path.name: path.stat().st_mode & 0o777 for path in controller.iterdir()}
    assert modes == {".incoming": 0o700, NAME: 0o600, f"{NAME}.json": 0o600}
    # With become, fetch would take the whole file through memory with slurp.
    assert "slurp" not in {call.module for call in scene.calls}
    assert list((controller / ".incoming").iterdir()) == [young]
    assert set(copies.iterdir()) == kept


def test_a_failed_transfer_leaves_no_copy_and_forced_become_logs_no_content(tmp_path: Path) -> None:
    """Without no_log, ssh prints what slurp reads under -vvv. A directory blocks the manifest."""
    (tmp_path / "controller/.incoming" / f"{NAME}.json").mkdir(parents=True)
    scene, output = download(tmp_path, ansible_become=True)
    assert "failed=1" in output and "could not be copied to" in output, output
    assert {call.asked["_ansible_no_log"] for call in scene.calls if call.module == "slurp"} == {True}
    assert list((tmp_path / "copies").iterdir()) == []
    assert not (tmp_path / "controller" / NAME).exists()


@FULL_ONLY
def test_the_backup_continues_if_age_cannot_be_installed(tmp_path: Path) -> None:
    answers = {"command": {"rc": 2}, "packages": {"failed": True, "msg": "Unable to locate package age"}}
    scene = Rehearsal(
        tmp_path, {"etcd": ["e1"]}, answers=answers, roles=["etcd_backup", "node_prep"], builtins=STAND_IN
    )
    done = scene.run_plays([play("etcd", role("etcd_backup", "recipients"))], etcd_backup_recipients=["age1a"])
    assert done.returncode == 0 and "Unable to locate" in done.stdout and "Fix: without" in done.stdout, done.stdout
