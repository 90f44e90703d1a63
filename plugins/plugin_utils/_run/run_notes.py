# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What this run's record will say. Tasks and a callback run in different processes, so they append notes to a file."""

from __future__ import annotations

import json
import os
from collections.abc import Iterable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import TypedDict

import yaml
from ansible import constants

from ...module_utils._kubeadm import run_record
from ...module_utils._kubeadm.lock_record import Holder
from ...module_utils._kubeadm.run_record import LONGEST_TEXT, MOST_CHANGES, MOST_NODES, RunRecord

COLLECTION = Path(__file__).parents[3]


class Note(TypedDict, total=False):
    """What a task has learned.

    version: noted once the run has the lock. planned, changes: a plan's hosts and steps. changed: hosts whose tasks
    have changed something. result: what applies if the run ends now.
    """

    version: str
    planned: list[str]
    changes: list[str]
    approved_by: str
    changed: list[str]
    progress: str
    result: str


def _file() -> Path:
    return Path(constants.DEFAULT_LOCAL_TMP, "kubeops-run-notes.jsonl")


def add(note: Note) -> None:
    """A record that cannot be written must not fail a run."""
    with suppress(OSError), _file().open("ab", buffering=0) as file:
        file.write(f"{json.dumps(note)}\n".encode())


def read() -> list[Note]:
    """All notes so far."""
    try:
        return _parsed(_file().read_bytes())
    except OSError:
        return []


def _parsed(content: bytes) -> list[Note]:
    """The last line may be incomplete, and so may others after the disk was full."""
    notes = []
    for line in content.splitlines():
        with suppress(ValueError):
            notes.append(json.loads(line))
    return notes


class Follower:
    """Keeps the file open, because ansible-playbook deletes it when it ends."""

    def __init__(self) -> None:
        self._descriptor: int | None = None

    def open(self) -> None:
        """Only the first call that finds the file counts."""
        if self._descriptor is None:
            with suppress(OSError):
                self._descriptor = os.open(_file(), os.O_RDONLY)

    def read(self) -> list[Note]:
        """All notes so far."""
        if self._descriptor is None:
            return []
        return _parsed(os.pread(self._descriptor, os.fstat(self._descriptor).st_size, 0))


def clear() -> None:
    """The next playbook of the same command gets its own record."""
    _file().unlink(missing_ok=True)


def progress(notes: Sequence[Note]) -> str:
    """The last that was noted."""
    return _last(note.get("progress", "") for note in notes)[:LONGEST_TEXT]


def record(holder: Holder, notes: Sequence[Note], ended: str = "") -> RunRecord | None:
    """None if the run has not got the lock, or has neither planned nor made a change (pure)."""
    version = _last(note.get("version", "") for note in notes)
    changes = _unique(note.get("changes", ()) for note in notes)
    changed = _unique(note.get("changed", ()) for note in notes)
    if not (version and (changes or changed)):
        return None
    nodes = _unique(note.get("planned", ()) for note in notes) or changed
    result = _last(note.get("result", "") for note in notes) or run_record.UNKNOWN
    return RunRecord(
        started=holder.started,
        playbook=holder.playbook[:LONGEST_TEXT],
        user=holder.user[:LONGEST_TEXT],
        controller=holder.run.rsplit(" ", 2)[0],
        approved_by=_last(note.get("approved_by", "") for note in notes)[:LONGEST_TEXT],
        version=version,
        result=result if ended else run_record.RUNNING,
        ended=ended,
        progress="" if result == run_record.SUCCEEDED else progress(notes),
        nodes=tuple(nodes[:MOST_NODES]),
        node_count=len(nodes),
        changes=tuple(change[:LONGEST_TEXT] for change in changes[:MOST_CHANGES]),
    )


def _last(texts: Iterable[str]) -> str:
    return ["", *filter(None, texts)][-1]


def _unique(lists: Iterable[Sequence[str]]) -> list[str]:
    return list(dict.fromkeys(text for texts in lists for text in texts))


def collection_version() -> str:
    """An installed collection has MANIFEST.json, and a Git checkout has galaxy.yml."""
    for name, load in (("MANIFEST.json", json.loads), ("galaxy.yml", yaml.safe_load)):
        if (COLLECTION / name).exists():
            data = load((COLLECTION / name).read_text(encoding="utf-8"))
            return str(data.get("collection_info", data)["version"])
    return "unknown"
