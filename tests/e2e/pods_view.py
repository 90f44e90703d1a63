# SPDX-License-Identifier: GPL-3.0-or-later
"""What pods see of the API: requests to the Service kubernetes, and the leader election of a client-go program."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager

from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock

from tests.lab.paths import DEFAULT_BUNDLE

from . import node_client
from .cluster import BUNDLE, Cluster

SLOWEST_SECONDS = 3.0
# A second scheduler, in a DaemonSet so that no drain evicts it.
LEADER = """
apiVersion: v1
kind: ServiceAccount
metadata: {name: leader}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: leader}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: leader, namespace: default}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: leader}
data:
  config: |
    apiVersion: kubescheduler.config.k8s.io/v1
    kind: KubeSchedulerConfiguration
    leaderElection: {resourceName: leader, resourceNamespace: default}
    profiles: [{schedulerName: leader}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: leader}
spec:
  selector: {matchLabels: {app: leader}}
  template:
    metadata: {labels: {app: leader}}
    spec:
      serviceAccountName: leader
      nodeSelector: {kubernetes.io/hostname: w1}
      containers:
        - name: leader
          image: IMAGE
          command: [kube-scheduler, --config=/leader/config, --secure-port=0]
          volumeMounts: [{name: config, mountPath: /leader}]
      volumes: [{name: config, configMap: {name: leader}}]
"""


def import_image(cluster: Cluster, node: str, name: str) -> str:
    """Import the bundle's image whose name contains this, and return its full name."""
    image = next(file for file in json.loads((BUNDLE / "manifest.json").read_text())["files"] if name in file["name"])
    cluster.sh(node, f"ctr -n k8s.io images import {DEFAULT_BUNDLE}/{image['path']}")
    return str(image["name"])


@contextmanager
def service_responds(cluster: Cluster, step: str) -> Iterator[None]:
    """No request from w1 fails or is slow."""
    with node_client.requests(cluster, "w1", step, [node_client.SERVICE]) as counted:
        yield
    seen = counted[node_client.SERVICE]
    assert not seen.failures and seen.slowest < SLOWEST_SECONDS, seen


@contextmanager
def leader_stays(cluster: Cluster) -> Iterator[None]:
    """A pod on w1 keeps its Lease."""
    objects = LEADER.replace("IMAGE", import_image(cluster, "w1", f"/kube-scheduler:v{cluster.version}"))

    def holder() -> str:
        return cluster.kubectl("cp1", "get lease leader --ignore-not-found -o jsonpath={.spec.holderIdentity}")

    cluster.kubectl("cp1", f"apply -f - <<'EOF'\n{objects}\nEOF")
    try:
        before = clock.watch(holder, bool, 90)
        assert before, cluster.kubectl("cp1", "describe pods -l app=leader")
        container = cluster.containers("w1", "leader")
        yield
        assert (holder(), cluster.containers("w1", "leader")) == (before, container)
    finally:
        cluster.kubectl("cp1", f"delete -f - <<'EOF'\n{objects}\nEOF")
        cluster.kubectl("cp1", "delete lease leader --ignore-not-found")
