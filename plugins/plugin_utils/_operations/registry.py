# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the function or the step that a task names. Each file of an operation lists its steps in a table STEPS."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from importlib import import_module
from pathlib import Path
from types import ModuleType
from typing import Any

from ...module_utils._core.errors import KubeopsError
from .._run.host import Host
from .._run.step import WINDOWS_ROLE, RoleStep, Steps

# Modules that run on a control plane, or that support Windows.
ANY_SYSTEM = ("nodes_ready",)


def collect(files: Iterable[ModuleType]) -> Steps:
    """The steps of all files. A name may be declared only once."""
    found: dict[str, RoleStep] = {}
    for file in files:
        for name, entry in getattr(file, "STEPS", {}).items():
            if name in found:
                raise ValueError(f"{file.__name__} declares the step {name}, and so does another file")
            found[name] = entry
    return found


def fits(step: RoleStep, host: Host) -> bool:
    """Whether the step can run for the host's operating system."""
    return not host.windows or step.whole_cluster or step.role == WINDOWS_ROLE or step.module in ANY_SYSTEM


def function(reference: str) -> Callable[..., Any]:
    """The function that a task names, such as create/worker.py:join."""
    file, __, name = reference.partition(".py:")
    found: Callable[..., Any] | None = getattr(_FILES.get(file), name, None)
    if not callable(found):
        raise KubeopsError("unknown function", reference, "give FILE:NAME, below plugins/plugin_utils/_operations")
    return found


def step_of(reference: str) -> RoleStep:
    """The step with this function."""
    wanted = function(reference)
    for step in STEPS.values():
        if step.function is wanted:
            return step
    raise KubeopsError("the function belongs to no step", reference, "add it to the table STEPS of its file")


# Imported once, before Ansible forks. An import on demand would be repeated for every task and host.
_FILES = {
    f"{path.parent.name}/{path.stem}": import_module(f".{path.parent.name}.{path.stem}", __package__)
    for path in sorted(Path(__file__).parent.glob("*/[a-z]*.py"))
}
STEPS = collect(_FILES.values())
