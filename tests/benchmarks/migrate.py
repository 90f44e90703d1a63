# SPDX-License-Identifier: GPL-3.0-or-later
"""migrate_cluster, beside patch_nodes with a reboot of every node. Both run on one cluster under the same load."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from tests.e2e import load
from tests.e2e.cluster import Cluster
from tests.e2e.migration import Network
from tests.e2e.test_calico import calico_versions

from . import runs
from .nodes import Lab, settled
from .table import Row, render

GOAL = 1.5
SERVICES = "10.112.0.0/24"


def measure(cluster: Cluster, title: str, playbook: str, **variables: object) -> float:
    """Failed requests are printed, and do not stop the run."""
    load.deploy(settled(cluster))
    with load.running(cluster, title) as account:
        run = runs.playbook(cluster, playbook, upgrade_cluster_error_budget=-1, **variables)
    print(*(f"  MISSED: {goal}" for goal in account.missed_goals()), run.profile(), sep="\n")
    return run.seconds


def patch(cluster: Cluster) -> Row:
    for node in cluster.nodes():
        cluster.sh(node, "touch /run/reboot-required")
    title = f"patch_nodes.yml with reboots and {Network.wanted(cluster).cni}"
    return Row(title, [measure(cluster, title, "patch_nodes", patch_nodes_only="reboots")])


def migrate(cluster: Cluster, title: str, variables: Mapping[str, object]) -> Row:
    cluster.extra_vars.update(variables)
    return Row(title, [measure(cluster, title, "migrate_cluster")], goal=GOAL)


def main(lab: Lab) -> None:
    """Each pod network has its own baseline, because Calico's pods start slowly."""
    cluster = lab.running()
    title = f"migrate_cluster (Kubernetes {cluster.version}, {len(cluster.nodes())} nodes, seconds)"
    old = Network.wanted(cluster)
    rows = [patch(cluster), migrate(cluster, "more Service addresses", {"kubeops_extra_service_subnets": [SERVICES]})]
    if calico_versions() and old.cni != "calico":
        rows.append(migrate(cluster, f"{old.cni} to Calico", replace(old, cni="calico").variables()))
        print(render(title, rows))
        rows = [patch(cluster)]
    rows.append(migrate(cluster, "another pod subnet", Network.wanted(cluster).elsewhere().variables()))
    print(render(title, rows))
    lab.close()  # the next benchmark expects a cluster without an application
