# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A change of the pod network or of its addresses, as the record has it (pure).

Another pod network: the agents of both run beside each other until the end, so each node routes to the pods of both.
A CNI configuration that sorts first decides which of them a node's pods use. Calico avoids the nodes' pod CIDRs
meanwhile. flannel replaces the routes of bridge, so it starts only on changed nodes.

Cilium too starts only on changed nodes, where it takes over the pod CIDR from flannel. They reach each other through
its tunnel, and the others through flannel's. Its own guide runs it everywhere, at the price of a second pod subnet.

Other addresses: kube-controller-manager exits if a Node's pod CIDR is outside its subnet (NewCIDRRangeAllocator in
pkg/controller/nodeipam/ipam/range_allocator.go). So it allocates none meanwhile, and the record has the new ones.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, TypedDict

BRIDGE, FLANNEL, CALICO, CILIUM = "bridge", "flannel", "calico", "cilium"
# From which pod network to which.
SUPPORTED = ((FLANNEL, CALICO), (BRIDGE, CALICO), (BRIDGE, FLANNEL), (FLANNEL, CILIUM))
# On Nodes that have flannel or Cilium beside the old network, use Calico's new IP pools, or have no kube-proxy.
LABEL = "kubeops.io/migrated"
ALLOCATE = "allocate-node-cidrs"
MASK_FLAGS = ("node-cidr-mask-size", "node-cidr-mask-size-ipv4", "node-cidr-mask-size-ipv6")
# Container runtimes use the first configuration in their directory.
CHOICE_NAME = "00-kubeops-migration.conflist"
# By the name in their CNI configuration. Cilium's has the name of the plugin that it is chained with.
NETWORK_NAMES = {
    "kubeops-bridge": BRIDGE,
    "cbr0": FLANNEL,
    "k8s-pod-network": CALICO,
    "cilium": CILIUM,
    "portmap": CILIUM,
}
# How the interfaces begin from which a node receives its pods' traffic.
INTERFACES = {BRIDGE: "kubeops0", FLANNEL: "cni0", CALICO: "cali"}


class Side(TypedDict):
    """The state before or after. prefixes: the length of a node's pod CIDR in each subnet."""

    plugin: str
    subnets: list[str]
    prefixes: list[int]


class Ranges(TypedDict):
    """The pod CIDRs of one node."""

    old: list[str]
    new: list[str]


class Entry(TypedDict):
    """ranges: by Node, if they change. objects: by pod network, the API objects that go with it.

    retired_pools, added_pools: the CIDRs of Calico's IP pools.
    allocate, detect_local: the flag of the controller manager and kube-proxy's mode, as they were; empty if unset.
    """

    text: str
    old: Side
    new: Side
    ranges: dict[str, Ranges]
    objects: dict[str, list[dict[str, Any]]]
    retired_pools: list[str]
    added_pools: list[str]
    allocate: str
    detect_local: str


@dataclass(frozen=True)
class Move:
    """An entry with the direction that the inventory asks for. masks: the inventory's flags of MASK_FLAGS."""

    entry: Entry
    forward: bool
    masks: Mapping[str, str]

    @classmethod
    def of(cls, settings: Mapping[str, Any]) -> Move:
        """From the settings of a step."""
        return cls(settings["entry"], settings["forward"], settings["masks"])

    @property
    def wanted(self) -> Side:
        """The state that remains."""
        return self.entry["new"] if self.forward else self.entry["old"]

    @property
    def unwanted(self) -> Side:
        """The state that is removed."""
        return self.entry["old"] if self.forward else self.entry["new"]

    @property
    def plugin(self) -> str:
        """The pod network that remains."""
        return self.wanted["plugin"]

    @property
    def replaces_plugin(self) -> bool:
        """If not, the addresses change."""
        return self.plugin != self.unwanted["plugin"]

    @property
    def has_cilium(self) -> bool:
        """Whether this is a change to Cilium, or its way back."""
        return self.entry["new"]["plugin"] == CILIUM

    @property
    def renumbers(self) -> bool:
        """Whether pods get addresses from other ranges. In a subnet that only grows, they keep theirs."""
        return bool(self.entry["ranges"] or self.entry["retired_pools"])

    @property
    def subnets(self) -> list[str]:
        """Those of both states."""
        return list(dict.fromkeys([*self.entry["old"]["subnets"], *self.entry["new"]["subnets"]]))

    def ranges(self, node: str) -> list[str]:
        """The wanted pod CIDRs of a node; none if they stay."""
        found = self.entry["ranges"].get(node)
        return [] if found is None else found["new"] if self.forward else found["old"]
