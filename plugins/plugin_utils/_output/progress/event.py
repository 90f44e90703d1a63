# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads Ansible's callback events, in every supported version of ansible-core."""

from __future__ import annotations

from typing import Any


def part(found: Any, name: str) -> Any:
    """The task, host or result of an event, by its public name where this ansible-core has one."""
    return getattr(found, name) if hasattr(found, name) else getattr(found, f"_{name}")


def name_of(task: Any) -> str:
    """The task's display name. Shortens the long name of a role's argument validation task."""
    role = (task.args.get("validate_args_context") or {}).get("name")
    return f"Check the variables of {role.rpartition('.')[2]}" if role else str(task.name or task.action)


def label(host: str, task: Any) -> str:
    """The host and its delegate. In a loop the delegate is still a template, so the items name it."""
    target = task.delegate_to
    return f"{host} -> {target}" if target and target != host and "{{" not in target else host


def is_handled(task: Any) -> bool:
    """Whether a block around the task has a rescue for its failure."""
    child, parent = task, task._parent
    while parent is not None:
        if getattr(parent, "rescue", None) and child._uuid in {one._uuid for one in parent.block}:
            return True
        child, parent = parent, parent._parent
    return False
