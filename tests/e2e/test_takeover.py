# SPDX-License-Identifier: GPL-3.0-or-later
"""A plain kubeadm cluster is taken over with five lines of settings, without any disruption."""

from __future__ import annotations

import time
from collections.abc import Callable

import pytest

from .cluster import FULL_ONLY, Cluster, Probe
from .conftest import own_lab
from .plain_kubeadm import POD_SUBNET, PlainCluster

pytestmark = FULL_ONLY
MANIFEST = "/etc/kubernetes/manifests/kube-apiserver.yaml"
# Containers and sandboxes that run. The API lags behind: it may name one that has long been replaced.
TASKS = "ctr --namespace k8s.io tasks list --quiet"


@pytest.fixture(scope="module")
def plain(
    make_cluster: Callable[[str, str, str], Cluster], version: str, tmp_path_factory: pytest.TempPathFactory
) -> PlainCluster:
    lab = make_cluster(own_lab("plain"), version, "cp1:control_plane,w1:workers")
    cluster = PlainCluster(lab.lab_id, version)
    cluster.make()
    cluster.write_inventory(tmp_path_factory.mktemp("inventory") / "hosts.json")
    cluster.sh("cp1", f"sed -i 's/^    - kube-apiserver$/&\\n    - --event-ttl=3h/' {MANIFEST}")
    wait_for_flag(cluster, "--event-ttl=3h")
    return cluster


def command_line(cluster: Cluster) -> str:
    return cluster.sh("cp1", "tr '\\0' ' ' < /proc/$(pgrep -xo kube-apiserver)/cmdline", check=False)


def wait_for_flag(cluster: Cluster, flag: str) -> None:
    deadline = time.monotonic() + 180
    probe = Probe(cluster.address("cp1"), 6443, of=cluster)
    while flag not in command_line(cluster) or probe.once() is not None:
        assert time.monotonic() < deadline, f"the API server does not run with {flag}"
        time.sleep(1)


def running(cluster: Cluster, node: str) -> set[str]:
    return set(cluster.sh(node, TASKS).split())


def test_nobody_notices(plain: PlainCluster) -> None:
    predicted = plain.run("--check", "--diff")
    assert predicted.rc == 0, predicted.tail()
    said = " ".join(predicted.output.split())
    assert f"kubeops_pod_subnet: {POD_SUBNET}" in said and "kubeops_cgroup_driver: cgroupfs" in said, said
    assert "kube-apiserver on cp1: --event-ttl=3h" in said

    before = {node: running(plain, node) for node in ("cp1", "w1")}
    with Probe(plain.address("cp1"), 6443, of=plain).running() as probe:
        run = plain.run("--diff")
    print(f"{run.seconds:.0f} s, {len(probe.failures)} of {probe.requests} failed, slowest {probe.slowest:.2f} s")
    assert run.rc == 0, run.tail()
    assert probe.failures == []
    assert run.changed_tasks == predicted.changed_tasks
    for node, tasks in before.items():
        assert tasks and tasks <= running(plain, node), f"a container of {node} was started anew"
    plain.assert_healthy(("cp1", "w1"))

    again = plain.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks


def test_a_protection_that_the_inventory_lacks_is_lost_only_with_consent(plain: PlainCluster) -> None:
    settings = "/var/lib/kubelet/config.yaml"
    plain.sh("w1", f"echo 'seccompDefault: true' >> {settings}; systemctl restart kubelet")
    change = {"kubeops_node_kubelet_config": {"maxPods": 98}}
    refused = plain.run(extra=change)
    assert refused.rc != 0 and refused.changed_hosts == {}, refused.tail()
    assert "seccompDefault" in refused.refusals and "kubeops_accept_losses" in refused.refusals, refused.tail()

    kept = plain.run("--check", extra={"kubeops_node_kubelet_config": {"maxPods": 98, "seccompDefault": True}})
    assert kept.rc == 0, kept.tail()
    plain.created(**change, kubeops_accept_losses="w1")
    assert "seccompDefault" not in plain.sh("w1", f"cat {settings}")


def test_a_flag_set_by_hand_is_asked_about_and_kept(plain: PlainCluster) -> None:
    change = {"kubeops_api_server_extra_args": {"max-requests-inflight": "500", "v": "1"}}
    refused = plain.run(extra=change)
    assert refused.rc != 0 and refused.changed_hosts == {}, refused.tail()
    assert "--event-ttl=3h" in refused.refusals and "kubeops_manual_settings" in refused.refusals, refused.tail()

    plain.created(**change, kubeops_manual_settings="keep")
    line = command_line(plain)
    assert all(flag in line for flag in ("--event-ttl=3h", "--max-requests-inflight=500", "--v=1")), line
    again = plain.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks
