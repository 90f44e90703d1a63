# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads one cluster of the fleet through kubectl. Changes nothing. docs/fleet/cluster_role.yml lists the requests."""

from __future__ import annotations

import os
import re
from collections import Counter
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import dataclass, replace
from functools import partial
from http import HTTPStatus
from typing import Any

from ....module_utils._core import clock
from ....module_utils._core.errors import KubeopsError
from ....module_utils._core.finding import URL_LOGIN
from ....module_utils._health import extensions
from ....module_utils._health.check.cluster import KUBE_SYSTEM, uid
from ....module_utils._health.upgrade.cluster import deprecated
from ....module_utils._kube.api import ApiClient, decoded
from ....module_utils._kube.drain import model as drain
from ....module_utils._kube.drain import predict
from ....module_utils._kube.drain.read import BUDGETS
from ....module_utils._kube.static_pod import image_tag
from ....module_utils._kubeadm.cluster_probe import STATIC_PODS, component_summary, node_summary
from ....module_utils._version.model import KUBE_PROXY
from ..._rules.fleet.distributions import is_mark
from ..._rules.fleet.model import KUBECONFIG, LOGIN, PLUGIN, UNREACHABLE, UNREADABLE, UNTRUSTED, Context, Failure, Seen
from . import served
from .kubectl import Kubectl, Proxy

# A cluster that responds, but slowly, gets this many timeouts in all.
TIMEOUTS = 12
REASON_LENGTH = 400
PROXIES = f"/api/v1/namespaces/kube-system/pods?labelSelector=k8s-app%3D{KUBE_PROXY}"
Item = Mapping[str, Any]
# The API server's and Rancher's names for a client without a valid login.
_ANONYMOUS = re.compile(r'User "system:(anonymous|unauthenticated)"')
# wrapCmdRunErrorLocked in client-go's plugin/pkg/client/auth/exec/exec.go; the second form is that of a path.
_NO_PLUGIN = re.compile(r"exec: (?:executable (.+?) not found|fork/exec (.+?): no such file)")


@dataclass(frozen=True)
class Api(ApiClient):
    """A list that the cluster does not serve is an error, because it would look empty."""

    def _may_lack(self, path: str) -> bool:
        return False


def look(kubectl: Kubectl, seen: Seen, timeout: float) -> Seen:
    """Add what the cluster shows. Errors become part of the result."""
    context = seen.context
    if seen.failure or not context:
        return seen
    with ThreadPoolExecutor(1) as pool:
        handshake = pool.submit(_softly, {"served": lambda: served.certificate(context, os.environ, timeout)})
        seen = _through_kubectl(kubectl, seen, context, timeout)
        parts, unread, __ = handshake.result()
    return replace(seen, parts={**seen.parts, **parts}, unread={**seen.unread, **unread})


def _through_kubectl(kubectl: Kubectl, seen: Seen, context: Context, timeout: float) -> Seen:
    deadline = clock.monotonic() + TIMEOUTS * timeout
    try:
        with (
            kubectl.proxy(context, TIMEOUTS * timeout) as proxy,
            closing(Api(proxy.url, "", "", timeout).kept()) as api,
        ):
            if failure := _failure(api, proxy, context):
                return replace(seen, failure=failure)
            if failure := _read_failure(api):
                return replace(seen, failure=failure, parts=_softly({"version": partial(_version, api)})[0])
            parts, unread, failed = _softly({name: partial(read, api) for name, read in PARTS.items()}, deadline)
            if not parts:
                return replace(seen, failure=Failure(LOGIN, f"every request is rejected: {unread['version']}"))
            # Some gateways do not pass /metrics on.
            return replace(seen, parts=parts, unread=unread, failed=tuple(sorted(failed - {"deprecated_apis"})))
    except KubeopsError as error:
        return replace(seen, failure=Failure(KUBECONFIG, _short(error.seen or error.what)))


def _failure(api: Api, proxy: Proxy, context: Context) -> Failure | None:
    """Why the first request fails. kubectl returns its own errors as HTTP 500 with a text."""
    try:
        answer = api.request("/version")
    except KubeopsError:
        stderr = proxy.last_error()
        who = "the server or the login plugin" if context.login.kind == "plugin" else "the server"
        return Failure(
            LOGIN if stderr else UNREACHABLE, _short(f"{who} did not respond in {api.timeout:g} s. {stderr}")
        )
    if answer.status == HTTPStatus.FORBIDDEN or (answer.status == HTTPStatus.OK and b'"gitVersion"' in answer.body):
        return None
    if answer.status == HTTPStatus.UNAUTHORIZED:
        return Failure(LOGIN, "the server rejects the credentials, which may have expired (HTTP 401)")
    if absent := _NO_PLUGIN.search(answer.text):
        return Failure(PLUGIN, _short(absent[1] or absent[2]))
    if "getting credentials" in answer.text:
        return Failure(LOGIN, _short(proxy.last_error() or answer.text))
    if answer.status == HTTPStatus.INTERNAL_SERVER_ERROR:
        return Failure(UNTRUSTED if "x509:" in answer.text else UNREACHABLE, _short(answer.text))
    return Failure(UNREACHABLE, _short(f"/version returned no version, but HTTP {answer.status}: {answer.text}"))


def _read_failure(api: Api) -> Failure | None:
    """Why no object can be read. /version needs neither etcd nor a login, and lists may come from a cache."""
    try:
        api.get(KUBE_SYSTEM)
    except KubeopsError as error:
        status = error.details.get("status")
        if status == HTTPStatus.UNAUTHORIZED or _ANONYMOUS.search(error.seen):
            return Failure(LOGIN, _short(f"the server does not recognize the credentials ({error.seen})"))
        if failing := _failing_checks(api):
            return Failure(UNREADABLE, _short(f"the API server's readiness checks fail: {failing}"))
        if status != HTTPStatus.FORBIDDEN:
            return Failure(UNREADABLE, _reason(error))
    except ValueError:
        return Failure(UNREADABLE, "the server's response is not JSON")
    return None


def _failing_checks(api: Api) -> str:
    """By default, every user may read /readyz."""
    try:
        return ", ".join(re.findall(r"^\[-\](\S+) failed", api.request("/readyz").text, re.MULTILINE))
    except KubeopsError:
        return ""


def _softly(
    parts: Mapping[str, Callable[[], Any]], deadline: float = float("inf")
) -> tuple[dict[str, Any], dict[str, str], set[str]]:
    """Return the results, the reason for each read that has none, and the reads that the server failed."""
    found, unread, failed = {}, {}, set()

    def attempt(name: str) -> None:
        try:
            found[name] = parts[name]()
        except Exception as error:  # whatever a server returns, the other parts and clusters are still reported
            late = clock.monotonic() > deadline
            unread[name] = "the cluster is too slow; raise check_fleet_timeout" if late else _reason(error)
            details = error.details if isinstance(error, KubeopsError) else {}
            if details.get("no_answer") or details.get("status") not in (None, HTTPStatus.FORBIDDEN):
                failed.add(name)

    for name in parts:
        attempt(name)
    return found, unread, failed


def _reason(error: Exception) -> str:
    if not isinstance(error, KubeopsError):
        return _short(f"{type(error).__name__}: {error}")
    if error.details.get("no_answer"):
        return "the server did not respond; raise check_fleet_timeout if it is slow"
    if error.details.get("status") == HTTPStatus.FORBIDDEN:
        return _short(f"permission missing: {error.seen.rpartition('forbidden: ')[2]}")
    return _short(": ".join(filter(None, (error.what, error.seen))))


def _short(text: str) -> str:
    return URL_LOGIN.sub("//***@", " ".join(text.split()))[:REASON_LENGTH]


def _version(api: Api) -> str:
    return str((api.get("/version") or {})["gitVersion"])


def _marks(item: Item) -> list[str]:
    metadata = item["metadata"]
    texts = (*metadata.get("labels", ()), *metadata.get("annotations", ()), item.get("spec", {}).get("providerID", ""))
    return [text for text in texts if is_mark(text)]


def _nodes(api: Api) -> list[Item]:
    return [
        {**node_summary(node), "marks": _marks(node), "os_image": node["status"]["nodeInfo"]["osImage"]}
        for node in api.each("/api/v1/nodes")
    ]


def _components(api: Api) -> list[Item]:
    """Control plane pods and kube-proxy, where the distribution runs them as pods with kubeadm's labels."""
    pods = [_component(pod) for pod in api.each(STATIC_PODS)]
    return [*pods, *({**_component(pod), "component": KUBE_PROXY} for pod in api.each(PROXIES))]


def _component(pod: Item) -> Item:
    found = component_summary(pod)
    tag = image_tag(found["image"])
    # The tags of cloud-controller-managers and of etcd are not Kubernetes versions.
    known = found["component"].startswith("kube-") or not found["component"]
    return {"node": found["node"], "component": found["component"], "tag": tag if known else "", "marks": _marks(pod)}


def _deprecated_apis(api: Api) -> list[dict[str, str]]:
    answer = api.request("/metrics", headers={"Accept": "text/plain"})
    if answer.status != HTTPStatus.OK:
        decoded(answer, "GET", "/metrics")
    if b"\napiserver_request_total{" not in answer.body:
        raise KubeopsError("/metrics does not return the metrics of an API server")
    found = {tuple(labels.items()) for labels in deprecated(answer.text)}
    return [dict(labels) for labels in sorted(found)]


def _apis(api: Api) -> Item:
    services = api.items(extensions.API_SERVICES)
    return {
        "names": [service["metadata"]["name"] for service in services],
        "aggregated": extensions.aggregated(services),
    }


def _budgets(api: Api) -> predict.Seen:
    """Pods are read only where a budget allows no eviction, or budgets could overlap."""
    budgets = tuple(drain.budget(item) for item in api.each(BUDGETS))
    numbers = Counter(budget.namespace for budget in budgets)
    namespaces = {budget.namespace for budget in budgets if budget.allowed < 1 or numbers[budget.namespace] > 1}
    pods = (drain.pod(item) for name in sorted(namespaces) for item in api.each(f"/api/v1/namespaces/{name}/pods"))
    return predict.Seen((), tuple(pod for pod in pods if any(budget.covers(pod) for budget in budgets)), budgets)


PARTS: Mapping[str, Callable[[Api], Any]] = {
    "version": _version,
    "uid": uid,
    "nodes": _nodes,
    "components": _components,
    "deprecated_apis": _deprecated_apis,
    "webhooks": extensions.webhooks,
    "apis": _apis,
    "budgets": _budgets,
}
