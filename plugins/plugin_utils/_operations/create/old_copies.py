# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Retention of backup copies of replaced files, keys and etcd data."""

from __future__ import annotations

from typing import Any

from ....module_utils._kubeadm.state import ABSENT
from ..._run.host import Host
from ..._run.step import RoleStep, Steps


def copies(host: Host) -> dict[str, Any] | None:
    """Options of the module old_copies; None for a new machine, whose copies from this run cannot have expired."""
    state = (host.node.get("kubernetes") or {}).get("state")
    is_new = state == ABSENT and host.node.get("has_backups") is False and host.name not in host.group("etcd")
    if is_new and int(host["old_copies_days"]) > 0:
        return None
    return {
        "days": host["old_copies_days"],
        "keep_newest": host["old_copies_keep_newest"],
        "data_dirs": host["old_copies_etcd_data_dirs"],
    }


STEPS: Steps = {
    "old_copies": RoleStep("old_copies", "old_copies", copies),
}
