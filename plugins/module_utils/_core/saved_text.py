# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decodes the text files of users: UTF-8, with or without a byte order mark (pure)."""

from __future__ import annotations

import codecs

from .errors import KubeopsError

# UTF-32 begins like UTF-16, so it comes first.
_MARKS = {
    "UTF-32": (codecs.BOM_UTF32_LE, codecs.BOM_UTF32_BE),
    "UTF-16": (codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE),
}


class NotUtf8Error(KubeopsError, ValueError):
    """A file that is not UTF-8 text."""


def other_encoding(data: bytes) -> str:
    """The encoding that the byte order mark shows; empty for that of UTF-8, and without one."""
    return next((name for name, marks in _MARKS.items() if data.startswith(marks)), "")


def has_mark(data: bytes) -> bool:
    """Whether the data starts with a byte order mark, which many programs treat as text."""
    return data.startswith(codecs.BOM_UTF8) or bool(other_encoding(data))


def read(data: bytes) -> str:
    """Return the text without a byte order mark and with LF line endings. The caller adds the file to a ValueError."""
    try:
        text = data.decode("utf-8-sig")
    except UnicodeDecodeError as error:
        encoding, line = other_encoding(data), error.object.count(b"\n", 0, error.start) + 1
        problem = f"it is encoded in {encoding}" if encoding else f"line {line} is not valid UTF-8"
        raise ValueError(f"{problem}; save the file as UTF-8") from None
    return text.replace("\r\n", "\n").replace("\r", "\n")


def of_file(path: str, data: bytes) -> str:
    """Like read, with an error that names the file."""
    try:
        return read(data)
    except ValueError as error:
        raise NotUtf8Error(f"{path} cannot be read: {error}") from None
