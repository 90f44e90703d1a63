# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the objects, pods and logs of CoreDNS and kube-proxy. Changes nothing."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from urllib.parse import urlencode

from ..._core.errors import KubeopsError
from ..._kube import api_object
from ..._kube.api import ApiClient, object_path
from ..._kubeadm import addons
from ..._kubeadm.addons import COREDNS, KUBE_PROXY, NAMESPACE
from . import config_maps, workloads
from .model import MISSING, Fault, Item, Key, last_change

WORKLOADS = {COREDNS: Key("Deployment", COREDNS, NAMESPACE), KUBE_PROXY: Key("DaemonSet", KUBE_PROXY, NAMESPACE)}
DNS_SERVICE = Key("Service", "kube-dns", NAMESPACE)
HARM = {COREDNS: "cluster DNS does not work", KUBE_PROXY: "Services do not work"}
ACTIVE = "fieldSelector=status.phase%21%3DFailed%2Cstatus.phase%21%3DSucceeded"
# DaemonSets that commonly implement Services themselves.
PROXY_REPLACEMENTS = ("cilium", "kube-router", "antrea-agent", "ovnkube-node", "kube-ovn-cni")
FELIX = "/apis/crd.projectcalico.org/v1/felixconfigurations/default"
REVISION = "deployment.kubernetes.io/revision"
LOG_SECONDS = 3.0


def addon_of(key: Key) -> str:
    """The add-on that one of kubeadm's objects belongs to; empty for the others (pure)."""
    return next((addon_object.addon for addon_object in addons.OBJECTS if addon_object.name == key.name), "")


def in_use(api: ApiClient, addon: str) -> bool:
    """False if another tool manages the add-on, if something replaces it, or if it was removed completely."""
    live = api.get(WORKLOADS[addon].path)
    if live and not addons.by_kubeadm(live):
        return False
    if not pods_of(api, addon) and _is_replaced(api, addon):
        return False
    return any(api.get(Key(kind, addon, NAMESPACE).path) for kind in ("ConfigMap", "ServiceAccount")) or bool(live)


def _is_replaced(api: ApiClient, addon: str) -> bool:
    if addon == COREDNS:
        selector = (api.get(DNS_SERVICE.path) or {}).get("spec", {}).get("selector")
        return bool(selector) and any(workloads.selects(selector, pod) for pod in _system_pods(api))
    names = {daemon_set["metadata"]["name"] for daemon_set in api.items(Key("DaemonSet", "").path)}
    return not names.isdisjoint(PROXY_REPLACEMENTS) or bool((api.get(FELIX) or {}).get("spec", {}).get("bpfEnabled"))


def _system_pods(api: ApiClient) -> list[Item]:
    found = api.items(f"{object_path('pods', '', NAMESPACE)}?{ACTIVE}")
    return [pod for pod in found if "deletionTimestamp" not in pod["metadata"]]


def pods_of(api: ApiClient, addon: str) -> list[Item]:
    """The pods of its workload, except finished and terminating ones."""

    def belongs(metadata: Item) -> bool:
        revision = (metadata.get("labels") or {}).get("pod-template-hash")
        return metadata.get("generateName") == (f"{addon}-{revision}-" if revision else f"{addon}-")

    return [pod for pod in _system_pods(api) if belongs(pod["metadata"])]


def faults(api: ApiClient, addon: str, wanted: Mapping[Key, Item]) -> Iterator[Fault]:
    """Those of its objects other than roles and bindings. What pods need comes before their workload."""
    key, account, settings = (
        WORKLOADS[addon],
        *(Key(kind, addon, NAMESPACE) for kind in ("ServiceAccount", "ConfigMap")),
    )
    live, config, pods = api.get(key.path), api.get(settings.path), pods_of(api, addon)
    needed = workloads.references(live or wanted[key])
    absent = {required for required in needed if api.get(required.path) is None}
    healthy = all(map(api_object.is_ready, pods)) and (config or {}).get("data") == wanted[settings]["data"]
    log = "" if healthy else _log(api, pods, last_change(config)[1])
    if account in absent:
        yield Fault(account, addon, MISSING, f"{addon} has no access to the API", None, wanted[account])
    if settings in needed:
        yield from config_maps.faults(settings, config, wanted[settings], log)
    if addon == COREDNS:
        corefile = ((config or {}).get("data") or {}).get("Corefile", "")
        yield from _service(api, wanted[DNS_SERVICE], live or wanted[key], corefile)
    if live is None:
        yield Fault(key, addon, MISSING, HARM[addon], None, wanted[key])
    else:
        seen = workloads.Seen(live, pods, current(api, live, pods), api.items(object_path("nodes", "")), absent, log)
        yield from workloads.faults(wanted[key], seen)


def _service(api: ApiClient, wanted: Item, deployment: Item, corefile: str) -> Iterator[Fault]:
    if live := api.get(DNS_SERVICE.path):
        yield from workloads.dns_service(live, wanted, deployment, _system_pods(api), corefile)
    elif wanted["spec"]["clusterIP"] not in (
        service["spec"].get("clusterIP") for service in api.items(DNS_SERVICE.collection)
    ):
        yield Fault(DNS_SERVICE, COREDNS, MISSING, HARM[COREDNS], None, wanted)


def current(api: ApiClient, workload: Item, pods: Sequence[Item]) -> list[Item]:
    """The pods of its present template."""
    annotations = workload["metadata"].get("annotations") or {}
    selectors = [{"pod-template-generation": annotations.get("deprecated.daemonset.template.generation")}]
    if workload["kind"] == "Deployment":
        selectors = [
            replica_set["spec"]["selector"]["matchLabels"]
            for replica_set in api.items(f"{Key('ReplicaSet', '', NAMESPACE).path}?labelSelector=k8s-app%3Dkube-dns")
            if (replica_set["metadata"].get("annotations") or {}).get(REVISION) == annotations.get(REVISION)
        ]
    return [pod for pod in pods if any(workloads.selects(selector, pod) for selector in selectors)]


def _log(api: ApiClient, pods: Sequence[Item], changed: str) -> str:
    """The end of one pod's log: of a failing pod since the ConfigMap changed, else the last minute of the newest."""
    if not pods:
        return ""
    pod = max(
        pods, key=lambda candidate: (not api_object.is_ready(candidate), candidate["metadata"]["creationTimestamp"])
    )
    since = {"sinceTime": changed} if changed and not api_object.is_ready(pod) else {"sinceSeconds": "60"}
    query = urlencode({"tailLines": "200", "limitBytes": "65536", **since})
    with suppress(KubeopsError):  # an unreachable kubelet is a finding of its own
        path = object_path("pods", pod["metadata"]["name"], NAMESPACE)
        return api.within(LOG_SECONDS).request(f"{path}/log?{query}").text
    return ""
