# SPDX-License-Identifier: GPL-3.0-or-later
"""The role in a play of somebody else's."""

from __future__ import annotations

from pathlib import Path

from tests.rehearsal import Rehearsal


def test_hosts_may_skip_the_role(tmp_path: Path) -> None:
    """Ansible works out throttle before it looks at when, also for hosts that have no plan."""
    groups = {"control_plane": ["cp1"], "workers": ["w1"]}
    scene = Rehearsal(tmp_path, groups, roles=["control_plane"], decisions=())
    skipped = {"import_role": {"name": "kubeops.cluster.control_plane"}, "when": False}
    done = scene.run([skipped, {"debug": {"msg": "the play goes on"}}], kubeops_version="1.36.3")
    assert done.stdout.count("the play goes on") == 2, done.stdout + done.stderr
