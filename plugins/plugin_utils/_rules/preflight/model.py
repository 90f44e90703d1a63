# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The input of the preflight rules about nodes (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from ..._inventory.model import Inventory, Surroundings

if TYPE_CHECKING:
    from ....module_utils._core.live_model import NodeSubnets
    from ....module_utils._core.node_model import Kubernetes, NodeFacts

Facts = Mapping[str, Any]
ETCD = "etcd"


@dataclass(frozen=True)
class Thresholds:
    """Role variables of preflight. Memory and disk are MiB, times are seconds; disk is by path.

    control_plane_memory_mib: kubeadm's own floor, 1700, is what a 2 GiB machine has left.
    tested_os: "id" or "id version_id" as in os-release.
    """

    control_plane_cpus: int = 2
    control_plane_memory_mib: int = 1700
    worker_cpus: int = 1
    worker_memory_mib: int = 700
    time_offset: float = 2.0
    disk_free_mib: Mapping[str, int] = field(default_factory=dict)
    tested_os: Sequence[str] = ()
    windows_disk_free_mib: int = 20480


@dataclass(frozen=True)
class Observed:
    """The whole play: facts and reachability results by host, and the unreachable hosts.

    unreachable: hosts of the play that Ansible could not reach.
    left_out: hosts of the inventory that --limit excludes.
    cluster_answers: a control plane has responded, which may be an excluded one.
    live_runtime: that control plane's container runtime, as its kubelet reports it.
    live_networks: the pod networks that the cluster has. live_cilium: the version in Cilium's DaemonSet.
    cilium_at_pod_sockets: the running Cilium implements Services at the sockets of pods.
    cilium_from_chart: create_cluster deploys Cilium's chart. sandbox_nodes: the Nodes that offer gVisor or Kata.
    replacing: replace_control_plane has removed the old nodes, and now adds their replacements.
    live_service_subnets: its additional Service subnets; None if they were not read.
    in_service: that control plane node is Ready, and the cluster has DNS.
    proxy_server: the API server URL in kube-proxy's kubeconfig.
    taking_over: the run is take_over_cluster, which brings etcd, endpoint and kubelets in line with the inventory.
    migrating: the run is migrate_cluster, whose plan judges the settings that it changes.
    rebuilding: the role rebuild_cluster has planned to restore the control plane from a backup.
    rotating_ca: the cluster has two CAs, because rotate_ca has not finished.
    kubelets_filter: the kubelets' units drop packets from unlisted addresses, and the run updates that list.
    """

    inventory: Inventory
    around: Surroundings
    facts: Mapping[str, NodeFacts]
    reachability: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    unreachable: tuple[str, ...] = ()
    left_out: tuple[str, ...] = ()
    cluster_answers: bool = False
    live_runtime: str = ""
    live_nodes: Sequence[NodeSubnets] = ()
    proxy_server: str = ""
    taking_over: bool = False
    migrating: bool = False
    live_networks: Sequence[str] = ()
    rebuilding: bool = False
    rotating_ca: bool = False
    live_service_subnets: Sequence[str] | None = None
    in_service: bool = False
    live_cilium: str = ""
    cilium_at_pod_sockets: bool = False
    cilium_from_chart: bool = False
    sandbox_nodes: Sequence[str] = ()
    replacing: bool = False
    kubelets_filter: bool = False

    def nodes(self) -> Iterator[tuple[str, NodeFacts]]:
        """Observed hosts that are, or become, Linux nodes."""
        for host in (*self.inventory.control_planes, *self.inventory.group("workers")):
            if host in self.facts:
                yield host, self.facts[host]

    def windows(self) -> Iterator[tuple[str, Facts]]:
        """Observed Windows hosts, each with its result of windows_node_facts."""
        for host in self.inventory.group("windows_workers"):
            if "windows" in self.facts.get(host, {}):
                yield host, self.facts[host]["windows"]

    def machines(self) -> Iterator[tuple[str, NodeFacts]]:
        """Nodes, the hosts of an external etcd, and dedicated load balancers."""
        nodes = [host for host, _facts in self.nodes()]
        balancers = filter(self.inventory.balances, self.inventory.group("load_balancers"))
        for host in dict.fromkeys((*nodes, *self.inventory.group(ETCD), *balancers)):
            if host in self.facts:
                yield host, self.facts[host]

    def only_balances(self, host: str) -> bool:
        """Whether the host is a dedicated load balancer."""
        return host not in (*self.inventory.nodes, *self.inventory.group(ETCD))

    def keeps_etcd(self, host: str) -> bool:
        """Whether the host runs, or will run, an etcd member."""
        members = self.inventory.group(ETCD) if self.inventory.external_etcd else self.inventory.control_planes
        return host in members

    def works(self, host: str) -> bool:
        """Whether the host is already set up for its role."""
        listening = self.facts.get(host, {}).get("listening") or ()
        return self.state(host) == "complete" or (
            host in self.inventory.group(ETCD) and any(entry["process"] == ETCD for entry in listening)
        )

    def kubernetes(self, host: str) -> Kubernetes:
        """The Kubernetes section of the host's facts."""
        return self.facts.get(host, {}).get("kubernetes") or {}

    def state(self, host: str) -> str:
        """absent, partial or complete; absent where it could not be read."""
        return str(self.kubernetes(host).get("state", "absent"))

    def opens_firewall(self, host: str) -> bool:
        """The host has firewalld or ufw, and this run adds the cluster's rules to it."""
        managed = self.inventory.value("kubeops_firewall", host) == "open"
        return managed and bool(self.facts.get(host, {}).get("firewalls"))

    def is_control_plane(self, host: str) -> bool:
        """By the inventory."""
        return host in self.inventory.control_planes

    @property
    def cluster_exists(self) -> bool:
        """Whether the API responds, or an observed node has completely joined the cluster."""
        return self.cluster_answers or any(self.state(host) == "complete" for host in self.facts)


def section(facts: Facts, name: str) -> Mapping[str, Any]:
    """A nested mapping; empty if it is missing, or is something else."""
    value = facts.get(name)
    return value if isinstance(value, Mapping) else {}
