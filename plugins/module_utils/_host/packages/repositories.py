# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The package repositories that this collection has configured on a node: kubeops-NAME.sources or kubeops-NAME.repo."""

from __future__ import annotations

import configparser
import contextlib
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

APT = "/etc/apt/sources.list.d"
DNF = "/etc/yum.repos.d"
# How many later minor versions are searched for a key. End-of-life repositories do not get a renewed key.
LATER_MINORS = 3
MINOR = re.compile(r"(?<=/v1\.)\d+(?=/)")
OURS = "kubeops-"
KUBERNETES = "://pkgs.k8s.io/core:/"
ONE_LINE = re.compile(r"^deb\s+\[([^\]]*)\]\s+(\S+)\s+(\S+)", re.MULTILINE)
SIGNED_BY = re.compile(r"signed-by=(/\S+)")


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


def of_apt(directory: str = APT) -> list[Repository]:
    """The repositories that the roles configured, and one configured as the Kubernetes documentation describes."""
    files = sorted(Path(directory).glob("*.sources"))
    found = [*map(_of_apt, files), *_of_lines(sorted(Path(directory).glob("*.list")))]
    return [one for one in found if not one.foreign or (KUBERNETES in one.url and one.key.startswith("/"))]


def _of_apt(path: Path) -> Repository:
    lines = [line.partition(":") for line in path.read_text("utf-8", "replace").splitlines() if line[:1] != "#"]
    fields = {name: value.strip() for name, _colon, value in lines}
    url, foreign = fields.get("URIs", ""), not path.name.startswith(OURS)
    own_key = _own_key(url, fields.get("Suites", ""))
    return Repository(path.stem, url, fields.get("Signed-By", ""), own_key, foreign, str(path))


def _of_lines(paths: Iterable[Path]) -> Iterator[Repository]:
    """deb [signed-by=/etc/apt/keyrings/kubernetes-apt-keyring.gpg] https://pkgs.k8s.io/core:/stable:/v1.36/deb/ /."""
    for path in paths:
        for options, url, suite in ONE_LINE.findall(path.read_text("utf-8", "replace")):
            key = SIGNED_BY.search(options)
            yield Repository(path.stem, url, key.group(1) if key else "", _own_key(url, suite), True, str(path))


def superfluous(repositories: Sequence[Repository]) -> list[Repository]:
    """Managed sources that an unmanaged source duplicates with another key. apt then reads no lists at all."""
    foreign = {one.url.rstrip("/"): one.key for one in repositories if one.foreign}
    return [one for one in repositories if not one.foreign and foreign.get(one.url.rstrip("/"), one.key) != one.key]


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
