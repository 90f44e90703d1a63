# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Creates and removes the test pods, in their own namespace: on each node a server, and a client."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any, TypedDict

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._core.finding import Finding
from ..._core.ip import bracket
from ..._kube import startup_taint
from ..._kube.api import MERGE_PATCH, ApiClient, object_path
from ..state import get
from . import paths
from .judge import finding
from .model import THREADS, VERIFIED_NETWORK, Condition, Node, pod_condition

NAMESPACE = "kubeops-verify"
NAME, CLIENT = paths.SERVER, "client"
LABEL = "app.kubernetes.io/name"
MANAGED = {"app.kubernetes.io/managed-by": "kubeops"}
PORT = paths.PORT
NETWORKING = "networking.k8s.io/v1"
POLL_SECONDS = 0.5
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"

# Fits the strictest Pod Security profile: clusters may enforce it by default.
_SECURITY = {
    "allowPrivilegeEscalation": False,
    "capabilities": {"drop": ["ALL"]},
    "runAsNonRoot": True,
    "runAsUser": 65534,
    "seccompProfile": {"type": "RuntimeDefault"},
}


class Pod(TypedDict):
    """A pod that is the source or the target of a probe."""

    name: str
    node: str
    address: str


def container(name: str, image: str, *arguments: str) -> dict[str, Any]:
    """A container that every cluster admits."""
    return {
        "name": name,
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        "args": list(arguments),
        "securityContext": _SECURITY,
    }


def daemon_set(image: str, only: Sequence[str] = (), name: str = NAME, priority: str = "") -> dict[str, Any]:
    """A pod for each node, control planes and cordoned ones too; GET /hostname answers with the pod's name.

    only: names of the nodes that get one; all without any. priority: the name of a PriorityClass.
    """
    labels = {LABEL: name, **MANAGED}
    probe = {"httpGet": {"path": "/hostname", "port": PORT}, "periodSeconds": 1}
    spec = {
        "automountServiceAccountToken": False,
        "enableServiceLinks": False,
        "terminationGracePeriodSeconds": 0,
        "nodeSelector": {"kubernetes.io/os": "linux"},
        "tolerations": [{"operator": "Exists"}],
        "containers": [
            {**container(NAME, image, "netexec", f"--http-port={PORT}", "--udp-port=-1"), "readinessProbe": probe}
        ],
        **({"affinity": {"nodeAffinity": {REQUIRED: {"nodeSelectorTerms": list(map(_is, only))}}}} if only else {}),
        **({"priorityClassName": priority} if priority else {}),
    }
    return {
        "apiVersion": "apps/v1",
        "kind": "DaemonSet",
        "metadata": {"name": name, "labels": labels},
        "spec": {
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": spec},
        },
    }


def _is(node: str) -> dict[str, Any]:
    """The API takes one name in each term."""
    return {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}


def create(
    client: ApiClient, image: str, timeout: float, only: Sequence[str] = (), roles: Sequence[str] = (NAME,)
) -> None:
    """The namespace and its DaemonSets, after those of an earlier run are gone."""
    _require_gone(client, timeout)
    deploy(client, {"name": NAMESPACE}, image, only, roles)
    allow_traffic(client, NAMESPACE)


def deploy(
    client: ApiClient, metadata: Mapping[str, Any], image: str, only: Sequence[str], roles: Sequence[str]
) -> None:
    """Create a namespace with this metadata, and in it a DaemonSet for each role."""
    created = client.create(object_path("namespaces", ""), {"metadata": metadata}) or {}
    priority = _priority_class(client, created["metadata"])
    for role in roles:
        client.create(
            object_path("daemonsets", "", metadata["name"], "apps/v1"), daemon_set(image, only, role, priority)
        )


def allow_traffic(client: ApiClient, namespace: str) -> None:
    """Policy engines add a default-deny NetworkPolicy to new namespaces, and policies only ever add up."""
    spec = {"podSelector": {}, "policyTypes": ["Ingress", "Egress"], "ingress": [{}], "egress": [{}]}
    with suppress(KubeopsError):  # a policy may forbid it, and most clusters do not need it
        client.create(
            object_path("networkpolicies", "", namespace, NETWORKING), {"metadata": {"name": NAME}, "spec": spec}
        )


def _priority_class(client: ApiClient, namespace: Mapping[str, Any]) -> str:
    """One that keeps test pods from preempting others on a full node. It is deleted with the namespace."""
    name = f"{NAMESPACE}-{namespace['uid']}"
    owner = {"apiVersion": "v1", "kind": "Namespace", "name": namespace["name"], "uid": namespace["uid"]}
    item = {"metadata": {"name": name, "ownerReferences": [owner]}, "value": 0, "preemptionPolicy": "Never"}
    try:
        client.create("/apis/scheduling.k8s.io/v1/priorityclasses", item)
    except KubeopsError:  # a policy may forbid it
        return ""
    return name


def creation_seconds(nodes: int) -> float:
    """Twice what the DaemonSet controller needs for two pods on each node, at its default --kube-api-qps of 20."""
    return nodes / 5


def expose(
    client: ApiClient, namespace: str = NAMESPACE, policy: str = "Cluster", families: str = "SingleStack"
) -> list[str]:
    """Create a Service for the servers, and return its ADDRESS:PORT.

    policy, families: its internalTrafficPolicy and ipFamilyPolicy.
    """
    spec = {
        "selector": {LABEL: NAME},
        "ports": [{"port": PORT}],
        "internalTrafficPolicy": policy,
        "ipFamilyPolicy": families,
    }
    service = client.create(object_path("services", "", namespace), {"metadata": {"name": NAME}, "spec": spec}) or {}
    return addresses(service)


def addresses(service: Mapping[str, Any]) -> list[str]:
    """Each ADDRESS:PORT of the servers' Service."""
    return [f"{bracket(address)}:{PORT}" for address in service.get("spec", {}).get("clusterIPs", ())]


def remove(client: ApiClient) -> bool:
    """Have the namespace and all in it removed, without waiting for it; False where there is none."""
    return bool(client.delete(object_path("namespaces", NAMESPACE)))


def _require_gone(client: ApiClient, timeout: float) -> None:
    if not remove(client):
        return
    if not clock.until(lambda: client.get(object_path("namespaces", NAMESPACE)) is None, timeout, POLL_SECONDS):
        raise KubeopsError(
            f"namespace {NAMESPACE} still exists {timeout:g} s after its deletion",
            fix=f"run kubectl get namespace {NAMESPACE} -o yaml to see what blocks its deletion",
        )


def remember(client: ApiClient, nodes: Iterable[Node], network: str) -> list[str]:
    """Annotate the Nodes as verified in this pod network. Returns those whose startup taint was removed."""
    untainted = []
    for node in nodes:
        if node.required:
            note = {"metadata": {"annotations": {VERIFIED_NETWORK: network}}}
            if startup_taint.remove(client, client.patch(object_path("nodes", node.name), note, MERGE_PATCH)):
                untainted.append(node.name)
    return untainted


def wait(
    client: ApiClient, nodes: Iterable[Node], timeout: float, others_timeout: float = 0, role: str = NAME
) -> tuple[list[Pod], list[Finding]]:
    """Pods that answer (name, node, address), and a finding for each node without one.

    others_timeout: seconds that nodes get which are not required, after the others. role: NAME or CLIENT.
    """
    wanted = {node.name: node for node in nodes}
    found: dict[str, Mapping[str, Any]] = {}

    def all_ready(required: bool = True) -> bool:
        listed = client.items(f"{object_path('pods', '', NAMESPACE)}?labelSelector={LABEL}%3D{role}")
        found.update({pod["spec"].get("nodeName", ""): pod for pod in listed})
        return all(_condition(found.get(name)).ready for name, node in wanted.items() if node.required >= required)

    clock.until(all_ready, timeout, POLL_SECONDS)
    if others_timeout:
        clock.until(lambda: all_ready(required=False), others_timeout, POLL_SECONDS)
    ready = [name for name in sorted(wanted) if _condition(found.get(name)).ready]
    pods = [summary(found[name]) for name in ready]
    return pods, [_missing(wanted[name], _condition(found.get(name))) for name in sorted(set(wanted) - set(ready))]


def through_api(client: ApiClient, pods: Iterable[Pod], nodes: Iterable[Node]) -> list[Finding]:
    """Findings for pods that don't answer through the API server's proxy, which logs and exec go as well."""
    by_name = {node.name: node for node in nodes}
    asked = list(pods)
    with ThreadPoolExecutor(THREADS) as pool:
        answers = pool.map(lambda pod: _proxy_answer(client, pod["name"]), asked)
        return [_unproxied(by_name[pod["node"]], seen) for pod, seen in zip(asked, answers) if seen]


def _proxy_answer(client: ApiClient, pod: str) -> str:
    url = f"{client.url}{object_path('pods', f'{pod}:{PORT}', NAMESPACE).replace('%3A', ':')}/proxy/hostname"
    try:
        answer = get(client, url)
    except KubeopsError as error:
        return str(error)
    return "" if answer.status == 200 and answer.text.strip() == pod else f"HTTP {answer.status}: {answer.text[:200]}"


def _unproxied(node: Node, seen: str) -> Finding:
    fix = "run diagnose_cluster: the control planes may have no route to this node's pods, or a firewall may block it"
    return finding("pod_proxy", node, f"the API server cannot reach the test pod on this node: {seen}", fix)


def _missing(node: Node, seen: Condition) -> Finding:
    fix = f"check that the node can pull cluster_verify_image; run kubectl -n {NAMESPACE} describe pods"
    return finding("pod_not_ready", node, f"the test pod on this node is not ready: {seen.reason}", fix)


def _condition(pod: Mapping[str, Any] | None) -> Condition:
    return pod_condition(pod) if pod else Condition(False, "it was not scheduled")


def summary(pod: Mapping[str, Any]) -> Pod:
    """The name, node and address of a pod."""
    return {"name": pod["metadata"]["name"], "node": pod["spec"]["nodeName"], "address": pod["status"]["podIP"]}
