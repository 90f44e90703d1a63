# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses mount points from /proc/self/mounts (pure). https://man7.org/linux/man-pages/man5/fstab.5.html"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from pathlib import PurePosixPath

# The kernel appends this to a mount point that was deleted. No path leads to it any more.
DELETED = "//deleted"


def parse(text: str) -> tuple[str, ...]:
    """Mount points in the order in which they were mounted; one may be there more than once."""
    places = (line.split()[1] for line in text.splitlines() if line.strip())
    found = (re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), place) for place in places)
    return tuple(place for place in found if not place.endswith(DELETED))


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
