# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface that apt and dnf share."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol

from ..._core.runner import Runner
from ..files.model import FileRequest
from .apt import Apt
from .dnf import Dnf
from .model import Package, Seen, Source, Wanted


class Manager(Protocol):
    """apt or dnf."""

    deb: bool

    def observe(self, wanted: Wanted) -> Seen:
        """Installed versions and holds."""

    def files(self, source: Source, wanted: Wanted) -> list[FileRequest]:
        """Files that configure a repository, except what unmanaged files already configure."""

    def offers(self, name: str) -> bool:
        """Whether a repository has the package."""

    def versions(self, name: str, wanted: Wanted | None = None) -> list[str]:
        """Versions of the package that the repositories have."""

    def install(self, packages: Sequence[Package], wanted: Wanted, seen: Seen) -> None:
        """Install, or download, these packages."""

    def hold(self, names: Sequence[str]) -> None:
        """Hold these packages, so that OS updates do not change them."""


def of_node(runner: Runner) -> Manager:
    """Return the node's package manager."""
    return Apt(runner) if runner.which("apt-get") else Dnf(runner)
