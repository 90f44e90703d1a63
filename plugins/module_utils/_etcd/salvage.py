# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Takes a snapshot from the data directory of a stopped etcd member.

The database alone lacks the entries in the write-ahead log. So a temporary etcd is started on a copy with
``--force-new-cluster``. It replays the log up to the last entry known to be committed, and the snapshot is taken from
it. https://etcd.io/docs/v3.6/op-guide/recovery/
"""

from __future__ import annotations

import shutil
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from .._core import paths, workdir
from .._core.errors import Refusal
from . import snapshot_store, temporary_etcd
from .choice import Choice, status_from_json
from .gateway import Gateway
from .ondisk import is_open
from .programs import Source

# The cluster is down during a rescue, so report a held lock quickly.
TURN_SECONDS = 60.0


def run(data_dir: str, name: str, source: Source, request: snapshot_store.Request) -> tuple[str, dict[str, Any]]:
    """Take a snapshot of the named member; returns its path and manifest. data_dir is not changed."""
    with snapshot_store.turn(request.directory, TURN_SECONDS):
        return _take(data_dir, name, source, request)


def _take(data_dir: str, name: str, source: Source, request: snapshot_store.Request) -> tuple[str, dict[str, Any]]:
    database = Path(data_dir, "member", "snap", "db")
    _refuse(database)
    places = (data_dir, workdir.room())
    for place in places:
        with suppress(OSError):  # the disk may have become read-only
            workdir.sweep(place, paths.SALVAGE_PREFIX, temporary_etcd.end_processes)
    room = _room(database, places)
    more = (f"--name={name}", "--force-new-cluster")
    with (
        source.located(["etcd"]) as programs,
        workdir.work_directory(room, paths.SALVAGE_PREFIX, temporary_etcd.end_processes) as work,
    ):
        shutil.copytree(database.parents[1], Path(work, "data", "member"))
        with temporary_etcd.started(source.runner, programs["etcd"], work, database.stat().st_size, more) as gateway:
            return snapshot_store.take(gateway, _choice(gateway), request)


def _choice(gateway: Gateway) -> Choice:
    """Choose the temporary cluster's only member."""
    status = status_from_json(gateway.members()[0], gateway.status())
    return Choice(status, "read from its disk; no member is running", quorum_lost=True)


def _refuse(database: Path) -> None:
    if not database.exists():
        raise Refusal(
            "no etcd member data found",
            seen=f"{database} is missing",
            fix="set data_dir to etcd's data directory on this host, or exclude this host",
            rule="no_data",
        )
    if is_open(database):
        raise Refusal(
            "etcd is still running on this data directory",
            seen=f"{database} is locked",
            fix="take the snapshot with etcd_snapshot instead, or stop etcd",
            rule="etcd_runs",
        )


def _room(database: Path, places: Sequence[str]) -> str:
    """Return the first location that can hold a copy. A full or read-only disk may be why etcd stopped."""
    size = sum(path.stat().st_size for path in database.parents[1].rglob("*") if path.is_file())
    seen = []
    for place in places:
        free, obstacle = shutil.disk_usage(place).free, _obstacle(place)
        if free >= size and not obstacle:
            return place
        cannot = f" and cannot be written: {obstacle}" if obstacle else ""
        seen.append(f"{place} has {free // 2**20} MiB free{cannot}")
    raise Refusal(
        "not enough writable disk space for a copy of the etcd data",
        seen=f"{size // 2**20} MiB are needed; {', '.join(seen)}",
        fix="free up space on one of these disks, or remount a read-only one read-write",
        rule="no_room",
    )


def _obstacle(place: str) -> str:
    """Return why a directory is not writable; empty if it is. A read-only disk may still report free space."""
    try:
        with tempfile.TemporaryDirectory(prefix=paths.SALVAGE_PREFIX, dir=place):
            return ""
    except OSError as error:
        return error.strerror or str(error)
