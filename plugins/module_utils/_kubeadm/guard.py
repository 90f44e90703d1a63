# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether the cluster can spare components of this control plane. Only what a restart endangers blocks it.

API server, etcd, kubelet: every other control plane is Ready and its API server responds.
etcd: also, the other members have a quorum.
Controller manager, scheduler: one other instance is ready, unless this one is down already.

While the cluster accepts no Leases, the status of Nodes and pods is outdated or wrong. Then only the API servers' and
etcd's own responses count.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any
from urllib.parse import urlsplit

from .._core import clock
from .._core.errors import Refusal
from .._core.ip import bracket
from .._kube import api_object, static_pod
from .._kube.api import ApiClient, admin, object_path
from . import cluster_probe, local_health, own_etcd, probe
from .local_health import API_SERVER, ETCD, KUBELET

RULE = "control_planes_one_at_a_time"
WHOLE_NODE = (ETCD, *static_pod.KUBERNETES)
ENDPOINT = "kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint"
READY, STARTING, FAILING = "ready", "starting", "failing"
# The status in the API lags behind a container that was restarted on purpose.
FAILING_SECONDS = 5.0
# After an upgrade, a kubelet may take 90 s to recreate its mirror pods.
STARTING_SECONDS = 120.0
READYZ_SECONDS = 3.0


@dataclass(frozen=True)
class Peer:
    """Another control plane. not_ready: why its Node is not Ready. serves: /readyz. pods: state by component."""

    name: str
    not_ready: str = ""
    serves: bool = True
    pods: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class Obstacle:
    """A reason not to restart. lasting: waiting will not remove it."""

    text: str
    lasting: bool


def require_spare(names: Collection[str], members: Sequence[str] = ()) -> int:
    """Raise Refusal unless the cluster can spare these components. Returns the number of other control planes.

    members: addresses of other etcd members, besides those that the API lists.
    """
    node, began = probe.own_node_name(), clock.monotonic()
    at_risk = [name for name in names if name not in static_pod.LOCAL_PORTS or local_health.healthy(name)]

    def decided(peers: Sequence[Peer]) -> bool:
        found = obstacles(at_risk, peers)
        return not found or (
            any(obstacle.lasting for obstacle in found) and clock.monotonic() - began >= FAILING_SECONDS
        )

    with admin() as api:
        peers = clock.watch(lambda: observe(api, node), decided, STARTING_SECONDS)
        if found := obstacles(at_risk, peers):
            raise Refusal(
                f"another control plane is not ready, so {', '.join(at_risk)} must not restart on {node}",
                seen="; ".join(obstacle.text for obstacle in found),
                fix="repair or remove that control plane first; the playbook diagnose_cluster finds the cause",
                rule=RULE,
            )
        if ETCD in names:
            own_etcd.require_spare_member([*members, *cluster_probe.other_members(api, node)])
    return len(peers)


def obstacles(names: Collection[str], peers: Sequence[Peer]) -> list[Obstacle]:
    """What forbids a restart of these components (pure). A single control plane has nothing to wait for."""
    found = [_unavailable(peer) for peer in peers] if {API_SERVER, ETCD, KUBELET} & set(names) else []
    found += [_no_standby(name, peers) for name in names if name in static_pod.LOCAL_PORTS and peers]
    return [obstacle for obstacle in found if obstacle]


def _unavailable(peer: Peer) -> Obstacle | None:
    if peer.not_ready:
        return Obstacle(f"Node {peer.name} is not Ready ({peer.not_ready})", lasting=not peer.serves)
    if peer.serves:
        return None
    failing = FAILING in (peer.pods.get(API_SERVER), peer.pods.get(ETCD))
    return Obstacle(f"{API_SERVER} on {peer.name} is not ready", lasting=failing)


def _no_standby(name: str, peers: Sequence[Peer]) -> Obstacle | None:
    states = {peer.name: FAILING if peer.not_ready else peer.pods.get(name, STARTING) for peer in peers}
    if READY in states.values():
        return None
    return Obstacle(f"{name} is not ready on {', '.join(states)}", lasting=STARTING not in states.values())


def observe(api: ApiClient, without: str) -> list[Peer]:
    """The other control planes. API servers are asked directly, because the status of a mirror pod lags."""
    nodes = [node for node in api.items(cluster_probe.CONTROL_PLANE_NODES) if node["metadata"]["name"] != without]
    pods = api.items(cluster_probe.STATIC_PODS)

    def peer(node: Mapping[str, Any]) -> Peer:
        name = node["metadata"]["name"]
        own = {pod["metadata"]["labels"].get("component"): pod for pod in pods if pod["spec"].get("nodeName") == name}
        urls = api_server_urls(node, own.get(API_SERVER), urlsplit(api.url).port)
        serves = any(api.at(url).within(READYZ_SECONDS).ready() for url in urls)
        return Peer(name, why_not_ready(node), serves, {component: pod_state(pod) for component, pod in own.items()})

    with ThreadPoolExecutor() as pool:
        peers = list(pool.map(peer, nodes))
    doubtful = any(other.serves and obstacles(WHOLE_NODE, [other]) for other in peers)
    return by_responses(peers) if doubtful and _leases_blocked(api, without, peers) else peers


def by_responses(peers: Sequence[Peer]) -> list[Peer]:
    """The peers, without the status of those whose API server responds (pure)."""
    return [
        replace(peer, not_ready="", pods=dict.fromkeys(WHOLE_NODE, READY)) if peer.serves else peer for peer in peers
    ]


def has_expired(lease: Mapping[str, Any] | None, now: datetime) -> bool:
    """Whether a node's Lease exists, and was not renewed for its duration (pure)."""
    spec = (lease or {}).get("spec", {})
    if "renewTime" not in spec:
        return False
    renewed = datetime.fromisoformat(spec["renewTime"].replace("Z", "+00:00"))
    return bool((now - renewed).total_seconds() > spec.get("leaseDurationSeconds", 0))


def _leases_blocked(api: ApiClient, own: str, peers: Sequence[Peer]) -> bool:
    """No control plane renews its Lease, although this node's kubelet works. Only reads, for check mode."""
    names = [own, *(peer.name for peer in peers)]
    leases = (api.get(object_path("leases", name, "kube-node-lease", "coordination.k8s.io/v1")) for name in names)
    expired = all(has_expired(lease, clock.now()) for lease in leases)
    return expired and local_health.healthy(KUBELET) and probe.own_node() is not None


def api_server_urls(node: Mapping[str, Any], pod: Mapping[str, Any] | None, port: int | None) -> list[str]:
    """By its mirror pod, which may be missing or outdated, then by the Node's addresses (pure)."""
    advertised = (pod or {}).get("metadata", {}).get("annotations", {}).get(ENDPOINT)
    places = dict.fromkeys([advertised, *(f"{bracket(address)}:{port}" for address in api_object.internal_ips(node))])
    return [f"https://{place}" for place in places if place]


def why_not_ready(node: Mapping[str, Any]) -> str:
    """Empty if the Node is Ready, or lacks only the pod network, which the control plane does not use (pure)."""
    ready = api_object.ready_condition(node)
    only_network = ready.get("status") == "False" and ready.get("message", "").startswith(cluster_probe.ONLY_NETWORK)
    return "" if ready.get("status") == "True" or only_network else str(ready.get("reason", "no status yet"))


def pod_state(pod: Mapping[str, Any]) -> str:
    """READY, STARTING or FAILING (pure)."""
    if api_object.is_ready(pod):
        return READY
    states = [status.get("state", {}) for status in pod.get("status", {}).get("containerStatuses", ())]
    waiting = {state["waiting"].get("reason") for state in states if "waiting" in state} - {"ContainerCreating"}
    return FAILING if waiting or any("terminated" in state for state in states) else STARTING
