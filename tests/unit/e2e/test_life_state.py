# SPDX-License-Identifier: GPL-3.0-or-later
"""What the life test expects after restores, and where it counts tasks from."""

from __future__ import annotations

from tests.e2e.cluster import REPO
from tests.e2e.life.playbook import PLAN_TASK, working_tasks
from tests.e2e.life.state import Backup, State, Writes


def test_a_later_backup_brings_back_what_a_restore_gave_up():
    """Write 1 was sent during the first backup, and write 4 between the restores."""
    first, second = Writes([0], [], sent=2), Writes([0, 1, 2], [], sent=3)
    assert Writes([0, 1, 2, 3], [], sent=4).restored(first) == Writes([0], [2, 3], sent=4)
    assert Writes([0, 4], [2, 3], sent=5).restored(second) == Writes([0, 1, 2], [3, 4], sent=5)


def test_the_state_is_private_and_survives_a_run(tmp_path):
    backup, file = Backup(1, "/b.db", Writes([0], [1], 3), ["cp1"], proxy=False), tmp_path / "state.json"
    state = State(["cp1"], [], writes=Writes([0], [], 1), backups=[backup])
    state.save(file)
    assert (State.load(file), file.stat().st_mode & 0o777) == (state, 0o600)


def test_tasks_count_from_the_plan_or_the_first_change():
    before, after = "TASK [Observe] ***\nok: [cp1]\n", "TASK [role : Act] ***\n"
    assert working_tasks(before + after) == []
    for begin in (f"TASK [role : {PLAN_TASK}] ***\n", "changed: [cp2]\n"):
        assert working_tasks(before + begin + after) == ["role : Act"]
    assert f"name: {PLAN_TASK}\n" in (REPO / "roles/cluster_plan/tasks/main.yml").read_text()
