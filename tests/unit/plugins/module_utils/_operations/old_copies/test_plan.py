# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Old copies go by age; what an interrupted run needs stays."""

from __future__ import annotations

from datetime import datetime, timedelta, timezone
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import files, paths
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import restore_mark
from ansible_collections.kubeops.cluster.plugins.module_utils._host import static_pods
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import journal
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.old_copies import act, plan, probe
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import old_copies
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import controller_file
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

NOW = datetime(2026, 12, 1, tzinfo=timezone.utc)
OLDEST, OLD, NEW = "20260101T000000.000000Z", "20260601T120000.000000Z", "20261120T000000.000000Z"


def removed(*paths_given: str, days: int = 90, keep_newest: bool = True) -> list[str]:
    copies = [copy for copy in map(plan.named, paths_given) if copy]
    return [step.target for step in plan.make(copies, NOW, days, keep_newest).steps]


def test_age_decides_and_the_newest_stays() -> None:
    keys = [f"/b/ca.key.{stamp}" for stamp in (OLDEST, OLD, NEW)]
    assert removed(*keys) == keys[:2]
    assert removed(*keys[:2]) == keys[:1]
    assert removed(keys[0]) == []
    assert removed(*keys, days=300) == keys[:1]
    assert removed(*keys, days=0, keep_newest=False) == keys
    assert removed(*keys, keep_newest=False) == keys[:2]


def test_each_file_has_copies_of_its_own() -> None:
    assert removed(f"/b/ca.key.{OLD}", f"/b/sa.key.{NEW}", f"/c/ca.key.{NEW}") == []
    assert removed(f"/b/pki/{OLD}.tar.gz", f"/b/pki/{NEW}.tar.gz") == [f"/b/pki/{OLD}.tar.gz"]


@pytest.mark.parametrize("name", ["ca.key", "ca.key.old", "ca.key.20261399T000000Z", "member"])
def test_what_has_no_time_in_its_name_is_not_ours(name: str) -> None:
    assert plan.named(f"/b/{name}") is None


def test_copies_in_the_future_stay() -> None:
    assert removed("/b/x.20300101T000000Z", "/b/x.20310101T000000Z", days=0) == []


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A node's directories."""
    monkeypatch.setattr(files, "BACKUP_ROOT", str(tmp_path / "backups"))
    monkeypatch.setattr(probe, "KUBEADM", str(tmp_path / "tmp"))
    monkeypatch.setattr(probe, "REPLACED_OBJECTS", str(tmp_path / "replaced-objects"))
    monkeypatch.setattr(probe, "MARKERS", {str(tmp_path / Path(path).name): why for path, why in probe.MARKERS.items()})
    monkeypatch.setattr(probe, "LEFTOVERS", {str(tmp_path): "snapshot-objects*"})
    monkeypatch.setattr(static_pods, "STOPPED", str(tmp_path / "stopped"))
    for name, value in {"PKI": "pki", "UNFINISHED": "unfinished.json", "KUBEOPS": "", "LOCK": "lock"}.items():
        monkeypatch.setattr(paths, name, str(tmp_path / value))
    return tmp_path


def test_copies_of_a_node_are_found(node: Path) -> None:
    for path in (
        f"backups/etc/ca.key.{OLD}",
        f"etcd/member.{OLD}/wal/1",
        "etcd/member/wal/1",
        "tmp/kubeadm-backup-etcd-1/a",
    ):
        (node / path).parent.mkdir(parents=True, exist_ok=True)
        (node / path).write_text("x")
    (node / f"etcd.{NEW}").mkdir()
    for by_hand in ("etcd/member.old", f"etcd/member.{OLD}.KEEP", f"etcd.before-upgrade-{OLD}"):
        (node / by_hand).mkdir()
    found = {Path(copy.path).relative_to(node).as_posix() for copy in probe.find([str(node / "etcd")])}
    assert found == {f"backups/etc/ca.key.{OLD}", f"etcd/member.{OLD}", f"etcd.{NEW}", "tmp/kubeadm-backup-etcd-1"}


def test_data_of_etcd_stays_where_it_may_be_all_that_is_left(node: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (node / f"etcd/member.{OLD}").mkdir(parents=True)
    assert probe.find([str(node / "etcd")]) == []
    (node / "etcd/member").mkdir()
    assert len(probe.find([str(node / "etcd")])) == 1
    monkeypatch.setattr(restore_mark, "untouched", lambda data_dir: {"identity": data_dir})
    assert probe.find([str(node / "etcd")]) == []


@pytest.mark.parametrize("marker", ["", "etcd-restore", "migration.json", "rebuild", "stopped/etcd.yaml"])
def test_by_default_even_the_only_copy_expires_unless_an_operation_is_unfinished(node: Path, marker: str) -> None:
    stamp = "20190101T000000Z"
    old = [f"backups/pki/ca.key.{stamp}", f"etcd/member.{stamp}/db", f"replaced-objects/{stamp}.json"]
    for path in (*old, "etcd/member/db", marker or "nothing"):
        (node / path).parent.mkdir(parents=True, exist_ok=True)
        (node / path).write_text("x")
    fresh = files.keep_aside(str(node / "etcd/member/db"), files.BACKUP_ROOT)
    act.on_timer(old_copies.retention(Host({"etcd_data_dir": str(node / "etcd")})))
    assert [(node / path).exists() for path in old] == [bool(marker)] * 3
    assert (node / "etcd/member/db").exists() and Path(fresh or "").exists()


def test_what_a_killed_run_left_expires_after_a_day(node: Path) -> None:
    (node / "snapshot-objects").mkdir()
    found = probe.find([])
    ages = (timedelta(hours=23), timedelta(hours=25))
    assert [plan.make(found, found[0].taken_at + age, 90, True).changed for age in ages] == [False, True]


def test_copies_on_the_controller_expire(tmp_path: Path) -> None:
    (tmp_path / "kubeconfig").write_text("x")
    first = controller_file.back_up(tmp_path / "kubeconfig")
    for name in ("other.20190101T000000.000000Z", "notes"):
        first.with_name(name).write_text("x")
    second = controller_file.back_up(tmp_path / "kubeconfig")
    assert {path.name for path in first.parent.iterdir()} == {".gitignore", "notes", first.name, second.name}


def test_an_unfinished_run_keeps_everything(node: Path) -> None:
    assert probe.unfinished() == ""
    journal.begin("init", "control_plane")
    assert "init" in probe.unfinished()
    journal.end()
    (node / "pki/etcd").mkdir(parents=True)
    (node / "pki/etcd/ca-next.key").write_text("")
    assert "rotation" in probe.unfinished()
