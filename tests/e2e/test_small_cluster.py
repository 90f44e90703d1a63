# SPDX-License-Identifier: GPL-3.0-or-later
"""One control plane and one worker: created by a run that was killed, upgraded, repaired and restored.

The long tests of interruptions and upgrades have five nodes: test_interruption.py, test_upgrade_cluster.py.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from . import outages, repairs
from .cluster import Cluster
from .conftest import KEEP, bundle_versions, own_lab
from .replicas import deployment
from .test_restore_and_removal import back_up_and_restore

NAMES = ("cp1", "w1")
# It runs on the control plane while the only worker is drained.
WORKLOAD = deployment("web") + "      tolerations: [{key: node-role.kubernetes.io/control-plane, operator: Exists}]\n"


def minor(version: str) -> int:
    return int(version.split(".")[1])


@pytest.fixture(scope="module")
def small(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Iterator[Cluster]:
    """At the minor version before `version`, if the bundle has it."""
    before = [each for each in bundle_versions() if minor(each) == minor(version) - 1]
    cluster = make_cluster(own_lab("small"), before[-1] if before else version, "cp1:control_plane,w1:workers")
    cluster.extra_vars["kubeops_etcd_extra_args"] = outages.QUOTA
    finished = cluster.run_killed_in("Initialise the cluster", 2.0, "create_cluster")
    assert finished is None, f"The run ended before it could be killed:\n{finished.tail()}"
    yield cluster.created()
    if not KEEP:
        cluster.remove()


def test_the_next_run_completes_one_that_was_killed(small: Cluster) -> None:
    small.assert_healthy(NAMES)
    again = small.run()
    assert (again.rc, again.changed_tasks) == (0, set()), again.tail()


def test_upgrade_by_one_minor_version(small: Cluster, version: str) -> None:
    if small.version == version:
        pytest.skip(f"the bundle has no minor version before {version}")
    small.sh("cp1", f"kubectl --kubeconfig /etc/kubernetes/admin.conf apply -f - <<'EOF'\n{WORKLOAD}\nEOF")
    small.kubectl("cp1", "rollout status deployment/web --timeout=120s")
    small.version = version
    run = small.run(playbook="upgrade_cluster")
    assert run.rc == 0, run.tail()
    small.assert_healthy(NAMES)
    images = small.kubectl("cp1", "-n kube-system get pods -o jsonpath='{.items[*].spec.containers[*].image}'").split()
    assert {image.rpartition(":")[2] for image in images if "/kube-" in image} == {f"v{version}"}
    assert "SchedulingDisabled" not in small.kubectl("cp1", "get nodes")
    small.kubectl("cp1", "rollout status deployment/web --timeout=120s")
    again = small.run(playbook="upgrade_cluster")
    assert (again.rc, again.changed_tasks) == (0, set()), again.tail()


def test_the_printed_command_repairs_a_full_etcd(small: Cluster, tmp_path: Path) -> None:
    repairs.end(small, outages.OUTAGES["etcd_full_of_history"], tmp_path)


def test_a_restore_brings_back_the_state_of_the_snapshot(small: Cluster, tmp_path: Path) -> None:
    back_up_and_restore(small, tmp_path, NAMES)
