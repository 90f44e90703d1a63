# SPDX-License-Identifier: GPL-3.0-or-later
"""A stand-in for Longhorn's manager, with the same kinds of objects and the same reaction to a cordon."""

from __future__ import annotations

import json
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from typing import Any

from .cluster import Cluster

NAME = "instance-manager"
GROUP = "/apis/longhorn.io/v1beta2/namespaces/default"
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
BUDGETS = "/apis/policy/v1/namespaces/default/poddisruptionbudgets"
PODS = "/api/v1/namespaces/default/pods"
KINDS = ("InstanceManager", "Volume")
RELEASE_SECONDS = 5
WAIT_SECONDS = 120


class StorageOperator:
    """Runs one pod on a node, owned by a custom resource and protected by a budget that has no owner."""

    def __init__(self, cluster: Cluster, node: str) -> None:
        self._url, self._context = f"https://{cluster.address('cp1')}:6443", cluster.administrator()
        self.node = node
        self.saw_cordon = False

    def call(self, method: str, path: str, body: object = None) -> dict[str, Any]:
        """Return the object; empty if it does not exist."""
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self._url + path, data, {"Content-Type": kind}, method=method)
        try:
            with urllib.request.urlopen(request, timeout=30, context=self._context) as response:
                return dict(json.load(response))
        except urllib.error.HTTPError as error:
            if error.code != 404:
                raise
            return {}

    def install(self) -> None:
        for kind in KINDS:
            self.call("POST", DEFINITIONS, _definition(kind))
        manager = self._create("InstanceManager")
        self._create("Volume", status={"robustness": "healthy"})
        owner = {key: manager[key] for key in ("apiVersion", "kind")}
        owner |= {"name": NAME, "uid": manager["metadata"]["uid"], "controller": True}
        metadata = {"name": NAME, "labels": {"app": NAME}, "ownerReferences": [owner]}
        container = {"name": NAME, "image": "registry.k8s.io/e2e-test-images/agnhost:2.53", "args": ["pause"]}
        spec = {"nodeName": self.node, "terminationGracePeriodSeconds": 1, "containers": [container]}
        self.call("POST", PODS, {"metadata": metadata, "spec": spec})
        budget = {"minAvailable": 1, "selector": {"matchLabels": {"app": NAME}}}
        self.call("POST", BUDGETS, {"metadata": {"name": NAME}, "spec": budget})
        _wait(lambda: self.call("GET", f"{BUDGETS}/{NAME}")["status"]["currentHealthy"], "the pod is not ready")

    def uninstall(self) -> None:
        for path in (
            f"{BUDGETS}/{NAME}",
            f"{PODS}/{NAME}",
            *(f"{DEFINITIONS}/{_plural(k)}.longhorn.io" for k in KINDS),
        ):
            self.call("DELETE", path)

    def set_robustness(self, robustness: str) -> None:
        self.call("PATCH", f"{GROUP}/volumes/{NAME}", {"status": {"robustness": robustness}})

    def cordoned(self) -> bool:
        return bool(self.call("GET", f"/api/v1/nodes/{self.node}")["spec"].get("unschedulable"))

    def pod_exists(self) -> bool:
        return bool(self.call("GET", f"{PODS}/{NAME}"))

    def watch(self, stop: threading.Event) -> None:
        """Wait until the node is cordoned."""
        self.saw_cordon = False
        while not (self.saw_cordon or stop.wait(1)):
            self.saw_cordon = self.cordoned()

    def release_after_cordon(self, stop: threading.Event) -> None:
        self.watch(stop)
        if not stop.wait(RELEASE_SECONDS):
            self.call("DELETE", f"{BUDGETS}/{NAME}")

    def _create(self, kind: str, **fields: object) -> dict[str, Any]:
        """The API server needs a moment before it serves a new definition."""
        body = {"apiVersion": "longhorn.io/v1beta2", "kind": kind, "metadata": {"name": NAME}, **fields}
        path = f"{GROUP}/{_plural(kind)}"
        _wait(lambda: self.call("POST", path, body), f"{path} is not served")
        return self.call("GET", f"{path}/{NAME}")


def _wait(done: Callable[[], object], otherwise: str) -> None:
    deadline = time.monotonic() + WAIT_SECONDS
    while not done():
        assert time.monotonic() < deadline, f"{otherwise} after {WAIT_SECONDS} s"
        time.sleep(1)


def _plural(kind: str) -> str:
    return f"{kind.lower()}s"


def _definition(kind: str) -> dict[str, Any]:
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {
        "metadata": {"name": f"{_plural(kind)}.longhorn.io"},
        "spec": {
            "group": "longhorn.io",
            "scope": "Namespaced",
            "names": {"kind": kind, "plural": _plural(kind)},
            "versions": [{"name": "v1beta2", "served": True, "storage": True, "schema": schema}],
        },
    }
