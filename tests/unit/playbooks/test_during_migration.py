# SPDX-License-Identifier: GPL-3.0-or-later
"""What the playbooks do with the record of an unfinished migration, with stand-ins for the modules."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests import migrations
from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import Rehearsal, play, playbook, role

GROUPS = {"control_plane": ["cp1"], "workers": ["w1"]}
RECORD = migrations.record(runtime=migrations.TO_CONTAINERD)


@FULL_ONLY
def test_a_run_for_one_worker_remembers_the_record_of_the_first_play(tmp_path: Path) -> None:
    probe = "power/machines.py:refuse_stopped"
    answers: Any = {"nodes/connections.py:keepalive": {"hosts": []}, probe: {"migration": RECORD}}
    stage = Rehearsal(tmp_path, GROUPS, answers=answers, roles=(), decisions=("preflight", "role_plan"))
    first = playbook("common/inventory", playbook_id="repair_cluster", playbook_needs=["workers"])
    owner = {"kubeops.cluster.role_plan": {"function": "health/check.py:ownership"}, "register": "owner"}
    later = play("workers", owner, {"assert": {"that": "not owner.compares"}})
    done = stage.run_plays([first, later], "--limit", "w1")
    assert done.returncode == 0, done.stdout + done.stderr
    assert [call.asked["options"] for call in stage.calls if call.module == probe] == [{"playbook": "repair_cluster"}]


@FULL_ONLY
@pytest.mark.parametrize("compares", [True, False])
def test_the_check_compares_only_if_it_can(tmp_path: Path, compares: bool) -> None:
    answers: Any = {"health/check.py:ownership": {"compares": compares}, "health/check.py:report": {"due": []}}
    answers["node_facts"] = {"ansible_facts": {"kubeops_node": {"kubernetes": {"state": "complete"}}}}
    stage = Rehearsal(
        tmp_path, GROUPS, answers=answers, roles=("check_cluster", "cluster_plan", "preflight"), decisions=()
    )
    done = stage.run([role("check_cluster")], kubeops_version="1.34.3")
    assert done.returncode == 0, done.stdout + done.stderr
    called = [call.module for call in stage.calls]
    assert ("node_compare" in called, called[-1]) == (compares, "health/check.py:report")
