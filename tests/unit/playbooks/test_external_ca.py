# SPDX-License-Identifier: GPL-3.0-or-later
"""On how many control planes at once the playbook works."""

from __future__ import annotations

from pathlib import Path

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import Rehearsal, playbook


@FULL_ONLY
def test_a_cluster_that_is_down_gets_its_certificates_on_all_at_once(tmp_path: Path) -> None:
    groups = {"control_plane": ["cp1", "cp2"]}
    scene = Rehearsal(tmp_path, groups, answers={"preflight": {"joining": []}}, watched=["ansible_play_batch"])
    given = [playbook("external_ca", external_ca_api_required=value) for value in ("true", "false", False)]
    done = scene.run_plays([playbook("external_ca"), *given])
    assert done.returncode == 0, done.stdout + done.stderr
    calls = [call for call in scene.calls if (call.module, call.host) == ("external_ca", "cp1")]
    assert [call.asked["ansible_play_batch"] for call in calls] == [["cp1"], ["cp1"], ["cp1", "cp2"], ["cp1", "cp2"]]
