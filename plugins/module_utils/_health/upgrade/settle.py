# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Retries a check for a while if a problem may be temporary, for example right after an interrupted run."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Any, TypedDict

from ..._core import clock
from .assemble import CONTROL_PLANE, absent_components

POLL_SECONDS = 2.0
# After a minor upgrade, the kubelet deletes its mirror pods and recreates them up to 90 s later.
MIRROR_PODS_SECONDS = 120.0


class DownNodes(TypedDict, total=False):
    """The result of upgrade_cluster_facts with only_down. Both keys are absent if the cluster could not be read."""

    down: list[str]
    not_ready: list[str]


def settled(
    observe: Callable[[], dict[str, Any]], good: Callable[[Mapping[str, Any]], bool], timeout: float
) -> dict[str, Any]:
    """Return the first good observation, or the last one after timeout seconds."""
    return clock.watch(observe, good, timeout, POLL_SECONDS)


def node_is_healthy(facts: Mapping[str, Any]) -> bool:
    """Whether the node's kubelet and API server, if any, are healthy, and its manifests were compared."""
    healthy = facts["kubelet_healthy"] is not False and facts["api_ready"] is not False
    return healthy and not facts["drift_passes"]


def down_workers(nodes: Iterable[Mapping[str, Any]]) -> list[str]:
    """The workers that a run can go on without. If half of them are down, that is an outage, and there are none."""
    workers = [node for node in nodes if CONTROL_PLANE not in node["roles"]]
    down = [node["name"] for node in workers if node["long_down"]]
    return down if 2 * len(down) < len(workers) else []


def cluster_is_healthy(cluster: Mapping[str, Any]) -> bool:
    """Whether all nodes, control plane pods and etcd members are ready, except workers that are long down."""
    return (
        all(
            node["ready"] or (node.get("long_down") and CONTROL_PLANE not in node["roles"]) for node in cluster["nodes"]
        )
        and all(pod["ready"] for pod in cluster["components"])
        and not absent_components(cluster)
        and all(member["healthy"] for member in cluster["etcd"]["members"])
        and not cluster["etcd"]["error"]
    )
