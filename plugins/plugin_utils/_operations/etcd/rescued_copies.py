# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Expiry of the snapshots that rescues leave on the controller."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible.utils.display import Display

from ....module_utils._core import clock
from ....module_utils._core.errors import KubeopsError
from ....module_utils._etcd import retention, snapshot, snapshot_store
from ....module_utils._operations.old_copies import plan
from ..._run.host import Host
from ..._run.output_path import output_path
from ..create import old_copies

HOME = "~/kubeops-etcd-rescue"

display = Display()


def expire(host: Host, newest: Mapping[str, Any]) -> None:
    """Remove those that are older than old_copies_days. newest: the manifest of a backup that must supersede them.

    A directory that the user has chosen may have other backups, so it is left alone.
    """
    directory = Path(output_path(host.variables, "rescued-snapshots") or HOME).expanduser()
    backups = Path(host.get("etcd_backup_controller_directory") or "").expanduser()
    if host.get("ansible_check_mode") or directory == backups:
        return
    wanted = old_copies.retention(host)
    days = max(wanted["days"], plan.DAYS if host.get("kubeops_approvers") else 1)
    try:
        copies = [
            plan.Copy(entry.path, HOME, entry.taken_at)
            for entry in snapshot_store.entries(str(directory))
            if retention.supersedes(newest, snapshot.read_manifest(entry.path) or {})
        ]
        for step in plan.make(copies, clock.now(), days, wanted["keep_newest"]).steps:
            snapshot.remove(step.target)
            display.display(f"Removed {step.target}: {step.reason}.")
    except (KubeopsError, OSError) as error:
        display.warning(f"Expired snapshots in {directory} could not be removed: {error}")
