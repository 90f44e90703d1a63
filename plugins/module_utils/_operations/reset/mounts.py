# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Selects the mount points that a reset unmounts (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from pathlib import PurePosixPath

from ..._core.mount_table import Mount

# The kernel appends this to a mount point that was deleted. No path leads to it any more.
DELETED = "//deleted"


def points(table: Iterable[Mount]) -> tuple[str, ...]:
    """Mount points in the order in which they were mounted; one may be there more than once."""
    return tuple(mount.point for mount in table if not mount.point.endswith(DELETED))


def below(mounts: Iterable[str], directory: str) -> tuple[str, ...]:
    """The mount points below a directory, newest first, which is the order for unmounting."""
    return tuple(reversed([place for place in mounts if PurePosixPath(directory) in PurePosixPath(place).parents]))


def at_or_below(mounts: Iterable[str], path: str) -> tuple[str, ...]:
    """The mount points below a path, including the path itself."""
    found = tuple(mounts)
    return (*below(found, path), *(place for place in found if place == path))


def renamed(mounts: Iterable[str], links: Mapping[str, str]) -> tuple[str, ...]:
    """Translate the kernel's real paths of mount points to the symbolic link paths that the reset uses.

    links: the link path of each such directory, by its real path.
    """
    found = []
    for place in mounts:
        real = next(
            (real for real in links if PurePosixPath(real) in (PurePosixPath(place), *PurePosixPath(place).parents)), ""
        )
        found.append(links[real] + place[len(real) :] if real else place)
    return tuple(found)
