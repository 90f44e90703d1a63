# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Retention of backup copies of replaced files, keys and etcd data."""

from __future__ import annotations

from typing import Any

from ....module_utils._core import paths
from ....module_utils._host.files.model import MARKER
from ....module_utils._kubeadm.state import ABSENT
from ....module_utils._operations.old_copies import plan
from ....module_utils._operations.old_copies.act import Retention
from ..._inventory import reading
from ..._run.host import Host, named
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


def retention(host: Host) -> Retention:
    """The same options for a timer's program, in a play that has not loaded the role's defaults."""
    days, directories = host.get("old_copies_days"), host.get("old_copies_etcd_data_dirs")
    return Retention(
        days=plan.DAYS if days is None else int(days),
        keep_newest=bool(reading.read(host.get("old_copies_keep_newest") or False, "bool")),
        data_dirs=named(directories) if directories is not None else [host.get("etcd_data_dir") or paths.ETCD_DATA],
    )


def on_worker(host: Host) -> list[dict[str, Any]]:
    """The rule with which systemd-tmpfiles-clean.timer removes the copies of a worker, which has no timer of ours.

    It cannot keep the newest copy. Only the time of the copy counts, not that of a read: see tmpfiles.d(5).
    """
    if host.name in (*host.group("control_plane"), *host.group("etcd")):
        return []
    wanted = retention(host)
    rule = "" if wanted["keep_newest"] else f"e {paths.BACKUPS} - - - mM:{max(wanted['days'], 1)}d\n"
    return [{"path": paths.TMPFILES, "content": f"# {MARKER}\n{rule}", "backup": False}]


STEPS: Steps = {
    "old_copies": RoleStep("old_copies", "old_copies", copies),
}
