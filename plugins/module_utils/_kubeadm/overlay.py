# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The operator's overlay for the configuration documents (pure): converted, validated and merged."""

from __future__ import annotations

import difflib
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .._core import duration
from .document_fields import TYPES

HEAD = ("apiVersion", "kind")
ADDED = ("certSANs", "serverCertSANs", "peerCertSANs", "ignorePreflightErrors", "skipPhases")
_SWITCHES = {"true": True, "yes": True, "on": True, "false": False, "no": False, "off": False}
_ONE_LINE = {
    "text": "text",
    "number": "a whole number",
    "switch": "true or false",
    "duration": "a duration such as 90s or 8h",
}


@dataclass(frozen=True)
class Problem:
    """A problem with a field, with its path in the document and the fix. unknown: the field is not in TYPES."""

    path: str
    what: str
    fix: str
    unknown: bool = False


@dataclass(frozen=True)
class Overlay:
    """The converted fields, and the problems with those that could not be converted."""

    fields: Mapping[str, Any]
    problems: tuple[Problem, ...] = ()


def read(kind: str, fields: Mapping[str, Any]) -> Overlay:
    """Return the fields with the document's own types: numbers written as text, flags as a mapping, days.

    The document's kind and version are ours: fields of kubeadm's v1beta3 are read too. Unknown fields stay as they
    are, because a newer Kubernetes may have them.
    """
    problems: list[Problem] = []
    own = {name: value for name, value in fields.items() if name not in HEAD}
    value = _Reader(problems).mapping(own, kind, "")
    return Overlay(value, tuple(problems))


def laid_over(base: Mapping[str, Any], overlay: Mapping[str, Any]) -> dict[str, Any]:
    """Merge one mapping into another. Mappings are merged, everything else is replaced, except two kinds of lists.

    Flags, volumes and environment variables are merged by name, and the overlay wins. The lists in ADDED are
    concatenated. Otherwise one extra flag or name would drop those that variables have set.
    """
    merged = dict(base)
    for key, value in overlay.items():
        old = merged.get(key)
        if isinstance(old, Mapping) and isinstance(value, Mapping):
            merged[key] = laid_over(old, value)
        elif isinstance(old, list) and isinstance(value, list) and (key in ADDED or _are_named([*old, *value])):
            merged[key] = _joined(old, value)
        else:
            merged[key] = value
    return merged


def _joined(old: list[Any], new: list[Any]) -> list[Any]:
    if not _are_named([*old, *new]):
        return list(dict.fromkeys([*old, *new]))
    names = {item["name"] for item in new}
    return [*(item for item in old if item["name"] not in names), *new]


def _are_named(items: list[Any]) -> bool:
    return bool(items) and all(isinstance(item, Mapping) and "name" in item for item in items)


def suggestion(name: str, known: Sequence[str]) -> str:
    """The known name that was probably meant; empty where none is close."""
    folded = {field.lower(): field for field in known}
    close = difflib.get_close_matches(str(name).lower(), list(folded), n=1, cutoff=0.6)
    return folded[close[0]] if close else ""


class _Reader:
    """Walks a value together with its type, and records mismatches."""

    def __init__(self, problems: list[Problem]) -> None:
        self._problems = problems

    def mapping(self, value: Mapping[str, Any], kind: str, path: str) -> dict[str, Any]:
        known = TYPES[kind]
        fields = {}
        for name, field in value.items():
            where = f"{path}.{name}" if path else str(name)
            if name in known:
                fields[name] = self.value(field, known[name], where)
            else:
                meant = suggestion(name, list(known))
                fix = f"write {meant}" if meant else f"remove it; {kind} has {', '.join(sorted(known))}"
                self._problems.append(Problem(where, f"{kind} has no such field", fix, unknown=True))
                fields[name] = field
        return fields

    def value(self, value: Any, kind: str, path: str) -> Any:
        if value is None or kind == "any":
            return value
        if kind == "[Arg]":
            return self._flags(value, path)
        if kind[0] == "[":
            return self._list(value, kind[1:-1], path)
        if kind[0] == "{" or kind in TYPES:
            return self._fields(value, kind, path)
        read = _scalar(value, kind)
        if read is None:
            self._wrong(path, value, _ONE_LINE[kind])
        return read

    def _fields(self, value: Any, kind: str, path: str) -> Any:
        if not isinstance(value, Mapping):
            return self._wrong(path, value, "a mapping")
        if kind in TYPES:
            return self.mapping(value, kind, path)
        return {name: self.value(child, kind[1:-1], f"{path}.{name}") for name, child in value.items()}

    def _list(self, value: Any, kind: str, path: str) -> Any:
        if isinstance(value, str) and kind in ("text", "number"):
            value = [part for part in re.split(r"[\s,]+", value) if part]
        if not isinstance(value, (list, tuple)):
            return self._wrong(path, value, "a list")
        return [self.value(child, kind, f"{path}[{number}]") for number, child in enumerate(value)]

    def _flags(self, value: Any, path: str) -> Any:
        """Flags as v1beta4's list, or as v1beta3's mapping."""
        if isinstance(value, Mapping):
            value = [
                {"name": name, "value": child}
                for name, values in value.items()
                for child in (values if isinstance(values, (list, tuple)) else [values])
            ]
        read = self._list(value, "Arg", path)
        for flag in read if isinstance(read, list) else []:
            if isinstance(flag, dict) and isinstance(flag.get("name"), str):
                flag["name"] = flag["name"].lstrip("-")
        return read

    def _wrong(self, path: str, value: Any, wanted: str) -> None:
        self._problems.append(Problem(path, f"it is {_kind(value)}, not {wanted}", f"write {wanted}"))


def _scalar(value: Any, kind: str) -> Any:
    """The value converted to the type; None if that is not possible."""
    if isinstance(value, (Mapping, list, tuple)):
        return None
    text = str(value).strip()
    if kind == "text":
        return text.lower() if isinstance(value, bool) else str(value)
    if kind == "switch":
        return value if isinstance(value, bool) else _SWITCHES.get(text.lower())
    if kind == "number":
        if isinstance(value, (int, float)) and not isinstance(value, bool):
            return value
        return int(text) if re.fullmatch(r"-?\d+", text) else None
    go = duration.for_go(text.removeprefix("-"))
    return ("-" if text.startswith("-") else "") + go if go else None


def _kind(value: Any) -> str:
    if isinstance(value, Mapping):
        return "a mapping"
    if isinstance(value, (list, tuple)):
        return "a list"
    return f"{value!r:.60}"
