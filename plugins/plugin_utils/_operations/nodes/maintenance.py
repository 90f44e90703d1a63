# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster lock as steps, and the maintenance of a control plane for work that takes several tasks.

The procedure itself is in _run/maintenance.py.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any, Optional

from ansible.errors import AnsibleError
from ansible.utils.display import Display

from ....module_utils._core.finding import some
from ....module_utils._kubeadm import run_record
from ..._run import cluster_lock, maintenance, run_notes
from ..._run.control_plane import GROUP, ControlPlanes
from ..._run.host import Host
from ..._run.inputs import Result
from ..._run.maintenance import Disruption, Maintenance
from ..._run.step import COLLECTION, Steps, procedure

display = Display()
Names = Optional[Sequence[str]]


def lock(nodes: ControlPlanes, host: Host, options: Mapping[str, Any]) -> dict[str, Any]:
    """Take the cluster lock, or confirm that this run still has it. A dry run takes none.

    Options: progress, and the result that is recorded if the run ends without unlock.
    """
    if host["ansible_check_mode"]:
        return {"interrupted": False}
    cluster = maintenance.lock_of(nodes, host)
    # Only create_cluster plans before it takes the lock. Its first observation is that of the live settings.
    planned = host.live if host.get("playbook_locks_if_due") else {}
    holder = cluster_lock.this_holder(host, str(options.get("progress") or ""))
    if not cluster_lock.is_held():
        run_notes.add({"result": str(options.get("result") or run_record.FAILED)})
    interrupted = cluster.take(holder, planned.get("observed_at"))
    if cluster.unreachable and len(cluster.unreachable) == len(host["groups"].get(GROUP) or ()):
        reasons = "; ".join(f"{name}: {reason}" for name, reason in cluster.unreachable.items())
        display.warning(f"This run has no cluster lock, because no control plane could store it. {reasons}")
    return {"interrupted": interrupted}


def unlock(nodes: ControlPlanes, host: Host, options: Mapping[str, Any]) -> dict[str, Any]:
    """Release the cluster lock, if this run has it, and complete the run's record.

    Option: result. Without it, the run has failed if a host has left the play.
    """
    failed = sorted({*host["ansible_play_hosts_all"]} - {*host["ansible_play_hosts"]})
    if options.get("result") or not failed:
        run_notes.add({"result": str(options.get("result") or run_record.SUCCEEDED)})
    else:
        run_notes.add({"result": run_record.FAILED, "progress": f"failed on {some(failed)}"})
    cluster = maintenance.lock_of(nodes, host)
    cluster.release()
    if cluster.record:
        _publish(nodes, cluster.released, cluster.record)
    return {}


def _publish(nodes: ControlPlanes, hosts: Sequence[str], record: run_record.RunRecord) -> None:
    """A stopped or reset cluster has no API. The next run publishes the files that the nodes have."""
    for name in hosts:
        with suppress(AnsibleError):
            answer = nodes.run_on(name, f"{COLLECTION}run_records", {"record": record.as_json()}, unless_empty=True)
            if not answer.get("failed"):
                return


def resume(nodes: ControlPlanes, host: Host, _options: Mapping[str, Any]) -> dict[str, Any]:
    """Return API servers that an interrupted run left out of the load balancers."""
    returned = maintenance.resume(nodes, host)
    return {"changed": bool(returned), "returned": returned}


def _maintenance(nodes: ControlPlanes, host: Host, load_balancers: Names, repair: bool = False) -> Maintenance:
    """A repair only tells the load balancers: a damaged node may be unable to leave the Service."""
    disruption = Disruption((), repair=True) if repair else Disruption()
    return Maintenance(nodes, host, host.name, replace(disruption, load_balancers=load_balancers))


def begin(
    nodes: ControlPlanes, host: Host, _options: Result, *, load_balancers: Names = None, repair: bool = False
) -> Result:
    """Take the node out of the load balancers."""
    _maintenance(nodes, host, load_balancers, repair).begin()
    return {}


def guard(nodes: ControlPlanes, host: Host, _options: Result, *, load_balancers: Names = None) -> Result:
    """Refuse unless the cluster can spare the node."""
    return {"others": _maintenance(nodes, host, load_balancers).prepare()}


def prepare_shutdown(nodes: ControlPlanes, host: Host, _options: Result, *, load_balancers: Names = None) -> Result:
    """Run the guard again, because installing packages may have taken minutes."""
    under_way = _maintenance(nodes, host, load_balancers)
    under_way.prepare()
    return {"changed": bool(under_way.hand_over_address().get("changed"))}


def end(
    nodes: ControlPlanes, host: Host, _options: Result, *, load_balancers: Names = None, repair: bool = False
) -> Result:
    """Verify the node, and add it back."""
    _maintenance(nodes, host, load_balancers, repair).end()
    return {}


def abort(nodes: ControlPlanes, host: Host, options: Result, *, load_balancers: Names = None) -> Result:
    """End the maintenance after a failure, in a rescue section."""
    under_way = _maintenance(nodes, host, load_balancers)
    under_way.abort()
    if options.get("virtual_address"):
        under_way.offer_address()
    return {}


STEPS: Steps = {
    "lock": procedure("maintenance", lock),
    "unlock": procedure("maintenance", unlock),
    "resume_maintenance": procedure("maintenance", resume),
    "maintenance_begin": procedure("maintenance", begin),
    "maintenance_guard": procedure("maintenance", guard),
    "maintenance_prepare_shutdown": procedure("maintenance", prepare_shutdown),
    "maintenance_end": procedure("maintenance", end),
    "maintenance_abort": procedure("maintenance", abort),
}
