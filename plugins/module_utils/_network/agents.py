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
from .cni.installed import BY_DAEMON_SET

DAEMON_SETS = {*BY_DAEMON_SET, "kube-proxy"}
# flannel and kube-proxy have no readiness probe, so they are ready until they exit. And for a moment after a boot, a
# pod still has its earlier status.
STEADY_SECONDS = 5
# An agent is not ready without one of these pods, which the cordon may keep from starting.
NEEDED = ("calico-typha-", "antrea-controller-", "kube-ovn-controller-", "ovn-central-")
FIELDS = ("metadata.name", "metadata.namespace", "metadata.ownerReferences", "status")

Object = Mapping[str, Any]


def problems(node: Object, pods: Iterable[Object], now: datetime) -> Iterator[str]:
    """One for each such pod that is not ready, or not yet for long enough (pure). None if the Node is not Ready."""
    for pod in pods if api_object.is_ready(node) else ():
        owners = pod["metadata"].get("ownerReferences") or ()
        if not any(owner["kind"] == "DaemonSet" and owner["name"] in DAEMON_SETS for owner in owners):
            continue
        name = f"pod {pod['metadata']['namespace']}/{pod['metadata']['name']} on {node['metadata']['name']}"
        changes = [time for item in (node, pod) if (time := api_object.ready_condition(item).get("lastTransitionTime"))]
        if not api_object.is_ready(pod):
            yield f"{name}: {api_object.unready_reason(pod)}"
        elif any(abs((now - timestamps.moment(time)).total_seconds()) < STEADY_SECONDS for time in changes):
            yield f"{name}: it does not stay ready"


def wait(client: ApiClient, names: Collection[str], seconds: float) -> dict[str, list[str]]:
    """The problems that are left after this time, by node. None if an agent may be waiting for the uncordon."""

    def pods(node: str) -> Iterator[Object]:
        return client.each(f"{object_path('pods', '')}?fieldSelector={quote(f'spec.nodeName={node}')}", FIELDS)

    def of_node(name: str) -> list[str]:
        return list(problems(client.get(object_path("nodes", name)) or {}, pods(name), clock.now()))

    def look() -> dict[str, list[str]]:
        found = {name: lines for name in names if (lines := of_node(name))}
        return {} if found and any(pod["metadata"]["name"].startswith(NEEDED) for pod in pods("")) else found

    return clock.watch(look, lambda found: not found, max(seconds, STEADY_SECONDS))
