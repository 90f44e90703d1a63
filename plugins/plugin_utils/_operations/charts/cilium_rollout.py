# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Deploys Cilium's chart, and replaces the agents that it changes one node at a time.

A rollout takes two revisions of the release. The first has the update strategy OnDelete, and the second the inventory's
values. So the installed values tell whether a rollout is unfinished.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from functools import partial
from typing import Any

from ....module_utils._core.errors import KubeopsError
from ....module_utils._core.mappings import merge
from ....module_utils._core.module_call import failure
from ....module_utils._core.plan import Plan
from ....module_utils._kube.daemon_set import ON_DELETE, replacement
from ..._run.control_plane import ControlPlanes
from ..._run.host import Host, unique
from ..._run.step import RoleStep, Steps
from ..create import network_rollout
from . import cilium, deploy

AGENT, ENVOY = "cilium", "cilium-envoy"
SECONDS, SECONDS_PER_NODE = 300, 60
_SUSPENDED = {"updateStrategy": {"type": ON_DELETE}}


def suspended(values: Mapping[str, Any]) -> set[str]:
    """The DaemonSets that these values give the strategy OnDelete."""
    sections = {AGENT: values, ENVOY: values.get("envoy") or {}}
    return {name for name, own in sections.items() if (own.get("updateStrategy") or {}).get("type") == ON_DELETE}


def to_roll_out(planned: Plan, values: Mapping[str, Any]) -> set[str]:
    """The DaemonSets whose pods change, or whose rollout is unfinished. Values with OnDelete opt out."""
    upgrade = next((step.data for step in planned.steps if step.data), None)
    if upgrade is None or AGENT in suspended(values):
        return set()
    changing: set[str] = upgrade["restarted"] | suspended(upgrade["values"])
    return (changing & {AGENT, ENVOY}) - suspended(values)


def _deploy(planes: ControlPlanes, host: Host, check_mode: bool) -> Plan:
    chart, package = cilium.load(host, deploy.installed(planes, cilium.chart({}, {})))
    force, nodes = host.yes("cni_force_conflicts"), unique(host.group("control_plane"), host.group("workers"))
    guard = partial(cilium.refuse_unsafe, package, force)
    options = deploy.Options(SECONDS + SECONDS_PER_NODE * len(nodes), force, guard=guard)
    planned = deploy.ensure(planes, chart, package, replace(options, check_mode=True))
    names = to_roll_out(planned, chart.values)
    planned = replace(planned, steps=(*planned.steps, *map(replacement, sorted(names))))
    if check_mode or not planned.changed:
        return planned
    # Helm 4 waits until all pods of a DaemonSet are updated and ready, even with OnDelete or a node that is down.
    wait = not suspended(chart.values)
    if names:
        values = merge(chart.values, {**_SUSPENDED, "envoy": _SUSPENDED})
        deploy.ensure(planes, replace(chart, values=values), package, replace(options, wait=False))
        companions = sorted({ENVOY} - suspended(chart.values))
        agents = {"namespace": chart.namespace, "name": AGENT, "companions": companions}
        rollout = network_rollout.replace_agents_of(planes, host, agents)
        if rollout is None:
            return planned
        wait = wait and not rollout.untested
    deploy.ensure(planes, chart, package, replace(options, wait=wait))
    return planned


def apply(planes: ControlPlanes, host: Host, _options: Mapping[str, Any]) -> dict[str, Any]:
    """Install or upgrade the release. In check mode, the cluster may not exist yet."""
    states = {host.node_of(name).get("kubernetes", {}).get("state") for name in host.group("control_plane")}
    if planes.check_mode and states == {"absent"}:
        return deploy.installation(*cilium.load(host), []).as_result()
    return _deploy(planes, host, planes.check_mode).as_result()


def compared(planes: ControlPlanes, host: Host) -> dict[str, Any]:
    """The part of create_cluster's plan, which no node can compute: helm runs on the controller."""
    try:
        return {} if cilium.wanted(host) is None else {cilium.NAME: _deploy(planes, host, check_mode=True).as_result()}
    except KubeopsError as error:
        return {cilium.NAME: {"changed": True, "failed": True, **failure(error)}}


STEPS: Steps = {
    cilium.NAME: RoleStep("cni", "", cilium.wanted, compared=False, whole_cluster=True, procedure=apply),
}
