# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a snapshot's objects in a file between module calls. Only their index is held in memory."""

from __future__ import annotations

import base64
import json
import zlib
from collections.abc import Collection, Iterable, Iterator
from pathlib import Path
from typing import Any

from ..._core import files
from .model import Body, Entry, Key, key_of
from .selection import Selection

# Uncompressed size of the objects in one module result.
PAGE_BYTES = 8 * 1024 * 1024


class Store:
    """What write() saved. selected: entries that match the selection; the others may be needed by them."""

    def __init__(self, path: str) -> None:
        self._path = Path(f"{path}.objects")
        index = json.loads(Path(f"{path}.index").read_bytes())
        self.selection = Selection(**index["selection"])
        self.kinds: dict[str, list[Any]] = index["kinds"]
        self.covered = {kind: self.kinds[kind] for kind in index["covered"]}
        self.entries: dict[Key, Entry] = {}
        self.selected: list[Entry] = []
        self._offsets: list[int] = []
        for number, (key, version, resource, offset, selected) in enumerate(index["objects"]):
            entry = Entry(Key(*key), version, resource, number)
            self.entries[entry.key] = entry
            if selected:
                self.selected.append(entry)
            self._offsets.append(offset)

    def body(self, key: Key) -> Body:
        """Return a new copy of an object; empty if the store does not have it."""
        if key not in self.entries:
            return {}
        with self._path.open("rb") as file:
            file.seek(self._offsets[self.entries[key].number])
            return dict(json.loads(file.readline()))


def write(
    path: str,
    objects: Iterable[tuple[str, Body]],
    selection: Selection,
    kinds: dict[str, list[Any]],
    covered: Collection[str],
) -> None:
    """Save objects, each given with its resource. kinds: version, resource and scope. covered: the selected kinds."""
    rows, target = [], Path(f"{path}.objects")
    target.touch(mode=0o600)
    with target.open("wb") as file:
        for resource, body in objects:
            key = key_of(body)
            selected = key.kind in covered and selection.matches(body)
            rows.append((key, body["apiVersion"], resource, file.tell(), selected))
            file.write(json.dumps(body).encode() + b"\n")
    index = {"selection": vars(selection), "kinds": kinds, "covered": sorted(covered), "objects": rows}
    files.write_atomic(f"{path}.index", json.dumps(index), mode=0o600)


def write_pages(path: str, bodies: Iterable[Body]) -> None:
    """Save objects for the controller, which reads them with page()."""
    target = Path(f"{path}.pages")
    target.touch(mode=0o600)
    with target.open("w", encoding="ascii") as file:
        file.writelines(json.dumps(body) + "\n" for body in bodies)


def page(path: str, offset: int) -> dict[str, Any]:
    """Return the objects from this offset on, compressed, and the next offset; 0 after the last page."""
    with Path(f"{path}.pages").open("rb") as file:
        file.seek(offset)
        lines = file.read(PAGE_BYTES) + file.readline()
        following = offset + len(lines) if file.read(1) else 0
    return {"page": base64.b64encode(zlib.compress(lines, 1)).decode("ascii"), "next_offset": following}


def unpacked(text: str) -> Iterator[Body]:
    """Yield the objects of a page."""
    return map(json.loads, zlib.decompress(base64.b64decode(text)).splitlines())
