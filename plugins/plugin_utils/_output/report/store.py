# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Updates the report file."""

from __future__ import annotations

import os
import stat
from pathlib import Path

from ....module_utils._core import files, locks
from ....module_utils._core.clock import until
from . import existing, page, state
from .gathered import Gathered

# The report lists hosts and their problems. An existing file keeps its mode.
MODE = 0o600
LOCK_SECONDS = 30


def add(path: Path, cluster: str, found: Gathered, run: state.Run) -> None:
    """Add a run. Runs that end at the same time wait for each other."""
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    handle = os.open(path.parent, os.O_RDONLY | os.O_DIRECTORY)
    try:
        until(lambda: locks.acquire(handle), LOCK_SECONDS, 0.1)
        parts = state.merged(existing.read(path)["parts"], found, run)
        mode = stat.S_IMODE(path.stat().st_mode) if path.exists() else MODE
        files.write_atomic(str(path), page.render(cluster, parts, run.ended), mode)
    finally:
        os.close(handle)
