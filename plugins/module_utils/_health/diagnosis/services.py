# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Services without endpoints, the pods and workloads behind them, and external addresses. Read-only."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any
from urllib.parse import quote

from ..._kube.api import ApiClient, object_path
from ..._kubeadm import logs
from ..job.sample import age
from ..system_objects.addon_probe import ACTIVE
from .parts import Backend, Claim

# Services without endpoints that are examined. More are not needed to find a cause.
MAX_IDLE = 20
START_SECONDS = 120
KINDS = ("deployment", "statefulset")
DISCOVERY = "discovery.k8s.io/v1"
APPS = "apps/v1"
SERVICE_OF = "kubernetes.io/service-name"


def idle(api: ApiClient) -> list[Backend]:
    """Services whose pods stay unready, or are missing although no workload was scaled to zero.

    A headless Service only lists pods, and often none: Prometheus has one for each component that a cluster may run.
    """
    slices = api.items(f"/apis/{DISCOVERY}/endpointslices", ("metadata.labels", "endpoints.conditions.ready"))
    every = api.items(object_path("services", ""), ("spec.selector", "spec.type", "spec.clusterIP"))
    found = without_endpoints((service for service in every if service["spec"].get("clusterIP") != "None"), slices)
    if len(found) > MAX_IDLE:
        paths = (object_path(f"{kind}s", "", group=APPS) for kind in KINDS)
        workloads = (
            item for path in paths for item in api.items(path, ("spec.replicas", "spec.template.metadata.labels"))
        )
        stopped = [item for item in workloads if item["spec"].get("replicas") == 0]
        found.sort(key=lambda service: any(_selects(service, item) for item in stopped))
    with ThreadPoolExecutor(MAX_IDLE) as pool:
        examined = pool.map(partial(_behind, api), found[:MAX_IDLE])
        return [service for service in examined if not (service["stopped"] or service["starting"])]


def claims(api: ApiClient) -> list[Claim]:
    """The external addresses of all Services."""
    return [claim for service in api.each(object_path("services", "")) for claim in claims_of(service)]


def claims_of(service: Mapping[str, Any]) -> list[Claim]:
    """kube-proxy catches connections to these on every node: newBaseServiceInfo in pkg/proxy/serviceport.go."""
    spec, name = service["spec"], f"{service['metadata']['namespace']}/{service['metadata']['name']}"
    ingress = service.get("status", {}).get("loadBalancer", {}).get("ingress", ())
    fields = {
        "spec.externalIPs": spec.get("externalIPs", ()),
        "status.loadBalancer.ingress": [end["ip"] for end in ingress if "ip" in end and end.get("ipMode") != "Proxy"],
    }
    ports = [port["port"] for port in spec.get("ports", ()) if port["protocol"] == "TCP"]
    return [
        {"name": name, "field": field, "address": address, "ports": ports}
        for field, addresses in fields.items()
        for address in addresses
    ]


def without_endpoints(
    services: Iterable[Mapping[str, Any]], slices: Iterable[Mapping[str, Any]]
) -> list[Mapping[str, Any]]:
    """Services with a selector and no ready endpoint."""
    served = {
        (part["metadata"]["namespace"], part["metadata"].get("labels", {}).get(SERVICE_OF))
        for part in slices
        if any((end.get("conditions") or {}).get("ready", True) for end in part.get("endpoints") or ())
    }
    return [
        service
        for service in services
        if service["spec"].get("selector")
        and service["spec"].get("type") != "ExternalName"
        and (service["metadata"]["namespace"], service["metadata"]["name"]) not in served
    ]


def backend(api: ApiClient, name: str) -> Backend:
    """What is behind the Service NAMESPACE/NAME. serving: whether it has a ready endpoint, or needs none."""
    namespace, _slash, own = name.partition("/")
    service = api.get(object_path("services", own, namespace))
    if service is None:
        return {"name": name, "exists": False, "serving": False}
    query = quote(f"{SERVICE_OF}={own}", safe="")
    slices = api.items(f"{object_path('endpointslices', '', namespace, DISCOVERY)}?labelSelector={query}")
    if not without_endpoints([service], slices):
        return {"name": name, "exists": True, "serving": True}
    return {**_behind(api, service), "exists": True, "serving": False}


def _behind(api: ApiClient, service: Mapping[str, Any]) -> Backend:
    """The pods that match its selector. Without any, the workload that has no replicas, or that cannot create them."""
    namespace, selector = service["metadata"]["namespace"], service["spec"]["selector"]
    text = ",".join(f"{key}={value}" for key, value in selector.items())
    pods = api.items(f"{object_path('pods', '', namespace)}?{ACTIVE}&labelSelector={quote(text, safe='')}")
    workloads = {
        f"{kind}/{item['metadata']['name']}": item
        for kind in (() if pods else KINDS)
        for item in api.items(object_path(f"{kind}s", "", namespace, APPS))
        if _selects(service, item)
    }
    return {
        "name": f"{namespace}/{service['metadata']['name']}",
        "selector": text,
        "pods": [f"{pod['metadata']['name']}: {_reasons(pod)}" for pod in pods[:3]],
        "starting": bool(pods) and all(map(_is_in_rollout, pods)),
        "stopped": next((name for name, item in workloads.items() if item["spec"].get("replicas") == 0), ""),
        "failure": next(filter(None, (_failure(name, item) for name, item in workloads.items())), ""),
    }


def _selects(service: Mapping[str, Any], workload: Mapping[str, Any]) -> bool:
    return service["metadata"]["namespace"] == workload["metadata"]["namespace"] and bool(
        service["spec"]["selector"].items() <= (workload["spec"]["template"]["metadata"].get("labels") or {}).items()
    )


def _is_in_rollout(pod: Mapping[str, Any]) -> bool:
    if deleted := pod["metadata"].get("deletionTimestamp"):
        return age(deleted) < START_SECONDS
    restarted = any(container["restartCount"] for container in pod["status"].get("containerStatuses", ()))
    starts = _reasons(pod).endswith(("ContainerCreating", "PodInitializing", "not ready"))
    return starts and not restarted and age(pod["metadata"]["creationTimestamp"]) < START_SECONDS


def _reasons(pod: Mapping[str, Any]) -> str:
    """Why it is not ready, without the messages, which can have an application's log, command or variables."""
    containers = pod["status"].get("containerStatuses", ())
    reasons = (state.get("reason") for container in containers for state in container.get("state", {}).values())
    return ", ".join(filter(None, reasons)) or f"{pod['status']['phase']}, but not ready"


def _failure(name: str, workload: Mapping[str, Any]) -> str:
    """Why a Deployment's pods cannot be created, such as a quota or an admission error."""
    found = [
        condition
        for condition in workload.get("status", {}).get("conditions", ())
        if condition["type"] == "ReplicaFailure"
    ]
    return str(logs.entry(0, f"{name}: {found[0].get('message')}")["text"]) if found else ""
