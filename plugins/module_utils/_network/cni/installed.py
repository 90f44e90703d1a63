# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognizes the pod networks of a cluster, whoever installed them."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ..._core import files
from ..._core.ip import bracket
from .bridge import CONFLIST

# By the name of their DaemonSet.
BY_DAEMON_SET = {
    "calico-node": "calico", "canal": "canal", "cilium": "cilium", "kube-flannel": "flannel",
    "kube-flannel-ds": "flannel", "kube-router": "kube-router", "antrea-agent": "antrea", "weave-net": "weave",
    "kube-ovn-cni": "kube-ovn", "kindnet": "kindnet", "aws-node": "aws-vpc-cni", "azure-cns": "azure-cni",
}  # fmt: skip
HTTPS_PORT = 443
MOVE_CILIUM = (
    "remove k8sServiceHost and k8sServicePort from kubeops_cilium if it has them, and run create_cluster; if another "
    "tool manages Cilium, set them to the control plane endpoint there"
)


def networks(daemon_sets: Iterable[Mapping[str, Any]]) -> list[str]:
    """Their names. bridge has no DaemonSet, so this node's configuration counts."""
    found = {BY_DAEMON_SET.get(item["metadata"]["name"], "") for item in daemon_sets}
    return sorted({*found, "bridge" if files.read_text(CONFLIST) else ""} - {""})


def direct_endpoints(pods: Iterable[Mapping[str, Any]]) -> list[str]:
    """The endpoints, as host:port, that these pods or pod templates use instead of the Service kubernetes."""
    found = set()
    for container in (container for pod in pods for container in pod["spec"]["containers"]):
        given = {entry["name"]: entry.get("value") for entry in container.get("env") or ()}
        name, port = given.get("KUBERNETES_SERVICE_HOST"), given.get("KUBERNETES_SERVICE_PORT") or HTTPS_PORT
        if name:
            found.add(f"{bracket(name)}:{port}")
    return sorted(found)
