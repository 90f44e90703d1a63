# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs and downloads the packages of a node, and holds them."""

from __future__ import annotations

from dataclasses import dataclass, field, replace

from ..._core.errors import KubeopsError
from ..._core.files import read_bytes
from ..._core.plan import Plan, Step
from .manager import Manager
from .model import Seen, Wanted
from .plan import HOLD, INSTALL, missing, plan_packages


@dataclass
class Installation:
    """The requested packages of one node."""

    manager: Manager
    wanted: Wanted
    seen: Seen = field(default_factory=Seen)

    def plan(self) -> Plan:
        """Observe and plan."""
        self.seen = self.manager.observe(self.wanted)
        return plan_packages(self.wanted, self.seen)

    @property
    def due(self) -> bool:
        """Whether packages were missing when the node was last observed."""
        return bool(missing(self.wanted, self.seen))

    def needs_fallback(self) -> bool:
        """Whether no repository has a missing package, or only one that an earlier run added for another version."""
        fallback = self.wanted.fallback
        if fallback is None or fallback.package not in [package.bare for package in missing(self.wanted, self.seen)]:
            return False
        files = self.manager.files(fallback.source, self.wanted) if fallback.source else []
        return any(read_bytes(file.path) for file in files) or not self.manager.offers(fallback.package)

    def resolve_newest(self) -> Plan:
        """Resolve each package marked newest to an exact version from the current lists, then plan again."""
        packages = tuple(
            package.upgraded(
                self.manager.versions(package.bare, self.wanted), self.seen.installed.get(package.bare, "")
            )
            if package.newest and not package.version
            else package
            for package in self.wanted.packages
        )
        self.wanted = replace(self.wanted, packages=packages)
        return plan_packages(self.wanted, self.seen)

    def apply(self) -> None:
        """Install or download missing packages, hold packages, and verify."""
        due = [
            package.preferred(self.manager.versions(package.bare, self.wanted)) if package.prefer else package
            for package in missing(self.wanted, self.seen)
        ]
        for downloaded in (False, True):
            packages = [package for package in due if package.downloaded is downloaded]
            if packages:
                self.manager.install(packages, self.wanted, self.seen)
        unheld = [step.target for step in self.plan().steps if step.action == HOLD]
        if unheld:
            self.manager.hold(unheld)
        self._verify()

    def _verify(self) -> None:
        """Packages without a version are not verified: the package manager may know them by another name."""
        left = [step.target for step in self.plan().steps if step.action == HOLD or _is_exact(step)]
        if left:
            raise KubeopsError(
                "the package manager succeeded, but some packages are not installed or held as requested",
                seen=f"affected: {', '.join(left)}",
                fix=self.wanted.advice,
            )


def _is_exact(step: Step) -> bool:
    return step.action == INSTALL and bool(step.data["package"].version)
