# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the objects that Ansible passes to callbacks."""

from __future__ import annotations

from typing import Any


def part(found: Any, name: str) -> Any:
    """The task, host or result of an event. They have public names since ansible-core 2.19."""
    return getattr(found, name) if hasattr(found, name) else getattr(found, f"_{name}")


def task_id(task: Any) -> str:
    """The same for all hosts and all copies of a task. Its name and path repeat in each include of its file."""
    return str(task._uuid)


def is_handled(task: Any) -> bool:
    """Whether a block around the task has a rescue for its failure. No event tells that until the rescue starts."""
    child, parent = task, task._parent
    while parent is not None:
        if getattr(parent, "rescue", None) and task_id(child) in map(task_id, parent.block):
            return True
        child, parent = parent, parent._parent
    return False


def playbook_file(playbook: Any) -> str:
    """The path of the playbook that starts. The command line may name several."""
    return str(playbook._file_name)


def diff_text(callback: Any, diff: Any) -> str:
    """A result's diff as the default callback formats it. Its public method also prints it, at once."""
    return str(callback._get_diff(diff))


def show_warnings(callback: Any, result: dict[str, Any]) -> None:
    """Print a result's warnings and deprecations. The default callback's public methods also print the result."""
    callback._handle_warnings(result)
