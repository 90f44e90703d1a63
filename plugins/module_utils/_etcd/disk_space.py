# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps backups from filling a file system that etcd or the kubelet uses."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from pathlib import Path

from .._core import paths
from . import child_process, retention, snapshot, snapshot_store

# imagefs.available, the highest default: Kubernetes' pkg/kubelet/eviction/defaults_linux.go
EVICTION_SHARE = 0.15
WATCHED_BY_KUBELET = (paths.KUBELET, "/var/lib/containerd", "/var/lib/containers")
# Snapshots that take up less of the file system are not why it is full.
NEGLIGIBLE_SHARE = 0.01
# Three more WAL segments of the live etcd.
WAL_GROWTH = 192 * 1024 * 1024


def headroom(directory: str, size: int) -> int:
    """Bytes that a snapshot must leave for etcd, which needs a second database to defragment or to catch up.

    A test restore or an upload borrows a part of it. A data directory in another place may be on any file system.
    """
    shared = not Path(paths.ETCD_DATA).exists() or _same_file_system(directory, paths.ETCD_DATA)
    return size + child_process.ROOM_FOR_LOG + WAL_GROWTH if shared else 0


def prune_early(request: snapshot_store.Request, size: int) -> Iterator[str]:
    """Prune more than the retention does, if the next backup needs the space. Yields a warning for each snapshot.

    size: of the database. Two snapshots of a class stay, or one if no backup could be taken otherwise.
    """
    usage = shutil.disk_usage(request.directory)
    required = snapshot_store.needed(request, size) - usage.free
    wanted = required
    if any(_same_file_system(request.directory, place) for place in WATCHED_BY_KUBELET):
        peak = 2 * size + child_process.ROOM_FOR_LOG
        wanted = max(required, int(usage.total * EVICTION_SHARE) + peak - usage.free)
    if wanted <= 0:
        return
    spare = _spare(request, keep=2)
    if sum(spare.values()) < required:
        more = {**spare, **_spare(request, keep=1)}
        if sum(more.values()) >= required:
            spare, wanted = more, required
    useful = min(required if required > 0 else wanted, usage.total * NEGLIGIBLE_SHARE)
    if sum(spare.values()) < useful:
        return
    for path, freed in spare.items():
        snapshot.remove(path)
        yield f"{path} was pruned early, because its file system is nearly full"
        wanted -= freed
        if wanted <= 0:
            return


def _spare(request: snapshot_store.Request, keep: int) -> dict[str, int]:
    """The sizes of superseded snapshots, by path: hourly ones first, then those of this backup's class."""
    return {
        entry.path: Path(entry.path).stat().st_size
        for name in dict.fromkeys(("hourly", request.schedule))
        for entry, __ in snapshot_store.surplus(request.directory, request.cluster_name, {name: retention.Rule(keep)})
    }


def _same_file_system(directory: str, other: str) -> bool:
    return Path(other).exists() and Path(other).stat().st_dev == Path(directory).stat().st_dev
