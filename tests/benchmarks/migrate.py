# SPDX-License-Identifier: GPL-3.0-or-later
"""migrate_cluster, beside patch_nodes with a reboot of every node. Both run on one cluster under the same load."""

from __future__ import annotations

from dataclasses import replace

from tests.e2e import load
from tests.e2e.cluster import Cluster
from tests.e2e.migration import Network
from tests.e2e.test_calico import calico_versions

from . import runs
from .nodes import Lab, settled
from .table import Row, render

GOAL = 1.5


def measure(cluster: Cluster, title: str, playbook: str, **variables: object) -> float:
    """Failed requests are printed, and do not stop the run."""
    load.deploy(settled(cluster))
    with load.running(cluster, title) as account:
        run = runs.playbook(cluster, playbook, upgrade_cluster_error_budget=-1, **variables)
    print(*(f"  MISSED: {goal}" for goal in account.missed_goals()), run.profile(), sep="\n")
    return run.seconds


def main(lab: Lab) -> None:
    cluster = lab.running()
    nodes, old = list(cluster.nodes()), Network.wanted(cluster)
    for node in nodes:
        cluster.sh(node, "touch /run/reboot-required")
    title = "patch_nodes.yml with reboots"
    rows = [Row(title, [measure(cluster, title, "patch_nodes", patch_nodes_only="reboots")])]

    steps = {f"another pod subnet with {old.cni}": old.elsewhere()}
    if calico_versions() and old.cni != "calico":
        steps[f"{old.cni} to Calico"] = replace(old.elsewhere(), cni="calico")
    for title, new in steps.items():
        cluster.extra_vars.update(new.variables())
        rows.append(Row(title, [measure(cluster, title, "migrate_cluster")], goal=GOAL))
    print(render(f"migrate_cluster (Kubernetes {cluster.version}, {len(nodes)} nodes, seconds)", rows))
    lab.close()  # the next benchmark expects a cluster without an application
