# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The stages of a CA rotation."""

from __future__ import annotations

from typing import Any

from ....module_utils._operations.ca_rotation import model
from ....module_utils._operations.ca_rotation.report import ORDER, PUBLISHED, WITHDRAWN
from ..._run.host import Host
from ..._run.maintenance import Disruption, DryRun, of_plan
from ..._run.step import Plans, Steps, on_demand
from ..upgrade.upgrade import availability
from ..windows.linux_only import refuse_windows
from .ca_rotation_report import ca_rotation_report
from .ca_rotation_start import ca_rotation_start

# The controller's admin.conf must trust both CAs before the new one signs, and be reissued before the old one is
# removed. Afterwards it trusts only the new CA.
COPIED = (PUBLISHED, model.SIGNED, WITHDRAWN)


def started(host: Host) -> dict[str, Any]:
    """Which CAs are rotated, and the control plane that has the new ones."""
    found: dict[str, Any] = ca_rotation_start(host.group("control_plane"), host.hostvars, "__rotate_ca_found")
    if found["authorities"]:
        refuse_windows(host, "rotate_ca")
    return found


def progress(host: Host) -> dict[str, Any]:
    """The stage of every node, and the reasons not to continue."""
    nodes = host["__rotate_ca_cluster"]["ansible_facts"]["kubeops_cluster"]["nodes"]
    present, groups = host["ansible_play_hosts"], host["groups"]
    return ca_rotation_report(host["__rotate_ca_started"], host.hostvars, "__rotate_ca_seen", groups, present, nodes)


def stage(host: Host) -> dict[str, Any]:
    """What this stage does on a host.

    going: a rotation is in progress, so API availability is measured.
    due: the stage runs, with the task file `tasks`.
    copied: the controller's admin.conf is updated after the last control plane.
    """
    name = host["rotate_ca_stage"]
    going = name in ORDER and bool(host["__rotate_ca_started"]["authorities"]) and not host["ansible_check_mode"]
    due = going and ORDER.index(name) <= ORDER.index(host["rotate_ca_until"])
    last = host.name == host["ansible_play_hosts_all"][-1]
    return {
        "going": going,
        "due": due,
        "tasks": "cluster" if name in (PUBLISHED, WITHDRAWN) else "node",
        "copied": due and name in COPIED and last and bool(host["rotate_ca_kubeconfig_dest"]),
    }


def node_stage(host: Host) -> dict[str, Any]:
    """Options of ca_rotation."""
    same = ("stage", "ends_within", "valid_for", "ca_valid_for", "kubeconfigs", "key_type")
    chosen = {name: host["__rotate_ca_started"][name] for name in ("authorities", "holder")}
    return {**chosen, **{name: host[f"rotate_ca_{name}"] for name in same}}


def disruption(host: Host, dry_run: DryRun) -> Disruption | None:
    """Stages that restart etcd or the API server."""
    restarts = host["rotate_ca_stage"] in (model.TRUSTED, model.SIGNED, model.DROPPED)
    return of_plan(dry_run()) if restarts and host.name in host.group("control_plane") else None


def clients(host: Host) -> dict[str, str]:
    """The API availability during the rotation."""
    return {"text": availability(host["__rotate_ca_probe"], host.group("control_plane")[0])}


STEPS: Steps = {
    "ca_rotation_stage": on_demand("rotate_ca", "ca_rotation", node_stage, disrupts=disruption),
}

PLANS: Plans = {
    "rotate_ca_start": started,
    "rotate_ca_progress": progress,
    "rotate_ca_stage": stage,
    "rotate_ca_clients": clients,
}
