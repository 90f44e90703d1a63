# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts the plays of rescue_etcd choose."""

from __future__ import annotations

from pathlib import Path

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import Rehearsal, playbook

GROUPS = {"control_plane": ["cp1", "cp2"], "workers": ["w1"]}


@FULL_ONLY
def test_a_rescue_takes_all_hosts_or_the_named_member_and_refuses_an_unknown_one(tmp_path: Path) -> None:
    scene = Rehearsal(tmp_path, GROUPS, answers={"preflight": {"joining": []}}, watched=["member"])
    done = scene.run_plays(
        [playbook("rescue_etcd"), *(playbook("rescue_etcd", member=name) for name in ("cp2", "cp33"))]
    )
    assert done.returncode != 0
    assert "There is no such member to rescue" in " ".join(done.stdout.split()), done.stdout + done.stderr
    calls = [call for call in scene.calls if call.module not in ("preflight", "cluster_lock")]
    assert sorted((call.asked.get("member", ""), call.module, call.host) for call in calls) == [
        *(("", "etcd_aftermath", host) for host in ("cp1", "cp2", "w1")),
        *(("", "etcd_rescue", host) for host in ("cp1", "cp2")),
        ("cp2", "etcd_rescue", "cp2"),
    ]
