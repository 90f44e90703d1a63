# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Admission webhooks and aggregated APIs that the API server cannot reach. Changes nothing."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

from ..._core.errors import KubeopsError
from ..._kube.api import MERGE_PATCH, ApiClient, object_path
from ..._kubeadm import logs
from ..state import uncached
from . import services
from .containers import NAMESPACES

CONFIGURATIONS = ("validatingwebhookconfiguration", "mutatingwebhookconfiguration")
ADMISSION = "admissionregistration.k8s.io/v1"
COORDINATION = "coordination.k8s.io/v1"
API_SERVICES = "/apis/apiregistration.k8s.io/v1/apiservices"
# A webhook may take 30 s to time out.
DRY_RUN_SECONDS = 35.0
MAX_NAMESPACES = 10
# ErrCallingWebhook in staging/src/k8s.io/apiserver/pkg/util/webhook/error.go. A policy's denial reads differently.
_CALL_FAILED = re.compile(
    r'failed calling webhook \\?"(?P<name>[^"\\]+)\\?": (?P<error>.*?)"?(?:,"reason":.*)?$', re.DOTALL
)
# It passes every level of Pod Security admission, which runs before validating webhooks.
POD = {
    "apiVersion": "v1",
    "kind": "Pod",
    "metadata": {"generateName": "kubeops-dry-run-"},
    "spec": {
        "securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}},
        "containers": [
            {
                "name": "none",
                "image": "none",
                "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
            }
        ],
    },
}


def webhooks(api: ApiClient, node: str) -> list[dict[str, Any]]:
    """The webhooks with failurePolicy Fail that do not respond, each with the writes that it was seen to block.

    Endpoints alone do not show that: they are outdated while the webhook keeps the controller manager from its Lease.
    """
    closed = [
        hook
        for kind in CONFIGURATIONS
        for item in api.items(object_path(f"{kind}s", "", group=ADMISSION))
        for hook in failing_closed(kind, item)
    ]
    if not closed:
        return []
    names = sorted({hook["service"] for hook in closed if hook["service"]})
    backends = {name: services.backend(api, name) for name in names}
    namespaces = [name.partition("/")[0] for name in names][:MAX_NAMESPACES]
    return unreachable(closed, backends, _dry_runs(uncached(api, DRY_RUN_SECONDS), node, namespaces))


def failing_closed(kind: str, configuration: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    """A configuration's webhooks that reject requests while they are down (pure). A URL's query can be a secret."""
    for hook in configuration.get("webhooks") or ():
        service = hook["clientConfig"].get("service")
        if hook.get("failurePolicy", "Fail") == "Fail" and hook.get("rules"):
            yield {
                "kind": kind,
                "configuration": configuration["metadata"]["name"],
                "name": hook["name"],
                "timeout": hook.get("timeoutSeconds", 10),
                "resources": sorted({name for rule in hook["rules"] for name in rule.get("resources", ())}),
                "service": f"{service['namespace']}/{service['name']}" if service else "",
                "host": "" if service else hook["clientConfig"]["url"].split("/")[2],
            }


def unreachable(
    hooks: Sequence[Mapping[str, Any]], backends: Mapping[str, Mapping[str, Any]], responses: Mapping[str, str]
) -> list[dict[str, Any]]:
    """Those without endpoints, those that failed a dry run, and those on the same server (pure).

    A response names only the first webhook that failed.
    """
    failed = {write: found for write, text in responses.items() if (found := _CALL_FAILED.search(text))}
    names = {found["name"] for found in failed.values()}
    servers = {(hook["service"], hook["host"]) for hook in hooks if hook["name"] in names}
    return [
        {
            **hook,
            "backend": backends.get(hook["service"], {}),
            "blocks": [write for write, found in failed.items() if found["name"] == hook["name"]],
            "error": next((_text(found["error"]) for found in failed.values() if found["name"] == hook["name"]), ""),
        }
        for hook in hooks
        if (hook["service"], hook["host"]) in servers or backends.get(hook["service"], {}).get("serving") is False
    ]


def _text(message: str) -> str:
    return str(logs.entry(0, message.replace('\\"', '"'))["text"])


def _dry_runs(api: ApiClient, node: str, namespaces: Iterable[str]) -> dict[str, str]:
    """The responses to writes that every cluster needs. With dryRun, webhooks are called and nothing is stored."""
    lease = partial(object_path, "leases", group=COORDINATION)
    writes = {
        "the controller manager's Lease": ("PATCH", lease("kube-controller-manager", "kube-system")),
        "the Leases of Nodes": ("PATCH", lease(node, "kube-node-lease")),
        "changes to Nodes": ("PATCH", object_path("nodes", node)),
        **{
            f"new pods in {name}": ("POST", object_path("pods", "", name))
            for name in ("default", *NAMESPACES, *namespaces)
        },
    }

    def send(write: tuple[str, str]) -> str:
        method, path = write
        body, headers = (POD, {}) if method == "POST" else ({}, {"Content-Type": MERGE_PATCH})
        try:
            return api.request(f"{path}?dryRun=All", method, body, headers).text
        except KubeopsError:
            return ""  # says nothing about a webhook

    with ThreadPoolExecutor(len(writes)) as pool:
        return dict(zip(writes, pool.map(send, writes.values())))


def aggregated_apis(api: ApiClient) -> list[dict[str, Any]]:
    """The APIServices of other servers that are not available."""
    found = [api_service for item in api.items(API_SERVICES) if (api_service := unavailable(item))]
    return [{**extension, "backend": services.backend(api, extension["service"])} for extension in found]


def unavailable(item: Mapping[str, Any]) -> dict[str, str] | None:
    """Name, Service and reason of an APIService; None if it is available or built in (pure)."""
    service, conditions = item["spec"].get("service"), item.get("status", {}).get("conditions", ())
    down = next(
        (condition for condition in conditions if condition["type"] == "Available" and condition["status"] == "False"),
        None,
    )
    if not (service and down):
        return None
    return {
        "name": item["metadata"]["name"],
        "service": f"{service['namespace']}/{service['name']}",
        "reason": _text(f"{down.get('reason')}: {down.get('message')}"),
    }
