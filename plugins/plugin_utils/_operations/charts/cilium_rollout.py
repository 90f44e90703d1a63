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
from ....module_utils._kube.api import object_path
from ....module_utils._kube.daemon_set import ON_DELETE, replacement
from ....module_utils._network.cni import compatibility
from ..._run import api_session
from ..._run.api_session import Session
from ..._run.control_plane import ControlPlanes
from ..._run.host import Host, unique
from ..._run.step import RoleStep, Steps
from ..create import network_rollout
from . import cilium, cilium_guard, cilium_preflight, deploy, helm
from .chart import Chart, numbers
from .release import Package, Release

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


def _change(session: Session, host: Host, chart: Chart, package: Package, live: Release) -> cilium_guard.Change:
    agents = f"{object_path('pods', '', chart.namespace)}?labelSelector=k8s-app%3D{AGENT}"
    in_flux = package.version != live.version or suspended(live.values) - suspended(chart.values)
    pods = session.items(agents, ("spec.containers",)) if in_flux else []
    return cilium_guard.Change(
        package.version,
        chart.values,
        cilium.chart(host.get(cilium.VARIABLE), {}, base={}).values,
        compatibility.cilium_versions(compatibility.installed(pods)),
        {name: str(host.node_of(name).get("kernel") or "") for name in _nodes(host)},
        host.yes("cni_force_conflicts"),
        cilium.names_version(host),
    )


def _nodes(host: Host) -> list[str]:
    return unique(host.group("control_plane"), host.group("workers"))


def _deploy(planes: ControlPlanes, host: Host, check_mode: bool) -> Plan:
    seconds = SECONDS + SECONDS_PER_NODE * len(_nodes(host))
    options = deploy.Options(seconds, host.yes("cni_force_conflicts"), trusts_others=True)
    with api_session.opened(planes, helm.longest(seconds)) as session:
        live = deploy.Deployment(session, cilium.without_cluster(host), options).installed()
        session.close()  # the API server may close an idle connection during a download
        chart, package = cilium.load(host, live)
        guard = partial(cilium_guard.refuse_unsafe, _change(session, host, chart, package, live)) if live else None
        planned = deploy.Deployment(session, chart, replace(options, check_mode=True, guard=guard)).ensure(package)
        # An interrupted run may have left it.
        old_check = deploy.Deployment(
            session, cilium_preflight.release_of(chart), replace(options, check_mode=check_mode)
        )
        removed = old_check.ensure(None).steps
    upgrades = live is not None and numbers(package.version) > numbers(live.version)
    names = to_roll_out(planned, chart.values)
    if upgrades and not check_mode:
        cilium_preflight.run(planes, chart, package)
    if planned.changed and not check_mode:
        _roll_out(planes, host, chart, package, options, bool(names))
    check = [cilium_preflight.step(package)] if upgrades else []
    return replace(planned, steps=(*removed, *check, *planned.steps, *map(replacement, sorted(names))))


def _roll_out(
    planes: ControlPlanes, host: Host, chart: Chart, package: Package, options: deploy.Options, replaces_pods: bool
) -> None:
    # Helm 4 waits until all pods of a DaemonSet are updated and ready, even with OnDelete or a node that is down.
    wait = not suspended(chart.values)
    if replaces_pods:
        values = merge(chart.values, {**_SUSPENDED, "envoy": _SUSPENDED})
        deploy.ensure(planes, replace(chart, values=values), package, replace(options, wait=False))
        companions = sorted({ENVOY} - suspended(chart.values))
        agents = {"namespace": chart.namespace, "name": AGENT, "companions": companions}
        rollout = network_rollout.replace_agents_of(planes, host, agents)
        if rollout is None:
            return
        wait = wait and not rollout.untested
    deploy.ensure(planes, chart, package, replace(options, wait=wait))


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
