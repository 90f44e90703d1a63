# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The client of the Kubernetes API for modules.

It avoids kubectl, which costs a process and a tenth of a second for each call.
"""

from __future__ import annotations

import json
import os
import re
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, TypeVar
from urllib.parse import parse_qsl, quote

from .._core import clock, files, http, paths
from .._core.errors import KubeopsError, Refusal
from . import kubeconfig, retry, static_pod
from .fields import Fields, only_metadata, reduced

TIMEOUT_SECONDS = 10.0
STRATEGIC_PATCH = "application/strategic-merge-patch+json"
MERGE_PATCH = "application/merge-patch+json"
# For changes to kubeadm's add-ons. Those of any other field manager count as manual changes before an upgrade.
AS_KUBEADM = "?fieldManager=kubeadm"
# The field manager of the patches that the diagnosis prints. Manifests and charts overwrite its fields. With their own
# name, a patch would still conflict (BuildManagerIdentifier in k8s.io/apimachinery's pkg/util/managedfields/internal).
FIX_MANAGER = "kubeops-diagnosis"
NOT_FOUND = 404
CONFLICT = 409
GONE = 410
TOO_MANY_REQUESTS = retry.TOO_MANY_REQUESTS
JSON = "application/json"
# Objects in one response. 250 pods are about 2 MB, and ten times that when decoded.
PAGE = 250
# For Accept: the metadata of an object, or of a "List". The response has no data of a Secret.
METADATA = "application/json;as=PartialObjectMetadata{};g=meta.k8s.io;v=v1"
API_SERVER_MANIFEST = f"{paths.MANIFESTS}/kube-apiserver.yaml"
# Every cluster serves these groups, so HTTP 404 for one of their lists is an error.
_ALWAYS_SERVED = ("/api/v1/", "/apis/apps/v1/", "/apis/policy/v1/")
_POD = re.compile(r"/api/v1/namespaces/[^/]+/pods/[^/]+")

Client = TypeVar("Client", bound="ApiClient")


@dataclass(frozen=True)
class ApiClient:
    """Sends requests to one API server. identity_file holds the client certificate and key; timeout is in seconds.

    retries: whether requests are repeated; see request and send. A probe that measures availability turns it off.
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
        """Return an object, None where it does not exist. Lists are read with items or each."""
        return self.send("GET", path)

    def text(self, path: str, accept: str = "*/*") -> str:
        """Return a document that is not an object, such as /metrics. Raises KubeopsError for every error."""
        answer = self.persistently("GET", path, None, {"Accept": accept})
        _require_success(answer, "GET", path)
        return answer.text

    def items(self, path: str, fields: Fields = ()) -> list[dict[str, Any]]:
        """Return the objects of a list; see each."""
        return list(self.each(path, fields))

    def each(self, path: str, fields: Fields = (), page: int = PAGE) -> Iterator[dict[str, Any]]:
        """Yield the objects of a list; none where the cluster does not know their kind. Other errors are raised.

        fields: what to keep of each object; see fields.py. A list that grows with the number of pods needs them.
        """
        accept = f"{METADATA.format('List')},{JSON}" if only_metadata(fields) else JSON
        for listing in self.pages(path, accept, page):
            if "items" not in listing:
                raise KubeopsError(f"the API server's response to GET {path} is not a list")
            found = listing.pop("items") or []
            found = reduced(found, fields) if fields else found
            yield from found

    def pages(self, path: str, accept: str = JSON, page: int = PAGE) -> Iterator[dict[str, Any]]:
        """Yield a list or a table in parts. A path with its own limit asks for a sample, which is the first part.

        If the list takes so long that its version is compacted, it continues at the current one:
        handleCompactedErrorForPaging in k8s.io/apiserver/pkg/storage/etcd3/errors.go.
        """
        is_sample = bool(re.search(r"[?&]limit=", path))
        first = path if is_sample else f"{path}{'&' if '?' in path else '?'}limit={page}"
        following, expired = first, False
        while following:
            answer = self.persistently("GET", following, None, {"Accept": accept})
            if answer.status == NOT_FOUND and following == first and self._may_lack(path):
                return
            expired = answer.status == GONE and not expired and b'"continue"' in answer.body
            if not expired:
                _require_success(answer, "GET", path)
            listing = _parsed(answer, "GET", path)
            token = "" if is_sample else listing.get("metadata", {}).get("continue")
            following = f"{first}&continue={quote(token, safe='')}" if token else ""
            if not expired:
                yield listing

    def _may_lack(self, path: str) -> bool:
        """Whether HTTP 404 for this list means that the cluster has no such objects."""
        return not path.startswith(_ALWAYS_SERVED)

    def create(self, path: str, body: Mapping[str, Any]) -> dict[str, Any] | None:
        """Create an object below a collection's path; None where its namespace or its kind does not exist."""
        return self.send("POST", path, body)

    def patch(self, path: str, body: Mapping[str, Any], kind: str = STRATEGIC_PATCH) -> dict[str, Any] | None:
        """Patch an object; None where it does not exist."""
        return self.send("PATCH", path, body, {"Content-Type": kind})

    def delete(self, path: str) -> bool:
        """Delete an object; False where there was none.

        A pod's replacement may get its name at once, so a UID keeps a second attempt from deleting that one too.
        """
        where, __, query = path.partition("?")
        if not _POD.fullmatch(where):
            return self.send("DELETE", path) is not None
        # A DELETE with a body ignores the options in its URL.
        options = {name: int(value) if value.isdecimal() else value for name, value in parse_qsl(query)}
        pod = self.get(where)
        return pod is not None and self._delete_if(where, {"uid": pod["metadata"]["uid"]}, **options)

    def delete_unchanged(self, path: str, seen: Mapping[str, Any]) -> bool:
        """Delete an object unless it has changed since it was read; False if it is gone or has changed."""
        return self._delete_if(path, {"resourceVersion": seen["metadata"]["resourceVersion"]})

    def _delete_if(self, path: str, preconditions: Mapping[str, str], **options: object) -> bool:
        try:
            return self.send("DELETE", path, {"preconditions": preconditions, **options}) is not None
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
        if not self._recovers():
            raise Refusal(
                "the API server on this control plane node is not ready",
                seen=f"{self.url}/readyz did not return HTTP 200",
                fix="use another control plane node",
                rule="control_plane_not_healthy",
            )

    def _recovers(self) -> bool:
        """/readyz fails during an etcd election too."""
        try:
            return self.persistently("GET", "/readyz", None, {}).status == 200
        except KubeopsError:
            return False

    def request(
        self,
        path: str,
        method: str = "GET",
        body: Mapping[str, Any] | None = None,
        headers: Mapping[str, str] | None = None,
    ) -> http.Response:
        """Return the response with any HTTP status; raises KubeopsError if the server does not respond.

        It is for probes, which judge the status themselves. Only a throttled request is repeated.
        """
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

    def send(
        self, method: str, path: str, body: Mapping[str, Any] | None = None, headers: Mapping[str, str] | None = None
    ) -> dict[str, Any] | None:
        """Return the object in the response; None for HTTP 404. Raises KubeopsError for other errors.

        After a server error or an interrupted response, a request is repeated if that is safe. A server that is down or
        hangs gets no second attempt.
        """
        return decoded(self.persistently(method, path, body, headers or {}), method, path)

    def persistently(
        self, method: str, path: str, body: Mapping[str, Any] | None, headers: Mapping[str, str]
    ) -> http.Response:
        """No attempt begins later than one timeout after the first."""
        repeatable = self.retries and retry.is_repeatable(method, body, headers.get("Content-Type", JSON))
        deadline, repeated = clock.monotonic() + self.timeout, False
        for pause in (*(retry.PAUSES if repeatable else ()), self.timeout):
            outcome = self._attempt(method, path, body, headers)
            if isinstance(outcome, http.Response) and not retry.is_transient(outcome):
                return self._own_work(outcome, method, path, body) if repeated else outcome
            seconds = max(pause, retry.retry_after(outcome) if isinstance(outcome, http.Response) else 0)
            if seconds >= min(self.timeout, deadline - clock.monotonic()):
                break
            time.sleep(seconds)
            repeated = True
        if isinstance(outcome, KubeopsError):
            raise outcome
        return outcome

    def _attempt(
        self, method: str, path: str, body: Mapping[str, Any] | None, headers: Mapping[str, str]
    ) -> http.Response | KubeopsError:
        """The response, or the error if it was interrupted."""
        try:
            answer = self.request(path, method, body, headers)
        except KubeopsError as error:
            if error.details.get("interrupted"):
                return error
            raise
        # A proxy can end a response early without breaking HTTP. Decoding here too would double the cost of a list.
        cut = answer.status < 300 and answer.body.startswith(b"{") and not _is_closed(answer.body)
        return _invalid(answer, method, path) if cut else answer

    def _own_work(self, answer: http.Response, method: str, path: str, body: Mapping[str, Any] | None) -> http.Response:
        """A repeated write is rejected if the attempt that seemed to fail was applied. That is a success."""
        if method == "DELETE" and answer.status == NOT_FOUND:
            return http.Response(200, {}, b"{}")
        if method == "DELETE" or answer.status != CONFLICT or not body:
            return answer
        where = path.partition("?")[0] + (f"/{quote(body['metadata']['name'])}" if method == "POST" else "")
        live = self.request(where)
        return live if live.status == 200 and retry.is_applied(body, _parsed(live, "GET", where)) else answer


def retried(send: Callable[[], http.Response], seconds: float) -> http.Response:
    """Send a request, and repeat it while the server throttles it and the pauses add up to at most so many seconds."""
    answer = send()
    while 0 < (pause := retry.throttled(answer)) <= seconds:
        time.sleep(pause)
        seconds -= pause
        answer = send()
    return answer


def decoded(answer: http.Response, method: str, path: str) -> dict[str, Any] | None:
    """Return the object in a response; None for HTTP 404. Raises KubeopsError for other errors."""
    if answer.status == NOT_FOUND:
        return None
    _require_success(answer, method, path)
    return _parsed(answer, method, path)


def _require_success(answer: http.Response, method: str, path: str) -> None:
    if not 200 <= answer.status < 300:
        raise KubeopsError(
            f"the API server refused {method} {path}",
            seen=f"HTTP {answer.status}: {_message(answer.text)}",
            fix="check the log of that kube-apiserver; if it has just started, run again",
            details={"status": answer.status},
        )


def _parsed(answer: http.Response, method: str, path: str) -> dict[str, Any]:
    try:
        found = json.loads(answer.body)
    except ValueError as error:
        raise _invalid(answer, method, path) from error
    if not isinstance(found, dict):
        raise _invalid(answer, method, path)
    return found


def _is_closed(body: bytes) -> bool:
    """Whether JSON is complete. If all its braces are paired, it is taken to be."""
    if body.count(b"{") == body.count(b"}"):
        return True
    try:
        json.loads(body)
    except ValueError:
        return False
    return True


def _invalid(answer: http.Response, method: str, path: str) -> KubeopsError:
    """The body is not shown, because it may be a Secret."""
    return KubeopsError(
        f"the API server's response to {method} {path} is incomplete or is not JSON",
        seen=f"HTTP {answer.status} with {len(answer.body)} bytes",
        fix="check the log of that kube-apiserver, and of a proxy or load balancer in front of it, then run again",
    )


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
