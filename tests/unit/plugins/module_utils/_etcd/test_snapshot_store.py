# SPDX-License-Identifier: GPL-3.0-or-later
"""What the names of snapshots tell."""

from __future__ import annotations

import errno
import json
import os
import socket
from datetime import datetime, timezone
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import retention, snapshot_store
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.choice import Choice, Status
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.gateway import Gateway
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.model import Member
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.packing import Packing
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.temporary_etcd import NotProvenError


@pytest.mark.parametrize(
    ("name", "told"),
    [
        ("etcd-prod-20261121T010000Z-daily.db", ("prod", "daily")),
        ("/backup/cp1/etcd-prod-20261121T010000Z-daily.db.zst.age", ("prod", "daily")),
        # A name is compared whole: neither of these is of the cluster "prod".
        ("etcd-prod-eu-20261121T010000Z-hourly.db.gz", ("prod-eu", "hourly")),
        ("etcd-eu.prod-20261121T010000Z-hourly.db.enc", ("eu.prod", "hourly")),
        ("my-etcd-prod-20261121T010000Z-daily.db", None),
        ("etcd-prod-20261121T010000Z-daily.db.json", None),
        ("etcd-prod-20261121T010000Z-daily.db.partial", None),
        ("etcd-20261121T010000Z-daily.db", None),
    ],
)
def test_cluster_and_class_of_a_name(name: str, told: tuple[str, str] | None) -> None:
    assert [(entry.cluster_name, entry.schedule) for entry in snapshot_store.named([name])] == ([told] if told else [])


@pytest.mark.parametrize(
    ("name", "manifest", "cluster", "taken_at", "postdated"),
    [
        ("etcd-prod-20261121T010000Z-daily.db", {}, "prod", "2026-11-21T01:00:00+00:00", False),
        ("etcd-prod-20271121T010000Z-daily.db", {}, "prod", "2027-11-21T01:00:00+00:00", True),
        (
            "etcd-prod-20261121T010000Z-daily.db",
            {"cluster_name": "prod", "taken_at": "2026-11-21T01:00:00.123456+00:00"},
            "prod", "2026-11-21T01:00:00+00:00", False,
        ),
        (
            "renamed.db", {"cluster_name": "eu", "taken_at": "2026-11-21T02:00:00.900000+01:00"},
            "eu", "2026-11-21T01:00:00+00:00", False,
        ),
        ("etcd-prod-20261121T010000Z-daily.db", {"cluster_name": "eu"}, "eu", "2026-11-21T01:00:00+00:00", False),
        ("renamed.db", {}, "", "", False),
    ],
)  # fmt: skip
def test_origin(name: str, manifest: dict[str, str], cluster: str, taken_at: str, postdated: bool) -> None:
    now = datetime(2026, 12, 1, tzinfo=timezone.utc)
    told = {"cluster_name": cluster, "taken_at": taken_at, "postdated": postdated}
    assert snapshot_store.origin(f"/backup/{name}", manifest, now) == told


def test_of_clusters_that_share_a_place_one_is_looked_at() -> None:
    names = [f"etcd-{cluster}-2026112{day}T010000Z-daily.db" for day in range(3) for cluster in ("a", "a-b", "b")]
    found = retention.of_cluster(snapshot_store.named(names), "a")
    assert [entry.path for entry in found] == [f"etcd-a-2026112{day}T010000Z-daily.db" for day in range(3)]


@pytest.mark.parametrize(
    ("revisions", "boundary"),
    [
        ([10, 20, 30], 0),
        ([10, 20, 20], 0),
        # The last was taken from an etcd that began anew.
        ([10, 20, 5], 2),
        ([30, 20, 25], 1),
        ([None, 20, 30], 0),
        ([10, 20, None], 2),
    ],
)
def test_what_may_be_all_that_is_left(tmp_path: Path, revisions: list[int | None], boundary: int) -> None:
    """boundary: the number of the last that has to stay, 0 for none."""
    for day, revision in enumerate(revisions, start=1):
        file = tmp_path / f"etcd-prod-2026112{day}T010000Z-daily.db"
        file.touch()
        if revision is not None:
            file.with_name(f"{file.name}.json").write_text(json.dumps({"revision": revision}))
    present = snapshot_store.entries(str(tmp_path))
    limit = snapshot_store.lost_before(present, present[-1])
    assert sum(entry.taken_at <= limit for entry in present) == boundary


@pytest.mark.parametrize(
    ("left", "goes"),
    [
        ("etcd-prod-20261120T010000Z-daily.db.partial", True),
        ("etcd-prod-20261120T010000Z-weekly.db.zst.age.partial", True),
        ("etcd-prod-20261120T010000Z-daily.db.json.partial", True),
        ("etcd-prod-20261120T010000Z-daily.db", False),
        ("etcd-prod-eu-20261120T010000Z-daily.db.partial", False),
        ("notes.partial", False),
    ],
)
@pytest.mark.parametrize("suffix", ["", ".json"])
def test_what_killed_runs_left_elsewhere(left: str, goes: bool, suffix: str) -> None:
    assert snapshot_store.abandoned([left], f"etcd-prod-20261121T010000Z-daily.db{suffix}") == [left] * goes
    assert snapshot_store.abandoned([left], "notes") == []


KEYS = {"count": 5, "hash": 77, "compact_revision": 3}


class Source:
    """A member whose snapshot is whole; what it says of its keys."""

    def __init__(self, keys: dict[str, int] | None) -> None:
        self.keys = keys

    def snapshot(self) -> list[bytes]:
        return []

    def get(self, _key: bytes) -> bytes:
        raise KubeopsError("it has stopped responding")

    def first_from(self, _key: bytes) -> None:
        return None

    def keys_at(self, _revision: int) -> dict[str, int]:
        if self.keys is None:
            raise KubeopsError("required revision has been compacted")
        return self.keys


@pytest.mark.parametrize(
    ("keys", "proof", "kept", "words"),
    [
        (KEYS, {"revision": 9}, True, ""),
        (KEYS, NotProvenError("there is no room"), True, "could not run: there is no room"),
        (None, {}, True, "could not run: required revision has been compacted"),
        (KEYS, KubeopsError("it has other data"), False, "it has other data"),
    ],
)
def test_what_says_nothing_against_a_snapshot_does_not_cost_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, keys: dict[str, int] | None, proof: Any, kept: bool, words: str
) -> None:
    def save(_pieces: object, path: str) -> snapshot_store.snapshot.Saved:
        Path(path).write_text("data")
        return snapshot_store.snapshot.Saved(4, "ab", "cd")

    def prove(*_arguments: object) -> dict[str, int]:
        if isinstance(proof, KubeopsError):
            raise proof
        return dict(proof)

    monkeypatch.setattr(snapshot_store.snapshot, "save", save)
    monkeypatch.setattr(snapshot_store.snapshot, "pages", lambda *_, **__: SimpleNamespace(revision=9, raft_index=12))
    monkeypatch.setattr(snapshot_store, "prove", prove)
    member = Member("1", "m1", (), ())
    chosen = Choice(Status(member), "the only one", quorum_lost=False)
    request = snapshot_store.Request(str(tmp_path), "prod", "daily", prove=True)
    told = ""
    try:
        snapshot_store.take(Source(keys), chosen, request, object())  # type: ignore[arg-type]
    except KubeopsError as error:
        told = str(error)
        assert isinstance(error, snapshot_store.UnprovenError) is kept
        (path,) = [entry.path for entry in snapshot_store.entries(str(tmp_path))] or [None]
        assert error.details.get("snapshot") == path
        assert error.details.get("manifest") == (snapshot_store.snapshot.read_manifest(path) if path else None)
    assert words in told and bool(told) == bool(words)
    assert [snapshot_store.describe(entry)["condition"] for entry in snapshot_store.entries(str(tmp_path))] == [
        "complete"
    ] * kept
    for entry in snapshot_store.entries(str(tmp_path)):
        assert (snapshot_store.describe(entry)["manifest"]["proof"] is None) == bool(words)


@pytest.mark.parametrize(
    ("packing", "free", "words"),
    [
        (Packing(), 164, ""),
        (Packing(), 163, "163 MiB are free, 164 are needed: 100 for the database, and 64 in reserve"),
        (Packing("zstd"), 264, ""),
        (Packing("zstd"), 263, "264 are needed: 100 for the database (needed twice"),
        (Packing(encryption="age"), 263, "264 are needed"),
    ],
)
def test_room_is_asked_for_before_a_byte_is_streamed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, packing: Packing, free: int, words: str
) -> None:
    class Streams:
        def snapshot(self) -> list[bytes]:
            raise KubeopsError("it streams")

    monkeypatch.setattr(snapshot_store.shutil, "disk_usage", lambda place: SimpleNamespace(free=free * 2**20))
    chosen = Choice(Status(Member("1", "m1", (), ()), db_size=100 * 2**20), "the only one", quorum_lost=False)
    with pytest.raises(KubeopsError) as raised:
        snapshot_store.take(Streams(), chosen, snapshot_store.Request(str(tmp_path), "prod", "daily", packing=packing))  # type: ignore[arg-type]
    assert isinstance(raised.value, Refusal) is bool(words)
    assert words in raised.value.seen and (str(tmp_path) in raised.value.what) is bool(words)


@pytest.mark.parametrize("number", [errno.EHOSTUNREACH, errno.ENETUNREACH])
def test_a_member_that_cannot_be_reached_is_no_full_disk(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, number: int
) -> None:
    def no_route(*_arguments: object) -> None:
        raise OSError(number, os.strerror(number))

    monkeypatch.setattr(socket, "create_connection", no_route)
    chosen = Choice(Status(Member("1", "m1", (), ())), "the only one", quorum_lost=False)
    gateway = Gateway("http://192.0.2.1:2379", "", "", "")
    with pytest.raises(KubeopsError, match=r"no response from http://192\.0\.2\.1:2379/") as raised:
        snapshot_store.take(gateway, chosen, snapshot_store.Request(str(tmp_path), "prod", "daily"))
    assert os.strerror(number) in raised.value.seen and str(tmp_path) not in str(raised.value)


WHOLE, UNPROVEN, DAMAGED, BEGAN_ANEW = "P", "u", "x", "a"


@pytest.mark.parametrize(
    ("row", "gone"),
    [
        # Oldest first; two are kept.
        ("PPP", [0]),
        ("PPPuuuu", [0, 3, 4]),
        ("uuuu", [0, 1]),
        ("PuuuP", [1, 2]),
        # What cannot be verified is nothing to remove anything behind, and stays.
        ("PPPuuux", [0, 3, 4]),
        ("PPPxx", [0]),
        ("xxx", []),
        # The last was taken from an etcd that began anew, and could not be proven.
        ("PPPuua", [0]),
        ("PPPuuaaaa", [0, 5, 6]),
    ],
)
def test_what_goes_behind_proven_and_unproven_ones(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, row: str, gone: list[int]
) -> None:
    made = [tmp_path / f"etcd-prod-202611{day}T010000Z-daily.db" for day in range(10, 10 + len(row))]
    for revision, (file, kind) in enumerate(zip(made, row), start=100):
        file.write_text(kind)
        told = {"revision": revision - 100 * (kind == BEGAN_ANEW), "proof": {} if kind == WHOLE else None}
        file.with_name(f"{file.name}.json").write_text(json.dumps(told))

    def check(path: str) -> None:
        if Path(path).read_text() == DAMAGED:
            raise KubeopsError("a byte was changed")

    monkeypatch.setattr(snapshot_store.stored_snapshot, "check", check)
    pruned = snapshot_store.prune(str(tmp_path), "prod", {"daily": retention.Rule(count=2)})
    assert [made.index(Path(entry.path)) for entry, __ in pruned] == gone
    assert [made.index(path) for path in made if not path.exists()] == gone


@pytest.mark.parametrize(
    ("revisions", "postdated", "gone"),
    [
        # Oldest first, two are kept. By its time the postdated one is the newest, by its revision it is not.
        ([100, 101, 102, 103], [90], [0, 1]),
        ([100, 101, 102, 103], [90, 91, 92], [0, 1]),
        # It has more than all others, for etcd began anew: it stays, and of what was before it all stays.
        ([100, 101, 5, 6, 7], [102], [2]),
        # The clock is wrong now.
        ([], [100, 101, 102, 103], []),
    ],
)
def test_one_clock_that_was_wrong_does_not_end_retention(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, revisions: list[int], postdated: list[int], gone: list[int]
) -> None:
    days = [f"202611{day}" for day in range(10, 10 + len(revisions))]
    days += [f"202711{day}" for day in range(10, 10 + len(postdated))]
    made = [tmp_path / f"etcd-prod-{day}T010000Z-daily.db" for day in days]
    for file, revision in zip(made, [*revisions, *postdated]):
        file.touch()
        file.with_name(f"{file.name}.json").write_text(json.dumps({"revision": revision}))
    (tmp_path / "etcd-eu-20271110T010000Z-daily.db").touch()
    monkeypatch.setattr(snapshot_store.stored_snapshot, "check", lambda _path: None)
    monkeypatch.setattr(snapshot_store.clock, "now", lambda: datetime(2026, 12, 1, tzinfo=timezone.utc))
    pruned = snapshot_store.prune(str(tmp_path), "prod", {"daily": retention.Rule(count=2)})
    assert [made.index(Path(entry.path)) for entry, __ in pruned] == gone
    assert [made.index(path) for path in made if not path.exists()] == gone
    told = snapshot_store.dated(str(tmp_path), "prod")[1]
    assert [Path(entry.path) for entry in told] == made[len(revisions) :]


def test_a_proof_that_was_killed_does_not_take_the_room_of_the_next_snapshot(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(snapshot_store.temporary_etcd.workdir, "room", lambda: str(tmp_path))
    (tmp_path / ".proof-killed" / "data").mkdir(parents=True)
    with snapshot_store.turn(str(tmp_path / "snapshots")):
        assert not (tmp_path / ".proof-killed").exists()


def test_what_may_go_goes_while_another_run_proves_its_snapshot(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    older, newer = (tmp_path / f"etcd-prod-2026111{day}T010000Z-daily.db" for day in (0, 1))
    lone = tmp_path / "etcd-prod-20261109T010000Z-daily.db.json"
    with snapshot_store.turn(str(tmp_path)):
        under_proof = tmp_path / "etcd-prod-20261112T010000Z-daily.db.plain.partial"
        for file in (older, newer, lone, under_proof):
            file.touch()
        os.utime(lone, (1, 1))
        monkeypatch.setattr(snapshot_store.stored_snapshot, "check", lambda _path: None)
        snapshot_store.prune(str(tmp_path), "prod", {"daily": retention.Rule(count=1)})
        assert [file.exists() for file in (older, newer, lone, under_proof)] == [False, True, False, True]


def test_what_another_run_removes_meanwhile_is_not_listed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    going, staying = (tmp_path / f"etcd-prod-2026111{day}T010000Z-daily.db" for day in (0, 1))
    for file in (going, staying):
        file.touch()
    found = snapshot_store.entries(str(tmp_path))
    monkeypatch.setattr(snapshot_store, "entries", lambda _directory: found)
    going.unlink()
    assert [described["path"] for described in snapshot_store.listed(str(tmp_path))] == [str(staying)]


@pytest.mark.parametrize(
    ("uids", "revisions", "pruned"),
    [
        ("aaa", [1, 2, 3], [0, 1]),
        ("abab", [1, 8, 2, 9], [1]),
        ("abab", [8, 1, 9, 2], [1]),
        ("aab", [1, 2, 3], []),
        ("-aa", [1, 2, 3], [0, 1]),
        ("aab-", [1, 2, 3, 4], []),
        ("-aa--", [1, 2, 3, 4, 5], [3]),
        ("-ab", [100, 9000, 500], []),
        ("aa-", [8, 9, 1], []),
    ],
)
def test_clusters_with_one_name_prune_only_their_own(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, uids: str, revisions: list[int], pruned: list[int]
) -> None:
    """A hyphen is a manifest without a UID, as earlier releases write it."""
    monkeypatch.setattr(snapshot_store.stored_snapshot, "check", lambda _path: None)
    names = [f"{tmp_path}/etcd-prod-2024112{day}T010000Z-daily.db" for day in range(len(uids))]
    for name, uid, revision in zip(names, uids, revisions, strict=True):
        Path(name).touch()
        manifest = {"revision": revision, **({} if uid == "-" else {"kubernetes_uid": uid})}
        Path(f"{name}.json").write_text(json.dumps(manifest))
    found = snapshot_store.surplus(str(tmp_path), "prod", {"daily": retention.Rule(count=1)})
    assert [names.index(entry.path) for entry, __ in found] == pruned
