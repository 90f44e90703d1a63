# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The control plane endpoint after a take-over, and the variables for it (pure).

Without loadbalancer_apiserver, Kubespray's endpoint is the first control plane node, and nodes use nginx-proxy
(kube_apiserver_global_endpoint in its role kubespray_defaults).
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from ....module_utils._core.ip import bracket
from ....module_utils._core.mappings import merge, without
from ....module_utils._network.load_balancer.model import LOOPBACK
from ..._inventory.model import parse_endpoint
from ..charts.cilium_values import ENDPOINT, VARIABLE
from .from_kubespray import LOCAL_BALANCER

LOCAL_HOSTS = ("localhost", LOOPBACK)
# Kubespray's k8sServiceHost before 2.30. The chart then takes the endpoint from the ConfigMap cluster-info.
AUTOMATIC = "auto"


def variables(endpoint: str, api_port: int, control_planes: Collection[str], *, proxied: bool) -> dict[str, Any]:
    """Local load balancers replace nginx-proxy, or a single node's API server. Otherwise the load balancer stays.

    control_planes: their names and addresses. proxied: some nodes have nginx-proxy.
    """
    address, port = parse_endpoint(endpoint) or ("", 0)
    single = address in (*LOCAL_HOSTS, *control_planes) and port == api_port
    return dict(LOCAL_BALANCER) if single or (proxied and address != LOOPBACK) else {}


def old(published: str, api_port: int, endpoint: str) -> list[str]:
    """The endpoints that clients leave. published: the one in kubeadm's configuration."""
    known = dict.fromkeys([published, *(f"{name}:{api_port}" for name in LOCAL_HOSTS)])
    return [place for place in known if place != endpoint]


def cilium(given: Mapping[str, Any], published: str, api_port: int, endpoint: str) -> dict[str, Any]:
    """An adopted Cilium follows. Without kube-proxy, it gets kubeops_endpoint if it has no address of its own."""
    entry = given.get(VARIABLE) or {}
    host, port = ((entry.get("values") or {}).get(key) for key in ENDPOINT)
    used = published if host == AUTOMATIC else f"{bracket(str(host))}:{port}"
    if given.get("kubeops_cni") != "cilium" or used not in old(published, api_port, endpoint):
        return {}
    if "kube-proxy" in given.get("kubeops_addons", ["kube-proxy"]):
        return {VARIABLE: merge(entry, {"values": dict(zip(ENDPOINT, map(str, parse_endpoint(endpoint) or ())))})}
    return {VARIABLE: without(entry, [("values", key) for key in ENDPOINT])}
