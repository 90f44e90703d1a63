# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the admission webhooks and aggregated APIs of a cluster, and whether they are served. Changes nothing."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from functools import cache
from typing import Any
from urllib.parse import quote

from .._kube.api import ApiClient, object_path
from .._kube.drain.model import pod as drained_pod
from .._kube.drain.model import selected
from .upgrade.webhooks import blocks, intercepts, webhook_summary

WEBHOOKS = ("validatingwebhookconfigurations", "mutatingwebhookconfigurations")
LABELS = ("metadata.name", "metadata.namespace", "metadata.labels")
API_SERVICES = "/apis/apiregistration.k8s.io/v1/apiservices"


def webhooks(api: ApiClient, *, only_used: bool = False) -> list[dict[str, Any]]:
    """The result of webhook_summary for every webhook, and its service as namespace/name (empty for a URL).

    only_used: leave out a webhook for pods that is down, but selects none, such as that of a retired Istio revision.
    Also add irreplaceable: the node, by pod, whose drain would leave the webhook down for ever.
    """
    serving = cache(lambda service: _serving(api, service) if service else None)
    found = [
        (configuration, webhook, _service(webhook.get("clientConfig", {})))
        for resource in WEBHOOKS
        for configuration in api.items(f"/apis/admissionregistration.k8s.io/v1/{resource}")
        for webhook in configuration.get("webhooks", [])
    ]
    rows = [{**webhook_summary(whole, hook, serving(service)), "service": service} for whole, hook, service in found]
    if not only_used:
        return rows
    return [
        {**row, "irreplaceable": _irreplaceable(api, hook, service) if _is_in_use(row) else {}}
        for row, (__, hook, service) in zip(rows, found)
        if not (blocks(row) and row["touches"] == ["pods"]) or _selects_a_pod(api, hook)
    ]


def blocking(api: ApiClient) -> dict[str, str]:
    """The Services, by webhook, whose lack of endpoints makes the API reject writes that an upgrade needs."""
    return {hook["name"]: hook["service"] for hook in webhooks(api, only_used=True) if blocks(hook)}


def _is_in_use(row: Mapping[str, Any]) -> bool:
    return bool(row["fails_closed"] and row["touches"] and row["serving"])


def _selects_a_pod(api: ApiClient, hook: Mapping[str, Any]) -> bool:
    """See ShouldCallHook in staging/src/k8s.io/apiserver/pkg/admission/plugin/webhook/generic/webhook.go."""

    def matching(resource: str, selector: str) -> Iterator[Mapping[str, Any]]:
        found = (item["metadata"] for item in api.each(object_path(resource, ""), LABELS))
        return (metadata for metadata in found if selected(hook.get(selector) or {}, metadata.get("labels") or {}))

    namespaces = {namespace["name"] for namespace in matching("namespaces", "namespaceSelector")}
    return bool(namespaces) and any(pod["namespace"] in namespaces for pod in matching("pods", "objectSelector"))


def _irreplaceable(api: ApiClient, hook: Mapping[str, Any], service: str) -> dict[str, str]:
    """The webhook's only ready pod with its node, if a drain evicts it and its replacement needs the webhook."""
    targets = [end.get("targetRef") or {} for end in _ready_endpoints(api, service)]
    # A dual-stack Service lists each pod twice.
    if len({target.get("name") for target in targets}) != 1 or targets[0].get("kind") != "Pod":
        return {}
    name = targets[0].get("namespace") or service.partition("/")[0]
    found, namespace = api.get(object_path("pods", targets[0]["name"], name)), api.get(object_path("namespaces", name))
    if not (found and namespace and intercepts(hook, found["metadata"], namespace["metadata"])):
        return {}
    pod = drained_pod(found)
    return {} if pod.stays else {pod.key: pod.node}


def _ready_endpoints(api: ApiClient, service: str) -> list[Mapping[str, Any]]:
    namespace, name = (quote(part, safe="") for part in service.split("/", 1))
    path = f"/apis/discovery.k8s.io/v1/namespaces/{namespace}/endpointslices"
    slices = api.items(f"{path}?labelSelector=kubernetes.io%2Fservice-name%3D{name}")
    return [
        end for part in slices for end in part.get("endpoints") or [] if end.get("conditions", {}).get("ready", True)
    ]


def _service(config: Mapping[str, Any]) -> str:
    service = config.get("service")
    return f"{service['namespace']}/{service['name']}" if service else ""


def _serving(api: ApiClient, service: str) -> bool | None:
    """Whether the Service has a ready endpoint; None for an ExternalName, which is called like a URL.

    See ResolveCluster in staging/src/k8s.io/apiserver/pkg/util/proxy/proxy.go.
    """
    if _ready_endpoints(api, service):
        return True
    namespace, name = (quote(part, safe="") for part in service.split("/", 1))
    found = api.get(f"/api/v1/namespaces/{namespace}/services/{name}") or {}
    return None if found.get("spec", {}).get("type") == "ExternalName" else False


def aggregated(api_services: Iterable[Mapping[str, Any]]) -> list[dict[str, Any]]:
    """Name, service, available and reason of the APIServices that a Service serves (pure)."""
    return [_aggregated(item) for item in api_services if item.get("spec", {}).get("service")]


def _aggregated(item: Mapping[str, Any]) -> dict[str, Any]:
    conditions = {condition["type"]: condition for condition in item.get("status", {}).get("conditions", [])}
    available = conditions.get("Available", {})
    return {
        "name": item["metadata"]["name"],
        "service": _service(item["spec"]),
        "available": available.get("status") == "True",
        "reason": available.get("message") or available.get("reason") or "it has no status yet",
    }
