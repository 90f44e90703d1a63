# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The nodes whose live state is compared, where tests fail, and what is usual among the others (pure)."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property, lru_cache
from ipaddress import IPv4Network, IPv6Network, ip_network
from typing import TypeVar, Union

from .....module_utils._health.diagnosis.live.model import Link, Network
from .....module_utils._network.cni import bridge
from .....module_utils._operations.migration.network_model import CHOICE_NAME, NETWORK_NAMES
from .. import located
from ..located import API, DNS, LARGE, LOCAL, REMOTE, SERVICE, START
from ..model import ENDPOINT, Evidence, Node

Value = TypeVar("Value", bound=Hashable)
Subnet = Union[IPv4Network, IPv6Network]
TRAFFIC = (LOCAL, REMOTE, LARGE, SERVICE, DNS, API)
ANY = (START, *TRAFFIC)
BRIDGE, FLANNEL = "bridge", "flannel"
BRIDGES = {BRIDGE: bridge.INTERFACE, FLANNEL: "cni0"}
# The layers of the probes that need no test pod.
PROBED = {"dns_pod": REMOTE, "large_packets": LARGE, "dns_service": SERVICE, "api_service": SERVICE, ENDPOINT: API}


@lru_cache(maxsize=8192)
def subnet(text: str) -> Subnet:
    """The network of an address with or without a prefix length. Every node has routes to the same ones."""
    return ip_network(text, strict=False)


def within(inner: str, outer: str) -> bool:
    """Whether an address or a network is part of another network."""
    small, large = subnet(inner), subnet(outer)
    return small.prefixlen >= large.prefixlen and small.network_address in large


def bare(address: str) -> str:
    """Without the prefix length."""
    return address.partition("/")[0]


def links(node: Node) -> Mapping[str, Link]:
    """Its network interfaces by name."""
    return node.live["network"]["links"] if "network" in node.live else {}


def tunnel_port(node: Node, device: str) -> int:
    """The UDP port of a VXLAN device; 0 if it is unknown."""
    port = links(node)[device]["tunnel"].rpartition(" ")[2] if device in links(node) else ""
    return int(port) if port.isdecimal() else 0


def configuration(node: Node) -> str:
    """The name of the CNI configuration that its runtime uses. A migration's copy counts as its original."""
    name = str(next(iter(node.network.get("configurations") or ()), ""))
    if name != CHOICE_NAME:
        return name
    copied = NETWORK_NAMES.get(node.network.get("network_name", ""), name)
    return bridge.NETWORK if copied == BRIDGE else copied


def tunnel(node: Node, ipv6: bool = False) -> str:
    """The name of flannel's VXLAN device; empty if there is none."""
    prefix = "flannel-v6." if ipv6 else "flannel."
    return next((name for name, link in links(node).items() if name.startswith(prefix) and link["tunnel"]), "")


@dataclass(frozen=True)
class Scene:
    """The evidence, as the rules about live state need it."""

    seen: Evidence

    @cached_property
    def nodes(self) -> list[Node]:
        """The cluster's nodes."""
        running = (node for node in self.seen.reachable if node.member and not (node.absent or node.held))
        return [node for node in running if node.joined or node.name in self.seen.node_objects or node.survey]

    @cached_property
    def networks(self) -> list[tuple[Node, Network]]:
        """Those whose network could be read."""
        return [(node, node.live["network"]) for node in self.nodes if "network" in node.live]

    @cached_property
    def failing(self) -> Mapping[str, frozenset[str]]:
        """The failing layers by host. Without a failed test from pods, the other probes stand in."""
        found = {host: set(layers) for host, layers in located.broken(self.seen).items() if layers}
        for host, path in () if found else self.seen.unanswered_paths(*PROBED):
            found.setdefault(host, set()).add(PROBED[path["kind"]])
        serving = {node.host for node in self.seen.control_planes if node.api_ready}
        for node in self.nodes:
            closed = {peer["host"] for peer in node.observed.get("peers") or () if peer["result"] != "open"}
            if serving and closed & {ENDPOINT, *serving}:
                found.setdefault(node.host, set()).add(API)
            if self.seen.unhealthy(node, ignore_starting=node.name in self.seen.pod_test.nodes):
                found.setdefault(node.host, set()).update((START, API))
        return {host: frozenset(layers) for host, layers in found.items()}

    def fails(self, node: Node, *layers: str) -> bool:
        """Whether one of these layers is blamed on the node."""
        return not self.failing.get(node.host, frozenset()).isdisjoint(layers)

    def fails_anywhere(self, *layers: str) -> bool:
        """Whether one of these layers fails. A failed path does not always tell which of its ends is at fault."""
        return not self._layers.isdisjoint(layers)

    @cached_property
    def _layers(self) -> frozenset[str]:
        return frozenset(layer for layers in self.failing.values() for layer in layers)

    @cached_property
    def has_healthy(self) -> bool:
        """Without a node that works, no difference between nodes says anything."""
        return any(node.host not in self.failing for node in self.nodes)

    @cached_property
    def failures(self) -> frozenset[frozenset[str]]:
        """The hosts at the ends of each path that has failed."""
        breaks = located.breaks(self.seen)
        found = {ends for broken in breaks for ends in broken.ends}
        from_pods = any(broken.layer != START for broken in breaks)
        for host, path in () if from_pods else self.seen.unanswered_paths(*PROBED):
            target = self.seen.by_name.get(path.get("node", ""))
            found.add(frozenset((host, target.host if target else host)))
        serving = {ENDPOINT, *(node.host for node in self.seen.control_planes if node.api_ready)}
        for node in self.nodes if len(serving) > 1 else ():
            closed = {peer["host"] for peer in node.observed.get("peers") or () if peer["result"] != "open"}
            found.update(frozenset((node.host, other)) for other in closed & serving)
        return frozenset(found)

    def cut(self, node: Node, other: str) -> bool:
        """Whether a path between the node and this host, or ENDPOINT, has failed in either direction."""
        return frozenset((node.host, other)) in self.failures

    def cut_from(self, node: Node) -> list[Node]:
        """The nodes with which it has a failed path. It is among them if its own pods fail."""
        return self._cut_from.get(node.host, [])

    @cached_property
    def _cut_from(self) -> Mapping[str, list[Node]]:
        by_host = {node.host: node for node in self.nodes}
        found: dict[str, list[Node]] = {}
        for ends in sorted(map(sorted, self.failures)):
            for host, other in dict.fromkeys(((ends[0], ends[-1]), (ends[-1], ends[0]))):
                found.setdefault(host, []).extend([by_host[other]] if other in by_host else ())
        return found

    def reaches(self, node: Node, other: Node) -> bool:
        """Whether a connection between the addresses of these two nodes was seen to work."""
        return any(
            (peer["host"], peer["result"]) == (target.host, "open")
            for source, target in ((node, other), (other, node))
            for peer in source.observed.get("peers") or ()
        )

    def explained_by(self, hosts: Collection[str]) -> bool:
        """Whether something fails, and every failed path has one of these hosts at an end."""
        return bool(self.failing) and not any(ends.isdisjoint(hosts) for ends in self.failures)

    def usual(self, read: Callable[[Node], Value | None]) -> Value | None:
        """The value that all healthy nodes have, or else the majority. read returns None where it is unknown."""
        values = {node.host: value for node in self.nodes if (value := read(node)) is not None}
        healthy = {value for host, value in values.items() if host not in self.failing}
        if len(healthy) == 1:
            return healthy.pop()
        return next((value for value, count in Counter(values.values()).items() if 2 * count > len(values)), None)

    def odd(self, read: Callable[[Node], Value | None], *layers: str) -> Iterator[tuple[Node, Value, Value]]:
        """The nodes that fail in these layers and differ from all healthy ones, with their value and the usual one."""
        if self.has_healthy and self.fails_anywhere(*layers) and (usual := self.usual(read)) is not None:
            accepted = {usual, None, *(read(node) for node in self.nodes if node.host not in self.failing)}
            for node in (node for node in self.nodes if self.fails(node, *layers)):
                if (own := read(node)) is not None and own not in accepted:
                    yield node, own, usual

    def extra(self, read: Callable[[Node], Iterable[Value]], *layers: str) -> Iterator[tuple[Node, list[Value]]]:
        """The nodes that fail in these layers, with what they have and no healthy node has."""
        if self.has_healthy and self.fails_anywhere(*layers):
            accepted = {value for node in self.nodes if node.host not in self.failing for value in read(node)}
            for node in (node for node in self.nodes if self.fails(node, *layers)):
                if own := [value for value in read(node) if value not in accepted]:
                    yield node, own

    def addresses(self, node: Node) -> list[str]:
        """Those of its Node object, or else the one from which it reaches the control plane."""
        known = (self.seen.node_objects.get(node.name) or {}).get("addresses")
        return list(known or filter(None, [node.network.get("address")]))

    def pod_cidrs(self, node: Node) -> list[str]:
        """Those of its Node object."""
        return list((self.seen.node_objects.get(node.name) or {}).get("pod_cidrs") or ())

    def uplink(self, node: Node) -> str:
        """The interface with the node's address; empty if there is none."""
        own = self.addresses(node)[:1]
        return next((name for name, link in links(node).items() if {*own} & {*map(bare, link["addresses"])}), "")

    def plugin(self, node: Node) -> str:
        """BRIDGE or FLANNEL; empty for a pod network whose devices and routes are not known here."""
        if bridge.NETWORK in configuration(node):
            return BRIDGE
        return FLANNEL if FLANNEL in configuration(node) and self._has_flannel else ""

    @cached_property
    def _has_flannel(self) -> bool:
        """A flannel that runs outside Kubernetes does not use the pod CIDRs of the Nodes."""
        return bool(self.seen.pods(FLANNEL))

    def bridge(self, node: Node) -> str:
        """The name of the bridge of its pods, which the first pod creates."""
        return BRIDGES.get(self.plugin(node), "")

    def roles(self, node: Node) -> dict[str, str]:
        """The interfaces that carry the cluster's traffic, by a name that is the same on all nodes."""
        # After a change to another CNI plugin, flannel's device stays until the next boot. Canal contains flannel.
        used = self._has_flannel or any(name in configuration(node) for name in (FLANNEL, "canal"))
        vxlan = tunnel(node) if used else ""
        names = {"lo": "lo", "uplink": self.uplink(node), "tunnel": vxlan, "bridge": self.bridge(node)}
        return {role: name for role, name in names.items() if name in links(node)}

    def ranges(self, setting: str) -> list[str]:
        """The cluster's pod_subnet or service_subnet, for each IP family, and the additional Service subnets."""
        found = list(self.seen.migrating_subnets) if setting == "pod_subnet" else []
        for node in self.seen.control_planes:
            for text in ((node.kubernetes.get("made_with") or {}).get(setting) or "").split(","):
                with suppress(ValueError):  # the flag is missing or invalid on that node
                    found.append(str(subnet(text)))
        extra = self.seen.cluster.get("service_subnets", ()) if setting == "service_subnet" else ()
        return list(dict.fromkeys([*found, *extra]))

    @cached_property
    def owners(self) -> Mapping[str, Node]:
        """The node of each node address."""
        return {address: node for node in self.nodes for address in self.addresses(node)}

    @cached_property
    def holders(self) -> Mapping[str, list[tuple[Node, str, str]]]:
        """By address: each node that has it, with the interface, and the address with its prefix length."""
        found: dict[str, list[tuple[Node, str, str]]] = {}
        for node, network in self.networks:
            for name, link in network["links"].items():
                for address in link["addresses"]:
                    found.setdefault(bare(address), []).append((node, name, address))
        return found

    @cached_property
    def endpoint(self) -> str:
        """The address of the control plane endpoint, as most nodes resolve it."""
        return self.usual(endpoint_of) or ""


def endpoint_of(node: Node) -> str | None:
    """The address of the control plane endpoint on this node."""
    found: str | None = (node.network.get("ends") or {}).get(ENDPOINT, [None])[-1]
    return found


def gateway_of(pod_cidr: str) -> str:
    """The bridge's address, with its prefix length."""
    return f"{subnet(pod_cidr)[1]}/{subnet(pod_cidr).prefixlen}"
