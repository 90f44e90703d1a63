# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a module on the first control plane that responds, from within another host's task.

Joining with ``--limit`` to one new node works this way: no fact of another host
is needed, and no control plane is special.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any

from ansible import constants as C  # noqa: N812 - the name everybody uses
from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins.action import ActionBase
from ansible.plugins.loader import become_loader, connection_loader

from ...module_utils._core import clock
from ...module_utils._core.errors import KubeopsError
from . import several_lines
from .host import LEAVING, named

GROUP = "control_plane"
# For an API server that was restarted, or whose etcd waits for a busy disk.
PATIENCE_SECONDS = 60.0
PAUSE_SECONDS = 3.0
NOT_READY = "control_plane_not_healthy"
# Results that name a control plane which has responded in this run.
ANSWERED = ("__preflight_live", "__registered_nodes")
# After these errors, another control plane may succeed.
TRY_NEXT = (NOT_READY, "not_a_control_plane", "admin_conf_missing")


class ControlPlanes:
    """The control planes of the inventory, as seen from one task."""

    def __init__(self, action: ActionBase, task_vars: Mapping[str, Any], *, without: str = "") -> None:
        """Take the group's hosts that stay, without one of them if asked.

        First comes one that has responded in this run, then those of the play.
        """
        self._action = action
        self._vars = task_vars
        leaving = named(action._templar.template(task_vars[LEAVING])) if LEAVING in task_vars else []
        hosts = [name for name in task_vars["groups"].get(GROUP, []) if name not in (without, *leaving)]
        reached = task_vars.get("ansible_play_hosts") or ()
        answered = [(task_vars.get(name) or {}).get("control_plane") for name in ANSWERED]
        self._hosts = sorted(hosts, key=lambda name: (name not in answered, name not in reached))

    def run(
        self,
        module: str,
        arguments: Mapping[str, Any],
        try_next: Sequence[str] = TRY_NEXT,
        patience: float = 0.0,
    ) -> tuple[str, dict[str, Any]]:
        """Run a module on the first control plane that is healthy, or refuses by no rule of try_next.

        An API server that was restarted a moment ago may be too slow to answer: then the next one is asked. If none
        is ready, all are asked again for as many seconds as patience has.

        Returns its inventory name, empty when none answered, and the result; without
        an answer the result has ``failed``, and ``msg`` and ``seen`` say what every host replied.
        """
        host, result, __ = clock.watch(
            lambda: self._ask(module, arguments, try_next), lambda found: not found[2], patience, PAUSE_SECONDS
        )
        return host, result

    def _ask(
        self, module: str, arguments: Mapping[str, Any], try_next: Sequence[str]
    ) -> tuple[str, dict[str, Any], bool]:
        """Try each in turn; the last value says that none could respond, which may be temporary."""
        replies: list[str] = []
        soon = False
        for host in self._hosts:
            result = self.run_on(host, module, arguments)
            rule = result.get("rule", "")
            try_another = result.get("no_answer") or rule in (*try_next, "unreachable")
            if not result.get("failed") or not try_another:
                return host, result, False
            soon = soon or rule == NOT_READY or bool(result.get("no_answer"))
            replies.append(f"{host}: {result['msg']}")
        seen = "; ".join(replies) or f"the group {GROUP} has no other host"
        return "", {"failed": True, "msg": self._nobody(seen), "seen": seen, "rule": "no_healthy_control_plane"}, soon

    def _nobody(self, seen: str) -> str:
        """Without --limit, the control planes are part of the run, and mostly failed earlier in it."""
        if self._vars.get("ansible_limit"):
            fix = "bring one control plane back, or run the playbook without --limit to create the first one"
        else:
            fix = (
                "if a control plane failed earlier in this run, correct that first error and run the playbook again; "
                "otherwise bring one control plane back"
            )
        return f"No control plane could be queried. Seen: {seen.rstrip('.')}. Fix: {fix}."

    def run_on(self, host: str, module: str, arguments: Mapping[str, Any]) -> dict[str, Any]:
        """Run a module on one host; what is exchanged is kept out of every log."""
        variables = self._vars["hostvars"][host]
        try:
            with self._connected(host, variables):
                answer: dict[str, Any] = self._action._execute_module(
                    module_name=module, module_args=dict(arguments), task_vars=self._module_vars(variables)
                )
                return answer
        except AnsibleConnectionFailure as error:
            return {"failed": True, "rule": "unreachable", "msg": f"unreachable ({error.message})"}

    def shell(self, host: str, command: str) -> str:
        """Run a command on one host, and return its output. Raises KubeopsError if that fails."""
        try:
            with self._connected(host, self._vars["hostvars"][host]):
                done = self._action._low_level_execute_command(command)
        except AnsibleError as error:
            raise KubeopsError(f"{host} is unreachable", seen=error.message) from error
        if done["rc"]:
            raise KubeopsError(f"a command failed on {host}", seen=(done["stderr"] or done["stdout"]).strip())
        return str(done["stdout"])

    @property
    def check_mode(self) -> bool:
        """Whether the task runs in check mode."""
        return bool(self._action._task.check_mode)

    def ssh_command(self, host: str, command: str) -> list[str]:
        """Arguments that run a command on a host with Ansible's ssh options; empty for other connection plugins."""
        with self._connected(host, self._vars["hostvars"][host]):
            ssh = self._action._connection
            if ssh.transport != "ssh" or not hasattr(ssh, "_build_command"):
                return []
            ssh.host = ssh.get_option("host") or self._action._play_context.remote_addr
            program = ssh.get_option("ssh_executable")
            words = [os.fsdecode(word) for word in ssh._build_command(program, "ssh", "-T", ssh.host, command)]
        # Without sshpass: a login with a password uses the master connection that earlier tasks have opened.
        return [program, "-o", "BatchMode=yes", *words[words.index(program) + 1 :]]

    @contextmanager
    def _connected(self, host: str, variables: Mapping[str, Any]) -> Iterator[None]:
        action = self._action
        kept = (
            action._connection,
            action._play_context,
            action._discovered_interpreter,
            action._discovered_interpreter_key,
        )
        action._play_context = action._play_context.copy()
        action._play_context.no_log = True
        action._play_context.remote_addr = variables.get("ansible_host", host)
        # The task may be one of a Windows host.
        action._play_context.shell = variables.get("ansible_shell_type")
        action._connection = self._connection(host, variables)
        try:
            yield
        finally:
            action.cleanup(force=True)
            action._connection.close()
            (
                action._connection,
                action._play_context,
                action._discovered_interpreter,
                action._discovered_interpreter_key,
            ) = kept

    def _connection(self, host: str, variables: Mapping[str, Any]) -> Any:
        action = self._action
        name = variables.get("ansible_connection") or self._of_all("connection") or C.DEFAULT_TRANSPORT
        connection = connection_loader.get(name, action._play_context, None)
        if connection is None:
            raise AnsibleError(f"the connection plugin {name!r} of host {host} was not found")
        become = self._become(variables)
        connection.set_become_plugin(become)
        for kind, plugin in (("connection", connection), ("shell", connection._shell), ("become", become)):
            if plugin is not None:
                self._configure(kind, plugin, variables)
        return connection

    def _become(self, variables: Mapping[str, Any]) -> Any:
        task = self._action._task
        wanted = variables.get("ansible_become")
        if not (task.become if wanted is None else boolean(wanted)):
            return None
        return become_loader.get(
            variables.get("ansible_become_method") or task.become_method or C.DEFAULT_BECOME_METHOD
        )

    def _of_all(self, name: str) -> Any:
        """What the run says of connections; None where the host of the task, maybe a Windows server, has its own."""
        own = self._vars.get("hostvars", {}).get(self._vars.get("inventory_hostname"), {})
        by_variable = any(variable in own for variable in C.MAGIC_VARIABLE_MAPPING.get(name, ()))
        return None if by_variable else getattr(self._action._play_context, name)

    def _configure(self, kind: str, plugin: Any, variables: Mapping[str, Any]) -> None:
        """Give a plugin its options from the other host's variables, as the task executor would."""
        names = C.config.get_plugin_vars(kind, plugin._load_name)
        options = {name: variables[name] for name in names if name in variables}
        context = self._action._play_context
        # The task's timeout and retries do not apply to the connection.
        keys = {**self._action._task.dump_attrs(), "timeout": context.timeout}
        keys.pop("retries", None)
        # No variable has the passwords that were typed, came from a file, or from AWX.
        given = {name: self._of_all(name) for name in ("password", "become_pass")}
        keys.update({name: value for name, value in given.items() if value})
        plugin.set_options(task_keys=keys, var_options=options)

    def _module_vars(self, variables: Mapping[str, Any]) -> dict[str, Any]:
        """The task's variables with the other host's Python."""
        ours = {
            name: value
            for name, value in self._vars.items()
            if not (name.startswith("ansible_") and name.endswith("_interpreter"))
        }
        theirs = {
            name: variables[name] for name in variables if name.startswith("ansible_") and name.endswith("_interpreter")
        }
        return {**ours, **theirs, "ansible_facts": variables.get("ansible_facts", {})}


def run_anywhere(action: ActionBase, module: str, task_vars: Mapping[str, Any]) -> dict[str, Any]:
    """Run the task's module on the first healthy control plane; the result names it."""
    host, result = ControlPlanes(action, task_vars).run(module, action._task.args, patience=PATIENCE_SECONDS)
    result.pop("invocation", None)
    return {**result, "control_plane": host}


class OnAnyControlPlane(ActionBase):
    """An action that is its module, run on the first control plane that responds."""

    MODULE: str

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the module's result and which control plane gave it."""
        super().run(tmp, task_vars)
        return several_lines.shown(run_anywhere(self, self.MODULE, task_vars or {}))
