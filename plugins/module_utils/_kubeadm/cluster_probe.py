# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds and summarises the cluster's Nodes and control plane pods. Reads only."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from .._kube import api_object, static_pod
from .._kube.api import ApiClient

ROLE_PREFIX = "node-role.kubernetes.io/"
STATIC_PODS = "/api/v1/namespaces/kube-system/pods?labelSelector=tier%3Dcontrol-plane"
CONTROL_PLANE_NODES = "/api/v1/nodes?labelSelector=node-role.kubernetes.io%2Fcontrol-plane"
# The kubelet's message if only the pod network is missing; several errors would be listed in brackets.
# https://github.com/kubernetes/kubernetes/blob/v1.36.0/pkg/kubelet/nodestatus/setters.go (ReadyCondition)
ONLY_NETWORK = "container runtime network not ready"


def absent(control_planes: Iterable[str], pods: Iterable[Mapping[str, Any]]) -> list[tuple[str, str]]:
    """Return node and component of the static pods that these control planes lack (pure).

    Pods are component summaries. A removed manifest leaves no pod that could be unready. etcd is expected on every
    control plane if any of them runs it.
    """
    there = {(pod["node"], pod["component"]) for pod in pods}
    etcd = ("etcd",) if any(component == "etcd" for _node, component in there) else ()
    wanted = [(node, component) for node in control_planes for component in (*static_pod.KUBERNETES, *etcd)]
    return [place for place in wanted if place not in there]


def other_members(api: ApiClient, without: str) -> list[str]:
    """Return the addresses of the other control planes that run a member of etcd."""
    pods = api.items(STATIC_PODS)
    return [
        pod["status"]["hostIP"]
        for pod in pods
        if component_summary(pod)["component"] == "etcd"
        and pod.get("spec", {}).get("nodeName") != without
        and pod.get("status", {}).get("hostIP")
    ]


def node_summary(node: Mapping[str, Any]) -> dict[str, Any]:
    """Reduce a Node to the fields that roles use."""
    metadata, spec, status = node["metadata"], node.get("spec", {}), node.get("status", {})
    labels = metadata.get("labels", {})
    conditions = {entry["type"]: entry["status"] for entry in status.get("conditions", [])}
    info = status.get("nodeInfo", {})
    return {
        "name": metadata["name"],
        "ready": api_object.is_ready(node),
        "version": info.get("kubeletVersion", ""),
        "runtime_version": info.get("containerRuntimeVersion", ""),
        "roles": sorted(name[len(ROLE_PREFIX) :] for name in labels if name.startswith(ROLE_PREFIX)),
        "addresses": [{"type": entry["type"], "address": entry["address"]} for entry in status.get("addresses", [])],
        "labels": labels,
        "taints": spec.get("taints", []),
        "unschedulable": bool(spec.get("unschedulable", False)),
        "conditions": conditions,
        "pod_cidrs": spec.get("podCIDRs", []),
    }


def component_summary(pod: Mapping[str, Any]) -> dict[str, Any]:
    """Reduce a control plane pod to the fields that show its health.

    Only the Ready condition is updated when the kubelet or the machine is down; container statuses become stale.
    """
    statuses = pod.get("status", {}).get("containerStatuses", [])
    return {
        "name": pod["metadata"]["name"],
        "node": pod.get("spec", {}).get("nodeName", ""),
        "component": pod["metadata"].get("labels", {}).get("component", ""),
        "image": pod["spec"]["containers"][0].get("image", ""),
        "ready": api_object.is_ready(pod),
        "restarts": sum(entry.get("restartCount", 0) for entry in statuses),
    }
