# SPDX-License-Identifier: GPL-3.0-or-later
"""A trial that fails is rolled back by the same run, whether one host or the whole play has failed."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import STAND_IN, Rehearsal, role

from .test_upgrade_cluster_run import HOP, ORDER, PLAN, planned

IN_TRIAL = {
    "components": {"kube-apiserver": {"version": "v1.36.3", "previous": "v1.35.6"}},
    "api_ready": True,
    "plan": ["manifest"],
}
STATES = ("trial", "rolled_back")
FAILS = {"failed": True, "msg": "it is broken"}


@FULL_ONLY
@pytest.mark.parametrize(
    ("fails", "tried"),
    [("cluster_verify w1", ["cp1", "cp2"]), ("hook cp1", ["cp1"])],
    ids=["verification", "hook"],
)
def test_a_failed_trial_is_rolled_back(tmp_path: Path, fails: str, tried: list[str]) -> None:
    plan = {**PLAN, "order": {**ORDER, "control_planes": ["cp1", "cp2"]}}
    plan["road"] = {"hops": [{**HOP, "kind": "minor", "kubelets": []}], "target": "1.36.3"}
    facts = {"ansible_facts": {"kubeops_upgrade": {"name": "cp1", "binaries": {"kubeadm": "1.35.6"}}}}
    answers: dict[str, Any] = planned(upgrade_plan=plan, control_plane_version=IN_TRIAL, upgrade_node_facts=facts)
    hook = '[{"kubeops.cluster.stand_in": {"role": "hook"}, "when": "upgrade_cluster_hop.kind != \'rollback\'"}]'
    (tmp_path / "hook.yml").write_text(hook)
    (tmp_path / "manifest.json").write_text("{}")
    groups = {"control_plane": ["cp1", "cp2"], "workers": ["w1"]}
    stage = Rehearsal(tmp_path, groups, answers={**answers, fails: FAILS}, builtins=STAND_IN)
    run = stage.run(
        [role("upgrade_cluster")],
        kubeops_version="1.36.3",
        kubeops_package_source="bundle",
        kubeops_bundle=str(tmp_path),
        upgrade_cluster_mode="trial",
        upgrade_cluster_snapshot=False,
        upgrade_cluster_hooks={"after_node": f"{tmp_path}/hook.yml"},
    )
    said = " ".join(run.stdout.split())
    assert run.returncode != 0 and "was rolled back to 1.35.6" in said, run.stdout
    assert f"Seen: {fails.split()[1]}: it is broken" in said, run.stdout
    # Each is called twice, first in check mode.
    changes = [(call.host, call.asked["state"]) for call in stage.calls if call.asked.get("state") in STATES][::2]
    assert changes == [*((name, "trial") for name in tried), ("cp1", "rolled_back"), ("cp2", "rolled_back")]
    assert stage.calls[-1] == ("cluster_lock", "controller", {"state": "released"})


@FULL_ONLY
def test_a_rollback_on_request_needs_no_plan_of_an_upgrade(tmp_path: Path) -> None:
    """The API may be down, so nothing else comes before the rollback."""
    stage = Rehearsal(tmp_path, {"control_plane": ["cp1"]}, answers={"control_plane_version": IN_TRIAL})
    run = stage.run([role("upgrade_cluster")], upgrade_cluster_mode="rollback", kubeops_bundle=str(tmp_path))
    assert run.returncode == 0, run.stdout
    calls = [call for call in stage.calls if call.module not in ("cluster_lock", "static_pods", "load_balancer_server")]
    rolled_back = ["control_plane_version"] * 2
    assert [call.module for call in calls] == [
        "control_plane_version", "submit_plan", *rolled_back, "upgrade_cluster_facts", "preflight", "cluster_verify",
    ]  # fmt: skip
    assert stage.calls[-1] == ("cluster_lock", "controller", {"state": "released"})
