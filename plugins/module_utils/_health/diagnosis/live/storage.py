# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The mounts, space and inodes of the directories that Kubernetes uses. Read-only."""

from __future__ import annotations

import fcntl
import os
import re
import struct
from collections import Counter, deque
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from ...._core import clock, mount_table, paths
from . import settings
from .model import Directory, Mount, Storage

CNI_BINARIES = "/opt/cni/bin"
EXECUTED = (CNI_BINARIES, "/usr/bin", "/usr/sbin", "/usr/local/bin", "/usr/local/sbin")
WRITTEN = (
    paths.ETCD_DATA, f"{paths.ETCD_DATA}/member", paths.KUBELET, f"{paths.KUBELET}/pods", paths.KUBELET_PKI,
    "/var/lib/containerd", "/var/lib/containers", "/var/lib/docker", "/var/lib/cni", "/var/lib/cni/networks",
    paths.CNI_RESULTS, "/var/log/pods", "/var/log/containers", paths.AUDIT_LOG, "/run", "/run/containerd", "/run/netns",
    "/run/flannel", "/tmp",
)  # fmt: skip
READ = (paths.KUBERNETES, paths.MANIFESTS, paths.PKI, "/etc/cni/net.d", "/etc/containerd", "/etc/haproxy")
DIRECTORIES = (*WRITTEN, *EXECUTED, *READ)
# Mounts anywhere below these hide something. The other directories have the mounts of pods.
_WATCHED = re.compile(
    rf"({'|'.join((*EXECUTED, *READ, paths.ETCD_DATA, paths.KUBELET_PKI, '/var/lib/cni'))})/"
    rf"|(/var/lib/containerd/[^/]+|{paths.KUBELET}/[^/]+|/run/flannel/[^/]+)$"
)
SEARCH_SECONDS = 4.0
MIN_FREE_INODES = 20
# See ioctl_iflags(2).
FS_IOC_GETFLAGS, FS_IMMUTABLE_FL = 0x80086601, 0x10
# Other options can be credentials.
_OPTIONS = re.compile(r"ro|noexec|noauto|bind|(size|nr_inodes)=\w+")


def collect() -> Storage:
    """Directories that do not exist are left out."""
    # A symbolic link can lead to another disk, for example from a read-only root.
    places = {*DIRECTORIES, *map(os.path.realpath, DIRECTORIES)}
    mounts = [
        Mount(
            point=mount.point,
            type=mount.type,
            root=mount.root,
            options=[option for option in mount.options if option in ("ro", "noexec")],
            read_only="ro" in mount.file_system_options,
        )
        for mount in mount_table.parse(settings.text("/proc/self/mountinfo"))
        if _matters(mount.point, places)
    ]
    points = [mount["point"] for mount in mounts]
    searched: dict[str, str] = {}
    found = {path: _directory(path, points, searched) for path in DIRECTORIES if Path(path).is_dir()}
    rows = (line.split() for line in settings.text("/etc/fstab").splitlines() if not line.lstrip().startswith("#"))
    fstab = {
        mount_table.unescaped(row[1]): list(filter(_OPTIONS.fullmatch, row[3].split(",")))
        for row in rows
        if row[3:] and _matters(mount_table.unescaped(row[1]), places)
    }
    return Storage(mounts=mounts, directories=found, fstab=fstab)


def is_below(path: str, directory: str) -> bool:
    """Whether the path is that directory, or in it (pure)."""
    return f"{path}/".startswith(f"{directory.rstrip('/')}/")


def _matters(point: str, places: Iterable[str]) -> bool:
    return bool(_WATCHED.match(point)) or any(is_below(path, point) for path in places)


def _directory(path: str, points: list[str], searched: dict[str, str]) -> Directory:
    space, real = os.statvfs(path), str(Path(path).resolve())
    mount = max((point for point in points if is_below(real, point)), key=len, default="/")
    if space.f_files and space.f_favail < MIN_FREE_INODES and mount not in searched:
        searched[mount] = _crowded(mount)
    with os.scandir(path) as entries:
        empty = all(entry.name == "lost+found" for entry in entries)
    return Directory(
        mount=mount,
        empty=empty,
        immutable=_is_immutable(path),
        total_kib=space.f_blocks * space.f_frsize // 1024,
        free_kib=space.f_bavail * space.f_frsize // 1024,
        inodes=space.f_files,
        free_inodes=space.f_favail,
        crowded=searched.get(mount, ""),
    )


def _is_immutable(path: str) -> bool:
    descriptor = os.open(path, os.O_RDONLY | os.O_DIRECTORY)
    try:
        return bool(struct.unpack("I4x", fcntl.ioctl(descriptor, FS_IOC_GETFLAGS, bytes(8)))[0] & FS_IMMUTABLE_FL)
    except OSError:
        return False  # the file system has no attributes
    finally:
        os.close(descriptor)


def _crowded(mount: str) -> str:
    """The directory with the most entries, of those that can be counted in time."""
    deadline, device = clock.monotonic() + SEARCH_SECONDS, Path(mount).stat().st_dev
    counts: Counter[str] = Counter()
    waiting = deque([mount])
    while waiting and clock.monotonic() <= deadline:
        directory = waiting.popleft()
        with suppress(OSError), os.scandir(directory) as entries:  # files come and go
            for entry in entries:
                if clock.monotonic() > deadline:
                    break
                counts[directory] += 1
                if entry.is_dir(follow_symlinks=False) and entry.stat().st_dev == device:
                    waiting.append(entry.path)
    return max(counts, key=counts.__getitem__, default="")
