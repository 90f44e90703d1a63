# SPDX-License-Identifier: GPL-3.0-or-later
"""Outages of a cluster with Cilium and without kube-proxy, on cp1, w1 and w2. See outages.py for their form."""

from __future__ import annotations

import json
import shlex
import subprocess
import tempfile
from collections.abc import Iterator, Mapping
from functools import partial

from tests.published_charts import bundled

from . import cilium, outages
from .cluster import Cluster
from .faults import KUBECTL, SYSTEM
from .outages import AGNHOST, TUNNEL, Outage, create, until

OUTAGES: dict[str, Outage] = {}
outage = partial(outages.outage, table=OUTAGES)
CLUSTER_POLICY = "CiliumClusterwideNetworkPolicy"
COREDNS = {"matchLabels": {"k8s:io.kubernetes.pod.namespace": "kube-system", "k8s:k8s-app": "kube-dns"}}
DNS_PORTS = [{"ports": [{"port": "53", "protocol": "ANY"}]}]
# What the CNI plugin does for a new pod, without the pod.
RESERVE = """
import http.client, socket
for number in range(300):
    connection = http.client.HTTPConnection("localhost")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect("/var/run/cilium/cilium.sock")
    connection.request("POST", f"/v1/ipam?family=ipv4&owner=default/gone-{number}")
    if connection.getresponse().status != 201:
        break
"""


def restart_agent(cluster: Cluster, node: str) -> None:
    cluster.kubectl("cp1", f"{SYSTEM} delete pods -l k8s-app=cilium --field-selector spec.nodeName={node}")


def wait_for_crash(cluster: Cluster, *nodes: str) -> None:
    """Without nodes, on any node."""
    for selector in [f"--field-selector spec.nodeName={node}" for node in nodes] or [""]:
        until(cluster, "cp1", f"{KUBECTL} {SYSTEM} get pods -l k8s-app=cilium {selector} | grep -E 'Error|CrashLoop'")


def wait_for_agents(cluster: Cluster) -> None:
    for workload in ("daemonset/cilium", "deployment/cilium-operator"):
        cluster.kubectl("cp1", f"{SYSTEM} rollout status {workload} --timeout=300s")


def policy(cluster: Cluster, name: str, spec: Mapping[str, object], namespace: str = "") -> None:
    metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
    kind = "CiliumNetworkPolicy" if namespace else CLUSTER_POLICY
    create(cluster, {"apiVersion": "cilium.io/v2", "kind": kind, "metadata": metadata, "spec": spec})


def remove_policies(cluster: Cluster) -> None:
    cluster.kubectl("cp1", "delete ciliumclusterwidenetworkpolicies,ciliumnetworkpolicies --all --all-namespaces")


def application(cluster: Cluster) -> None:
    """Two pods of the Deployment web, if they do not exist."""
    new = f"{KUBECTL} create deployment web --image={AGNHOST} --replicas=2 -- /agnhost pause"
    cluster.sh("cp1", f"{KUBECTL} get deployment web || {new}; {KUBECTL} rollout status deployment web --timeout=120s")


def helm(cluster: Cluster, *arguments: str) -> None:
    with tempfile.NamedTemporaryFile("w") as kubeconfig:
        kubeconfig.write(cluster.sh("cp1", "cat /etc/kubernetes/admin.conf"))
        kubeconfig.flush()
        subprocess.run(["helm", "--kubeconfig", kubeconfig.name, "-n", "kube-system", *arguments], check=True)


# Agents


@outage("cilium.setting", names='routing-mode is "tunel"')
def typo_in_the_config_map(cluster: Cluster) -> Iterator[float]:
    patch = shlex.quote(json.dumps({"data": {"routing-mode": "tunel", "debug": "false", "labels": "k8s:!unrelated"}}))
    cluster.kubectl("cp1", f"{SYSTEM} patch configmap cilium-config -p {patch}")
    for node in ("w1", "w2"):
        restart_agent(cluster, node)
    wait_for_crash(cluster, "w1", "w2")
    yield 0
    assert "unrelated" in cluster.kubectl("cp1", f"{SYSTEM} get configmap cilium-config -o jsonpath={{.data.labels}}")
    cluster.kubectl("cp1", f"""{SYSTEM} patch configmap cilium-config -p '{{"data": {{"labels": null}}}}'""")


@outage("cilium.setting", names="of the Helm release cilium")
def bad_value_in_a_helm_upgrade(cluster: Cluster) -> Iterator[float]:
    chart = str(bundled("chart", "cilium")[cilium.versions()[-1]])
    helm(cluster, "upgrade", "cilium", chart, "--reuse-values", "--set", "bpf.monitorAggregation=sometimes")
    wait_for_crash(cluster)
    yield 0
    wait_for_agents(cluster)
    cluster.created()


@outage("cilium.api", names="at 127.0.0.1:7445")
def wrong_api_address(cluster: Cluster) -> Iterator[float]:
    """As in values that were copied from a cluster with a proxy on each node."""
    variables = "KUBERNETES_SERVICE_HOST=127.0.0.1 KUBERNETES_SERVICE_PORT=7445"
    cluster.kubectl("cp1", f"{SYSTEM} set env daemonset/cilium deployment/cilium-operator {variables}")
    yield 15
    wait_for_agents(cluster)


@outage("cilium.api", names="only the agent itself implements")
def no_api_address_after_a_reboot(cluster: Cluster) -> Iterator[float]:
    """The agent's programs keep the Service kubernetes working until the node boots."""
    cluster.kubectl(
        "cp1", f"""{SYSTEM} patch daemonset cilium -p '{{"spec": {{"updateStrategy": {{"type": "OnDelete"}}}}}}'"""
    )
    cluster.kubectl("cp1", f"{SYSTEM} set env daemonset/cilium KUBERNETES_SERVICE_HOST- KUBERNETES_SERVICE_PORT-")
    restart_agent(cluster, "w2")
    for switch in ("stop", "start"):
        cluster.lab(switch, "--id", cluster.lab_id, "w2")
    yield 25
    strategy = shlex.quote(json.dumps({"spec": {"updateStrategy": {"type": "RollingUpdate"}}}))
    cluster.kubectl("cp1", f"{SYSTEM} patch daemonset cilium -p {strategy}")
    wait_for_agents(cluster)


# Addresses


@outage("cilium.addresses", names="belong to no pod")
def leaked_addresses(cluster: Cluster) -> Iterator[float]:
    cluster.sh("w1", f"python3 -c {shlex.quote(RESERVE)}")
    on_w1 = shlex.quote(json.dumps({"spec": {"nodeName": "w1"}}))
    cluster.kubectl("cp1", f"run waiting --image={AGNHOST} --overrides {on_w1} -- pause")
    yield 6
    cluster.kubectl("cp1", "wait --for=condition=Ready pod/waiting --timeout=120s")
    cluster.kubectl("cp1", "delete pod waiting --now")


def register_again(cluster: Cluster, node: str, cidr: str) -> None:
    """A Node's pod CIDR cannot change, and a boot ends the pods that have addresses from the old one."""
    cluster.lab("stop", "--id", cluster.lab_id, node)
    cluster.kubectl("cp1", f"delete node {node}")
    create(cluster, {"apiVersion": "v1", "kind": "Node", "metadata": {"name": node}, "spec": {"podCIDR": cidr}})
    cluster.lab("start", "--id", cluster.lab_id, node)
    until(cluster, "cp1", f"{KUBECTL} wait --for=condition=Ready node/{node}")


@outage("cilium.addresses", names="/29 are in use", by_hand={"cp1": f"{KUBECTL} delete deployment many"})
def more_pods_than_addresses(cluster: Cluster) -> Iterator[float]:
    cidr = cluster.kubectl("cp1", "get node w2 -o jsonpath={.spec.podCIDR}").strip()
    register_again(cluster, "w2", cidr.replace("/24", "/29"))
    cluster.kubectl("cp1", f"create deployment many --image={AGNHOST} --replicas=0 -- /agnhost pause")
    spec = {"replicas": 6, "template": {"spec": {"nodeName": "w2", "terminationGracePeriodSeconds": 0}}}
    cluster.kubectl("cp1", f"patch deployment many -p {shlex.quote(json.dumps({'spec': spec}))}")
    until(cluster, "cp1", f"{KUBECTL} get events | grep 'range is full'", 180)
    yield 6
    register_again(cluster, "w2", cidr)


# The operator


@outage("cilium.operator", names="scaled to zero")
def operator_scaled_to_zero(cluster: Cluster) -> Iterator[float]:
    cluster.kubectl("cp1", f"{SYSTEM} scale deployment cilium-operator --replicas=0")
    yield 3
    wait_for_agents(cluster)


@outage("cilium.operator", names="does not exist")
def deleted_operator(cluster: Cluster) -> Iterator[float]:
    cluster.kubectl("cp1", f"{SYSTEM} delete deployment cilium-operator")
    yield 3
    wait_for_agents(cluster)


# Policies


@outage("cilium.policy", names=f"{CLUSTER_POLICY} default-deny blocks DNS")
def default_deny_for_all_pods(cluster: Cluster) -> Iterator[float]:
    """It also cuts CoreDNS off from the API."""
    application(cluster)
    policy(cluster, "default-deny", {"endpointSelector": {}, "ingress": [{}], "egress": [{}]})
    yield 3
    assert "default-deny" in cluster.kubectl("cp1", "get ciliumclusterwidenetworkpolicies")
    remove_policies(cluster)


@outage("cilium.policy", names="no rule allows DNS queries of pods")
def egress_policy_for_applications_forgets_dns(cluster: Cluster) -> Iterator[float]:
    """The test pods pass, because they have a policy of their own."""
    application(cluster)
    outside = [{"key": "io.kubernetes.pod.namespace", "operator": "NotIn", "values": ["kube-system"]}]
    policy(
        cluster, "egress", {"endpointSelector": {"matchExpressions": outside}, "egress": [{"toEntities": ["world"]}]}
    )
    yield 3
    remove_policies(cluster)


@outage("cilium.policy", names="a deny rule matches")
def deny_rule_for_all_dns(cluster: Cluster) -> Iterator[float]:
    deny = [{"toEntities": ["all"], "toPorts": DNS_PORTS}]
    policy(cluster, "no-dns", {"endpointSelector": {}, "egressDeny": deny, "enableDefaultDeny": {"egress": False}})
    yield 3


@outage("cilium.policy", names="CiliumNetworkPolicy kube-system/metrics")
def policy_for_metrics_isolates_coredns(cluster: Cluster) -> Iterator[float]:
    ingress = [{"fromEntities": ["cluster"], "toPorts": [{"ports": [{"port": "9153", "protocol": "TCP"}]}]}]
    policy(cluster, "metrics", {"endpointSelector": COREDNS, "ingress": ingress}, "kube-system")
    yield 3
    remove_policies(cluster)


# Nothing that Cilium has set up is a suspect


@outage("unhealthy.network", names="pods on other nodes", by_hand={"w1": f"iptables -w -D {TUNNEL}"})
def tunnel_blocked_on_one_node(cluster: Cluster) -> Iterator[float]:
    cluster.sh("w1", f"iptables -w -I {TUNNEL}")
    yield 0
