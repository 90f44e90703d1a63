# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The file in a data directory that tells of which restore its data is."""

from __future__ import annotations

import hashlib
import json
import stat
from contextlib import suppress
from pathlib import Path
from typing import Any

from .._core import files

MARK = "restored.json"


def untouched(data_dir: str) -> dict[str, Any]:
    """Return the mark of a restore whose data no etcd was started on since; empty where there is none such."""
    mark = read(Path(data_dir, MARK))
    return mark if mark.get("files") == fingerprint(Path(data_dir, "member")) else {}


def read(path: Path) -> dict[str, Any]:
    """Return what a mark says; empty where there is none, or it is damaged."""
    text = files.read_text(str(path))
    try:
        found = json.loads(text) if text else {}
    except ValueError:
        return {}
    return found if isinstance(found, dict) else {}


def fingerprint(directory: Path) -> str:
    """Return a hash of names, sizes and times of the files below: another one once etcd has started on them."""
    digest = hashlib.sha256()
    for path in sorted(directory.rglob("*")):
        with suppress(FileNotFoundError):  # an etcd that runs removes files of its log
            found = path.stat()
            if stat.S_ISREG(found.st_mode):
                digest.update(f"{path.relative_to(directory)} {found.st_size} {found.st_mtime_ns}\n".encode())
    return digest.hexdigest()
