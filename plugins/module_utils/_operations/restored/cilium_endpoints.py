# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replaces the restored CiliumEndpoints of pods that have got another address since the snapshot.

Other nodes take a pod's identity from this object, so NetworkPolicies would apply to the wrong address. The agent
never compares it with its own state, but creates a missing one (Cilium's pkg/endpointmanager/endpointsynchronizer.go).
"""

from __future__ import annotations

import operator
from collections.abc import Iterable, Iterator

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._core.finding import some
from ..._core.plan import Plan, Step
from ..._health.system_objects.model import Item
from ..._kube import api_object
from ..._kube.api import ApiClient, object_path
from ..migration.cilium_cluster import API
from .model import REPLACE

RESOURCE = "ciliumendpoints"
RUNNING = f"{object_path('pods', '')}?fieldSelector=status.phase%3DRunning"
POD_FIELDS = ("status.podIPs", "status.conditions.type", "status.conditions.status")


def _path(item: Item) -> str:
    return object_path(RESOURCE, item["metadata"]["name"], item["metadata"]["namespace"], API)


def stale(endpoints: Iterable[Item], pods: Iterable[Item]) -> Iterator[Item]:
    """The pods whose CiliumEndpoint has none of their addresses (pure)."""
    pairs = {_path(item): item.get("status", {}).get("networking", {}).get("addressing") or () for item in endpoints}
    for pod in pods:
        published = {address for pair in pairs.get(_path(pod), ()) for address in pair.values()}
        own = {entry["ip"] for entry in pod["status"].get("podIPs", ())}
        if published and own and own.isdisjoint(published):
            yield pod


def replace(api: ApiClient, timeout: float, check_mode: bool) -> Plan:
    """Delete them, and wait for the new ones of ready pods. The node of another pod may be down."""
    endpoints = api.items(object_path(RESOURCE, "", group=API), ("status.networking.addressing",))
    pods = list(stale(endpoints, api.items(RUNNING, POD_FIELDS))) if endpoints else []
    names = {"{namespace}/{name}".format(**pod["metadata"]): pod for pod in pods}

    def missing() -> list[str]:
        running = {_path(pod) for pod in api.items(RUNNING, POD_FIELDS) if api_object.is_ready(pod)}
        return [name for name, pod in names.items() if _path(pod) in running and not api.get(_path(pod))]

    if pods and not check_mode:
        for pod in pods:
            api.delete(_path(pod))
        if left := clock.watch(missing, operator.not_, timeout, 5.0):
            raise KubeopsError(
                "the data is restored, but NetworkPolicies do not recognize some pods",
                f"after {timeout:g} s, Cilium has not created the CiliumEndpoints of {some(left)}",
                "do not restore again. Restart Cilium's agents on the nodes of these pods",
            )
    return Plan(tuple(Step(REPLACE, f"CiliumEndpoint {name}", "its pod has another address") for name in names))
