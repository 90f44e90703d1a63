# SPDX-License-Identifier: GPL-3.0-or-later
"""Which first members get their data in advance, and how an unfinished init continues."""

from __future__ import annotations

import os
from pathlib import Path
from unittest.mock import Mock

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import initial_flags
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import (
    act,
    first_member,
    generate,
    journal,
    probe,
)

MANIFEST = (Path(__file__).parents[3] / "fixtures/kubeadm/1.36.3/etcd.yaml").read_text(encoding="utf-8")


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("--snapshot-count=10000", "--wal-dir=/wal"),
        ("--initial-cluster=", "--initial-cluster=other=https://192.0.2.9:2380,"),
        (" path: /var/lib/etcd", " path: /mnt/etcd"),
        ("  securityContext:\n", "  securityContext:\n    runAsUser: 1000\n"),
    ],
)
def test_an_unusual_member_bootstraps_itself(old: str, new: str) -> None:
    assert first_member.is_plain(MANIFEST)
    assert not first_member.is_plain(MANIFEST.replace(old, new))


@pytest.mark.parametrize(
    ("settled", "used", "skipped"), [(True, True, ["etcd"]), (True, False, []), (False, False, []), (False, True, [])]
)
def test_resume(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, settled: bool, used: bool, skipped: list[str]) -> None:
    manifest, data = tmp_path / "etcd.yaml", tmp_path / "etcd"
    monkeypatch.setattr(first_member, "MANIFEST", str(manifest))
    monkeypatch.setattr(act, "etcd_data", lambda: str(data))
    monkeypatch.setattr(journal, "unfinished", lambda: {"operation": "init"})
    monkeypatch.setattr(generate, "static_pods", lambda *_arguments: {"etcd": MANIFEST})
    text = initial_flags.settled(MANIFEST) if settled else MANIFEST
    manifest.write_text(text)
    for name in ("wal", "snap"):
        (data / "member" / name).mkdir(parents=True)
    (data / probe.DATABASE).touch()
    os.utime(data / probe.DATABASE, None if used else (probe.UNUSED, probe.UNUSED))
    assert first_member.resume(Mock(), [{"skipPhases": []}]) == [{"skipPhases": skipped}]
    assert ((data / "member").exists(), manifest.read_text()) == (used, text)
