# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes that are lost for a while, with measured times."""

from __future__ import annotations

import re

from .cluster import FULL_ONLY, Cluster

SOON = {"drill_node_failure_toleration": 15}
pytestmark = FULL_ONLY


def lose(cluster: Cluster, node: str, **given: object) -> str:
    """What a drill printed; the cluster is healthy afterwards."""
    asked = {"node": node, "kubeops_confirm": "kubernetes", **SOON, **given}
    run = cluster.run(playbook="drill_node_failure", extra=asked)
    assert run.rc == 0, run.tail()
    cluster.assert_healthy(("cp1", "cp2", "cp3", "w1", "w2"), via=node if node.startswith("cp") else "cp1")
    assert "kubeops-drill" not in cluster.kubectl("cp1", "get namespaces")
    assert "blackhole" not in cluster.sh(node, "ip rule")
    return run.output


def leading(cluster: Cluster) -> str:
    lease = cluster.kubectl("cp1", "-n kube-system get lease kube-scheduler -o jsonpath={.spec.holderIdentity}")
    return lease.partition("_")[0]


def test_a_worker_is_lost_and_comes_back(cluster: Cluster) -> None:
    said = lose(cluster, "w1")
    assert re.search(r"a pod from the failed node was running on another node: [\d.]+ s, target 300 s", said)
    assert re.search(r"a pod was running again on the recovered node: [\d.]+ s, target 60 s", said)


def test_the_control_plane_that_leads_is_lost(cluster: Cluster) -> None:
    node = leading(cluster)
    said = lose(cluster, node)
    assert re.search(r"another control plane became leader: [\d.]+ s, target 30 s", said)
    assert leading(cluster) != node


def test_a_node_comes_back_after_a_killed_drill(cluster: Cluster) -> None:
    asked = {"node": "w1", "kubeops_confirm": "kubernetes", "drill_node_failure_move_target": 1, **SOON}
    finished = cluster.run_killed_in("Wait for leader election and pod rescheduling", 5, "drill_node_failure", asked)
    assert finished is None, finished
    assert "blackhole" in cluster.sh("w1", "ip rule")
    # What systemd does by itself a little later.
    cluster.sh("w1", "systemctl start kubeops-drill-end.service")
    assert "blackhole" not in cluster.sh("w1", "ip rule")
    # The timer would start the kubelet again during a later test.
    cluster.sh("w1", "systemctl stop kubeops-drill-end.timer", check=False)
    cluster.sh(
        "cp1", "kubectl --kubeconfig /etc/kubernetes/admin.conf wait --for=condition=Ready node/w1 --timeout=120s"
    )
    cluster.kubectl("cp1", "delete namespace kubeops-drill")
    for workload in ("daemonset/kube-proxy", "deployment/coredns"):
        cluster.kubectl("cp1", f"-n kube-system rollout status {workload} --timeout=120s")


def test_production_refuses_drills(cluster: Cluster) -> None:
    asked = {"node": "w1", "kubeops_confirm": "kubernetes", "kubeops_environment": "production"}
    run = cluster.run(playbook="drill_node_failure", extra=asked)
    assert run.rc != 0
    assert "refused in production" in run.refusals
