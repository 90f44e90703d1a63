# SPDX-License-Identifier: GPL-3.0-or-later
"""A replicated application with local volumes, and a client in a pod on every node (load_client.py).

A request counts if its source, and the pod that it calls, were in service from its start to its end. A pod is in
service while it is ready and its node is not cordoned. Clients log on their nodes, and start again after a reboot.
"""

from __future__ import annotations

import contextlib
import http.client
import json
import threading
import time
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from tests import quiet

from . import load_client, traffic
from .background import in_background
from .cluster import PATCH_HEADERS, Cluster, Probe
from .load_client import API, OK, POD, SERVICE

ENDPOINT = "endpoint"  # API requests of this machine, through the load balancer
# The share of requests that may fail.
GOALS = {API: 0.0, ENDPOINT: 0.0, POD: 0.001, SERVICE: 0.001}
POLL_SECONDS = 0.5
# Timeouts and intervals grow by this factor with a virtual machine. The full load would saturate its emulated CPU.
EMULATED = 10
SHOWN_FAILURES = 10
NAME = "load-client"
HOME = f"/var/lib/{NAME}"
VOLUME = "/var/lib/store-volume"
CONFIG_MAP = f"/api/v1/namespaces/default/configmaps/{NAME}"
PODS = "/api/v1/namespaces/default/pods?labelSelector=app+in+(traffic,store)"

# preStop gives kube-proxy the time to remove the endpoint.
OBJECTS = """
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: store}
spec:
  replicas: 2
  serviceName: store
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: store}}
  template:
    metadata: {labels: {app: store}}
    spec:
      terminationGracePeriodSeconds: 10
      tolerations: [{key: node-role.kubernetes.io/control-plane, operator: Exists}]
      containers:
        - name: store
          image: registry.k8s.io/e2e-test-images/agnhost:2.53
          args: [netexec, --http-port=8080]
          resources: {requests: {cpu: 200m}}
          readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 2, timeoutSeconds: 5}
          lifecycle: {preStop: {exec: {command: [sleep, "5"]}}}
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {storageClassName: "", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: v1
kind: Service
metadata: {name: store}
spec: {selector: {app: store}, ports: [{port: 8080}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: store}
spec: {minAvailable: 1, selector: {matchLabels: {app: store}}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: load-client}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: load-client}
data: {pods: ""}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: load-client}
rules: [{apiGroups: [""], resources: [configmaps], resourceNames: [load-client], verbs: [get]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: load-client}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: load-client}
subjects: [{kind: ServiceAccount, name: load-client, namespace: default}]
"""
LOCAL_VOLUME = """
apiVersion: v1
kind: PersistentVolume
metadata: {{name: {pod}}}
spec:
  capacity: {{storage: 1Mi}}
  accessModes: [ReadWriteOnce]
  claimRef: {{namespace: default, name: data-{pod}}}
  local: {{path: {path}}}
  nodeAffinity:
    required:
      nodeSelectorTerms: [{{matchExpressions: [{{key: kubernetes.io/hostname, operator: In, values: [{node}]}}]}}]
"""
UNIT = f"""
[Service]
ExecStart=/usr/bin/python3 {HOME}/client.py {HOME}/settings.json
StandardOutput=append:{HOME}/requests
StandardError=journal
Restart=always
[Install]
WantedBy=multi-user.target
"""


def items(cluster: Cluster, what: str) -> list[dict[str, Any]]:
    return list(json.loads(cluster.kubectl("cp1", f"get {what} -o json"))["items"])


def apply(cluster: Cluster, *manifests: str) -> None:
    cluster.kubectl("cp1", "apply -f - <<'EOF'\n" + "\n---\n".join(manifests) + "\nEOF")


def replicas(cluster: Cluster) -> dict[str, str]:
    """The node of each of the application's pods: the first two workers, or else cp1."""
    nodes = sorted(cluster.nodes(), key=lambda name: (name.startswith("cp"), name))
    return {f"store-{number}": node for number, node in enumerate(nodes[:2])}


def deploy(cluster: Cluster) -> None:
    """Create what is missing. With a cordoned node, as after an interrupted run, it does not wait for the pods."""
    volumes = []
    for pod, node in replicas(cluster).items():
        cluster.sh(node, f"mkdir -p {VOLUME}")
        volumes.append(LOCAL_VOLUME.format(pod=pod, node=node, path=VOLUME))
    apply(cluster, *volumes, traffic.OBJECTS, OBJECTS)
    if not any(node["spec"].get("unschedulable") for node in items(cluster, "nodes")):
        for workload in ("daemonset/traffic", "statefulset/store"):
            cluster.kubectl("cp1", f"rollout status {workload} --timeout=180s")


def is_ready(pod: Mapping[str, Any]) -> bool:
    conditions = {each["type"]: each["status"] for each in pod["status"].get("conditions", ())}
    return conditions.get("Ready") == "True" and "podIP" in pod["status"] and "deletionTimestamp" not in pod["metadata"]


@dataclass
class Stay:
    """A time in which a client's pod, NODE/POD/ADDRESS, was seen in service without a break."""

    pod: str
    first: float
    last: float


@dataclass
class Timeline:
    """unready: seconds in which a node was not cordoned but had no ready client, so its requests did not count."""

    stays: list[Stay] = field(default_factory=list)
    current: dict[str, Stay] = field(default_factory=dict)
    unready: dict[str, float] = field(default_factory=dict)
    fewest_replicas: int = 2
    _last: float = 0.0

    def see(self, now: float, nodes: Sequence[Mapping[str, Any]], pods: Sequence[Mapping[str, Any]]) -> None:
        schedulable = {node["metadata"]["name"] for node in nodes if not node["spec"].get("unschedulable")}
        ready = [pod for pod in pods if is_ready(pod)]
        clients = [pod for pod in ready if pod["metadata"]["labels"]["app"] == "traffic"]
        self.fewest_replicas = min(self.fewest_replicas, len(ready) - len(clients))
        serving = [
            f"{pod['spec']['nodeName']}/{pod['metadata']['name']}/{pod['status']['podIP']}"
            for pod in clients
            if pod["spec"]["nodeName"] in schedulable
        ]
        self.stays += [Stay(name, now, now) for name in serving if name not in self.current]
        self.current = {stay.pod: stay for stay in self.stays if stay.pod in serving}
        for stay in self.current.values():
            stay.last = now
        for node in schedulable - {pod["spec"]["nodeName"] for pod in clients}:
            self.unready[node] = self.unready.get(node, 0.0) + now - (self._last or now)
        self._last = now

    def covers(self, name: str, start: float, end: float) -> bool:
        """name: a node, or NODE/POD/ADDRESS."""
        return any(
            stay.first <= start and end <= stay.last and name in (stay.pod, stay.pod.partition("/")[0])
            for stay in self.stays
        )


class Watcher:
    """Fills a timeline from this machine, and tells the clients which pods to call."""

    def __init__(self, connection: http.client.HTTPConnection) -> None:
        self.timeline = Timeline()
        self._connection = connection
        self._published = ""

    def _request(self, method: str, path: str, body: str | None = None) -> Any:
        self._connection.request(method, path, body, PATCH_HEADERS if body else {})
        response = self._connection.getresponse()
        text = response.read()
        if response.status != 200:
            raise http.client.HTTPException(f"{method} {path}: HTTP {response.status} {text[:200]!r}")
        return json.loads(text)

    def poll(self) -> None:
        now = time.time()
        self.timeline.see(now, self._request("GET", "/api/v1/nodes")["items"], self._request("GET", PODS)["items"])
        if (pods := " ".join(sorted(self.timeline.current))) != self._published:
            self._request("PATCH", CONFIG_MAP, json.dumps({"data": {"pods": pods}}))
            self._published = pods

    def watch(self, stop: threading.Event) -> None:
        while not stop.wait(POLL_SECONDS):
            with contextlib.suppress(OSError, http.client.HTTPException):  # the clients count the API's failures
                self.poll()
                continue
            self._connection.close()
        self._connection.close()


@dataclass
class Account:
    """Requests by kind and by source. Each failure is a line with its time, source, target and error."""

    requests: Counter[str] = field(default_factory=Counter)
    sources: dict[str, int] = field(default_factory=dict)
    failures: dict[str, list[str]] = field(default_factory=dict)
    slowest: dict[str, float] = field(default_factory=dict)
    timeline: Timeline = field(default_factory=Timeline)

    def add(self, node: str, log: str, since: float) -> None:
        """Count the lines of a client's log. A power cut can leave an incomplete one."""
        self.sources[node] = 0
        for line in log.splitlines():
            try:
                began, took, kind, target, outcome = line.split(" ", 4)
                start, seconds = float(began), float(took)
            except ValueError:
                continue
            ends = (node, target) if kind == POD else (node,)
            if start < since or not all(self.timeline.covers(end, start, start + seconds) for end in ends):
                continue
            self.requests[kind] += 1
            self.sources[node] += 1
            self.slowest[kind] = max(self.slowest.get(kind, 0.0), seconds)
            if outcome != OK:
                moment = f"{time.strftime('%H:%M:%S', time.localtime(start))}.{int(start % 1 * 10)}"
                self.failures.setdefault(kind, []).append(f"{moment} {node} -> {target}, {seconds:.1f} s: {outcome}")

    def missed_goals(self) -> list[str]:
        missed = [
            f"{len(failed)} of {self.requests[kind]} {kind} requests failed, first {min(failed)}"
            for kind, failed in self.failures.items()
            if len(failed) > GOALS[kind] * self.requests[kind]
        ]
        missed += [f"no {kind} request was counted" for kind in (API, POD, SERVICE) if not self.requests[kind]]
        served = {stay.pod.partition("/")[0] for stay in self.timeline.stays}
        missed += [f"no request of {node} was counted" for node in sorted(served) if not self.sources.get(node)]
        return missed + ([] if self.timeline.fewest_replicas else ["the application had no ready replica"])

    def render(self, most: int | None = SHOWN_FAILURES) -> str:
        lines = []
        for kind, count in sorted(self.requests.items()):
            failed = sorted(self.failures.get(kind, ()))
            lines.append(f"  {kind}: {len(failed)} of {count} failed, slowest {self.slowest[kind]:.1f} s")
            lines += [f"    {line}" for line in failed[:most]]
        lines.append(f"  requests by source: {self.sources}")
        for node, seconds in self.timeline.unready.items():
            lines.append(f"  {node} was not cordoned, but had no ready client, for {seconds:.0f} s")
        return "\n".join(lines)


def _start_clients(cluster: Cluster, nodes: Sequence[str]) -> None:
    api, service = (each["spec"]["clusterIP"] for each in items(cluster, "services kubernetes store"))
    settings = {
        "api": [api, 443], "ca": "/etc/kubernetes/pki/ca.crt", "path": CONFIG_MAP,
        "token": cluster.kubectl("cp1", f"create token {NAME} --duration=24h").strip(),
        "pod": "traffic-", "application": "store-", "service": service, "port": 8080,
        "slowness": EMULATED if "v1" in nodes else 1,
    }  # fmt: skip
    for node in nodes:
        files = {
            f"{HOME}/client.py": Path(load_client.__file__).read_text(),
            f"{HOME}/settings.json": json.dumps({**settings, "node": node}),
            f"/etc/systemd/system/{NAME}.service": UNIT,
        }
        written = "".join(f"cat > {path} <<'EOF'\n{text}\nEOF\n" for path, text in files.items())
        start = f"systemctl enable {NAME}; systemctl restart {NAME}"
        cluster.sh(node, f"set -e; rm -rf {HOME}; mkdir -m 0700 {HOME}\n{written}{start}")


def _wait_for_responses(cluster: Cluster, node: str, kinds: Sequence[str]) -> None:
    """kube-proxy needs a moment for a new Service."""
    responded = " && ".join(f"grep -q ' {kind} .* {OK}$' {HOME}/requests" for kind in kinds)
    explain = f"tail {HOME}/requests; journalctl -n 20 -u {NAME}"
    cluster.sh(node, f"for i in $(seq 120); do {responded} && exit 0; sleep 0.5; done; {explain}; exit 1")


def _stop_client(cluster: Cluster, node: str) -> str:
    """Returns its log, which is empty for a node that is down."""
    remove = f"rm -rf {HOME} /etc/systemd/system/{NAME}.service; systemctl daemon-reload"
    return cluster.sh(node, f"systemctl disable --now {NAME}; cat {HOME}/requests; {remove}", check=False)


@contextlib.contextmanager
def running(cluster: Cluster, step: str, log: Path | None = None) -> Iterator[Account]:
    """Call deploy() first. After the block, the account is complete and printed. The log gets all failures."""
    quiet.wait()
    endpoint = cluster.inventory_vars().get("kubeops_endpoint", f"{cluster.address('cp1')}:6443")
    host, port = endpoint.rsplit(":", 1)
    probe = Probe(host.strip("[]"), int(port), of=cluster)
    watcher = Watcher(http.client.HTTPSConnection(probe.host, probe.port, timeout=5, context=cluster.administrator()))
    watcher.poll()
    account, nodes, since = Account(timeline=watcher.timeline), list(cluster.nodes()), float("inf")
    try:
        with in_background(watcher.watch):
            _start_clients(cluster, nodes)
            serving = [pod.partition("/")[0] for pod in watcher.timeline.current]
            for node in serving:
                _wait_for_responses(cluster, node, (API, SERVICE, POD) if len(serving) > 1 else (API, SERVICE))
            since = time.time()
            with probe.running():
                yield account
    finally:
        for node in nodes:
            account.add(node, _stop_client(cluster, node), since)
        account.requests[ENDPOINT], account.slowest[ENDPOINT] = probe.requests, probe.slowest
        account.failures[ENDPOINT] = probe.failures
        print(f"\n{step}, requests:\n{account.render()}")
        if log:
            log.write_text(f"{step}\n{account.render(None)}\n")
