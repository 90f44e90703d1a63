# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the package changes of a node (pure)."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from ..._core.errors import Refusal
from ..._core.plan import Plan, Refused, Step
from .model import ANY, OLDER, Package, Seen, Wanted

INSTALL, DOWNLOAD, HOLD = "install", "download", "hold"


def plan_packages(wanted: Wanted, seen: Seen) -> Plan:
    """Return steps with the Package as data, or refusals for versions that must not be replaced."""
    due = missing(wanted, seen)
    steps = [_step(package, seen.installed.get(package.bare, "")) for package in due]
    installed = [package.bare for package in due if not package.downloaded]
    steps += [
        Step(HOLD, name, "an OS update could change its version")
        for name in wanted.hold
        if name not in seen.held and name not in installed
    ]
    before = [package.bare for package in due if package.bare in seen.installed]
    return Plan(
        steps=tuple(steps),
        refusals=tuple(_refusals(wanted, seen)),
        before="".join(f"{name} {seen.installed[name]}\n" for name in before),
        after="".join(f"{package.bare} {package.version}".strip() + "\n" for package in due),
    )


def missing(wanted: Wanted, seen: Seen) -> list[Package]:
    """Packages that are missing, or installed in another version."""
    return [package for package in wanted.packages if not package.is_met_by(seen.installed.get(package.bare, ""))]


def _step(package: Package, installed: str) -> Step:
    label = f"{package.bare} {package.version}".strip()
    reason = f"{installed} is installed" if installed else "is not installed"
    return Step(DOWNLOAD if package.downloaded else INSTALL, label, reason, {"package": package})


def _refusals(wanted: Wanted, seen: Seen) -> Iterator[Refused]:
    for package in missing(wanted, seen):
        installed = seen.installed.get(package.bare, "")
        may = wanted.replace == ANY or (wanted.replace == OLDER and package.is_newer_than(installed))
        if installed and package.version and not may:
            evidence = f"{package.bare} is {installed}, wanted {package.version}"
            yield Refused("version-change", evidence, "", wanted.advice)


def with_fallback(wanted: Wanted, deb: bool) -> Wanted:
    """The request with the fallback's source. deb: whether the node can install .deb files."""
    fallback = wanted.fallback
    if fallback is None:
        return wanted
    if fallback.source:
        return replace(wanted, source=fallback.source)
    if not (deb and fallback.deb):
        raise Refusal(f"no repository of this node has {fallback.package}", fix=fallback.advice, rule="no-repository")
    packages = [
        replace(package, deb=fallback.deb) if package.bare == fallback.package else package
        for package in wanted.packages
    ]
    return replace(wanted, packages=tuple(packages))
