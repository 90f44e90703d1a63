# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads files of unknown content: limited in size, without blocking, with errors as part of the result."""

from __future__ import annotations

import errno
import os
import stat

from .._core.files import group_name, user_name
from .load import MAX_BYTES
from .model import File

_PROBLEMS = {
    errno.ENOENT: ("missing", "the file does not exist"),
    errno.ENOTDIR: ("missing", "the file does not exist"),
    errno.ELOOP: ("symlink_loop", "the path has a symbolic link loop"),
    errno.EACCES: ("permission_denied", "permission to read the file was denied"),
    errno.EPERM: ("permission_denied", "permission to read the file was denied"),
}


def read(path: str) -> File:
    """Return the file, or why there is none; devices and pipes are not read."""
    try:
        # Without O_NONBLOCK a pipe would wait for a writer.
        handle = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC)
    except (OSError, ValueError) as error:
        return File(path, problem=_problem(error)[0], seen=_problem(error)[1])
    try:
        return _read(path, handle)
    except OSError as error:
        return File(path, problem="unreadable", seen=str(error.strerror))
    finally:
        os.close(handle)


def _read(path: str, handle: int) -> File:
    status = os.fstat(handle)
    problem = seen = ""
    data = b""
    if not stat.S_ISREG(status.st_mode):
        problem, seen = "not_a_file", "the path is a directory, device, pipe or socket"
    elif status.st_size > MAX_BYTES:
        problem, seen = "too_large", f"the file has {status.st_size} bytes; the limit is {MAX_BYTES}"
    else:
        data = os.read(handle, MAX_BYTES + 1)
    return File(
        path,
        real_path=os.path.realpath(path),
        mode=stat.S_IMODE(status.st_mode),
        uid=status.st_uid,
        owner=user_name(status.st_uid),
        group=group_name(status.st_gid),
        modified=status.st_mtime,
        problem=problem,
        seen=seen,
        data=data,
    )


def _problem(error: OSError | ValueError) -> tuple[str, str]:
    number = error.errno if isinstance(error, OSError) else None
    return _PROBLEMS.get(number or 0, ("unreadable", str(error)[:200]))
