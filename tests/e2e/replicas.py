# SPDX-License-Identifier: GPL-3.0-or-later
"""A workload, and its availability while its nodes are drained."""

from __future__ import annotations

import contextlib
import http.client
import json
import threading
import urllib.request

from .cluster import Cluster


def deployment(name: str) -> str:
    """Two replicas that are ready a second or so after they start; the template of their pods comes last."""
    return f"""
apiVersion: apps/v1
kind: Deployment
metadata: {{name: {name}}}
spec:
  replicas: 2
  selector: {{matchLabels: {{app: {name}}}}}
  template:
    metadata: {{labels: {{app: {name}}}}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: {name}
          image: registry.k8s.io/e2e-test-images/agnhost:2.53
          args: [netexec, --http-port=8080]
          readinessProbe: {{httpGet: {{path: /, port: 8080}}, periodSeconds: 1}}
"""


class Replicas:
    """Asks the endpoint for a Deployment's ready replicas all the time.

    From this machine: a process entered into a node would outlive what the node's reboot ends there.
    """

    def __init__(self, cluster: Cluster, name: str = "web") -> None:
        endpoint = cluster.inventory_vars()["kubeops_endpoint"]
        self._url = f"https://{endpoint}/apis/apps/v1/namespaces/default/deployments/{name}"
        self.name = name
        self._context = cluster.administrator()
        self.least = 99
        self.looks = 0

    def watch(self, stop: threading.Event) -> None:
        while not stop.wait(1.0):
            # What a client sees of the API meanwhile is the probe's matter.
            with contextlib.suppress(OSError, http.client.HTTPException):
                with urllib.request.urlopen(self._url, timeout=5.0, context=self._context) as answer:
                    status = json.load(answer)["status"]
                # A field of value 0 is left out.
                self.least = min(self.least, status.get("readyReplicas", 0))
                self.looks += 1
