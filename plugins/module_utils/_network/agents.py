# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the pod network's agent and kube-proxy work on a node.

A Node is Ready without them, because the kubelet only looks for a file in /etc/cni/net.d, which outlasts a reboot.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from datetime import datetime
from typing import Any
from urllib.parse import quote

from .._core import clock, timestamps
from .._kube import api_object
from .._kube.api import ApiClient, object_path
from .._kube.drain import capacity
from .cni.installed import BY_DAEMON_SET

DAEMON_SETS = {*BY_DAEMON_SET, "kube-proxy"}
# flannel and kube-proxy have no readiness probe, so they are ready until they exit. And for a moment after a boot, a
# pod still has its earlier status.
STEADY_SECONDS = 5
# For a node that an earlier run has left cordoned.
RECHECK_SECONDS = 30
# An agent is not ready without one of these pods, which the cordon may keep from starting.
NEEDED = ("calico-typha-", "antrea-controller-", "kube-ovn-controller-", "ovn-central-")
FIELDS = ("metadata.name", "metadata.namespace", "metadata.deletionTimestamp", "metadata.ownerReferences", "status")
# The DaemonSet controller adds tolerations for most of these taints (AddOrUpdateDaemonPodTolerations in Kubernetes'
# pkg/controller/daemon/util/daemonset_util.go), and the others end with the node's condition.
CONDITION_TAINTS = "node.kubernetes.io/"

Object = Mapping[str, Any]


def problems(node: Object, pods: Iterable[Object], daemon_sets: Iterable[Object], now: datetime) -> Iterator[str]:
    """One for each such pod that is missing, not ready, or not yet for long enough (pure). None for a NotReady Node."""
    if not api_object.is_ready(node):
        return
    missing = {(item["metadata"]["namespace"], item["metadata"]["name"]) for item in daemon_sets if _due(item, node)}
    for pod in pods:
        owners = {owner["name"] for owner in pod["metadata"].get("ownerReferences", ()) if owner["kind"] == "DaemonSet"}
        if not owners & DAEMON_SETS or "deletionTimestamp" in pod["metadata"]:
            continue
        missing -= {(pod["metadata"]["namespace"], owner) for owner in owners}
        name = f"pod {pod['metadata']['namespace']}/{pod['metadata']['name']} on {node['metadata']['name']}"
        changes = [time for item in (node, pod) if (time := api_object.ready_condition(item).get("lastTransitionTime"))]
        if not api_object.is_ready(pod):
            yield f"{name}: {api_object.unready_reason(pod)}"
        elif any(abs((now - timestamps.moment(time)).total_seconds()) < STEADY_SECONDS for time in changes):
            yield f"{name}: it does not stay ready"
    yield from (f"DaemonSet {'/'.join(key)} has no pod on {node['metadata']['name']}" for key in sorted(missing))


def _due(daemon_set: Object, node: Object) -> bool:
    """Whether this is an agent that should run on the node (NodeShouldRunDaemonPod in the DaemonSet controller)."""
    if daemon_set["metadata"]["name"] not in DAEMON_SETS or "deletionTimestamp" in daemon_set["metadata"]:
        return False
    spec = daemon_set["spec"]["template"]["spec"]
    terms = spec.get("affinity", {}).get("nodeAffinity", {}).get(capacity.REQUIRED, {}).get("nodeSelectorTerms", ())
    passing = [taint for taint in node.get("spec", {}).get("taints", ()) if taint["key"].startswith(CONDITION_TAINTS)]
    return capacity.admits(node, spec.get("nodeSelector", {}), terms, [*spec.get("tolerations", ()), *passing])


def wait(client: ApiClient, names: Collection[str], seconds: float) -> dict[str, list[str]]:
    """The problems that are left after this time, by node. None if an agent may be waiting for the uncordon."""

    def pods(node: str) -> Iterator[Object]:
        return client.each(f"{object_path('pods', '')}?fieldSelector={quote(f'spec.nodeName={node}')}", FIELDS)

    def of_node(name: str, daemon_sets: Iterable[Object]) -> list[str]:
        return list(problems(client.get(object_path("nodes", name)) or {}, pods(name), daemon_sets, clock.now()))

    def look() -> dict[str, list[str]]:
        daemon_sets = client.items(object_path("daemonsets", "", "", "apps/v1")) if names else []
        found = {name: lines for name in names if (lines := of_node(name, daemon_sets))}
        return {} if found and any(pod["metadata"]["name"].startswith(NEEDED) for pod in pods("")) else found

    return clock.watch(look, lambda found: not found, max(seconds, STEADY_SECONDS))
