# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster lock as steps, and the maintenance of a control plane for work that takes several tasks.

The procedure itself is in _run/maintenance.py.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from ansible.utils.display import Display

from ..._run import cluster_lock, maintenance
from ..._run.control_plane import GROUP, ControlPlanes
from ..._run.host import Host
from ..._run.maintenance import Disruption, Maintenance
from ..._run.step import Procedure, Steps, procedure

display = Display()


def lock(nodes: ControlPlanes, host: Host, _options: Mapping[str, Any]) -> dict[str, Any]:
    """Take the cluster lock, or confirm that this run still has it. A dry run takes none."""
    if host["ansible_check_mode"]:
        return {"interrupted": False}
    cluster = maintenance.lock_of(nodes, host)
    # Only create_cluster plans before it takes the lock. Its first observation is that of the live settings.
    planned = host.live if host.get("playbook_locks_if_due") else {}
    interrupted = cluster.take(cluster_lock.this_holder(host), planned.get("observed_at"))
    if cluster.unreachable and len(cluster.unreachable) == len(host["groups"].get(GROUP) or ()):
        reasons = "; ".join(f"{name}: {reason}" for name, reason in cluster.unreachable.items())
        display.warning(f"This run has no cluster lock, because no control plane could store it. {reasons}")
    return {"interrupted": interrupted}


def unlock(nodes: ControlPlanes, host: Host, _options: Mapping[str, Any]) -> dict[str, Any]:
    """Release the cluster lock, if this run has it."""
    maintenance.lock_of(nodes, host).release()
    return {}


def resume(nodes: ControlPlanes, host: Host, _options: Mapping[str, Any]) -> dict[str, Any]:
    """Return API servers that an interrupted run left out of the load balancers."""
    returned = maintenance.resume(nodes, host)
    return {"changed": bool(returned), "returned": returned}


def steps(name: str, disruption: Callable[[Host], Disruption | None]) -> Steps:
    """The steps NAME_begin, NAME_guard, NAME_shutdown, NAME_end and, for a rescue section, NAME_abort.

    Their input load_balancers, if given, replaces that of the disruption.
    """

    def step(act: Callable[[Maintenance, Mapping[str, Any]], Mapping[str, Any] | None]) -> Procedure:
        def run(
            nodes: ControlPlanes, host: Host, options: Mapping[str, Any], *, load_balancers: Sequence[str] | None = None
        ) -> Mapping[str, Any]:
            found = disruption(host)
            if found and load_balancers is not None:
                found = replace(found, load_balancers=load_balancers)
            return (act(Maintenance(nodes, host, host.name, found), options) if found else None) or {}

        return run

    return {
        f"{name}_begin": procedure(name, step(lambda under_way, _options: under_way.begin())),
        f"{name}_guard": procedure(name, step(lambda under_way, _options: {"others": under_way.prepare()})),
        f"{name}_shutdown": procedure(name, step(_shutdown)),
        f"{name}_end": procedure(name, step(lambda under_way, _options: under_way.end())),
        f"{name}_abort": procedure(name, step(_abort)),
    }


def _shutdown(under_way: Maintenance, _options: Mapping[str, Any]) -> dict[str, Any]:
    """Run the guard again, because installing packages may have taken minutes."""
    under_way.prepare()
    return {"changed": bool(under_way.hand_over_address().get("changed"))}


def _abort(under_way: Maintenance, options: Mapping[str, Any]) -> None:
    under_way.abort()
    if options.get("virtual_address"):
        under_way.offer_address()


STEPS: Steps = {
    "lock": procedure("maintenance", lock),
    "unlock": procedure("maintenance", unlock),
    "resume_maintenance": procedure("maintenance", resume),
}
