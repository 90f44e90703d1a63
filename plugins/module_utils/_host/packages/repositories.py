# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The repositories whose keys this collection renews: those in kubeops-* files, and others' sources of Kubernetes."""

from __future__ import annotations

import configparser
import contextlib
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from . import sources
from .sources import APT, DNF, Entry, location

# End-of-life repositories do not get a renewed key, so at most this many later minor versions are searched for one.
LATER_MINORS = 20
MINOR = re.compile(r"(?<=/v1\.)\d+(?=/)")
KUBERNETES, NVIDIA = "kubeops-kubernetes", "kubeops-nvidia"
# The layout of pkgs.k8s.io. Some mirrors omit the colons.
COMMUNITY = re.compile(r"/core:?/\w+:?/v1\.\d+/deb$")


@dataclass(frozen=True)
class Repository:
    """name: the name of its file. key: the file that verifies packages or lists, or a URL for dnf.

    foreign: the repository is unmanaged, so its key may only be replaced by a renewed copy of the same key.
    """

    name: str
    url: str
    key: str
    own_key: str = ""
    foreign: bool = False
    file: str = ""

    def key_urls(self) -> Iterator[str]:
        """The URLs of its key, and of the same key in the repositories of later Kubernetes minor versions."""
        if not self.own_key:
            return
        yield self.own_key
        minor = MINOR.search(self.own_key)
        for later in range(int(minor.group()) + 1, int(minor.group()) + 1 + LATER_MINORS) if minor else ():
            yield MINOR.sub(str(later), self.own_key, count=1)


def key_setting(name: str) -> str:
    """What names a repository's signing key in the inventory, for messages."""
    return "the key of node_prep_nvidia_repository" if name == NVIDIA else "kubeops_repository_key"


def of_apt(directory: str = APT, wanted: Sequence[str] = ()) -> list[Repository]:
    """The repositories that the roles configured, and unmanaged sources of Kubernetes.

    wanted: URLs that packages will be installed from. They identify a mirror with another layout.
    """
    entries = [entry for entry in sources.of_apt(directory) if entry.binary]
    ours = [url for entry in entries if Path(entry.file).stem == KUBERNETES for url in entry.urls]
    mirrors = {_any_minor(url) for url in (*ours, *wanted) if MINOR.search(url)}
    return [
        _of_apt(entry, url)
        for entry in entries
        for url in entry.urls
        if entry.managed or COMMUNITY.search(location(url)) or _any_minor(url) in mirrors
    ]


def _any_minor(url: str) -> str:
    return MINOR.sub("", location(url))


def _of_apt(entry: Entry, url: str) -> Repository:
    """Signed-By may also be a fingerprint, several files or the key itself. Only a single file can be renewed."""
    key = entry.key if re.fullmatch(r"/[^\s,]+", entry.key) else ""
    return Repository(
        Path(entry.file).stem, url, key, _own_key(url, " ".join(entry.suites)), not entry.managed, entry.file
    )


def superfluous(repositories: Sequence[Repository]) -> list[Repository]:
    """Managed sources that an unmanaged source duplicates with another key. apt then reads no lists at all."""
    foreign = {location(repository.url): repository.key for repository in repositories if repository.foreign}
    return [
        repository
        for repository in repositories
        if not repository.foreign and foreign.get(location(repository.url), repository.key) != repository.key
    ]


def _own_key(url: str, suite: str) -> str:
    """Only a flat repository has its key next to its package lists."""
    return f"{url.rstrip('/')}/Release.key" if suite == "/" else ""


def of_dnf(directory: str = DNF) -> list[Repository]:
    """The repositories in yum and dnf files."""
    return [_of_dnf(path) for path in sorted(Path(directory).glob("kubeops-*.repo"))]


def _of_dnf(path: Path) -> Repository:
    parser = configparser.RawConfigParser(strict=False)
    # dnf itself reports a file with syntax errors.
    with contextlib.suppress(configparser.Error):
        parser.read_string(path.read_text("utf-8"))
    fields = dict(parser[path.stem]) if parser.has_section(path.stem) else {}
    url = fields.get("baseurl", "")
    return Repository(
        path.stem, url, fields.get("gpgkey", "").replace("file://", "", 1), f"{url.rstrip('/')}/repodata/repomd.xml.key"
    )
