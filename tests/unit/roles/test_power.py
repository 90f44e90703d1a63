# SPDX-License-Identifier: GPL-3.0-or-later
"""What a failure or a missing machine does to the steps of stop_cluster and start_cluster."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import STAND_IN, Rehearsal, role

NODE = {
    "services": {"kubelet": "running"},
    "running": 1,
    "problem": "",
    "node_name": "a",
    "driver_namespaces": [],
    "jobs": [],
}


def rehearsal(directory: Path, **answers: Any) -> Rehearsal:
    """The first host is unreachable."""
    answers = {"node_power": NODE, "cluster_identity": {"text": "", "nodes": ["a"]}, **answers}
    groups = {"control_plane": ["cp1", "cp2", "cp3"], "workers": ["w1"]}
    return Rehearsal(directory, groups, ["cp1"], answers, roles=("stop_cluster", "start_cluster"), builtins=STAND_IN)


def test_nothing_stops_after_a_failed_backup(tmp_path: Path) -> None:
    stage = rehearsal(tmp_path, **{"etcd_backup cp3": {"failed": True}})
    run = stage.run([role("stop_cluster")], kubeops_confirm="kubernetes", stop_cluster_accept_unreachable=True)
    assert run.returncode != 0 and stage.calls[-1].module == "etcd_backup", run.stdout


@FULL_ONLY
def test_a_start_renews_and_verifies_without_the_missing_machine(tmp_path: Path) -> None:
    expired = {"certificate": {"is_ca": False}, "managed_by": "kubeadm", "seconds_left": -1}
    stage = rehearsal(tmp_path, cert_check={"certificates": [expired]})
    run = stage.run([role("start_cluster")])
    assert run.returncode == 0 and "Not started by this run: cp1" in run.stdout, run.stdout + run.stderr
    assert {call.host for call in stage.calls if call.module == "renew_certificates"} == {"cp2", "cp3"}
