# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a working Cilium through a restore if the snapshot has another image or API address, whoever manages it.

Its values are copied in etcd before any API server starts. Later is too late: every kubelet would replace its agent
with the snapshot's at once. A copy also keeps the pods' UIDs, Helm's record, and the field managers that Helm 4 checks.
"""

from __future__ import annotations

import base64
from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Any

from ..._core import grpc
from ..._core.errors import KubeopsError
from ..._etcd.gateway import Gateway, first_answer
from ..._health.diagnosis.cilium.model import CONTAINER, HOST_VARIABLE, OPERATOR, PORT_VARIABLE
from ..._health.system_objects.model import Item, Key
from ..._host import static_pods
from ..._kube import api_object, static_pod, workload
from ..._kube.api import ApiClient, config_map_data, object_path
from ..._kubeadm.addons import KUBE_PROXY, NAMESPACE
from ..._kubeadm.local_health import API_SERVER
from ..._network.cni import compatibility
from ..._network.cni.installed import direct_endpoints
from ..rebuild import stored

# The names of the chart's objects begin like this.
NAMES = ("cilium", "hubble", "clustermesh-apiserver")
# The snapshot's surplus objects of these resources are deleted. secrets: only the revisions of the release.
REPLACED = ("secrets", "pods", "controllerrevisions", "replicasets", "deployments", "daemonsets")
ACCESS = ("roles", "rolebindings")
# Those of kubeadm's add-on, except its pods (cmd/kubeadm/app/phases/addons/proxy/proxy.go). The DaemonSet is the last.
PROXY_KEYS = (
    b"/registry/clusterrolebindings/kubeadm:node-proxier",
    *(
        f"/registry/{resource}/{NAMESPACE}/{KUBE_PROXY}".encode()
        for resource in (*ACCESS, "serviceaccounts", "configmaps", "daemonsets")
    ),
)


def etcd() -> Gateway:
    """That of this node's API server, which may be stopped."""
    server = static_pod.parse(static_pods.manifest_text(API_SERVER))
    client = [server.argument(f"etcd-{name}file") for name in ("ca", "cert", "key")]
    return first_answer([Gateway(url, *client) for url in server.argument("etcd-servers").split(",")])[0]


def agents(api: ApiClient) -> list[Item]:
    """The DaemonSets of Cilium's agents, in any namespace."""
    return [item for item in api.items(Key("DaemonSet", "").path) if versions(item)]


def versions(daemon_set: Item) -> list[str]:
    """The image tag of its agent; empty for another DaemonSet (pure)."""
    return compatibility.cilium_versions(compatibility.installed([daemon_set]))


def works(agent: Item) -> bool:
    """Some nodes may be down. If most agents fail, the restore may be meant to repair them (pure)."""
    status = agent.get("status", {})
    return bool(2 * status.get("numberReady", 0) >= max(status.get("desiredNumberScheduled", 0), 1))


def read(api: ApiClient) -> dict[str, Any]:
    """What keep needs. Empty if Cilium is missing, broken or unreadable."""
    with suppress(KubeopsError):
        for agent in filter(works, agents(api)):
            found = copy(etcd(), agent)
            return found and {**found, "without_proxy": _has_replaced_proxy(api, found["namespace"])}
    return {}


def _has_replaced_proxy(api: ApiClient, namespace: str) -> bool:
    replaces = config_map_data(api, "cilium-config", namespace).get("kube-proxy-replacement") == "true"
    return replaces and not api.get(object_path("daemonsets", KUBE_PROXY, NAMESPACE, workload.APPS))


def copy(source: Gateway, agent: Item) -> dict[str, Any]:
    """Without the operator's pods: it must start again to update the snapshot's CRDs (Cilium's pkg/k8s/apis)."""
    namespace, release = agent["metadata"]["namespace"], api_object.annotation(agent, "meta.helm.sh/release-name")
    operator = f"/registry/pods/{namespace}/{OPERATOR}-"
    values = {key: value for key, value in _values(source, namespace, release) if not key.startswith(operator)}
    key = f"{stored.DAEMON_SETS.decode()}{namespace}/{agent['metadata']['name']}"
    found: dict[str, Any] = {"key": key, "namespace": namespace, "release": release, "version": versions(agent)[0]}
    found["endpoints"] = direct_endpoints([agent["spec"]["template"]])
    encoded = {name: base64.b64encode(value).decode() for name, value in values.items()}
    return {**found, "values": encoded} if key in values else {}


def _values(source: Gateway, namespace: str, release: str) -> Iterator[tuple[str, bytes]]:
    resources = ("serviceaccounts", "configmaps", *ACCESS, *REPLACED)
    for directory in (
        *(f"cluster{resource}" for resource in ACCESS),
        *(f"{resource}/cilium-secrets" for resource in ACCESS),
        *(f"{resource}/{namespace}" for resource in resources),
    ):
        names = (f"sh.helm.release.v1.{release}.v",) if directory.startswith("secrets/") else NAMES
        for key, value in source.below(f"/registry/{directory}".encode()):
            if key.decode().rpartition("/")[2].startswith(names):
                yield key.decode(), value


def identity(daemon_set: bytes) -> list[bytes]:
    """The agent's image and API address in a stored DaemonSet; the whole value if it is encrypted (pure)."""
    for container in stored.containers(daemon_set):
        if grpc.field(container, stored.NAME).decode() == CONTAINER:
            variables = grpc.repeated(container, stored.ENV)
            address = (entry for entry in variables if grpc.field(entry, 1).decode() in (HOST_VARIABLE, PORT_VARIABLE))
            return [grpc.field(container, stored.IMAGE), *address]
    return [daemon_set]


def stored_version(daemon_set: bytes) -> str:
    """The agent's image tag; empty for another DaemonSet, or an encrypted one (pure)."""
    image = identity(daemon_set)[0]
    return "" if image == daemon_set else compatibility.image_tag(image.decode()).removeprefix("v")


def keep(target: Gateway, saved: Mapping[str, Any]) -> bool:
    """Write the copy if the restored agents differ, or have a kube-proxy that they have replaced since.

    The DaemonSets come last, so a repeated call finishes the job.
    """
    values = {key: base64.b64decode(text) for key, text in saved["values"].items()}
    restored = target.get(saved["key"].encode())
    surplus_proxy = saved.get("without_proxy") and target.get(PROXY_KEYS[-1])
    if not restored or (identity(restored) == identity(values[saved["key"]]) and not surplus_proxy):
        return False
    for key in dict(_values(target, saved["namespace"], saved["release"])).keys() - values.keys():
        if key.split("/")[2] in REPLACED:
            target.delete(key.encode())
    for key in sorted(values, key=saved["key"].__eq__):
        target.put(key.encode(), values[key])
    if surplus_proxy:
        _delete_proxy(target)
    return True


def _delete_proxy(target: Gateway) -> None:
    """Also its pods, which the kubelets would start before the garbage collector deletes them."""
    directory = f"/registry/pods/{NAMESPACE}"
    pods = [
        key for key, __ in target.below(directory.encode()) if key.startswith(f"{directory}/{KUBE_PROXY}-".encode())
    ]
    for key in (*pods, *PROXY_KEYS):
        target.delete(key)
