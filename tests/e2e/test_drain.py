# SPDX-License-Identifier: GPL-3.0-or-later
"""A drain of a node on real Kubernetes."""

from __future__ import annotations

import json
import re
import threading
from pathlib import Path

from tests.virtual_machine import eventually

from . import load
from .background import in_background
from .cluster import FULL_ONLY, Cluster, PlaybookRun
from .replicas import Replicas, deployment

# One replica on each worker. It also starts under the Pod Security level restricted.
DATABASE = (
    deployment("db").replace("Deployment", "StatefulSet")
    + """\
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: db}}
"""
)


def node_drain(cluster: Cluster, tmp_path: Path, node: str, state: str, *flags: str, **options: object) -> PlaybookRun:
    playbook = tmp_path / f"{state}.yml"
    task = {"kubeops.cluster.node_drain": {"batches": [[node]], "state": state, **options}}
    playbook.write_text(json.dumps([{"hosts": node, "gather_facts": False, "tasks": [task]}]))
    return cluster.run(*flags, playbook=str(playbook.with_suffix("")))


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


def ready_on(cluster: Cluster) -> list[str]:
    """The nodes of the database's ready pods."""
    return sorted(
        pod["spec"]["nodeName"]
        for pod in load.items(cluster, "pods -l app=db")
        if any((entry["type"], entry["status"]) == ("Ready", "True") for entry in pod["status"].get("conditions", ()))
    )


def stop_beside_a_replica(cluster: Cluster) -> None:
    """Leave the database's last ready replica on w1."""
    load.apply(cluster, DATABASE)
    eventually(lambda: ready_on(cluster) == ["w1", "w2"], 90)
    cluster.sh("w2", "systemctl stop kubelet")
    eventually(lambda: ready_on(cluster) == ["w1"], 120)


@FULL_ONLY
def test_a_drain_waits_for_a_worker_that_is_briefly_down(cluster: Cluster, tmp_path: Path) -> None:
    expected = r" up to \d+ s until w2 is Ready again .* on w1 is the last ready replica of StatefulSet/db"
    untouched: list[bool] = []

    def bring_back(stop: threading.Event) -> None:
        stop.wait(dry.seconds + 20)
        untouched.append(ready_on(cluster) == ["w1"] and "Disabled" not in cluster.kubectl("cp1", "get node w1"))
        cluster.sh("w2", "systemctl start kubelet")

    try:
        stop_beside_a_replica(cluster)
        dry = node_drain(cluster, tmp_path, "w1", "drainable", "--check")
        assert dry.rc == 0 and re.search(f"would wait{expected}", " ".join(dry.output.split())), dry.tail()
        with in_background(bring_back):
            run = node_drain(cluster, tmp_path, "w1", "drained")
        assert run.rc == 0 and re.search(f"Waiting{expected}", run.output), run.tail()
        assert untouched == [True] and set(ready_on(cluster)) == {"w2"}
        print(f"dry run {dry.seconds:.0f} s, drain {run.seconds:.0f} s")
    finally:
        cluster.sh("w2", "systemctl start kubelet")
        drain(cluster, tmp_path, "w1", "schedulable")
        cluster.kubectl("cp1", "delete statefulset db --cascade=foreground --ignore-not-found")
