# SPDX-License-Identifier: GPL-3.0-or-later
"""Which snapshot on the targets a variable selects."""

from __future__ import annotations

import os
from datetime import datetime, timezone
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible import constants
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import snapshot_store
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.ship.catalog import Catalog
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd import etcd_fetch
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd.etcd_fetch import choose, fetch, selector
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

OLD, NEW = "etcd-prod-20261120T100000Z-weekly.db", "etcd-prod-20261121T100000Z-daily.db.zst.age"


def chosen(text: str, failed: tuple[str, ...] = (), today: int = 22) -> str:
    found = Catalog({entry: [] for entry in snapshot_store.named([NEW, OLD])}, list(failed))
    return choose(found, selector(text), datetime(2026, 11, today, tzinfo=timezone.utc)).path


@pytest.mark.parametrize(
    ("text", "name"),
    [
        ("newest", NEW),
        (OLD, OLD),
        ("before:2026-11-21", OLD),
        ("before:2026-11-21T10:00Z", OLD),
        ("before: 2026-11-21 10:00:01", NEW),
        ("before:2026-11-21T11:00+02:00", OLD),
    ],
)
def test_selection(text: str, name: str) -> None:
    assert chosen(text) == name


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("latest", "write newest"),
        (f"backups/{OLD}", "is not a file in /"),
        ("before:2026-11-21T10-15", "time is invalid"),
        ("before:yesterday", "time is invalid"),
        ("before:2026-11-20", "the oldest snapshot is from 2026-11-20T10:00:00Z"),
        (OLD.replace("weekly", "daily"), "No backup target has"),
    ],
)
def test_refusals(text: str, words: str) -> None:
    with pytest.raises(Refusal, match=words):
        chosen(text)


@pytest.mark.parametrize(("failed", "words"), [([], "found no snapshot"), (["down"], "unknown whether there is")])
def test_no_snapshot_is_certain_only_if_all_targets_were_listed(failed, words, monkeypatch) -> None:
    monkeypatch.setattr(etcd_fetch, "read_catalog", lambda _host: Catalog({}, failed))
    assert words in str(etcd_fetch.listing(Host({"etcd_fetch_cluster_name": "prod"})))


def test_if_the_newest_is_uncertain_a_snapshot_must_be_named() -> None:
    with pytest.raises(Refusal, match=f"cannot be listed.*{NEW}"):
        chosen("newest", failed=("down",))
    with pytest.raises(Refusal, match="dated in the future"):
        chosen("newest", today=21)
    assert chosen(NEW, failed=("down",), today=21) == NEW


@pytest.mark.parametrize("text", [f"./{OLD}", f"my backups/{OLD}", "copy.db"])
def test_a_relative_path_starts_in_the_working_directory(text, tmp_path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / text).parent.mkdir(exist_ok=True)
    (tmp_path / text).touch()
    assert fetch(Host({"etcd_fetch_snapshot": text}))["path"] == str(tmp_path / text)


def test_an_extra_variable_does_not_replace_the_snapshot_that_a_role_asks_for() -> None:
    assert fetch(Host({"etcd_fetch_snapshot": "/old.db", "__etcd_fetch_snapshot": "/new.db"}))["path"] == "/new.db"


@pytest.mark.parametrize("text", ["newest", NEW])
def test_a_local_file_does_not_hide_the_targets(text, tmp_path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / text).touch()
    assert chosen(text) == NEW


@pytest.mark.parametrize(
    ("variables", "removed"),
    [({}, True), ({"ansible_check_mode": True}, False), ({"etcd_fetch_directory": etcd_fetch.OLD_DOWNLOADS}, False)],
)
def test_no_download_outlives_its_run_unless_that_is_requested(variables, removed, tmp_path, monkeypatch) -> None:
    temporary, cache = tmp_path / "tmp/this-run", tmp_path / ".cache/kubeops/snapshots"
    killed = tmp_path / f"tmp/killed-run/{etcd_fetch.decrypted.PREFIX}{os.uname().nodename} {os.getpid()} 1"
    old, other = cache / OLD, cache / OLD.replace("prod", "test")
    for directory in (temporary, cache, killed):
        directory.mkdir(parents=True)
    old.touch()
    other.touch()
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(temporary))
    monkeypatch.setattr(Catalog, "download", lambda *_: SimpleNamespace(label="s3://b"))
    monkeypatch.setattr(etcd_fetch, "read_catalog", lambda _host: Catalog({snapshot_store.named([NEW])[0]: []}))
    path = Path(fetch(Host({"etcd_fetch_snapshot": NEW, "etcd_fetch_directory": "", **variables}))["path"])
    kept = "etcd_fetch_directory" in variables
    assert path.is_relative_to(cache if kept else temporary)
    assert (old.exists(), other.exists(), killed.exists()) == (not removed, True, kept)
