# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a cluster should be, and what it was found to be. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any

from ..._etcd.model import Member
from ..._kube import api_object, startup_taint

COMPONENTS = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
ETCD = "etcd"
# On Nodes whose pods were seen to answer: the pod network they did so in.
VERIFIED_NETWORK = "kubeops.io/verified-network"
# A kubelet with --cloud-provider=external registers with this taint, and the cloud controller manager removes it.
UNINITIALIZED = "node.cloudprovider.kubernetes.io/uninitialized"
# An interrupted run is repeated soon. What is older was left unverified by choice, or comes from another tool.
RECENT = timedelta(days=1)
# How many nodes are checked at once.
THREADS = 16


@dataclass(frozen=True)
class Node:
    """A node of the inventory. What is wrong with one that is not required is only a warning."""

    name: str
    address: str
    control_plane: bool = False
    required: bool = True


@dataclass(frozen=True)
class Expected:
    """version has a leading v, empty for any; endpoint is host:port, empty for none.

    pod_network: one is wanted of this collection; else somebody brings it, maybe later.
    node_ranges: pods have addresses from their node's range; None where that is to be found out.
    whole: nodes are all that the cluster should have. Otherwise nothing is said about others.
    """

    nodes: tuple[Node, ...]
    version: str = ""
    endpoint: str = ""
    api_port: int = 6443
    stacked_etcd: bool = True
    dns: bool = True
    pod_network: bool = True
    node_ranges: bool | None = None
    whole: bool = True

    @property
    def control_planes(self) -> tuple[Node, ...]:
        """Nodes with an API server."""
        return tuple(node for node in self.nodes if node.control_plane)

    @property
    def components(self) -> tuple[str, ...]:
        """Static pods of every control plane."""
        return (*COMPONENTS, ETCD) if self.stacked_etcd else COMPONENTS


@dataclass(frozen=True)
class Condition:
    """ready, or why not."""

    ready: bool
    reason: str = ""


@dataclass(frozen=True)
class SeenNode:
    """The Node object, as far as it matters.

    ranges: of its pods' addresses. made_at: ISO 8601. address: InternalIP. testable: whether the pods of a
    verification run there, which are made for Linux. tainted: it has the startup taint.
    """

    ready: Condition
    version: str = ""
    pressures: tuple[str, ...] = ()
    verified_network: str = ""
    ranges: tuple[str, ...] = ()
    made_at: str = ""
    address: str = ""
    testable: bool = True
    tainted: bool = False
    uninitialized: bool = False


@dataclass(frozen=True)
class Api:
    """An API server asked at one address: ready or not, and its version."""

    ready: Condition
    version: str = ""


@dataclass(frozen=True)
class Observed:
    """pods by (component, node); apis by host:port; members None where etcd is not ours or gave no answer.

    misplaced: pods with addresses from outside their node's range, by node.
    """

    nodes: Mapping[str, SeenNode] = field(default_factory=dict)
    pods: Mapping[tuple[str, str], Condition] = field(default_factory=dict)
    apis: Mapping[str, Api] = field(default_factory=dict)
    members: tuple[Member, ...] | None = None
    etcd_error: str = ""
    dns: Condition = Condition(False, "not asked")
    dns_address: str = ""
    misplaced: Mapping[str, tuple[str, ...]] = field(default_factory=dict)


def nodes_from_api(answer: Mapping[str, Any]) -> dict[str, SeenNode]:
    """From a NodeList."""
    return {item["metadata"]["name"]: node_from_api(item) for item in answer.get("items", [])}


def node_from_api(item: Mapping[str, Any]) -> SeenNode:
    """From a Node."""
    return SeenNode(
        _condition(item, "the kubelet has not reported a status"),
        item.get("status", {}).get("nodeInfo", {}).get("kubeletVersion", ""),
        tuple(_pressures(item)),
        # A Node that joined again keeps its annotation.
        "" if startup_taint.is_on(item) else item["metadata"].get("annotations", {}).get(VERIFIED_NETWORK, ""),
        tuple(item.get("spec", {}).get("podCIDRs", ())),
        item["metadata"].get("creationTimestamp", ""),
        next(iter(api_object.internal_ips(item)), ""),
        item.get("status", {}).get("nodeInfo", {}).get("operatingSystem") != "windows",
        startup_taint.is_on(item),
        any(taint["key"] == UNINITIALIZED for taint in item.get("spec", {}).get("taints") or ()),
    )


def unfinished(nodes: Mapping[str, SeenNode], now: datetime) -> list[str]:
    """Names of nodes that an interrupted run may have left.

    They have the startup taint, or they are new, were never verified, and are younger than a verified node.
    """
    verified = [node.made_at for node in nodes.values() if node.verified_network]
    since = max([f"{now - RECENT:%Y-%m-%dT%H:%M:%SZ}", min(verified, default="")])
    never = [name for name, node in nodes.items() if node.testable and not node.verified_network]
    return [name for name in never if nodes[name].tainted or (verified and nodes[name].made_at > since)]


def static_pods_from_api(answer: Mapping[str, Any]) -> dict[tuple[str, str], Condition]:
    """Mirror pods of the control plane, from a PodList."""
    return {
        (item["metadata"].get("labels", {}).get("component", ""), item["spec"].get("nodeName", "")): pod_condition(item)
        for item in answer.get("items", [])
    }


def pod_condition(pod: Mapping[str, Any]) -> Condition:
    """Ready, or what its containers wait for."""
    found = _condition(pod, f"phase {pod.get('status', {}).get('phase', 'unknown')}")
    if found.ready:
        return found
    return Condition(False, "; ".join(_container_reasons(pod)) or found.reason)


def _pressures(node: Mapping[str, Any]) -> Iterator[str]:
    """Conditions under which a node is Ready, but admits no pods."""
    for entry in node.get("status", {}).get("conditions", []):
        if entry["type"].endswith("Pressure") and entry["status"] == "True":
            yield ": ".join(word for word in (entry["type"], entry.get("message", "")) if word)


def _condition(item: Mapping[str, Any], otherwise: str) -> Condition:
    entry = api_object.ready_condition(item)
    if not entry:
        return Condition(False, otherwise)
    words = (entry.get("reason", ""), entry.get("message", ""))
    return Condition(entry["status"] == "True", ": ".join(word for word in words if word) or entry["status"])


def _container_reasons(pod: Mapping[str, Any]) -> Iterable[str]:
    for container in pod.get("status", {}).get("containerStatuses", []):
        state = container.get("state", {})
        trouble = state.get("waiting") or state.get("terminated")
        if trouble:
            # Once it has run, the message can be its raw log: getTerminationMessage in pkg/kubelet/kuberuntime.
            has_run = "terminated" in state and trouble.get("reason") not in ("StartError", "ContainerCannotRun")
            message = "" if has_run else trouble.get("message", "")
            yield f"{container['name']}: {trouble.get('reason', '')} {message}".strip()
