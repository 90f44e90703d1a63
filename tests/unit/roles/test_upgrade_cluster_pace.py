# SPDX-License-Identifier: GPL-3.0-or-later
"""Where a run checks the applications' URLs, and when it reads the cluster's capacity."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import STAND_IN, Rehearsal, role

from .test_upgrade_cluster_run import HOP, PLAN, patching, planned

PATCH = [{"include_role": {"name": "kubeops.cluster.patch_nodes"}}]
URLS = ["http://127.0.0.1/healthz"]


@FULL_ONLY
def test_a_url_that_fails_already_stops_the_run_after_the_clean_up(tmp_path: Path) -> None:
    stage = patching(tmp_path, **{"api_probe responding": {"failed": True}})
    assert stage.run(PATCH, upgrade_cluster_urls=URLS).returncode != 0
    assert [call.asked["state"] for call in stage.calls[-4:]] == ["schedulable", "stopped", "responding", "released"]
    assert [call.asked["capacity"] for call in stage.calls if "capacity" in call.asked] == [False]


@FULL_ONLY
def test_the_budget_is_checked_before_and_after_each_batch(tmp_path: Path) -> None:
    stage = patching(tmp_path)
    groups = [{"hosts": []}, {"hosts": ["w1"], "at_once": "auto"}]
    run = stage.run(PATCH, upgrade_cluster_urls=URLS, upgrade_cluster_groups=groups)
    assert run.returncode == 0, run.stdout
    asked = [call.asked for call in stage.calls if call.module in ("api_probe", "kubelet_upgrade")]
    batch = ["asked", "running", "asked"]
    start = ["stopped", "responding", "started", "asked"]
    assert [one["state"] for one in asked] == [*start, *batch, *batch, "asked", "stopped"]
    assert (asked[2]["urls"], int(asked[3]["url_budget"])) == (URLS, 10)
    assert [call.asked["capacity"] for call in stage.calls if "capacity" in call.asked] == [True]


@FULL_ONLY
@pytest.mark.parametrize("mode", ["", "trial"], ids=["upgrade", "trial"])
def test_a_budget_that_the_downloads_have_spent_stops_the_run_before_the_first_node(tmp_path: Path, mode: str) -> None:
    plan = {**PLAN, "road": {"hops": [{**HOP, "kind": "minor", "etcd_patch": "3.5.32-0"}], "target": "1.36.3"}}
    facts = {"ansible_facts": {"kubeops_upgrade": {"name": "cp1", "binaries": {"kubeadm": "1.35.6"}}}}
    answers = planned(upgrade_plan=plan, upgrade_node_facts=facts, **{"api_probe asked": {"failed": True}})
    stage = Rehearsal(tmp_path, {"control_plane": ["cp1"]}, answers=answers, builtins=STAND_IN)
    (tmp_path / "manifest.json").write_text("{}")
    given = {"kubeops_package_source": "bundle", "kubeops_bundle": str(tmp_path), "upgrade_cluster_snapshot": False}
    chosen = {"upgrade_cluster_mode": mode} if mode else {}
    assert stage.run([role("upgrade_cluster")], kubeops_version="1.36.3", **given, **chosen).returncode != 0
    modules = [call.module for call in stage.calls]
    assert "bundle_install" in modules and not {"control_plane_version", "kubeadm_upgrade"} & {*modules}
    assert [call.asked["state"] for call in stage.calls[-3:]] == ["asked", "stopped", "released"]


@FULL_ONLY
def test_automatic_batches_need_drains(tmp_path: Path) -> None:
    run = patching(tmp_path).run(PATCH, upgrade_cluster_at_once="auto", upgrade_cluster_drain=False)
    assert run.returncode != 0 and "batches.drain" in run.stdout
