# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster with the default pod network enforces NetworkPolicies, without a variable."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify import pods
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni import policy_manifest

from tools.lab_bundle.recipe import TEST_IMAGE

from .cluster import FULL_ONLY, Cluster
from .conftest import pod_network

pytestmark = [
    FULL_ONLY,
    pytest.mark.skipif(
        pod_network() != "flannel", reason="the bundle has no images of flannel (bundle_cni, docs/bundle.md)"
    ),
]
NAMESPACE = "policy-test"
PLACES = {"server": "w1", "near": "w1", "far": "w2"}
SECONDS = 60


def apply(cluster: Cluster, version: str, kind: str, name: str, spec: dict[str, Any]) -> None:
    spec = {**spec, "terminationGracePeriodSeconds": 0} if kind == "Pod" else spec
    item = {"apiVersion": version, "kind": kind, "metadata": {"name": name, "labels": {"name": name}}, "spec": spec}
    command = f"kubectl --kubeconfig /etc/kubernetes/admin.conf -n {NAMESPACE} apply -f -"
    cluster.sh("cp1", f"printf %s {shlex.quote(json.dumps(item))} | {command}")


def policy(cluster: Cluster, name: str, **spec: Any) -> None:
    apply(cluster, "networking.k8s.io/v1", "NetworkPolicy", name, {"podSelector": {}, **spec})


@pytest.fixture
def server(cluster: Cluster) -> Iterator[str]:
    """The URL of a pod, with a client on its node and one on another."""
    cluster.kubectl("cp1", f"create namespace {NAMESPACE}")
    account = f"-n {NAMESPACE} wait --for=create serviceaccount/default --timeout={SECONDS}s"
    cluster.kubectl("cp1", account)
    container = pods.container("echo", TEST_IMAGE, "netexec", f"--http-port={pods.PORT}")
    for name, node in PLACES.items():
        apply(cluster, "v1", "Pod", name, {"nodeName": node, "containers": [container]})
    cluster.kubectl("cp1", f"-n {NAMESPACE} wait --for=condition=Ready pods --all --timeout={SECONDS}s")
    address = json.loads(cluster.kubectl("cp1", f"-n {NAMESPACE} get pod server -o json"))["status"]["podIP"]
    yield f"http://{address}:{pods.PORT}/hostname"
    cluster.kubectl("cp1", f"delete namespace {NAMESPACE} --timeout={SECONDS}s")


def assert_reached_from(cluster: Cluster, url: str, *clients: str) -> None:
    def reaching() -> set[str]:
        request = shlex.quote(f"wget -q -T 2 -O - {url} 2>/dev/null || true")
        answers = {
            name: cluster.kubectl("cp1", f"-n {NAMESPACE} exec {name} -- sh -c {request}") for name in ("near", "far")
        }
        return {name for name, answer in answers.items() if answer.strip() == "server"}

    assert clock.watch(reaching, lambda found: found == set(clients), SECONDS) == set(clients)


def attempts(cluster: Cluster, at_least: int = 5) -> list[str]:
    """The answers that the pod "early" has got since its container started."""

    def read() -> list[str]:
        command = f"kubectl --kubeconfig /etc/kubernetes/admin.conf -n {NAMESPACE} logs early"
        return [line for line in cluster.sh("cp1", command, check=False).splitlines() if line.startswith("answer=")]

    found = clock.watch(read, lambda lines: len(lines) >= at_least, 3 * SECONDS)
    assert len(found) >= at_least
    return found


def test_an_egress_rule_does_not_allow_ingress(cluster: Cluster, server: str) -> None:
    assert_reached_from(cluster, server, "near", "far")
    policy(cluster, "both", policyTypes=["Ingress", "Egress"], egress=[{}])
    assert_reached_from(cluster, server)
    policy(cluster, "both", policyTypes=["Ingress", "Egress"], egress=[{}], ingress=[{}])
    assert_reached_from(cluster, server, "near", "far")
    policy(cluster, "both", policyTypes=["Ingress", "Egress"], ingress=[{}])
    assert_reached_from(cluster, server)


def test_a_named_port_that_no_pod_has_allows_nothing(cluster: Cluster, server: str) -> None:
    near, far = ({"from": [{"podSelector": {"matchLabels": {"name": name}}}]} for name in ("near", "far"))
    policy(cluster, "named", ingress=[{**near, "ports": [{"port": "missing"}]}, far])
    assert_reached_from(cluster, server, "far")


def test_a_pod_is_isolated_from_its_start_and_after_a_reboot(cluster: Cluster, server: str) -> None:
    early = {"matchLabels": {"name": "early"}}
    policy(cluster, "early", podSelector=early, policyTypes=["Egress"])
    assert_reached_from(cluster, server, "near", "far")
    asking = f"while :; do echo answer=$(wget -q -T 1 -O - {server} 2>/dev/null); sleep 0.2; done"
    container = {**pods.container("ask", TEST_IMAGE), "command": ["sh", "-c", asking]}
    apply(cluster, "v1", "Pod", "early", {"nodeName": PLACES["far"], "containers": [container]})
    assert set(attempts(cluster)) == {"answer="}

    cluster.lab("stop", "--id", cluster.lab_id, PLACES["far"])
    cluster.lab("start", "--id", cluster.lab_id, PLACES["far"])
    restarted = "--for=jsonpath={.status.containerStatuses[0].restartCount}=1"
    cluster.kubectl("cp1", f"-n {NAMESPACE} wait {shlex.quote(restarted)} pod/early --timeout={3 * SECONDS}s")
    assert set(attempts(cluster)) == {"answer="}

    policy(cluster, "early", podSelector=early, policyTypes=["Egress"], egress=[{}])
    assert clock.until(lambda: "answer=server" in attempts(cluster), SECONDS)


def create(cluster: Cluster, **variables: bool) -> bool:
    """Whether create_cluster has changed something."""
    run = cluster.run(extra=variables)
    assert run.rc == 0, run.tail()
    return bool(run.changed_hosts)


def test_policies_block_and_allow_until_they_are_turned_off(cluster: Cluster, server: str) -> None:
    assert_reached_from(cluster, server, "near", "far")
    policy(cluster, "deny")
    assert_reached_from(cluster, server)
    for client in ("near", "far"):
        policy(cluster, "allow", ingress=[{"from": [{"podSelector": {"matchLabels": {"name": client}}}]}])
        assert_reached_from(cluster, server, client)

    assert create(cluster, kubeops_network_policies=False)
    assert_reached_from(cluster, server, "near", "far")
    assert "KUBE-ROUTER" not in cluster.sh("w1", f"test ! -e {policy_manifest.MARKER} && iptables-save")
    assert not create(cluster)

    assert create(cluster, kubeops_network_policies=True)
    assert_reached_from(cluster, server, "far")
