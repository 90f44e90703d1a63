# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Converts strings to a variable's type (pure).

The command line and AWX surveys give only strings. A list can be a,b, JSON, or one item per line.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from typing import Any

import yaml

BOOLEANS = {"yes": True, "true": True, "on": True, "1": True, "no": False, "false": False, "off": False, "0": False}
# Choices that YAML reads as booleans.
SWITCHES = {True: ("on", "yes", "true"), False: ("off", "no", "false")}
_NUMBER = re.compile(r"-?\d+(\.\d+)?")
_PAIR = re.compile(r"\s*([^\s=,]+)=([^,\n]*)")


class NotRead(ValueError):  # noqa: N818 - describes the value, not a program error
    """The value cannot be converted to the type."""


class _TextLoader(yaml.BaseLoader):
    """Every scalar is a string, so 1.40 and 0644 keep their digits. null is the empty one."""

    def construct_scalar(self, node: Any) -> str:
        return "" if not node.style and node.value in ("~", "null", "Null", "NULL") else str(node.value)

    def construct_mapping(self, node: Any, deep: bool = False) -> dict[Any, Any]:
        mapping = super().construct_mapping(node, deep)
        if len(mapping) < len(node.value):  # PyYAML would drop all but the last value of a key
            raise NotRead
        return mapping


def read(value: Any, kind: str, choices: Sequence[Any] = (), words: bool = False) -> Any:
    """The value as str, int, float, bool, list or dict; raises NotRead.

    words: keep nested values as strings, so that `gpu=true` gives 'true'.
    """
    if kind in ("list", "dict"):
        return _collection(value, kind, words)
    if kind == "bool":
        return _switch(value)
    if kind in ("int", "float"):
        return _number(value, kind)
    return _text(value, choices) if kind == "str" else value


def _collection(value: Any, kind: str, words: bool) -> Any:
    if isinstance(value, Mapping if kind == "dict" else (list, tuple)):
        return value
    if not isinstance(value, str):
        raise NotRead
    text = value.strip()
    if not text:
        return [] if kind == "list" else {}
    found = _document(text, words)
    if isinstance(found, list if kind == "list" else dict):
        return found
    if text[0] in "[{":
        raise NotRead
    return _items(text) if kind == "list" else _pairs(text, words)


def _document(text: str, words: bool) -> Any:
    """The text parsed as JSON or YAML; None if it is neither."""
    try:
        return json.loads(text)
    except ValueError:
        pass
    try:
        found = _TextLoader(text).get_single_data()
    except yaml.YAMLError:
        return None
    return found if words or found is None else _typed(found)


def _typed(value: Any) -> Any:
    """Convert booleans and integers, which were parsed as strings."""
    if isinstance(value, dict):
        return {key: _typed(inner) for key, inner in value.items()}
    if isinstance(value, list):
        return [_typed(inner) for inner in value]
    if value.lower() in ("true", "false"):
        return value.lower() == "true"
    return json.loads(value) if re.fullmatch(r"-?(0|[1-9]\d*)", value) else value


def _items(text: str) -> list[str]:
    """a,b or one item per line."""
    parts = (part.strip() for part in re.split(r"[,;\n]", text))
    return [part.strip("\"'") for part in parts if part]


def _pairs(text: str, words: bool) -> dict[str, Any]:
    """a=b,c=d as in kubectl and in feature gate flags."""
    parts = [part for part in re.split(r"[,\n]", text) if part.strip()]
    pairs = [match.groups() for part in parts if (match := _PAIR.fullmatch(part))]
    if len(pairs) != len(parts):
        raise NotRead
    return {name: given.strip() if words else _typed(given.strip()) for name, given in pairs}


def _switch(value: Any) -> bool:
    known = BOOLEANS.get(str(value).strip().lower())
    if known is None:
        raise NotRead
    return known


def _number(value: Any, kind: str) -> int | float:
    if isinstance(value, bool) or not _NUMBER.fullmatch(str(value).strip()):
        raise NotRead
    number = float(value)
    if kind == "float":
        return number
    if not number.is_integer():
        raise NotRead
    return int(number)


def _text(value: Any, choices: Sequence[Any]) -> str:
    """A float is rejected, because YAML has already turned 1.40 into 1.4."""
    if isinstance(value, bool):
        meant = [choice for choice in choices if choice in SWITCHES[value]]
        if not meant:
            raise NotRead
        return str(meant[0])
    if isinstance(value, (float, Mapping, list, tuple)) or value is None:
        raise NotRead
    text = str(value).strip()
    return next((str(choice) for choice in choices if str(choice).lower() == text.lower()), text)


def holds_text(name: str) -> bool:
    """Whether the variable's nested values are strings: labels, taints, flags and credentials."""
    return name.endswith(("_labels", "_taints", "_extra_args", "_auth", "_settings"))
