# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the largest files on a full file system that are not the data of a service. Read-only."""

from __future__ import annotations

import os
import re
import stat
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from ..._core import clock, paths
from ..node_facts import DISKS, disk_space
from .live.storage import WRITTEN
from .model import LargeFile

MIN_FREE_MIB, MIN_FREE_KIB, MIN_FREE_SHARE = 50, 256, 0.01
# Where logs, dumps, downloads and copies pile up. The directories of the kubelet and of images are left out.
SEARCHED = (
    paths.ETCD_DATA, "/var/log", "/var/tmp", "/tmp", "/var/cache", "/var/crash", "/var/backups",
    "/var/lib/systemd/coredump", paths.STATE, "/root", "/home", "/run",
)  # fmt: skip
SKIPPED = (f"{paths.ETCD_DATA}/member", f"{paths.STATE}/bundle")
SEARCH_SECONDS = 5.0
MIN_FILE_MIB, SHOWN = 10, 3
MIB = 1024 * 1024
# Ansible would evaluate other names as templates.
PLAIN = re.compile(r"[\w/.,:@+-]+")


def is_full(space: dict[str, int]) -> bool:
    """Whether so little is free that writes fail (pure)."""
    return space["free_mib"] < max(MIN_FREE_MIB, space["total_mib"] * MIN_FREE_SHARE)


def is_exhausted(free_kib: int, total_kib: int) -> bool:
    """The same for a file system that may be small on purpose, such as /run (pure)."""
    return bool(total_kib) and free_kib < max(MIN_FREE_KIB, min(MIN_FREE_MIB * 1024, total_kib * MIN_FREE_SHARE))


def collect() -> dict[str, list[LargeFile]]:
    """The largest files, by the path that is full."""
    full = {
        Path(path).stat().st_dev: path for path in reversed(DISKS) if Path(path).is_dir() and is_full(disk_space(path))
    }
    for path in filter(os.path.isdir, WRITTEN):
        space = os.statvfs(path)
        if is_exhausted(space.f_bavail * space.f_frsize // 1024, space.f_blocks * space.f_frsize // 1024):
            full.setdefault(Path(path).stat().st_dev, path)
    return {path: _largest(path, device) for device, path in full.items()}


def _largest(full: str, device: int) -> list[LargeFile]:
    deadline = clock.monotonic() + SEARCH_SECONDS
    # Files directly in the full directory count too, such as /filler.
    found = {*_files(full, device, deadline, deep=False)}
    found.update(file for root in SEARCHED for file in _files(root, device, deadline))
    swap = Path("/proc/swaps").read_text(encoding="utf-8").split()
    return [LargeFile(path=path, mib=mib) for mib, path in sorted(found, reverse=True) if path not in swap][:SHOWN]


def _files(directory: str, device: int, deadline: float, *, deep: bool = True) -> Iterator[tuple[int, str]]:
    with suppress(OSError), os.scandir(directory) as entries:  # files come and go, and not every directory exists
        for entry in entries:
            if clock.monotonic() > deadline:
                return
            found = entry.stat(follow_symlinks=False)
            if found.st_dev != device or entry.path in SKIPPED or not PLAIN.fullmatch(entry.path):
                continue
            if stat.S_ISDIR(found.st_mode) and deep:
                yield from _files(entry.path, device, deadline)
            elif stat.S_ISREG(found.st_mode) and (mib := found.st_blocks * 512 // MIB) >= MIN_FILE_MIB:
                yield mib, entry.path
