# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Values to suggest in a fix. Each must be accepted when it is typed into the inventory as printed (pure)."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from ipaddress import ip_network
from itertools import islice
from typing import Any

import yaml

from ...module_utils._core.ip import as_address, bracket
from .model import Inventory, Network, as_int, networks_or_none, overlap
from .schema import EXTRA_SERVICE_SUBNETS

POD_SUBNET, SERVICE_SUBNET = "kubeops_pod_subnet", "kubeops_service_subnet"
# By default, kube-controller-manager assigns each node a /24 (IPv4) or a /64 (IPv6).
NODE_PREFIX = {4: 24, 6: 64}
USUAL = {
    (POD_SUBNET, 4): "10.244.0.0/16",
    (POD_SUBNET, 6): "fd00:10:244::/56",
    (SERVICE_SUBNET, 4): "10.96.0.0/12",
    (SERVICE_SUBNET, 6): "fd00:10:96::/112",
}
PRIVATE = {4: ("10.0.0.0/8", "172.16.0.0/12", "100.64.0.0/10", "192.168.0.0/16"), 6: ("fd00::/8", "fd80::/9")}
CANDIDATES_PER_RANGE = 256


def as_yaml(value: Any) -> str:
    """The value on one line, quoted only if YAML would otherwise read something else."""
    try:
        plain = isinstance(value, str) and "\n" not in value and yaml.safe_load(f"key: {value}") == {"key": value}
    except (yaml.YAMLError, ValueError):
        plain = False
    return str(value) if plain else json.dumps(value, ensure_ascii=False, default=str)


def write(name: Any, value: Any) -> str:
    """The fix that sets a variable, or a key of the mapping that the finding is about."""
    return f"write {as_yaml(str(name))}: {as_yaml(value)}"


def endpoint(host: str, port: int) -> str:
    """host:port, with brackets around an IPv6 address."""
    return f"{bracket(host)}:{port}"


def subnets(
    inventory: Inventory, variable: str, instead_of: Network | None = None, avoid: Sequence[Network] = ()
) -> str:
    """A value for the pod or service subnet in which one network, or else all, are replaced with suitable ones."""
    given = networks_or_none(inventory.value(variable))
    if instead_of is not None:
        return ",".join(
            str(subnet(inventory, variable, current.version, avoid) if current == instead_of else current)
            for current in given
        )
    families = dict.fromkeys(network.version for network in networks_or_none(inventory.value(_other(variable))))
    kept: dict[int, Network] = {current.version: current for current in reversed(given)}
    return ",".join(str(kept.get(family) or subnet(inventory, variable, family)) for family in families or (4,))


def other_subnet(inventory: Inventory, variable: str, network: Network, avoid: Sequence[Network] = ()) -> str:
    """The fix that replaces one network of the pod subnet, of the service subnet, or of the additional ones."""
    if variable != EXTRA_SERVICE_SUBNETS:
        return write(variable, subnets(inventory, variable, network, avoid))
    free = subnet(inventory, SERVICE_SUBNET, network.version, [*avoid, *inventory.networks(SERVICE_SUBNET)])
    other = ip_network(f"{free[0]}/{max(free.prefixlen, network.prefixlen)}")
    return write(variable, [str(other if current == network else current) for current in inventory.networks(variable)])


def subnet(inventory: Inventory, variable: str, family: int, avoid: Sequence[Network] = ()) -> Network:
    """A private network with room for all nodes that overlaps neither the other subnet nor an address in use."""
    usual = ip_network(USUAL[variable, family])
    prefix = usual.prefixlen
    if variable == POD_SUBNET:
        prefix = max(0, min(prefix, _node_prefix(inventory, family) - len(inventory.nodes).bit_length()))
    used = [ip for host in inventory.hosts for ip in inventory.node_ips(host)] + [str(inventory.value("kubeops_vip"))]
    taken = [*avoid, *inventory.networks(_other(variable)), *inventory.networks(EXTRA_SERVICE_SUBNETS)]
    taken += [ip_network(address) for address in map(as_address, used) if address]
    first = usual.supernet(new_prefix=prefix)
    candidates = (first, *_private(family, prefix))
    return next((candidate for candidate in candidates if not any(overlap(candidate, other) for other in taken)), first)


def _other(variable: str) -> str:
    return SERVICE_SUBNET if variable == POD_SUBNET else POD_SUBNET


def _node_prefix(inventory: Inventory, family: int) -> int:
    given = inventory.mapping("kubeops_controller_manager_extra_args")
    return as_int(given.get(f"node-cidr-mask-size-ipv{family}", given.get("node-cidr-mask-size")), NODE_PREFIX[family])


def _private(family: int, prefix: int) -> Iterator[Network]:
    for network in map(ip_network, PRIVATE[family]):
        if network.prefixlen <= prefix:
            yield from islice(network.subnets(new_prefix=prefix), CANDIDATES_PER_RANGE)
