# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Calico's IP pools during a change of the pod subnet. A node selector decides from which pool a node's pods are.

https://docs.tigera.io/calico/latest/networking/ipam/migrate-pools
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping
from ipaddress import ip_network
from typing import Any

from ..._core.errors import KubeopsError
from ..._kube.api import MERGE_PATCH, ApiClient, object_path
from ..._network.cni.calico_probe import custom
from ..._network.cni.calico_settings import API, MANAGED
from .network_model import LABEL, Move

ALL = "all()"
RESERVATION = "kubeops-migration"


def reservation(ranges: Collection[str]) -> dict[str, Any]:
    """Keeps Calico from the addresses that the old pod network routes (pure)."""
    metadata = {"name": RESERVATION, "labels": MANAGED}
    return {"apiVersion": API, "kind": "IPReservation", "metadata": metadata, "spec": {"reservedCIDRs": sorted(ranges)}}


def serves_pods(spec: Mapping[str, Any]) -> bool:
    """Whether any pod may get an address from this pool by default (pure). See IPPoolSpec in Calico's API."""
    return (
        not spec.get("disabled")
        and spec.get("assignmentMode") != "Manual"
        and spec.get("namespaceSelector") in (None, "", ALL)
        and "Workload" in (spec.get("allowedUses") or ("Workload",))
    )


def model(specs: Iterable[Mapping[str, Any]], old: Iterable[str], cidr: str) -> Mapping[str, Any] | None:
    """The pool in the old subnets whose settings a new pool with this CIDR gets (pure)."""
    subnets = [ip_network(subnet) for subnet in old if (":" in subnet) == (":" in cidr)]
    return next(
        (spec for spec in specs if serves_pods(spec) and any(map(ip_network(spec["cidr"]).overlaps, subnets))), None
    )


def release(api: ApiClient) -> None:
    """Delete the reservation."""
    api.delete(object_path("ipreservations", RESERVATION, group=API))


def accept_both(api: ApiClient, move: Move) -> None:
    """Add the new pools, with the settings of an old one. Calico masquerades nothing between its pools."""
    pools = _by_cidr(api)
    for cidr in set(move.entry["added_pools"]) - set(pools):
        old = model((pool["spec"] for pool in pools.values()), move.entry["old"]["subnets"], cidr)
        if old is None and not move.forward:
            continue
        if old is None:
            fix = "put the old pod subnet back into the inventory, and run migrate_cluster again"
            raise KubeopsError(
                f"no IP pool in the old pod subnet gives out addresses, so {cidr} cannot copy it", fix=fix
            )
        spec = {**old, "cidr": cidr, "nodeSelector": f"has({LABEL})" if move.entry["retired_pools"] else ALL}
        metadata = {"name": f"kubeops-{re.sub('[^0-9a-f]+', '-', cidr)}", "labels": MANAGED}
        api.create(_path("ippools", ""), {"apiVersion": API, "kind": "IPPool", "metadata": metadata, "spec": spec})
    _select(api, move.entry["retired_pools"], f"!has({LABEL})")


def close_added(api: ApiClient, move: Move) -> None:
    """On the way back from a larger subnet, give no more addresses from what it has added."""
    if not move.forward and not move.entry["retired_pools"]:
        _select(api, move.entry["added_pools"], f"!{ALL}")


def finish(api: ApiClient, move: Move) -> None:
    """Keep the wanted pools for all nodes, and delete the others with their blocks, which no pod uses any more."""
    old, new = move.entry["retired_pools"], move.entry["added_pools"]
    kept, unused = (new, old) if move.forward else (old, new)
    _select(api, kept, ALL)
    for cidr, pool in _by_cidr(api).items():
        if cidr in unused:
            api.delete(_path("ippools", pool["metadata"]["name"]))
    for resource in ("blockaffinities", "ipamblocks"):
        for item in custom(api, resource):
            if any(ip_network(item["spec"]["cidr"]).overlaps(ip_network(cidr)) for cidr in unused):
                api.delete(_path(resource, item["metadata"]["name"]))


def _select(api: ApiClient, cidrs: Collection[str], selector: str) -> None:
    for cidr, pool in _by_cidr(api).items():
        if cidr in cidrs:
            api.patch(_path("ippools", pool["metadata"]["name"]), {"spec": {"nodeSelector": selector}}, MERGE_PATCH)


def _by_cidr(api: ApiClient) -> dict[str, Mapping[str, Any]]:
    return {pool["spec"]["cidr"]: pool for pool in custom(api, "ippools")}


def _path(resource: str, name: str) -> str:
    return object_path(resource, name, group=API)
