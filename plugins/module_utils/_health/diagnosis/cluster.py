# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""System pods, CSRs, Services and API extensions, which one node reads for the whole cluster. Read-only."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from datetime import datetime
from functools import partial
from typing import Any

from ..._core import clock
from ..._kube.api import ApiClient, config_map_data, object_path
from ..._kube.drain.model import selected
from ..._kubeadm import addons, cluster_configuration, config
from ..._kubeadm.probe import own_node_name
from ..._network import service_ranges
from ..job import probe as job
from ..job import sample
from ..system_objects.addon_probe import ACTIVE
from ..system_objects.probe import stored_configuration
from ..verify import probe
from ..verify.model import pod_condition
from . import extensions, lacking_pods, services, workloads
from .cilium import objects as cilium
from .containers import NAMESPACES
from .model import SystemPod
from .parts import Kubeadm, Place, Request, Targets

KUBELET_SIGNER = "kubernetes.io/kube-apiserver-client-kubelet"
SIGNED_TOKEN = "jws-kubeconfig-"
CALICO_POLICIES = tuple(f"/apis/crd.projectcalico.org/v1/{scope}networkpolicies" for scope in ("", "global"))


def parts() -> dict[str, Callable[[ApiClient], Any]]:
    """The function that reads each part."""
    return {
        "pods": _pods,
        "workloads": workloads.collect,
        "lacking": lacking_pods.collect,
        "requests": _requests,
        "tokens": _tokens,
        "service_subnets": lambda api: service_ranges.extra(service_ranges.read(api)),
        "idle_services": services.idle,
        "claims": services.claims,
        "webhooks": partial(extensions.webhooks, node=own_node_name()),
        "aggregated_apis": extensions.aggregated_apis,
        "kubeadm": _kubeadm,
        "targets": targets,
        "cilium": cilium.collect,
        "job": job.observe,
    }


def _items(api: ApiClient, path: str, query: str = "") -> list[dict[str, Any]]:
    return api.items(f"{path}?{query}" if query else path)


def _pods(api: ApiClient) -> list[SystemPod]:
    """System pods, except finished, evicted and terminating ones, which have been replaced."""
    found = [pod for namespace in NAMESPACES for pod in _items(api, object_path("pods", "", namespace), ACTIVE)]
    return [pod_summary(pod) for pod in found if "deletionTimestamp" not in pod["metadata"]]


def pod_summary(pod: Mapping[str, Any]) -> SystemPod:
    """The fields of a pod that the rules use."""
    labels, status = pod["metadata"].get("labels") or {}, pod.get("status", {})
    condition = pod_condition(pod)
    waits = [entry for entry in status.get("conditions", ()) if entry["type"] == "PodScheduled"]
    return {
        "name": pod["metadata"]["name"],
        "namespace": pod["metadata"].get("namespace", ""),
        "app": labels.get("k8s-app") or labels.get("app") or labels.get("component") or "",
        "node": pod["spec"].get("nodeName", ""),
        "address": status.get("podIP", ""),
        "ready": condition.ready,
        "reason": condition.reason,
        "unscheduled": next((entry.get("message", "") for entry in waits if entry["status"] == "False"), ""),
    }


def _requests(api: ApiClient) -> list[Request]:
    """Kubelets' requests for client certificates that have not been issued."""
    found = _items(api, "/apis/certificates.k8s.io/v1/certificatesigningrequests")
    return [request for item in found if (request := request_summary(item, clock.now()))["state"] != "issued"]


def request_summary(item: Mapping[str, Any], now: datetime) -> Request:
    """The requester, age in seconds and state of a CSR. Requests for other signers count as issued."""
    status = item.get("status") or {}
    conditions = [condition["type"].lower() for condition in status.get("conditions", ())]
    issued = status.get("certificate") or item["spec"]["signerName"] != KUBELET_SIGNER
    created = datetime.strptime(item["metadata"]["creationTimestamp"], "%Y-%m-%dT%H:%M:%S%z")
    return {
        "name": item["metadata"]["name"],
        "user": item["spec"].get("username", ""),
        "age": int((now - created).total_seconds()),
        "state": "issued" if issued else conditions[-1] if conditions else "pending",
    }


def _tokens(api: ApiClient) -> int:
    """The number of valid bootstrap tokens. Each signs the public ConfigMap cluster-info."""
    return sum(name.startswith(SIGNED_TOKEN) for name in config_map_data(api, "cluster-info", "kube-public"))


def _kubeadm(api: ApiClient) -> Kubeadm:
    """The add-ons that kubeadm manages, the objects that they lack, and the extra arguments of a stacked etcd."""
    text = stored_configuration(api)
    managed = [name for name in config.ADDONS if name not in cluster_configuration.disabled_addons(text)]
    objects = (*addons.OBJECTS, addons.PROXY_CONFIG)
    missing = addons.missing(api, managed, objects)
    return {
        "installed": [
            name
            for name in managed
            if any(addon_object.addon == name and addon_object not in missing for addon_object in objects)
        ],
        "missing": [
            {"addon": addon_object.addon, "kind": addon_object.kind, "name": addon_object.name}
            for addon_object in missing
        ],
        "etcd_args": cluster_configuration.etcd_extra_args(text),
    }


def targets(api: ApiClient) -> Targets:
    """The targets for node_paths, and for each node a pod to probe from."""
    running = sample.running(api)
    # A terminating pod stays Ready for a while after it has stopped responding.
    pods = [pod for pod in running if "deletionTimestamp" not in pod["metadata"]]
    policies = _items(api, "/apis/networking.k8s.io/v1/networkpolicies")
    calico = (policy for path in CALICO_POLICIES for policy in _items(api, path))
    every = (*policies, *cilium.read_policies(api), *calico)
    restricted = {policy["metadata"].get("namespace", "") for policy in every}
    service = api.get(object_path("services", "kubernetes", "default")) or {}
    return {
        "dns_address": probe.dns_address(api),
        "api_address": str(service.get("spec", {}).get("clusterIP", "")),
        "dns_pods": [_place(pod) for pod in pods if _serves_dns(pod)],
        "dns_policies": isolating(policies, [pod for pod in pods if _serves_dns(pod)]),
        "sources": {} if "" in restricted else sources(pods, restricted),
    }


def isolating(policies: Iterable[Mapping[str, Any]], pods: Sequence[Mapping[str, Any]]) -> list[str]:
    """The NetworkPolicies that limit who may connect to one of these pods, as NAMESPACE/NAME."""
    return [
        f"{policy['metadata']['namespace']}/{policy['metadata']['name']}"
        for policy in policies
        if "Ingress" in policy["spec"]["policyTypes"]
        and any(
            pod["metadata"]["namespace"] == policy["metadata"]["namespace"]
            and selected(policy["spec"].get("podSelector") or {}, pod["metadata"]["labels"])
            for pod in pods
        )
    ]


def _serves_dns(pod: Mapping[str, Any]) -> bool:
    return (pod["metadata"].get("labels") or {}).get("k8s-app") == probe.DNS_SERVICE and pod_condition(pod).ready


def sources(pods: Iterable[Mapping[str, Any]], restricted: set[str]) -> dict[str, Place]:
    """One pod for each node. Namespaces with NetworkPolicies are skipped, since these could block the probes."""
    return {
        pod["spec"]["nodeName"]: _place(pod)
        for pod in pods
        if pod["metadata"]["namespace"] not in restricted and pod_condition(pod).ready
    }


def _place(pod: Mapping[str, Any]) -> Place:
    return {"name": pod["metadata"]["name"], "node": pod["spec"]["nodeName"], "address": pod["status"]["podIP"]}
