# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads a cluster from one of its control planes."""

from __future__ import annotations

from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from urllib.parse import quote

from ..._core import paths
from ..._core.errors import KubeopsError
from ..._core.ip import bracket
from ..._etcd.gateway import Gateway, loopback_url
from ..._etcd.model import Member
from ..._kube.api import ApiClient, object_path
from ..state import TIMEOUT, ClusterState, get
from . import addresses
from .model import THREADS, Api, Condition, Expected, Observed, SeenNode, nodes_from_api, static_pods_from_api

DNS_SERVICE = "kube-dns"  # its name for compatibility, whatever serves it
DNS_DEPLOYMENT = "coredns"
# https://kubernetes.io/docs/reference/using-api/api-concepts/#receiving-resources-as-tables
TABLE = "application/json;as=Table;v=v1;g=meta.k8s.io"
TABLE_ROWS = 2000
POD_TABLE = "includeObject=None&fieldSelector=status.phase%3DRunning%2Cspec.hostNetwork%3Dfalse"


def observe(client: ApiClient, expected: Expected) -> Observed:
    """Node objects, static pods, every API server, etcd and DNS."""
    client = ClusterState.of(client)
    places = [f"{bracket(node.address)}:{expected.api_port}" for node in expected.control_planes]
    places += [expected.endpoint] if expected.endpoint else []
    with ThreadPoolExecutor(THREADS) as pool:
        apis = pool.map(lambda place: api_server(client, place), places)
        members, etcd_error = _members() if expected.stacked_etcd else (None, "")
        return Observed(
            nodes=nodes(client),
            pods=static_pods_from_api({"items": client.static_pods()}),
            apis=dict(zip(places, apis)),
            members=members,
            etcd_error=etcd_error,
            dns=_dns(client) if expected.dns else Condition(True),
            dns_address=dns_address(client) if expected.dns else "",
            misplaced=misplaced_on(client, expected),
        )


def nodes(client: ApiClient) -> dict[str, SeenNode]:
    """Every Node of the cluster."""
    return nodes_from_api({"items": client.items(object_path("nodes", ""))})


def misplaced_on(client: ApiClient, expected: Expected) -> dict[str, tuple[str, ...]]:
    """The result of misplaced for the nodes that are verified."""
    wanted = {node.name for node in expected.nodes}
    looked_at = {name: node for name, node in nodes(client).items() if expected.whole or name in wanted}
    return {} if expected.node_ranges is False else misplaced(client, looked_at, expected.node_ranges)


def misplaced(
    client: ApiClient, listed: Mapping[str, SeenNode], node_ranges: bool | None
) -> dict[str, tuple[str, ...]]:
    """Pods with addresses from outside their node's range, by node.

    All pods are asked for as a table, a twentieth of their size; whole ones of suspected nodes alone.
    """
    if Path(paths.MIGRATION).exists():  # some nodes may have another pod network than the inventory
        node_ranges = None
    tables = client.pages(f"{object_path('pods', '')}?{POD_TABLE}", TABLE, TABLE_ROWS)
    found: dict[str, tuple[str, ...]] = {}
    for name in sorted({name for table in tables for name in addresses.suspects(table, listed)}):
        pods = pods_of(client, name)
        outside = addresses.misplaced(pods, listed[name])
        if node_ranges is None and addresses.by_other_rules(outside, listed[name]):
            return {}
        found.update({name: tuple(pod.label for pod in outside)} if outside else {})
    return found


def pods_of(client: ApiClient, node: str) -> list[addresses.Pod]:
    """Pods that run on a node."""
    selector = f"fieldSelector=spec.nodeName%3D{quote(node)}"
    return addresses.pods_from_api({"items": client.items(f"{object_path('pods', '')}?{selector}")})


def api_server(client: ApiClient, address: str) -> Api:
    try:
        ready = get(client, f"https://{address}/readyz?verbose=1")
        if ready.status != 200:
            failed = [line for line in ready.text.splitlines() if line.startswith("[-]")]
            return Api(Condition(False, f"HTTP {ready.status}: {'; '.join(failed) or ready.text[:200]}"))
        version: Mapping[str, Any] = client.at(f"https://{address}").within(TIMEOUT).get("/version") or {}
    except KubeopsError as error:
        return Api(Condition(False, str(error)))
    return Api(Condition(True), str(version.get("gitVersion", "")))


def _members() -> tuple[tuple[Member, ...] | None, str]:
    gateway = Gateway(loopback_url(), paths.ETCD_CA, paths.ETCD_CLIENT_CERT, paths.ETCD_CLIENT_KEY)
    try:
        return tuple(gateway.members_with_health()), ""
    except KubeopsError as error:
        return None, str(error)


def _dns(client: ApiClient) -> Condition:
    deployment = client.get(object_path("deployments", DNS_DEPLOYMENT, "kube-system", "apps/v1"))
    if deployment is None:
        return Condition(False, "there is no deployment coredns in kube-system")
    available = deployment.get("status", {}).get("availableReplicas", 0)
    wanted = deployment.get("spec", {}).get("replicas", 1)
    return Condition(available > 0, f"{available} of {wanted} replicas are available")


def dns_address(client: ApiClient) -> str:
    """The address of the DNS Service, which Kubespray names like the Deployment; empty if there is none."""
    services = (client.get(object_path("services", name, "kube-system")) for name in (DNS_SERVICE, DNS_DEPLOYMENT))
    return str(next(filter(None, services), {}).get("spec", {}).get("clusterIP", ""))
