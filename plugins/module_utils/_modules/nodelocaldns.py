# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module nodelocaldns."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from typing import Any

from .._core import files
from .._core.module_call import Call
from .._core.runner import Runner
from .._kube.api import MERGE_PATCH, ApiClient, admin, object_path
from .._kube.workload import APPS
from .._operations.take_over import dns_cache_removal as removal
from .._operations.take_over import model, resolver
from .._operations.take_over.dns_cache import DNS_CACHE, NAMESPACE

OPTIONS: dict[str, Any] = {
    "nodes": {"type": "dict", "default": {}},
    "replaced": {"type": "bool", "default": False},
    "address": {"type": "str"},
    "instead": {"type": "list", "elements": "str", "default": []},
}
CONFIG = object_path("configmaps", DNS_CACHE, NAMESPACE)
# The ConfigMap comes last, because it tells a repeated run that work is left.
OBJECTS = (
    *(object_path("daemonsets", name, NAMESPACE, APPS) for name in (f"{DNS_CACHE}-second", DNS_CACHE)),
    object_path("serviceaccounts", DNS_CACHE, NAMESPACE),
    CONFIG,
)
WORKLOADS = {"pods": "", "deployments": APPS, "daemonsets": APPS, "statefulsets": APPS, "cronjobs": "batch/v1"}
STORAGE = {"persistentvolumes": "", "storageclasses": "storage.k8s.io/v1"}


def run(module: Call) -> dict[str, Any]:
    """Edit this node's resolver. Or plan, change the cluster's objects, and return the edits for the nodes."""
    params = module.params
    if params["address"]:
        if not module.check_mode:
            resolver.remove(Runner(module), params["address"], params["instead"])
        return {"changed": True}
    with admin() as api:
        api.require_healthy()
        config = api.get(CONFIG)
        if not config:
            return {"changed": False, "plan": [], "edits": [], "stays": []}
        planned = removal.plan(_observe(api, config, params["nodes"]), replaced=params["replaced"])
        for step in () if module.check_mode else planned.steps:
            if step.action == removal.UPDATE:
                _keep(f"{DNS_CACHE}-corefile.json", config)
                api.patch(CONFIG, {"data": step.data}, MERGE_PATCH)
            elif step.action == removal.DELETE:
                _keep(f"{DNS_CACHE}.json", [found for path in OBJECTS if (found := api.get(path))])
                for path in OBJECTS:
                    api.delete(path)
    edits = [step.data for step in planned.steps if step.action == removal.EDIT]
    return {**planned.as_result(), "warnings": [], "edits": edits, "stays": list(planned.warnings)}


def _observe(api: ApiClient, config: Mapping[str, Any], facts: Mapping[str, Any]) -> removal.Seen:
    def each(resources: Mapping[str, str]) -> Iterator[tuple[str, Mapping[str, Any]]]:
        for resource, group in resources.items():
            for item in api.each(object_path(resource, "", group=group)):
                if item.get("status", {}).get("phase") not in ("Succeeded", "Failed"):
                    yield resource, item

    def needed_names() -> set[str]:
        services = api.each(object_path("services", ""))
        return removal.needed_names(services, (item for __, item in each({**WORKLOADS, **STORAGE})))

    return removal.Seen(
        config.get("data") or {},
        {node["metadata"]["name"]: facts.get(node["metadata"]["name"]) for __, node in each({"nodes": ""})},
        needed_names,
        lambda address: list(removal.mentions(address, each({**WORKLOADS, "configmaps": ""}))),
    )


def _keep(name: str, content: object) -> None:
    """A repeated run finds less, or its own changes, so the first copy stays."""
    path = model.kept_path(name)
    if files.read_text(path) is None:
        files.write_atomic(path, json.dumps(content, indent=2) + "\n", mode=0o600)
