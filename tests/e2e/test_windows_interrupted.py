# SPDX-License-Identifier: GPL-3.0-or-later
"""add_nodes is killed after a cluster's first Windows worker has joined. The worker is simulated."""

from __future__ import annotations

import json
from collections.abc import Callable

import pytest

from tests.windows import server

from .cluster import FULL_ONLY, Cluster
from .conftest import add_windows, own_lab, pod_network
from .test_windows_workers import OURS, only_for_windows, pods_on

pytestmark = FULL_ONLY


def test_add_nodes_finishes_the_first_windows_worker(
    make_cluster: Callable[[str, str, str], Cluster], version: str, windows: server.Server
) -> None:
    if pod_network() != "flannel":
        pytest.skip("the bundle has no images of flannel (bundle_cni, docs/bundle.md)")
    cluster = make_cluster(own_lab("winkill"), version, "cp1:control_plane,w1:workers")
    cluster.created(kubeops_cni="flannel", kubeops_flannel_vxlan="windows")
    add_windows(cluster, windows)

    finished = cluster.run_killed_in("Finish a change of kube-proxy's mode", 0, "add_nodes")
    assert finished is None, finished.tail()
    taints = json.loads(cluster.kubectl("cp1", "get node win1 -o json"))["spec"]["taints"]
    assert "kubeops.io/unverified" in [taint["key"] for taint in taints]
    assert not only_for_windows(cluster)

    run = cluster.run(playbook="add_nodes")
    assert run.rc == 0, run.tail()
    cluster.assert_healthy(["cp1", "w1", "win1"])
    assert pods_on(cluster, "win1") == OURS
    assert "kubeops.io/unverified" not in cluster.kubectl("cp1", "get node win1 -o jsonpath={.spec.taints}")
