# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the cluster's DNS would survive the loss of one node. Pure.

kubeadm starts CoreDNS while there is one node, so all replicas tend to land there:
https://kubernetes.io/docs/setup/production-environment/tools/kubeadm/high-availability/
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from .._core.plan import Plan, Step
from .._kube import api_object
from .._kube.drain.model import CORDON_TAINT

EVICT = "evict"
# A Node keeps these for some seconds after it became Ready, until the controller manager removes them:
# pkg/controller/nodelifecycle/node_lifecycle_controller.go. Cilium's operator sets its taint after a restart of the
# kubelet, until the agent's pod is ready again: markNode in its operator/watchers/node_taint.go.
STARTUP_TAINTS = ("node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable", "node.cilium.io/agent-not-ready")


def started_nodes(nodes: Sequence[Mapping[str, Any]]) -> set[str]:
    """Names of the Nodes that are Ready and no longer have a startup taint."""
    return {
        node["metadata"]["name"]
        for node in nodes
        if api_object.is_ready(node) and not any(taint["key"] in STARTUP_TAINTS for taint in _taints(node))
    }


def have_settled(nodes: Sequence[Mapping[str, Any]]) -> bool:
    """Whether no Node that is Ready and uncordoned still has the taint of a reboot or a cordon."""
    return not any(
        taint["key"] in (*STARTUP_TAINTS, CORDON_TAINT["key"])
        for node in nodes
        if api_object.is_ready(node) and not node.get("spec", {}).get("unschedulable")
        for taint in _taints(node)
    )


def usable_nodes(nodes: Sequence[Mapping[str, Any]], pod_spec: Mapping[str, Any]) -> list[str]:
    """Names of the Nodes that can take a replica: Ready, not cordoned, selected, and with tolerated taints only."""
    return sorted(
        node["metadata"]["name"]
        for node in nodes
        if api_object.is_ready(node)
        and not node.get("spec", {}).get("unschedulable")
        and (pod_spec.get("nodeSelector") or {}).items() <= node["metadata"].get("labels", {}).items()
        and all(api_object.is_tolerated(taint, pod_spec.get("tolerations") or ()) for taint in _taints(node))
    )


def _taints(node: Mapping[str, Any]) -> list[Mapping[str, Any]]:
    """PreferNoSchedule is among them: it outweighs the replicas' preference for separate nodes."""
    return list(node.get("spec", {}).get("taints") or ())


def all_scheduled(pods: Sequence[Mapping[str, Any]], replicas: int) -> bool:
    """Whether every replica is scheduled. Until then, it is unknown whether they will share a node."""
    return sum(bool(pod["spec"].get("nodeName")) for pod in _staying(pods)) >= replicas


def _staying(pods: Sequence[Mapping[str, Any]]) -> list[Mapping[str, Any]]:
    return [pod for pod in pods if "deletionTimestamp" not in pod["metadata"]]


def plan(pods: Sequence[Mapping[str, Any]], usable: Sequence[str]) -> Plan:
    """Evict one replica if all share one node although another node could run it.

    kubeadm's Deployment prefers nodes without a replica, so the remaining replicas push the new one elsewhere.
    Restarting all of them would not converge: for the last one, the old node and a new one are equally occupied. A
    replica that is not Ready is evicted first, so that a working one remains.
    """
    staying = _staying(pods)
    homes = sorted(pod["spec"].get("nodeName", "") for pod in staying)
    if len(homes) < 2 or len(set(homes)) > 1 or not homes[0] or not set(usable) - set(homes):
        return Plan()
    leaving = min(staying, key=lambda pod: (api_object.is_ready(pod), str(pod["metadata"]["name"])))["metadata"]
    reason = f"all {len(homes)} replicas run on {homes[0]}, so cluster DNS would fail with that node"
    return Plan(
        (Step(EVICT, leaving["name"], reason, {"uid": leaving["uid"]}),),
        before={"nodes": homes},
        after={"nodes": [homes[0], "another node"]},
    )
