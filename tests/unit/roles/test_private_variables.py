# SPDX-License-Identifier: GPL-3.0-or-later
"""With private_role_vars in ansible.cfg, a role gets another role's defaults only from include_role with public."""

from __future__ import annotations

from pathlib import Path

from tools import role_tasks


def has_only_defaults(role: str) -> bool:
    """The others' tasks/variables.yml loads further roles, and is checked itself."""
    return "{{" in role or not role_tasks.tasks(Path(f"roles/{role.rpartition('.')[2]}/tasks/variables.yml"))


def test_the_defaults_of_other_roles_are_made_public() -> None:
    loading = [
        task
        for pattern in ("roles/*/tasks/**/*.yml", "playbooks/**/*.yml")
        for task in role_tasks.below(pattern)
        if task.options.get("tasks_from") == "variables" and has_only_defaults(task.options["name"])
    ]
    assert loading and not [f"{task.file}: {task.name}" for task in loading if not task.options.get("public")]
