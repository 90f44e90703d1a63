# SPDX-License-Identifier: GPL-3.0-or-later
"""Outages of a cluster with Cilium and without kube-proxy, on cp1, w1 and w2. See outages.py for their form."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator, Mapping
from functools import partial

from . import outages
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
    for node in nodes:
        selector = f"--field-selector spec.nodeName={node}"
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


@outage("cilium.api", names="at 127.0.0.1:7445")
def wrong_api_address(cluster: Cluster) -> Iterator[float]:
    """As in values that were copied from a cluster with a proxy on each node."""
    variables = "KUBERNETES_SERVICE_HOST=127.0.0.1 KUBERNETES_SERVICE_PORT=7445"
    cluster.kubectl("cp1", f"{SYSTEM} set env daemonset/cilium deployment/cilium-operator {variables}")
    yield 15
    wait_for_agents(cluster)


@outage("pods.firewall", names="UDP port 8472")
def firewall_without_the_tunnel(cluster: Cluster) -> Iterator[float]:
    chain = (
        "chain input { type filter hook input priority 10; policy drop; iifname lo accept; ip protocol tcp accept; }"
    )
    cluster.sh("w1", f"echo 'table ip host {{ {chain}; }}' | nft -f -")
    yield 0
    cluster.sh("w1", "nft delete table ip host")


@outage("cilium.rp_filter", names="lxc*")
def reverse_path_filter(cluster: Cluster) -> Iterator[float]:
    """As systemd's defaults set it, if a file overrides Cilium's."""
    for node in ("cp1", "w1", "w2"):
        cluster.sh(
            node, "echo 2 | tee /proc/sys/net/ipv4/conf/lxc*/rp_filter /proc/sys/net/ipv4/conf/cilium_*/rp_filter"
        )
    yield 45


# Addresses


@outage("cilium.addresses", names="belong to no pod")
def leaked_addresses(cluster: Cluster) -> Iterator[float]:
    cluster.sh("w1", f"python3 -c {shlex.quote(RESERVE)}")
    on_w1 = shlex.quote(json.dumps({"spec": {"nodeName": "w1"}}))
    cluster.kubectl("cp1", f"run waiting --image={AGNHOST} --overrides {on_w1} -- pause")
    yield 6
    cluster.kubectl("cp1", "wait --for=condition=Ready pod/waiting --timeout=120s")
    cluster.kubectl("cp1", "delete pod waiting --now")


# The operator


@outage("cilium.operator", names="scaled to zero")
def operator_scaled_to_zero(cluster: Cluster) -> Iterator[float]:
    cluster.kubectl("cp1", f"{SYSTEM} scale deployment cilium-operator --replicas=0")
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
