# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Retention of backup copies of replaced files, keys and etcd data."""

from __future__ import annotations

from typing import Any

from ..._run.host import Host
from ..._run.step import RoleStep, Steps


def copies(host: Host) -> dict[str, Any]:
    """Options of the module old_copies."""
    return {
        "days": host["old_copies_days"],
        "keep_newest": host["old_copies_keep_newest"],
        "data_dirs": host["old_copies_etcd_data_dirs"],
    }


STEPS: Steps = {
    "old_copies": RoleStep("old_copies", "old_copies", copies),
}
