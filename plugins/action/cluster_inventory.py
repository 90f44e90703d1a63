# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of cluster_inventory: writes what a control plane told as an inventory."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Any

from ansible import context
from ansible.plugins.action import ActionBase

from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import failure
from ..module_utils._core.plan import named_diff
from ..plugin_utils._inventory import adoption, playbook_inputs
from ..plugin_utils._inventory.kubespray import names as kubespray
from ..plugin_utils._inventory.kubespray.translation import UNREADABLE
from ..plugin_utils._inventory.schema import BY_NAME, CONTROL_PLANE, GROUPS
from ..plugin_utils._operations.adopt import fixed_settings, from_kubespray, inventory_files, live_cluster
from ..plugin_utils._run import kubespray_variables, observed, several_lines
from ..plugin_utils._run.control_plane import ControlPlanes

MODULE = "kubeops.cluster.cluster_inventory"
OPTIONS = {
    "dest": {"type": "path", "required": True},
    "source": {"type": "str", "choices": ["cluster", "inventory"], "default": "cluster"},
}
# How Ansible reaches a host, as far as it is no secret.
CONNECTION = (
    "ansible_connection", "ansible_port", "ansible_user", "ansible_ssh_private_key_file", "ansible_ssh_common_args",
    "ansible_ssh_extra_args", "ansible_python_interpreter", "ansible_become", "ansible_become_method",
)  # fmt: skip
GIVEN = {
    "ansible_user": "remote_user", "ansible_ssh_private_key_file": "private_key_file",
    "ansible_ssh_common_args": "ssh_common_args", "ansible_ssh_extra_args": "ssh_extra_args",
}  # fmt: skip


class ActionModule(ActionBase):
    """Runs once for all hosts of the play; the first control plane among them that is healthy answers for all."""

    BYPASS_HOST_LOOP = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return where the inventory is and whether it is new."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        __, options = self.validate_argument_spec(OPTIONS)
        variables = task_vars or {}
        dest = Path(options["dest"]).expanduser()
        if options["source"] == "inventory":
            return self._write({**result, "control_plane": ""}, dest, lambda: translated(variables))
        hosts = variables["ansible_play_hosts"]
        everybody = {**variables, "groups": {**variables["groups"], CONTROL_PLANE: hosts}}
        host, answer = ControlPlanes(self, everybody).run(MODULE, {"dest": options["dest"]})
        if answer.get("failed"):
            return several_lines.shown({**result, **answer, **({} if host else _nobody(answer["seen"]))})
        hostvars = {name: variables["hostvars"][name] for name in hosts}
        theirs = kubespray_hosts(variables, kubespray.control_planes(variables["groups"]))
        return self._write({**result, "control_plane": host}, dest, lambda: self._files(answer, host, hostvars, theirs))

    def _write(self, result: dict[str, Any], dest: Path, texts: Callable[[], dict[str, str]]) -> dict[str, Any]:
        try:
            files = texts()
            changed = inventory_files.write(dest, files, check=self._task.check_mode)
        except KubeopsError as error:
            return several_lines.shown({**result, "failed": True, **failure(error)})
        diff = [named_diff(str(dest / name), "", text) for name, text in files.items()] if changed else []
        return {**result, "changed": changed, "dest": str(dest), "diff": diff}

    def _files(
        self, answer: Mapping[str, Any], host: str, hostvars: Mapping[str, Mapping[str, Any]], theirs: Mapping[str, Any]
    ) -> dict[str, str]:
        own = {CONTROL_PLANE: [node["name"] for node in answer["nodes"] if node["control_plane"]]}
        reached = adoption.reached(answer, host, {name: own_address(values) for name, values in hostvars.items()})
        found = adoption.adopted(answer, live_cluster.read(answer["live"], own, ()), reached)
        found = from_kubespray.beside_cluster(found, theirs)
        return inventory_files.texts(fixed_settings.accepted(found), self._connection_variables(hostvars[host]))

    def _connection_variables(self, variables: Mapping[str, Any]) -> dict[str, Any]:
        """Variables of the host that answered, and what the command line said instead."""
        options = {name: context.CLIARGS.get(option) for name, option in GIVEN.items()}
        become = {"ansible_become": True} if self._task.become else {}
        found = {**become, **options, **{name: variables[name] for name in CONNECTION if name in variables}}
        return {name: found[name] for name in CONNECTION if found.get(name)}


def kubespray_hosts(variables: Mapping[str, Any], hosts: Iterable[str]) -> dict[str, dict[str, Any]]:
    """The Kubespray variables of these hosts."""
    return {host: kubespray_variables.of_host(variables["hostvars"], host) for host in hosts}


def translated(variables: Mapping[str, Any]) -> dict[str, str]:
    """The files for a Kubespray inventory, without contacting any host."""
    groups = variables["groups"]
    hosts = dict.fromkeys(host for name in GROUPS for host in groups.get(name, ()))
    ours = {host: own_variables(variables["hostvars"], host) for host in hosts}
    return inventory_files.texts(from_kubespray.adopted(groups, kubespray_hosts(variables, hosts), ours), {})


def own_variables(hostvars: Mapping[str, Any], host: str) -> dict[str, Any]:
    """A host's connection variables and those of this collection; None for those that are not safe to copy."""
    safe = ("ansible_host", *CONNECTION, "etcd_data_dir", *(name for name in BY_NAME if not BY_NAME[name].secret))
    raw = observed.raw(hostvars, host)
    others = [name for name in raw if name in playbook_inputs.known() or re.fullmatch(r"ansible_\w*pass(word)?", name)]
    found = {name: kubespray_variables.value(hostvars, host, name, raw[name]) for name in safe if name in raw}
    copied = {name: one for name, one in found.items() if one is not UNREADABLE and not adoption.holds_secret(one)}
    return {**dict.fromkeys([*found, *others]), **copied}


def own_address(variables: Mapping[str, Any]) -> str:
    """Return where Ansible reaches a host: its own name where nothing else is said."""
    return str(variables.get("ansible_host") or variables["inventory_hostname"])


def _nobody(seen: str) -> dict[str, str]:
    fix = "give the address of a healthy control plane node: -i '192.0.2.11,'"
    return {
        "msg": f"No control plane node of a running cluster responded. Seen: {seen.rstrip('.')}. Fix: {fix}.",
        "fix": fix,
    }
