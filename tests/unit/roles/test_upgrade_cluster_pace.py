# SPDX-License-Identifier: GPL-3.0-or-later
"""Where a run checks the applications' URLs, and when it reads the cluster's capacity."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.e2e.cluster import FULL_ONLY

from .test_upgrade_cluster_run import patching

PATCH = [{"include_role": {"name": "kubeops.cluster.patch_nodes"}}]
URLS = ["http://127.0.0.1/healthz"]


@pytest.mark.oldest_core
def test_a_url_that_fails_already_stops_the_run_after_the_clean_up(tmp_path: Path) -> None:
    stage = patching(tmp_path, **{"api_probe responding": {"failed": True}})
    assert stage.run(PATCH, upgrade_cluster_urls=URLS).returncode != 0
    assert [call.asked["state"] for call in stage.calls[-4:]] == ["schedulable", "stopped", "responding", "released"]
    assert [call.asked["capacity"] for call in stage.calls if call.module == "upgrade_cluster_facts"] == [False]


@FULL_ONLY
def test_the_budget_is_checked_before_and_after_each_batch(tmp_path: Path) -> None:
    stage = patching(tmp_path)
    groups = [{"hosts": []}, {"hosts": ["w1"], "at_once": "auto"}]
    run = stage.run(PATCH, upgrade_cluster_urls=URLS, upgrade_cluster_groups=groups)
    assert run.returncode == 0, run.stdout
    asked = [call.asked for call in stage.calls if call.module in ("api_probe", "kubelet_upgrade")]
    batch = ["asked", "running", "asked"]
    assert [one["state"] for one in asked] == ["stopped", "responding", "started", *batch, *batch, "asked", "stopped"]
    assert (asked[2]["urls"], int(asked[3]["url_budget"])) == (URLS, 10)
    assert [call.asked["capacity"] for call in stage.calls if call.module == "upgrade_cluster_facts"] == [True]


@FULL_ONLY
def test_automatic_batches_need_drains(tmp_path: Path) -> None:
    run = patching(tmp_path).run(PATCH, upgrade_cluster_at_once="auto", upgrade_cluster_drain=False)
    assert run.returncode != 0 and "batches.drain" in run.stdout
