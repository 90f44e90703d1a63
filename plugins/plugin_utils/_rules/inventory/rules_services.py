# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about the additional Service subnets (pure). rules_network.py compares them with the other addresses."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import ip_network

from ....module_utils._core.finding import ERROR, Finding, shown
from ....module_utils._version.releases import SERVICE_CIDRS_SINCE
from ..._inventory.model import Inventory, Surroundings, listed_networks, networks_or_none
from ..._inventory.schema import EXTRA_SERVICE_SUBNETS
from .rules_version import line

# NewIPAllocator in pkg/registry/core/service/ipallocator/ipallocator.go
SHORTEST_IPV6 = 64
# A subnet's first and last address are not given out.
LEAST_ADDRESSES = 4


def _finding(rule: str, message: str, fix: str, value: object) -> Finding:
    return Finding(rule, ERROR, message, fix, variable=EXTRA_SERVICE_SUBNETS, value=shown(value))


def entries(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Each entry is one CIDR without host bits."""
    given = inventory.value(EXTRA_SERVICE_SUBNETS)
    for entry in given if isinstance(given, (list, tuple)) else ():
        if not listed_networks([entry]):
            try:
                fix = f"write {ip_network(str(entry).strip(), strict=False)}"
            except ValueError:
                fix = "write one CIDR in each entry, as in [10.112.0.0/16]"
            yield _finding("network.invalid_subnet", "is not a valid CIDR", fix, entry)


def usable(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """The API server accepts such a ServiceCIDR, but gives out none of its addresses."""
    first = inventory.value("kubeops_service_subnet")
    families = {network.version for network in networks_or_none(first)}
    for subnet in listed_networks(inventory.value(EXTRA_SERVICE_SUBNETS)):
        if families and subnet.version not in families:
            message = f"is IPv{subnet.version}, but kubeops_service_subnet = {first} is not"
            yield _finding("network.service_family", message, "use the cluster's IP family", str(subnet))
        elif subnet.version == 6 and subnet.prefixlen < SHORTEST_IPV6:
            message = f"is larger than the /{SHORTEST_IPV6} that kube-apiserver allows"
            yield _finding("network.subnet_size", message, "use a smaller network", str(subnet))
        elif subnet.num_addresses < LEAST_ADDRESSES:
            yield _finding("network.subnet_size", "is too small for Services", "use a larger network", str(subnet))


def version(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Earlier versions have only a beta API, which is off by default."""
    if (given := inventory.value(EXTRA_SERVICE_SUBNETS)) and line(inventory) < SERVICE_CIDRS_SINCE:
        message = f"needs Kubernetes {SERVICE_CIDRS_SINCE} or newer"
        yield _finding("network.service_version", message, "remove it until the cluster has been upgraded", given)


RULES = (entries, usable, version)
