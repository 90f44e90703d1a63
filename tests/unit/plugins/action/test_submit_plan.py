# SPDX-License-Identifier: GPL-3.0-or-later
"""Which files get the plan of a run."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.action import submit_plan
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan.decide import Change
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan.document import Document
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host


@pytest.mark.parametrize(
    ("playbook", "check", "written"),
    [("create_cluster", True, True), ("create_cluster", False, False), ("upgrade_cluster", True, False)],
)
def test_only_a_check_of_create_cluster_counts_drift(tmp_path: Path, playbook: str, check: bool, written: bool) -> None:
    metrics = tmp_path / "drift.prom"
    here = Host({"kubeops_drift_metrics": str(metrics), "ansible_check_mode": check})
    change = Change("worker", "w1", "write /etc/a", "it differs")
    submit_plan.write(here, Document(playbook, "production", "2026-11-21T12:00:00Z", ("w1",), (change,)))
    assert metrics.exists() == written
    assert not written or 'host="w1"} 1' in metrics.read_text()


@pytest.mark.parametrize("own_path", [True, False])
def test_a_drift_check_keeps_a_signed_plan_at_its_own_path(tmp_path: Path, own_path: bool) -> None:
    """The inventory may set kubeops_plan_file, or only some job templates may set kubeops_approvers."""
    path = tmp_path / "kubernetes/plans/create_cluster.json"
    path.parent.mkdir(parents=True)
    for file in (path, path.with_suffix(".json.sig")):
        file.write_text("signed")
    where = {"kubeops_plan_file": str(path)} if own_path else {"kubeops_output_directory": str(tmp_path)}
    here = Host({**where, "kubeops_fail_on_drift": True, "ansible_check_mode": True})
    plan = Document("create_cluster", "kubernetes", "2026-11-21T12:00:00Z", ("w1",), ())
    submit_plan.write(here, plan)
    assert path.read_text() == "signed"
    path.unlink()
    submit_plan.write(here, plan)
    assert path.exists()


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ({"kubeops_plan_file": None}, ""),
        ({"kubeops_plan_file": None, "kubeops_output_directory": "/out"}, "/out/kubernetes/plans/add_nodes.json"),
        ({"kubeops_plan_file": "", "kubeops_output_directory": "/out"}, ""),
    ],
)
def test_a_null_plan_file_is_not_set_and_an_empty_one_is_no_file(given: dict[str, str | None], expected: str) -> None:
    assert submit_plan.plan_file(Host(given), "add_nodes") == expected
