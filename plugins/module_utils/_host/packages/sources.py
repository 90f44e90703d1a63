# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the package sources of a node, in the formats of sources.list(5) and dnf.conf(5)."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import unquote

from ..parse import architecture

APT = "/etc/apt/sources.list.d"
DNF = "/etc/yum.repos.d"
OURS = "kubeops-"
# apt ignores other files, such as kubernetes.list.save.
APT_FILE = re.compile(r"[\w:-][\w.:-]*\.(list|sources)", re.ASCII)
ONE_LINE = re.compile(r"\s*(deb|deb-src)\s+(?:\[([^\]]*)\]\s*)?(\S+)\s+(\S+)")
SIGNED_BY = re.compile(r"signed-by=(\S+)")
FIELD = re.compile(r"([\w-]+)\s*[:=](.*)")
SECTION = re.compile(r"\[(.+)\]")
NO = ("no", "false", "off", "0", "disable", "without")


@dataclass(frozen=True)
class Entry:
    """An enabled source: a line, a deb822 stanza or a dnf section.

    lines: its place in the file, counted from 0. binary: it has more than source packages. section: dnf's ID.
    """

    file: str
    lines: range
    urls: tuple[str, ...]
    suites: tuple[str, ...] = ()
    key: str = ""
    binary: bool = True
    section: str = ""

    @property
    def managed(self) -> bool:
        """Whether this collection wrote it."""
        return Path(self.file).name.startswith(OURS)

    def has(self, url: str, suite: str) -> bool:
        """Whether it is this suite of this repository."""
        return location(url) in map(location, self.urls) and suite.rstrip("/") in [s.rstrip("/") for s in self.suites]


def location(url: str) -> str:
    """What identifies a repository for apt: its URL without scheme and login, and with the node's architecture."""
    url = url.replace("$(ARCH)", architecture(os.uname().machine))
    return unquote(re.sub(r"^[\w+]+://(?:[^/]*@)?", "", url)).rstrip("/")


def lines_of(path: str) -> list[str]:
    """The lines with their line ends. Encoded with surrogateescape, they are the same bytes again."""
    return [line.decode("utf-8", "surrogateescape") for line in Path(path).read_bytes().splitlines(keepends=True)]


def of_apt(directory: str = APT) -> list[Entry]:
    """The entries of sources.list and of the directory next to it."""
    parts = [path for path in sorted(Path(directory).glob("*")) if APT_FILE.fullmatch(path.name)]
    files = [str(path) for path in (Path(directory).with_name("sources.list"), *parts) if path.is_file()]
    return [entry for file in files for entry in (_stanzas if file.endswith(".sources") else _one_lines)(file)]


def of_dnf(directory: str = DNF) -> list[Entry]:
    """The repositories in dnf's directory."""
    return [
        entry for path in sorted(Path(directory).glob("*.repo")) if path.is_file() for entry in _sections(str(path))
    ]


def _one_lines(file: str) -> Iterator[Entry]:
    for number, line in enumerate(lines_of(file)):
        if found := ONE_LINE.match(line.partition("#")[0].replace('"', "")):
            kind, options, url, suite = found.groups()
            key = SIGNED_BY.search(options or "")
            yield Entry(file, range(number, number + 1), (url,), (suite,), key[1] if key else "", kind == "deb")


def stanza_lines(lines: Sequence[str]) -> list[range]:
    """The stanzas of a deb822 file, as apt counts them. Comments alone are none, and a line of spaces ends none."""
    ends = [number for number, line in enumerate([*lines, ""]) if not line.strip("\r\n")]
    parts = (range(before + 1, end) for before, end in zip([-1, *ends], ends))
    return [part for part in parts if any(not lines[number].startswith("#") for number in part)]


def _stanzas(file: str) -> Iterator[Entry]:
    lines = lines_of(file)
    for part in stanza_lines(lines):
        found = fields(lines[part.start : part.stop])
        if "uris" in found and found.get("enabled", "").lower() not in NO:
            urls, suites = tuple(found["uris"].split()), tuple(found.get("suites", "").split())
            binary = "deb" in found.get("types", "deb").split()
            yield Entry(file, part, urls, suites, found.get("signed-by", ""), binary)


def _sections(file: str) -> Iterator[Entry]:
    lines = lines_of(file)
    starts = {number: head[1] for number, line in enumerate(lines) if (head := SECTION.match(line))}
    for start, end in zip(starts, [*list(starts)[1:], len(lines)]):
        found = fields(lines[start + 1 : end])
        if found.get("enabled", "").lower() not in NO:
            urls = tuple(found.get("baseurl", "").replace(",", " ").split())
            yield Entry(file, range(start, end), urls, key=found.get("gpgkey", ""), section=starts[start])


def fields(lines: list[str]) -> dict[str, str]:
    """Values by lowercase name. An indented line continues a value."""
    found: dict[str, str] = {}
    name = ""
    for line in lines:
        if field := FIELD.match(line):
            name = field[1].lower()
            found[name] = field[2].strip()
        elif name and line[:1].isspace():
            found[name] = f"{found[name]} {line.strip()}".strip()
    return found
