# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a take-over has read from the nodes, and the settings on which they agree (pure)."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._core.mappings import Leaves, leaves
from ..._inventory.schema import BY_NAME
from . import carried_network

Values = Mapping[str, Any]

OVERRIDES, MIRRORS = "container_runtime_config_overrides", "kubeops_registry_mirrors"
SYSCTLS, DRIVER = "node_prep_sysctls_extra", "kubeops_cgroup_driver"
# The defaults of the role variables that are read or set here.
ROLE_DEFAULTS: Values = {OVERRIDES: {}, SYSCTLS: {}, "container_runtime_sandbox_image": ""}


@dataclass(frozen=True)
class Seen:
    """found: each host's result of the module take_over. cluster: its entry of that name.

    given: the inventory's variables, as a control plane node has them. own_overrides: the value of OVERRIDES on the
    hosts that have another one. own_names: the names and addresses of the control plane nodes. public: one of them
    also has another address, which is public. proxied: some nodes have nginx-proxy.
    """

    found: Mapping[str, Values]
    cluster: Values
    given: Values
    own_overrides: Mapping[str, Values] = field(default_factory=dict)
    own_names: Sequence[str] = ()
    calico: carried_network.Manifest = field(default_factory=carried_network.Manifest)
    public: bool = False
    proxied: bool = False

    def value(self, name: str) -> Any:
        """A variable, or its default."""
        return self.given.get(name, ROLE_DEFAULTS[name] if name in ROLE_DEFAULTS else BY_NAME[name].default)

    def part(self, name: str) -> dict[str, Values]:
        """The part by host, where it has not been taken over."""
        return {host: found[name] for host, found in self.found.items() if found.get(name)}


def agreed(by_host: Mapping[str, Leaves], decided: Values, variable: str, other_fix: str = "") -> Leaves:
    """The settings that all hosts have, without those that the variable decides. Raises Refusal if the hosts differ."""
    settled, first = leaves(decided), next(iter(by_host.values()))
    open_paths = dict.fromkeys(path for values in by_host.values() for path in values if path not in settled)
    differing = {
        path: [host for host, values in by_host.items() if values.get(path) != first.get(path)] for path in open_paths
    }
    lines = [f"{'.'.join(path)} ({some(hosts)})" for path, hosts in differing.items() if hosts]
    if lines:
        raise Refusal(
            f"the nodes have different settings, and {variable} can keep only one value",
            f"these differ from {next(iter(by_host))}: {'; '.join(lines)}",
            f"set the values for all nodes in {variable}{other_fix}",
            rule="take_over.differences",
        )
    return {path: first[path] for path in open_paths}
