# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cilium's API objects: its operator, its policies, and what was changed in its settings. Read-only."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from ...._core import simple_yaml
from ...._kube import helm_secret
from ...._kube.api import ApiClient, object_path
from ...._kube.drain.model import selected
from ...._kubeadm.addons import APPS
from ...job import sample
from ...job.sample import Item
from ...system_objects.addon_probe import ACTIVE
from ...verify.model import pod_condition
from ...verify.targets import CILIUM_GROUP
from .. import redaction
from . import policies
from .model import (
    AGENT,
    CLUSTER_POLICY,
    CONFIG_MAP,
    CONTAINER,
    HOST_VARIABLE,
    NAMESPACE,
    OPERATOR,
    POLICY,
    PORT_VARIABLE,
    ApiAddress,
    Objects,
    Setting,
)

# Each of our rollouts adds two.
REVISIONS = 4
LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


def collect(api: ApiClient) -> Objects:
    """The lists of workloads and pods are those that other parts of the diagnosis read too."""
    agents = _workload(api, "daemonsets", AGENT)
    if not agents:
        return {}
    operator = _workload(api, "deployments", OPERATOR)
    found: Objects = {"operator": None, "blocks": []}
    if operator:
        found["operator"] = {
            "replicas": operator["spec"].get("replicas", 1),
            "ready": operator["status"].get("readyReplicas", 0),
        }
    config_map = api.get(object_path("configmaps", CONFIG_MAP, NAMESPACE)) or {"metadata": {}}
    config = config_map.get("data") or {}
    enforced = config.get("enable-policy") != "never" and config.get("policy-audit-mode") != "true"
    if enforced and (written := read_policies(api)):
        found["filters_dns"] = any(map(policies.filters_dns, written))
        ordinary = api.items(object_path("networkpolicies", "", group="networking.k8s.io/v1"))
        namespaces = api.items(object_path("namespaces", ""))
        found["blocks"] = policies.blocks(written, ordinary, sample.running(api), namespaces)
    if agents["status"].get("numberUnavailable"):
        workloads = {f"daemonset/{AGENT}": agents, f"deployment/{OPERATOR}": operator}
        found["api_addresses"] = {name: api_address(item) for name, item in workloads.items() if item}
        found["settings"] = [
            setting for setting in _settings(api, config_map) if not redaction.SECRET_NAME.search(setting["key"])
        ]
        found["accepted"] = accepted(config_map, api.items(f"{object_path('pods', '', NAMESPACE)}?{ACTIVE}"))
        found["ignores_address"] = bool(config.get("k8s-api-server-urls") or config.get("k8s-kubeconfig-path"))
        found["pool_errors"] = dict(_pool_errors(api))
    return found


def read_policies(api: ApiClient) -> list[Item]:
    """Cilium's own policies of both kinds."""
    plurals = {kind: f"{kind.lower().removesuffix('y')}ies" for kind in (CLUSTER_POLICY, POLICY)}
    return [
        {**item, "kind": kind}
        for kind, plural in plurals.items()
        for item in api.items(object_path(plural, "", group=CILIUM_GROUP))
    ]


def _workload(api: ApiClient, plural: str, name: str) -> Item | None:
    listed = api.items(object_path(plural, "", NAMESPACE, APPS))
    return next((item for item in listed if item["metadata"]["name"] == name), None)


def api_address(workload: Item) -> ApiAddress:
    """Of a DaemonSet or a Deployment (pure). The chart sets the variables in these containers."""
    spec = workload["spec"]["template"]["spec"]
    clients = (CONTAINER, OPERATOR, "config", "clean-cilium-state")
    names = {
        part: [container["name"] for container in spec.get(part, ()) if container["name"] in clients]
        for part in ("containers", "initContainers")
    }
    given = spec["containers"][0].get("env", ())
    return {
        "containers": {part: own for part, own in names.items() if own},
        "variables": [entry for entry in given if entry["name"] in (HOST_VARIABLE, PORT_VARIABLE)],
    }


def accepted(config_map: Item, pods: Iterable[Item]) -> bool:
    """Whether an agent works with the present settings, which it reads when its pod starts (pure)."""
    changed = max((entry.get("time", "") for entry in config_map["metadata"].get("managedFields", ())), default="")
    agents = (pod for pod in pods if (pod["metadata"].get("labels") or {}).get("k8s-app") == AGENT)
    return any(pod_condition(pod).ready and pod["status"].get("startTime", "") > changed for pod in agents)


def _settings(api: ApiClient, config_map: Item) -> Iterator[Setting]:
    """A CiliumNodeConfig outranks the ConfigMap, so its keys come first. Without a selector, it is for no node."""
    for item in api.items(object_path("ciliumnodeconfigs", "", NAMESPACE, CILIUM_GROUP)):
        name, selector = item["metadata"]["name"], item["spec"].get("nodeSelector")
        known = (node["metadata"] for node in api.items(object_path("nodes", "")) if selector is not None)
        nodes = [node["name"] for node in known if selected(selector, node.get("labels") or {})]
        for key, value in (item["spec"].get("defaults") or {}).items():
            origin = f"the CiliumNodeConfig {name}"
            yield Setting(key=key, value=value, before=None, origin=origin, node_config=name, nodes=nodes)
    yield from changes(config_map.get("data") or {}, _installed(api, config_map["metadata"].get("annotations") or {}))


def _installed(api: ApiClient, annotations: Mapping[str, str]) -> Iterator[tuple[str, Mapping[str, str]]]:
    """The ConfigMap's data as it was installed, each with its origin, newest first."""
    release = annotations.get("meta.helm.sh/release-name")
    if not release:
        if LAST_APPLIED in annotations:
            yield "kubectl apply", json.loads(annotations[LAST_APPLIED]).get("data") or {}
        return
    path = f"{object_path('secrets', '', NAMESPACE)}?labelSelector=owner%3Dhelm%2Cname%3D{release}"
    stored = [item["metadata"] for item in api.items(path, ("metadata.labels",))]
    for metadata in sorted(stored, key=lambda metadata: -int(metadata["labels"]["version"]))[:REVISIONS]:
        secret = api.get(object_path("secrets", metadata["name"], NAMESPACE))
        if secret and (data := config_in(helm_secret.decoded(secret).get("manifest") or "")):
            yield f"revision {metadata['labels']['version']} of the Helm release {release}", data


def config_in(manifest: str) -> dict[str, Any]:
    """The data of Cilium's ConfigMap in a release's manifest; empty if it cannot be read (pure)."""
    for document in manifest.split("\n---"):
        if re.search(rf"^kind: ConfigMap\nmetadata:\n  name: {CONFIG_MAP}$", document, re.MULTILINE):
            return dict(simple_yaml.top_level(document, "data") or {})
    return {}


def changes(live: Mapping[str, str], installed: Iterable[tuple[str, Mapping[str, str]]]) -> Iterator[Setting]:
    """The edits since the last installation, and what the last installation with other settings has changed (pure)."""
    origin, newer, edited = "", live, set[str]()
    for older_origin, older in installed:
        keys = {key for key in (*newer, *older) if (newer.get(key) or "").strip() != (older.get(key) or "").strip()}
        for key in sorted(keys - edited):
            by = origin or f"an edit after {older_origin}"
            yield Setting(key=key, value=newer.get(key), before=older.get(key), origin=by, node_config="", nodes=[])
        if keys and origin:
            return
        origin, newer, edited = older_origin, older, edited | keys


def _pool_errors(api: ApiClient) -> Iterator[tuple[str, str]]:
    """See Cilium's operator/pkg/ipam/allocator/podcidr/podcidr.go."""
    for item in api.items(object_path("ciliumnodes", "", group=CILIUM_GROUP), ("status.ipam.operator-status",)):
        if error := item.get("status", {}).get("ipam", {}).get("operator-status", {}).get("error"):
            yield item["metadata"]["name"], sample.short(error)
