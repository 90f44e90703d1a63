# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The flannel and kube-proxy DaemonSets for Windows nodes, and the RuntimeClasses for Windows pods (pure).

HostProcess containers run the node's binaries:
https://kubernetes.io/docs/tasks/configure-pod-container/create-hostprocess-pod/
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from ..._kube import api_object
from .vxlan import BACKEND, HNS_NETWORK

if TYPE_CHECKING:
    from ..._core.live_model import WindowsNode

Document = dict[str, Any]

# This image contains no binaries, and runs on every Windows build.
IMAGE = "mcr.microsoft.com/oss/kubernetes/windows-host-process-containers-base-image:v1.0.0"
POWERSHELL = r"C:\Windows\System32\WindowsPowerShell\v1.0\powershell.exe"
FLANNEL, PROXY = "windows-flannel", "windows-kube-proxy"
OS = "kubernetes.io/os"
ONLY_WINDOWS = {OS: "windows"}
# Marks the nodes that have the binaries for these pods. Other tools bring their own pod network and kube-proxy.
MANAGED = "kubeops.io/windows-worker"
FLANNEL_PODS = f"/api/v1/namespaces/kube-flannel/pods?labelSelector=app%3D{FLANNEL}"
# Repels pods without a Linux node selector, such as the health check Job of kubeadm upgrade.
TAINT = {"key": "os", "value": "windows", "effect": "NoSchedule"}
# The Windows build that the kubelet reports, by RuntimeClass name.
BUILDS = {"windows-server-2022": "10.0.20348", "windows-server-2025": "10.0.26100"}
# containerd provides this handler by default (internal/cri/config/config_windows.go).
HANDLER = "runhcs-wcow-process"
# flanneld is ready, and kube-proxy listens, only once the HNS network exists. flannel.ps1 sets flanneld's address.
READINESS = {FLANNEL: {"host": "127.0.0.1", "port": 10268, "path": "/readyz"}, PROXY: {"port": 10256, "path": "/livez"}}


def documents(
    pod_subnet: str, service_subnet: str, scripts: Mapping[str, str], also_on: Sequence[str] | None = ()
) -> list[Document]:
    """Everything that Windows nodes need besides the manifest of flannel.

    scripts: text by name. also_on: Nodes that get the pods without having the label MANAGED; None for all.
    """
    network = {"Network": pod_subnet, "Backend": BACKEND}
    flannel = {
        "cni-conf.json": _json(_cni(pod_subnet, service_subnet)),
        "net-conf.json": _json(network),
        **{name: scripts[name] for name in ("common.ps1", "flannel.ps1")},
    }
    proxy = {name: scripts[name] for name in ("common.ps1", "kube-proxy.ps1")}
    return [
        _config_map("kube-flannel", FLANNEL, flannel),
        _daemon_set("kube-flannel", FLANNEL, "flannel", "/etc/kube-flannel/flannel.ps1", flannel, also_on),
        *_proxy_account(),
        _config_map("kube-system", PROXY, proxy),
        _daemon_set("kube-system", PROXY, PROXY, "/etc/kube-proxy/kube-proxy.ps1", proxy, also_on),
        *(_runtime_class(name, build) for name, build in BUILDS.items()),
    ]


def windows_nodes(
    nodes: Iterable[Mapping[str, Any]], flannel_pods: Iterable[Mapping[str, Any]]
) -> dict[str, WindowsNode]:
    """The Windows Nodes by name."""
    ready = {pod["spec"].get("nodeName"): api_object.is_ready(pod) for pod in flannel_pods}
    by_node = {node["metadata"]["name"]: node["metadata"].get("labels", {}) for node in nodes}
    return {
        name: {"labelled": MANAGED in labels, "has_pod": name in ready, "pod_ready": ready.get(name, False)}
        for name, labels in by_node.items()
        if labels.get(OS) == "windows"
    }


def idle(daemon_sets: Iterable[Mapping[str, Any]], nodes: Mapping[str, WindowsNode]) -> bool:
    """Whether the DaemonSets exist, but no node uses them."""
    there = any(item["metadata"]["name"] == PROXY for item in daemon_sets)
    return there and not any(node["labelled"] or node["pod_ready"] for node in nodes.values())


def unrestricted(daemon_sets: Iterable[Mapping[str, Any]]) -> bool:
    """Whether the DaemonSets exist and select every Windows Node, as earlier releases applied them."""
    pods = [item["spec"]["template"]["spec"] for item in daemon_sets if item["metadata"]["name"] in (FLANNEL, PROXY)]
    return bool(pods) and not any("affinity" in pod for pod in pods)


def _cni(pod_subnet: str, service_subnet: str) -> Document:
    """flannel.ps1 replaces NODE_IP with the node's address. service_subnet: may be several, separated by commas."""
    services = service_subnet.split(",")
    settings = [
        ("OutBoundNAT", {"Exceptions": [pod_subnet, *services]}),
        *(("SDNRoute", {"DestinationPrefix": subnet, "NeedEncap": True}) for subnet in services),
        ("ProviderAddress", {"ProviderAddress": "NODE_IP"}),
    ]
    policies = [{"name": "EndpointPolicy", "value": {"Type": name, "Settings": own}} for name, own in settings]
    plugin = {
        "type": "flannel",
        "capabilities": {"portMappings": True, "dns": True},
        "delegate": {"type": "win-overlay", "apiVersion": 2, "policies": policies},
    }
    return {"name": HNS_NETWORK, "cniVersion": "1.0.0", "plugins": [plugin]}


def _json(value: Document) -> str:
    return json.dumps(value, indent=2) + "\n"


def _config_map(namespace: str, name: str, data: Mapping[str, str]) -> Document:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": _named(name, namespace), "data": dict(data)}


def _named(name: str, namespace: str = "") -> Document:
    return {"name": name, **({"namespace": namespace} if namespace else {}), "labels": {"app": name}}


def _affinity(also_on: Sequence[str]) -> Document:
    """One term must match. matchFields takes a single value (ValidateNodeFieldSelectorRequirement in Kubernetes)."""
    terms: list[Document] = [{"matchExpressions": [{"key": MANAGED, "operator": "Exists"}]}]
    terms += [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": [name]}]} for name in also_on]
    return {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}}


def _daemon_set(
    namespace: str, name: str, account: str, script: str, data: Mapping[str, str], also_on: Sequence[str] | None
) -> Document:
    container = {
        "name": name,
        "image": IMAGE,
        "command": [POWERSHELL, "-NoProfile", "-ExecutionPolicy", "Bypass", "-File", f"C:{script}"],
        "env": [_from_pod("NODE_NAME", "spec.nodeName"), _from_pod("NODE_IP", "status.hostIP")],
        "readinessProbe": {"httpGet": READINESS[name], "periodSeconds": 5, "timeoutSeconds": 5},
        "terminationMessagePolicy": "FallbackToLogsOnError",
        "volumeMounts": [{"name": "config", "mountPath": script.rpartition("/")[0]}],
    }
    pod = {
        "nodeSelector": ONLY_WINDOWS,
        **({} if also_on is None else {"affinity": _affinity(also_on)}),
        "tolerations": [{"operator": "Exists"}],
        "priorityClassName": "system-node-critical",
        "serviceAccountName": account,
        "hostNetwork": True,
        "securityContext": {"windowsOptions": {"hostProcess": True, "runAsUserName": r"NT AUTHORITY\SYSTEM"}},
        "containers": [container],
        "volumes": [{"name": "config", "configMap": {"name": name}}],
    }
    # Pods are replaced when it changes.
    digest = hashlib.sha256(json.dumps(data, sort_keys=True).encode()).hexdigest()
    template = {"metadata": {"labels": {"app": name}, "annotations": {"kubeops.cluster/config": digest}}, "spec": pod}
    return {
        "apiVersion": "apps/v1",
        "kind": "DaemonSet",
        "metadata": _named(name, namespace),
        "spec": {"selector": {"matchLabels": {"app": name}}, "template": template},
    }


def _from_pod(name: str, field: str) -> Document:
    return {"name": name, "valueFrom": {"fieldRef": {"fieldPath": field}}}


def _proxy_account() -> list[Document]:
    """kubeadm's own ServiceAccount exists only with its kube-proxy addon."""
    api = "rbac.authorization.k8s.io"
    subject = {"kind": "ServiceAccount", "name": PROXY, "namespace": "kube-system"}
    return [
        {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": _named(PROXY, "kube-system")},
        {
            "apiVersion": f"{api}/v1",
            "kind": "ClusterRoleBinding",
            "metadata": _named(PROXY),
            "roleRef": {"apiGroup": api, "kind": "ClusterRole", "name": "system:node-proxier"},
            "subjects": [subject],
        },
    ]


def _runtime_class(name: str, build: str) -> Document:
    """A pod with this RuntimeClass is scheduled on nodes of that build, and tolerates their taint."""
    nodes = {**ONLY_WINDOWS, "node.kubernetes.io/windows-build": build}
    scheduling = {"nodeSelector": nodes, "tolerations": [{**TAINT, "operator": "Equal"}]}
    return {
        "apiVersion": "node.k8s.io/v1",
        "kind": "RuntimeClass",
        "metadata": _named(name),
        "handler": HANDLER,
        "scheduling": scheduling,
    }
