# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names that a task and its host have in the output."""

from __future__ import annotations

from typing import Any


def name_of(task: Any) -> str:
    """The task's display name. Shortens the long name of a role's argument validation task."""
    role = (task.args.get("validate_args_context") or {}).get("name")
    return f"Check the variables of {role.rpartition('.')[2]}" if role else str(task.name or task.action)


def label(host: str, task: Any) -> str:
    """The host and its delegate. In a loop the delegate is still a template, so the items name it."""
    target = task.delegate_to
    return f"{host} -> {target}" if target and target != host and "{{" not in target else host
