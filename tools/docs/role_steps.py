# SPDX-License-Identifier: GPL-3.0-or-later
"""The section of a role's README that links its node_step and role_plan tasks to their module and source."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Any

from tools import role_tasks, roles
from tools.docs import markdown
from tools.role_tasks import COLLECTION, Task

SECTION = """
## Steps and decisions

These tasks call `node_step` or `role_plan` with a name. The function computes the module's options, or makes the
decision.

{table}"""
HEADER = ("task", "name", "module", "runs", "function")


def _function(function: Callable[..., Any]) -> str:
    function = getattr(function, "func", function)  # of a partial
    path = role_tasks.source(function)
    name = f":{function.__name__}" if function.__name__.isidentifier() else ""
    return f"[`{path.name}{name}`](../../{path})"


def _module(name: str) -> str:
    """Modules of other collections have their full name."""
    return f"[`{name}`](../../docs/modules/{name}.md)" if name and "." not in name else markdown.code(name)


def _where(step: Any) -> str:
    if step.procedure:
        return "on the controller, which calls nodes"
    if step.whole_cluster:
        return "on any control plane node that responds"
    return "on the host, in maintenance if necessary" if step.disrupts else "on the host"


def _rows(task: Task) -> Iterator[tuple[str, ...]]:
    registry = role_tasks.registry()
    link = f"[{markdown.escape(task.name)}]({'/'.join(task.file.parts[2:])})"
    if task.module == f"{COLLECTION}role_plan":
        for name in role_tasks.named(task):
            yield link, markdown.code(name), "", "on the controller", _function(registry.PLANS[name])
    elif task.module == f"{COLLECTION}node_step":
        for name in role_tasks.named(task):
            step = registry.STEPS[name]
            function = _function(step.procedure or step.options)
            yield link, markdown.code(name), _module(step.module), _where(step), function


def comments(task: Task) -> list[str]:
    """The comments with which such a task says, in its own file, what it runs."""
    found = []
    for __, __, module, where, function in _rows(task):
        source = "/".join(function.rstrip(")").split("/")[-2:]) + "".join(function.split("`")[1].partition(":")[1:])
        runs = f"Runs {module.split('`')[1]}" if module else "Runs" if "calls nodes" in where else "Decides"
        found.append(f"# {runs} {where}: {source}")
    return found


def section(role: roles.Role) -> str:
    """Empty for a role without such tasks."""
    rows = [row for task in role_tasks.below(f"roles/{role.name}/tasks/**/*.yml") for row in _rows(task)]
    return SECTION.format(table=markdown.table(HEADER, dict.fromkeys(rows))) if rows else ""
