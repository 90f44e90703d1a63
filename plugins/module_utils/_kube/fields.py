# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reduces API objects to the fields that a caller declares (pure).

A field is a path with dots, such as spec.containers.image. A path that passes a list applies to each entry. A key with
dots comes last and in brackets, as in metadata.annotations[kubernetes.io/config.mirror].
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

Fields = tuple[str, ...]
# The selection below each key. None keeps the whole value.
Tree = dict[str, Any]
IDENTITY = ("metadata.name", "metadata.namespace")


def below(parent: str, *names: str) -> Fields:
    """The paths of several fields with one parent."""
    return tuple(f"{parent}.{name}" for name in names)


def only_metadata(fields: Fields) -> bool:
    """Whether these fields need nothing but the objects' metadata."""
    return bool(fields) and all(field.partition(".")[0] == "metadata" for field in fields)


def reduced(items: Iterable[dict[str, Any]], fields: Fields) -> list[dict[str, Any]]:
    """The objects with their name, their namespace and these fields.

    Replicas have much in common, so equal parts are stored once. Callers must not change them.
    """
    tree, parts = _tree((*IDENTITY, *fields)), dict[str, Any]()
    return [_kept(item, tree, parts) for item in items]


def _tree(fields: Fields) -> Tree:
    tree: Tree = {}
    for field in fields:
        path, __, key = field.removesuffix("]").partition("[")
        *parents, last = [*path.split("."), *filter(None, [key])]
        level: Tree | None = tree
        for name in parents:
            level = None if level is None else level.setdefault(name, {})
        if level is not None:
            level[last] = None
    return tree


def _kept(value: Any, tree: Tree | None, parts: dict[str, Any]) -> Any:
    if tree is not None and isinstance(value, dict):
        value = {name: _kept(value[name], inner, parts) for name, inner in tree.items() if name in value}
    elif tree is not None and isinstance(value, list):
        value = [_kept(entry, tree, parts) for entry in value]
    return parts.setdefault(repr(value), value)
