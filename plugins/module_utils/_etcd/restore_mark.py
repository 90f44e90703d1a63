# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The marker file that records which restore produced a data directory."""

from __future__ import annotations

import hashlib
import json
import stat
from contextlib import suppress
from pathlib import Path
from typing import Any

from .._core import clock, files

MARK = "restored.json"
BUMP = 1_000_000_000  # revisions that a restore adds by default
# A lead of more revisions comes from a restore. Less than the bump, because the other members may accept writes too.
RESTORE_LEAD = BUMP // 2
REVISIONS_PER_SECOND = 1_000_000


def by_the_clock() -> int:
    """Return a revision that outruns all that clients have seen, also those of a restore that no disk remembers."""
    return int(clock.now().timestamp()) * REVISIONS_PER_SECOND


def untouched(data_dir: str) -> dict[str, Any]:
    """Return the restore marker if etcd has not started on the restored data; otherwise empty."""
    mark = read(Path(data_dir, MARK))
    return mark if mark.get("files") == fingerprint(Path(data_dir, "member")) else {}


def read(path: Path) -> dict[str, Any]:
    """Return a marker's content; empty if it is missing or corrupt."""
    text = files.read_text(str(path))
    try:
        found = json.loads(text) if text else {}
    except ValueError:
        return {}
    return found if isinstance(found, dict) else {}


def fingerprint(directory: Path) -> str:
    """Return a hash of the files' names, sizes and modification times. It changes once etcd starts on them."""
    digest = hashlib.sha256()
    for path in sorted(directory.rglob("*")):
        with suppress(FileNotFoundError):  # a running etcd deletes WAL files
            found = path.stat()
            if stat.S_ISREG(found.st_mode):
                digest.update(f"{path.relative_to(directory)} {found.st_size} {found.st_mtime_ns}\n".encode())
    return digest.hexdigest()
