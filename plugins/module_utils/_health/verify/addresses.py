# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds pods that are unreachable because their IP is outside their node's pod CIDR (pure).

A Node that is deleted and registers again gets a new pod CIDR, while its running pods keep their IPs. Some pod
networks, such as Calico and Cilium, may use their own IPAM. There, new pods also have IPs outside the pod CIDR.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.ip import as_address
from ..._kube.drain.scratch import lost_volumes
from .model import SeenNode, pod_condition

# The annotation that the kubelet sets on mirror pods.
MIRROR = "kubernetes.io/config.mirror"
# A pod that mounts this directory is a CNI agent.
CNI = "/etc/cni"
CALICO_AGENT, CALICO_ADDRESS = "calico-node", "cni.projectcalico.org/podIP"


@dataclass(frozen=True)
class Pod:
    """The relevant fields of a running pod.

    Attributes:
    made_at: the creation time, in ISO 8601.
    controlled: a controller recreates it when it is deleted.
    agent: it uses the host network and provides the pod network.
    by_calico: Calico has set up its network. After a migration, such a pod may be older than its Node.
    has_data: deleting it would lose data.
    """

    namespace: str
    name: str
    uid: str
    address: str
    made_at: str
    controlled: bool
    host_network: bool
    agent: bool
    ready: bool
    by_calico: bool = False
    has_data: bool = False

    @property
    def label(self) -> str:
        """The pod's name for messages."""
        return f"{self.namespace}/{self.name} ({self.address})"


def pods_from_api(answer: Mapping[str, Any]) -> list[Pod]:
    """The running pods of a PodList, except terminating pods and static pods."""
    return [_pod(item) for item in answer.get("items", []) if _goes_on(item)]


def is_outside(address: str, ranges: Sequence[str]) -> bool:
    """Whether an address is outside all of these CIDRs; False if either is unknown."""
    found = as_address(address)
    if found is None:
        return False
    own = [network for network in map(ipaddress.ip_network, ranges) if network.version == found.version]
    return bool(own) and not any(found in network for network in own)


def suspects(table: Mapping[str, Any], nodes: Mapping[str, SeenNode]) -> list[str]:
    """Nodes with pods outside their pod CIDR, from a pod list in Table format."""
    names = [column["name"] for column in table.get("columnDefinitions", [])]
    if not {"IP", "Node"} <= set(names):
        return []
    address, node = names.index("IP"), names.index("Node")
    pods = [(row["cells"][node], row["cells"][address]) for row in table.get("rows") or []]
    return sorted({name for name, own in pods if name in nodes and is_outside(own, nodes[name].ranges)})


def misplaced(pods: Iterable[Pod], node: SeenNode) -> list[Pod]:
    """A node's pods whose IPs are outside its pod CIDR, and not from Calico's own IPAM. Canal has no such IPAM."""
    listed = list(pods)
    calico = any(pod.agent and pod.name.startswith(CALICO_AGENT) for pod in listed)
    others = (pod for pod in listed if not (pod.host_network or (calico and pod.by_calico)))
    return [pod for pod in others if is_outside(pod.address, node.ranges)]


def by_other_rules(found: Iterable[Pod], node: SeenNode) -> bool:
    """Whether the pod network ignores pod CIDRs: misplaced pods were created after the node got its CIDR."""
    return any(pod.made_at >= node.made_at for pod in found)


def old_agents(pods: Iterable[Pod], node: SeenNode) -> list[Pod]:
    """CNI agents that started before the Node was deleted, and so do not know the new pod CIDR."""
    return [pod for pod in pods if pod.agent and pod.controlled and pod.made_at < node.made_at]


def _goes_on(item: Mapping[str, Any]) -> bool:
    metadata = item["metadata"]
    runs = item.get("status", {}).get("phase") == "Running" and not metadata.get("deletionTimestamp")
    return runs and MIRROR not in metadata.get("annotations", {})


def _pod(item: Mapping[str, Any]) -> Pod:
    metadata, spec = item["metadata"], item["spec"]
    mounted = [volume.get("hostPath", {}).get("path", "") for volume in spec.get("volumes", [])]
    host_network = bool(spec.get("hostNetwork", False))
    return Pod(
        namespace=metadata["namespace"],
        name=metadata["name"],
        uid=metadata["uid"],
        address=item.get("status", {}).get("podIP", ""),
        made_at=metadata.get("creationTimestamp", ""),
        controlled=any(owner.get("controller") for owner in metadata.get("ownerReferences", [])),
        host_network=host_network,
        agent=host_network and any(path.startswith(CNI) for path in mounted),
        ready=pod_condition(item).ready,
        by_calico=bool(metadata.get("annotations", {}).get(CALICO_ADDRESS)),
        has_data=bool(lost_volumes(item)),
    )
