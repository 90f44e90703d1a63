# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Verifies that this node's API server can read from and write to etcd.

/readyz does not show that. It has its own etcd client, and so has every resource (newETCD3Storage in
k8s.io/apiserver/pkg/storage/storagebackend/factory). After an etcd outage each one reconnects on its own gRPC back-off,
which grows to two minutes. So every stable built-in resource is read.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from functools import partial
from typing import Any

from .._core import clock, http
from .._core.errors import KubeopsError, Refusal
from .._core.finding import some
from .._kube.api import MERGE_PATCH, TOO_MANY_REQUESTS, ApiClient, admin, decoded, object_path
from .._kube.kubelet_api import as_kubelet
from . import probe

RULE = "api_server_without_storage"
NAME = "kubeops-storage-check"
BUILT_IN = "/apis/apiregistration.k8s.io/v1/apiservices?labelSelector=kube-aggregator.kubernetes.io/automanaged=onstart"
LEASES = object_path("leases", "", "kube-system", "coordination.k8s.io/v1")
LEASE = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": NAME}}
# The same on every API server, and the change under way may be the fix.
NO_SPACE = "database space exceeded"
NO_WEBHOOK = "failed calling webhook"
CLUSTER_WIDE = (NO_SPACE, NO_WEBHOOK)
# How an admission webhook and a ValidatingAdmissionPolicy reject a request.
DENIED = ("denied the request", "denied request")
REQUEST_SECONDS = 5.0
# An admission webhook may take 30 s to time out, and only then does the API server name it as the cause.
WRITE_SECONDS = 35.0
THREADS = 8
UNAUTHORIZED, SERVER_ERROR = 401, 500


def require_working(seconds: float, url: str = "", *, webhooks: bool = False) -> str:
    """Wait until reads and a write succeed. Raises Refusal with RULE if only /readyz does, else KubeopsError.

    url: of this node's API server, instead of the one in its manifest.
    webhooks: it reached the admission webhooks before a change, so it must reach them now.
    Returns why the write was rejected, if every API server would reject it; such a write is not required.
    """
    with admin() as client:
        # A server that still throttles is not ready for clients, so HTTP 429 must not be hidden by a retry.
        api, passed = replace(client, url=url or client.url, timeout=REQUEST_SECONDS, retries=False), set[str]()
        attempt = partial(_attempt, api, passed, webhooks=webhooks)
        failures, blocked = clock.watch(attempt, lambda seen: not seen[0], seconds, 0.5)
        if not failures:
            return blocked
        if not api.ready():
            raise KubeopsError(
                f"the API server is not ready after {seconds:g} s",
                seen=f"{api.url}/readyz did not return HTTP 200",
                fix="check the logs of kube-apiserver and etcd on this node, then run the playbook again",
            )
        raise Refusal(
            f"the API server reports that it is ready, but requests still fail after {seconds:g} s",
            seen=some(failures),
            fix="check etcd and restart kube-apiserver on this node, then run the playbook again; if it was taken out "
            "of the load balancers, it stays out until then",
            rule=RULE,
        )


def reaches_webhooks() -> bool:
    """Whether this node's API server admits a Lease, in a dry run."""
    try:
        with admin() as client:
            return not any(_send(client.within(REQUEST_SECONDS), "POST", f"{LEASES}?dryRun=All", LEASE))
    except KubeopsError:
        return False


def why_no_node_lease(server: str) -> str:
    """Why the whole cluster rejects this node's Lease; empty if it does not. The test write does not renew it."""
    path = object_path("leases", probe.own_node_name(), "kube-node-lease", "coordination.k8s.io/v1")
    marks = [{"metadata": {"annotations": {f"kubeops.io/{NAME}": value}}} for value in (clock.now().isoformat(), None)]
    try:
        with as_kubelet() as client:
            api, headers = client.at(server).within(WRITE_SECONDS), {"Content-Type": MERGE_PATCH}
            responses = (api.request(path, "PATCH", mark, headers) for mark in marks)
            return next(filter(None, (blocking(response) for response in responses)), "")
    except KubeopsError:
        return ""  # unusable credentials or no response are faults of this node or this API server


def blocking(response: http.Response) -> str:
    """The cause in a response to a write, if the cause is the same on every API server; else empty (pure)."""
    try:
        decoded(response, "a write", "")
    except KubeopsError as error:
        return error.seen if any(cause in error.seen for cause in (*CLUSTER_WIDE, *DENIED)) else ""
    return ""


def object_paths(root: str, discovery: Mapping[str, Any]) -> list[str]:
    """One object that does not exist, for each resource of an APIResourceList (pure).

    A GET without resourceVersion bypasses the watch cache, so etcd has to confirm that the object is missing.
    """
    return [
        f"{root}{'/namespaces/kube-system' if resource['namespaced'] else ''}/{resource['name']}/{NAME}"
        for resource in discovery.get("resources") or ()
        if "/" not in resource["name"] and {"get", "watch"} <= set(resource.get("verbs") or ())
    ]


def is_failure(status: int, text: str) -> bool:
    """Whether a response shows that this API server does not work. A denial by policy does not (pure)."""
    broken = status >= SERVER_ERROR or status in (UNAUTHORIZED, TOO_MANY_REQUESTS)
    return broken and not any(cause in text for cause in CLUSTER_WIDE)


def _attempt(api: ApiClient, passed: set[str], *, webhooks: bool) -> tuple[Sequence[str], str]:
    """The failures, and the cluster-wide cause of a rejected write."""
    failures = _read(api, passed)
    failures, blocked = (failures, "") if failures else _write(api.within(WRITE_SECONDS))
    return ([blocked], "") if webhooks and NO_WEBHOOK in blocked else (failures, blocked)


def _read(api: ApiClient, passed: set[str]) -> Sequence[str]:
    """passed: paths that were read before; they are not read again."""
    if not api.ready():
        return ["/readyz"]
    with ThreadPoolExecutor(THREADS) as pool:
        try:
            # A request for a beta version would count as use of a deprecated API, and block the next upgrade.
            roots = [
                _root(api_service["spec"])
                for api_service in api.items(BUILT_IN)
                if api_service["spec"]["version"][1:].isdigit()
            ]
            found = pool.map(lambda root: object_paths(root, api.get(root) or {}), roots)
            due = [path for paths in found for path in paths if path not in passed]
        except KubeopsError as error:
            return [f"discovery: {error.seen or error.what}"]
        reads = dict(zip(due, pool.map(lambda path: _send(api, "GET", path)[0], due)))
    passed.update(path for path, failure in reads.items() if not failure)
    return [failure for failure in reads.values() if failure]


def _write(api: ApiClient) -> tuple[list[str], str]:
    failure, blocked = _send(api, "POST", LEASES, LEASE)
    if not failure and not blocked:
        failure, blocked = _send(api, "DELETE", f"{LEASES}/{NAME}")
    return [failure] if failure else [], blocked


def _send(api: ApiClient, method: str, path: str, body: Mapping[str, Any] | None = None) -> tuple[str, str]:
    try:
        response = api.request(path, method, body)
    except KubeopsError as error:
        return f"{method} {path}: {error.seen or error.what}", ""
    failure = f"{method} {path}: HTTP {response.status}" if is_failure(response.status, response.text) else ""
    return failure, blocking(response)


def _root(service: Mapping[str, str]) -> str:
    return f"/apis/{service['group']}/{service['version']}" if service.get("group") else f"/api/{service['version']}"
