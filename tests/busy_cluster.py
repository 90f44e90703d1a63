# SPDX-License-Identifier: GPL-3.0-or-later
"""The API objects of a busy cluster, at their real size: pods of 7 kB, and Nodes that list 40 images."""

from __future__ import annotations

import hashlib
import json
import uuid
from collections.abc import Iterable, Iterator
from datetime import datetime, timedelta, timezone
from typing import Any

Item = dict[str, Any]
VERSION, CREATED = "v1.35.0", "2026-01-05T10:00:00Z"
CONTROL_PLANE = "node-0"
NAMESPACES = 100
COMPONENTS = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
ENDPOINT = "kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint"
KINDS = {
    "Namespace": "v1", "Node": "v1", "Pod": "v1", "Service": "v1", "ConfigMap": "v1", "Event": "v1",
    "Deployment": "apps/v1", "ReplicaSet": "apps/v1", "PodDisruptionBudget": "policy/v1",
    "EndpointSlice": "discovery.k8s.io/v1",
}  # fmt: skip


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def _managed(value: Any) -> Item:
    """As fieldsV1: entries of a list are merged by their name or type, if they have one."""
    if isinstance(value, dict):
        return {f"f:{name}": _managed(inner) for name, inner in value.items()}
    entries = value if isinstance(value, list) else ()
    keyed = ((key, entry) for entry in entries for key in ("name", "type") if isinstance(entry, dict) and key in entry)
    return {f"k:{json.dumps({key: entry[key]}, separators=',:')}": {".": {}, **_managed(entry)} for key, entry in keyed}


def _object(kind: str, name: str, namespace: str = "", metadata: Item | None = None, **parts: Any) -> Item:
    written = {"metadata": metadata or {}, **parts}
    if kind == "Pod":  # the scheduler's binding is not recorded
        written["spec"] = {key: value for key, value in parts["spec"].items() if key != "nodeName"}
    entry = {"operation": "Update", "apiVersion": KINDS[kind], "time": CREATED, "fieldsType": "FieldsV1"}
    identity = {
        "name": name,
        **({"namespace": namespace} if namespace else {}),
        "uid": str(uuid.UUID(_digest(f"{kind} {namespace} {name}")[:32])),
        "creationTimestamp": CREATED,
        "generation": 1,
        "managedFields": [{"manager": "controller", **entry, "fieldsV1": _managed(written)}],
    }
    return {"apiVersion": KINDS[kind], "kind": kind, "metadata": {**identity, **(metadata or {})}, **parts}


def _conditions(status: str, *types: str, **more: str) -> list[Item]:
    return [{"type": name, "status": status, "lastTransitionTime": CREATED, **more} for name in types]


def _subnet(number: int) -> str:
    return f"10.{200 + number // 256}.{number % 256}"


def node(number: int, kubelet_port: int = 0) -> Item:
    name = f"node-{number}"
    labels = {"kubernetes.io/hostname": name, "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64"}
    labels["topology.kubernetes.io/zone"] = f"zone-{number % 3}"
    labels |= {"node-role.kubernetes.io/control-plane": ""} if name == CONTROL_PLANE else {}
    annotations = {
        "node.alpha.kubernetes.io/ttl": "0",
        "volumes.kubernetes.io/controller-managed-attach-detach": "true",
    }
    amounts = {"cpu": "16", "memory": "65000000Ki", "pods": "110", "ephemeral-storage": "200Gi"}
    images = [f"registry.example.com/team/application-{index}" for index in range(40)]
    reported = {"lastHeartbeatTime": CREATED, "reason": "KubeletReady", "message": "kubelet is posting ready status"}
    status = {
        "capacity": amounts,
        "allocatable": amounts,
        "conditions": [
            *_conditions("False", "MemoryPressure", "DiskPressure", "PIDPressure", **reported),
            *_conditions("True", "Ready", **reported),
        ],
        "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
        "daemonEndpoints": {"kubeletEndpoint": {"Port": kubelet_port}},
        "nodeInfo": {
            "kubeletVersion": VERSION,
            "operatingSystem": "linux",
            "containerRuntimeVersion": "containerd://2",
        },
        "images": [{"names": [f"{one}@sha256:{_digest(one)}", f"{one}:1.2.3"], "sizeBytes": 10**8} for one in images],
    }
    spec = {"podCIDR": f"{_subnet(number)}.0/24", "podCIDRs": [f"{_subnet(number)}.0/24"]}
    return _object("Node", name, "", {"labels": labels, "annotations": annotations}, spec=spec, status=status)


def _template(app: str, token: str, *, scratch: bool) -> Item:
    volumes: list[Item] = [{"name": token, "projected": {"sources": [{"serviceAccountToken": {"path": "token"}}]}}]
    volumes += [{"name": "cache", "emptyDir": {}} if scratch else {"name": "settings", "configMap": {"name": app}}]
    containers = [
        {
            "name": name,
            "image": f"registry.example.com/team/{app}-{name}:1.2.3",
            "env": [{"name": f"SETTING_{index}", "value": f"{app}-{index}"} for index in range(8)],
            "resources": {"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"memory": "256Mi"}},
            "volumeMounts": [{"name": one["name"], "mountPath": f"/var/run/{one['name']}"} for one in volumes],
            "readinessProbe": {"httpGet": {"path": "/ready", "port": 8080}},
        }
        for name in ("main", "proxy")
    ]
    tolerations = [
        {"key": f"node.kubernetes.io/{key}", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 300}
        for key in ("not-ready", "unreachable")
    ]
    return {"containers": containers, "volumes": volumes, "tolerations": tolerations, "serviceAccountName": "default"}


def _running(name: str, spec: Item, address: str) -> Item:
    statuses = [
        {
            "name": one["name"],
            "ready": True,
            "restartCount": 0,
            "image": one["image"],
            "imageID": f"{one['image']}@sha256:{_digest(one['image'])}",
            "containerID": f"containerd://{_digest(name + one['name'])}",
            "state": {"running": {"startedAt": CREATED}},
        }
        for one in spec["containers"]
    ]
    conditions = _conditions("True", "Initialized", "Ready", "ContainersReady", "PodScheduled")
    # Real pods differ in their times.
    for index, condition in enumerate(conditions):
        second = int(_digest(name)[index * 4 :][:4], 16) % 3600
        condition["lastTransitionTime"] = f"2026-01-05T10:{second // 60:02}:{second % 60:02}Z"
    found = {"phase": "Running", "podIP": address, "podIPs": [{"ip": address}], "startTime": CREATED}
    return {**found, "conditions": conditions, "containerStatuses": statuses}


def _owned(owner: Item) -> Item:
    reference = {name: owner[name] for name in ("apiVersion", "kind")} | {"controller": True}
    return {"ownerReferences": [reference | {name: owner["metadata"][name] for name in ("name", "uid")}]}


def workload(number: int, namespace: str, places: list[tuple[int, int]]) -> Iterator[Item]:
    """A Deployment with all that belongs to it. places: for each pod, its node and the last byte of its address."""
    app, replicas, scratch = f"app-{number}", len(places), number % 3 == 0
    labels = {"app.kubernetes.io/part-of": "shop", "app.kubernetes.io/name": app}
    revision = {**labels, "pod-template-hash": _digest(app)[:10]}
    status = dict.fromkeys(("replicas", "readyReplicas", "availableReplicas"), replicas) | {"observedGeneration": 1}

    def parts(own: Item) -> Item:
        template = {"metadata": {"labels": own}, "spec": _template(app, "token", scratch=scratch)}
        return {
            "spec": {"replicas": replicas, "selector": {"matchLabels": own}, "template": template},
            "status": status,
        }

    yield (deployment := _object("Deployment", app, namespace, **parts(labels)))
    owner = f"{app}-{revision['pod-template-hash']}"
    yield (replica_set := _object("ReplicaSet", owner, namespace, _owned(deployment), **parts(revision)))
    endpoints = []
    for index, (place, last_byte) in enumerate(places):
        name, address = f"{owner}-{index}", f"{_subnet(place)}.{last_byte}"
        spec = _template(app, f"kube-api-access-{_digest(name)[:5]}", scratch=scratch) | {"nodeName": f"node-{place}"}
        annotations = {"cni.example.com/container": _digest(name), "cni.example.com/address": address}
        metadata = {"labels": revision, "annotations": annotations, "generateName": f"{owner}-", **_owned(replica_set)}
        yield _object("Pod", name, namespace, metadata, spec=spec, status=_running(name, spec, address))
        pod = {"kind": "Pod", "namespace": namespace, "name": name}
        endpoints.append({"addresses": [address], "conditions": {"ready": True}, "targetRef": pod})
    counts = {"currentHealthy": replicas, "desiredHealthy": replicas - 1, "expectedPods": replicas}
    budget = {"spec": {"maxUnavailable": 1, "selector": {"matchLabels": labels}}}
    allowed = {"observedGeneration": 1, "disruptionsAllowed": 1, **counts}
    yield _object("PodDisruptionBudget", app, namespace, **budget, status=allowed)
    yield _object("Service", app, namespace, spec={"selector": labels, "clusterIP": "None", "ports": [{"port": 80}]})
    of_service = {"labels": {"kubernetes.io/service-name": app}}
    yield _object("EndpointSlice", app, namespace, of_service, addressType="IPv4", endpoints=endpoints)
    event = {"type": "Warning", "reason": "Unhealthy", "message": "Readiness probe failed", "lastTimestamp": CREATED}
    yield _object("Event", f"{app}.1", namespace, involvedObject=pod, **event)


def block(number: int, nodes: int = 50, pods: int = 30, replicas: int = 10, kubelet_port: int = 0) -> Iterator[Item]:
    """So many nodes, each with so many pods of different workloads and namespaces. A third have an emptyDir."""
    yield from (node(number * nodes + index, kubelet_port) for index in range(nodes))
    count = nodes * pods // replicas
    for index in range(count):
        slots = range(index * replicas, (index + 1) * replicas)
        places = [(number * nodes + slot % nodes, 2 + slot // nodes) for slot in slots]
        yield from workload(number * count + index, f"team-{(number * pods + slots[0] // nodes) % NAMESPACES}", places)


def _ago(seconds: int) -> str:
    return f"{datetime.now(timezone.utc) - timedelta(seconds=seconds):%Y-%m-%dT%H:%M:%SZ}"


def with_outage(items: Iterable[Item], number: int, kubelet_port: int) -> Iterator[Item]:
    """A block in which this node, one of its last ten, has been unreachable for ten minutes.

    Its pods were evicted after five, and stay Terminating. Their replacements are ready on other nodes, so the
    workloads and budgets are complete. See Kubernetes' pkg/controller/nodelifecycle and pkg/controller/tainteviction.
    """
    name, since = f"node-{number}", _ago(600)
    for item in items:
        metadata, spec, status = (item.get(part, {}) for part in ("metadata", "spec", "status"))
        if item["kind"] == "Node" and metadata["name"] == name:
            taint = {"key": "node.kubernetes.io/unreachable", "timeAdded": since}
            spec["taints"] = [{**taint, "effect": effect} for effect in ("NoSchedule", "NoExecute")]
            status["daemonEndpoints"]["kubeletEndpoint"]["Port"] = kubelet_port
            for condition in status["conditions"]:
                condition.update(status="Unknown", lastTransitionTime=since, lastHeartbeatTime=_ago(650))
                condition.update(reason="NodeStatusUnknown", message="Kubelet stopped posting node status.")
        elif spec.get("nodeName") == name:
            yield _replacement(item, number)
            metadata.update(deletionTimestamp=_ago(270), deletionGracePeriodSeconds=30)
            evicted = {"reason": "DeletionByTaintManager", "lastTransitionTime": _ago(300)}
            status["conditions"] = [
                *(condition for condition in status["conditions"] if condition["type"] != "Ready"),
                *_conditions("False", "Ready", lastTransitionTime=since),
                *_conditions("True", "DisruptionTarget", **evicted),
            ]
        elif item["kind"] == "EndpointSlice":
            for endpoint in list(item["endpoints"]):
                if endpoint["addresses"][0].startswith(f"{_subnet(number)}."):
                    pod = {**endpoint["targetRef"], "name": f"{endpoint['targetRef']['name']}r"}
                    address = _new_place(endpoint["addresses"][0], number)[1]
                    item["endpoints"].append({**endpoint, "addresses": [address], "targetRef": pod})
                    endpoint["conditions"] = {"ready": False, "serving": False, "terminating": True}
        yield item


def _new_place(address: str, number: int) -> tuple[str, str]:
    """The node and address of the pod that replaces the one with this address. Each goes to another node."""
    place = number - 10 - int(address.rpartition(".")[2])
    return f"node-{place}", f"{_subnet(place)}.200"


def _replacement(pod: Item, number: int) -> Item:
    name, (place, address) = f"{pod['metadata']['name']}r", _new_place(pod["status"]["podIP"], number)
    metadata = {key: pod["metadata"][key] for key in ("labels", "generateName", "ownerReferences")}
    spec = {**pod["spec"], "nodeName": place}
    return _object("Pod", name, pod["metadata"]["namespace"], metadata, spec=spec, status=_running(name, spec, address))


def system(address: str) -> Iterator[Item]:
    """The namespaces, and the objects of a control plane whose API server has this address and port."""
    for number in range(NAMESPACES):
        yield _object("Namespace", f"team-{number}", spec={}, status={"phase": "Active"})
    for name in COMPONENTS:
        container = {"name": name, "image": f"registry.k8s.io/{name}:{VERSION}", "command": [name]}
        spec = {"nodeName": CONTROL_PLANE, "hostNetwork": True, "containers": [container]}
        annotations = {"kubernetes.io/config.mirror": "1", **({ENDPOINT: address} if name == COMPONENTS[0] else {})}
        metadata = {"labels": {"tier": "control-plane", "component": name}, "annotations": annotations}
        status = _running(name, spec, "127.0.0.1")
        yield _object("Pod", f"{name}-{CONTROL_PLANE}", "kube-system", metadata, spec=spec, status=status)
    stored = f"apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\nkubernetesVersion: {VERSION}\n"
    yield _object("ConfigMap", "kubeadm-config", "kube-system", data={"ClusterConfiguration": stored})
