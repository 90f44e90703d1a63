# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes TOML 1.0 (https://toml.io/en/v1.0.0), and reads a subset: Python 3.9 has no parser. Pure."""

from __future__ import annotations

import json
import math
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any

_BARE_KEY = re.compile(r"[A-Za-z0-9_-]+\Z")
_PART = r"""(?:[A-Za-z0-9_-]+|"[^"\\]*"|'[^']*')"""
_KEYS = rf"{_PART}(?:\s*\.\s*{_PART})*"
_HEADER = re.compile(rf"\[\s*({_KEYS})\s*\]\s*(?:#.*)?")
_ARRAY_HEADER = re.compile(rf"\[\[({_KEYS})\]\]")
_SETTING = re.compile(rf"({_KEYS})\s*=\s*(.+)")
_STRING = re.compile(r""""(?:[^"\\]|\\.)*"|'([^']*)'|#.*""")


def loads(text: str, *, table_arrays: bool = False) -> dict[str, Any]:
    """Read tables, and strings, numbers, Booleans and arrays that fit on one line. table_arrays: also [[name]].

    Raises ValueError for anything else. It names the line but does not quote it, because it may be secret.
    """
    document: dict[str, Any] = {}
    table, lines = document, [line.strip() for line in text.splitlines()]
    for number, line in enumerate(lines, 1):
        if table_arrays and (header := _ARRAY_HEADER.fullmatch(line)):
            table = _appended(document, _parts(header[1]), number)
        elif line and not line.startswith("#"):
            table = _read(document, table, line, number)
    return document


def _read(document: dict[str, Any], table: dict[str, Any], line: str, number: int) -> dict[str, Any]:
    """Add a line to the document, and return the table of the next one."""
    with suppress(ValueError, TypeError, AttributeError):
        if header := _HEADER.fullmatch(line):
            return _below(document, _parts(header[1]))
        if setting := _SETTING.fullmatch(line):
            *parents, key = _parts(setting[1])
            _below(table, parents)[key] = json.loads(_STRING.sub(_as_json, setting[2]))
            return table
    raise ValueError(f"line {number} has syntax that is not supported")


def _appended(document: dict[str, Any], path: Sequence[str], number: int) -> dict[str, Any]:
    table: dict[str, Any] = {}
    try:
        _below(document, path[:-1]).setdefault(path[-1], []).append(table)
    except AttributeError:
        raise ValueError(f"line {number} redefines a key") from None
    return table


def _parts(keys: str) -> list[str]:
    return [part[1:-1] if part[0] in "\"'" else part for part in re.findall(_PART, keys)]


def _below(table: dict[str, Any], path: Sequence[str]) -> dict[str, Any]:
    for key in path:
        found: Any = table.setdefault(key, {})
        table = found[-1] if _is_table_array(found) else found
    return table


def _as_json(found: re.Match[str]) -> str:
    """A literal string gets double quotes, and a comment is removed."""
    return json.dumps(found[1]) if found[1] is not None else "" if found[0].startswith("#") else found[0]


def dumps(document: Mapping[str, Any]) -> str:
    """The document as TOML: scalars first, then tables, in the order of the mapping.

    Raises:
        ValueError: a value that TOML cannot represent (null, NaN in lists of tables, other objects); names its path.
    """
    return "\n".join(_table((), document)).lstrip("\n") + "\n"


def _table(path: tuple[str, ...], table: Mapping[str, Any]) -> Iterator[str]:
    for key, value in table.items():
        if not _is_table(value) and not _is_table_array(value):
            yield f"{_key(key)} = {_value((*path, key), value)}"
    for key, value in table.items():
        inner = (*path, str(key))
        if _is_table(value):
            if not value or any(not _is_table(item) for item in value.values()):
                yield f"\n[{_dotted(inner)}]"
            yield from _table(inner, value)
        elif _is_table_array(value):
            for item in value:
                yield f"\n[[{_dotted(inner)}]]"
                yield from _table(inner, item)


def _is_table(value: Any) -> bool:
    return isinstance(value, Mapping)


def _is_table_array(value: Any) -> bool:
    return _is_array(value) and bool(value) and all(isinstance(item, Mapping) for item in value)


def _is_array(value: Any) -> bool:
    return isinstance(value, Sequence) and not isinstance(value, (str, bytes))


def _dotted(path: tuple[str, ...]) -> str:
    return ".".join(_key(part) for part in path)


def _key(key: Any) -> str:
    return str(key) if _BARE_KEY.match(str(key)) else _string(str(key))


def _string(text: str) -> str:
    # JSON's escapes are valid in TOML, but TOML also requires escaping DEL. A lone surrogate is invalid.
    if any("\ud800" <= char <= "\udfff" for char in text):
        raise ValueError(f"TOML cannot represent the text {text!r}")
    return json.dumps(text, ensure_ascii=False).replace("\x7f", "\\u007f")


def _value(path: tuple[str, ...], value: Any) -> str:
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, str):
        return _string(value)
    if isinstance(value, int):
        return str(value)
    if isinstance(value, float):
        return _float(value)
    if _is_array(value):
        return "[" + ", ".join(_value(path, item) for item in value) + "]"
    if isinstance(value, Mapping):
        return "{" + ", ".join(f"{_key(key)} = {_value((*path, key), item)}" for key, item in value.items()) + "}"
    raise ValueError(f"TOML cannot represent {'.'.join(map(str, path))}: {value!r}")


def _float(value: float) -> str:
    if math.isnan(value):
        return "nan"
    if math.isinf(value):
        return "inf" if value > 0 else "-inf"
    # Python's notation 1e+16 is valid TOML.
    return repr(value)
