# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns operating system errors into messages with a fix."""

from __future__ import annotations

import errno
import os
from collections.abc import Callable, Iterable, Iterator

from . import mount_table
from .errors import KubeopsError

FULL = (errno.ENOSPC, errno.EDQUOT)
REFUSED = (errno.EACCES, errno.EPERM)


def explained(error: OSError) -> KubeopsError:
    """Return an error that names the cause: missing root privileges, a full disk, or the system's own text."""
    if error.errno in REFUSED and os.geteuid() != 0:
        return KubeopsError(
            "This task needs root privileges on the node",
            seen=f"{error}, running as UID {os.geteuid()}",
            fix="run with --become, or set ansible_become: true for the hosts",
        )
    if error.errno in FULL:
        # The error has a file name for open(), but not for write().
        places = ", ".join(full_places(_mounts(), _free)) or "the user's disk quota"
        return KubeopsError(
            "A disk on the node is full",
            seen=f"{error}; no space is left on {places}",
            fix="free up space, then run again",
        )
    return KubeopsError("Input/output error on the node", seen=str(error))


def full_places(mounts: Iterable[mount_table.Mount], free: Callable[[str], int | None]) -> Iterator[str]:
    """Yield the writable mount points without free blocks. free returns their count, or None if not applicable."""
    for mount in mounts:
        if "ro" not in (*mount.options, *mount.file_system_options) and free(mount.point) == 0:
            yield mount.point


def _mounts() -> list[mount_table.Mount]:
    try:
        return mount_table.read()
    except OSError:
        return []


def _free(path: str) -> int | None:
    try:
        found = os.statvfs(path)
    except OSError:
        return None
    return found.f_bavail if found.f_blocks else None
