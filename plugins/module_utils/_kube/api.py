# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The client of the Kubernetes API for modules.

It avoids kubectl, which costs a process and a tenth of a second for each call.
"""

from __future__ import annotations

import json
import os
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, TypeVar
from urllib.parse import quote

from .._core import files, http, paths
from .._core.errors import KubeopsError, Refusal
from . import api_object, kubeconfig, static_pod

TIMEOUT_SECONDS = 10.0
STRATEGIC_PATCH = "application/strategic-merge-patch+json"
MERGE_PATCH = "application/merge-patch+json"
# For changes to kubeadm's add-ons. Those of any other field manager count as manual changes before an upgrade.
AS_KUBEADM = "?fieldManager=kubeadm"
NOT_FOUND = 404
CONFLICT = 409
TOO_MANY_REQUESTS = 429
# For Accept: the metadata of an object, or of a "List". The response has no data of a Secret.
METADATA = "application/json;as=PartialObjectMetadata{};g=meta.k8s.io;v=v1"
API_SERVER_MANIFEST = f"{paths.MANIFESTS}/kube-apiserver.yaml"

Client = TypeVar("Client", bound="ApiClient")


@dataclass(frozen=True)
class ApiClient:
    """Sends requests to one API server. identity_file holds the client certificate and key; timeout is in seconds.

    retries: whether a throttled request is repeated, for at most another timeout.
    connection: see kept. Without one, each request has its own.
    """

    url: str
    ca_file: str
    identity_file: str
    timeout: float = TIMEOUT_SECONDS
    retries: bool = True
    connection: http.KeptConnection | None = None

    def at(self, url: str) -> ApiClient:
        """Return a client with the same credentials for another API server."""
        return replace(self, url=url, connection=None)

    def within(self, seconds: float) -> ApiClient:
        """Return a client with another timeout."""
        return replace(self, timeout=seconds, connection=None)

    def kept(self: Client, server_name: str | None = None, connect_timeout: float | None = None) -> Client:
        """Return a client for one thread that sends all requests over one connection. The caller must close it.

        server_name: the name that the server's certificate must have, instead of the URL's host.
        """
        without_tls = self.url.startswith(http.SOCKET_SCHEME)
        context = http.tls_context(self.ca_file, self.identity_file, self.identity_file, insecure=without_tls)
        connection = http.KeptConnection(self.url, context, self.timeout, server_name, connect_timeout)
        return replace(self, connection=connection)

    def close(self) -> None:
        """Close the kept connection. The next request opens a new one."""
        if self.connection:
            self.connection.close()

    def get(self, path: str) -> dict[str, Any] | None:
        """Return an object or a list, None where it does not exist."""
        return self._send("GET", path)

    def items(self, path: str) -> list[dict[str, Any]]:
        """Return the objects of a list; none where the cluster does not know their kind."""
        return api_object.items(self.get(path))

    def create(self, path: str, body: Mapping[str, Any]) -> dict[str, Any] | None:
        """Create an object below a collection's path; None where its namespace or its kind does not exist."""
        return self._send("POST", path, body)

    def patch(self, path: str, body: Mapping[str, Any], kind: str = STRATEGIC_PATCH) -> dict[str, Any] | None:
        """Patch an object; None where it does not exist."""
        return self._send("PATCH", path, body, kind)

    def delete(self, path: str) -> bool:
        """Delete an object; False where there was none."""
        return self._send("DELETE", path) is not None

    def delete_unchanged(self, path: str, seen: Mapping[str, Any]) -> bool:
        """Delete an object unless it has changed since it was read; False if it is gone or has changed."""
        options = {"preconditions": {"resourceVersion": seen["metadata"]["resourceVersion"]}}
        try:
            return self._send("DELETE", path, options) is not None
        except KubeopsError as error:
            if error.details.get("status") == CONFLICT:
                return False
            raise

    def evict(self, pod: str, namespace: str, uid: str, options: Mapping[str, Any] | None = None) -> bool:
        """Evict the pod with this UID through the Eviction API; False if it is gone. options: DeleteOptions.

        https://kubernetes.io/docs/concepts/scheduling-eviction/api-eviction/
        """
        body = {
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": {"name": pod, "namespace": namespace},
            "deleteOptions": {"preconditions": {"uid": uid}, **(options or {})},
        }
        return self.create(f"{object_path('pods', pod, namespace)}/eviction", body) is not None

    def ready(self) -> bool:
        """Tell whether this API server says it is ready."""
        try:
            return self.request("/readyz").status == 200
        except KubeopsError:
            return False

    def require_healthy(self) -> None:
        """Raise Refusal unless this API server is ready."""
        if not self.ready():
            raise Refusal(
                "the API server on this control plane node is not ready",
                seen=f"{self.url}/readyz did not return HTTP 200",
                fix="use another control plane node",
                rule="control_plane_not_healthy",
            )

    def request(
        self,
        path: str,
        method: str = "GET",
        body: Mapping[str, Any] | None = None,
        headers: Mapping[str, str] | None = None,
    ) -> http.Response:
        """Return the response with any HTTP status; raises KubeopsError if the server does not respond."""
        text = None if body is None else json.dumps(body)
        sent = {"Accept": "application/json, */*", "Content-Type": "application/json", **(headers or {})}

        def send() -> http.Response:
            if self.connection:
                return self.connection.request(method, path, sent, text)
            return http.request(
                self.url + path,
                method=method,
                body=text,
                headers=sent,
                ca_file=self.ca_file,
                cert_file=self.identity_file,
                key_file=self.identity_file,
                timeout=self.timeout,
            )

        return retried(send, self.timeout if self.retries else 0)

    def _send(
        self, method: str, path: str, body: Mapping[str, Any] | None = None, content_type: str = "application/json"
    ) -> dict[str, Any] | None:
        return decoded(self.request(path, method, body, {"Content-Type": content_type}), method, path)


def retried(send: Callable[[], http.Response], seconds: float) -> http.Response:
    """Send a request, and repeat it while the server throttles it and the pauses add up to at most so many seconds."""
    answer = send()
    while 0 < (pause := retry_after(answer)) <= seconds:
        time.sleep(pause)
        seconds -= pause
        answer = send()
    return answer


def retry_after(answer: http.Response) -> int:
    """Seconds after which the server asks for the same request again; 0 if it does not (pure).

    API Priority and Fairness, and a watch cache that is still loading, return HTTP 429 with Retry-After before they
    process a request. So can an eviction that a PodDisruptionBudget rejects (createTooManyRequestsError in
    pkg/registry/core/pod/storage/eviction.go), but that is a result, which the caller has to see.
    """
    seconds = answer.headers.get("retry-after", "")
    if answer.status != TOO_MANY_REQUESTS or not seconds.isdecimal() or '"DisruptionBudget"' in answer.text:
        return 0
    return max(1, int(seconds))


def decoded(answer: http.Response, method: str, path: str) -> dict[str, Any] | None:
    """Return the object in a response; None for HTTP 404. Raises KubeopsError for other errors."""
    if answer.status == NOT_FOUND:
        return None
    if not 200 <= answer.status < 300:
        raise KubeopsError(
            f"the API server refused {method} {path}",
            seen=f"HTTP {answer.status}: {_message(answer.text)}",
            fix="check the log of that kube-apiserver; if it has just started, run again",
            details={"status": answer.status},
        )
    found: dict[str, Any] = json.loads(answer.body)
    return found


@contextmanager
def admin() -> Iterator[ApiClient]:
    """Yield a client with this control plane's admin.conf and its own API server.

    Raises Refusal if this is not a control plane node, or it has no usable admin.conf.
    """
    if files.read_text(API_SERVER_MANIFEST) is None:
        raise Refusal(
            "this host is not a control plane node",
            seen=f"{API_SERVER_MANIFEST} is missing",
            fix="run this on a host of the group control_plane that is part of the cluster",
            rule="not_a_control_plane",
        )
    text = files.read_text(paths.ADMIN_CONF)
    with authenticated(own_url() or kubeconfig.server(text or ""), _identity(text)) as client:
        yield client


@contextmanager
def authenticated(url: str, pem: str) -> Iterator[ApiClient]:
    """Yield a client that trusts the cluster CA and presents this certificate and key, kept in a 0600 file on tmpfs."""
    Path(paths.RUN).mkdir(mode=0o700, parents=True, exist_ok=True)
    with tempfile.NamedTemporaryFile("w", dir=paths.RUN, encoding="ascii") as handle:
        handle.write(pem)
        handle.flush()
        yield ApiClient(url, paths.CA_CERT, handle.name)


def _identity(text: str | None) -> str:
    """Return certificate and key of an admin.conf; it may have been removed, or use another authentication method."""
    try:
        pem = kubeconfig.identity(text or "", paths.ADMIN_CONF).pem
    except KubeopsError:
        pem = ""
    if not pem:
        raise Refusal(
            "admin.conf is required to query the cluster",
            seen=f"{paths.ADMIN_CONF} {'is missing' if text is None else 'embeds no client certificate'}",
            fix="restore it for the duration of the run, or generate one with kubeadm init phase kubeconfig admin",
            rule="admin_conf_missing",
        )
    return pem


def approve_csr(client: ApiClient, path: str, reason: str, message: str) -> None:
    """Approve the CertificateSigningRequest at this path."""
    condition = {"type": "Approved", "status": "True", "reason": reason, "message": message}
    client.patch(f"{path}/approval", {"status": {"conditions": [condition]}}, MERGE_PATCH)


def config_map_data(client: ApiClient, name: str, namespace: str = "kube-system") -> dict[str, str]:
    """Return the data of a ConfigMap; empty where it does not exist."""
    return dict((client.get(object_path("configmaps", name, namespace)) or {}).get("data") or {})


def own_url() -> str:
    """Return the URL of this node's API server from its current manifest; empty if that has no address."""
    return static_pod.local_url(static_pod.parse(files.read_text(API_SERVER_MANIFEST) or ""))


def ready_url() -> str:
    """Return the URL of this node's own API server if it is ready, else nothing.

    Commands that use it, instead of the endpoint in admin.conf, work while the load balancers do not. So it has
    to pass their check: an API server whose etcd was bootstrapped empty is ready too, but has no cluster-info.

    They obey a proxy, whose exceptions may name only the endpoint. More exceptions are not an option: kubeadm copies
    them into the manifests (GetProxyEnvVars in cmd/kubeadm/app/util/env.go).
    """
    if os.environ.get("HTTPS_PROXY") or os.environ.get("https_proxy"):
        return ""
    try:
        with admin() as api:
            return api.url if api.ready() and api.get(object_path("configmaps", "cluster-info", "kube-public")) else ""
    except KubeopsError:
        return ""


def object_path(resource: str, name: str, namespace: str = "", group: str = "") -> str:
    """Return the path of an object: nodes, or a namespaced resource."""
    root = f"/apis/{group}" if group else "/api/v1"
    inside = f"/namespaces/{quote(namespace)}" if namespace else ""
    return f"{root}{inside}/{resource}" + (f"/{quote(name)}" if name else "")


def _message(text: str) -> str:
    try:
        return str(json.loads(text).get("message", text))
    except (ValueError, AttributeError):
        return text[:300]
