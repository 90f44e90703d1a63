# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Merges and flattens nested settings (pure)."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

Leaves = dict[tuple[str, ...], Any]


def merge(base: Mapping[str, Any], overlay: Mapping[str, Any]) -> dict[str, Any]:
    """Merge one mapping into another: mappings are merged, everything else is replaced."""
    merged = dict(base)
    for key, value in overlay.items():
        old = merged.get(key)
        merged[key] = merge(old, value) if isinstance(old, Mapping) and isinstance(value, Mapping) else value
    return merged


def leaves(document: Mapping[str, Any], above: tuple[str, ...] = ()) -> Leaves:
    """The values of nested mappings by their path, except null."""
    found: Leaves = {}
    for key, value in document.items():
        path = (*above, key)
        if isinstance(value, Mapping):
            found.update(leaves(value, path))
        elif value is not None:
            found[path] = value
    return found


def nested(flat: Leaves) -> dict[str, Any]:
    """The reverse of leaves."""
    document: dict[str, Any] = {}
    for (*parents, key), value in flat.items():
        table = document
        for parent in parents:
            table = table.setdefault(parent, {})
        table[key] = value
    return document


def without(document: Mapping[str, Any], paths: Collection[tuple[str, ...]]) -> dict[str, Any]:
    """A copy that lacks the entries at these paths, and the mappings that had no others."""
    kept = {}
    for key, value in document.items():
        below = [path[1:] for path in paths if path[:1] == (key,)]
        rest = without(value, below) if below and isinstance(value, Mapping) else value
        if () not in below and (rest != {} or value == {}):
            kept[key] = rest
    return kept
