# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The releases of other projects that this collection installs, and the newest ones upstream (pure).

The data is in release_data. tools/pins.py says where each comes from.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from .release_data import DATA
from .version import minor_of, numbers


@dataclass(frozen=True)
class Pin:
    """A release. version: as upstream's tag spells it. sha256: of the file at url, or the digest of the image.

    earlier: by version, the checksums of an image's earlier defaults, or of a chart's earlier releases.
    """

    version: str
    url: str = ""
    image: str = ""
    sha256: str = ""
    earlier: Mapping[str, str] = field(default_factory=dict)

    @property
    def number(self) -> str:
        """The version without a leading v."""
        return self.version.removeprefix("v")


def pin(name: str) -> Pin:
    """The release that is installed by default."""
    return Pin(**DATA["pins"][name])


def newest(name: str, running: str = "") -> str:
    """Upstream's newest release, without a leading v; empty if it is not known.

    running: a version. If given, the result is a patch release of its minor version.
    """
    known: dict[str, str] = DATA["newest"].get(name, {})
    return known.get(minor_of(running), "") if running else max(known.values(), key=numbers, default="")
