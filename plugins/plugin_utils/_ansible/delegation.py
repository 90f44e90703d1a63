# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Connects to another host from within a task.

The keyword delegate_to names one host before the task starts, so it cannot try the next if one is down, and the lock's
heartbeat runs outside of any task. Ansible has no interface for that: TaskExecutor sets up connections in private
methods. This file does the same for a second action, and leaves the task's own action as it is.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any

from ansible import constants as C  # noqa: N812 - the name everybody uses
from ansible.errors import AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins import loader as loaders
from ansible.plugins.action import ActionBase


class Delegate(ActionBase):  # type: ignore[misc]  # ansible-core has no types
    """An action whose connection leads to the other host."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """ActionBase requires this method, but no task calls it."""
        raise NotImplementedError

    def module(self, name: str, options: Mapping[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        """Run a module, and return its result."""
        result = dict(self._execute_module(module_name=name, module_args=dict(options), task_vars=task_vars))
        # As part of the task's result, this host's Python would replace that of the task's host.
        facts = result.pop("ansible_facts", None) or {}
        facts = {fact: value for fact, value in facts.items() if not fact.startswith("discovered_interpreter_")}
        return {**result, "ansible_facts": facts} if facts else result

    def shell(self, command: str) -> dict[str, Any]:
        """Run a command with the host's become settings, and return rc, stdout and stderr."""
        return dict(self._low_level_execute_command(command))

    def fetch(self, source: str, target: str) -> None:
        """Copy a file that the login user can read to the controller."""
        self._connection.fetch_file(source, target)

    def ssh_command(self, command: str) -> list[str]:
        """Arguments that run a command with Ansible's ssh options; empty for other connection plugins.

        The plugin's public exec_command returns only when the command has ended, so it cannot carry a TCP connection.
        """
        ssh = self._connection
        if ssh.transport != "ssh" or not hasattr(ssh, "_build_command"):
            return []
        ssh.host = ssh.get_option("host") or self._play_context.remote_addr
        program = ssh.get_option("ssh_executable")
        words = [os.fsdecode(word) for word in ssh._build_command(program, "ssh", "-T", ssh.host, command)]
        # Without sshpass: a login with a password uses the master connection that earlier tasks have opened.
        return [program, "-o", "BatchMode=yes", *words[words.index(program) + 1 :]]


@contextmanager
def connected(action: ActionBase, task_vars: Mapping[str, Any], host: str) -> Iterator[Delegate]:
    """Yield a Delegate for the host. The connection plugin logs nothing of what the host replies."""
    variables = task_vars["hostvars"][host]
    context = action._play_context.copy()
    context.no_log = True
    context.remote_addr = variables.get("ansible_host", host)
    # The task may be one of a Windows host.
    context.shell = variables.get("ansible_shell_type")
    own = task_vars["hostvars"].get(task_vars.get("inventory_hostname"), {})
    connection = open_connection(action._task, context, own, host, variables)
    delegate = Delegate(action._task, connection, context, action._loader, action._templar, loaders)
    try:
        yield delegate
    finally:
        delegate.cleanup(force=True)
        connection.close()


def open_connection(task: Any, context: Any, own: Mapping[str, Any], host: str, variables: Mapping[str, Any]) -> Any:
    """The host's connection plugin, with its shell and become plugins. own: the variables of the task's host."""
    name = variables.get("ansible_connection") or _of_run(context, own, "connection") or C.DEFAULT_TRANSPORT
    connection = loaders.connection_loader.get(name, context, None)
    if connection is None:
        raise AnsibleError(f"the connection plugin {name!r} of host {host} was not found")
    become = _become(task, variables)
    connection.set_become_plugin(become)
    keys = _keywords(task, context, own)
    for kind, plugin in (("connection", connection), ("shell", connection._shell), ("become", become)):
        if plugin is not None:
            # A plugin's options are registered under the name that loaded it, which may differ from ansible_name.
            names = C.config.get_plugin_vars(kind, plugin._load_name)
            plugin.set_options(
                task_keys=keys,
                var_options={variable: variables[variable] for variable in names if variable in variables},
            )
    return connection


def _become(task: Any, variables: Mapping[str, Any]) -> Any:
    wanted = variables.get("ansible_become")
    if not (task.become if wanted is None else boolean(wanted)):
        return None
    method = variables.get("ansible_become_method") or task.become_method or C.DEFAULT_BECOME_METHOD
    return loaders.become_loader.get(method)


def _keywords(task: Any, context: Any, own: Mapping[str, Any]) -> dict[str, Any]:
    # The task's timeout and retries do not apply to the connection.
    keys = {**task.dump_attrs(), "timeout": context.timeout}
    keys.pop("retries", None)
    # No variable has the passwords that were typed, came from a file, or from AWX.
    given = {name: _of_run(context, own, name) for name in ("password", "become_pass")}
    return {**keys, **{name: value for name, value in given.items() if value}}


def _of_run(context: Any, own: Mapping[str, Any], name: str) -> Any:
    """A connection setting of the whole run; None if the task's host, maybe a Windows server, has its own."""
    by_variable = any(variable in own for variable in C.MAGIC_VARIABLE_MAPPING.get(name, ()))
    return None if by_variable else getattr(context, name)
