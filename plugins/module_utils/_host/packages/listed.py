# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists the Kubernetes versions in the package repositories, using the node's package manager.

The package manager knows the node's proxies, certificates and credentials. Its configuration is not changed.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Sequence

from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._version.version import KubeVersion, Minor
from . import aside
from .aside import CONNECT_SECONDS

PACKAGE = "kubeadm"
TIMEOUT_SECONDS = 120.0


def minors(running: Sequence[KubeVersion], target: KubeVersion) -> list[Minor]:
    """The minor versions of an upgrade path, from the newest running version to the target."""
    oldest = min(max(running, default=target), target).line
    return [oldest.plus(step) for step in range(target.minor - oldest.minor + 1)]


def versions(runner: Runner, url: str, lines: Sequence[Minor]) -> tuple[list[KubeVersion], str]:
    """The versions in the repositories below url, oldest first, and the package manager's errors."""
    listed, complaint = _apt(url, lines) if runner.which("apt-get") else _dnf(runner, url, lines)
    return sorted(set(parsed(listed))), complaint


def parsed(listed: str) -> Iterator[KubeVersion]:
    """Versions in lines such as " kubeadm | 1.36.3-1.1 | https://..." of apt, or "1.36.3" of dnf."""
    for line in listed.splitlines():
        version = line.split("|")[1] if "|" in line else line
        with contextlib.suppress(ValueError):
            yield KubeVersion.parse(version.strip().partition("-")[0])


def _apt(url: str, lines: Sequence[Minor]) -> tuple[str, str]:
    """Nothing is installed from these lists, so they need no signing key."""
    with aside.directory() as directory:
        sources = directory / "sources.list"
        sources.write_text("".join(f"deb [trusted=yes] {url}/v{line}/deb/ /\n" for line in lines), encoding="utf-8")
        settings = {
            "Dir::Etc::SourceList": sources,
            "Dir::Etc::SourceParts": "-",
            "Dir::State::status": "/dev/null",
            "APT::Sandbox::User": "root",
            "Acquire::Retries": 0,
        }
        apt = aside.Apt(directory, settings)
        __, complaint = _output(apt, ["apt-get", "update"])
        found, __ = _output(apt, ["apt-cache", "madison", PACKAGE])
    return found, complaint


def _dnf(runner: Runner, url: str, lines: Sequence[Minor]) -> tuple[str, str]:
    """Query each repository separately: dnf stops at the first one that does not exist."""
    limits = (f"--setopt=timeout={CONNECT_SECONDS}", "--setopt=retries=1")
    query = ("repoquery", "--queryformat=%{version}\n", PACKAGE)
    asked = []
    for line in lines:
        only = (f"--repofrompath=kubeops-{line},{url}/v{line}/rpm/", f"--repo=kubeops-{line}")
        argv = ("dnf", "--quiet", *only, *limits, *query)
        asked.append(_output(runner, argv))
    return "\n".join(found for found, _complaint in asked), "\n".join(complaint for _found, complaint in asked)


def _output(runner: Runner, argv: Sequence[str]) -> tuple[str, str]:
    """Return the command's output and its errors. A timeout is reported as an error."""
    try:
        done = runner.run(argv, timeout=TIMEOUT_SECONDS, check=False)
    except KubeopsError as error:
        return "", str(error)
    return done.stdout, done.stderr
