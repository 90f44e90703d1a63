# SPDX-License-Identifier: GPL-3.0-or-later
"""migrate_cluster changes the pod network and the pod subnet of one cluster, under load. The tests run in this order.

On a kept lab, each test starts from the cluster's current settings, and a test that failed continues its migration.
pytest -s shows the seconds and the failed requests of each step, and the file with each run's output.
"""

from __future__ import annotations

import contextlib
import json
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from tests.virtual_machine import eventually

from . import kills, load, migration, traffic
from .cluster import FIVE_NODES, FULL_ONLY, Cluster
from .conftest import own_lab, pod_network
from .migration import MIGRATE, Network, not_refused, run, said, succeeds
from .replicas import deployment
from .test_calico import calico_versions
from .test_check_cluster import ANY_HOST, statuses

pytestmark = FULL_ONLY
NEEDS_FLANNEL = pytest.mark.skipif(pod_network() != "flannel", reason="the bundle has no images of flannel")
NEEDS_CALICO = pytest.mark.skipif(not calico_versions(), reason="the bundle has no images of Calico")

LAB = own_lab("network")
# Allows one source, so it also shows that no rule of the old network masquerades traffic between pods.
POLICY = """
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: only-traffic}
spec:
  podSelector: {matchLabels: {app: guarded}}
  ingress: [{from: [{podSelector: {matchLabels: {app: traffic}}}]}]
"""
STOP = "Two nodes are enough for today"
HOOK = """
- name: Stop before the third node
  ansible.builtin.fail: {msg: MESSAGE}
  when: >-
    query('ansible.builtin.fileglob', 'DIRECTORY/*.node')
    | reject('search', inventory_hostname ~ '.node$') | list | length > 1
- name: Note the node
  ansible.builtin.copy: {dest: "DIRECTORY/{{ inventory_hostname }}.node", content: begun, mode: "0600"}
  delegate_to: localhost
  vars: {ansible_become: false}
"""
# Steps that have failed before their migration was complete. Later tests would only be refused.
unfinished: list[str] = []


def started(cluster: Cluster) -> Cluster:
    """A new cluster with the pod network bridge, or a kept one with its current settings."""
    hosts = cluster.inventory_data()["all"]["hosts"]
    if not all(cluster.sh(node, "ls /etc/kubernetes/kubelet.conf", check=False) for node in list(hosts)[:3]):
        succeeds(cluster, playbook="create_cluster")
    eventually(lambda: bool(cluster.nodes()), 120)  # a kept lab may have just been powered on
    cluster.version = cluster.nodes()["cp1"]["version"].lstrip("v")
    cluster.extra_vars.update(Network.live(cluster).variables())
    return cluster


@pytest.fixture(scope="module")
def five_nodes(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    return started(make_cluster(LAB, version, FIVE_NODES))


@pytest.fixture
def cluster(five_nodes: Cluster) -> Cluster:
    if unfinished:
        pytest.skip(f"this migration is unfinished: {unfinished[0]}")
    return five_nodes


def starting_from(cluster: Cluster, *networks: str) -> Network:
    now = Network.wanted(cluster)
    if now.cni not in networks:
        pytest.skip(f"the cluster has the pod network {now.cni}, and this test starts from {' or '.join(networks)}")
    return now


@contextlib.contextmanager
def migrating(cluster: Cluster, new: Network, cordon: str = "", old: Network | None = None) -> Iterator[list[str]]:
    """The block has the new variables, and must leave no migration unfinished."""
    step = f"{Network.wanted(cluster)} to {new}"
    with migration.verified(cluster, step, cordon, old) as problems:
        unfinished.append(step)
        cluster.extra_vars.update(new.variables())
        yield problems
        unfinished.remove(step)


def test_refusals(cluster: Cluster) -> None:
    """migrate_cluster runs in check mode, so that a missing refusal does not ruin the cluster."""
    now = Network.wanted(cluster)
    other = now.elsewhere()
    problems = []
    routed = other.subnet.replace(".0.0/16", ".200.0/24")
    route = f"{routed} via {cluster.address('w2').rpartition('.')[0]}.1"
    cluster.sh("w2", f"ip route replace {route}")
    try:
        problems += not_refused(run(cluster, "--check", kubeops_pod_subnet=other.subnet), "an overlap", routed)
    finally:
        cluster.sh("w2", f"ip route delete {route}")

    create = run(cluster, playbook="create_cluster", kubeops_pod_subnet=other.subnet)
    problems += not_refused(create, "create_cluster", MIGRATE)
    assert not problems, "\n".join(problems)


def test_another_subnet_and_size(cluster: Cluster) -> None:
    now = Network.wanted(cluster)
    with migrating(cluster, replace(now.elsewhere(), size="24" if now.size == "25" else "25")):
        succeeds(cluster)


@NEEDS_FLANNEL
def test_bridge_to_flannel(cluster: Cluster) -> None:
    with migrating(cluster, replace(starting_from(cluster, "bridge"), cni="flannel")):
        succeeds(cluster)


def test_a_larger_subnet(cluster: Cluster) -> None:
    with migrating(cluster, Network.wanted(cluster).larger()):
        succeeds(cluster)


@NEEDS_FLANNEL
def test_another_subnet_on_flannel_keeps_a_cordon(cluster: Cluster) -> None:
    with migrating(cluster, starting_from(cluster, "flannel").elsewhere(), cordon="cp3"):
        succeeds(cluster)


def stops_before_the_third_node(cluster: Cluster, directory: Path) -> None:
    hook = directory / "stop.yml"
    hook.write_text(HOOK.replace("DIRECTORY", str(directory)).replace("MESSAGE", STOP))
    stopped = run(cluster, upgrade_cluster_hooks={"before_node": str(hook)})
    assert stopped.rc and STOP in said(stopped), stopped.refusals or stopped.tail()


def nodes_with_calico_pods(cluster: Cluster) -> list[str]:
    return [node for node in cluster.nodes() if ": cali" in cluster.sh(node, "ip -o link show type veth")]


def problems_of_a_pause(cluster: Cluster) -> list[str]:
    """Checks report a migration and no damage, backups work, and other changes are refused."""
    problems = []
    dest = migration.log_file("check.json")
    options = {"check_cluster_dest": str(dest), "check_cluster_fail_on": "error", **ANY_HOST}
    check = run(cluster, playbook="check_cluster", **options)
    found = dest.read_text() if dest.exists() else '{"checks": []}'
    if check.rc or "migrat" not in found:
        problems.append(f"check_cluster: rc {check.rc}, {statuses(json.loads(found))}; {dest} must name the migration")

    diagnosis, causes = migration.diagnosis(cluster)
    problems += [f"the diagnosis finds {cause}" for cause in map(json.dumps, causes) if "migrat" not in cause]
    if "migrat" not in said(diagnosis):
        problems.append("the diagnosis does not name the migration")

    backup = run(cluster, playbook="backup_etcd")
    if backup.rc or not backup.changed_hosts:
        problems.append(f"backup_etcd took no snapshot: {backup.refusals}")

    problems += not_refused(run(cluster, playbook="patch_nodes", patch_nodes_only="reboots"), "patch_nodes", "migrat")
    return problems + not_refused(run(cluster, playbook="create_cluster"), "create_cluster", "migrat")


@NEEDS_CALICO
def test_to_calico_is_stopped_and_reversed(cluster: Cluster, tmp_path: Path) -> None:
    old = starting_from(cluster, "flannel", "bridge")
    new = replace(old, cni="calico")
    with migrating(cluster, new, old=new) as problems:
        if len(nodes_with_calico_pods(cluster)) < 2:
            stops_before_the_third_node(cluster, tmp_path)
        if len(changed := nodes_with_calico_pods(cluster)) != 2:
            problems.append(f"not two nodes have pods in Calico: {changed}")
        try:
            traffic.verify(cluster, list(cluster.nodes()))
        except AssertionError as error:
            problems.append(f"traffic between the two networks: {error}")
        problems.extend(problems_of_a_pause(cluster))
        cluster.extra_vars.update(old.variables())
        succeeds(cluster)


def admitted(cluster: Cluster) -> list[str]:
    """Which of two applications reach a guarded pod. The pod of traffic.py is on another node."""
    target = next(pod for pod in load.items(cluster, "pods -l app=guarded") if load.is_ready(pod))["status"]["podIP"]
    (client,) = load.items(cluster, "pods -l app=traffic --field-selector spec.nodeName=cp1")
    request = f"wget -q -T 3 -O - http://{target}:8080/hostname; true"
    sources = {"traffic": client["metadata"]["name"], "store": "store-0"}
    return [app for app, pod in sources.items() if "guarded" in cluster.kubectl("cp1", f"exec {pod} -- {request}")]


@NEEDS_CALICO
def test_to_calico_is_killed_in_each_phase(cluster: Cluster) -> None:
    with migrating(cluster, replace(starting_from(cluster, "flannel", "bridge"), cni="calico")) as problems:
        load.apply(cluster, deployment("guarded"), POLICY)
        if not nodes_with_calico_pods(cluster):
            cluster.kubectl("cp1", "rollout status deployment/guarded --timeout=120s")
            assert admitted(cluster) == ["traffic", "store"], "the old network ignores the policy"
            if "only-traffic" not in said(succeeds(cluster, "--check")):
                problems.append("the plan does not name the NetworkPolicy")
            tasks = kills.TASKS[MIGRATE]
        else:
            tasks = kills.TASKS[MIGRATE][-1:]  # a kept lab is past the earlier phases
        for task in tasks:
            problems.extend(migration.killed_in(cluster, task))
        succeeds(cluster)
        for workload in ("deployment/guarded", "statefulset/store"):
            cluster.kubectl("cp1", f"rollout status {workload} --timeout=120s")
        if (sources := admitted(cluster)) != ["traffic"]:
            problems.append(f"the NetworkPolicy admits {sources}, not only traffic")
        cluster.kubectl("cp1", "delete deployment/guarded networkpolicy/only-traffic")


@NEEDS_CALICO
def test_another_subnet_on_calico(cluster: Cluster) -> None:
    with migrating(cluster, starting_from(cluster, "calico").elsewhere()) as problems:
        if "calico-node was updated" in succeeds(cluster).output:
            problems.append("the agents were replaced in a second pass over the nodes")


def test_a_new_node_joins(cluster: Cluster) -> None:
    migration.new_node_joins(cluster)
    assert migration.leftovers(cluster, Network()) == []


@NEEDS_CALICO
def test_bridge_to_calico(make_cluster: Callable[[str, str, str], Cluster], version: str) -> None:
    """On a small cluster of its own. The large one is powered off, because it would take both cores."""
    Cluster(LAB, version).lab("stop", "--id", LAB, "--all", check=False)
    small = started(make_cluster(own_lab("bridge"), version, "cp1:control_plane,w1:workers,w2:workers"))
    with migrating(small, replace(starting_from(small, "bridge"), cni="calico")):
        succeeds(small)
