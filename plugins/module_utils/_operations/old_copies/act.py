# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Removes expired copies, for the module old_copies and at the end of the timers' programs."""

from __future__ import annotations

import shutil
from collections.abc import Sequence
from pathlib import Path
from typing import TypedDict

from ..._core import clock, files
from ..._core.plan import Plan
from . import plan, probe


class Retention(TypedDict):
    """The options of the module old_copies."""

    days: int
    keep_newest: bool
    data_dirs: Sequence[str]


def remove(path: str) -> None:
    """Permanently remove a file or a directory."""
    if Path(path).is_dir() and not Path(path).is_symlink():
        shutil.rmtree(path)
    else:
        Path(path).unlink()
    files.sync_directory(str(Path(path).parent))


def expire(retention: Retention, *, dry: bool = False) -> tuple[Plan, str]:
    """Remove what has expired. Returns that, and the unfinished operation for which everything was kept, if any."""
    unfinished = probe.unfinished()
    copies = [] if unfinished else probe.find(retention["data_dirs"])
    decided = plan.make(copies, clock.now(), retention["days"], retention["keep_newest"])
    for step in () if dry else decided.steps:
        remove(step.target)
    return decided, unfinished


def on_timer(retention: Retention) -> str:
    """Remove what has expired, and return the lines for the journal.

    A run may be using a copy that it has just made, so the timer waits for a day even with days=0.
    """
    removed, __ = expire({**retention, "days": max(retention["days"], 1)})
    return "".join(f"removed {step.target}: {step.reason}\n" for step in removed.steps)
