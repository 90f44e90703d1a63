# SPDX-License-Identifier: GPL-3.0-or-later
"""A drain of a node on real Kubernetes."""

from __future__ import annotations

import json
from pathlib import Path

from .background import in_background
from .cluster import FULL_ONLY, Cluster, PlaybookRun
from .replicas import Replicas, deployment


def node_drain(cluster: Cluster, tmp_path: Path, node: str, state: str, **options: object) -> PlaybookRun:
    playbook = tmp_path / f"{state}.yml"
    task = {"kubeops.cluster.node_drain": {"batches": [[node]], "state": state, **options}}
    playbook.write_text(json.dumps([{"hosts": node, "gather_facts": False, "tasks": [task]}]))
    return cluster.run(playbook=str(playbook.with_suffix("")))


def drain(cluster: Cluster, tmp_path: Path, node: str, state: str) -> None:
    run = node_drain(cluster, tmp_path, node, state)
    assert run.rc == 0, run.tail()


def where(cluster: Cluster) -> set[str]:
    return set(cluster.kubectl("cp1", "get pods -l app=pair -o jsonpath='{.items[*].spec.nodeName}'").split())


@FULL_ONLY
def test_two_replicas_on_one_node_move_one_after_the_other(cluster: Cluster, tmp_path: Path) -> None:
    """No budget guards them, so the Eviction API alone would take both at once."""
    cluster.kubectl("cp1", "cordon w2")
    cluster.sh("cp1", f"kubectl --kubeconfig /etc/kubernetes/admin.conf apply -f - <<'EOF'\n{deployment('pair')}\nEOF")
    try:
        cluster.kubectl("cp1", "rollout status deployment/pair --timeout=60s")
        assert where(cluster) == {"w1"}
        cluster.kubectl("cp1", "uncordon w2")
        replicas = Replicas(cluster, "pair")
        with in_background(replicas.watch):
            drain(cluster, tmp_path, "w1", "drained")
        cluster.kubectl("cp1", "rollout status deployment/pair --timeout=60s")
        assert where(cluster) == {"w2"}
        assert replicas.looks > 2 and replicas.least >= 1, f"{replicas.least} replicas in {replicas.looks} looks"
    finally:
        cluster.kubectl("cp1", "uncordon w2")
        drain(cluster, tmp_path, "w1", "schedulable")
        cluster.kubectl("cp1", "delete deployment pair --wait")
