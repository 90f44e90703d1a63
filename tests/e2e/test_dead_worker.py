# SPDX-License-Identifier: GPL-3.0-or-later
"""A worker dies during an upgrade, and is down when a migration begins. The tests build on each other."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests import quiet
from tests.virtual_machine import eventually

from . import load, migration, traffic
from .cluster import FULL_ONLY, Cluster
from .conftest import KEEP, bundle_versions, own_lab, pod_network
from .migration import Network, said, succeeds
from .replicas import deployment
from .test_drain import drain, node_drain
from .test_many_workers import has_been_down
from .test_migrate_cluster import started
from .test_migrate_over_weeks import moved, pod_cidrs
from .test_pace import WEB

pytestmark = FULL_ONLY

*RUNNING, DEAD = NODES = ["cp1", "w1", "w2", "w3"]
# With this, the Deployment is Available as long as one replica is.
ONE_IS_ENOUGH = """'{"spec": {"strategy": {"rollingUpdate": {"maxUnavailable": 1}}}}'"""
DATABASE = deployment("db").replace("Deployment", "StatefulSet")


@pytest.fixture(scope="module")
def cluster(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Iterator[Cluster]:
    older = bundle_versions()[0]
    if older == version or pod_network() != "flannel":
        pytest.skip("the bundle lacks flannel, or a second version of Kubernetes")
    made = make_cluster(own_lab("dead"), older, "cp1:control_plane,w1:workers,w2:workers,w3:workers")
    made.extra_vars.update(Network("flannel").variables())
    started(made)
    quiet.wait()
    yield made
    if not KEEP:
        made.remove()


def stop(cluster: Cluster) -> None:
    cluster.lab("stop", "--id", cluster.lab_id, DEAD)


def start(cluster: Cluster) -> None:
    cluster.lab("start", "--id", cluster.lab_id, DEAD)
    cluster.kubectl("cp1", f"wait --for=condition=Ready node/{DEAD} --timeout=180s")


def available_since(cluster: Cluster) -> str:
    conditions = next(item for item in load.items(cluster, "deployments"))["status"]["conditions"]
    (available,) = (condition for condition in conditions if condition["type"] == "Available")
    assert available["status"] == "True"
    return str(available["lastTransitionTime"])


def cordoned(cluster: Cluster) -> list[str]:
    return [node["metadata"]["name"] for node in load.items(cluster, "nodes") if node["spec"].get("unschedulable")]


def place(cluster: Cluster, workload: str, *nodes: str) -> None:
    """One replica on each of these workers, in this order."""
    cluster.kubectl("cp1", f"scale {workload} --replicas=0")
    eventually(lambda: not load.items(cluster, f"pods -l app={workload.partition('/')[2]}"), 60)
    for replicas, node in enumerate(nodes, 1):
        others = " ".join(name for name in NODES[1:] if name != node)
        cluster.kubectl("cp1", f"cordon {others}")
        cluster.kubectl("cp1", f"scale {workload} --replicas={replicas}")
        cluster.kubectl("cp1", f"rollout status {workload} --timeout=120s")
        cluster.kubectl("cp1", f"uncordon {others}")


def ready_replicas(cluster: Cluster) -> int:
    return int(load.items(cluster, "statefulsets")[0]["status"].get("readyReplicas", 0))


def test_an_upgrade_goes_on_without_a_worker_that_dies(cluster: Cluster, version: str) -> None:
    """It dies before the rollout of kube-proxy, and with one of the two replicas of an application."""
    load.apply(cluster, WEB.replace("replicas: 2", "replicas: 0"))
    cluster.kubectl("cp1", f"patch deployment web -p {ONE_IS_ENOUGH}")
    place(cluster, "deployment/web", "w1", DEAD)
    since = available_since(cluster)
    run = cluster.run_while(
        "Upgrade the control plane", lambda: stop(cluster), "upgrade_cluster", {"kubeops_version": version}
    )
    migration.log_file("upgrade_cluster.log").write_text(run.output)
    print(f"{run.seconds:.0f} s")
    assert run.rc == 0, run.tail()
    assert f"The upgrade goes on without {DEAD}" in said(run) and "UNREACHABLE" not in run.output
    versions = {name: node["version"] for name, node in cluster.nodes().items()}
    assert versions == {**dict.fromkeys(RUNNING, f"v{version}"), DEAD: f"v{cluster.version}"}
    proxies = load.items(cluster, "pods -n kube-system -l k8s-app=kube-proxy")
    updated = {pod["spec"]["nodeName"] for pod in proxies if version in pod["spec"]["containers"][0]["image"]}
    assert updated >= {*RUNNING}
    assert (available_since(cluster), cordoned(cluster)) == (since, [])


def test_a_later_upgrade_catches_it_up(cluster: Cluster, version: str) -> None:
    start(cluster)
    cluster.version = version
    run = succeeds(cluster, playbook="upgrade_cluster", upgrade_cluster_verify_depth="quick")
    assert set(run.changed_hosts) - {"cp1"} == {DEAD}
    cluster.assert_healthy(NODES)


def test_drains_keep_the_last_replicas_while_it_is_down(cluster: Cluster, tmp_path: Path) -> None:
    """A Deployment gets a replacement, for which its drain waits. That of a StatefulSet is refused in the end."""
    load.apply(cluster, DATABASE.replace("replicas: 2", "replicas: 0"))
    place(cluster, "statefulset/db", DEAD, "w1")
    place(cluster, "deployment/web", DEAD, "w2")
    since = available_since(cluster)
    stop(cluster)
    eventually(lambda: ready_replicas(cluster) == 1, 180)
    waited = node_drain(cluster, tmp_path, "w2", "drained", timeout=30)
    assert waited.rc == 0, waited.tail()
    assert re.search(rf"Waiting up to .*last ready replica of ReplicaSet/web.* is on {DEAD}, which", said(waited))
    drain(cluster, tmp_path, "w2", "schedulable")
    refused = node_drain(cluster, tmp_path, "w1", "drained").refusals
    assert re.search(rf"nothing was cordoned.*default/db-1 on w1 .* db-0 is on {DEAD}, which is down", refused)
    assert (available_since(cluster), ready_replicas(cluster), cordoned(cluster)) == (since, 1, [])


def test_a_migration_begins_without_it_and_ends_with_it(cluster: Cluster) -> None:
    old, cidrs = Network.wanted(cluster), pod_cidrs(cluster)
    eventually(lambda: has_been_down(cluster, DEAD), 420)
    cluster.extra_vars.update(old.elsewhere().variables())
    refused = migration.run(cluster)
    assert not migration.not_refused(refused, "the migration", rf"gate\.drain.*db-1 on w1 .* db-0 is on {DEAD}")
    cluster.kubectl("cp1", re.findall(r"`kubectl (-n default create pdb db-.*?)`", refused.refusals)[0])
    assert f"the old state stays for {DEAD}" in said(succeeds(cluster, upgrade_cluster_drain_timeout=90))
    assert (moved(cluster, cidrs), cordoned(cluster)) == ({*RUNNING}, [DEAD])
    # As the refusal has said, db-1 is not recreated.
    assert [pod["metadata"]["name"] for pod in load.items(cluster, "pods -l app=db")] == ["db-0"]
    start(cluster)
    assert f"prepare {DEAD}" in said(succeeds(cluster))
    assert (moved(cluster, cidrs), cordoned(cluster)) == ({*NODES}, [])
    eventually(lambda: ready_replicas(cluster) == 2, 120)
    traffic.verify(cluster, NODES)
    assert not migration.leftovers(cluster, old)
