# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the test pods call besides each other: DNS and the API, through their Services and at each endpoint."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any, TypedDict

from ..._core import clock, simple_yaml
from ..._core.ip import bracket
from ..._kube.api import ApiClient, object_path
from ..._kubeadm import kubelet_settings
from . import probe
from .pods import Pod

SYSTEM = "kube-system"
CILIUM_GROUP = "cilium.io/v2"
# The policies that can select CoreDNS.
DNS_POLICIES = (
    object_path("networkpolicies", "", SYSTEM, "networking.k8s.io/v1"),
    object_path("ciliumnetworkpolicies", "", SYSTEM, CILIUM_GROUP),
    object_path("ciliumclusterwidenetworkpolicies", "", group=CILIUM_GROUP),
)


class Targets(TypedDict):
    """Options of node_paths."""

    dns_address: str
    dns_name: str
    dns_pods: list[Pod]
    dns_only_for_pods: bool
    api_address: str
    api_servers: list[str]


def read(api: ApiClient, rollout_seconds: float = 0) -> Targets:
    """The endpoints come from EndpointSlices, like those that kube-proxy uses.

    rollout_seconds: how long to wait for a rollout of CoreDNS, whose old pods would vanish during the test.
    """
    clock.until(lambda: not _rolling_out(api), rollout_seconds)
    domain = simple_yaml.scalar(kubelet_settings.config(), "clusterDomain") or "cluster.local"
    service = api.get(object_path("services", "kubernetes", "default")) or {}
    dns = _endpoints(api, SYSTEM, f"{probe.DNS_SERVICE},{probe.DNS_DEPLOYMENT}")
    pods = {end["targetRef"]["name"]: end for end, _part in dns if end.get("targetRef") and end.get("nodeName")}
    return {
        "dns_address": probe.dns_address(api),
        "dns_name": f"kubernetes.default.svc.{domain}",
        "dns_pods": [
            {"name": name, "node": end["nodeName"], "address": end["addresses"][0]} for name, end in pods.items()
        ],
        # A NetworkPolicy that admits all pods need not admit nodes.
        "dns_only_for_pods": any(map(api.items, DNS_POLICIES)),
        "api_address": str(service.get("spec", {}).get("clusterIP", "")),
        "api_servers": [
            f"{bracket(end['addresses'][0])}:{part['ports'][0]['port']}"
            for end, part in _endpoints(api, "default", "kubernetes")
        ],
    }


def _rolling_out(api: ApiClient) -> bool:
    item = api.get(object_path("deployments", probe.DNS_DEPLOYMENT, SYSTEM, "apps/v1"))
    if item is None:
        return False
    status = item.get("status", {})
    unseen = status.get("observedGeneration", 0) < item["metadata"]["generation"]
    return bool(unseen or status.get("updatedReplicas", 0) < status.get("replicas", 0))


def _endpoints(api: ApiClient, namespace: str, services: str) -> Iterator[tuple[Mapping[str, Any], Mapping[str, Any]]]:
    """The ready endpoints of these Services, each with its EndpointSlice. IPv4 comes last."""
    path = object_path("endpointslices", "", namespace, "discovery.k8s.io/v1")
    found = api.items(f"{path}?labelSelector=kubernetes.io/service-name+in+({services})")
    for part in sorted(found, key=lambda part: part["addressType"] == "IPv4"):
        ready = (end for end in part.get("endpoints") or () if (end.get("conditions") or {}).get("ready", True))
        yield from ((end, part) for end in ready if part.get("ports"))
