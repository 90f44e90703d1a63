# SPDX-License-Identifier: GPL-3.0-or-later
"""Stands in for the controllers and kubelets of a bare API server: it reports workloads as ready, and runs nothing.

DaemonSets get Pod objects and revisions, and follow their update strategy.
"""

from __future__ import annotations

import hashlib
import json
import ssl
import threading
from collections.abc import Mapping, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, field
from http.client import HTTPException, HTTPSConnection
from typing import Any

from ansible_collections.kubeops.cluster.plugins.module_utils._kube import api_object, daemon_set
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import MERGE_PATCH, ApiClient, object_path

Object = Mapping[str, Any]
APPS = "apps/v1"
READY = {"conditions": [{"type": "Ready", "status": "True"}]}
CRASHED = {"restartCount": 2, "state": {"waiting": {"reason": "CrashLoopBackOff"}}, "ready": False, "imageID": ""}
WATCHED = {"pods": "", "daemonsets": APPS, "deployments": APPS, "jobs": "batch/v1"}
POLL_SECONDS = 0.2


@dataclass
class Workloads:
    """The simulation, and what it has done.

    started: "DAEMONSET NODE" of every new pod, in order. rolled: the same for the pods that a rolling update has
    replaced. broken: the same, or only a node, for new pods that crash and stay in back-off.
    """

    api: ApiClient
    nodes: Sequence[str]
    broken: set[str] = field(default_factory=set)
    started: list[str] = field(default_factory=list)
    rolled: list[str] = field(default_factory=list)
    _changed: threading.Event = field(default_factory=threading.Event)

    def register_nodes(self) -> None:
        """The first one is the control plane node."""
        for name in self.nodes:
            labels = {"node-role.kubernetes.io/control-plane": ""} if name == self.nodes[0] else {}
            self.api.create(object_path("nodes", ""), {"metadata": {"name": name, "labels": labels}, "status": READY})

    def run(self, stop: threading.Event) -> None:
        for resource in WATCHED:
            threading.Thread(target=self._watch, args=(resource, stop), daemon=True).start()
        while not stop.wait(POLL_SECONDS):
            if self._changed.is_set():
                self._changed.clear()
                self._reconcile()

    def _watch(self, resource: str, stop: threading.Event) -> None:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(self.api.ca_file)
        context.load_cert_chain(self.api.identity_file)
        while not stop.wait(POLL_SECONDS):
            connection = HTTPSConnection(self.api.url.removeprefix("https://"), context=context)
            with closing(connection), suppress(OSError, HTTPException):  # the server is killed at the end
                connection.request("GET", f"{object_path(resource, '', group=WATCHED[resource])}?watch=true")
                for _event in connection.getresponse():
                    self._changed.set()

    def _reconcile(self) -> None:
        pods = self._all("pods")
        for item in self._all("daemonsets"):
            self._daemon_set(item, pods)
        for item in self._all("deployments"):
            self._deployment(item)
        for item in self._all("jobs"):
            self._job(item)

    def _all(self, resource: str) -> list[dict[str, Any]]:
        return self.api.items(object_path(resource, "", group=WATCHED[resource]))

    def _report(self, item: Object, resource: str, group: str, status: Object) -> None:
        path = object_path(resource, item["metadata"]["name"], item["metadata"]["namespace"], group)
        self.api.patch(f"{path}/status", {"status": status}, MERGE_PATCH)

    def _deployment(self, item: Object) -> None:
        generation = item["metadata"]["generation"]
        if item["status"].get("observedGeneration") != generation:
            counts = ("replicas", "updatedReplicas", "readyReplicas", "availableReplicas")
            reasons = {"Available": "MinimumReplicasAvailable", "Progressing": "NewReplicaSetAvailable"}
            conditions = [{"type": name, "status": "True", "reason": reason} for name, reason in reasons.items()]
            status = {"observedGeneration": generation, "conditions": conditions}
            self._report(item, "deployments", APPS, {**status, **dict.fromkeys(counts, item["spec"]["replicas"])})

    def _job(self, item: Object) -> None:
        if not item["status"].get("succeeded"):
            times = dict.fromkeys(("startTime", "completionTime"), item["metadata"]["creationTimestamp"])
            conditions = [{"type": name, "status": "True"} for name in ("SuccessCriteriaMet", "Complete")]
            self._report(item, "jobs", "batch/v1", {"succeeded": 1, "conditions": conditions, **times})

    def _daemon_set(self, item: Object, all_pods: Sequence[Object]) -> None:
        metadata, owned = item["metadata"], _owned_by(item)
        if item["status"].get("observedGeneration") != metadata["generation"]:
            self._revision(item, owned)
        own = (pod for pod in all_pods if pod["metadata"]["ownerReferences"][0]["uid"] == metadata["uid"])
        pods = {pod["spec"]["nodeName"]: pod for pod in own}
        outdated = [
            node for node, pod in pods.items() if daemon_set.revision_of(pod) != owned["labels"][daemon_set.REVISION]
        ]
        for node in outdated if daemon_set.strategy(item) != daemon_set.ON_DELETE else ():
            self.rolled.append(f"{metadata['name']} {node}")
            self.api.delete(object_path("pods", pods[node]["metadata"]["name"], metadata["namespace"]))
        for node in (node for node in self.nodes if node not in pods):
            self._pod(item, owned, node)
        ready = sum(map(api_object.is_ready, pods.values()))
        status = {
            "observedGeneration": metadata["generation"],
            "desiredNumberScheduled": len(self.nodes),
            "currentNumberScheduled": len(pods),
            "updatedNumberScheduled": len(pods) - len(outdated),
            "numberReady": ready,
            "numberAvailable": ready,
        }
        if any(item["status"].get(name, 0) != value for name, value in status.items()):
            self._report(item, "daemonsets", APPS, status)

    def _revision(self, item: Object, owned: Object) -> None:
        namespace, number = item["metadata"]["namespace"], {"revision": item["metadata"]["generation"]}
        name = f"{item['metadata']['name']}-{owned['labels'][daemon_set.REVISION]}"
        if not self.api.patch(object_path("controllerrevisions", name, namespace, APPS), number, MERGE_PATCH):
            body = {"metadata": {**owned, "name": name}, "data": {}, **number}
            self.api.create(object_path("controllerrevisions", "", namespace, APPS), body)

    def _pod(self, item: Object, owned: Object, node: str) -> None:
        name, first = item["metadata"]["name"], item["spec"]["template"]["spec"]["containers"][0]
        container = {"name": first["name"], "image": first["image"]}
        spec = {"nodeName": node, "terminationGracePeriodSeconds": 0, "containers": [container]}
        body = {"metadata": {**owned, "generateName": f"{name}-"}, "spec": spec}
        self.started.append(f"{name} {node}")
        pod = self.api.create(object_path("pods", "", item["metadata"]["namespace"]), body) or {}
        crashes = {node, f"{name} {node}"} & self.broken
        status = {"containerStatuses": [{**container, **CRASHED}]} if crashes else READY
        self._report(pod, "pods", "", status)


def _owned_by(item: Object) -> dict[str, Any]:
    """The metadata of a DaemonSet's pods and revisions."""
    template = item["spec"]["template"]
    revision = hashlib.sha256(json.dumps(template, sort_keys=True).encode()).hexdigest()[:10]
    owner = {"apiVersion": APPS, "kind": "DaemonSet", "name": item["metadata"]["name"], "uid": item["metadata"]["uid"]}
    return {"labels": {**template["metadata"]["labels"], daemon_set.REVISION: revision}, "ownerReferences": [owner]}
