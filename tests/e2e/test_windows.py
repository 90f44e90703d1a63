# SPDX-License-Identifier: GPL-3.0-or-later
"""A live cluster of Linux nodes gets its first Windows worker, and loses it again."""

from __future__ import annotations

import json
import time

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify import pods

from tests.windows import server

from .cluster import FULL_ONLY, Cluster
from .conftest import add_windows, pod_network
from .test_windows_workers import OURS, assert_clean, only_for_windows

pytestmark = [
    FULL_ONLY,
    pytest.mark.skipif(
        pod_network() != "flannel", reason="the bundle has no images of flannel (bundle_cni, docs/bundle.md)"
    ),
]

SECONDS = 60
LINUX = ("--limit", "control_plane:workers")


def desired(cluster: Cluster) -> dict[str, int]:
    """For how many nodes each DaemonSet is, without that of the test pods, which a run leaves terminating."""
    items = json.loads(cluster.kubectl("cp1", "get daemonsets -A -o json"))["items"]
    lasting = [item for item in items if item["metadata"]["namespace"] != pods.NAMESPACE]
    return {item["metadata"]["name"]: item["status"].get("desiredNumberScheduled", 0) for item in lasting}


def wait_for(cluster: Cluster, expected: dict[str, int]) -> None:
    """Their controller takes a moment."""
    end = time.monotonic() + SECONDS
    while (found := desired(cluster)) != expected and time.monotonic() < end:
        time.sleep(1)
    assert found == expected


def test_a_live_cluster_and_its_first_windows_worker(cluster: Cluster, windows: server.Server) -> None:
    before, nodes = desired(cluster), list(cluster.nodes())
    add_windows(cluster, windows)
    try:
        refused = cluster.run()
        assert "need network 4096 and port 4789" in refused.refusals, refused.tail()
        assert desired(cluster) == before

        changed = cluster.run(*LINUX, extra={"kubeops_flannel_vxlan": "windows"})
        assert changed.rc == 0, changed.tail()
        assert "vxlan id 4096" in cluster.sh("w1", "ip -d link show flannel.4096")
        joined = cluster.run(playbook="add_nodes")
        assert joined.rc == 0, joined.tail()
        cluster.assert_healthy([*nodes, "win1"])
        wait_for(cluster, {**before, **dict.fromkeys(OURS, 1)})
        again = cluster.run()
        assert (again.rc, again.changed_hosts) == (0, {}), again.tail()

        removed = cluster.run(playbook="remove_node", extra={"node": "win1", "kubeops_confirm": "kubernetes"})
        assert removed.rc == 0, removed.tail()
        assert_clean(windows)
    finally:
        cluster.extra_inventories.clear()

    left = cluster.run(extra={"kubeops_flannel_vxlan": "linux"})
    assert left.rc == 0, left.tail()
    wait_for(cluster, before)
    assert not only_for_windows(cluster)
