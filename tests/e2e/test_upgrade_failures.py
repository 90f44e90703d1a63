# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrades that meet one failure after another. Each test continues where the previous one of its class has stopped."""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from .cluster import FIVE_NODES, FULL_ONLY, Cluster, PlaybookRun
from .conftest import bundle_versions
from .kills import killed_and_completed
from .test_outage import CONTROL_PLANES, endpoint, wait_until_answered, wait_until_ready
from .test_upgrade_cluster import LAB, NAMES, cordoned, refusal_text, target, upgrade

pytestmark = [FULL_ONLY, pytest.mark.skipif(len(bundle_versions()) < 2, reason="the bundle needs two versions")]

MakeCluster = Callable[[str, str, str], Cluster]
WORKERS = ("w1", "w2", "w3", "w4")
BREAK_KUBELET = "echo KUBELET_EXTRA_ARGS=--no-such-flag > /etc/default/kubelet"
STOP_KUBELET = """
- name: Stop the kubelet
  ansible.builtin.service: {name: kubelet, state: stopped}
  when: inventory_hostname == 'w2'
"""


def before_the_upgrade(make_cluster: MakeCluster, nodes: str) -> Cluster:
    made = make_cluster(LAB, bundle_versions()[-2], nodes)
    return made if made.sh("w1", "ls /etc/kubernetes/kubelet.conf", check=False) else made.created()


@pytest.fixture(scope="class")
def five(make_cluster: MakeCluster) -> Cluster:
    return before_the_upgrade(make_cluster, FIVE_NODES)


@pytest.fixture(scope="class")
def single(make_cluster: MakeCluster) -> Cluster:
    return before_the_upgrade(make_cluster, ",".join(["cp1:control_plane", *(f"{name}:workers" for name in WORKERS)]))


def new_api_servers(cluster: Cluster) -> list[str]:
    image = "grep image: /etc/kubernetes/manifests/kube-apiserver.yaml"
    return [name for name in CONTROL_PLANES if target() in cluster.sh(name, image, check=False)]


def new_kubelets(cluster: Cluster, via: str = "cp1") -> set[str]:
    return {name for name, node in cluster.nodes(via).items() if node["version"] == f"v{target()}"}


def repair_kubelet(cluster: Cluster, name: str) -> None:
    cluster.sh(name, "rm -f /etc/default/kubelet; systemctl restart kubelet")
    cluster.kubectl("cp1", f"wait --for=condition=Ready node/{name} --timeout=120s")


def kill_upgrade_apply(cluster: Cluster) -> None:
    """SIGKILL it while it replaces static pods, on the control plane that comes first."""
    pattern, deadline = "'^[^ ]*kubeadm upgrade apply'", time.monotonic() + 900
    while not (found := [name for name in CONTROL_PLANES if cluster.sh(name, f"pgrep -f {pattern}", check=False)]):
        assert time.monotonic() < deadline, "no control plane ran kubeadm upgrade apply"
        time.sleep(2)
    while not new_api_servers(cluster):
        assert time.monotonic() < deadline, "kubeadm did not replace the API server"
        time.sleep(1)
    cluster.sh(found[0], f"pkill -KILL -f {pattern}")


class TestControlPlanes:
    def test_kubeadm_is_killed(self, five: Cluster) -> None:
        with ThreadPoolExecutor() as pool:
            running = pool.submit(upgrade, five)
            kill_upgrade_apply(five)
        assert f"to v{target()} failed" in running.result().refusals, running.result().tail()

    def test_one_that_does_not_come_up_is_rolled_back(self, five: Cluster, tmp_path: Path) -> None:
        """A patch with which the scheduler does not start: kubeadm takes its pod for running, the module does not."""
        patch = [{"op": "add", "path": "/spec/containers/0/command/-", "value": "--no-such-flag"}]
        (tmp_path / "kube-scheduler+json.json").write_text(json.dumps(patch))
        skip = {"gate.drift": "the patch is new"}
        sockets = five.kubectl("cp1", "describe nodes").count("cri-socket")
        run = upgrade(
            five, kubeops_patches=str(tmp_path), plan_upgrade_skip=skip, upgrade_cluster_manifests_timeout=120
        )
        assert "kube-scheduler has exited" in run.refusals and "flag: --no-such-flag" in run.refusals, run.tail()
        assert f"it was rolled back to v{five.version} and is ready" in run.refusals, run.tail()
        assert run.rc != 0 and new_api_servers(five) == []
        assert five.kubectl("cp1", "describe nodes").count("cri-socket") == sockets
        again = five.run(playbook="create_cluster", extra={"kubeops_version": five.version})
        assert again.rc == 0, again.tail()
        assert all(five.version in five.sh(name, "kubeadm version -o short") for name in CONTROL_PLANES)
        five.assert_healthy(NAMES)

    def test_a_lost_one_stops_the_run_and_the_next_is_refused(self, five: Cluster) -> None:
        with ThreadPoolExecutor() as pool:
            running = pool.submit(upgrade, five)
            while not (upgraded := new_api_servers(five)):
                assert not running.done(), running.result().tail()
                time.sleep(2)
            lost = next(name for name in reversed(CONTROL_PLANES) if name not in upgraded)
            five.lab("stop", "--id", LAB, lost)
            try:
                print(f"{lost} lost: the API answered again after {wait_until_answered(endpoint(five)):.1f} s")
                assert running.result().rc != 0
                assert new_kubelets(five, upgraded[0]) == set()
                run = upgrade(five, plan_upgrade_settle_timeout=10)
            finally:
                five.lab("start", "--id", LAB, lost)
                wait_until_ready(five, lost, via=upgraded[0])
        assert "error gate.observed" in refusal_text(run) and "error gate.quorum" in refusal_text(run), run.tail()

    def test_a_second_run_is_refused_and_killed_runs_are_completed(self, five: Cluster) -> None:
        """Around a dead worker, and with the operator's cordon on a node that an upgrade had cordoned before."""
        five.kubectl("cp1", "annotate --overwrite node w1 kubeops.io/cordoned-by=upgrade_cluster")
        five.kubectl("cp1", "cordon w1")
        five.lab("stop", "--id", LAB, "w2")
        five.kubectl("cp1", "wait --for=condition=Ready=Unknown node/w2 --timeout=120s")
        extra = {"kubeops_version": target(), "plan_upgrade_settle_timeout": 10, "upgrade_cluster_runtime": True}
        before, rivals = new_api_servers(five), list[PlaybookRun]()

        def rival_has_run() -> bool:
            time.sleep(2)
            if new_api_servers(five) != before:
                rivals.append(upgrade(five))
            return bool(rivals)

        skip = {"plan_upgrade_skip": {"gate.observed": "w2 is dead"}}
        finished = five.run_killed_when(rival_has_run, "upgrade_cluster", {**extra, **skip})
        assert finished is None, finished.tail()
        refusal = refusal_text(rivals[0])
        assert "another run is changing this cluster" in refusal and "held by upgrade_cluster" in refusal
        killed_and_completed(five, "upgrade_cluster", "--limit=!w2", **extra)
        assert (new_kubelets(five), cordoned(five)) == ({*CONTROL_PLANES, "w1"}, ["w1"])

    def test_the_last_run_leaves_nothing_behind(self, five: Cluster) -> None:
        five.up()
        five.kubectl("cp1", "wait --for=condition=Ready node/w2 --timeout=120s")
        run = upgrade(five)
        assert run.rc == 0, run.tail()
        five.version = target()
        five.assert_healthy(NAMES)
        for run in (upgrade(five), five.run()):
            assert (run.rc, run.changed_tasks) == (0, set()), run.tail()
        assert five.kubectl("cp1", "get validatingadmissionpolicies -o name") == ""
        for name in CONTROL_PLANES:
            left = five.sh(name, "systemctl is-active kubeops-api-probe; ls /run/kubeops/api-probe.pem", check=False)
            assert left.split() == ["inactive"]


class TestWorkers:
    def test_a_broken_kubelet_stops_the_run(self, single: Cluster) -> None:
        single.sh("w1", BREAK_KUBELET)
        run = upgrade(single)
        assert run.rc != 0 and "the node is not Ready with kubelet" in run.refusals, run.tail()
        assert (new_kubelets(single), cordoned(single)) == ({"cp1"}, ["w1"])
        repair_kubelet(single, "w1")

    def test_one_that_fails_after_its_upgrade_stops_the_run(self, single: Cluster, tmp_path: Path) -> None:
        """The soak is long enough for the Node to become NotReady."""
        hook = tmp_path / "hook.yml"
        hook.write_text(STOP_KUBELET)
        run = upgrade(single, upgrade_cluster_hooks={"after_node": str(hook)}, upgrade_cluster_soak=75)
        assert run.rc != 0 and "w2 failed or are not Ready" in run.refusals, run.tail()
        assert (new_kubelets(single), cordoned(single)) == ({"cp1", "w1", "w2"}, [])
        repair_kubelet(single, "w2")

    def test_one_that_may_fail_stays_cordoned(self, single: Cluster) -> None:
        single.sh("w3", BREAK_KUBELET)
        run = upgrade(single, upgrade_cluster_max_fail=1)
        assert run.rc != 0
        assert (new_kubelets(single), cordoned(single)) == ({"cp1", "w1", "w2", "w4"}, ["w3"]), run.tail()
        repair_kubelet(single, "w3")
        run = upgrade(single, "--limit", "w3")
        assert (run.rc, set(run.changed_hosts)) == (0, {"w3"}), run.tail()
        Cluster(LAB, target()).assert_healthy(["cp1", *WORKERS])
        assert cordoned(single) == []
