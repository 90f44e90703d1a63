# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes what an upgrade will find in a node's package sources. Changes nothing."""

from __future__ import annotations

import os
import re
import tempfile
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime
from pathlib import Path
from shlex import quote
from typing import Optional, TypedDict

from ..._core.finding import URL_LOGIN
from ..._core.runner import Runner
from ..._version.version import KubeVersion
from . import apt, repositories, retired, sources
from .keys import Named, Search, described, held_key
from .repositories import Repository
from .sources import Entry

# Only parses the sources.
PARSE = ("apt-get", "indextargets", "--no-release-info")
TIMEOUT_SECONDS = 60.0
# dpkg leaves numbered files here when it is interrupted, and apt then installs nothing (apt-pkg/deb/debsystem.cc).
JOURNAL = "/var/lib/dpkg/updates"
# apt-pkg/sourcelist.cc and apt-pkg/deb/debmetaindex.cc
MALFORMED = re.compile(r"(?:line|entry|stanza) (\d+) in (?:source list|list file|sources file) (/\S+)")
UNPARSED = re.compile(r"Unable to parse (?:package )?file (/\S+)")
CONFLICT = re.compile(r"Conflicting values set for option \S+ regarding source (\S+) (\S*?):?(?:\s|$)")


# A file with the lines to disable, or with None for all of it.
Fault = tuple[str, Optional[range]]


class Retired(TypedDict):
    """A source that the upgrade disables."""

    file: str
    url: str


class Expired(TypedDict):
    """A signing key that the upgrade renews."""

    file: str
    date: str


class Survey(TypedDict):
    """error: why apt cannot read its sources, or empty. command: disables the sources at fault, if they are known.

    interrupted: dpkg did not finish. unsigned: why the first repository of the upgrade has no valid key, or empty.
    """

    retired: list[Retired]
    expired: list[Expired]
    error: str
    command: str
    interrupted: bool
    unsigned: str


def of_node(runner: Runner, moment: datetime, directory: str = sources.APT) -> Survey:
    """An unreachable source is no obstacle: apt continues without it, and dnf is told to."""
    deb = bool(runner.which("apt-get"))
    entries = sources.of_apt(directory) if deb else sources.of_dnf()
    known = repositories.of_apt(directory) if deb else repositories.of_dnf()
    gone = retired.among(entries)
    removed = {repository.file for repository in repositories.superfluous(known)}
    error, command = (
        _obstacle(runner, directory, entries, [*gone, *(e for e in entries if e.file in removed)]) if deb else ("", "")
    )
    return Survey(
        retired=[Retired(file=entry.file, url=sources.location(entry.urls[0])) for entry in gone],
        expired=_expired(known, moment),
        error=URL_LOGIN.sub("//***@", error),
        command=command,
        interrupted=deb and interrupted(),
        unsigned="",
    )


def interrupted(journal: str = JOURNAL) -> bool:
    """A running dpkg has such files too, and holds the lock."""
    if not any(path.name.isdigit() for path in Path(journal).glob("*")):
        return False
    try:
        with Path(journal).with_name("lock").open("rb") as lock:
            os.lockf(lock.fileno(), os.F_TEST, 0)
    except FileNotFoundError:  # forums advise deleting it
        return True
    except (BlockingIOError, PermissionError):
        return False
    return True


def first_repository(base: str, installed: str, target: str, key: str) -> Repository | None:
    """The apt repository of an upgrade's first step; None if there is no step, or if an unmanaged source has it."""
    try:
        last = KubeVersion.parse(target)
        now = KubeVersion.parse(installed) if installed else None
    except ValueError:  # other rules report an invalid version
        return None
    url = f"{base}/v{min(now.line.plus(1), last.line) if now else last.line}/deb/"
    if (now and now >= last) or apt.others_have(url, "/"):
        return None
    return Repository(repositories.KUBERNETES, url, key, f"{url}Release.key")


def unsigned(repository: Repository, named: Named, fetch: Callable[[str], bytes], moment: datetime) -> str:
    """Why the upgrade would find no valid key, or empty. Downloads nothing if the node has one."""
    search = Search(repository, fetch, moment, always=False)
    try:
        renewal = search.renewal(named)
    except ValueError as error:
        return f"kubeops_repository_key: {error}"
    key = renewal.key if renewal else held_key(repository.key)
    if key and key.valid_at(moment):
        return ""
    return URL_LOGIN.sub("//***@", ". ".join([f"{repository.url} has {described(key)}", *search.complaints[:1]]))


def _expired(known: Sequence[Repository], moment: datetime) -> list[Expired]:
    keys = {repository.key: held_key(repository.key) for repository in known if repository.key.startswith("/")}
    return [
        Expired(file=file, date=f"{key.expires:%Y-%m-%d}")
        for file, key in keys.items()
        if key and not key.valid_at(moment)
    ]


def _obstacle(runner: Runner, directory: str, entries: Sequence[Entry], leaving: Sequence[Entry]) -> tuple[str, str]:
    """apt's first error, and a command that disables all causes. leaving: the entries that the upgrade disables."""
    error = _error(runner)
    line = _malformed(error, ())
    if not error or any((entry.file, entry.lines) == line or entry in _rivals(error, entries) for entry in leaving):
        return "", ""
    return error, " && ".join(_disabling(*fault) for fault in _all_faults(runner, directory, error, entries))


def _error(runner: Runner, *options: str) -> str:
    done = runner.run([*PARSE, *options], env={"LC_ALL": "C"}, timeout=TIMEOUT_SECONDS, check=False)
    errors = (line[3:] for line in done.stderr.splitlines() if line.startswith("E: "))
    return next(errors, f"exit code {done.rc}") if done.rc else ""


def _all_faults(runner: Runner, directory: str, error: str, entries: Sequence[Entry]) -> list[Fault]:
    """apt names only one fault at a time, so each is disabled in a copy of the sources, which apt then reads."""
    found: list[Fault] = []
    main = Path(directory).with_name("sources.list")
    texts = {str(path): sources.lines_of(str(path)) for path in (main, *Path(directory).glob("*")) if path.is_file()}
    with tempfile.TemporaryDirectory() as copy:
        Path(copy + directory).mkdir(parents=True)
        options = ("-o", f"Dir::Etc::SourceList={copy}{main}", "-o", f"Dir::Etc::SourceParts={copy}{directory}")
        while faults := [fault for fault in _faults(error, entries, texts, found) if fault not in found]:
            found += faults
            for file, lines in texts.items():
                disabled = {number for name, part in found if name == file for number in part or range(len(lines))}
                text = "".join(f"#{line}" if number in disabled else line for number, line in enumerate(lines))
                Path(copy + file).write_bytes(text.encode("utf-8", "surrogateescape"))
            entries = [entry for entry in entries if (entry.file, entry.lines) not in found]
            error = _error(runner, *options).replace(copy, "")
    return found


def _faults(
    error: str, entries: Sequence[Entry], texts: Mapping[str, Sequence[str]], found: Sequence[Fault]
) -> list[Fault]:
    malformed, unparsed = _malformed(error, found), UNPARSED.search(error)
    file = malformed[0] if malformed else unparsed[1] if unparsed else ""
    if len(texts.get(file, ())) > 1 and all(entry.file != file for entry in entries):
        return [(file, None)]
    if malformed and file in texts:
        return [malformed]
    if unparsed and file in texts:  # apt names no stanza if one is not even made of fields
        return [(file, part) for part in sources.stanza_lines(texts[file]) if _is_garbled(texts[file], part)]
    rivals = _rivals(error, entries)
    others = [entry for entry in rivals[1:] if entry.key != rivals[0].key and len(entry.urls) == len(entry.suites) == 1]
    return [(entry.file, entry.lines) for entry in others]


def _malformed(error: str, disabled: Sequence[Fault]) -> Fault | None:
    """The entry that apt names. In a deb822 file, its number counts the stanzas that are not disabled."""
    found = MALFORMED.search(error)
    if not found:
        return None
    number, file = int(found[1]), found[2]
    if not file.endswith(".sources"):
        return file, range(number - 1, number)
    stanzas = [part for part in sources.stanza_lines(sources.lines_of(file)) if (file, part) not in disabled]
    return (file, stanzas[number - 1]) if 0 < number <= len(stanzas) else None


def _is_garbled(lines: Sequence[str], stanza: range) -> bool:
    return any(":" not in line and line[0] not in "# \t" for line in lines[stanza.start : stanza.stop])


def _rivals(error: str, entries: Sequence[Entry]) -> list[Entry]:
    conflict = CONFLICT.search(error)
    return [entry for entry in entries if conflict and entry.has(conflict[1], conflict[2])]


def _disabling(file: str, lines: range | None) -> str:
    if lines is None:  # apt ignores this suffix without a notice (Dir::Ignore-Files-Silently)
        return f"mv --backup=numbered {quote(file)} {quote(file + '.disabled')}"
    return f"sed -i '{lines.start + 1},{lines.stop}s/^/#/' {quote(file)}"
