# SPDX-License-Identifier: GPL-3.0-or-later
"""The role in a play of somebody else's."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import Rehearsal, role


@FULL_ONLY
def test_hosts_may_skip_the_role(tmp_path: Path) -> None:
    """Ansible works out throttle before it looks at when, also for hosts that have no plan."""
    groups = {"control_plane": ["cp1"], "workers": ["w1"]}
    scene = Rehearsal(tmp_path, groups, roles=["control_plane"], decisions=())
    skipped = {"import_role": {"name": "kubeops.cluster.control_plane"}, "when": False}
    done = scene.run([skipped, {"debug": {"msg": "the play goes on"}}], kubeops_version="1.36.3")
    assert done.stdout.count("the play goes on") == 2, done.stdout + done.stderr


def test_one_node_initialises_and_the_others_join_in_order(tmp_path: Path) -> None:
    node = {"run": "THIS RUN", "kubernetes": {"state": "absent", "evidence": []}}
    answers: dict[str, Any] = {
        "node_facts": {"ansible_facts": {"kubeops_node": node}},
        "create/control_plane.py:revival": {"due": False, "damaged": []},
        "create/control_plane.py:plan": {"init_host": "cp1", "overlapping": ["cp2", "cp3"], "unsettled": []},
    }
    groups = {"control_plane": ["cp1", "cp2", "cp3"]}
    scene = Rehearsal(tmp_path, groups, answers=answers, roles=["control_plane"], decisions=())
    done = scene.run([role("control_plane")], kubeops_version="1.36.3", kubeops_package_source="bundle")
    assert done.returncode == 0, done.stdout + done.stderr
    asked = {(call.module, call.host): call.asked for call in scene.calls if call.module.startswith("kubeadm_")}
    assert set(asked) == {("kubeadm_init", "cp1"), ("kubeadm_join", "cp2"), ("kubeadm_join", "cp3")}
    assert asked["kubeadm_init", "cp1"]["cluster"]["version"] == "1.36.3"
    assert asked["kubeadm_join", "cp2"]["after"] == []
    assert [one["host"] for one in asked["kubeadm_join", "cp3"]["after"]] == ["cp2"]
