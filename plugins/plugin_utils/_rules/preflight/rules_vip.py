# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about the virtual address that need observations of the network (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING

from ....module_utils._core.finding import ERROR, Finding, some
from ....module_utils._core.ip import as_address
from .model import Facts, Observed, Thresholds, section

if TYPE_CHECKING:
    from ....module_utils._core.node_model import NodeFacts

IN_USE = "vip.in_use"
CHOOSE_ANOTHER = "choose an unused address in the nodes' subnet, outside the DHCP range"


def in_use(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """keepalived would take the address from the machine that has it, and both would lose traffic."""
    inventory = observed.inventory
    vip = str(inventory.value("kubeops_vip") or "")
    if not vip or not inventory.balanced:
        return
    balancers = {host: observed.facts.get(host, {}) for host in inventory.load_balancers}
    owners = [host for host, facts in observed.machines() if holds(facts, vip) and not runs(facts, "keepalived")]
    responders = [mac for seen in observed.reachability.values() for mac in _responders(seen)]
    if owners:
        message = f"is already configured on {some(owners)}, and not by keepalived"
        yield Finding(IN_USE, ERROR, message, CHOOSE_ANOTHER, hosts=tuple(owners), variable="kubeops_vip", value=vip)
    elif other_macs := other_machines(responders, balancers):
        message = f"is already in use by another machine, with MAC address {', '.join(other_macs)}"
        yield Finding(IN_USE, ERROR, message, CHOOSE_ANOTHER, variable="kubeops_vip", value=vip)


def other_machines(responders: Iterable[str], balancers: Mapping[str, NodeFacts]) -> list[str]:
    """The MAC addresses that belong to no load balancer. None if one was not observed, because it may be the holder."""
    if not all(facts.get("addresses") for facts in balancers.values()):
        return []
    macs = {entry["mac"] for facts in balancers.values() for entry in facts["addresses"] or ()}
    return sorted(set(responders) - macs)


def holds(facts: NodeFacts, vip: str) -> bool:
    """Whether the host had the address when it was observed."""
    return any(as_address(entry["address"]) == as_address(vip) for entry in facts.get("addresses") or ())


def _responders(reachability: Facts) -> list[str]:
    return list(section(reachability, "virtual_address").get("responders", ()))


def runs(facts: NodeFacts, service: str) -> bool:
    """Whether a service may be why the host has the address.

    A keepalived that crashed leaves its address behind, and removes it when it starts again.
    """
    unit = section(facts.get("services") or {}, service)
    return facts.get("services") is None or bool(unit.get("active") or unit.get("enabled"))


RULES = (in_use,)
