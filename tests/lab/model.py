# SPDX-License-Identifier: GPL-3.0-or-later
"""What a lab is: an id, a subnet, and nodes with groups and addresses. Pure."""

from __future__ import annotations

import re
from dataclasses import dataclass, replace
from ipaddress import IPv4Address, IPv4Interface, IPv4Network, IPv6Address, IPv6Interface, IPv6Network, ip_interface
from typing import Any

from tests.lab.errors import LabError

GROUPS = ("control_plane", "workers", "etcd", "load_balancers")
IP_FAMILIES = {"ipv4": (4,), "dual": (4, 6), "ipv6": (6,)}
VM_FEATURES = ("swap", "two-cards", "two-cpus", "firewalld", "ufw", "selinux", "network-manager", "grub", "cgroup-v1")
HOST_OCTET = 1
DHCP_OCTET = 2
FIRST_OCTET = 11
VIP_OCTET = 100
_ID = re.compile(r"[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?")
_NODE = re.compile(r"[a-z0-9]([a-z0-9-]{0,30}[a-z0-9])?")


@dataclass(frozen=True)
class Node:
    """One machine: `octet` is the last byte of its address. `vm` has the features of a VM; None for a container."""

    name: str
    groups: tuple[str, ...]
    octet: int
    vm: tuple[str, ...] | None = None


@dataclass(frozen=True)
class Lab:
    """A /24: .1 is this host, nodes start at .11, .100 is free for a virtual address."""

    id: str
    subnet: IPv4Network
    nodes: tuple[Node, ...] = ()
    ip_family: str = "ipv4"

    @property
    def subnet6(self) -> IPv6Network:
        """A unique local /64 that spells the IPv4 subnet: 10.64.7.11 goes with fd6b:10:64:7::11."""
        octets = str(self.subnet.network_address).split(".")[:3]
        return IPv6Network(f"fd6b:{':'.join(octets)}::/64")

    def interfaces(self, octet: int) -> list[IPv4Interface | IPv6Interface]:
        """Address and prefix length in each of the lab's families, the primary one first."""
        both = {4: f"{self.subnet[octet]}/{self.subnet.prefixlen}", 6: f"{self.subnet6[0]}{octet}/64"}
        return [ip_interface(both[version]) for version in IP_FAMILIES[self.ip_family]]

    @property
    def gateway(self) -> IPv4Address | IPv6Address:
        return self.interfaces(HOST_OCTET)[0].ip

    @property
    def vip(self) -> IPv4Address | IPv6Address:
        return self.interfaces(VIP_OCTET)[0].ip

    def address(self, node: Node) -> IPv4Address | IPv6Address:
        return self.interfaces(node.octet)[0].ip

    def members(self, group: str) -> tuple[Node, ...]:
        return tuple(node for node in self.nodes if group in node.groups)

    def node(self, name: str) -> Node:
        for node in self.nodes:
            if node.name == name:
                return node
        known = ", ".join(node.name for node in self.nodes) or "none"
        raise LabError(f"lab {self.id!r} has no node {name!r}; its nodes: {known}")

    def with_nodes(self, wanted: dict[str, tuple[str, ...]], vms: dict[str, tuple[str, ...]] | None = None) -> Lab:
        """Add what is missing and take over new groups; nodes not named stay."""
        nodes = {node.name: node for node in self.nodes}
        for name, groups in wanted.items():
            known = nodes.get(name) or Node(name, groups, _free_octet(nodes), (vms or {}).get(name))
            nodes[name] = replace(known, groups=groups)
        for name, features in (vms or {}).items():
            if name not in nodes:
                raise LabError(f"--vm {name}: the lab has no such node; add it to --nodes")
            if nodes[name].vm != features:
                raise LabError(f"--vm {name}: the node exists with other features or as a container; remove it first")
        return replace(self, nodes=tuple(nodes.values()))

    def without(self, name: str) -> Lab:
        return replace(self, nodes=tuple(node for node in self.nodes if node.name != name))

    def to_dict(self) -> dict[str, Any]:
        nodes = [{"name": n.name, "groups": list(n.groups), "octet": n.octet, "vm": n.vm} for n in self.nodes]
        return {"format": 1, "id": self.id, "subnet": str(self.subnet), "ip_family": self.ip_family, "nodes": nodes}

    @classmethod
    def from_dict(cls, data: dict[str, Any]) -> Lab:
        nodes = tuple(
            Node(n["name"], tuple(n["groups"]), n["octet"], None if n.get("vm") is None else tuple(n["vm"]))
            for n in data["nodes"]
        )
        return cls(data["id"], IPv4Network(data["subnet"]), nodes, data.get("ip_family", "ipv4"))


def _free_octet(nodes: dict[str, Node]) -> int:
    used = {node.octet for node in nodes.values()}
    for octet in range(FIRST_OCTET, VIP_OCTET):
        if octet not in used:
            return octet
    raise LabError(f"a lab holds at most {VIP_OCTET - FIRST_OCTET} nodes")


def check_id(lab_id: str) -> str:
    if not _ID.fullmatch(lab_id):
        raise LabError(f"lab id {lab_id!r}: use 1 to 40 of a-z, 0-9 and '-' (not at the ends)")
    return lab_id


def parse_nodes(text: str) -> dict[str, tuple[str, ...]]:
    """`cp1:control_plane,lb1:etcd+load_balancers` as {name: groups}."""
    wanted: dict[str, tuple[str, ...]] = {}
    for item in filter(None, text.split(",")):
        name, __, groups = item.partition(":")
        if not _NODE.fullmatch(name):
            raise LabError(f"node {item!r}: a name is 1 to 32 of a-z, 0-9 and '-'")
        if name in wanted:
            raise LabError(f"node {name!r} is named twice")
        wanted[name] = tuple(groups.split("+")) if groups else ()
        unknown = [group for group in wanted[name] if group not in GROUPS]
        if unknown:
            raise LabError(f"node {item!r}: unknown group {unknown[0]!r}; choose from {', '.join(GROUPS)}")
    return wanted


def parse_vms(items: list[str]) -> dict[str, tuple[str, ...]]:
    """`["w1:swap+firewalld", "w2"]` as {name: sorted features}."""
    vms: dict[str, tuple[str, ...]] = {}
    for item in items:
        name, __, text = item.partition(":")
        features = set(filter(None, text.split("+")))
        if unknown := sorted(features - set(VM_FEATURES)):
            raise LabError(f"--vm {item}: unknown feature {unknown[0]!r}; choose from {', '.join(VM_FEATURES)}")
        vms[name] = tuple(sorted(features))
    return vms
