# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host of the run, as the planning functions see it."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator, Mapping, Sequence
from copy import deepcopy
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ansible.errors import AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins.action import ActionBase

from ...module_utils._core import saved_text
from .._ansible import actions, required
from .._ansible.variables import HostVars
from .._inventory import playbook_inputs, reading
from .._inventory.schema import BY_NAME, LEFT_ALONE
from . import observed

if TYPE_CHECKING:
    from ...module_utils._core.live_model import LiveSettings
    from ...module_utils._core.node_model import NodeFacts

ROLES = Path(__file__).parents[3] / "roles"
# Not templated here. Ansible templates other hosts' variables on access; templating all of them would be slow, and
# would fail if any is invalid. The others contain no templates; these results have an entry for every host.
AS_THEY_ARE = ("hostvars", "groups", "ansible_facts", observed.INVENTORY, observed.LIVE, observed.PLAN)
# Hosts that this play removes from the cluster. They stay in the inventory until the user deletes them.
LEAVING = "kubeops_leaving"
WINDOWS = "windows_workers"
# Defaults of collection-wide variables that the schema cannot have.
COMPUTED: Mapping[str, Callable[[Host], str | None]] = {
    "kubeops_bundle": lambda __: os.environ.get("KUBEOPS_BUNDLE"),
    "kubeops_node_ip": lambda host: str(host.get("ansible_host") or host.name),
    "kubeops_node_name": lambda host: host.name.lower(),
}


def _as_it_is(path: str) -> str:
    return str(Path(path).expanduser())


def _text(path: str) -> str:
    return saved_text.of_file(path, Path(path).expanduser().read_bytes())


@dataclass(frozen=True)
class Host:
    """The host's variables as its roles' tasks see them, each templated on access.

    find: the absolute path of a file or directory on the controller, searched in the lookup paths and in the working
    directory. read: the content of such a file, decrypted if it is encrypted with ansible-vault.
    """

    variables: Mapping[str, Any]
    find: Callable[[str], str] = field(default=_as_it_is, repr=False)
    read: Callable[[str], str] = field(default=_text, repr=False)
    # Facts that did not come from node_facts, by host.
    facts: Mapping[str, NodeFacts] = field(default_factory=dict, repr=False)

    def __getitem__(self, name: str) -> Any:
        """A variable. A collection-wide one that is unset or null has its default."""
        if name not in BY_NAME:
            return self.variables[name]
        value = self.get(name)
        if BY_NAME[name].required and value is None:
            raise AnsibleError(f"{name} is not set. Fix: set it in the inventory; see docs/variables.md.")
        return value if value is not None and (value or name not in COMPUTED) else self._default(name)

    def _default(self, name: str) -> Any:
        return (COMPUTED[name](self) if name in COMPUTED else None) or deepcopy(BY_NAME[name].default)

    def get(self, name: str, default: Any = None) -> Any:
        """The variable, or the default if it is not set.

        A task overrides a collection-wide variable with __NAME, because an extra variable outranks what it passes.
        """
        return self.variables.get(f"__{name}" if name in BY_NAME and f"__{name}" in self.variables else name, default)

    def passed(self, name: str) -> Any:
        """A role's variable, unless its caller passes __NAME, which the user's extra variable cannot override."""
        return self.variables.get(f"__{name}", self.variables[name])

    def setting(self, name: str) -> Any:
        """A collection-wide variable, or its default if it is empty or not set."""
        return self.get(name) or self._default(name)

    def yes(self, name: str) -> bool:
        """A Boolean variable, which may be a string."""
        return bool(boolean(self[name]))

    @property
    def name(self) -> str:
        """Its name in the inventory."""
        return str(self.variables["inventory_hostname"])

    @property
    def windows(self) -> bool:
        """Whether it runs Windows, by its group."""
        return self.get("inventory_hostname") in ((self.get("groups") or {}).get(WINDOWS) or ())

    @property
    def node(self) -> NodeFacts:
        """The host's facts from this run."""
        return self.facts.get(self.get("inventory_hostname")) or observed.node(self.get("ansible_facts"))

    @property
    def live(self) -> LiveSettings:
        """The live cluster's settings, as preflight has read them; empty if it has not."""
        return observed.live(self.variables)

    def node_of(self, name: str) -> NodeFacts:
        """Another host's facts from this run."""
        return self.facts.get(name) or observed.node(observed.raw(self.hostvars, name).get("ansible_facts"))

    @property
    def member(self) -> bool:
        """Whether the host has joined a cluster, even partially."""
        return bool(self.node.get("kubernetes", {}).get("state", "absent") != "absent")

    @property
    def hostvars(self) -> Mapping[str, Mapping[str, Any]]:
        """The variables of all hosts, without those of roles."""
        return HostVars(self.variables["hostvars"])

    def group(self, name: str) -> list[str]:
        """The hosts of a group, except those being removed; empty if the group does not exist.

        Windows nodes that Ansible cannot reach are in a separate group, LEFT_ALONE.
        """
        groups = self.variables["groups"]
        apart = {*named(self.get(LEAVING)), *((groups.get(LEFT_ALONE) or ()) if name == WINDOWS else ())}
        return [host for host in groups.get(name) or () if host not in apart]

    @property
    def joining(self) -> list[str] | None:
        """The hosts that join, if the playbook is limited to them; see playbooks/add_nodes.yml."""
        found = self.get("kubeops_joining")
        return None if found is None else list(found)

    @property
    def accepts_losses(self) -> bool:
        """Whether it may lose protective settings that someone else has made."""
        return self.get("inventory_hostname") in named(self.get("kubeops_accept_losses"))

    def in_inventory(self, name: str) -> bool:
        """Whether the variable is set in the inventory, and not only by a role default."""
        return name in self.hostvars[self.name]


class OnceForAllHosts(ActionBase):
    """An action that runs on the controller, once for all hosts of the play."""

    BYPASS_HOST_LOOP = True
    _requires_connection = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Refuse an ansible-core that is not safe. Every playbook starts with such an action, preflight."""
        required.require()
        return dict(super().run(tmp, task_vars))


class Templated(Mapping[str, Any]):
    """A task's variables, each templated on first access. This matters with a thousand hosts."""

    def __init__(self, action: ActionBase, variables: Mapping[str, Any]) -> None:
        self._template, self._variables = actions.template(action), variables
        self._known: dict[str, Any] = {}

    def __getitem__(self, name: str) -> Any:
        if name not in self._known:
            value = self._variables[name]
            self._known[name] = value if name in AS_THEY_ARE else self._template(value)
        return self._known[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self._variables)

    def __len__(self) -> int:
        return len(self._variables)


def of_task(action: ActionBase, variables: Mapping[str, Any]) -> Host:
    """The host that a task runs for."""
    return of_plugin(action, variables, lambda path: actions.find_file(action, path))


def of_plugin(action: ActionBase, variables: Mapping[str, Any], search: Callable[[str], Path | str]) -> Host:
    """The host of an action or a lookup. search: finds a file in Ansible's search paths, or raises AnsibleError."""

    def find(path: str) -> str:
        try:
            return str(search(path))
        except AnsibleError:
            typed = Path(path).expanduser().absolute()
            if typed.exists():
                return str(typed)
            raise

    def read(path: str) -> str:
        loader = actions.data_loader(action)
        plain = loader.get_real_file(find(path))
        try:
            return saved_text.of_file(path, Path(plain).read_bytes())
        finally:
            loader.cleanup_tmp_file(plain)

    host = Host(Templated(action, variables), find, read)
    _refuse_ignored_names(host)
    return host


def _refuse_ignored_names(host: Host) -> None:
    """For roles in a user's playbook. Preflight, if it has run, has judged only the inventory and extra variables."""
    if host.get("ansible_collection_name") != "kubeops.cluster":
        return
    prefix = f"{Path(host.get('role_path', '')).name}_"
    for name in (name for name in host.variables if name.startswith(prefix)):
        meant = playbook_inputs.collection_name(name)
        is_judged = meant and observed.INVENTORY in host.variables and host.in_inventory(name)
        if meant and not is_judged and host[name] != host.get(meant):
            raise AnsibleError(f"{name}: the collection has no such variable. Fix: rename it to {meant}.")


def without_sudo(action: ActionBase) -> None:
    """Windows has no sudo, so a become setting for all hosts applies only to Linux."""
    connection = actions.connection(action)
    if connection.become is not None and connection.become.name != "runas":
        connection.set_become_plugin(None)


def named(hosts: Any) -> list[str]:
    """Host names from a variable: a list, or a comma-separated string from -e."""
    try:
        return [str(name) for name in reading.read(hosts or [], "list")]
    except reading.NotRead:
        return [str(hosts)]


def unique(*lists: Sequence[str]) -> list[str]:
    """Merge the lists in order, without duplicates."""
    return list(dict.fromkeys(name for names in lists for name in names))
