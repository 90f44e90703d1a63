# SPDX-License-Identifier: GPL-3.0-or-later
"""Traffic from a pod on every node: to all other pods and to a Service, in each IP family, and by DNS name."""

from __future__ import annotations

import json
from collections.abc import Sequence

from .cluster import Cluster

OBJECTS = """
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: traffic}
spec:
  selector: {matchLabels: {app: traffic}}
  template:
    metadata: {labels: {app: traffic}}
    spec:
      terminationGracePeriodSeconds: 1
      tolerations: [{operator: Exists}]
      containers:
        - name: traffic
          image: registry.k8s.io/e2e-test-images/agnhost:2.53
          args: [netexec, --http-port=8080]
          resources: {requests: {cpu: 200m}}
          readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 2, timeoutSeconds: 5}
---
apiVersion: v1
kind: Service
metadata: {name: traffic}
spec:
  selector: {app: traffic}
  ipFamilyPolicy: PreferDualStack
  ports: [{port: 8080}]
"""
# kube-proxy needs a moment for a new Service. The headers make the request larger than one packet.
REQUEST = "for i in 1 2 3 4 5; do wget -q -T 5 -O - {headers} http://{host}:8080/hostname && break; sleep 2; done; echo"


def verify(cluster: Cluster, nodes: Sequence[str], families: int = 1) -> None:
    """Create the pods unless they exist, and assert that every request gets the right answer."""
    cluster.kubectl("cp1", f"apply -f - <<'EOF'\n{OBJECTS}\nEOF")
    cluster.kubectl("cp1", "rollout status daemonset/traffic --timeout=300s")
    pods = json.loads(cluster.kubectl("cp1", "get pods -l app=traffic -o json"))["items"]
    assert sorted(pod["spec"]["nodeName"] for pod in pods) == sorted(nodes)
    names = {entry["ip"]: pod["metadata"]["name"] for pod in pods for entry in pod["status"]["podIPs"]}
    service = json.loads(cluster.kubectl("cp1", "get service traffic -o json"))["spec"]["clusterIPs"]
    assert (len(names), len(service)) == (families * len(nodes), families)
    hosts = [f"[{ip}]" if ":" in ip else ip for ip in (*names, *service)] + ["traffic.default.svc.cluster.local"]
    headers = " ".join(f"--header 'X-Fill-{number}: {'x' * 500}'" for number in range(6))
    script = "\n".join(REQUEST.format(host=host, headers=headers) for host in hosts)
    for source in set(names.values()):
        answers = cluster.kubectl("cp1", f"exec -i {source} -- sh <<'EOF'\n{script}\nEOF").split()
        assert answers[: len(names)] == list(names.values()), f"from {source} to {hosts}"
        assert len(answers) == len(hosts) and set(answers) <= set(names.values()), (
            f"from {source} to {hosts}: {answers}"
        )
