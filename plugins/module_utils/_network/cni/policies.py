# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what enforces a cluster's NetworkPolicies, and removes the collection's controller."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import Any, TypedDict

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._core.finding import some
from ..._kube import api_object
from ..._kube.api import ApiClient, object_path
from ..._kube.apply.kubectl import Kubectl
from . import installed, policy_manifest
from .policy_manifest import LABEL, NAME, NAMESPACE
from .policy_scripts import COMMENT_LENGTH

Object = Mapping[str, Any]

ENFORCING = frozenset({"calico", "canal", "cilium", "kube-router", "antrea", "weave", "kube-ovn"})
IGNORING = frozenset({"flannel", "bridge"})
ROLE = object_path("clusterroles", NAME, group="rbac.authorization.k8s.io/v1")
DAEMON_SET = object_path("daemonsets", NAME, NAMESPACE, "apps/v1")
PODS = f"{object_path('pods', '', NAMESPACE)}?labelSelector={LABEL}%3D{NAME}"
NODES = object_path("nodes", "")
STOP_SECONDS = 120.0
# flannel's Helm chart adds the first to its own pods.
_CONTROLLERS = re.compile(r"(?:^|/)(kube-network-policies|kube-router)(?:[:@]|$)")


class Enforcement(TypedDict):
    """installed: whether the cluster has the collection's controller. others: what else enforces policies.

    new: no pod network has ever run. namespaces: those with a policy that restricts something.
    mixed: the policies that the controller enforces only in part.
    down: by Ready Linux node, why the controller is not running there. windows: the Windows nodes.
    """

    networks: list[str]
    installed: bool
    others: list[str]
    new: bool
    namespaces: list[str]
    mixed: list[str]
    down: dict[str, str]
    windows: list[str]


def is_installed(api: ApiClient) -> bool:
    """The ClusterRole is created first and deleted last. A DaemonSet that is missing beside it is damage."""
    return api.get(ROLE) is not None


def observe(api: ApiClient) -> Enforcement:
    """Read the cluster."""
    daemon_sets, nodes = api.items(object_path("daemonsets", "", group="apps/v1")), api.items(NODES)
    policies = api.items(object_path("networkpolicies", "", group="networking.k8s.io/v1"))
    networks, ours = installed.networks(daemon_sets), is_installed(api)
    return {
        "networks": networks,
        "installed": ours,
        "others": sorted({*ENFORCING.intersection(networks), *_controllers(daemon_sets)}),
        "new": not networks and not any(map(_had_flannel, nodes)),
        "namespaces": sorted({item["metadata"]["namespace"] for item in policies if restricts(item["spec"])}),
        "mixed": ["{namespace}/{name}".format(**item["metadata"]) for item in policies if mixes_directions(item)],
        "down": down(filter(api_object.is_ready, nodes), api.items(PODS)) if ours else {},
        "windows": [node["metadata"]["name"] for node in nodes if _is_windows(node)],
    }


def _controllers(daemon_sets: Iterable[Object]) -> set[str]:
    others = (item for item in daemon_sets if item["metadata"]["name"] != NAME)
    images = (container.get("image", "") for item in others for container in api_object.containers(item))
    return {found[1] for found in map(_CONTROLLERS.search, images) if found}


def _had_flannel(node: Object) -> bool:
    return any(name.startswith("flannel.alpha.coreos.com/") for name in node["metadata"].get("annotations", ()))


def _is_windows(node: Object) -> bool:
    return bool(node["metadata"].get("labels", {}).get("kubernetes.io/os") == "windows")


def restricts(spec: Object) -> bool:
    """An empty rule allows everything in its direction (pure)."""
    return any(all(spec.get(direction.lower()) or ()) for direction in spec.get("policyTypes", ()))


def mixes_directions(policy: Object) -> bool:
    """Whether the name leaves no room in a rule's comment for the direction, which the controller needs (pure)."""
    comment = "{namespace}/{name} ".format(**policy["metadata"])
    return len(policy["spec"].get("policyTypes", ())) > 1 and len(comment) >= COMMENT_LENGTH


def down(nodes: Iterable[Object], pods: Iterable[Object]) -> dict[str, str]:
    """The Linux nodes without a ready pod of the controller, each with the reason (pure)."""
    running = {pod["spec"].get("nodeName"): pod for pod in pods if not pod["metadata"].get("deletionTimestamp")}
    names = (node["metadata"]["name"] for node in nodes if not _is_windows(node))
    return {
        name: api_object.unready_reason(running[name]) if name in running else "it has no pod there"
        for name in names
        if not api_object.is_ready(running.get(name))
    }


def remove(api: ApiClient, kubectl: Kubectl) -> None:
    """Delete the controller. A pod that still ran would write its rules again, so wait for those of live nodes."""

    def running() -> list[str]:
        alive = {node["metadata"]["name"] for node in api.items(NODES) if not api_object.is_lost(node)}
        return sorted(alive & {pod["spec"].get("nodeName") for pod in api.items(PODS)})

    api.delete(DAEMON_SET)
    if left := clock.watch(running, lambda nodes: not nodes, STOP_SECONDS, 0.5):
        fix = f"see why with kubectl -n {NAMESPACE} describe pods -l {LABEL}={NAME}, then run again"
        raise KubeopsError(f"the pods of {NAME} have not ended", some(left), fix)
    kubectl.delete(reversed(policy_manifest.objects()))
