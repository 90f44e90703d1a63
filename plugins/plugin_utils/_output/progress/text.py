# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures terminal text and removes control characters (pure)."""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Iterable

# Escape sequences, and control characters except tabs and line breaks.
_STEERING = re.compile("\x1b\\[[0-?]*[ -/]*[@-~]|\x1b\\][^\x07\x1b]*(?:\x07|\x1b\\\\)?|[\x00-\x08\x0b-\x1f\x7f-\x9f]")
_LEFT_OUT = "..."


def harmless(text: str) -> str:
    """Remove colours and other control sequences, which command output may contain."""
    return _STEERING.sub("", text).rstrip()


def width(text: str) -> int:
    """The width of the text in columns."""
    return sum(_columns(character) for character in text)


def _columns(character: str) -> int:
    if unicodedata.category(character) in ("Mn", "Me", "Cf"):
        return 0
    return 2 if unicodedata.east_asian_width(character) in "WF" else 1


def cut(text: str, columns: int) -> str:
    """Truncate the text to one line of the given width."""
    text = " ".join(harmless(text).split())
    if width(text) <= columns:
        return text
    while text and width(text) > columns - len(_LEFT_OUT):
        text = text[:-1]
    return (text.rstrip(" .,") + _LEFT_OUT)[: max(columns, 0)]


def indented(text: str, indentation: str) -> str:
    """Indent every line."""
    return "\n".join(f"{indentation}{line}".rstrip() for line in text.splitlines())


def in_order(hosts: Iterable[str]) -> list[str]:
    """w2 comes before w10."""
    return sorted(
        hosts, key=lambda name: [int(part) if part.isdecimal() else part for part in re.split(r"(\d+)", name)]
    )
