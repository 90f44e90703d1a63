# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster that is created with the profile cis, upgraded, and then given other profiles."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from packaging.version import Version

from .cluster import BUNDLE, FULL_ONLY, Cluster
from .conftest import bundle_versions, own_lab, pod_network

pytestmark = FULL_ONLY
NODES = ("cp1", "w1")
AGNHOST = "registry.k8s.io/e2e-test-images/agnhost:2.53"
KUBELET_FILES = "/var/lib/kubelet/config.yaml /usr/lib/systemd/system/kubelet.service"


@pytest.fixture(scope="module")
def hardened(make_cluster: Callable[[str, str, str], Cluster]) -> Cluster:
    """With a version that can be upgraded where the bundle has two."""
    cluster = make_cluster(own_lab("hardened"), bundle_versions()[-2:][0], "cp1:control_plane,w1:workers")
    return cluster.created(kubeops_hardening="cis", kubeops_cni=pod_network())


def answer(cluster: Cluster, arguments: str) -> str:
    """What kubectl says, also where it fails."""
    return cluster.kubectl("cp1", f"{arguments} 2>&1 || true")


def private_ipam_files() -> str:
    """Before 1.4, host-local writes reservations with mode 0644: commit 33ccedc6 of containernetworking/plugins."""
    newest = max(Version(folder.name) for folder in (BUNDLE / "cni").iterdir())
    return "*" if newest >= Version("1.4") else "lock"


def assert_hardened(cluster: Cluster) -> None:
    cluster.assert_healthy(NODES)
    assert "NotFound" in answer(cluster, "get --raw /debug/pprof/")
    cluster.kubectl("cp1", f"run confined --image={AGNHOST} --labels=app=confined -- pause")
    cluster.kubectl("cp1", "wait pod/confined --for=condition=Ready --timeout=120s")
    # The API server has to trust the kubelet's certificate for this.
    assert "Seccomp:\t2" in cluster.kubectl("cp1", "exec confined -- cat /proc/1/status")
    assert "4096" in cluster.sh("w1", "find /sys/fs/cgroup -path '*kubepods*' -name pids.max | xargs cat").split()
    exposed = f"expose pod confined --port=80 --external-ip={cluster.address('w1')} --dry-run=server"
    assert "denied by admission control" in answer(cluster, exposed)
    cluster.kubectl("cp1", "delete pod confined")
    assert "confined/exec" in cluster.sh("cp1", "grep confined /var/log/kubernetes/audit/audit.log")
    assert cluster.sh("cp1", "grep -rl k8s:enc:secretbox /var/lib/etcd")
    assert cluster.sh("cp1", "stat -c %U:%G:%a /var/lib/etcd").strip() == "etcd:etcd:700"
    for node in NODES:
        assert cluster.sh(node, f"stat -c %a {KUBELET_FILES}").split() == ["600", "600"]
        modes = cluster.sh(node, f"find /var/lib/cni/networks -type f -name '{private_ipam_files()}' -printf '%m\\n'")
        assert set(modes.split()) == {"600"}


def assert_quiet(cluster: Cluster, playbook: str = "create_cluster") -> None:
    run = cluster.run(playbook=playbook)
    assert (run.rc, run.changed_hosts) == (0, {}), run.changed_tasks or run.tail()


def test_a_new_cluster(hardened: Cluster) -> None:
    assert_hardened(hardened)
    assert_quiet(hardened)


def test_the_profile_stays_without_the_variable_and_through_an_upgrade(hardened: Cluster) -> None:
    del hardened.extra_vars["kubeops_hardening"]
    hardened.version = bundle_versions()[-1]
    run = hardened.run(playbook="upgrade_cluster", extra={"upgrade_cluster_runtime": True})
    assert run.rc == 0, run.tail()
    assert_hardened(hardened)
    assert_quiet(hardened)
    assert_quiet(hardened, "approve_kubelet_certificates")


def test_a_live_cluster_changes_on_request_only(hardened: Cluster) -> None:
    hardened.created(kubeops_hardening="none")
    assert "goroutine" in answer(hardened, "get --raw /debug/pprof/")
    del hardened.extra_vars["kubeops_hardening"]
    assert_quiet(hardened)

    hardened.extra_vars["kubeops_hardening"] = "cis"
    predicted, run = hardened.run("--check", "--diff"), hardened.run()
    assert (predicted.rc, run.rc) == (0, 0), run.tail() if run.rc else predicted.tail()
    assert predicted.changed_tasks == run.changed_tasks
    assert_hardened(hardened)
