# SPDX-License-Identifier: GPL-3.0-or-later
"""The tasks of roles and playbooks, and the Python functions that they call."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

import yaml
from jinja2 import Environment, nodes

from tools import paths

COLLECTION = "kubeops.cluster."
LOOKUP = f"{COLLECTION}module_options"
NESTED = ("block", "rescue", "always", "pre_tasks", "tasks", "post_tasks")


@dataclass(frozen=True)
class Task:
    """A task that is not a block. variables: its own, and those of its blocks."""

    file: Path
    content: Mapping[str, Any]
    variables: Mapping[str, Any]

    @property
    def name(self) -> str:
        return str(self.content.get("name", ""))

    @property
    def module(self) -> str:
        """Its full name. No keyword of a task has a dot."""
        return next((key for key in self.content if "." in key), "")

    @property
    def options(self) -> Mapping[str, Any]:
        found = self.content.get(self.module)
        return found if isinstance(found, dict) else {}


@dataclass(frozen=True)
class Lookup:
    """A call of module_options. variable: the one that has its result. inputs: the names of its keyword arguments."""

    variable: str
    reference: str
    inputs: frozenset[str]
    per_host: Mapping[str, str]


def _tasks(file: Path, entries: Any, variables: Mapping[str, Any]) -> Iterator[Task]:
    for entry in entries or ():
        known = {**variables, **entry.get("vars", {})}
        nested = [entry[key] for key in NESTED if key in entry]
        for inner in nested:
            yield from _tasks(file, inner, known)
        if not nested:
            yield Task(file, entry, known)


@cache
def tasks(file: Path) -> list[Task]:
    """The tasks of a task file or playbook, whose path is relative to the collection."""
    return list(_tasks(file, yaml.load((paths.ROOT / file).read_text(encoding="utf-8"), yaml.CSafeLoader), {}))


def below(*patterns: str) -> list[Task]:
    """The tasks of all files that match."""
    files = sorted(path.relative_to(paths.ROOT) for pattern in patterns for path in paths.ROOT.glob(pattern))
    return [task for file in files for task in tasks(file)]


def lookups(task: Task) -> Iterator[Lookup]:
    """The calls of module_options in the task's variables."""
    for variable, value in task.variables.items():
        if isinstance(value, str) and LOOKUP in value:
            for call in Environment(autoescape=True).parse(value).find_all(nodes.Call):
                if call.args and call.args[0] == nodes.Const(LOOKUP):
                    given = {keyword.key: keyword.value for keyword in call.kwargs}
                    per_host = given.pop("per_host").as_const() if "per_host" in given else {}
                    yield Lookup(variable, call.args[1].as_const(), frozenset(given), per_host)
