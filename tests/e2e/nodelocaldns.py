# SPDX-License-Identifier: GPL-3.0-or-later
"""Assertions about Kubespray's nodelocaldns after a take-over, for a cluster with its default DNS settings."""

from __future__ import annotations

from collections.abc import Sequence

from .cluster import Cluster

ADDRESS = "169.254.25.10"
KEPT = "/var/lib/kubeops/kubespray"
PODS = "-n kube-system -l k8s-app=node-local-dns"
REMOVAL = "no pod or node uses it any more"
# As each process sees it, which is not how the collection reads it.
USERS = f"grep -ls '^nameserver {ADDRESS}' /proc/[0-9]*/root/etc/resolv.conf || true"


def objects(cluster: Cluster) -> list[str]:
    names = cluster.kubectl("cp1", "-n kube-system get daemonsets,configmaps,serviceaccounts -o name").split()
    return [name for name in names if "nodelocaldns" in name]


def assert_only_old_pods_use_it(cluster: Cluster, nodes: Sequence[str]) -> None:
    """After the take-over. nodes: those of Kubespray, one of which has a pod from before."""
    for node in nodes:
        text = cluster.sh(node, "cat /etc/resolv.conf")
        assert ADDRESS not in text and "\nnameserver " in f"\n{text}", text
        assert cluster.sh(node, f"grep -rl {ADDRESS} {KEPT}/etc/resolv.conf {KEPT}/etc/systemd || true").strip()
    assert any(cluster.sh(node, USERS).strip() for node in nodes)
    assert len(objects(cluster)) == 3


def assert_new_pods_do_not_loop(cluster: Cluster) -> None:
    """After the take-over. A reboot and rotate_ca also recreate these pods."""
    cluster.kubectl("cp1", "-n kube-system rollout restart daemonset/nodelocaldns")
    cluster.kubectl("cp1", "-n kube-system rollout status daemonset/nodelocaldns --timeout=180s")
    for pods in (PODS, "-n kube-system -l k8s-app=kube-dns"):
        assert "plugin/loop" not in cluster.kubectl("cp1", f"logs --tail=-1 {pods}")


def assert_removed_only_if_unused(cluster: Cluster, nodes: Sequence[str]) -> bool:
    """Runs create_cluster at any later time, and returns whether nodelocaldns is gone. nodes: all of them."""
    used = any(cluster.sh(node, USERS).strip() for node in nodes)
    planned = cluster.run("--check")
    assert (REMOVAL in " ".join(planned.output.split())) != used, planned.tail()
    done = cluster.run()
    assert (planned.rc, done.rc) == (0, 0), done.tail()
    assert bool(objects(cluster)) == used
    return not used
