# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of cluster_inventory: writes what a control plane told as an inventory."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from ansible import context
from ansible.plugins.action import ActionBase

from ..module_utils._core.errors import KubeopsError, Refusal
from ..module_utils._core.module_call import failure
from ..module_utils._core.plan import named_diff
from ..plugin_utils._inventory import adoption
from ..plugin_utils._inventory.kubespray import names as kubespray
from ..plugin_utils._inventory.kubespray import table
from ..plugin_utils._inventory.schema import BY_NAME, CONTROL_PLANE
from ..plugin_utils._operations.adopt import (
    cilium_release,
    fixed_settings,
    from_kubespray,
    inventory_files,
    live_cluster,
    logins,
    node_flags,
    node_kubelets,
    node_runtimes,
    without_vault,
)
from ..plugin_utils._rules.commands import Commands
from ..plugin_utils._run import commands as run_commands
from ..plugin_utils._run import inventory_sources, kubespray_variables, observed, several_lines, templating
from ..plugin_utils._run.control_plane import ControlPlanes
from ..plugin_utils._run.host import of_task
from ..plugin_utils._run.vault import Vault

MODULE = "kubeops.cluster.cluster_inventory"
CREATE = "create_cluster"
OPTIONS = {
    "dest": {"type": "path", "required": True},
    "source": {"type": "str", "choices": ["cluster", "inventory"], "default": "cluster"},
}
# How Ansible reaches a host, as far as it is no secret.
CONNECTION = (
    "ansible_connection", "ansible_port", "ansible_user", "ansible_ssh_private_key_file", "ansible_ssh_common_args",
    "ansible_ssh_extra_args", "ansible_python_interpreter", "ansible_become", "ansible_become_method",
    "ansible_become_exe",
)  # fmt: skip
# Other names of those variables. The connection plugin ssh prefers them.
ALIASES = {
    "ansible_ssh_host": "ansible_host", "ansible_ssh_port": "ansible_port", "ansible_ssh_user": "ansible_user",
}  # fmt: skip
COPIED = (
    "ansible_host", "ansible_private_key_file", *CONNECTION, *ALIASES, "etcd_data_dir",
    *(name for name, variable in BY_NAME.items() if not variable.secret),
)  # fmt: skip
# Set by Ansible, by AWX, or by this run.
NOT_THE_USERS = re.compile(
    r"(inventory|awx|tower|adopt_cluster)_\w+|_\w*|groups|group_names|omit|playbook_dir|ansible_(check_mode|config_file"
    r"|control_path_dir|diff_mode|facts|forks|inventory_sources|limit|local|playbook_python|run_tags|skip_tags|ssh_args"
    r"|verbosity|version)"
)
INCOMPLETE = re.compile(r"^# (Not translated|Not written|Left out|Copy these)", re.MULTILINE)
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
        vault = Vault(of_task(self, variables))
        reader = kubespray_variables.Reader(self._templar, variables, vault)
        if options["source"] == "inventory":
            return self._write(
                {**result, "control_plane": "", "next": CREATE}, dest, lambda: translated(variables, reader)
            )
        # Another host, such as one for the virtual address, may lead to a control plane node, too.
        listed = kubespray.control_planes(variables["groups"])
        hosts = sorted(variables["ansible_play_hosts"], key=lambda name: name not in listed)
        everybody = {**variables, "groups": {**variables["groups"], CONTROL_PLANE: hosts}}
        nodes = ControlPlanes(self, everybody)
        host, answer = nodes.run(MODULE, {"dest": options["dest"]})
        if answer.get("failed"):
            why = {} if host else _nobody(answer["seen"], self._for_repair(nodes, dest, variables, vault))
            return several_lines.shown({**result, **answer, **why})
        theirs = {name: reader.of_host(name) for name in listed}
        cilium = cilium_release.observe(nodes) if answer["network"] == "cilium" else None
        known = {"control_plane": host, "next": "take_over_cluster" if answer.get("kubespray") else CREATE}
        return self._write(
            {**result, **known}, dest, lambda: self._files(answer, host, variables, theirs, vault, cilium)
        )

    def _for_repair(self, nodes: ControlPlanes, dest: Path, variables: Mapping[str, Any], vault: Vault) -> str:
        """Write an inventory of the control plane nodes whose API server is down; returns what to do with it."""
        hosts = {}
        for host in variables["ansible_play_hosts"]:
            own = variables["hostvars"][host]
            if node := nodes.run_on(host, MODULE, {"dest": str(dest)}).get("node"):
                login = {"ansible_host": own_address(own), **self._connection_variables(own)}
                hosts[node] = {
                    name: value for name, value in login.items() if not any(map(vault.__contains__, _names(name)))
                }
        if not hosts:
            return ""
        directory = dest.absolute().with_name(f"{dest.absolute().name}-repair")
        with suppress(Refusal):  # the user has added hosts since an earlier run, as the fix asks
            inventory_files.write(directory, inventory_files.for_repair(hosts), check=self._task.check_mode)
        commands = Commands(("-i", str(directory), *run_commands.options({**context.CLIARGS, "inventory": ()})))
        return (
            f"repair the cluster, then run adopt_cluster again. The inventory {directory} "
            f"{'would have' if self._task.check_mode else 'has'} {', '.join(hosts)}; add any other control plane "
            f"nodes. To find the cause, such as expired certificates, run: {commands.playbook('diagnose_cluster')}"
        )

    def _write(self, result: dict[str, Any], dest: Path, texts: Callable[[], dict[str, str]]) -> dict[str, Any]:
        try:
            files = texts()
            changed = inventory_files.write(dest, files, check=self._task.check_mode)
        except KubeopsError as error:
            return several_lines.shown({**result, "failed": True, **failure(error)})
        diff = [named_diff(str(dest / name), "", text) for name, text in files.items()] if changed else []
        warnings = [f"Not everything was carried over. Read the comments in {dest / inventory_files.VARIABLES}."]
        incomplete = changed and INCOMPLETE.search(files[inventory_files.VARIABLES])
        return {
            **result,
            "changed": changed,
            "dest": str(dest),
            "diff": diff,
            "warnings": warnings if incomplete else [],
        }

    def _files(
        self,
        answer: Mapping[str, Any],
        host: str,
        variables: Mapping[str, Any],
        theirs: Mapping[str, Any],
        vault: Vault,
        cilium: cilium_release.Found | None,
    ) -> dict[str, str]:
        live_cluster.refuse_migration(answer["live"])
        hostvars = {name: variables["hostvars"][name] for name in variables["ansible_play_hosts"]}
        own = {CONTROL_PLANE: [node["name"] for node in answer["nodes"] if node["control_plane"]]}
        reached = adoption.reached(answer, host, {name: own_address(values) for name, values in hostvars.items()})
        live = live_cluster.read(answer["live"], own, ())
        found = node_kubelets.added(adoption.adopted(answer, live, reached), answer, live.kubelet)
        found = node_runtimes.added(found, answer)
        found = cilium_release.added(found, cilium) if cilium else found
        found = fixed_settings.accepted(node_flags.reviewed(from_kubespray.beside_cluster(found, theirs)))
        secrets = {
            text
            for name in hostvars
            for text in vault.texts(name, _settings(observed.raw(variables["hostvars"], name)))
        }
        by_address = {own_address(values): values for values in hostvars.values()}
        # Behind port forwarding, hosts share an address.
        by_node = {**{name.lower(): values for name, values in hostvars.items()}, answer["node"]: hostvars[host]}
        given = {node: self._connection_variables(by_node.get(node) or by_address[at]) for node, at in reached.items()}
        skipped = {name for login in given.values() for name in login if any(alias in vault for alias in _names(name))}
        found, shared = logins.added(found, given, skipped)
        return inventory_files.texts(without_vault.cleaned(found, secrets, skipped), shared)

    def _connection_variables(self, variables: Mapping[str, Any]) -> dict[str, Any]:
        """Variables of a host, and what the command line said instead."""
        options = {name: context.CLIARGS.get(option) for name, option in GIVEN.items()}
        become = {"ansible_become": True} if self._task.become else {}
        given = {name: variables[alias] for name in CONNECTION for alias in _names(name) if alias in variables}
        found = {**become, **options, **given}
        return {name: found[name] for name in CONNECTION if found.get(name)}


def _names(name: str) -> list[str]:
    """The names of a connection variable, the preferred one last."""
    return [name, *(alias for alias, meant in ALIASES.items() if meant == name)]


def _settings(raw: Mapping[str, Any]) -> list[str]:
    """The variables whose values may be found in the cluster. Other templates could have side effects."""
    templated = {*_names("ansible_host"), *BY_NAME, *table.SOURCES}
    others = (name for name in raw if kubespray_variables.is_theirs(name) or name.startswith("vault_"))
    return [*templated.intersection(raw), *(name for name in others if not templating.templates_in(raw[name]))]


def translated(variables: Mapping[str, Any], reader: kubespray_variables.Reader) -> dict[str, str]:
    """The files for a Kubespray inventory, without contacting any host."""
    groups = variables["groups"]
    theirs = {host: reader.of_host(host) for host in groups["all"]}
    ours = {host: own_variables(reader, host, observed.raw(variables["hostvars"], host)) for host in groups["all"]}
    # The first play sets this variable for every host, so only the files show whether the user did.
    if any(b"ansible_ssh_args" in path.read_bytes() for path in inventory_sources.files(variables)):
        ours = {host: {**own, "ansible_ssh_args": None} for host, own in ours.items()}
    return inventory_files.texts(from_kubespray.adopted(groups, theirs, ours), {})


def own_variables(reader: kubespray_variables.Reader, host: str, raw: Mapping[str, Any]) -> dict[str, Any]:
    """A host's variables that are not Kubespray's; None for those that are unknown, or not safe to copy."""
    facts = {form for name in raw.get("ansible_facts") or () for form in (name, f"ansible_{name}")} - {*COPIED}
    given = [name for name in raw if not (kubespray_variables.is_theirs(name) or NOT_THE_USERS.fullmatch(name))]
    found = {name: reader.value(host, name, raw[name]) for name in COPIED if name in raw}
    for alias in [name for name in ALIASES if name in found]:
        found[ALIASES[alias]] = found.pop(alias)
    copied = {name: None if adoption.holds_secret(value) else value for name, value in found.items()}
    return {**dict.fromkeys(name for name in given if name not in (*facts, *ALIASES)), **copied}


def own_address(variables: Mapping[str, Any]) -> str:
    """Return where Ansible reaches a host: its own name where nothing else is said."""
    return str(variables.get("ansible_ssh_host") or variables.get("ansible_host") or variables["inventory_hostname"])


def _nobody(seen: str, repair: str = "") -> dict[str, str]:
    fix = "give the address of a healthy control plane node: -i '192.0.2.11,'"
    fix = f"{fix}. If there is none, {repair}" if repair else f"{fix}."
    return {
        "msg": f"No control plane node of a running cluster responded. Seen: {seen.rstrip('.')}. Fix: {fix}",
        "fix": fix,
    }
