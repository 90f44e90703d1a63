# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the API servers list every group, reach every kubelet, and accept each other's tokens. Changes nothing."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from itertools import product
from typing import Any

from ..._core.errors import KubeopsError
from ..._kube import api_object
from ..._kube.api import METADATA, ApiClient, object_path
from ..._kubeadm.cluster_probe import STATIC_PODS
from ..._kubeadm.guard import ENDPOINT
from ..diagnosis import services
from ..extensions import API_SERVICES
from ..state import uncached
from . import sample
from .sample import Item

# v2 exists since 1.30. v2beta1 has the same fields, and was removed in 1.33 (https://kep.k8s.io/3352).
DISCOVERY = ",".join(
    f"application/json;g=apidiscovery.k8s.io;v={v};as=APIGroupDiscoveryList" for v in ("v2", "v2beta1")
)
# This account has no permissions. Its token is not stored, and has the shortest lifetime that the API allows.
TOKEN = f"{object_path('serviceaccounts', 'default', 'kube-public')}/token"
TOKEN_REVIEWS = "/apis/authentication.k8s.io/v1/tokenreviews"
READY_SECONDS = 2.0
KUBELET_SECONDS = 4.0
MAX_LISTS = 200
MAX_FAILURES = 10


def ready(api: ApiClient) -> dict[str, ApiClient]:
    """A client for each API server that is ready, by Node name."""
    urls = {
        pod["spec"]["nodeName"]: f"https://{address}"
        for pod in api.items(STATIC_PODS)
        if (address := (pod["metadata"].get("annotations") or {}).get(ENDPOINT))
    }
    with ThreadPoolExecutor() as pool:
        states = list(pool.map(lambda url: api.at(url).within(READY_SECONDS).ready(), urls.values()))
    return {name: uncached(api.at(urls[name]), sample.REQUEST_SECONDS) for name, up in zip(urls, states) if up}


def kubelets(api: ApiClient) -> dict[str, Any]:
    """Tests the connection that kubectl logs and exec use, from each API server to each Ready Node."""
    servers = ready(api)
    nodes = [node["metadata"]["name"] for node in api.items(object_path("nodes", "")) if api_object.is_ready(node)]

    def test(pair: tuple[str, str]) -> str | None:
        server, path = servers[pair[0]].within(KUBELET_SECONDS), object_path("nodes", pair[1])
        try:
            answer = server.request(f"{path}/proxy/healthz/ping")
        except KubeopsError:
            # An overloaded API server is slow for every request.
            return f"no response within {KUBELET_SECONDS:g} s" if server.within(1.0).ready() else None
        return None if answer.status in (404, 429) else sample.short(sample.message(answer))

    results = sample.attempt(test, list(product(servers, nodes)))
    return {
        "servers": len(servers),
        "tested": len({node for _server, node in results}),
        "failures": [{"server": pair[0], "node": pair[1], "error": error} for pair, error in results.items() if error],
    }


def tokens(api: ApiClient) -> dict[str, Any]:
    """Has each API server issue a ServiceAccount token, and each review all of them."""
    servers, issued = ready(api), {}
    for name, server in servers.items():
        with suppress(KubeopsError):
            if found := server.create(TOKEN, {"spec": {"expirationSeconds": 600}}):
                issued[name] = found["status"]["token"]

    def test(pair: tuple[str, str]) -> str | None:
        try:
            status = (servers[pair[1]].create(TOKEN_REVIEWS, {"spec": {"token": issued[pair[0]]}}) or {})["status"]
        except KubeopsError:
            return None
        return "" if status.get("authenticated") else sample.short(status.get("error") or "not authenticated")

    results = sample.attempt(test, list(product(issued, servers)))
    return {
        "tested": len({server for _issuer, server in results}),
        "failures": [
            {"issuer": pair[0], "server": pair[1], "error": error} for pair, error in results.items() if error
        ],
    }


def groups(api: ApiClient) -> dict[str, Any]:
    """Lists a few objects of each API group. That fails if they cannot be decrypted, decoded or converted."""
    discovered = api_object.items(api.send("GET", "/apis", headers={"Accept": DISCOVERY}))
    registered = {api_service["metadata"]["name"]: api_service for api_service in api.items(API_SERVICES)}
    paths = {name: object_path(name, "") for name in ("secrets", "configmaps")}
    paths.update(listing for group in discovered for listing in _lists(group, registered))
    client = uncached(api, sample.REQUEST_SECONDS)

    def test(name: str) -> str | None:
        try:
            answer = client.request(f"{paths[name]}?limit=20", headers={"Accept": METADATA.format("List")})
        except KubeopsError:
            return None
        error = sample.message(answer)
        lasting = "conversion webhook" in error or (answer.status == 500 and "etcdserver:" not in error)
        return error if lasting or not error else None

    results = sample.attempt(test, list(paths)[:MAX_LISTS])
    failed = [(name, error) for name, error in results.items() if error][:MAX_FAILURES]
    return {
        "tested": len({name.partition(".")[2] for name in results}),
        "failures": [{"resource": name, "error": sample.short(e), "backend": _converter(api, e)} for name, e in failed],
    }


def _lists(group: Item, registered: Mapping[str, Item]) -> Iterator[tuple[str, str]]:
    """Name and path of each custom resource, or of one built-in resource. Aggregated APIs have a condition instead.

    A request for a built-in beta version would count as use of a deprecated API before an upgrade.
    """
    name = group["metadata"]["name"]
    for preferred in (group.get("versions") or [])[:1]:
        version = preferred["version"]
        labels = registered.get(f"{version}.{name}", {}).get("metadata", {}).get("labels") or {}
        managed = labels.get("kube-aggregator.kubernetes.io/automanaged")
        resources = [
            resource["resource"]
            for resource in preferred.get("resources", ())
            if "list" in (resource.get("verbs") or ())
        ]
        if managed != "true":
            resources = resources[:1] if managed and version[1:].isdigit() else []
        yield from ((f"{resource}.{name}", f"/apis/{name}/{version}/{resource}") for resource in resources)


def _converter(api: ApiClient, error: str) -> dict[str, Any]:
    found = re.search(r"conversion webhook.*https://([\w-]+)\.([\w-]+)\.svc", error)
    return dict(services.backend(api, f"{found[2]}/{found[1]}")) if found else {}
