# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module old_copies."""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Any

from .._core import clock, files, paths
from .._core.module_call import Call
from .._operations.old_copies import plan, probe

OPTIONS: dict[str, Any] = {
    "days": {"type": "int", "default": 90},
    "keep_newest": {"type": "bool", "default": True},
    "data_dirs": {"type": "list", "elements": "path", "default": [paths.ETCD_DATA]},
}


def remove(path: str) -> None:
    """Permanently remove a file or a directory."""
    if Path(path).is_dir() and not Path(path).is_symlink():
        shutil.rmtree(path)
    else:
        Path(path).unlink()
    files.sync_directory(str(Path(path).parent))


def run(module: Call) -> dict[str, Any]:
    """Observe, plan, act."""
    params, unfinished = module.params, probe.unfinished()
    copies = [] if unfinished else probe.find(params["data_dirs"])
    decided = plan.make(copies, clock.now(), params["days"], params["keep_newest"])
    if not module.check_mode:
        for step in decided.steps:
            remove(step.target)
    return {**decided.as_result(), "kept_for": unfinished}
