# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps chart values out of diffs and messages (pure).

Nothing tells which values are secret, and charts render them anywhere: into ConfigMaps, arguments and annotations. So
every string counts as secret, except below the keys in PUBLIC.
"""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Iterator
from typing import Any
from urllib.parse import quote, quote_plus

HIDDEN = "(hidden)"
PUBLIC = (
    "apiVersion",
    "kind",
    "name",
    "namespace",
    "image",
    "repository",
    "registry",
    "tag",
    "digest",
    "cpu",
    "memory",
)
# Shorter strings are hidden only as whole words. Numbers with fewer digits are ports and counts.
SHORT, DIGITS = 6, 6
_TEMPLATE = re.compile(r"\{\{.*?\}\}|\n")
_BASE64 = re.compile(r"[A-Za-z0-9+/]{8,}={0,2}")


class Redactor:
    """Replaces the strings of some values, also where a template has escaped or encoded them."""

    def __init__(self, *values: Any) -> None:
        found = {form for text in _strings(list(values)) for form in _forms(text)}
        patterns = [
            re.escape(text) if len(text) >= SHORT else rf"(?<![^\W_]){re.escape(text)}(?![^\W_])"
            for text in sorted(found, key=len, reverse=True)
        ]
        self._pattern = re.compile("|".join(patterns) or r"(?!)")

    def __call__(self, text: str) -> str:
        return self._pattern.sub(HIDDEN, _BASE64.sub(self._encoded, text))

    def _encoded(self, word: re.Match[str]) -> str:
        try:
            decoded = base64.b64decode(word[0]).decode()
        except ValueError:  # an ordinary word
            return word[0]
        return HIDDEN if self._pattern.search(decoded) else word[0]


def _strings(value: Any, key: str = "") -> Iterator[str]:
    if isinstance(value, dict):
        for name, inner in value.items():
            yield from _strings(inner, name)
    elif isinstance(value, list):
        for inner in value:
            yield from _strings(inner, key)
    elif key not in PUBLIC and (isinstance(value, str) or (isinstance(value, int) and len(str(value)) >= DIGITS)):
        yield str(value)


def _forms(text: str) -> Iterator[str]:
    """Charts indent each line, and may expand templates in it. Go's JSON escapes the characters of HTML."""
    for part in map(str.strip, _TEMPLATE.split(text)):
        if any(character.isalnum() for character in part) or len(part) >= SHORT:
            escaped = json.dumps(part, ensure_ascii=False)[1:-1]
            yield from (part, escaped, quote(part, safe=""), quote_plus(part), part.replace("'", "''"))
            yield re.sub(r"[<>&]", lambda found: f"\\u{ord(found[0]):04x}", escaped)
            yield base64.b64encode(part.encode()).decode("ascii")
