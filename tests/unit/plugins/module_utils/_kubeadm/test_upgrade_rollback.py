# SPDX-License-Identifier: GPL-3.0-or-later
"""What a rollback restores from kubeadm's backups."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import upgrade_act, upgrade_rollback

OLD, NEW = "v1.35.6", "v1.36.3"
API_SERVER = "    image: registry.k8s.io/kube-apiserver:{}\n"


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A node whose API server was upgraded twice in this run, after one of an earlier run."""
    monkeypatch.setattr(upgrade_rollback, "BACKUPS", str(tmp_path))
    monkeypatch.setattr(upgrade_rollback.paths, "MANIFESTS", str(tmp_path / "manifests"))
    monkeypatch.setattr(upgrade_rollback.files, "keep_aside", lambda *_arguments: None)
    (tmp_path / "manifests").mkdir()
    (tmp_path / "manifests" / "kube-apiserver.yaml").write_text(API_SERVER.format(NEW))
    for name, version, at in (("1", "v1.34.9", 100), ("2", OLD, 200), ("3", NEW, 300)):
        directory = tmp_path / f"kubeadm-backup-manifests-{name}"
        directory.mkdir()
        (directory / "kube-apiserver.yaml").write_text(API_SERVER.format(version))
        os.utime(directory, (at, at))
    return tmp_path


def test_backups_newest_first_of_this_run(node: Path) -> None:
    assert [Path(path).name[-1] for path in upgrade_rollback.backups()] == ["3", "2", "1"]
    assert [Path(path).name[-1] for path in upgrade_rollback.backups(150)] == ["3", "2"]


def test_the_newest_copy_of_etcds_data_is_enough(node: Path) -> None:
    for name, at in (("1", 100), ("2", 300), ("3", 200)):
        copy = node / f"kubeadm-backup-etcd-{name}" / "etcd"
        copy.mkdir(parents=True)
        os.utime(copy.parent, (at, at))
    upgrade_rollback.remove_older_etcd_copies()
    assert [path.name for path in node.glob("kubeadm-backup-etcd-*")] == ["kubeadm-backup-etcd-2"]
    assert len(upgrade_rollback.backups()) == 3, "manifests stay"


def test_what_ran_before_this_run_comes_back(node: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(upgrade_act, "wrong", lambda target: [] if target == OLD else ["not that one"])
    assert upgrade_rollback.restore_manifests(150, seconds=0) == "it was rolled back to v1.35.6 and is ready"
    assert OLD in (node / "manifests" / "kube-apiserver.yaml").read_text()


def test_a_way_back_that_does_not_serve_is_said(node: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(upgrade_act, "wrong", lambda *_arguments: ["the API server is not ready"])
    monkeypatch.setattr(upgrade_act.clock.time, "sleep", lambda _seconds: None)
    said = upgrade_rollback.restore_manifests(150, seconds=0)
    assert "it is not ready yet: the API server is not ready" in said


def test_nothing_was_replaced(node: Path) -> None:
    assert (
        upgrade_rollback.restore_manifests(400, seconds=0)
        == "no rollback was needed, because kubeadm had not replaced the API server manifest"
    )
    assert NEW in (node / "manifests" / "kube-apiserver.yaml").read_text()


def test_the_kubelet_gets_its_files_back(tmp_path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(upgrade_rollback.paths, "KUBELET", str(tmp_path))
    monkeypatch.setattr(upgrade_rollback.files, "keep_aside", lambda *_arguments: None)
    old = {"config.yaml": "old", "kubeadm-flags.env": "--container-runtime-endpoint=unix:///run/crio/crio.sock"}
    for name, text in old.items():
        (tmp_path / name).write_text(text)
    before = upgrade_rollback.kubelet_files()
    upgrade_rollback.restore_kubelet_files(before)
    for name in (*old, "instance-config.yaml"):
        (tmp_path / name).write_text("new")
    upgrade_rollback.restore_kubelet_files(before)
    assert {file.name: file.read_text() for file in tmp_path.iterdir()} == old
