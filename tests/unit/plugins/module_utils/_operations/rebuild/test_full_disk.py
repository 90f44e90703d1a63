# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups on a file system that etcd and the kubelet use too. The snapshots are sparse files."""

from __future__ import annotations

import json
import os
import shutil
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import disk_space, retention, snapshot_store
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.choice import Choice, Status
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.model import Member
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rebuild import backup, stored

MIB = 2**20
CLASSES = {"h": "hourly", "m": "manual", "x": "hourly", "n": "hourly"}
FIVE = {"retention": {"hourly": {"count": 5}}}
SETTINGS = {
    "cluster_name": "prod", "member": "", "retention": {}, "prove": False, "canary": "", "kubernetes_version": "",
    "compression": "none", "encryption": "none", "encryption_file": "", "recipients": ["age1"], "external": False,
}  # fmt: skip


@pytest.mark.parametrize(
    ("row", "changes", "size", "free", "gone", "refused"),
    [
        # Oldest first; x is damaged, n is from a network migration that goes on.
        # Of 100,000 MiB, the kubelet wants 15,000.
        pytest.param("hhhhh", {}, 2000, 20000, [], False, id="enough space"),
        pytest.param("hhhhh", {}, 2000, 16000, [0, 1], False, id="only as many as needed"),
        pytest.param("mmmhhhh", {}, 2000, 5000, [3, 4], False, id="manual ones and two others stay"),
        pytest.param("mmmhhh", {"schedule": "manual"}, 2000, 18000, [3], False, id="hourly ones go first"),
        pytest.param("hhh", {}, 2000, 1000, [0, 1], False, id="the timer is not stuck"),
        pytest.param("hhxxx", {}, 2000, 5000, [0], False, id="the newest verified one stays"),
        pytest.param("hhhhh", {"prune": False}, 2000, 5000, [], False, id="pruning is off"),
        pytest.param("mmmmm", {"schedule": "manual"}, 10, 500, [], False, id="small snapshots on a full disk"),
        pytest.param("mmmh", {}, 2000, 4000, [], True, id="etcd could not defragment"),
        pytest.param("hhnnnnnnn", FIVE, 2000, 20000, [2, 3], False, id="the retention applies in a migration"),
        pytest.param("hhnnnnn", {}, 2000, 1000, [2, 3, 4], False, id="a long migration does not stop the timer"),
    ],
)
def test_a_backup_prunes_early_or_refuses(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    row: str,
    changes: dict[str, object],
    size: int,
    free: int,
    gone: list[int],
    refused: bool,
) -> None:
    made = [tmp_path / f"etcd-prod-202401{day}T010000Z-{CLASSES[kind]}.db" for day, kind in enumerate(row, start=10)]
    for path, kind in zip(made, row):
        path.touch()
        os.truncate(path, size * MIB)
        missing = [retention.MIGRATING] if kind == "n" else []
        Path(f"{path}.json").write_text(json.dumps({"revision": 1, "rebuild": {"missing": missing}}))

    def usage(_place: str) -> SimpleNamespace:
        return SimpleNamespace(total=100_000 * MIB, free=(free + size * sum(not path.exists() for path in made)) * MIB)

    def check(path: str) -> None:
        if row[made.index(Path(path))] == "x":
            raise KubeopsError("a byte was changed")

    def download() -> None:
        raise KubeopsError("the download began")

    gateway = SimpleNamespace(get={stored.MIGRATION: b"k8s" * ("n" in row)}.get, snapshot=download)
    chosen = Choice(Status(Member("1", "m1", (), ()), db_size=size * MIB), "any", quorum_lost=False)
    monkeypatch.setattr(shutil, "disk_usage", usage)
    monkeypatch.setattr(disk_space, "WATCHED_BY_KUBELET", (str(tmp_path),))
    monkeypatch.setattr(disk_space.paths, "ETCD_DATA", str(tmp_path))
    monkeypatch.setattr(snapshot_store.stored_snapshot, "check", check)
    for name in ("turn", "reachable"):
        monkeypatch.setattr(snapshot_store, name, lambda *_: nullcontext())
    for name in ("gateways", "source"):
        monkeypatch.setattr(backup.argspec, name, lambda *_: None)
    monkeypatch.setattr(backup, "choose", lambda *_, **__: (gateway, chosen))

    with pytest.raises(Refusal if refused else KubeopsError, match="disk space" if refused else "began") as raised:
        backup.run({**SETTINGS, "directory": str(tmp_path), "schedule": "hourly", **changes}, None)
    assert [at for at, path in enumerate(made) if not path.exists()] == gone
    early = [] if "retention" in changes else gone
    assert [at for at, path in enumerate(made) if f"{path} was pruned early" in str(raised.value)] == early
