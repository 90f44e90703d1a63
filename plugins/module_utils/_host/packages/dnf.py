# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Packages with dnf."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from ..._core.files import read_text
from ..._core.runner import Runner
from ..files.model import MARKER, FileRequest
from .model import Package, Seen, Source, Wanted

QUERY = ("rpm", "--query", "--queryformat", "%{VERSION}-%{RELEASE}\n")
# Lock files of the versionlock plugin and of dnf 5.
LOCKS = ("/etc/dnf/plugins/versionlock.list", "/etc/dnf/versionlock.toml")


def locks(text: str, names: Sequence[str]) -> list[str]:
    """The names locked in a file of LOCKS, as kubelet-0:1.36.2-150500.1.1.* or as name = "kubelet"."""
    return [name for name in names if re.search(rf'^(name = "{re.escape(name)}"|{re.escape(name)}-\d)', text, re.M)]


def _without_excludes(wanted: Wanted | None) -> list[str]:
    """The repository's file excludes the held packages from every other command."""
    return [f"--setopt=disable_excludes={wanted.source.name}"] if wanted and wanted.source and wanted.hold else []


class Dnf:
    """The dnf of a node."""

    deb = False

    def __init__(self, runner: Runner) -> None:
        self._runner = runner

    def observe(self, wanted: Wanted) -> Seen:
        """Installed versions. Packages that the repository file excludes from updates count as held."""
        found = {package.bare: self._version(package.bare) for package in wanted.packages}
        return Seen({name: version for name, version in found.items() if version}, frozenset(wanted.hold))

    def _version(self, name: str) -> str:
        """The version of the package, or of one that provides it. rpm also prints "not installed" on stdout."""
        for argv in ((*QUERY, name), (*QUERY, "--whatprovides", name)):
            result = self._runner.run(argv, check=False)
            if result.rc == 0:
                return result.stdout.split()[-1]
        return ""

    def files(self, source: Source, wanted: Wanted) -> list[FileRequest]:
        """The repository file, with excludes that only this module overrides."""
        lines = [
            f"# {MARKER}",
            f"[{source.name}]",
            f"name={source.title}",
            f"baseurl={source.url.replace('{format}', 'rpm')}",
            "enabled=1",
            "gpgcheck=1",
            f"gpgkey={source.gpgkey.replace('{format}', 'rpm')}",
            "skip_if_unavailable=1",
            *([f"exclude={' '.join(wanted.hold)}"] if wanted.hold else []),
        ]
        return [FileRequest(f"/etc/yum.repos.d/{source.name}.repo", "\n".join([*lines, ""]))]

    def offers(self, name: str) -> bool:
        """Whether a repository has the package."""
        return bool(self._runner.run(["dnf", "--quiet", "repoquery", name]).stdout.strip())

    def versions(self, name: str, wanted: Wanted | None = None) -> list[str]:
        """Versions of the package that the repositories have. dnf 5 does not add a line break itself."""
        query = ["dnf", "--quiet", *_without_excludes(wanted), "repoquery", "--queryformat=%{version}\\n", name]
        return self._runner.run(query).stdout.split()

    def install(self, packages: Sequence[Package], wanted: Wanted, seen: Seen) -> None:
        """Install, or download, these packages."""
        only = ["--downloadonly"] if all(package.downloaded for package in packages) else []
        names = [f"{package.name}-{package.version}" if package.version else package.name for package in packages]
        with self._unlocked([package.bare for package in packages]):
            self._runner.run(["dnf", "--assumeyes", *_without_excludes(wanted), "install", *only, *names])

    @contextmanager
    def _unlocked(self, names: Sequence[str]) -> Iterator[None]:
        """Move an operator's version lock to the new version. Otherwise it would hide that version."""
        locked = locks("".join(read_text(path) or "" for path in LOCKS), names)
        if locked:
            self._runner.run(["dnf", "versionlock", "delete", *locked])
        try:
            yield
        finally:
            if locked:
                self._runner.run(["dnf", "versionlock", "add", *locked])

    def hold(self, names: Sequence[str]) -> None:
        """Nothing to do, see observe."""
