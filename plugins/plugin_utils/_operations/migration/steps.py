# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a migration that need the controller: options from the inventory, and the test of a changed node."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._core.errors import KubeopsError
from ....module_utils._kube.apply.objects import as_list
from ....module_utils._kube.workload import on_delete
from ....module_utils._operations.migration import calico_pools
from ....module_utils._operations.migration.network_model import CALICO, LABEL, Move
from ..._run import observed
from ..._run.control_plane import ControlPlanes
from ..._run.host import Host, unique
from ..._run.inputs import Result
from ..._run.maintenance import succeeded
from ..._run.step import COLLECTION, Steps, cluster_step_on_demand, procedure
from ..create import cluster, firewall, network_rollout
from ..health import pod_test
from ..windows.linux_only import refuse_windows
from . import plan


def refuse_request(host: Host) -> None:
    """Refuse Windows workers."""
    refuse_windows(host, "migrate_cluster", "they would not work with the changed cluster")


def in_cluster(_host: Host) -> dict[str, Any]:
    """The task gives the options."""
    return {}


def deploy_network(control_planes: ControlPlanes, host: Host, _options: Result, *, nodes: Result) -> Result:
    """Apply the new pod network's manifest so that it leaves the old network's traffic alone.

    nodes: as the observation of the cluster has them.
    """
    options = network_rollout.pod_network(host) or {}
    items = json.loads(options["content"])["items"]
    if options["plugin"] == CALICO:
        reserved = calico_pools.reservation([cidr for node in nodes.values() for cidr in node["pod_cidrs"]])
        first = [*(item for item in items if item["kind"] == "CustomResourceDefinition"), reserved]
        succeeded(control_planes.run(f"{COLLECTION}kube_apply", {"content": as_list(first)})[1])
    else:
        for spec in (item["spec"]["template"]["spec"] for item in items if item["kind"] == "DaemonSet"):
            spec["nodeSelector"] = {**spec.get("nodeSelector", {}), LABEL: "true"}
    return network_rollout.apply_pod_network(control_planes, host, {**options, "content": as_list(items)})


def calico_with(host: Host, *, subnets: Sequence[str]) -> dict[str, Any] | None:
    """Options of pod_network with this pod subnet; None if the manifest leaves the update of its agents to the user."""
    options, manifest = network_rollout.pod_network(host), cluster.pod_network(host, ",".join(subnets))
    if options is None or manifest is None:
        return None
    items = json.loads(manifest["content"])["items"]
    return None if any(on_delete(item) for item in items if item["kind"] == "DaemonSet") else {**options, **manifest}


def firewall_for_both(host: Host, *, settings: Result) -> dict[str, Any] | None:
    """Options of node_firewall that allow both pod networks and both subnets."""
    move, own = Move.of(settings), firewall.rules(host)
    if own is None:
        return None
    ports = [firewall.pod_network_ports(host, side["plugin"]) for side in (move.wanted, move.unwanted)]
    return {
        "sources": own["sources"],
        "own_subnets": own["own_subnets"],
        "ports": unique(own["ports"], *ports),
        "public_ports": own["public_ports"],
        "public": own["public"],
        "pod_subnets": move.subnets,
        "service_subnets": own["service_subnets"],
        "interface": own["interface"],
    }


def routes_for_both(host: Host, *, settings: Result, nodes: Result) -> dict[str, Any]:
    """Options of cni_bridge for the old and the new pod CIDRs of every node."""
    ranges = Move.of(settings).entry["ranges"]
    both = {name: unique(own["old"], own["new"]) for name, own in ranges.items()}
    listed = [
        {"name": name, "addresses": node["addresses"], "pod_cidrs": both.get(name, node["pod_cidrs"])}
        for name, node in nodes.items()
    ]
    return {"node_name": cluster.node_name(host), "nodes": listed}


def peers(name: str, order: Sequence[str], busy: Sequence[str]) -> list[str]:
    """The nearest hosts before and after this one, so a changed and an unchanged one if there are both (pure)."""
    others = [other for other in order if other == name or other not in busy]
    at = others.index(name)
    return [*others[max(0, at - 1) : at], *others[at + 1 : at + 2]]


def test_node(
    control_planes: ControlPlanes,
    host: Host,
    _options: Result,
    *,
    due: Mapping[str, Sequence[str]],
    order: Result,
    batch: Sequence[str],
    changed: bool = True,
    reboots: Sequence[str] = (),
) -> Result:
    """Send the traffic of users between new pods on this node and on its peers, in both directions.

    due: the kinds of change of each host. order: that of the upgrade's plan, if there is one yet.
    reboots: the hosts whose change has a reboot. Their Node may be Ready from before it, so their pods get more time.
    """
    if host["cluster_verify_depth"] == "quick":
        return {}
    unchanged = unique(order.get("kubelets", ()), *order.get("batches", ()), [other for other in due if due[other]])
    everyone = [
        other
        for other in unique([other for other in due if other not in unchanged], unchanged)
        if other in host["ansible_play_hosts"]
    ]
    away = [*batch, *observed.dead(host.variables)]
    # A neighbour may have died since the batch began.
    while silent := [other for other in peers(host.name, everyone, away) if not control_planes.reaches(other)]:
        away += silent
    tested = [host.name, *peers(host.name, everyone, away)]
    started = pod_test.start(
        control_planes,
        host,
        {
            "without": [other for other in everyone if other not in tested]
            + [other for other in host["ansible_play_hosts"] if other not in due],
            "after_outage": host.name in reboots,
        },
    )
    try:
        probes = {name: _probe(control_planes, host, started, name) for name in tested}
    finally:
        pod_test.remove(control_planes, host, {}, started=started)
    found = pod_test.outcome(host, started, probes)
    problems = pod_test.failures(found, probes)
    if not problems and cluster.node_name(host) not in found.nodes:
        problems = "; ".join(found.gaps)
    if problems and changed:
        raise KubeopsError(
            f"{host.name} has been changed, but has not passed the test with pods. It stays cordoned",
            problems,
            "run diagnose_cluster. Then correct the cause, or put the old values back, and run migrate_cluster again",
        )
    if problems:
        raise KubeopsError(
            "the test with pods fails before the migration, so it could not test changed nodes. Nothing was changed",
            problems,
            "run diagnose_cluster, and check that the nodes can pull cluster_verify_image",
        )
    return {}


def _probe(control_planes: ControlPlanes, host: Host, started: Result, name: str) -> Any:
    options = pod_test.paths_from(host, started, name)
    if options is None:
        return ()
    return succeeded(control_planes.run_on(name, f"{COLLECTION}node_paths", options), name)["paths"]


STEPS: Steps = {
    "migration_observe": cluster_step_on_demand("migrate_cluster", "migration", plan.questions),
    "migration_in_cluster": cluster_step_on_demand("migrate_cluster", "migration", in_cluster),
    "migration_deploy_network": procedure("migrate_cluster", deploy_network),
    "migration_calico": cluster_step_on_demand("migrate_cluster", "pod_network", calico_with),
    "migration_test_node": procedure("migrate_cluster", test_node),
}
