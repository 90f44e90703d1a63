# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads lists, Nodes, Pods and workloads from the Kubernetes API (pure). None stands for a missing object.

https://kubernetes.io/docs/reference/node/node-status/
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any


def items(listing: Mapping[str, Any] | None) -> list[dict[str, Any]]:
    """The objects of a list."""
    return list((listing or {}).get("items") or ())


def annotation(item: Mapping[str, Any], name: str) -> str:
    """An annotation of an object or of a pod template; empty if it is not set."""
    return str(((item.get("metadata") or {}).get("annotations") or {}).get(name, ""))


def containers(workload: Mapping[str, Any]) -> list[dict[str, Any]]:
    """The containers of a workload's pod template, init containers first."""
    pod = workload["spec"]["template"]["spec"]
    return [*pod.get("initContainers", ()), *pod["containers"]]


def internal_ips(node: Mapping[str, Any] | None) -> list[str]:
    """Addresses of a Node in the cluster's network, the primary one first."""
    return [entry["address"] for entry in _status(node, "addresses") if entry["type"] == "InternalIP"]


def ready_condition(found: Mapping[str, Any] | None) -> Mapping[str, Any]:
    """The Ready condition of a Node or Pod; empty if it has none yet."""
    return next((entry for entry in _status(found, "conditions") if entry["type"] == "Ready"), {})


def is_ready(found: Mapping[str, Any] | None) -> bool:
    """Whether a Node or Pod is Ready."""
    return ready_condition(found).get("status") == "True"


def is_lost(node: Mapping[str, Any] | None) -> bool:
    """Whether a Node's kubelet has stopped reporting, so that waiting for it is pointless.

    A Node that is only not Ready may be waiting for its pod network.
    """
    return ready_condition(node).get("status") == "Unknown"


def container_statuses(pod: Mapping[str, Any] | None) -> list[Mapping[str, Any]]:
    """The status of each container of a Pod, init containers first."""
    return [*_status(pod, "initContainerStatuses"), *_status(pod, "containerStatuses")]


def unready_reason(pod: Mapping[str, Any]) -> str:
    """Why a Pod is not Ready: what its containers wait for, or else the message of the first false condition."""
    waiting = [
        (container["name"], container["state"]["waiting"])
        for container in container_statuses(pod)
        if "waiting" in container["state"]
    ]
    reasons = "; ".join(f"{name}: {state.get('message') or state.get('reason')}" for name, state in waiting)
    messages = (
        condition["message"]
        for condition in _status(pod, "conditions")
        if condition["status"] != "True" and condition.get("message")
    )
    return reasons or next(messages, "it is not ready")


def _status(found: Mapping[str, Any] | None, name: str) -> list[Mapping[str, Any]]:
    return ((found or {}).get("status") or {}).get(name) or []


def is_tolerated(taint: Mapping[str, Any], tolerations: Iterable[Mapping[str, Any]]) -> bool:
    """As ToleratesTaint in k8s.io/api/core/v1/toleration.go."""
    return any(
        toleration.get("effect") in (None, "", taint["effect"])
        and toleration.get("key") in (None, "", taint["key"])
        and (toleration.get("operator") == "Exists" or toleration.get("value", "") == taint.get("value", ""))
        for toleration in tolerations
    )
