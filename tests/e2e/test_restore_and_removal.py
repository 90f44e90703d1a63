# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes leave the shared cluster in its last test. The check of a restore is for test_small_cluster.py.

More tests of removals are in test_remove_node.py, and of restores in test_etcd_rescue.py.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from . import pods_view
from .cluster import Cluster
from .conftest import SHARED_NAMES
from .test_remove_node import CONFIRMED, assert_control_planes, removed, watched


def back_up_and_restore(cluster: Cluster, tmp_path: Path, names: Sequence[str]) -> None:
    """The cluster of these nodes must have the state of the snapshot afterwards."""
    cluster.kubectl("cp1", "create configmap before-the-snapshot")
    run = cluster.run(playbook="backup_etcd", extra={"etcd_backup_controller_directory": str(tmp_path)})
    assert run.rc == 0, run.tail()
    cluster.kubectl("cp1", "delete configmap before-the-snapshot")
    cluster.kubectl("cp1", "create configmap after-the-snapshot")
    (snapshot,) = tmp_path.glob("*.db")
    run = cluster.run(playbook="restore_etcd", extra={"etcd_restore_snapshot": str(snapshot), **CONFIRMED})
    assert run.rc == 0, run.tail()
    found = cluster.kubectl("cp1", "get configmaps -o name").split()
    assert "configmap/before-the-snapshot" in found and "configmap/after-the-snapshot" not in found
    cluster.assert_healthy(names)


def test_nodes_leave_while_the_api_answers(cluster: Cluster) -> None:
    """A control plane, and the second worker if the cluster has one."""
    leaving = [name for name in ("cp3", "w2") if name in SHARED_NAMES]
    step = f"removal of {' and '.join(leaving)}"
    with pods_view.leader_stays(cluster), pods_view.service_responds(cluster, step), watched(cluster, step):
        run = removed(cluster, *leaving)
    assert run.rc == 0, run.tail()
    assert "requests of pods may fail" not in run.output
    assert_control_planes(cluster, "cp1", "cp2", gone="cp3")
    for node in leaving:
        assert cluster.sh(node, "pgrep -x 'kubelet|etcd'; ls /etc/kubernetes/*.conf", check=False) == "", node
