# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds steps and decisions by name. Each file of an operation declares its own, in the tables STEPS and PLANS."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from importlib import import_module
from pathlib import Path
from types import ModuleType
from typing import Any

from .._run.host import Host
from .._run.step import WINDOWS_ROLE, Plans, RoleStep, Steps

# Modules that run on a control plane, or that support Windows.
ANY_SYSTEM = ("nodes_ready",)


def collect(files: Iterable[ModuleType], table: str) -> dict[str, Any]:
    """The entries of one table in all files. A name may be declared only once."""
    found: dict[str, Any] = {}
    for file in files:
        for name, entry in getattr(file, table, {}).items():
            if name in found:
                raise ValueError(f"{file.__name__} declares {name} in {table}, and so does another file")
            found[name] = entry
    return found


def fits(step: RoleStep, host: Host) -> bool:
    """Whether the step can run for the host's operating system."""
    return not host.windows or step.whole_cluster or step.role == WINDOWS_ROLE or step.module in ANY_SYSTEM


def function(reference: str) -> Callable[..., Any]:
    """The function that a task names, such as create/worker.py:join."""
    file, __, name = reference.partition(".py:")
    found: Callable[..., Any] = getattr(import_module(f".{file.replace('/', '.')}", __package__), name)
    return found


_FILES = [
    import_module(f".{path.parent.name}.{path.stem}", __package__)
    for path in sorted(Path(__file__).parent.glob("*/[a-z]*.py"))
]
STEPS: Steps = collect(_FILES, "STEPS")
PLANS: Plans = collect(_FILES, "PLANS")
