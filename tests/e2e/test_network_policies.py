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
    cluster.kubectl("cp1", f"delete namespace {NAMESPACE} --wait=false")


def assert_reached_from(cluster: Cluster, url: str, *clients: str) -> None:
    def reaching() -> set[str]:
        request = shlex.quote(f"wget -q -T 2 -O - {url} 2>/dev/null || true")
        answers = {
            name: cluster.kubectl("cp1", f"-n {NAMESPACE} exec {name} -- sh -c {request}") for name in ("near", "far")
        }
        return {name for name, answer in answers.items() if answer.strip() == "server"}

    assert clock.watch(reaching, lambda found: found == set(clients), SECONDS) == set(clients)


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
    assert "KUBE-NWPLCY" not in cluster.sh("w1", f"test ! -e {policy_manifest.MARKER} && iptables-save")
    assert not create(cluster)

    assert create(cluster, kubeops_network_policies=True)
    assert_reached_from(cluster, server, "far")
