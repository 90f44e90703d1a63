# SPDX-License-Identifier: GPL-3.0-or-later
"""The section of a role's README that links its node_step tasks to their module and source."""

from __future__ import annotations

from typing import Any

from tools import collection_data, role_tasks, roles
from tools.docs import markdown, plugin_pages
from tools.role_tasks import COLLECTION, Task

SECTION = """
## Steps

These tasks call `node_step`. The function computes the module's options.

{table}"""
HEADER = ("task", "module", "runs", "function")


def _module(name: str) -> str:
    """Modules of other collections have their full name."""
    if not name or "." in name:
        return markdown.code(name)
    return f"[`{name}`](../../{plugin_pages.page_path('modules', name)})"


def _where(step: Any) -> str:
    if step.procedure:
        return "on the controller, which calls nodes"
    if step.whole_cluster:
        return "on any control plane node that responds"
    return "on the host, in maintenance if necessary" if step.disrupts else "on the host"


def _row(task: Task) -> tuple[str, ...]:
    reference = task.options["function"]
    step = collection_data.step_of(reference)
    link = f"[{markdown.escape(task.name)}]({'/'.join(task.file.parts[2:])})"
    source = f"[`{reference}`](../../plugins/plugin_utils/_operations/{reference.partition(':')[0]})"
    return link, _module(step.module), _where(step), source


def section(role: roles.Role) -> str:
    """Empty for a role without such tasks."""
    tasks = role_tasks.below(f"roles/{role.name}/tasks/**/*.yml")
    rows = [_row(task) for task in tasks if task.module == f"{COLLECTION}node_step"]
    return SECTION.format(table=markdown.table(HEADER, dict.fromkeys(rows))) if rows else ""
