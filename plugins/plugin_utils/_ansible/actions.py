# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an action plugin needs beyond the documented part of ActionBase, and that part for code outside its class."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from ansible.plugins import loader as loaders
from ansible.plugins.action import ActionBase

from . import inline_vault


def task(action: ActionBase) -> Any:
    """The action's task. Only the action's own class may read self._task."""
    return action._task


def template(action: ActionBase) -> Callable[[Any], Any]:
    """The function that templates a value with the task's variables."""
    function: Callable[[Any], Any] = action._templar.template
    return lambda value: inline_vault.as_strings(function(value))


def data_loader(action: ActionBase) -> Any:
    """The run's DataLoader. A new one would lack the vault passwords and the playbook's directory."""
    return action._loader


def find_file(action: ActionBase, name: str) -> Path:
    """Search the task's directories named files, as the module copy does. Raises AnsibleError if there is none."""
    return Path(data_loader(action).path_dwim_relative_stack(task(action).get_search_path(), "files", name))


def connection(action: ActionBase) -> Any:
    """The connection plugin of the task's host. Its own methods are public, but ActionBase has no getter for it."""
    return action._connection


def run_other(action: ActionBase, name: str, options: Mapping[str, Any], task_vars: Any) -> dict[str, Any]:
    """Run another action plugin within this task, as Ansible's own actions package and template do.

    Its constructor takes the connection and the play context, which have no getters.
    """
    other_task = task(action).copy()
    other_task.args = dict(options)
    other = loaders.action_loader.get(
        name,
        task=other_task,
        connection=action._connection,
        play_context=action._play_context,
        loader=action._loader,
        templar=action._templar,
        shared_loader_obj=loaders,
    )
    try:
        return dict(other.run(task_vars=task_vars))
    finally:
        other.cleanup()  # of what it has copied to the node


def upload(action: ActionBase, source: Path, name: str) -> str:
    """Copy a file into the task's temporary directory on the node, and return its path there.

    The directory belongs to the user who logs in. The action copy would run two more modules for each file.
    """
    shell = action._connection._shell
    # If a second temporary directory were created, Ansible would not clean up the first.
    target = str(shell.join_path(shell.tmpdir or action._make_tmp_path(), name))
    action._transfer_file(str(source), target)
    return target
