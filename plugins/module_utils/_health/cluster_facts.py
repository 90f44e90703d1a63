# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes the cluster from one of its control planes. Reads only."""

from __future__ import annotations

from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from .._kube.api import admin, object_path
from .._kubeadm import own_etcd, stored_configuration
from .._kubeadm.cluster_probe import STATIC_PODS, component_summary, node_summary


def probe() -> dict[str, Any]:
    """Return the content of the fact kubeops_cluster; see the module's RETURN."""
    etcd = own_etcd.local_etcd()
    with admin() as api, ThreadPoolExecutor() as pool:
        api.require_healthy()
        nodes = pool.submit(api.items, object_path("nodes", ""))
        pods = pool.submit(api.items, STATIC_PODS)
        version = pool.submit(api.get, "/version")
        coredns = pool.submit(api.get, object_path("deployments", "coredns", "kube-system", "apps/v1"))
        members = pool.submit(etcd.members_with_health) if etcd else None
        config = stored_configuration.read(api)
        return {
            "schema": 1,
            "version": (version.result() or {}).get("gitVersion", ""),
            "endpoint": stored_configuration.endpoint(api),
            "nodes": [node_summary(item) for item in nodes.result()],
            "components": [component_summary(item) for item in pods.result()],
            "etcd_members": [member.as_dict() for member in members.result()] if members else [],
            "kubeadm_config": config,
            "coredns": deployment_summary(coredns.result()),
        }


def deployment_summary(deployment: Mapping[str, Any] | None) -> dict[str, Any]:
    """Reduce the CoreDNS Deployment; None means it is not installed."""
    if deployment is None:
        return {"installed": False, "image": "", "ready": 0, "wanted": 0}
    return {
        "installed": True,
        "image": deployment["spec"]["template"]["spec"]["containers"][0].get("image", ""),
        "ready": deployment.get("status", {}).get("readyReplicas", 0),
        "wanted": deployment["spec"].get("replicas", 1),
    }
