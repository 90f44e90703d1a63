# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what an upgrade needs about the cluster, on a control plane node. Changes nothing."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from typing import Any

from ..._core import clock, timestamps
from ..._core.errors import KubeopsError
from ..._etcd.choice import Status, with_health
from ..._kube import api_object, kubeconfig, upgrade_trial
from ..._kube.api import ApiClient, config_map_data, object_path
from ..._kube.drain import capacity
from ..._kube.drain import facts as drain_facts
from ..._kube.drain import model as drain_model
from ..._kube.drain.read import BUDGETS, grace, needed_in_cluster
from ..._kube.fields import below
from ..._kube.static_pod import image_tag
from ..._kubeadm import by_hand, cluster_configuration, lock_record, output, own_etcd, stored_configuration
from ..._kubeadm.addons import manual_fields
from ..._kubeadm.cluster_probe import component_summary, node_summary
from ..._network import proxy_mode
from ..._network.cni import compatibility
from ..._version.model import component_version
from .. import extensions, state
from . import breaking, settings

ENDPOINT = "kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint"
ADDONS = (
    ("deployments", "coredns", "apps/v1"),
    ("daemonsets", "kube-proxy", "apps/v1"),
    ("configmaps", "coredns", ""),
    ("configmaps", "kube-proxy", ""),
)
# A node that reboots is back within this time.
RETURN_SECONDS = 300
PROXIES = f"{object_path('pods', '')}?labelSelector=k8s-app%3Dkube-proxy"
_CONTAINER = ("name", "image", "securityContext.seLinuxOptions", "securityContext.privileged", "volumeMounts.name")
POD_FIELDS = (
    *capacity.POD_FIELDS,
    *below("spec.containers", *_CONTAINER),
    *below("spec.initContainers", *_CONTAINER),
    *below("spec.securityContext", "seLinuxOptions", "seLinuxChangePolicy"),
    *below("spec.volumes", *breaking.REMOVED_VOLUME_TYPES),
)

_DEPRECATED = re.compile(r"^apiserver_requested_deprecated_apis\{(?P<labels>[^}]*)\} (?P<value>\S+)", re.MULTILINE)
_LABEL = re.compile(r'(\w+)="([^"]*)"')


def probe(*, with_capacity: bool = False) -> dict[str, Any]:
    """Return the module's result; see its RETURN."""
    with state.observe() as api:
        api.require_healthy()
        return summary(api, with_capacity=with_capacity)


def health() -> dict[str, Any]:
    """Return the part of probe() that a wait for a healthy cluster needs. It reads no pods of applications."""
    with state.observe() as api:
        api.require_healthy()
        components = [component_summary(pod) for pod in api.static_pods()]
        return {"nodes": _nodes(api), "components": components, "etcd": _etcd()}


def summary(api: state.ClusterState, *, with_capacity: bool = False) -> dict[str, Any]:
    """Return the facts that the upgrade gates need."""
    with ThreadPoolExecutor() as pool:
        applications = pool.submit(_applications, api, with_capacity=with_capacity)
        return {**versions(api), "webhooks": extensions.webhooks(api, only_used=True), **applications.result()}


def versions(api: state.ClusterState) -> dict[str, Any]:
    """Return the facts about the nodes, the control plane and kubeadm's add-ons."""
    with ThreadPoolExecutor() as pool:
        nodes = pool.submit(_nodes, api)
        static = api.static_pods()
        servers = list(pool.map(lambda pod: _api_server(api, pod), [pod for pod in static if _is_server(pod)]))
        config = stored_configuration.read(api)
        addons = [addon for addon in ADDONS if addon[1] not in cluster_configuration.disabled_addons(config)]
        return {
            "nodes": nodes.result(),
            "components": [
                {
                    **component_summary(pod),
                    "previous": upgrade_trial.previous_of_pod(pod),
                    "settings": settings.summary(by_hand.settings(pod).flags),
                }
                for pod in static
            ],
            "configured": cluster_configuration.version(config),
            "configured_settings": settings.configured(config),
            "endpoint": cluster_configuration.endpoint(config),
            "api_servers": {server["node"]: server["version"] for server in servers if server["version"]},
            "deprecated_apis": _merged([api for server in servers for api in server["deprecated"] or ()]),
            "deprecated_apis_unread": [server["node"] for server in servers if server["deprecated"] is None],
            "kube_proxies": _proxies(api.items(PROXIES, ("metadata.labels", "spec.nodeName", "spec.containers.image"))),
            "proxy_gates": _proxy_gates(api),
            **_proxy_mode(api),
            "coredns": _coredns(api),
            "customisations": [entry for addon in addons for entry in _customised(api, *addon)],
            "etcd": _etcd(),
            "etcd_pinned": output.pinned(config, "etcd"),
            "coredns_pinned": output.pinned(config, "dns"),
            "images": cluster_configuration.images(config),
            "run": lock_record.held(),
        }


def _nodes(api: state.ClusterState) -> list[dict[str, Any]]:
    return [_node(node) for node in api.nodes()]


def _node(node: Mapping[str, Any]) -> dict[str, Any]:
    found = {**node_summary(node), "long_down": is_long_down(node, clock.now())}
    # The run that prepares such a node also uncordons it.
    return {**found, "unschedulable": False} if drain_model.node(node).cordoned_by == drain_model.UNPREPARED else found


def is_long_down(node: Mapping[str, Any], now: datetime) -> bool:
    """Whether a Node has not been Ready for so long that it is not about to return, and no run has left it (pure)."""
    since = api_object.ready_condition(node).get("lastTransitionTime")
    if api_object.is_ready(node) or not since or drain_model.node(node).cordoned_by not in ("", drain_model.UNPREPARED):
        return False
    return (now - timestamps.moment(since)).total_seconds() > RETURN_SECONDS


def _applications(api: state.ClusterState, *, with_capacity: bool) -> dict[str, Any]:
    """The facts that need all pods."""
    pods = api.items(object_path("pods", ""), POD_FIELDS)
    volumes = api.items(object_path("persistentvolumes", ""), ("spec", "status.phase"))
    budgets = api.items(BUDGETS, ("metadata.ownerReferences", "spec", "status"))
    needed = needed_in_cluster(api, api.nodes(), map(drain_model.pod, pods), volumes, map(drain_model.budget, budgets))
    return {
        "removed_volumes": breaking.removed_volumes(pods, volumes),
        "cloud_controllers": cloud_controllers(pods),
        "ingress_nginx": breaking.ingress_nginx(pods),
        "selinux_conflicts": _selinux_conflicts(api, pods, volumes),
        "pod_networks": compatibility.installed(pods),
        "evicted_pods": dict(Counter(filter(None, map(_drained, pods)))),
        "drain": drain_facts.summary(api.nodes(), pods, budgets, needed, grace(api, api.nodes()), now=clock.now()),
        **({"capacity": capacity.summary(api.nodes(), pods, budgets, volumes)} if with_capacity else {}),
    }


def _is_server(pod: Mapping[str, Any]) -> bool:
    return bool(pod["metadata"].get("labels", {}).get("component") == "kube-apiserver")


def _api_server(api: ApiClient, pod: Mapping[str, Any]) -> dict[str, Any]:
    """Query one API server for its version and requested deprecated APIs; empty and None if that fails."""
    server = api.at(f"https://{pod['metadata'].get('annotations', {}).get(ENDPOINT, '')}")
    seen: dict[str, Any] = {"node": pod["spec"].get("nodeName", ""), "version": "", "deprecated": None}
    try:
        seen.update(version=(server.get("/version") or {}).get("gitVersion", ""))
        seen.update(deprecated=deprecated(server.text("/metrics")))
    except KubeopsError:
        pass  # separate gates report this
    return seen


def deprecated(metrics: str) -> list[dict[str, str]]:
    """Deprecated APIs that clients have requested from this API server since it started."""
    found = [dict(_LABEL.findall(match["labels"])) for match in _DEPRECATED.finditer(metrics) if match["value"] != "0"]
    return [
        {name: labels.get(name, "") for name in ("group", "version", "resource", "removed_release")} for labels in found
    ]


def _merged(apis: list[dict[str, str]]) -> list[dict[str, str]]:
    return [dict(entry) for entry in sorted({tuple(sorted(api.items())) for api in apis})]


def image_version(image: str) -> str:
    """The version in an image tag; empty if the tag is not a version."""
    tag = image_tag(image)
    try:
        return str(component_version(tag))
    except ValueError:
        return ""


def _proxies(pods: list[dict[str, Any]]) -> dict[str, str]:
    found = [pod for pod in pods if pod["metadata"].get("labels", {}).get("k8s-app") == "kube-proxy"]
    versions = {pod["spec"].get("nodeName", ""): image_version(pod["spec"]["containers"][0]["image"]) for pod in found}
    return {node: version for node, version in versions.items() if version}


def _selinux_conflicts(
    api: ApiClient, pods: list[dict[str, Any]], volumes: list[dict[str, Any]]
) -> dict[str, list[str]]:
    mixed = breaking.mixed_selinux_labels(pods)
    if not mixed:
        return {}
    drivers = api.items("/apis/storage.k8s.io/v1/csidrivers")
    return {claim: mixed[claim] for claim in sorted(breaking.selinux_mount_claims(volumes, drivers) & set(mixed))}


def _proxy_gates(api: ApiClient) -> dict[str, bool]:
    return settings.yaml_gates(config_map_data(api, "kube-proxy").get("config.conf", ""))


def _proxy_mode(api: ApiClient) -> dict[str, Any]:
    item = api.get(object_path("daemonsets", "kube-proxy", "kube-system", "apps/v1"))
    stored = api.get(object_path("configmaps", "kube-proxy", "kube-system"))
    if not (item and stored):
        return {"proxy_mode": "", "proxy_mode_changing": False}
    mode = proxy_mode.mode_of((stored.get("data") or {}).get(proxy_mode.CONFIG, ""))
    server = kubeconfig.server((stored.get("data") or {}).get("kubeconfig.conf", ""))
    return {"proxy_mode": mode, "proxy_mode_changing": proxy_mode.is_paused(item), "proxy_server": server}


def _coredns(api: ApiClient) -> str:
    deployment = api.get(object_path("deployments", "coredns", "kube-system", "apps/v1"))
    return image_version(deployment["spec"]["template"]["spec"]["containers"][0]["image"]) if deployment else ""


def _customised(api: ApiClient, resource: str, name: str, group: str) -> list[dict[str, Any]]:
    """Other field managers of an object that kubeadm overwrites, with their fields."""
    fields = manual_fields(api.get(object_path(resource, name, "kube-system", group)) or {})
    return [{"object": f"{resource}/{name}", "manager": manager, "fields": own} for manager, own in fields.items()]


def cloud_controllers(pods: Iterable[Mapping[str, Any]]) -> list[dict[str, str]]:
    """Nodes and images of cloud-controller-manager pods, recognized by the image name."""
    found = {
        (pod["spec"].get("nodeName", ""), container["image"])
        for pod in pods
        for container in pod["spec"]["containers"]
        if "cloud-controller-manager" in container["image"].rpartition("/")[2]
    }
    return [{"node": node, "image": image} for node, image in sorted(found)]


def _etcd() -> dict[str, Any]:
    """The etcd members with their status, and whether etcd is external."""
    own = own_etcd.local_etcd()
    error = ""
    for gateway in [own] if own else own_etcd.external_etcd():
        try:
            members = gateway.members()
        except KubeopsError as problem:
            error = str(problem)
            continue
        statuses = gateway.statuses(members)
        by_id = {status.member.id: status for status in statuses}
        member_facts = [
            {**member.as_dict(), **_status(by_id.get(member.id))} for member in with_health(members, statuses)
        ]
        return {"members": member_facts, "external": own is None, "error": ""}
    return {"members": [], "external": own is None, "error": error}


def _status(status: Status | None) -> dict[str, Any]:
    if status is None:
        return {"version": "", "leader": False, "errors": ["is not responding"]}
    return {
        "version": status.version,
        "leader": status.is_leader,
        "errors": list(status.errors),
    }


def _drained(pod: Mapping[str, Any]) -> str:
    """The node whose drain would evict this pod; empty for mirror pods, DaemonSet pods and terminated pods."""
    owners = [owner["kind"] for owner in pod["metadata"].get("ownerReferences", [])]
    ended = pod.get("status", {}).get("phase") in ("Succeeded", "Failed")
    return "" if ended or {"Node", "DaemonSet"} & set(owners) else str(pod["spec"].get("nodeName", ""))
