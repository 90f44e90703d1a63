# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Creates a Node again with other pod CIDRs, which are immutable (ValidateNodeUpdate in pkg/apis/core/validation).

A running kubelet does not register again (registerWithAPIServer in pkg/kubelet/kubelet_node_status.go). The garbage
collector of pods waits 40 seconds for a Node to return (quarantineTime in pkg/controller/podgc/gc_controller.go).
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from typing import Any
from urllib.parse import quote

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._kube import api_object
from ..._kube.api import ApiClient, object_path
from ..._network.cni.installed import BY_DAEMON_SET

NAMESPACE = "kube-system"
# The label of the ConfigMap that has the Node while it does not exist.
SAVED = "kubeops.io/saved-node"
REQUEST_SECONDS = 60.0
_KEPT = ("name", "labels", "annotations", "ownerReferences")


def with_ranges(node: Mapping[str, Any], ranges: Sequence[str]) -> dict[str, Any]:
    """The Node to create (pure). It keeps its status too: PrepareForCreate in pkg/registry/core/node/strategy.go."""
    metadata = {key: node["metadata"][key] for key in _KEPT if key in node["metadata"]}
    return {**node, "metadata": metadata, "spec": {**node["spec"], "podCIDR": ranges[0], "podCIDRs": list(ranges)}}


def recreate(api: ApiClient, name: str, ranges: Sequence[str]) -> bool:
    """Returns False if the Node has these ranges already."""
    node = api.get(object_path("nodes", name))
    if node is None:
        raise KubeopsError(f"the cluster has no Node named {name}", fix="restart its kubelet, then run again")
    if node["spec"].get("podCIDRs") == list(ranges):
        return False
    metadata = {"generateName": "kubeops-node-", "labels": {SAVED: "true"}}
    data = {"node.json": json.dumps(with_ranges(node, ranges))}
    saved = api.create(object_path("configmaps", "", NAMESPACE), {"metadata": metadata, "data": data})
    _create(api, saved or {})
    return True


def restore(api: ApiClient) -> bool:
    """Create the Nodes that an interrupted run has saved."""
    found = api.items(f"{object_path('configmaps', '', NAMESPACE)}?labelSelector={SAVED}")
    for saved in found:
        _create(api, saved)
    return bool(found)


def _create(api: ApiClient, saved: Mapping[str, Any]) -> None:
    """A kubelet that has restarted meanwhile has registered a Node without the ranges, the cordon and most labels."""
    wanted = json.loads(saved["data"]["node.json"])
    path = object_path("nodes", wanted["metadata"]["name"])

    def created() -> bool:
        found = api.get(path)
        if found and found["spec"].get("podCIDRs") == wanted["spec"]["podCIDRs"]:
            return True
        api.delete(path)
        return api.create(object_path("nodes", ""), wanted) is not None

    name = saved["metadata"]["name"]
    try:
        clock.watch(created, bool, REQUEST_SECONDS)
    except KubeopsError as error:
        raise KubeopsError(
            f"the Node {wanted['metadata']['name']} could not be created again",
            error.seen,
            f"correct the cause, and run migrate_cluster again. It creates the Node from the ConfigMap {name} in "
            f"{NAMESPACE}",
        ) from error
    api.delete(object_path("configmaps", name, NAMESPACE))


def wait(api: ApiClient, name: str, timeout: float, plugin: str) -> bool:
    """Wait until the Node is Ready, and the agent of this pod network is too; without one, the agents of all."""

    def problem() -> str:
        node = api.get(object_path("nodes", name))
        if not api_object.is_ready(node):
            return f"it is not Ready: {api_object.ready_condition(node).get('message', 'it has no status')}"
        pods = api.items(f"{object_path('pods', '')}?fieldSelector=spec.nodeName%3D{quote(name)}")
        agents = [pod for pod in pods if (own := _network_of(pod)) and plugin in ("", own)]
        if not agents and plugin in BY_DAEMON_SET.values():
            return f"it has no pod of {plugin}"
        unready = (pod for pod in agents if not api_object.is_ready(pod))
        return "; ".join(f"{pod['metadata']['name']}: {api_object.unready_reason(pod)}" for pod in unready)

    if seen := clock.watch(problem, lambda found: not found, timeout, 0.5):
        raise KubeopsError(
            f"{name} does not work {timeout:g} s after its change",
            seen,
            "run diagnose_cluster. Then correct the cause, or put the old values back, and run migrate_cluster again",
        )
    return False


def _network_of(pod: Mapping[str, Any]) -> str:
    owners = (owner["name"] for owner in pod["metadata"].get("ownerReferences", ()) if owner["kind"] == "DaemonSet")
    return BY_DAEMON_SET.get(next(owners, ""), "")
