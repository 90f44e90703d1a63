# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One observation of the cluster, shared by verification, upgrade gates, checks and diagnosis."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from typing import Any, TypeVar, cast

from .._core import http
from .._core.errors import KubeopsError
from .._kube.api import ApiClient, admin, object_path
from .._kube.fields import Fields, below
from .._kubeadm.cluster_probe import STATIC_PODS

TIMEOUT = 5.0
NODES = object_path("nodes", "")
# Most of a Node is the list of its images.
NODE_FIELDS = (
    "metadata",
    "spec",
    *below("status", "addresses", "allocatable", "capacity", "conditions", "daemonEndpoints", "features", "nodeInfo"),
    "status.runtimeHandlers",
)
Outcome = TypeVar("Outcome")


@dataclass
class _Part:
    """The outcome of one read: its result or its error."""

    lock: threading.Lock = field(default_factory=threading.Lock)
    outcome: object = None


@dataclass(frozen=True)
class ClusterState(ApiClient):
    """A read-only view of the API. Each part is read once, on demand, and every reader gets the same outcome.

    Errors are kept too, so an unreachable API server costs one timeout. To poll, create a new state each time.
    Readers share the objects of a list, and must not change them.
    """

    parts: dict[tuple[object, ...], _Part] = field(default_factory=dict, repr=False, compare=False)

    @classmethod
    def of(cls, client: ApiClient) -> ClusterState:
        """Start an observation with this client's credentials, or continue the one that it already is."""
        if isinstance(client, ClusterState):
            return client
        return cls(client.url, client.ca_file, client.identity_file, client.timeout, client.retries)

    def items(self, path: str, fields: Fields = ()) -> list[dict[str, Any]]:
        """Return the objects of a list. It is read once for each set of fields."""
        kept = fields or (NODE_FIELDS if path == NODES else ())
        return list(self._once(("items", path, kept), lambda: uncached(self).items(path, kept)))

    def nodes(self) -> list[dict[str, Any]]:
        """Return all Nodes."""
        return self.items(NODES)

    def static_pods(self) -> list[dict[str, Any]]:
        """Return the mirror Pods of the control plane."""
        return self.items(STATIC_PODS)

    def request(
        self,
        path: str,
        method: str = "GET",
        body: Mapping[str, Any] | None = None,
        headers: Mapping[str, str] | None = None,
    ) -> http.Response:
        """Return the first response to this request, or raise its error again."""
        _require_read(method, path, body)
        key = ("request", path, (headers or {}).get("Accept"))
        return self._once(key, lambda: uncached(self).request(path, headers=headers))

    def persistently(
        self, method: str, path: str, body: Mapping[str, Any] | None, headers: Mapping[str, str]
    ) -> http.Response:
        """Only the outcome of the last attempt is kept. Pages and metrics are too large to keep."""
        _require_read(method, path, body)
        read = partial(ApiClient.persistently, uncached(self), method, path, None, headers)
        return read() if "Accept" in headers else self._once(("get", path), read)

    def _once(self, key: tuple[object, ...], read: Callable[[], Outcome]) -> Outcome:
        part = self.parts.setdefault((self.url, *key), _Part())
        with part.lock:
            if part.outcome is None:
                try:
                    part.outcome = read()
                except KubeopsError as error:
                    part.outcome = error
        if isinstance(part.outcome, KubeopsError):
            raise part.outcome
        return cast("Outcome", part.outcome)


def _require_read(method: str, path: str, body: object) -> None:
    if method != "GET" or body is not None:
        raise TypeError(f"ClusterState is read-only: {method} {path}")


@contextmanager
def observe() -> Iterator[ClusterState]:
    """Yield a new observation through this control plane's API server; raises Refusal as admin() does."""
    with admin() as client:
        yield ClusterState.of(client)


def uncached(client: ApiClient, seconds: float = 0.0) -> ApiClient:
    """A client outside the observation, for dry runs, reviews and second attempts. seconds: another timeout."""
    return ApiClient(client.url, client.ca_file, client.identity_file, seconds or client.timeout, client.retries)


def get(client: ApiClient, url: str, headers: Mapping[str, str] | None = None) -> http.Response:
    """GET with the client's identity; any status is an answer."""
    return client.at(url).within(TIMEOUT).request("", headers=headers)
