# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A test pod on each Windows node, which connects to a pod on a Linux node directly, by Service and by DNS name.

Each check is a container, so its exit code is the result, and no access to the kubelet's API is needed.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._kube import api_object
from ..._kube.api import ApiClient, object_path
from ..verify import model, pods
from .network import Check, Object, tail

LABEL = "kubeops.io/verify-windows"
SERVER = "server"
POLL_SECONDS = 2.0
CREATE_SECONDS = 30.0
BUILD_LABEL = "node.kubernetes.io/windows-build"
NANO_SERVER = "mcr.microsoft.com/windows/nanoserver"
TAGS = {"10.0.20348": "ltsc2022", "10.0.26100": "ltsc2025"}
# kube-proxy needs a moment to program a new Service.
CURL = ("curl.exe", "--fail", "--silent", "--show-error", "--max-time", "10", "--retry", "5", "--retry-all-errors")
CHECKS = {
    "volume": ("read a volume as ContainerUser", "let Users inherit read access below C:\\var\\lib\\kubelet\\pods"),
    "pod-network": ("connect to a pod on a Linux node", "allow UDP port 4789 between all nodes"),
    "service": ("connect to a Service", "check the log of this node's windows-kube-proxy pod"),
    "dns": ("connect to a Service by its DNS name", "check CoreDNS, and the Service check above"),
}
# Waiting reasons of a container that do not go away without a change.
STUCK = ("ImagePullBackOff", "InvalidImageName", "CreateContainerConfigError", "CreateContainerError")


@dataclass(frozen=True)
class Settings:
    """image: empty for Nano Server. server_image: agnhost. dns_domain: empty to skip the DNS check."""

    image: str
    server_image: str
    dns_domain: str


def run(client: ApiClient, nodes: Sequence[Object], settings: Settings, timeout: float) -> list[Check]:
    """Run the checks on these Nodes, in a temporary namespace."""
    with _namespace(client) as namespace:
        urls = _start_server(client, namespace, settings, timeout)
        for number, node in enumerate(nodes):
            _create(client, "pods", namespace, client_pod(f"windows-{number}", node, settings.image, urls))

        def listed() -> list[dict[str, Any]]:
            return [
                pod for pod in client.items(object_path("pods", "", namespace)) if pod["metadata"]["name"] != SERVER
            ]

        found = clock.watch(listed, lambda items: all(map(finished, items)), timeout, POLL_SECONDS)
        by_node = {pod["spec"]["nodeName"]: pod for pod in found}
        names = [node["metadata"]["name"] for node in nodes]
        return [check for name in names for check in _of_node(client, namespace, name, by_node.get(name))]


def _of_node(client: ApiClient, namespace: str, node: str, pod: Object | None) -> list[Check]:
    if pod is None:
        return [Check(node, "test pod", "the test pod was deleted before it finished", "run verify_windows again")]
    return list(results(pod, _last_warning(client, namespace, pod["metadata"]["name"])))


@contextmanager
def _namespace(client: ApiClient) -> Iterator[str]:
    """A new namespace. Those of interrupted runs are deleted first."""
    namespaces = object_path("namespaces", "")
    for old in client.items(f"{namespaces}?labelSelector={quote(LABEL)}"):
        if not old["metadata"].get("deletionTimestamp"):
            client.delete(object_path("namespaces", old["metadata"]["name"]))
    metadata = {"generateName": "kubeops-verify-windows-", "labels": {LABEL: "true"}}
    created = client.create(namespaces, {"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}) or {}
    try:
        yield created["metadata"]["name"]
    finally:
        client.delete(object_path("namespaces", created["metadata"]["name"]))


def _create(client: ApiClient, resource: str, namespace: str, body: Object) -> Object:
    """Retries, because pods are rejected until the new namespace has its default ServiceAccount."""
    path = object_path(resource, "", namespace)
    return clock.watch(lambda: client.create(path, body), bool, CREATE_SECONDS, POLL_SECONDS) or {}


def _start_server(client: ApiClient, namespace: str, settings: Settings, timeout: float) -> dict[str, str]:
    """The URL for each network check."""
    service = _create(client, "services", namespace, server_service())
    _create(client, "pods", namespace, server_pod(settings.server_image))
    pod = clock.watch(
        lambda: client.get(object_path("pods", SERVER, namespace)) or {},
        lambda found: api_object.is_ready(found) or finished(found),
        timeout,
        POLL_SECONDS,
    )
    if not api_object.is_ready(pod):
        raise KubeopsError(
            "the test server on a Linux node did not become ready",
            seen=f"{model.pod_condition(pod).reason} {_last_warning(client, namespace, SERVER)}",
            fix=f"check that Linux nodes can pull {settings.server_image} (cluster_verify_image)",
        )
    hosts = {"pod-network": pod["status"]["podIP"], "service": service["spec"]["clusterIP"]}
    hosts.update({"dns": f"{SERVER}.{namespace}.svc.{settings.dns_domain}"} if settings.dns_domain else {})
    return {name: f"http://{host}:{pods.PORT}/hostname" for name, host in hosts.items()}


def server_service() -> dict[str, Any]:
    """The Service of the test server."""
    spec = {"selector": {LABEL: SERVER}, "ports": [{"port": pods.PORT}]}
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": SERVER}, "spec": spec}


def server_pod(image: str) -> dict[str, Any]:
    """One pod like those that verify Linux nodes. It does not tolerate nodes that are down."""
    spec = {**pods.daemon_set(image)["spec"]["template"]["spec"]}
    spec["tolerations"] = [{"key": "node-role.kubernetes.io/control-plane", "operator": "Exists"}]
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": SERVER, "labels": {LABEL: SERVER}}, "spec": spec}


def client_pod(name: str, node: Object, image: str, urls: Mapping[str, str]) -> dict[str, Any]:
    """The test pod for a Node. It meets the restricted Pod Security Standard."""
    build = node["metadata"].get("labels", {}).get(BUILD_LABEL, "")
    common = {
        "image": image or f"{NANO_SERVER}:{TAGS.get(build, 'ltsc2022')}",
        "imagePullPolicy": "IfNotPresent",
        "terminationMessagePolicy": "FallbackToLogsOnError",
    }
    mount = {"name": "pod", "mountPath": "C:\\pod"}
    volume: Object = {"name": "volume", "command": ["cmd.exe", "/c", "type", "C:\\pod\\name"], "volumeMounts": [mount]}
    containers: list[Object] = [volume, *({"name": check, "command": [*CURL, url]} for check, url in urls.items())]
    items = [{"path": "name", "fieldRef": {"fieldPath": "metadata.name"}}]
    spec = {
        "nodeName": node["metadata"]["name"],
        "os": {"name": "windows"},
        "restartPolicy": "Never",
        "automountServiceAccountToken": False,
        "tolerations": [{"operator": "Exists"}],
        "securityContext": {"runAsNonRoot": True, "windowsOptions": {"runAsUserName": "ContainerUser"}},
        "containers": [{**common, **container} for container in containers],
        "volumes": [{"name": "pod", "downwardAPI": {"items": items}}],
    }
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}


def _states(pod: Object) -> dict[str, Object]:
    return {
        container["name"]: container.get("state", {})
        for container in pod.get("status", {}).get("containerStatuses") or ()
    }


def finished(pod: Object) -> bool:
    """Whether the pod has completed, or cannot start."""
    stuck = any(state.get("waiting", {}).get("reason") in STUCK for state in _states(pod).values())
    return stuck or pod.get("status", {}).get("phase") in ("Succeeded", "Failed")


def results(pod: Object, warning: str) -> Iterator[Check]:
    """Whether the pod started, and the result of each container. warning: the pod's last warning event."""
    node, image, states = pod["spec"]["nodeName"], pod["spec"]["containers"][0]["image"], _states(pod)
    if not any("running" in state or "terminated" in state for state in states.values()):
        reason = tail(f"{pod.get('status', {}).get('message') or model.pod_condition(pod).reason} {warning}")
        fix = (
            "check C:\\var\\log\\containerd\\containerd.log, and that the node can pull this image and the pause image"
        )
        yield Check(node, "test pod", f"{image} did not start: {reason}", fix)
        return
    yield Check(node, "test pod", f"started {image}")
    for name in (container["name"] for container in pod["spec"]["containers"]):
        (action, fix), end = CHECKS[name], states.get(name, {}).get("terminated")
        if end and end["exitCode"] == 0:
            yield Check(node, name, f"can {action}")
        else:
            reason = f"exit code {end['exitCode']} {tail(end.get('message', ''))}" if end else "it did not finish"
            yield Check(node, name, f"cannot {action}: {reason.strip()}", fix)


def _last_warning(client: ApiClient, namespace: str, pod: str) -> str:
    """Errors of the sandbox and of CNI plugins appear only in events."""
    selector = quote(f"involvedObject.name={pod},type=Warning")
    events = client.items(f"{object_path('events', '', namespace)}?fieldSelector={selector}")
    return str(events[-1].get("message", "")) if events else ""
