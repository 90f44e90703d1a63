# SPDX-License-Identifier: GPL-3.0-or-later
"""No request fails while control planes are maintained, and only one run changes the cluster.

All tests share one cluster and one client at 10 requests a second. The upgrade is in the middle, so that the
operations cover two minor versions.
"""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import signal
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timezone
from pathlib import Path

import pytest

from .background import in_background
from .cluster import BUNDLE, FULL_ONLY, Cluster, PlaybookRun, Probe
from .conftest import bundle_versions, own_lab, pod_network

pytestmark = FULL_ONLY

CONTROL_PLANES = ("cp1", "cp2", "cp3")
NODES = "cp1:control_plane,cp2:control_plane,cp3:control_plane,w1:workers"
LOCK = "/run/kubeops-cluster.lock"
REFUSED = "another run is changing this cluster"
CONFIRMED = {"kubeops_confirm": "kubernetes"}
LOST_DISK_SECONDS = float(os.environ.get("KUBEOPS_E2E_LOST_DISK_SECONDS", "300"))
SERVERS = "echo 'show servers state' | socat - /run/kubeops-haproxy.sock"
Served = Callable[..., PlaybookRun]


@pytest.fixture(scope="module")
def cluster(make_cluster: Callable[[str, str, str], Cluster]) -> Cluster:
    made = make_cluster(own_lab("maintenance"), bundle_versions()[0], NODES)
    made.extra_vars["kubeops_cni"] = pod_network()
    if not made.sh("w1", "ls /etc/kubernetes/kubelet.conf", check=False):
        return made.created()
    made.version = made.nodes()["cp1"]["version"].lstrip("v")  # a lab that was kept
    return made


@pytest.fixture(scope="module")
def client(cluster: Cluster) -> Iterator[Probe]:
    host, port = str(cluster.inventory_vars()["kubeops_endpoint"]).rsplit(":", 1)
    with Probe(host, int(port), of=cluster, writes=True).running() as probe:
        yield probe


@pytest.fixture
def served(cluster: Cluster, client: Probe, tmp_path: Path) -> Served:
    """Runs a playbook, which must succeed without a failed request, and leave no lock and no drained server."""

    def run(playbook: str, **extra: object) -> PlaybookRun:
        requests, failures = client.requests, len(client.failures)
        done = cluster.run(playbook=playbook, extra=extra, log=tmp_path / f"{playbook}.log")
        failed = client.failures[failures:]
        print(
            f"{playbook} on {cluster.version}: {done.seconds:.0f} s, {len(failed)} of {client.requests - requests} "
            f"requests failed, load {os.getloadavg()[1]:.1f}"
        )
        assert done.rc == 0, done.tail()
        assert not failed, "\n".join(failed)
        assert (cluster.sh("cp1", f"cat {LOCK}"), drained(cluster)) == ("", [])
        return done

    return run


def drained(cluster: Cluster) -> list[str]:
    """By the haproxy of cp1: servers whose srv_admin_state is not 0."""
    rows = [line.split() for line in cluster.sh("cp1", SERVERS).splitlines() if line[:1].isdigit()]
    assert len(rows) > 1
    return [row[3] for row in rows if len(row) > 6 and row[6] != "0"]


def flag(seconds: int) -> dict[str, object]:
    return {"kubeops_api_server_extra_args": {"min-request-timeout": str(seconds)}}


def newer_version(cluster: Cluster) -> str:
    newer = bundle_versions()[bundle_versions().index(cluster.version) + 1 :]
    if not newer:
        pytest.skip("the bundle has no newer Kubernetes")
    return newer[0]


def rotation() -> dict[str, object]:
    return {**CONFIRMED, "rotate_ca_made_before": f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%SZ}"}


def test_a_changed_api_server_flag(cluster: Cluster, served: Served) -> None:
    served("create_cluster", **flag(1801))
    cluster.extra_vars.update(flag(1801))
    for name in CONTROL_PLANES:
        assert "--min-request-timeout=1801" in cluster.sh(name, "pgrep -a kube-apiserver")


def test_a_run_without_changes_and_a_dry_run_take_no_lock(cluster: Cluster) -> None:
    cluster.sh("cp1", f"rm -f {LOCK}")
    run = cluster.run()
    assert (run.rc, run.changed_hosts) == (0, {}), run.tail()
    assert cluster.run("--check", playbook="renew_certificates", extra={"renew_certificates_select": "all"}).rc == 0
    assert cluster.sh("cp1", f"ls {LOCK}", check=False) == ""


def test_a_new_etcd_image(cluster: Cluster, served: Served) -> None:
    files = json.loads((BUNDLE / "manifest.json").read_text())["files"]
    tags = [file["name"].rpartition(":")[2] for file in files if file["kind"] == "image" and "/etcd:" in file["name"]]
    now = cluster.sh("cp1", "grep image: /etc/kubernetes/manifests/etcd.yaml").strip().rpartition(":")[2]
    others = [tag for tag in tags if tag != now and tag.split(".")[:2] == now.split(".")[:2]]
    if not others:
        pytest.skip("the bundle has no other image of this etcd minor version")
    etcd = {"kubeops_kubeadm_extra": {"ClusterConfiguration": {"etcd": {"local": {"imageTag": others[0]}}}}}
    served("create_cluster", **etcd)
    cluster.extra_vars.update(etcd)
    for name in CONTROL_PLANES:
        assert others[0] in cluster.sh(name, "grep image: /etc/kubernetes/manifests/etcd.yaml")


@contextlib.contextmanager
def crashing_scheduler(cluster: Cluster, node: str) -> Iterator[None]:
    manifest = "/etc/kubernetes/manifests/kube-scheduler.yaml"
    cluster.sh(node, f"cp {manifest} /root/good && sed s/--leader-elect=/--no-such-flag=/ /root/good > {manifest}")
    try:
        yield
    finally:
        cluster.sh(node, f"cp /root/good {manifest}")


def test_renewal_while_a_scheduler_crashes(cluster: Cluster, client: Probe) -> None:
    before, failures = cluster.sh("cp1", "cat /etc/kubernetes/pki/apiserver.crt"), len(client.failures)
    with crashing_scheduler(cluster, "cp3"):
        cluster.kubectl("cp1", "-n kube-system wait --for=condition=Ready=false pod/kube-scheduler-cp3 --timeout=120s")
        run = cluster.run("--limit=cp1", playbook="renew_certificates", extra={"renew_certificates_select": "all"})
    assert run.rc == 0, run.tail()
    assert cluster.sh("cp1", "cat /etc/kubernetes/pki/apiserver.crt") != before
    assert client.failures[failures:] == []


def test_renewal(served: Served) -> None:
    assert set(served("renew_certificates", renew_certificates_select="all").changed_hosts) >= set(CONTROL_PLANES)


def test_of_two_runs_one_is_refused(cluster: Cluster) -> None:
    """The winner waits at its first task after the lock, so that the cluster stays the same for the next pair."""
    runs: Mapping[str, Mapping[str, object]] = {
        "upgrade_cluster": {"kubeops_version": newer_version(cluster)},
        "patch_nodes": {},
        "remove_node": {**CONFIRMED, "node": "cp3"},
        "rotate_ca": rotation(),
        "create_cluster": flag(1802),
    }
    for pair in itertools.combinations(runs, 2):
        ended = together(cluster, {name: runs[name] for name in pair})
        (winner,) = (name for name, run in ended.items() if run is None)
        (loser,) = filter(None, ended.values())
        assert loser.changed_hosts == {}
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
        earlier = cluster.sh("cp3", f"cat {LOCK}", check=False)
        started = {name: pool.submit(run, name) for name in runs}
        while not over.wait(0.5):
            line = cluster.sh("cp3", f"cat {LOCK}", check=False)
            if line.startswith("{") and line != earlier:
                with contextlib.suppress(ProcessLookupError):  # the other run was refused meanwhile
                    os.killpg(int(json.loads(line)["run"].split()[1]), signal.SIGSTOP)
                break
        return {name: future.result() for name, future in started.items()}


def test_a_killed_run_is_completed_by_its_repetition(cluster: Cluster, served: Served) -> None:
    assert cluster.run_killed_when(lambda: bool(drained(cluster)), extra=flag(1803)) is None
    served("create_cluster", **flag(1803))
    cluster.extra_vars.update(flag(1803))


def test_an_upgrade(cluster: Cluster, served: Served) -> None:
    target = newer_version(cluster)
    served("upgrade_cluster", kubeops_version=target)
    cluster.version = target
    cluster.assert_healthy([*CONTROL_PLANES, "w1"])


def test_rescue_of_a_member_that_lost_its_disk(cluster: Cluster, served: Served) -> None:
    cluster.sh("cp2", "rm -rf /var/lib/etcd/member && pkill -KILL -x etcd")
    time.sleep(LOST_DISK_SECONDS)
    served("rescue_etcd", **CONFIRMED, member="cp2")
    assert cluster.kubectl("cp2", f"--server=https://{cluster.address('cp2')}:6443 get namespace default -o name")


def test_patch_with_reboots(cluster: Cluster, served: Served) -> None:
    before = {name: cluster.sh(name, "cat /proc/sys/kernel/random/boot_id") for name in CONTROL_PLANES}
    for name in CONTROL_PLANES:
        cluster.sh(name, "echo linux-image-lab > /run/reboot-required.pkgs; touch /run/reboot-required")
    served("patch_nodes", patch_nodes_only=["reboots"])
    assert all(cluster.sh(name, "cat /proc/sys/kernel/random/boot_id") != boot for name, boot in before.items())


def test_ca_rotation(cluster: Cluster, client: Probe, served: Served) -> None:
    def follow(stop: threading.Event) -> None:
        while not stop.wait(5):
            client.follow()

    before = cluster.sh("cp1", "cat /etc/kubernetes/pki/ca.crt")
    with in_background(follow):
        served("rotate_ca", **rotation())
    assert before not in cluster.sh("cp1", "cat /etc/kubernetes/pki/ca.crt")


def test_removal_of_a_control_plane(cluster: Cluster, served: Served) -> None:
    served("remove_node", **CONFIRMED, node="cp3")
    assert set(cluster.nodes()) == {"cp1", "cp2", "w1"}
