# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""ServiceCIDR objects, which add Service addresses to the API servers' own range.

https://kubernetes.io/docs/tasks/network/extend-service-ip-ranges/
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from ipaddress import IPv4Network, IPv6Network, ip_address, ip_network
from typing import Any, TypedDict

from .._kube.api import ApiClient, object_path

GROUP = "networking.k8s.io/v1"
# The one that the API servers create from --service-cluster-ip-range.
DEFAULT = "kubernetes"
MANAGED_BY, US = "app.kubernetes.io/managed-by", "kubeops"


class Range(TypedDict):
    """One CIDR of the ServiceCIDR `name`. deleted: it gives out no addresses, and goes when none is in use."""

    name: str
    cidr: str
    ours: bool
    deleted: bool


def path(name: str = "") -> str:
    """Of one ServiceCIDR, or of all."""
    return object_path("servicecidrs", name, group=GROUP)


def read(api: ApiClient) -> list[Range]:
    """Empty before Kubernetes 1.33."""
    return [
        {
            "name": item["metadata"]["name"],
            "cidr": str(ip_network(cidr, strict=False)),
            "ours": item["metadata"].get("labels", {}).get(MANAGED_BY) == US,
            "deleted": "deletionTimestamp" in item["metadata"],
        }
        for item in api.items(path())
        for cidr in item["spec"].get("cidrs", ())
    ]


def extra(ranges: Iterable[Range]) -> list[str]:
    """The cluster's value of kubeops_extra_service_subnets (pure)."""
    return sorted(
        {
            service_range["cidr"]
            for service_range in ranges
            if service_range["name"] != DEFAULT and not service_range["deleted"]
        }
    )


def document(cidr: str) -> dict[str, Any]:
    """The ServiceCIDR for one subnet (pure)."""
    metadata = {"name": re.sub(r"\W+", "-", f"{US}-{cidr}"), "labels": {MANAGED_BY: US}}
    return {"apiVersion": GROUP, "kind": "ServiceCIDR", "metadata": metadata, "spec": {"cidrs": [cidr]}}


def holds(subnet: IPv4Network | IPv6Network, text: str) -> bool:
    """Whether a Service of this subnet can have the address (pure): PrefixContainsIP in pkg/api/servicecidr."""
    address = ip_address(text)
    return address in subnet and address != subnet[0] and (subnet.version == 6 or address != subnet[-1])
