# SPDX-License-Identifier: GPL-3.0-or-later
"""In which order nodes get their certificates, and what stops it."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import Rehearsal, playbook

GROUPS = {"etcd": ["e1", "e2"], "control_plane": ["cp1", "cp2"], "workers": ["w1"]}


@FULL_ONLY
def test_what_fails_on_one_node_does_not_reach_the_next(tmp_path: Path) -> None:
    """Every node is alone in its batch, and Ansible ends the run when a whole batch fails."""
    answers: dict[str, dict[str, Any]] = {"preflight": {"joining": []}, "kubelet_client cp2": {"failed": True}}
    scene = Rehearsal(tmp_path, GROUPS, answers=answers, watched=["ansible_play_batch"])
    done = scene.run_plays([playbook("renew_certificates")])
    assert done.returncode != 0
    calls = [call for call in scene.calls if call.module in ("etcd", "renew_certificates", "kubelet_client")]
    assert [(call.module, *call.asked["ansible_play_batch"]) for call in calls] == [
        ("etcd", "e1"),
        ("etcd", "e2"),
        ("renew_certificates", "cp1"),
        ("renew_certificates", "cp2"),
        ("kubelet_client", "cp1"),
        ("kubelet_client", "cp2"),
    ], done.stdout + done.stderr
