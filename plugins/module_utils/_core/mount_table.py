# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The mounts that this process sees, as proc_pid_mountinfo(5) describes them."""

from __future__ import annotations

import re
from pathlib import Path
from typing import NamedTuple

MOUNTINFO = Path("/proc/self/mountinfo")


class Mount(NamedTuple):
    """root: the directory of the file system that is mounted. options: those of this mount alone."""

    point: str
    root: str
    type: str
    options: tuple[str, ...]
    file_system_options: tuple[str, ...]


def read() -> list[Mount]:
    """The mounts, oldest first. A mount point can occur more than once. Raises OSError."""
    return parse(MOUNTINFO.read_bytes().decode("utf-8", "replace"))


def parse(mountinfo: str) -> list[Mount]:
    """Paths can contain any character that the kernel does not escape, so only spaces and LF separate (pure)."""
    return [_mount(line) for line in mountinfo.split("\n") if line]


def _mount(line: str) -> Mount:
    mount, __, file_system = (part.split(" ") for part in line.partition(" - "))
    return Mount(
        point=unescaped(mount[4]),
        root=unescaped(mount[3]),
        type=file_system[0],
        options=tuple(mount[5].split(",")),
        file_system_options=tuple(file_system[2].split(",")),
    )


def unescaped(path: str) -> str:
    """The mount table and fstab(5) have spaces, tabs, line ends and backslashes as octal numbers (pure)."""
    return re.sub(r"\\([0-7]{3})", lambda octal: chr(int(octal[1], 8)), path)
