# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrades a node's packages, except those that must keep their version or their minor version."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase

from ..._core.errors import KubeopsError
from ..._core.plan import Plan, Step
from ..._core.runner import Runner
from ..._version.version import numbers
from . import apt, retired
from .apt import APT, QUERY, rows
from .manager import of_node
from .model import Package, Wanted

UPGRADE, INSTALL, REMOVE = "upgrade", "install", "remove"
# needrestart may restart services other than the cluster's here: the node is drained.
NONINTERACTIVE = {"DEBIAN_FRONTEND": "noninteractive"}
# "Inst libc6 [2.36-9] (2.36-10 Debian:12.1/stable [amd64])", without the first version if it is new; "Remv libold [1]".
SIMULATED = re.compile(r"^(Inst|Remv) (\S+)(?: \[(\S+)\])?(?: \((\S+))?", re.MULTILINE)
# "libc.x86_64    2.34-100.el9    baseos"; obsolete packages follow after a headline.
LISTED = re.compile(r"^(\S+)\.\w+\s+(\S+)\s+\S+\s*$", re.MULTILINE)


@dataclass(frozen=True)
class Line:
    """An installed package that stays on its minor version, and the versions that the repositories have."""

    name: str
    installed: str
    offered: tuple[str, ...]

    @property
    def beyond(self) -> list[str]:
        """The offered versions of later minor versions."""
        return [version for version in self.offered if _minor(version) > _minor(self.installed)]

    @property
    def within(self) -> list[str]:
        """The offered versions of the installed minor version."""
        return [version for version in self.offered if _minor(version) == _minor(self.installed)]

    @property
    def warning(self) -> str:
        """Says what is held back, because the repository may no longer publish fixes for this minor version."""
        minor, newest = (".".join(map(str, max(map(_minor, versions)))) for versions in ([self.installed], self.beyond))
        return (
            f"{self.name} stays on {minor}, although {newest} is available. To change its minor version, set "
            "kubeops_container_runtime_version and run patch_nodes."
        )


def _minor(version: str) -> tuple[int, ...]:
    """Major and minor version, after an optional epoch; empty if the version has another form."""
    found = numbers(version.split(":", 1)[-1])[:2]
    return found if len(found) == 2 else ()


def _lines(runner: Runner, names: Sequence[str]) -> list[Line]:
    """The packages that an upgrade would move to another minor version."""
    manager = of_node(runner)
    seen = manager.observe(Wanted(tuple(map(Package, names))))
    installed = [name for name in names if _minor(seen.installed.get(name, "")) and name not in seen.held]
    lines = (Line(name, seen.installed[name], tuple(manager.versions(name))) for name in installed)
    return [line for line in lines if line.beyond]


def _newest_patch(runner: Runner, line: Line) -> str:
    """dpkg decides the order of versions. The installed one may be newer than all that are offered."""
    newest = line.installed
    for version in line.within:
        if runner.run(["dpkg", "--compare-versions", version, "gt", newest], check=False).rc == 0:
            newest = version
    return newest


def upgrade(runner: Runner, keep: Sequence[str], check_mode: bool, keep_minor: Iterable[str] = ()) -> Plan:
    """What was upgraded, or would be.

    keep: patterns of package names that are not changed. keep_minor: names of packages that get only patch releases.
    """
    lines = _lines(runner, [name for name in keep_minor if not any(fnmatchcase(name, pattern) for pattern in keep)])
    if runner.which("apt-get"):
        # Versions are named because a hold would remain after an interrupted run. Without --only-upgrade, apt would
        # mark these packages as manually installed.
        listed_now = runner.run(QUERY).stdout
        lines = [line for line in lines if named(listed_now, [line.name])]  # not those that another package provides
        patches = [f"{line.name}={_newest_patch(runner, line)}" for line in lines]
        argv = [*APT, "--only-upgrade", "dist-upgrade", *named(listed_now, keep), *patches]
        steps = simulated(runner.run([*argv, "--simulate"]).stdout)
    else:
        beyond = sorted({f"{line.name}-{version}" for line in lines for version in line.beyond})
        excluded = [*(f"--exclude={pattern}" for pattern in (*keep, *beyond)), *retired.dnf_options()]
        argv = ["dnf", "--assumeyes", *excluded, "upgrade"]
        # Exit code 100 means that updates are available.
        result = runner.run(["dnf", "--quiet", *excluded, "check-update"], check=False)
        if result.rc not in (0, 100):
            raise KubeopsError("dnf cannot list the updates", result.stderr.strip(), "repair the package repositories")
        steps = listed(result.stdout) if result.rc == 100 else []
    if steps and not check_mode:
        automatic = _automatically_installed(runner, lines)
        apt.run(runner, argv, env=NONINTERACTIVE)  # dnf waits by itself
        if automatic:
            apt.run(runner, ["apt-mark", "auto", *automatic])
    return Plan(tuple(steps), warnings=tuple(line.warning for line in lines))


def _automatically_installed(runner: Runner, lines: Sequence[Line]) -> list[str]:
    """apt marks a package as manually installed when it upgrades it by name."""
    if not lines or not runner.which("apt-mark"):
        return []
    return runner.run(["apt-mark", "showauto", *(line.name for line in lines)]).stdout.split()


def named(listed: str, keep: Sequence[str]) -> list[str]:
    """The installed packages to keep, with their versions. Held packages need no extra protection."""
    return [
        f"{name}={version}"
        for name, state, version, _provided in rows(listed)
        if state.startswith("ii") and any(fnmatchcase(name, pattern) for pattern in keep)
    ]


def simulated(output: str) -> list[Step]:
    """Parse the output of apt's simulation."""
    return [
        Step(REMOVE if action == "Remv" else UPGRADE if old else INSTALL, name, f"{old or 'none'} to {new or 'none'}")
        for action, name, old, new in SIMULATED.findall(output)
    ]


def listed(output: str) -> list[Step]:
    """Parse the updates that dnf lists."""
    return [Step(UPGRADE, name, f"to {new}") for name, new in LISTED.findall(output.partition("Obsoleting")[0])]
