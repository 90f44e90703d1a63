# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a module on the first control plane that responds, from within another host's task.

Joining with ``--limit`` to one new node works this way: no fact of another host
is needed, and no control plane is special.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.plugins.action import ActionBase

from ...module_utils._core import clock
from ...module_utils._core.errors import KubeopsError
from ...module_utils._kube.api import API_SERVER_MANIFEST
from .._ansible import actions, delegation, required
from . import observed, several_lines
from .host import LEAVING, named

GROUP = "control_plane"
# For an API server that was restarted, or whose etcd waits for a busy disk.
PATIENCE_SECONDS = 60.0
PAUSE_SECONDS = 3.0
NOT_READY, NOBODY = "control_plane_not_healthy", "no_healthy_control_plane"
# Results that name a control plane which has responded in this run.
ANSWERED = (observed.LIVE, observed.NODES)
# After these errors, another control plane may succeed.
TRY_NEXT = (NOT_READY, "not_a_control_plane", "admin_conf_missing")
# Only root can tell that the file is missing. No shell or sudo exits with this status by itself.
EMPTY_STATUS = 42
IS_EMPTY = f'if [ "$(id -u)" = 0 ] && [ ! -e {API_SERVER_MANIFEST} ]; then exit {EMPTY_STATUS}; fi'


class ControlPlanes:
    """The control planes of the inventory, as seen from one task."""

    def __init__(
        self, action: ActionBase, task_vars: Mapping[str, Any], *, without: str = "", may_be_empty: bool = False
    ) -> None:
        """Take the group's hosts that stay, without one of them if asked.

        First comes one that has responded in this run, then those of the play.
        may_be_empty: test for an API server's manifest first, which takes a tenth of the time of a module.
        """
        required.require()
        self._action = action
        self._vars = task_vars
        self._may_be_empty = may_be_empty
        leaving = named(actions.template(action)(task_vars[LEAVING])) if LEAVING in task_vars else []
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
            result = self.run_on(host, module, arguments, unless_empty=self._may_be_empty)
            rule = result.get("rule", "")
            try_another = result.get("no_answer") or rule in (*try_next, "unreachable")
            if not result.get("failed") or not try_another:
                return host, result, False
            soon = soon or rule == NOT_READY or bool(result.get("no_answer"))
            replies.append(f"{host}: {result['msg']}")
        seen = "; ".join(replies) or f"the group {GROUP} has no other host"
        return "", {"failed": True, "msg": self._nobody(seen), "seen": seen, "rule": NOBODY}, soon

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

    def run_on(
        self, host: str, module: str, arguments: Mapping[str, Any], *, unless_empty: bool = False
    ) -> dict[str, Any]:
        """Run a module on one host; what is exchanged is kept out of every log."""
        variables = self._module_vars(self._vars["hostvars"][host])
        try:
            with delegation.connected(self._action, self._vars, host) as other:
                if unless_empty and other.shell(IS_EMPTY)["rc"] == EMPTY_STATUS:
                    return {"failed": True, "rule": "not_a_control_plane", "msg": f"{API_SERVER_MANIFEST} is missing"}
                return other.module(module, arguments, variables)
        except AnsibleConnectionFailure as error:
            return {"failed": True, "rule": "unreachable", "msg": f"unreachable ({error.message})"}

    def shell(self, host: str, command: str) -> str:
        """Run a command on one host, and return its output. Raises KubeopsError if that fails."""
        try:
            with delegation.connected(self._action, self._vars, host) as other:
                done = other.shell(command)
        except AnsibleError as error:
            raise KubeopsError(f"{host} is unreachable", seen=error.message) from error
        if done["rc"]:
            raise KubeopsError(f"a command failed on {host}", seen=(done["stderr"] or done["stdout"]).strip())
        return str(done["stdout"])

    def reaches(self, host: str) -> bool:
        """Whether Ansible can connect to a Linux host."""
        try:
            with delegation.connected(self._action, self._vars, host) as other:
                other.shell("true")
        except AnsibleConnectionFailure:
            return False
        return True

    def fetch(self, host: str, source: str, target: str) -> None:
        """Copy a file that the login user can read from one host. Raises KubeopsError if that fails."""
        try:
            with delegation.connected(self._action, self._vars, host) as other:
                other.fetch(source, target)
        except AnsibleError as error:
            fix = "check the connection, and the free space on the controller"
            raise KubeopsError(f"a file could not be copied from {host}", error.message, fix) from error

    @property
    def check_mode(self) -> bool:
        """Whether the task runs in check mode."""
        return bool(actions.task(self._action).check_mode)

    def ssh_command(self, host: str, command: str) -> list[str]:
        """Arguments that run a command on a host with Ansible's ssh options; empty for other connection plugins."""
        with delegation.connected(self._action, self._vars, host) as other:
            return other.ssh_command(command)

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


class OnAnyControlPlane(ActionBase):
    """An action that is its module, run on the first control plane that responds."""

    MODULE: str

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the module's result and which control plane gave it."""
        super().run(tmp, task_vars)
        host, result = ControlPlanes(self, task_vars or {}).run(self.MODULE, self._task.args, patience=PATIENCE_SECONDS)
        if self._task.check_mode and result.get("rule") == NOBODY:
            result = self.before_creation() or result
        result.pop("invocation", None)
        return several_lines.shown({**result, "control_plane": host})

    def before_creation(self) -> dict[str, Any]:
        """The result in check mode if there is no cluster yet. Without one, the task fails."""
        return {}
