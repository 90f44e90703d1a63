# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Applies the rules for Linux nodes that also hold on Windows, by converting the facts (pure)."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import fields, replace
from ipaddress import ip_interface
from typing import TYPE_CHECKING

from ....module_utils._core.finding import Finding
from ..._windows import state
from . import rules_between, rules_node
from .model import Facts, Observed, Thresholds

if TYPE_CHECKING:
    from ....module_utils._core.node_model import Address, NodeFacts

# Rules about one node. Ports, disk space, the clock and preinstalled binaries need other fixes on Windows, and have
# rules in rules_windows.py. The rest concern the Linux kernel, packages or control planes.
NODE_RULES = (
    rules_node.cpus_and_memory,
    rules_node.own_address,
    rules_node.node_networks,
    rules_node.other_cluster,
    rules_node.running_version,
)
# Rules that compare nodes with each other.
CLUSTER_RULES = (rules_between.identities, rules_between.one_cluster, rules_between.lost_control_plane)


class WithWindows(Observed):
    """Windows workers count as nodes."""

    def nodes(self) -> Iterator[tuple[str, NodeFacts]]:
        """Observed nodes of both operating systems."""
        return ((host, self.facts[host]) for host in self.inventory.nodes if host in self.facts)


def linux_rules(observed: Observed, limits: Thresholds) -> Iterator[Finding]:
    """Findings that concern a managed Windows node."""
    managed = {host: facts for host, facts in observed.windows() if not state.unmanaged(facts)}
    if not managed:
        return
    windows = {host: {**_converted(facts), "kubernetes": observed.kubernetes(host)} for host, facts in managed.items()}
    linux = {host: facts for host, facts in observed.facts.items() if "windows" not in facts}
    variables = {host: observed.inventory.variables.get(host, {}) for host in managed}
    inventory = replace(observed.inventory, variables={**observed.inventory.variables, **variables})
    common = {**{field.name: getattr(observed, field.name) for field in fields(observed)}, "inventory": inventory}
    for rules, facts in ((NODE_RULES, windows), (CLUSTER_RULES, {**linux, **windows})):
        view = WithWindows(**{**common, "facts": facts})
        yield from (
            finding for rule in rules for finding in rule(view, limits) if not managed.keys().isdisjoint(finding.hosts)
        )


def _converted(facts: Facts) -> NodeFacts:
    addresses: list[Address] = [
        {
            "address": interface["address"],
            "prefix": ip_interface(f"{interface['address']}/{interface['netmask'] or 32}").network.prefixlen,
            "mac": interface["mac"].lower(),
        }
        for interface in facts["interfaces"]
    ]
    return {
        "cpu_count": facts["cpu_count"],
        "memory_mib": facts["memory_bytes"] // 1024**2,
        "addresses": addresses,
        "product_uuid": facts["product_uuid"].lower(),
        "binaries": {"kubelet": {"version": facts["kubelet"]["version"]}},
    }
