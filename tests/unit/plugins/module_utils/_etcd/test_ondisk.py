# SPDX-License-Identifier: GPL-3.0-or-later
"""What is told of disks that cannot be read."""

from __future__ import annotations

import json
from datetime import datetime, timezone
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import ondisk, snapshot_store


@pytest.mark.parametrize("identify", [True, False])
def test_a_disk_that_gives_an_error_is_damaged(tmp_path: Path, identify: bool) -> None:
    (tmp_path / "member" / "snap" / "db").mkdir(parents=True)  # the kernel refuses to read a directory
    found = ondisk.observe(str(tmp_path), identify=identify)
    assert found.has_data and not found.running and "Is a directory" in found.damage


@pytest.mark.parametrize("content", [b"", b"x" * 8192])
def test_a_file_that_is_no_database_is_damaged(tmp_path: Path, content: bytes) -> None:
    (tmp_path / "member" / "snap").mkdir(parents=True)
    (tmp_path / "member" / "snap" / "db").write_bytes(content)
    found = ondisk.observe(str(tmp_path), identify=False)
    assert found.has_data and found.damage


def test_no_disk_of_a_member(tmp_path: Path) -> None:
    assert ondisk.observe(str(tmp_path)) == ondisk.OnDisk(has_data=False)


@pytest.mark.parametrize(
    ("manifest", "asked", "told"),
    [
        ("    - etcd\n    - --data-dir=/srv/etcd\n    - --name=cp1\n", "", ("/srv/etcd", "")),
        (
            "    - etcd\n    - --listen-metrics-urls=http://127.0.0.1:2391,http://192.0.2.11:2391\n",
            "http://127.0.0.1:2381",
            ("/var/lib/etcd", "http://127.0.0.1:2391"),
        ),
        ("    - etcd\n    - --name=cp1\n", "http://127.0.0.1:2381", ("/var/lib/etcd", "http://127.0.0.1:2381")),
        ("", "", ("/var/lib/etcd", "")),
    ],
)
def test_kubeadm_s_etcd_says_where_data_and_metrics_are(
    monkeypatch: pytest.MonkeyPatch, manifest: str, asked: str, told: tuple[str, str]
) -> None:
    monkeypatch.setattr(ondisk.static_pods, "manifest_text", lambda _name: manifest)
    assert ondisk.places(ondisk.configured_flags(by_manifest=True), "/var/lib/etcd", asked) == told


def test_the_unit_s_etcd_is_told_by_its_environment(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(ondisk, "ENVIRONMENT", str(tmp_path / "etcd.env"))
    assert ondisk.member(ondisk.configured_flags(by_manifest=False), "/srv") == {
        "name": "",
        "peer_urls": [""],
        "wal_dir": "",
    }
    lines = [
        "# Managed",
        "",
        "ETCD_NAME=e1",
        "ETCD_INITIAL_ADVERTISE_PEER_URLS=https://192.0.2.41:2380",
        "ETCD_WAL_DIR=",
    ]
    reached = {"name": "e1", "peer_urls": ["https://192.0.2.41:2380"]}
    for log, apart in (("", ""), ("/srv/member/wal", ""), ("/wal", "/wal")):
        (tmp_path / "etcd.env").write_text("\n".join(lines) + log)
        assert ondisk.member(ondisk.configured_flags(by_manifest=False), "/srv") == {**reached, "wal_dir": apart}


@pytest.mark.parametrize(
    ("days", "newest", "postdated"),
    [
        ({"20261120": "prod", "20261121": "prod"}, "20261121", []),
        ({"20261120": "prod", "20261121": "eu"}, "20261120", []),
        ({"20261120": "prod", "20261121": ""}, "20261120", []),
        ({"20261120": "prod", "20271121": "prod", "20271122": "eu", "20271123": ""}, "20261120", ["20271121"]),
        ({"20271121": "prod"}, "", ["20271121"]),
        ({}, "", []),
    ],
)
def test_a_future_dated_snapshot_is_not_the_newest(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, days: dict[str, str], newest: str, postdated: list[str]
) -> None:
    """days: of which cluster the snapshot of a day is by its manifest; empty for one without a manifest."""
    monkeypatch.setattr(snapshot_store.clock, "now", lambda: datetime(2026, 12, 1, tzinfo=timezone.utc))
    for day, cluster in days.items():
        file = tmp_path / f"etcd-prod-{day}T010000Z-daily.db"
        file.write_text("data")
        if cluster:
            file.with_name(f"{file.name}.json").write_text(json.dumps({"cluster_name": cluster, "size": 4}))
    found, late = ondisk.newest(str(tmp_path), "prod")
    assert [described["path"].split("-")[-2][:8] for described in ([found] if found else [])] == (
        [newest] if newest else []
    )
    assert [described["path"].split("-")[-2][:8] for described in late] == postdated
    assert all(described["postdated"] for described in late)


@pytest.mark.parametrize(("names", "voters"), [(["cp1"], 1), (["cp1", ""], 1), (["cp1", "", ""], 2)])
def test_members_that_old_etcd_stores_as_unnamed_learners_are_counted(tmp_path, monkeypatch, names, voters):
    """The last case is the disk of a kubeadm cluster of three members with etcd 3.5.16."""
    (tmp_path / "member" / "snap").mkdir(parents=True)
    (tmp_path / "member" / "snap" / "db").touch()
    contents = SimpleNamespace(revision=9, raft_index=9, voters=1, members=dict(enumerate(names)), unnamed_peers=())
    monkeypatch.setattr(ondisk.snapshot, "pages", lambda _path, deep: contents)
    assert ondisk.observe(str(tmp_path), identify=False).voters == voters
