# SPDX-License-Identifier: GPL-3.0-or-later
"""check_cluster on a live cluster: every line is judged, nothing is changed, and a fault shows in its line."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from .cluster import FULL_ONLY, Cluster, PlaybookRun
from .test_outage import endpoint, wait_until_answered

MARK = "/root/before-the-check"
# How busy and how full this host is says nothing of the check.
ANY_HOST = {
    f"check_cluster_{name}": 10000 for name in ("cpu_percent", "memory_percent", "disk_percent", "etcd_write_ms")
}
# What a run could change on a node, but for logs and what Kubernetes itself writes.
PLACES = "/etc /usr /opt /var/lib/kubeops"


def checked(cluster: Cluster, tmp_path: Path) -> tuple[PlaybookRun, dict[str, Any]]:
    dest = tmp_path / "check.json"
    extra = {"check_cluster_dest": str(dest), "check_cluster_fail_on": "error", **ANY_HOST}
    run = cluster.run(playbook="check_cluster", extra=extra)
    assert dest.exists(), run.tail()
    found: dict[str, Any] = json.loads(dest.read_text())
    print(f"check_cluster of {len(found['hosts'])} hosts: {run.seconds:.0f} s")
    return run, found


def statuses(found: dict[str, Any]) -> dict[str, str]:
    return {check["name"]: check["status"] for check in found["checks"]}


@FULL_ONLY
def test_a_healthy_cluster_passes_and_stays_as_it_is(cluster: Cluster, tmp_path: Path) -> None:
    nodes = list(cluster.nodes())
    for node in nodes:
        cluster.sh(node, f"touch {MARK}")
    run, found = checked(cluster, tmp_path)
    assert run.rc == 0 and not run.changed_hosts, run.tail()
    passed = {name for name, status in statuses(found).items() if status == "ok"}
    assert passed >= {"nodes", "etcd", "certificates", "drift", "network", "resources"}, json.dumps(found, indent=2)
    written = [cluster.sh(node, f"find {PLACES} -type f -newer {MARK} 2>/dev/null; rm {MARK}") for node in nodes]
    assert "".join(written) == ""


@FULL_ONLY
def test_a_stopped_load_balancer_shows(cluster: Cluster, tmp_path: Path) -> None:
    balancers = ("cp1", "cp2", "cp3")
    for node in balancers:
        cluster.sh(node, "systemctl stop haproxy")
    try:
        run, found = checked(cluster, tmp_path)
    finally:
        for node in balancers:
            cluster.sh(node, "systemctl start haproxy")
        wait_until_answered(endpoint(cluster))
    assert run.rc != 0 and statuses(found)["network"] == "error", json.dumps(found, indent=2)
    assert "drift.load_balancer" in run.output
    assert "drift.control_plane" not in run.output and "drift.cni" not in run.output, run.tail()
