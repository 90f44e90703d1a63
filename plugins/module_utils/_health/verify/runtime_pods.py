# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a test pod with each new runtime of a node."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._kube.api import ApiClient, object_path
from . import pods
from .model import pod_condition

NAMESPACE = "kubeops-verify-runtimes"
POLL_SECONDS = 1.0


def pod(name: str, node: str, runtime: str, image: str) -> dict[str, Any]:
    """The scheduler places it, so that the RuntimeClass's node selector is tested too."""
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}
    spec = {
        "runtimeClassName": runtime,
        "automountServiceAccountToken": False,
        "enableServiceLinks": False,
        "terminationGracePeriodSeconds": 0,
        "tolerations": [{"operator": "Exists"}],
        "affinity": {"nodeAffinity": {pods.REQUIRED: {"nodeSelectorTerms": [term]}}},
        "containers": [
            {
                **pods.container("echo", image, "netexec", f"--http-port={pods.PORT}", "--udp-port=-1"),
                "readinessProbe": {"httpGet": {"path": "/hostname", "port": pods.PORT}, "periodSeconds": 1},
            }
        ],
    }
    return {"metadata": {"name": name}, "spec": spec}


def failures(
    client: ApiClient, tests: Mapping[str, Sequence[str]], image: str, timeout: float
) -> dict[tuple[str, str], str]:
    """Why a pod did not become ready, by node and runtime."""
    pairs = [(node, runtime) for node, runtimes in tests.items() for runtime in runtimes]
    wanted = {f"test-{number}": pair for number, pair in enumerate(pairs)}
    collection = object_path("pods", "", NAMESPACE)

    def waiting() -> dict[str, str]:
        seen = {item["metadata"]["name"]: pod_condition(item) for item in client.items(collection)}
        return {
            name: seen[name].reason if name in seen else "it was deleted"
            for name in wanted
            if name not in seen or not seen[name].ready
        }

    _create_namespace(client, timeout)
    try:
        for name, (node, runtime) in wanted.items():
            client.create(collection, pod(name, node, runtime, image))
        left = clock.watch(waiting, lambda found: not found, timeout, POLL_SECONDS)
        # Only an event says why a sandbox was not created.
        events = client.items(object_path("events", "", NAMESPACE)) if left else []
        said = {
            event["involvedObject"].get("name"): event.get("message")
            for event in events
            if event.get("type") == "Warning"
        }
        return {wanted[name]: said.get(name) or reason for name, reason in left.items()}
    finally:
        client.delete(collection)
        client.delete(object_path("namespaces", NAMESPACE))


def _create_namespace(client: ApiClient, timeout: float) -> None:
    path = object_path("namespaces", NAMESPACE)
    client.delete(path)
    account = object_path("serviceaccounts", "default", NAMESPACE)
    if clock.until(lambda: client.get(path) is None, timeout, POLL_SECONDS):
        client.create(object_path("namespaces", ""), {"metadata": {"name": NAMESPACE}})
        if clock.until(lambda: client.get(account) is not None, timeout, 0.2):
            return
    raise KubeopsError(
        f"the namespace {NAMESPACE} for test pods is not usable after {timeout:g} s",
        fix=f"check the controller manager, and run kubectl get namespace {NAMESPACE} -o yaml",
    )
