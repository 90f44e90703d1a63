# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The desired and the observed state for managed_files (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

# The marker in the first line of every file that this collection's roles write. Only such files are pruned.
MARKER = "Managed by kubeops.cluster"
# Masking shorter lines of a secret file, such as a bracket, would hide half of every message.
BEGIN, END = "# BEGIN kubeops.cluster", "# END kubeops.cluster"
SHORT_LINE = 8


@dataclass(frozen=True)
class FileRequest:
    """One wanted file.

    `mode` is the numeric permission. An existing file keeps its owner and group. `validate` is a command line in which
    ``%s`` stands for a temporary copy of the new content.
    """

    path: str
    content: str = ""
    mode: int = 0o644
    present: bool = True
    secret: bool = False
    validate: str = ""
    backup: bool = True


@dataclass(frozen=True)
class FileState:
    """One observed file. `content` is None if it is missing. `mtime` is in seconds since the epoch."""

    content: bytes | None
    mode: int = 0
    owner: str = ""
    group: str = ""
    uid: int = 0
    gid: int = 0
    mtime: float = 0.0


ABSENT = FileState(content=None)


@dataclass(frozen=True)
class ServiceRequest:
    """A systemd unit that reacts to changes of the files in `when_changed` (empty: all files of the call)."""

    name: str
    state: str = "restarted"
    when_changed: tuple[str, ...] = ()
    enabled: bool | None = None
    start: bool = True
    optional: bool = False


def with_block(text: str, block: str) -> str:
    """Put the block between two marker lines, replacing an earlier block or else at the end of the text."""
    lines, wanted = text.splitlines(), [BEGIN, *block.splitlines(), END]
    if BEGIN in lines and END in lines[lines.index(BEGIN) :]:
        begin = lines.index(BEGIN)
        lines[begin : lines.index(END, begin) + 1] = wanted
    else:
        lines += wanted
    return "\n".join([*lines, ""])


def secret_texts(entries: Iterable[Mapping[str, Any]]) -> set[str]:
    """The strings to mask in output: the content and the lines of secret files, except lines of public files."""
    found: dict[bool, set[str]] = {True: set(), False: set()}
    for entry in entries:
        content = entry["content"] or ""
        lines = (line.strip() for line in content.splitlines())
        found[entry["secret"]].update((content, content.strip()), (line for line in lines if len(line) >= SHORT_LINE))
    return found[True] - found[False] - {""}


def file_request(entry: Mapping[str, Any]) -> FileRequest:
    """A checked module option as a request.

    Raises:
        ValueError: the mode is not octal, or the validate command lacks ``%s``.
    """
    validate = entry["validate"] or ""
    if validate and "%s" not in validate:
        raise ValueError(f"the validate command for {entry['path']!r} lacks %s: {validate!r}")
    try:
        mode = int(entry["mode"], 8)
    except ValueError:
        raise ValueError(f"mode of {entry['path']!r} is not octal: {entry['mode']!r}") from None
    return FileRequest(
        path=entry["path"],
        content=entry["content"] or "",
        mode=mode,
        present=entry["state"] == "present",
        secret=entry["secret"],
        validate=validate,
        backup=entry["backup"],
    )
