# SPDX-License-Identifier: GPL-3.0-or-later
"""With default settings, a pod that leaks memory or processes leaves its node working.

The worker is a virtual machine, because containers share the host's memory and process IDs.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from functools import partial

import pytest

from tests.lab.host import missing_packages
from tests.virtual_machine import BOOT_SECONDS, eventually

from .cluster import FULL_ONLY, Cluster
from .test_virtual_machines import IMAGE, run_pod, serves, succeeds, with_new_machine

pytestmark = [
    FULL_ONLY,
    pytest.mark.skipif(bool(missing_packages(vms=True)), reason="needs QEMU: python3 -m tests.lab setup --vms"),
]
SERVICES = "systemctl show --property=InvocationID kubelet containerd ssh"
KERNEL_LOG = "journalctl --dmesg --output=cat"


@pytest.fixture(scope="module")
def cluster(version: str) -> Iterator[Cluster]:
    with with_new_machine("leak", version, "cp1:control_plane", "workers", "two-cpus") as made:
        succeeds(made, "add_nodes")
        yield made


@pytest.fixture
def node(cluster: Cluster) -> Iterator[Cluster]:
    """After the test, while the leaking pod still exists, the node serves its other pod and starts a new one."""
    run_pod(cluster)
    eventually(partial(serves, cluster), BOOT_SECONDS)
    services = cluster.sh("v1", SERVICES)
    yield cluster
    try:
        eventually(partial(serves, cluster), 60)
        assert cluster.kubectl("cp1", "get pod web -o jsonpath={..restartCount}") == "0"
        assert cluster.nodes()["v1"]["ready"] == "True"
        assert cluster.sh("v1", SERVICES) == services
        run_pod(cluster)
        eventually(partial(serves, cluster), BOOT_SECONDS)
    finally:
        cluster.kubectl("cp1", "delete pod leak")


def leak(cluster: Cluster, script: str) -> None:
    spec = json.dumps({"spec": {"nodeName": "v1", "terminationGracePeriodSeconds": 1}})
    cluster.kubectl(
        "cp1", f"run leak --image={IMAGE} --restart=Never --overrides='{spec}' --command -- /bin/sh -c '{script}'"
    )


def test_a_pod_that_leaks_memory_is_killed_before_the_node_runs_out(node: Cluster) -> None:
    leak(node, "while true; do (dd if=/dev/zero bs=400M count=1 | sleep 9999 &); sleep 2; done")
    eventually(lambda: node.kubectl("cp1", "get pod leak -o jsonpath={.status.phase}") == "Failed", BOOT_SECONDS)
    reasons = node.kubectl("cp1", "get pod leak -o jsonpath={..reason}").split()
    assert {"OOMKilled", "Evicted"} & {*reasons}, reasons
    assert "global_oom" not in node.sh("v1", KERNEL_LOG)


def test_a_pod_that_leaks_processes_is_stopped_at_its_limit(node: Cluster) -> None:
    leak(node, "while true; do (sleep 9999 &) || sleep 20; done")
    eventually(lambda: "fork rejected by pids controller" in node.sh("v1", KERNEL_LOG), BOOT_SECONDS)
    assert 4000 < int(node.sh("v1", "pgrep --count sleep")) < 4200
