# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Supported versions of Windows Server, as of 2026-12 (pure).

https://kubernetes.io/docs/concepts/windows/intro/#windows-os-version-support
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from ...module_utils._version.pins import pin

CONTAINERD = pin("containerd").number
OLDEST_CONTAINERD = "2.1"
# The first version with an image for Windows Server 2025: build/pause/CHANGELOG.md
PAUSE = "3.10.2"


@dataclass(frozen=True)
class BadUpdates:
    """The revisions of a build that break container networking, and the update that fixes it."""

    first: int
    fixed: int
    update: str


# By build number.
SERVERS = {20348: "Windows Server 2022", 26100: "Windows Server 2025"}
BAD_UPDATES: dict[int, Sequence[BadUpdates]] = {
    # https://github.com/microsoft/Windows-Containers/issues/516
    20348: (BadUpdates(2582, 2762, "KB5044281 of October 2024"),),
    # Overlay networks: https://github.com/rancher/rancher/issues/50915
    26100: (BadUpdates(0, 6899, "KB5066835 of October 2025"),),
}


def bad_update(build: int, revision: int) -> BadUpdates | None:
    """The known networking fault of this revision, if any."""
    known = BAD_UPDATES.get(build, ())
    return next((bad for bad in known if bad.first <= revision < bad.fixed), None)
