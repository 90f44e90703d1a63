# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module old_copies."""

from __future__ import annotations

from typing import Any

from .._core import paths
from .._core.module_call import Call
from .._operations.old_copies import act, plan

OPTIONS: dict[str, Any] = {
    "days": {"type": "int", "default": plan.DAYS},
    "keep_newest": {"type": "bool", "default": False},
    "data_dirs": {"type": "list", "elements": "path", "default": [paths.ETCD_DATA]},
}


def run(module: Call) -> dict[str, Any]:
    """Observe, plan, act."""
    params = module.params
    retention = act.Retention(days=params["days"], keep_newest=params["keep_newest"], data_dirs=params["data_dirs"])
    decided, unfinished = act.expire(retention, dry=module.check_mode)
    return {**decided.as_result(), "kept_for": unfinished}
