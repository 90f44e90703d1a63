# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds unencrypted Secrets in the files of an etcd member, and makes etcd drop them from its write-ahead log.

A compaction and a defragmentation clean only the database. etcd deletes a WAL segment when max-wals newer ones exist,
and a Raft snapshot has released it (ReleaseLockTo in server/storage/wal/wal.go, purgeFile in etcdserver/server.go).
It has no request for either, so the log is lengthened with entries that change nothing. No file of etcd is touched.
"""

from __future__ import annotations

import base64
import shutil
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import TypedDict

from ..._core import clock, files
from ..._core.errors import KubeopsError
from ..._etcd.gateway import Gateway
from ..._kube.static_pod import StaticPod
from ..old_copies import probe

MIB = 2**20
# The start of an unencrypted Secret, as protobuf and as JSON. In all of etcd's files, its key comes just before it.
VALUES = (b"k8s\x00\n\x0c\n\x02v1\x12\x06Secret", b'{"kind":"Secret","apiVersion":"v1"')
KEY, KEY_DISTANCE = b"/secrets/", 512
SEGMENT, MAX_WALS, SNAPSHOT_COUNT, CATCH_UP_ENTRIES = 64 * 10**6, 5, 100_000, 5000
# Every member keeps the entries since its last Raft snapshot in memory, so they are small.
ENTRY_BYTES, CLIENTS, ENTRIES_PER_CLIENT = 8192, 4, 100
PADDING = base64.b64encode(b"/kubeops/padding/" + b"-" * ENTRY_BYTES).decode()
SECONDS = 1200.0


class Found(TypedDict):
    """Where a member's host has unencrypted Secrets.

    segments: of the WAL. upgrade_copies: kubeadm's copies of the data. other_copies: those that may still be wanted.
    can_defragment, can_rotate: whether the disk, the memory and etcd's settings allow that.
    """

    database: bool
    segments: list[str]
    upgrade_copies: list[str]
    other_copies: list[str]
    can_defragment: bool
    can_rotate: bool


@dataclass(frozen=True)
class Member:
    """The files and the settings of a member."""

    data_dir: Path
    wal_dir: Path
    max_wals: int
    snapshot_count: int

    @classmethod
    def of(cls, flags: StaticPod, data_dir: str) -> Member:
        """data_dir: where the data is on the host."""
        return cls(
            Path(data_dir),
            Path(flags.argument("wal-dir") or f"{data_dir}/member/wal"),
            int(flags.argument("max-wals") or MAX_WALS),
            int(flags.argument("snapshot-count") or SNAPSHOT_COUNT),
        )

    @property
    def database(self) -> Path:
        return self.data_dir / "member/snap/db"

    def segments(self) -> list[Path]:
        """Oldest first. They are named SEQUENCE-INDEX.wal, after their first Raft index."""
        return sorted(self.wal_dir.glob("*-*.wal"))

    def snapshot_index(self) -> int:
        """The Raft index of the newest snapshot. They are named TERM-INDEX.snap."""
        return max(map(_index, self.database.parent.glob("*-*.snap")), default=0)


def _index(path: Path) -> int:
    return int(path.stem.partition("-")[2], 16)


def has_secret(data: bytes) -> bool:
    """Whether these bytes of a database or a log contain an unencrypted Secret (pure)."""
    for value in VALUES:
        at = data.find(value)
        while at >= 0:
            if KEY in data[max(at - KEY_DISTANCE, 0) : at]:
                return True
            at = data.find(value, at + 1)
    return False


def in_file(path: Path) -> bool:
    """False if etcd has deleted the file meanwhile."""
    tail = b""
    with suppress(FileNotFoundError), path.open("rb") as file:
        while chunk := file.read(4 * MIB):
            if has_secret(tail + chunk):
                return True
            tail = chunk[-2 * KEY_DISTANCE :]
    return False


def observe(member: Member) -> Found:
    """Read all of the member's files. A database that is not there is an error, because it is not known to be clean."""
    if not member.database.is_file() or not member.segments():
        seen = f"{member.database} or the log in {member.wal_dir} is missing"
        raise KubeopsError(
            "etcd's files cannot be searched for unencrypted Secrets", seen, "check etcd's data directory"
        )
    copies = [copy.path for copy in probe.find([str(member.data_dir)]) if _in_copy(Path(copy.path))]
    removable = [] if probe.unfinished() else [path for path in copies if path.startswith(probe.KUBEADM)]
    received = [str(path) for path in member.database.parent.glob("*.snap.db") if in_file(path)]
    return Found(
        database=in_file(member.database),
        segments=[str(path) for path in member.segments() if in_file(path)],
        upgrade_copies=sorted(removable),
        other_copies=sorted({*copies, *received} - {*removable}),
        can_defragment=shutil.disk_usage(member.data_dir).free > member.database.stat().st_size,
        can_rotate=_can_rotate(member),
    )


def _in_copy(path: Path) -> bool:
    if str(path.parent) == probe.REPLACED_OBJECTS:
        return b'"Secret"' in path.read_bytes()
    return path.is_dir() and any(in_file(file) for file in path.rglob("*") if file.is_file())


def _can_rotate(member: Member) -> bool:
    """Go's heap grows to twice its live data. max-wals=0 keeps all segments."""
    written = (member.max_wals + 1) * SEGMENT
    held = min((member.snapshot_count + CATCH_UP_ENTRIES) * ENTRY_BYTES, written)
    available = int((files.read_text("/proc/meminfo") or "").partition("MemAvailable:")[2].split()[0]) * 1024
    has_room = available > 3 * held and shutil.disk_usage(member.wal_dir).free > 2 * written
    return has_room and 0 < member.max_wals <= 2 * MAX_WALS


def rotate(etcd: Gateway, member: Member, last: Path) -> None:
    """Lengthen the log until etcd has deleted this segment, and so all older ones."""
    deadline = clock.monotonic() + SECONDS
    with ThreadPoolExecutor(CLIENTS) as pool:
        while last.exists():
            if clock.monotonic() > deadline:
                raise KubeopsError(
                    "etcd has not deleted the log segments that contain unencrypted Secrets",
                    seen=f"{last} still exists after {SECONDS:g} s",
                    fix="run encrypt_secrets again, which continues",
                )
            newer = [segment for segment in member.segments() if segment > last]
            if len(newer) < member.max_wals:
                list(pool.map(_pad, [etcd] * CLIENTS))
            elif member.snapshot_index() <= _index(newer[0]):
                list(pool.map(etcd.append_entries, [ENTRIES_PER_CLIENT] * CLIENTS))
            else:
                time.sleep(1)  # etcd looks every 30 s


def _pad(etcd: Gateway) -> None:
    """Delete a long key that does not exist. That makes no revision and no event, and the quota does not count it."""
    etcd.repeat("/v3/kv/deleterange", {"key": PADDING}, ENTRIES_PER_CLIENT)
