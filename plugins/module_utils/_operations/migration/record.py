# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the machines cannot tell about a migration: where it came from, and which node has not passed its test.

Each control plane node has the record as a file, so that it outlives a restore of etcd and is known without the API.
Whether a node has been changed is always observed.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any, TypedDict

from ..._core import files, paths
from ..._core.errors import KubeopsError

FORMAT = 1
# In their order. BEGIN: the cluster is being prepared. NODES: it accepts both states. FINISH: the old one is removed.
BEGIN, NODES, FINISH = PHASES = ("begin", "nodes", "finish")


class _Late(TypedDict, total=False):
    late: list[str]


class Record(_Late):
    """kinds: an entry for each kind of change, which has at least its description as `text`.

    final: in the phase FINISH, what the inventory wanted of each kind.
    late: the Nodes that were down when the migration began, and have not been prepared since.
    """

    format: int
    phase: str
    started: str
    kinds: dict[str, dict[str, Any]]
    final: dict[str, Any]


def read() -> Record | None:
    """This node's record; None without a migration."""
    text = files.read_text(paths.MIGRATION)
    return None if text is None else parse(text)


def parse(text: str) -> Record:
    """Raises KubeopsError unless this release can read it (pure)."""
    try:
        found: Record = json.loads(text)
        if found["format"] == FORMAT and found["phase"] in PHASES and describe(found):
            return found
        seen = f"it has format {found['format']} and the phase {found['phase']}"
    except (ValueError, LookupError, TypeError, AttributeError) as error:
        seen = f"{type(error).__name__}: {error}"
    raise KubeopsError(
        f"the record of the migration in {paths.MIGRATION} cannot be read",
        seen,
        "copy it from another control plane node, or use the release of the collection that began the migration",
    )


def describe(record: Record) -> str:
    """Its changes, for messages (pure)."""
    return "; ".join(entry["text"] for entry in record["kinds"].values())


def newest(records: Iterable[Record | None]) -> Record | None:
    """An interrupted run may have written a later phase to only some nodes (pure)."""
    return max(
        filter(None, records),
        key=lambda found: (PHASES.index(found["phase"]), len(found.get("late", ()))),
        default=None,
    )


def pending() -> list[str]:
    """The kinds of change that began on this node, and have not passed their test."""
    return (files.read_text(paths.MIGRATION_PENDING) or "").split()


def write(record: Mapping[str, Any]) -> bool:
    """Returns whether that has changed the file."""
    return _store(paths.MIGRATION, json.dumps(record, indent=2, sort_keys=True) + "\n" if record else "")


def mark(kinds: Iterable[str]) -> bool:
    """Store the pending kinds; without any, the node has passed."""
    return _store(paths.MIGRATION_PENDING, "".join(f"{kind}\n" for kind in kinds))


def _store(path: str, text: str) -> bool:
    if (files.read_text(path) or "") == text:
        return False
    if text:
        Path(path).parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        files.write_atomic(path, text)
    else:
        files.remove(path, backup=path == paths.MIGRATION)
    return True
