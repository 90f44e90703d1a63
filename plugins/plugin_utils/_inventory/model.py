# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory as preflight sees it: hosts, groups, variables with their defaults (pure)."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import date
from functools import cached_property
from ipaddress import IPv4Network, IPv6Network, ip_network
from typing import Any, Union

from .schema import BY_NAME, CONTROL_PLANE, GROUPS, WORKERS

Network = Union[IPv4Network, IPv6Network]

# load_balancer_monitor_port
MONITOR_PORT = 8405
NODE_GROUPS = (CONTROL_PLANE, WORKERS, "windows_workers")


@dataclass(frozen=True)
class Inventory:
    """Groups with their hosts, and each host's variables (`kubeops_*` and ansible_host) as templated.

    Rules repeat the same queries for every host, so results that concern all hosts are cached.
    """

    groups: Mapping[str, Sequence[str]]
    variables: Mapping[str, Mapping[str, Any]]

    def group(self, name: str) -> tuple[str, ...]:
        """Hosts of a group; empty if the group does not exist."""
        return tuple(self.groups.get(name, ()))

    @cached_property
    def control_planes(self) -> tuple[str, ...]:
        """Hosts of the group control_plane."""
        return self.group(CONTROL_PLANE)

    @cached_property
    def nodes(self) -> tuple[str, ...]:
        """Hosts that are, or become, nodes of the cluster, control planes first."""
        return tuple(dict.fromkeys(host for name in NODE_GROUPS for host in self.group(name)))

    @cached_property
    def places(self) -> dict[str, int]:
        """The index of each node in `nodes`; also a fast membership test."""
        return {host: place for place, host in enumerate(self.nodes)}

    @cached_property
    def hosts(self) -> tuple[str, ...]:
        """Every host of the groups the collection knows."""
        return tuple(dict.fromkeys(host for name in GROUPS for host in self.group(name)))

    @cached_property
    def load_balancers(self) -> tuple[str, ...]:
        """Where haproxy runs: the group load_balancers, else the control planes."""
        return self.group("load_balancers") or self.control_planes

    @cached_property
    def balanced(self) -> bool:
        """Whether haproxy is used, under the same conditions as in the role load_balancer."""
        return self.value("kubeops_load_balancer") == "haproxy" and (
            bool(self.value("kubeops_vip")) or len(self.control_planes) > 1 or bool(self.group("load_balancers"))
        )

    @cached_property
    def balanced_locally(self) -> bool:
        """Whether each node has its own load balancer."""
        return bool(self.value("kubeops_load_balancer") == "local")

    def balances(self, host: str) -> bool:
        """Whether a central haproxy runs on the host."""
        return self.balanced and host in self.load_balancers

    @cached_property
    def monitor_port(self) -> int:
        """The port on which haproxy reports to keepalived whether it can reach an API server."""
        given = (self.variables.get(host, {}).get("load_balancer_monitor_port") for host in self.load_balancers)
        return as_int(next((value for value in given if value is not None), None), MONITOR_PORT)

    @cached_property
    def haproxy_on_control_planes(self) -> bool:
        """Whether haproxy would run on the same machines as the API servers."""
        return self.value("kubeops_load_balancer") == "haproxy" and bool(
            set(self.load_balancers) & set(self.control_planes)
        )

    def value(self, name: str, host: str | None = None) -> Any:
        """The variable on that host (for the cluster: on the first host that has it), else its default."""
        found = self.variables.get(host, {}).get(name) if host else self._first_values.get(name)
        return BY_NAME[name].default if found is None else found

    def mapping(self, name: str) -> Mapping[Any, Any]:
        """A variable of the cluster that should be a mapping; empty if it is not, which another rule reports."""
        value = self.value(name)
        return value if isinstance(value, Mapping) else {}

    def networks(self, name: str) -> list[Network]:
        """The valid CIDRs of a variable of the cluster."""
        return (listed_networks if BY_NAME[name].type == "list" else networks_or_none)(self.value(name))

    def is_given(self, name: str) -> bool:
        """Whether any host sets the variable."""
        return name in self._first_values

    @cached_property
    def _first_values(self) -> dict[str, Any]:
        """Each variable's value on the first host that sets it."""
        found: dict[str, Any] = {}
        for host in self.hosts:
            for name, value in self.variables.get(host, {}).items():
                if value is not None:
                    found.setdefault(name, value)
        return found

    def node_ips(self, host: str) -> tuple[str, ...]:
        """The node's addresses as given: kubeops_node_ip, else ansible_host, else the inventory name."""
        given = self.value("kubeops_node_ip", host) or self.variables.get(host, {}).get("ansible_host") or host
        return tuple(part.strip() for part in str(given).split(",") if part.strip())

    def node_name(self, host: str) -> str:
        """Name of the Node object."""
        return str(self.value("kubeops_node_name", host) or host.lower())

    def endpoint(self) -> tuple[str, int] | None:
        """Host and port of the control plane endpoint; None if it cannot be determined."""
        given = str(self.value("kubeops_endpoint") or "")
        if given:
            return parse_endpoint(given)
        if len(self.control_planes) == 1:
            return self.node_ips(self.control_planes[0])[0], as_int(self.value("kubeops_api_port"), 6443)
        return None

    @property
    def external_etcd(self) -> bool:
        """Whether etcd is external: on the hosts of the group etcd, or externally managed."""
        return bool(self.group("etcd")) or bool(self.value("kubeops_external_etcd"))


def _no_file(path: str) -> bool:
    return False


def _no_document(path: str) -> Any:
    return None


def _no_content(_path: str) -> bytes:
    return b""


def _no_names(_path: str) -> list[str]:
    return []


def _any_collection(_name: str) -> bool:
    return True


@dataclass(frozen=True)
class Surroundings:
    """What rules need to know about the controller.

    bundle: the bundle's manifest, or the reason why it cannot be read; None if no bundle is used.
    exists: whether a path exists on the controller. end_of_life: level of that finding.
    document: the YAML document in a file, or a list if it has several; raises ValueError if it is not valid YAML.
    content: a file's content; empty if it cannot be read.
    names: the files in a directory; empty if it cannot be read.
    has_collection: whether an Ansible collection is installed.
    """

    today: date
    bundle: Mapping[str, Any] | str | None = None
    exists: Callable[[str], bool] = field(default=_no_file)
    end_of_life: str = "warning"
    document: Callable[[str], Any] = field(default=_no_document)
    content: Callable[[str], bytes] = field(default=_no_content)
    names: Callable[[str], list[str]] = field(default=_no_names)
    has_collection: Callable[[str], bool] = field(default=_any_collection)


def parse_endpoint(text: str) -> tuple[str, int] | None:
    """host:port, with brackets around an IPv6 host; None if the text has another form."""
    host, separator, port = text.rpartition(":")
    bracketed = host.startswith("[") and host.endswith("]")
    if not separator or not host or not port.isdigit() or not 0 < int(port) < 65536:
        return None
    if "/" in host or (":" in host and not bracketed):
        return None
    return (host[1:-1] if bracketed else host), int(port)


def as_networks(text: Any) -> list[Network]:
    """Parse comma-separated CIDRs; raises ValueError if one is invalid or has host bits set."""
    return [ip_network(part.strip()) for part in str(text).split(",") if part.strip()]


def networks_or_none(text: Any) -> list[Network]:
    """Like as_networks; empty if the text is malformed, which another rule reports."""
    try:
        return as_networks(text)
    except ValueError:
        return []


def listed_networks(entries: Any) -> list[Network]:
    """The entries of a list that are one CIDR each. Another rule reports the others."""
    texts = map(str, entries) if isinstance(entries, (list, tuple)) else ()
    return [network for text in texts if "/" in text and "," not in text for network in networks_or_none(text)]


def as_int(value: Any, default: int) -> int:
    """The value as an int, or the default if it is not one, which the type rule reports."""
    try:
        return int(value)
    except (TypeError, ValueError):
        return default


def overlap(network: Network, other: Network) -> bool:
    """Whether the networks overlap."""
    if isinstance(network, IPv4Network) and isinstance(other, IPv4Network):
        return network.overlaps(other)
    return isinstance(network, IPv6Network) and isinstance(other, IPv6Network) and network.overlaps(other)


def each_value(inventory: Inventory, name: str) -> list[tuple[tuple[str, ...], Any]]:
    """Every value of a variable that may differ between hosts, with the hosts that have it."""
    values = {host: inventory.value(name, host) for host in inventory.hosts}
    hosts: dict[str, list[str]] = {}
    for host, value in values.items():
        hosts.setdefault(repr(value), []).append(host)
    return [(tuple(owners), values[owners[0]]) for owners in hosts.values()]


def hosts_to_name(inventory: Inventory, hosts: tuple[str, ...]) -> tuple[str, ...]:
    """The hosts to list in a finding; empty if it concerns all hosts."""
    return () if hosts == inventory.hosts else hosts
