# SPDX-License-Identifier: GPL-3.0-or-later
"""patch_nodes on real Kubernetes: each node gets what it lacks, under a client at 10 Hz, and the others nothing."""

from __future__ import annotations

import re
import shutil
from collections.abc import Callable, Iterator
from datetime import datetime, timedelta
from pathlib import Path

import pytest

from tests.package_repository import Keys, Package, publish, served

from .cluster import FULL_ONLY, Cluster, Probe
from .conftest import own_lab
from .kills import killed_and_completed
from .test_remove_node import watched

pytestmark = [
    FULL_ONLY,
    pytest.mark.skipif(shutil.which("dpkg-deb") is None, reason="no dpkg-deb on this machine"),
    pytest.mark.skipif(shutil.which("gpg") is None, reason="no gpg on this machine"),
]

NODES = ("cp1", "cp2", "cp3", "w1")
TOOL = "lab-tool"
STATE = f"cat /proc/sys/kernel/random/boot_id; dpkg-query --show {TOOL}; systemctl show containerd --property=MainPID"
# A file of extra variables that upgrades share may have these.
FOR_UPGRADES = {"upgrade_cluster_reboot": True, "upgrade_cluster_os_packages": True}


@pytest.fixture(scope="module")
def cluster(
    make_cluster: Callable[[str, str, str], Cluster], version: str, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Cluster]:
    """w1 lacks a package, cp2 a reboot, and cp3 the bundle's newest containerd, if it has one. cp1 lacks nothing."""
    made = make_cluster(
        own_lab("patch"), version, ",".join(f"{n}:{'workers' if n == 'w1' else 'control_plane'}" for n in NODES)
    )
    made.created(container_runtime_source="preinstalled")
    directory, keys = tmp_path_factory.mktemp("distribution"), Keys(tmp_path_factory.mktemp("k"))
    keys.make("lab")
    tools = [Package(TOOL, number, {f"usr/bin/{TOOL}": ""}) for number in ("1", "2")]
    publish(directory, "1", [*tools, Package("bash", "0", {})], keys, "lab")  # every distribution offers bash
    with served(directory, f"{made.address('cp1').rpartition('.')[0]}.1") as url:
        for node in NODES:
            made.sh(node, "rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*")
            made.sh(node, f"echo 'deb [trusted=yes] {url}/v1/deb/ /' > /etc/apt/sources.list.d/distribution.list")
            made.sh(node, f"apt-get update && apt-get install --yes {TOOL}={1 if node == 'w1' else 2}")
        made.sh("cp2", "echo linux-image-lab > /run/reboot-required.pkgs; touch /run/reboot-required")
        if runtime := made.bundled_runtime():
            wanted = runtime["kubeops_container_runtime_version"]
            on_cp3 = f"{{{{ '{wanted}' if inventory_hostname == 'cp3' else '' }}}}"
            made.extra_vars.update(runtime, kubeops_container_runtime_version=on_cp3)
        yield made


def state(cluster: Cluster) -> dict[str, list[str]]:
    """Boot, version of the package, and process of the container runtime."""
    return {node: cluster.sh(node, STATE).splitlines() for node in NODES}


def test_a_window_that_has_ended_starts_nobody(cluster: Cluster) -> None:
    before, now = state(cluster), datetime.now().astimezone()
    hours = {"not_before": now - timedelta(hours=3), "not_after": now - timedelta(hours=1)}
    window = {f"upgrade_cluster_{name}": f"{time:%H:%M}" for name, time in hours.items()}
    run = cluster.run(playbook="patch_nodes", extra=window)
    assert run.rc == 0, run.tail()
    # The leader of etcd is the last control plane.
    left = re.search(r"Left for the next run: ([\w, ]+), w1\.", " ".join(run.output.split()))
    due = ["cp2", "cp3"] if cluster.bundled_runtime() else ["cp2"]
    assert left and sorted(left[1].split(", ")) == due, run.tail()
    assert state(cluster) == before


def test_each_node_gets_what_it_lacks(cluster: Cluster, tmp_path: Path) -> None:
    before = state(cluster)
    host, port = str(cluster.inventory_vars()["kubeops_endpoint"]).rsplit(":", 1)
    with Probe(host, int(port), of=cluster, writes=True).running() as probe:
        run = cluster.run(playbook="patch_nodes", extra=FOR_UPGRADES, log=tmp_path / "patch.log")
    print(f"{run.seconds:.0f} s, {len(probe.failures)} of {probe.requests} failed, slowest {probe.slowest:.2f} s")
    assert run.rc == 0, run.tail()
    assert probe.failed_in_a_row < 2, probe.failures
    cluster.assert_healthy(NODES)
    after = state(cluster)
    changed = {node: [a != b for a, b in zip(before[node], after[node])] for node in NODES}
    assert changed["cp1"] == [False, False, False]
    assert changed["cp2"][:2] == [True, False], "it was rebooted"
    assert changed["cp3"] == [False, False, bool(cluster.bundled_runtime())], "it has the bundle's containerd"
    assert changed["w1"] == [False, True, False], "it has the package"
    assert "The API during this run:" in run.output

    again = cluster.run(playbook="patch_nodes")
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks
    assert "Nothing to do" in again.output, again.tail()


def test_killed_runs_are_continued(cluster: Cluster) -> None:
    """Every node needs a reboot, and two need a package."""
    for node in NODES:
        cluster.sh(node, "touch /run/reboot-required")
    for node in ("cp1", "w1"):
        cluster.sh(node, f"apt-get install --yes --allow-downgrades {TOOL}=1")
    before = state(cluster)
    with watched(cluster, "killed runs of patch_nodes"):
        killed_and_completed(cluster, "patch_nodes")
    cluster.assert_healthy(NODES)
    after = state(cluster)
    assert all(after[node][0] != before[node][0] for node in NODES), "each was rebooted"
    assert {after[node][1] for node in NODES} == {f"{TOOL}\t2"}
    assert "SchedulingDisabled" not in cluster.kubectl("cp1", "get nodes")
    again = cluster.run(playbook="patch_nodes")
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks
