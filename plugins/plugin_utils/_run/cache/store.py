# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A private directory on the controller for what is derived from source code. It never holds anything of a cluster."""

from __future__ import annotations

import contextlib
import os
import zlib
from pathlib import Path

MOST_BYTES = 256 * 1024 * 1024
CHECKSUM_BYTES = 4


class Store:
    """Entries by name. Every error counts as a missing entry, so a run never depends on the cache."""

    def __init__(self, directory: int) -> None:
        # A descriptor, so that the directory that was checked cannot be swapped for another.
        self._directory = directory
        self.grown = False

    def names(self) -> list[str]:
        """The names of all entries."""
        try:
            return os.listdir(self._directory)  # noqa: PTH208 - Path takes no descriptor
        except OSError:
            return []

    def read(self, name: str) -> bytes | None:
        """The entry; None if it is missing or damaged."""
        try:
            with open(name, "rb", opener=self._open) as file:
                checksum, content = file.read(CHECKSUM_BYTES), file.read()
        except OSError:
            return None
        return content if content and checksum == _checksum(content) else None

    def write(self, name: str, content: bytes) -> None:
        """Add or replace an entry. Without fsync: the checksum detects what a crash has cut short."""
        aside = f".{os.getpid()}.{name}"
        self.grown = True
        with contextlib.suppress(OSError):
            with open(aside, "wb", opener=self._open) as file:
                file.write(_checksum(content) + content)
            os.rename(aside, name, src_dir_fd=self._directory, dst_dir_fd=self._directory)

    def prune(self, most_bytes: int = MOST_BYTES) -> None:
        """Remove the oldest entries beyond this size."""
        with contextlib.suppress(OSError):  # another run prunes at the same time
            files = {name: os.stat(name, dir_fd=self._directory) for name in self.names()}
            for name in sorted(files, key=lambda name: files[name].st_mtime_ns, reverse=True):
                most_bytes -= files[name].st_size
                if most_bytes < 0:
                    os.unlink(name, dir_fd=self._directory)

    def _open(self, name: str, flags: int) -> int:
        return os.open(name, flags | os.O_NOFOLLOW, 0o600, dir_fd=self._directory)


def opened(path: Path) -> Store | None:
    """The store in this directory; None if it cannot be created, or if anyone else has access to it."""
    try:
        path.mkdir(mode=0o700, exist_ok=True)
        directory = os.open(path, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
    except OSError:
        return None
    found = os.fstat(directory)
    if found.st_uid == os.geteuid() and not found.st_mode & 0o077:
        return Store(directory)
    os.close(directory)
    return None


def _checksum(content: bytes) -> bytes:
    return zlib.crc32(content).to_bytes(CHECKSUM_BYTES, "big")
