# SPDX-License-Identifier: GPL-3.0-or-later
"""No request fails while control planes are maintained, and only one run changes the cluster.

All tests share one cluster and one client at 10 requests a second. The upgrade is in the middle, and the tests of the
lock and of operators are repeated after it. KUBEOPS_E2E_VERSIONS chooses another version to start with than the
bundle's oldest; at its newest, the upgrade and these repetitions are skipped.

No test depends on the variables of an earlier one, because create_cluster keeps settings that are not given. So with
KUBEOPS_E2E_KEEP, any selection continues on the same cluster, until the last test has removed two nodes.
"""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import re
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timezone
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import api_service, lock_record
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.runs import is_alive

from tests.lab import cgroups
from tests.lab.paths import DEFAULT_BUNDLE, Paths

from . import pods_view
from .background import in_background
from .cluster import BUNDLE, FULL_ONLY, Cluster, PlaybookRun, Probe
from .conftest import bundle_versions, own_lab, pod_network, wanted_versions
from .storage_operator import StorageOperator
from .test_remove_node import assert_control_planes
from .test_upgrade_cluster import preload_workers

pytestmark = FULL_ONLY

CONTROL_PLANES = ("cp1", "cp2", "cp3")
NODES = "cp1:control_plane,cp2:control_plane,cp3:control_plane,w1:workers"
LOCK = "/run/kubeops-cluster.lock"
REFUSED = "another run is changing this cluster"
CONFIRMED = {"kubeops_confirm": "kubernetes"}
LOST_DISK_SECONDS = float(os.environ.get("KUBEOPS_E2E_LOST_DISK_SECONDS", "300"))
SERVERS = "echo 'show servers state' | socat - /run/kubeops-haproxy.sock"
BOOT_ID = "cat /proc/sys/kernel/random/boot_id"
REBOOTS = {"patch_nodes_only": ["reboots"]}
PAIR_SECONDS = 180
Served = Callable[..., PlaybookRun]


def first_version() -> str:
    return (wanted_versions() if os.environ.get("KUBEOPS_E2E_VERSIONS") else bundle_versions())[0]


@pytest.fixture(scope="module")
def cluster(make_cluster: Callable[[str, str, str], Cluster]) -> Cluster:
    made = make_cluster(own_lab("maintenance"), first_version(), NODES)
    made.extra_vars["kubeops_cni"] = pod_network()
    if not made.sh("w1", "ls /etc/kubernetes/kubelet.conf", check=False):
        del made.created(kubeops_encryption_at_rest=False).extra_vars["kubeops_encryption_at_rest"]  # a test enables it
        return made
    made.version = made.nodes()["cp1"]["version"].lstrip("v")  # a lab that was kept
    return made


@pytest.fixture(scope="module")
def client(cluster: Cluster) -> Iterator[Probe]:
    host, port = str(cluster.inventory_vars()["kubeops_endpoint"]).rsplit(":", 1)
    probe = Probe(host, int(port), of=cluster, writes=True)
    with cgroups.favored(cgroups.detect(), Paths.from_environment().scope), probe.running():
        yield probe


@pytest.fixture
def served(cluster: Cluster, client: Probe, tmp_path: Path) -> Served:
    """Runs a playbook, which must succeed without a failed request, and leave no lock and no drained server.

    service, leader: whether w1 also runs a client of the Service kubernetes, and a pod with leader election.
    """

    def run(playbook: str, *, service: bool = True, leader: bool = True, **extra: object) -> PlaybookRun:
        with (
            pods_view.leader_stays(cluster) if service and leader else contextlib.nullcontext(),
            pods_view.service_responds(cluster, playbook) if service else contextlib.nullcontext(),
        ):
            requests, failures, client.slowest = client.requests, len(client.failures), 0.0
            done = cluster.run(playbook=playbook, extra=extra, log=tmp_path / f"{playbook}.log")
            failed = client.failures[failures:]
            print(
                f"{playbook} on {cluster.version}: {done.seconds:.0f} s, {len(failed)} of {client.requests - requests} "
                f"requests failed, slowest {client.slowest:.2f} s, load {os.getloadavg()[1]:.1f}"
            )
            assert done.rc == 0, done.tail()
            assert not failed, "\n".join(failed)
            assert client.slowest < pods_view.SLOWEST_SECONDS
        assert (cluster.sh("cp1", f"cat {LOCK}"), drained(cluster), withdrawn(cluster)) == ("", [], "")
        return done

    return run


def drained(cluster: Cluster) -> list[str]:
    """By the haproxy of cp1: servers whose srv_admin_state is not 0."""
    rows = [line.split() for line in cluster.sh("cp1", SERVERS).splitlines() if line[:1].isdigit()]
    assert len(rows) > 1
    return [row[3] for row in rows if len(row) > 6 and row[6] != "0"]


def withdrawn(cluster: Cluster) -> str:
    """The Node that is kept out of the Service kubernetes."""
    owner = "--ignore-not-found -o jsonpath={.metadata.ownerReferences[0].name}"
    return cluster.kubectl("cp1", f"get validatingadmissionpolicy {api_service.NAME} {owner}")


def flag(seconds: int) -> dict[str, object]:
    return {"kubeops_api_server_extra_args": {"min-request-timeout": str(seconds)}}


def assert_flag(cluster: Cluster, seconds: int) -> None:
    for name in CONTROL_PLANES:
        assert f"--min-request-timeout={seconds}" in cluster.sh(name, "pgrep -a kube-apiserver")


def next_version(cluster: Cluster) -> str:
    """The cluster's own version if the bundle has no newer one."""
    return bundle_versions()[bundle_versions().index(cluster.version) :][:2][-1]


def rotation() -> dict[str, object]:
    return {**CONFIRMED, "rotate_ca_made_before": f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%SZ}"}


def test_a_changed_etcd_flag(cluster: Cluster, served: Served) -> None:
    served("create_cluster", kubeops_etcd_extra_args={"max-wals": "6"})
    for name in CONTROL_PLANES:
        assert "--max-wals=6" in cluster.sh(name, "pgrep -a -x etcd")


def test_a_run_without_changes_and_a_dry_run_take_no_lock(cluster: Cluster) -> None:
    written = f"touch -a {LOCK}; stat -c %y {LOCK}"
    before = cluster.sh("cp1", written)
    run = cluster.run()
    assert (run.rc, run.changed_hosts) == (0, {}), run.tail()
    assert cluster.run("--check", playbook="renew_certificates", extra={"renew_certificates_select": "all"}).rc == 0
    assert cluster.sh("cp1", written) == before


@contextlib.contextmanager
def crashing_scheduler(cluster: Cluster, node: str) -> Iterator[None]:
    manifest = "/etc/kubernetes/manifests/kube-scheduler.yaml"
    cluster.sh(node, f"cp {manifest} /root/good && sed s/--leader-elect=/--no-such-flag=/ /root/good > {manifest}")
    # Not kubectl wait, which fails while the kubelet replaces the mirror pod.
    shown = "{.spec.containers[0].command} {.status.containerStatuses[0].lastState.terminated.reason}"
    pod = f"-n kube-system get pod kube-scheduler-{node} --ignore-not-found -o jsonpath='{shown}'"
    try:
        assert clock.until(lambda: bool(re.search("no-such-flag.* Error", cluster.kubectl("cp1", pod))), 120, 2)
        yield
    finally:
        cluster.sh(node, f"cp /root/good {manifest}")


def test_renewal_while_a_scheduler_crashes(cluster: Cluster, client: Probe) -> None:
    before, failures = cluster.sh("cp1", "cat /etc/kubernetes/pki/apiserver.crt"), len(client.failures)
    with crashing_scheduler(cluster, "cp3"):
        run = cluster.run("--limit=cp1", playbook="renew_certificates", extra={"renew_certificates_select": "all"})
    assert run.rc == 0, run.tail()
    assert cluster.sh("cp1", "cat /etc/kubernetes/pki/apiserver.crt") != before
    assert client.failures[failures:] == []


def test_renewal(served: Served) -> None:
    assert set(served("renew_certificates", renew_certificates_select="all").changed_hosts) >= set(CONTROL_PLANES)


def test_of_two_runs_one_is_refused(cluster: Cluster) -> None:
    assert_one_of_each_pair_is_refused(cluster)


def assert_one_of_each_pair_is_refused(cluster: Cluster) -> None:
    """The winner waits at its first task after the lock, so that the cluster stays the same for the next pair."""
    runs: Mapping[str, Mapping[str, object]] = {
        "upgrade_cluster": {"kubeops_version": next_version(cluster)},
        "patch_nodes": REBOOTS,
        "remove_node": {**CONFIRMED, "node": "cp3"},
        "rotate_ca": rotation(),
        "create_cluster": flag(1802),
    }
    for pair in itertools.combinations(runs, 2):
        ended = together(cluster, {name: runs[name] for name in pair})
        killed = [name for name, run in ended.items() if run is None]
        assert len(killed) == 1, f"{pair}: {[run and run.tail() for run in ended.values()]}"
        (winner,) = killed
        (loser,) = filter(None, ended.values())
        print(f"{' and '.join(pair)} on {cluster.version}: {winner} got the lock; {loser.seconds:.0f} s")
        assert loser.rc != 0 and loser.changed_hosts == {}, loser.tail()
        assert REFUSED in loser.refusals and f"held by {winner}, run by" in loser.refusals, loser.tail()


def together(cluster: Cluster, runs: Mapping[str, Mapping[str, object]]) -> dict[str, PlaybookRun | None]:
    """Start both. The one that gets the lock is suspended, and killed when the other has ended."""
    over = threading.Event()

    def run(name: str) -> PlaybookRun | None:
        try:
            return cluster.run_killed_when(over.is_set, name, runs[name])
        finally:
            over.set()

    with ThreadPoolExecutor() as pool:
        started = {name: pool.submit(run, name) for name in runs}
        deadline = time.monotonic() + PAIR_SECONDS
        try:
            while not (suspend_holder(cluster) or over.wait(0.2) or time.monotonic() > deadline):
                pass
            over.wait(deadline - time.monotonic())
        finally:
            over.set()
        return {name: future.result() for name, future in started.items()}


def suspend_holder(cluster: Cluster) -> int:
    """Return the process ID of the run that has the lock; 0 if none has it.

    cp3 has the last file that a run takes. It may still name the killed winner of the previous pair.
    """
    holder = lock_record.parse(cluster.sh("cp3", f"cat {LOCK}", check=False))
    with contextlib.suppress(ProcessLookupError):  # the other run was refused meanwhile
        if holder and is_alive(holder.run):
            pid = int(holder.run.split()[1])
            os.killpg(pid, signal.SIGSTOP)
            return pid
    return 0


def test_a_killed_run_is_completed_by_its_repetition(cluster: Cluster, served: Served) -> None:
    """It is killed while an API server is out of the load balancers and the Service."""

    def in_maintenance() -> bool:
        pid = withdrawn(cluster) and suspend_holder(cluster)
        if pid:  # since ansible-core 2.19, workers have their own session, and would complete the maintenance
            subprocess.run(["pkill", "-KILL", "--parent", str(pid)], check=False)
        return bool(pid)

    ended = cluster.run_killed_when(in_maintenance, extra=flag(1803))
    assert ended is None, ended.tail()
    assert drained(cluster) == [withdrawn(cluster)]
    served("create_cluster", **flag(1803))
    assert_flag(cluster, 1803)


@pytest.fixture(scope="class")
def operator(cluster: Cluster) -> Iterator[StorageOperator]:
    """w1 runs a pod of the operator, and needs a reboot."""
    made = StorageOperator(cluster, "w1")
    try:
        made.install()
        cluster.sh("w1", "touch /run/reboot-required")
        yield made
    finally:
        cluster.sh("w1", "rm -f /run/reboot-required")
        made.uninstall()


class TestOperatorDrains:
    """A class, so that the operator is gone before the later tests drain w1."""

    def test_a_pod_that_is_never_released_leaves_the_node_uncordoned(
        self, cluster: Cluster, operator: StorageOperator
    ) -> None:
        boot = cluster.sh("w1", BOOT_ID)
        short = {"upgrade_cluster_drain_timeout": 10, "upgrade_cluster_verify_depth": "quick"}
        with in_background(operator.watch):
            run = cluster.run(playbook="patch_nodes", extra={**REBOOTS, **short})
        assert "w1 could not be drained within 10 s; it has been uncordoned" in run.refusals, run.tail()
        assert "which the operator of InstanceManager/instance-manager manages" in run.refusals
        assert run.rc != 0 and operator.saw_cordon and not operator.cordoned()
        assert operator.pod_exists() and cluster.sh("w1", BOOT_ID) == boot

    def test_degraded_storage_stops_the_run_before_the_cordon(
        self, cluster: Cluster, operator: StorageOperator
    ) -> None:
        operator.set_robustness("degraded")
        try:
            run = cluster.run(playbook="patch_nodes", extra={**REBOOTS, "upgrade_cluster_wait_timeout": 2})
        finally:
            operator.set_robustness("healthy")
        assert "volumes.longhorn.io default/instance-manager: status.robustness is degraded" in run.refusals, run.tail()
        assert run.rc != 0 and not operator.cordoned()

    def test_a_pod_that_is_released_after_the_cordon_lets_the_node_be_patched(
        self, cluster: Cluster, operator: StorageOperator, served: Served
    ) -> None:
        boot = cluster.sh("w1", BOOT_ID)
        with in_background(operator.release_after_cordon):
            served("patch_nodes", service=False, **REBOOTS)
        assert operator.saw_cordon and cluster.sh("w1", BOOT_ID) != boot
        assert not operator.pod_exists() and not operator.cordoned()


def test_a_removal_that_strands_a_local_volume_has_to_be_accepted(cluster: Cluster) -> None:
    term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["w1"]}]}
    spec = {
        "capacity": {"storage": "1Gi"},
        "accessModes": ["ReadWriteOnce"],
        "claimRef": {"namespace": "default", "name": "data-db-0"},
        "local": {"path": "/srv/db"},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}},
    }
    volume = json.dumps({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "db"}, "spec": spec})
    cluster.kubectl("cp1", f"create -f - <<< '{volume}'")
    removal = {**CONFIRMED, "node": "w1"}
    named = "PersistentVolume db (claim default/data-db-0, path /srv/db) exists only on w1"
    try:
        run = cluster.run(playbook="remove_node", extra=removal)
        assert run.rc != 0 and named in run.refusals and "w1" in cluster.nodes(), run.tail()
        run = cluster.run(
            "--check", playbook="remove_node", extra={**removal, "remove_node_abandon_local_volumes": True}
        )
        assert run.rc == 0 and named in " ".join(run.output.split()), run.tail()
    finally:
        cluster.kubectl("cp1", "delete persistentvolume db")


def test_an_upgrade(cluster: Cluster, served: Served, tmp_path: Path) -> None:
    target = next_version(cluster)
    if target == cluster.version:
        pytest.skip("the bundle has no newer Kubernetes")
    preload_workers(cluster, tmp_path / "preload.log")
    served("upgrade_cluster", kubeops_version=target)
    cluster.version = target
    cluster.assert_healthy([*CONTROL_PLANES, "w1"])


def test_a_new_etcd_image(cluster: Cluster, served: Served) -> None:
    """After the upgrade, which would leave a pinned etcd as it is."""
    running = "grep image: /etc/kubernetes/manifests/etcd.yaml"
    now = cluster.sh("cp1", running).split()[-1]
    files = json.loads((BUNDLE / "manifest.json").read_text())["files"]
    minor = f"{now.rpartition('.')[0]}."
    image = next((file for file in files if file["name"].startswith(minor) and file["name"] != now), None)
    if image is None:
        pytest.skip("the bundle has no other image of this etcd minor version")
    for name in CONTROL_PLANES:  # the lab has no registry, and nodes get only the images of their Kubernetes version
        cluster.sh(name, f"ctr -n k8s.io images import {DEFAULT_BUNDLE}/{image['path']}")
    etcd = {"local": {"imageTag": image["name"].rpartition(":")[2]}}
    served("create_cluster", kubeops_kubeadm_extra={"ClusterConfiguration": {"etcd": etcd}})
    for name in CONTROL_PLANES:
        assert image["name"] in cluster.sh(name, running)


def test_rescue_of_a_member_that_lost_its_disk(cluster: Cluster, served: Served) -> None:
    cluster.sh("cp2", "rm -rf /var/lib/etcd/member && pkill -KILL -x etcd")
    time.sleep(LOST_DISK_SECONDS)  # until gRPC and the kubelet are at their longest back-off
    served("rescue_etcd", **CONFIRMED, node="cp2")
    assert cluster.kubectl("cp2", f"--server=https://{cluster.address('cp2')}:6443 get namespace default -o name")


def test_patch_with_reboots(cluster: Cluster, served: Served) -> None:
    """A removal that is started meanwhile is refused."""
    before = {name: cluster.sh(name, BOOT_ID) for name in CONTROL_PLANES}
    for name in CONTROL_PLANES:
        cluster.sh(name, "echo linux-image-lab > /run/reboot-required.pkgs; touch /run/reboot-required")
    rivals: list[PlaybookRun] = []

    def remove_during_the_first_reboot(stop: threading.Event) -> None:
        while not stop.wait(2):
            if any(cluster.sh(name, BOOT_ID, check=False) != boot for name, boot in before.items()):
                rivals.append(cluster.run(playbook="remove_node", extra={**CONFIRMED, "node": "w1"}))
                return

    with in_background(remove_during_the_first_reboot):
        served("patch_nodes", **REBOOTS)
    assert all(cluster.sh(name, BOOT_ID) != boot for name, boot in before.items())
    (rival,) = rivals
    assert rival.changed_hosts == {} and "held by patch_nodes, run by" in rival.refusals, rival.tail()


def test_encryption(cluster: Cluster, served: Served) -> None:
    served("encrypt_secrets")
    for name in CONTROL_PLANES:
        assert "--encryption-provider-config" in cluster.sh(name, "pgrep -a kube-apiserver")


def test_ca_rotation(cluster: Cluster, client: Probe, served: Served) -> None:
    def follow(stop: threading.Event) -> None:
        while not stop.wait(5):
            client.follow()

    before = cluster.sh("cp1", "cat /etc/kubernetes/pki/ca.crt")
    with in_background(follow):
        served("rotate_ca", leader=False, **rotation())
    assert before not in cluster.sh("cp1", "cat /etc/kubernetes/pki/ca.crt")


@pytest.fixture(scope="module")
def upgraded(cluster: Cluster) -> None:
    if cluster.version == first_version():
        pytest.skip("the cluster was not upgraded")


@pytest.mark.usefixtures("upgraded")
def test_the_lock_on_the_second_version(cluster: Cluster) -> None:
    """An upgrade takes the lock before it plans, so it does not need a newer version."""
    assert_one_of_each_pair_is_refused(cluster)


@pytest.mark.usefixtures("upgraded")
class TestOperatorDrainsOnTheSecondVersion(TestOperatorDrains):
    """The same tests."""


def test_removal_of_a_control_plane_and_a_worker(cluster: Cluster, served: Served) -> None:
    """w2 joins for this test, because w1 runs the clients."""
    cluster.up(f"{NODES},w2:workers")
    joined = cluster.run(playbook="add_nodes", extra={"node": "w2"})
    assert joined.rc == 0 and "w2" in cluster.nodes(), joined.tail()
    run = served("remove_node", **CONFIRMED, node="cp3,w2")
    assert "requests of pods may fail" not in run.output
    assert_control_planes(cluster, "cp1", "cp2", gone="cp3")
    for node in ("cp3", "w2"):
        assert cluster.sh(node, "pgrep -x 'kubelet|etcd'; ls /etc/kubernetes/*.conf", check=False) == "", node
