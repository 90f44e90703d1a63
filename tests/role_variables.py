# SPDX-License-Identifier: GPL-3.0-or-later
"""Variables of a role as its tasks see them."""

from __future__ import annotations

from collections.abc import Iterator
from copy import deepcopy
from functools import cache
from typing import Any

import yaml
from ansible.plugins.filter import core, mathstuff
from ansible.plugins.test import core as test_core
from ansible_collections.kubeops.cluster.plugins.filter.proxy_environment import proxy_environment
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.output_path import output_path
from jinja2 import Template
from jinja2.filters import do_default
from jinja2.nativetypes import NativeEnvironment

from tools import paths
from tools.roles import Role


@cache
def _of_role(name: str) -> dict[str, Any]:
    role = Role(name, paths.ROOT / "roles" / name)
    internal = role.directory / "vars/main.yml"
    written = (yaml.safe_load(internal.read_text()) if internal.exists() else None) or {}
    return {**role.defaults, **written}


@cache
def _environment() -> NativeEnvironment:
    environment = NativeEnvironment()
    for module in (core, mathstuff):
        environment.filters.update(module.FilterModule().filters())
    # Ansible's own knows undefined variables of its own kind.
    environment.filters["default"] = do_default
    environment.tests.update(test_core.TestModule().tests())
    environment.filters["kubeops.cluster.proxy_environment"] = proxy_environment
    return environment


@cache
def _template(text: str) -> Template:
    # Ansible takes a backslash in a string for itself.
    return _environment().from_string(text.replace("\\", "\\\\"))


class Variables(dict[str, Any]):
    """Defaults and internal variables of the role, rendered when they are read, as Ansible does."""

    def __init__(self, name: str, **given: Any) -> None:
        super().__init__({**deepcopy(_of_role(name)), **given})

    def __getitem__(self, name: str) -> Any:
        return self.rendered(super().__getitem__(name))

    def get(self, name: str, default: Any = None) -> Any:
        """As a mapping of Ansible does."""
        return self[name] if name in self.keys() else default

    def _lookup(self, plugin: str, name: str, default: str = "") -> str:
        assert plugin == "kubeops.cluster.output_path"
        return output_path(self, name) or default

    def rendered(self, value: Any) -> Any:
        if isinstance(value, dict):
            return {key: self.rendered(inner) for key, inner in value.items()}
        if isinstance(value, list):
            return [self.rendered(inner) for inner in value]
        if not isinstance(value, str) or "{{" not in value:
            return value
        names = [name for name in self if name in value and super(Variables, self).__getitem__(name) is not value]
        made = _template(value).render({name: self[name] for name in names}, lookup=self._lookup)
        return list(made) if isinstance(made, Iterator) else made


def host(role: str, name: str = "cp1", **given: Any) -> Host:
    """A host as operations get it: one of two control planes and a worker, without facts."""
    groups = {"control_plane": ["cp1", "cp2"], "workers": ["w1"]}
    hostvars = {other: {"ansible_host": other, **given} for hosts in groups.values() for other in hosts}
    known = {"inventory_hostname": name, "ansible_host": name, "groups": groups, "hostvars": hostvars}
    return Host(
        Variables(role, **{"kubeops_version": "1.36.3", "ansible_play_hosts": list(hostvars), **known, **given})
    )
