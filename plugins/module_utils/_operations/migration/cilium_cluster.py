# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cilium's API objects during a migration. Its Helm release is changed on the controller."""

from __future__ import annotations

import time
from typing import TypedDict

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._kube import api_object, workload
from ..._kube.api import MERGE_PATCH, ApiClient, config_map_data, object_path
from ..._kube.daemon_set import DaemonSet

NAMESPACE, AGENT, OPERATOR = "kube-system", "cilium", "cilium-operator"
API = "cilium.io/v2"
DEFINITIONS = object_path("customresourcedefinitions", "", group="apiextensions.k8s.io/v1")
NODES, NODE_CONFIGS = "ciliumnodes", "ciliumnodeconfigs"
LEASE = object_path("leases", "cilium-operator-resource-lock", NAMESPACE, "coordination.k8s.io/v1")
BACKEND_DATA = "flannel.alpha.coreos.com/backend-data"
OPERATOR_SECONDS = 600.0
# For other controllers and agents to see a change.
SETTLE_SECONDS = 2


class State(TypedDict):
    """defined: whether the cluster has Cilium's CRDs. tunnel_port: that of its configuration, if it is set."""

    defined: bool
    tunnel_port: str


def observe(api: ApiClient) -> State:
    """Read the cluster."""
    return {
        "defined": api.get(f"{DEFINITIONS}/{NODES}.cilium.io") is not None,
        "tunnel_port": config_map_data(api, "cilium-config").get("tunnel-port", ""),
    }


def wait_for_operator(api: ApiClient) -> None:
    """It creates the CRDs, without which no agent starts."""
    path = object_path("deployments", OPERATOR, NAMESPACE, workload.APPS)

    def problem() -> str:
        found = api.get(path)
        if found is None:
            return "it does not exist"
        missing = (name for name in (NODES, NODE_CONFIGS) if api.get(f"/apis/{API}/{name}?limit=1") is None)
        return workload.pending(found) or next((f"the API has no {name}" for name in missing), "")

    if seen := clock.watch(problem, lambda found: not found, OPERATOR_SECONDS):
        raise KubeopsError(
            f"the Deployment {NAMESPACE}/{OPERATOR} is not ready. No node has been changed",
            seen,
            f"find the cause with kubectl -n {NAMESPACE} describe pods -l name={OPERATOR}. Correct it, or put the old "
            "values back, and run migrate_cluster again",
        )


def delete_pod(api: ApiClient, daemon_set: str, node: str) -> None:
    """It has been stopped, and so has the kubelet, which would have to confirm a graceful deletion."""
    agents = DaemonSet(api, NAMESPACE, daemon_set)
    pods = api.items(f"{object_path('pods', '', NAMESPACE)}?fieldSelector=spec.nodeName%3D{node}")
    uid = agents.read().get("metadata", {}).get("uid")
    for pod in pods:
        if any(owner["uid"] == uid for owner in pod["metadata"].get("ownerReferences", ())):
            api.delete(f"{object_path('pods', pod['metadata']['name'], NAMESPACE)}?gracePeriodSeconds=0")


def forget_node(api: ApiClient, name: str) -> None:
    """Keep the other agents from sending a node's traffic through Cilium's tunnel. Its own agent has been stopped."""
    node = api.get(object_path("nodes", name)) or {}
    for endpoint in api.items(f"/apis/{API}/ciliumendpoints", ("metadata.name", "metadata.namespace", "status")):
        if endpoint.get("status", {}).get("networking", {}).get("node") in api_object.internal_ips(node):
            metadata = endpoint["metadata"]
            api.delete(object_path("ciliumendpoints", metadata["name"], metadata["namespace"], API))
    api.delete(object_path(NODES, name, group=API))
    _announce_to_flannel(api, name, api_object.annotation(node, BACKEND_DATA))


def _announce_to_flannel(api: ApiClient, node: str, data: str) -> None:
    """The agents delete their route to the node, which had replaced flannel's.

    flanneld sets its own again if the text of this JSON changes (handleUpdateLeaseEvent in pkg/subnet/kube/kube.go).
    """
    if data:
        time.sleep(SETTLE_SECONDS)
        changed = data.rstrip() if data.endswith(" ") else f"{data} "
        api.patch(object_path("nodes", node), {"metadata": {"annotations": {BACKEND_DATA: changed}}}, MERGE_PATCH)


def remove_definitions(api: ApiClient) -> None:
    """What the operator has created, and helm does not delete. Tetragon's CRDs are in the same API group."""
    names = (item["metadata"]["name"] for item in api.items(DEFINITIONS, ("metadata.name",)))
    for name in [name for name in names if name.startswith("cilium") and name.endswith(".cilium.io")]:
        api.delete(f"{DEFINITIONS}/{name}")
    api.delete(LEASE)
