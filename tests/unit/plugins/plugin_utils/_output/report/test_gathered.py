# SPDX-License-Identifier: GPL-3.0-or-later
"""What results of tasks tell for the report."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.report import backups
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.report.gathered import (
    SOURCES,
    Gathered,
    TaskResult,
)

from tools import role_tasks

OLD = "etcd-production-20261101T010000Z-daily.db"
NAME = "etcd-production-20261121T010000Z-daily.db"
MANIFEST = {
    "taken_at": "2026-11-21T01:00:00+00:00",
    "schedule": "daily",
    "size": 500,
    "stored": {"size": 100},
    "proof": {"restore_seconds": 2.6},
}


def gathered(*told: tuple[str, str, dict[str, Any]]) -> Gathered:
    found = Gathered()
    for task, place, result in told:
        found.take(TaskResult(task, place, result))
    return found


def listed(name: str = NAME, **more: Any) -> dict[str, Any]:
    row = {"path": f"/snapshots/{name}", "taken_at": MANIFEST["taken_at"], "size": 100, "schedule": "daily"}
    return {**row, "manifest": MANIFEST, "condition": "complete", **more}


def test_results_without_anything_to_tell() -> None:
    nothing = Gathered()
    assert gathered(("managed_files", "cp1", {"plan": []}), ("submit_plan", "cp1", {"failed": True})) == nothing
    assert gathered(("etcd_snapshot taken", "cp1", {"member": {}})) == nothing
    assert gathered(("api_probe stopped", "cp1", {"account": {}, "blind": "it died"})) == nothing


@pytest.mark.parametrize("task", SOURCES)
def test_a_failed_task_has_no_data(task: str) -> None:
    """An error here would keep the failure out of the report."""
    assert gathered((task, "cp1", {"failed": True, "msg": "timed out"})) == Gathered()


def test_settings_of_a_plan_stay_out() -> None:
    plan = {"playbook": "create_cluster", "settings": "a fingerprint"}
    assert gathered(("submit_plan", "cp1", {"plan": plan})).plan == {"playbook": "create_cluster"}


def test_kubelets_of_nodes_only() -> None:
    binaries = {"kubelet": {"path": "/usr/bin/kubelet", "version": "1.36.3"}}
    node = {"binaries": binaries, "kubernetes": {"state": "complete"}}
    new = {"binaries": binaries, "kubernetes": {"state": "absent"}}
    upgraded = {"binaries": {"kubelet": "1.35.6"}}
    found = gathered(
        ("node_facts", "cp1", {"ansible_facts": {"kubeops_node": node}}),
        ("node_facts", "w9", {"ansible_facts": {"kubeops_node": new}}),
        ("upgrade_node_facts", "w1", {"ansible_facts": {"kubeops_upgrade": upgraded}}),
    )
    assert found.kubelets == {"cp1": "1.36.3", "w1": "1.35.6"}


def test_snapshots_of_a_place_are_those_that_are_kept() -> None:
    found = gathered(
        ("etcd_snapshot taken", "cp2", {"snapshot": f"/snapshots/{NAME}", "manifest": MANIFEST}),
        ("etcd_snapshot pruned", "cp2", {"snapshots": [listed()], "pruned": []}),
        ("etcd_ship", "cp2", {"shipped": [{"target": "s3://a", "pruned": [{"path": f"/a/{OLD}"}]}]}),
    )
    (row,) = found.places["cp2"]
    assert (row["name"], row["size"], row["unproven"], row["restore_seconds"]) == (NAME, 100, False, 2.6)
    assert found.copies == {"s3://a": [row]}
    assert (found.removed, found.cluster) == ({"s3://a": {OLD}}, "production")


def test_snapshots_that_could_not_be_tested_or_are_broken() -> None:
    rows = [listed(manifest={**MANIFEST, "proof": None}), listed(manifest=None, condition="no manifest")]
    first, second = gathered(("etcd_snapshot pruned", "cp2", {"snapshots": rows})).places["cp2"]
    assert (first["unproven"], first["fault"]) == (True, "")
    assert (second["unproven"], second["fault"]) == (False, "no manifest")


def test_the_report_says_whether_the_offsite_backup_could_rebuild() -> None:
    for place, missing, words in (
        ("s3://a", [], "could rebuild"),
        ("me@vault:a", ["sa.key"], "could not"),
        ("cp2", [], "no off-site"),
    ):
        rows = [listed(manifest={**MANIFEST, "rebuild": {"missing": missing}})]
        places = gathered(("etcd_snapshot pruned", place, {"snapshots": rows})).places
        assert words in backups.topic({"places": places}, backups.moment(MANIFEST["taken_at"])).text


def test_an_upgrade_began_where_its_first_plan_says() -> None:
    def planned(begin: str, end: str) -> dict[str, Any]:
        step = {"node": "cp1", "component": "kubelet", "from": begin, "to": end, "why": "the target"}
        skipped = {"status": "skipped", "findings": [{"message": "not asked"}]}
        refused = {"status": "error", "findings": [{"message": "no quorum"}]}
        road = {"target": "1.37.1", "hops": [{"from": begin, "to": end, "steps": [step]}]}
        return {"allowed": False, "verdicts": [skipped, refused], "road": road, "disruption": {"seconds": 60}}

    found = gathered(
        ("upgrade_plan", "cp1", planned("1.35.6", "1.36.3")),
        ("role_plan upgrade/upgrade.py:hop_end", "cp1", {"version": "1.36.3"}),
        ("upgrade_plan", "cp1", planned("1.36.3", "1.37.1")),
        ("role_plan upgrade/upgrade.py:hop_end", "cp1", {"version": ""}),
    )
    assert (found.road["from"], found.road["target"], found.reached) == ("1.35.6", "1.37.1", "1.36.3")
    assert found.road["findings"] == [{"message": "no quorum"}]
    assert found.road["changes"][0]["change"] == "upgrade kubelet from 1.35.6 to 1.36.3"


def test_the_tasks_are_there() -> None:
    """Who renames a step has to do it here, too."""
    called = {f"role_plan {task.options.get('function')}" for task in role_tasks.below("roles/*/tasks/*.yml")}
    assert {source for source in SOURCES if source.startswith("role_plan")} <= called
