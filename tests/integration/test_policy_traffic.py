# SPDX-License-Identifier: GPL-3.0-or-later
"""Real connections through the NetworkPolicy controller, compared with what Kubernetes specifies.

https://kubernetes.io/docs/concepts/services-networking/network-policies/
"""

from __future__ import annotations

import os
import random
import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import replace
from ipaddress import ip_address, ip_network
from itertools import permutations
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import MERGE_PATCH, object_path
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni import policy_manifest
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni.policy_scripts import COMMENT_LENGTH

from tests.e2e.cluster import FULL_ONLY
from tests.policy_nodes import NAMESPACES, PORTS, Cluster, Object, Pod, connected, image_archive

pytestmark = [
    FULL_ONLY,
    pytest.mark.skipif(os.geteuid() or not image_archive(), reason="needs root, and a bundle with flannel's images"),
]
SECONDS = 30
BOTH = ["Ingress", "Egress"]
SIDES = {"ingress": "from", "egress": "to"}
NAME = "kubernetes.io/metadata.name"
PEERS: list[Object] = [
    {"podSelector": {}},
    {"podSelector": {"matchLabels": {"app": "web"}}},
    {"podSelector": {"matchLabels": {"app": "db"}}},
    {"namespaceSelector": {"matchLabels": {NAME: "bank"}}},
    {"namespaceSelector": {}, "podSelector": {"matchLabels": {"app": "web"}}},
    {"ipBlock": {"cidr": "10.244.0.0/16", "except": ["10.244.2.0/24"]}},
    {"ipBlock": {"cidr": "fd00:2::/64"}},
]
PORT_RULES: list[Object] = [{"port": 80}, {"port": 81}, {"port": 81, "endPort": 90}, {"port": 80, "protocol": "UDP"}]
UNRESOLVED: Object = {"port": "typo"}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    with ExitStack() as stack:
        started = Cluster(tmp_path_factory.mktemp("policies"), stack)
        for node in started.nodes:
            node.start(started.controller, started.guard)
        yield started


@pytest.fixture(scope="module")
def pods(cluster: Cluster) -> list[Pod]:
    first, second = cluster.nodes
    places = [(first, "shop", "web"), (first, "shop", "db"), (second, "shop", "web"), (second, "bank", "web")]
    places += [(first, "bank", "db")]
    return [cluster.report(cluster.sandbox(node, space, f"{app}-{node.name}", app)) for node, space, app in places]


def enforce(cluster: Cluster, pods: list[Pod], *policies: Object) -> None:
    """Replace all policies, and wait until exactly the specified connections work."""
    for namespace in NAMESPACES:
        path = object_path("networkpolicies", "", namespace, "networking.k8s.io/v1")
        cluster.api.delete(path)
        for item in policies:
            if item["metadata"]["namespace"] == namespace:
                assert cluster.api.create(path, item)
    cases = [(*pair, family, port) for pair in permutations(pods, 2) for family in (0, 1) for port in PORTS]

    def wrong() -> list[str]:
        found = connected([(client, server.addresses[family], port) for client, server, family, port in cases])
        return [
            f"{client.addresses[family]} to {server.addresses[family]} port {port}: {works}"
            for (client, server, family, port), works in zip(cases, found, strict=True)
            if works
            != (
                allows(policies, "egress", client, server, family, port)
                and allows(policies, "ingress", server, client, family, port)
            )
        ]

    def is_synced() -> bool:
        states = [[path.read_text() for path in node.root.glob("run/*/*.judged")] for node in cluster.nodes]
        counts = [text.splitlines().count("policy") for texts in states for text in texts]
        return counts == [len(policies)] * 4 and not list(cluster.directory.glob("*/run/*/changed"))

    assert clock.until(is_synced, SECONDS, 0.1)
    assert not clock.watch(wrong, lambda found: not found, SECONDS, 0), policies


def selects(selector: Object, labels: Object) -> bool:
    return bool(selector.get("matchLabels", {}).items() <= labels.items())


def allows(policies: tuple[Object, ...], direction: str, pod: Pod, other: Pod, family: int, port: int) -> bool:
    def has_other(peer: Object) -> bool:
        if block := peer.get("ipBlock"):
            address = ip_address(other.addresses[family])
            inside = [address in ip_network(cidr) for cidr in (block["cidr"], *block.get("except", ()))]
            return inside[0] and not any(inside[1:])
        spaces = peer.get("namespaceSelector", {"matchLabels": {NAME: pod.namespace}})
        return selects(spaces, {NAME: other.namespace}) and selects(peer.get("podSelector", {}), other.labels)

    def has_port(entry: Object) -> bool:
        if "protocol" in entry or entry == UNRESOLVED:
            return False
        return bool(entry["port"] <= port <= entry.get("endPort", entry["port"]))

    specs = [item["spec"] for item in policies if item["metadata"]["namespace"] == pod.namespace]
    specs = [spec for spec in specs if direction.title() in spec["policyTypes"]]
    specs = [spec for spec in specs if selects(spec["podSelector"], pod.labels)]
    return not specs or any(
        (not rule[SIDES[direction]] or any(map(has_other, rule[SIDES[direction]])))
        and (not rule["ports"] or any(map(has_port, rule["ports"])))
        for spec in specs
        for rule in spec.get(direction, ())
    )


def policy(name: str, namespace: str = "shop", **spec: Any) -> Object:
    return {
        "metadata": {"name": name, "namespace": namespace},
        "spec": {"podSelector": {}, "policyTypes": BOTH, **spec},
    }


def seeded(chance: random.Random, name: str) -> Object:
    def rules(side: str) -> list[Object]:
        return [
            {side: chance.sample(PEERS, chance.randrange(3)), "ports": chance.sample(PORT_RULES, chance.randrange(3))}
            for _ in range(chance.randrange(3))
        ]

    return policy(
        name,
        chance.choice(["shop", "shop", "bank"]),
        podSelector=chance.choice(PEERS[:3])["podSelector"],
        policyTypes=chance.choice([BOTH, BOTH, ["Ingress"], ["Egress"]]),
        **{direction: rules(side) for direction, side in SIDES.items()},
    )


def talks(pod: Pod, other: Pod) -> set[bool]:
    pairs = ((pod, other), (other, pod))
    return set(connected([(client, address, PORTS[0]) for client, server in pairs for address in server.addresses]))


def eventually_talks(pod: Pod, other: Pod) -> bool:
    return clock.until(lambda: talks(pod, other) == {True}, SECONDS, 0)


@pytest.mark.parametrize("direction", SIDES)
@pytest.mark.parametrize("name", ["open", "n" * (COMMENT_LENGTH - 3 - len("shop"))], ids=["short", "longest"])
def test_a_rule_counts_only_for_its_direction(cluster: Cluster, pods: list[Pod], direction: str, name: str) -> None:
    enforce(cluster, pods, policy(name, **{direction: [{SIDES[direction]: [], "ports": []}]}))


@pytest.mark.parametrize("seed", range(12))
def test_seeded_policies(cluster: Cluster, pods: list[Pod], seed: int) -> None:
    chance = random.Random(seed)
    enforce(cluster, pods, *(seeded(chance, f"p{number}") for number in range(chance.randint(1, 3))))


def test_without_policies_pods_cause_no_syncs_and_the_first_policy_is_not_late(
    cluster: Cluster, pods: list[Pod]
) -> None:
    enforce(cluster, pods)
    written: set[int] = set()
    for number in range(20):
        cluster.api.patch(
            object_path("pods", pods[0].name, "shop"), {"metadata": {"labels": {"n": f"{number}"}}}, MERGE_PATCH
        )
        time.sleep(0.5)
        written.add(pods[0].node.path(f"{policy_manifest.MARKER}/iptables-restore.judged").stat().st_mtime_ns)
    assert len(written) <= 3
    cluster.api.create(object_path("networkpolicies", "", "shop", "networking.k8s.io/v1"), policy("first"))
    assert clock.until(lambda: talks(pods[0], pods[3]) == {False}, 10, 0)


def test_a_new_pod_is_isolated_before_the_api_knows_its_address(cluster: Cluster, pods: list[Pod]) -> None:
    enforce(cluster, pods, policy("deny", podSelector={"matchLabels": {"app": "secret"}}))
    secret, plain = (cluster.sandbox(cluster.nodes[0], "shop", name) for name in ("secret", "plain"))
    assert talks(secret, pods[0]) == talks(secret, pods[3]) == {False}
    secret.node.network.sh(f"bash -c ': < /dev/tcp/{secret.addresses[0]}/{PORTS[0]}'")  # as the kubelet's probes
    assert eventually_talks(cluster.sandbox(cluster.nodes[0], "bank", "free"), pods[3])
    cluster.report(secret)
    assert eventually_talks(cluster.report(plain), pods[3])
    assert talks(secret, pods[0]) == talks(secret, pods[3]) == {False}

    successor = replace(plain, name="successor")
    cluster.record(successor)
    assert clock.until(lambda: talks(successor, pods[3]) == {False}, SECONDS, 0), "it has the rules of the old pod"


def test_a_post_start_hook_has_what_the_policies_allow(cluster: Cluster, pods: list[Pod]) -> None:
    rules = {direction: [{side: PEERS[:1], "ports": []}] for direction, side in SIDES.items()}
    enforce(cluster, pods, policy("own", **rules))
    hook = {"postStart": {"exec": {"command": ["wait-for-network"]}}}
    pod = cluster.sandbox(cluster.nodes[0], "shop", "hooked", lifecycle=hook)
    path = object_path("pods", pod.name, pod.namespace)
    for _ in range(3):
        assert eventually_talks(pod, pods[2])
        assert (cluster.api.get(path) or {})["status"]["podIPs"] == [{"ip": address} for address in pod.addresses]
        cluster.set_status(pod, podIP=None, podIPs=None)  # as the kubelet does until the hook has ended
        for _ in range(40):
            assert not any(connected([(pod, address, PORTS[0]) for address in pods[3].addresses], 0.05))
    assert eventually_talks(pod, pods[2])


@pytest.mark.parametrize("direction", SIDES)
@pytest.mark.parametrize("name", ["named", "n" * 253], ids=["short", "longest"])
def test_an_unresolved_port_allows_nothing(cluster: Cluster, pods: list[Pod], direction: str, name: str) -> None:
    """The rules without ports look the same to iptables, and must stay."""
    side = SIDES[direction]
    rules = [{side: PEERS[4:5], "ports": [UNRESOLVED]}] * 10 + [{side: [PEERS[2], PEERS[6]], "ports": []}]
    spec = {"policyTypes": [direction.title()], direction: rules}
    enforce(cluster, pods, *(policy(name, namespace, **spec) for namespace in NAMESPACES))


def test_a_port_stops_resolving(cluster: Cluster, pods: list[Pod]) -> None:
    ports = [{"name": "http", "containerPort": PORTS[0]}]
    enforce(cluster, pods)
    named = cluster.report(cluster.sandbox(cluster.nodes[0], "shop", "named", ports=ports))
    spec = {"policyTypes": ["Ingress"], "ingress": [{"from": PEERS[:1], "ports": [{"port": "http"}]}]}
    cluster.api.create(object_path("networkpolicies", "", "shop", "networking.k8s.io/v1"), policy("named", **spec))
    attempts = [(pods[0], server.addresses[0], port) for server in (named, pods[1]) for port in PORTS]
    assert clock.until(lambda: connected(attempts) == [True, False, False, False], SECONDS, 0)
    cluster.set_status(named, phase="Succeeded")
    for _ in range(60):
        assert not any(connected(attempts[2:], 0.05))


def test_rules_stay_until_the_api_confirms_new_ones(cluster: Cluster, pods: list[Pod]) -> None:
    """Only new connections to the API fail, so kube-router still sees the change."""
    enforce(cluster, pods, policy("later", policyTypes=["Ingress"]))
    path = object_path("networkpolicies", "later", "shop", "networking.k8s.io/v1")
    block, network = "OUTPUT -o api -p tcp --syn -j REJECT", pods[0].node.network
    network.sh(f"iptables -I {block}")
    try:
        cluster.api.patch(path, {"spec": {"ingress": [{"from": PEERS[:1]}]}}, MERGE_PATCH)
        time.sleep(3)
        assert talks(pods[0], pods[1]) == {False}
    finally:
        network.sh(f"iptables -D {block}")
    assert clock.until(lambda: talks(pods[0], pods[1]) == {True}, SECONDS, 0)


@pytest.mark.parametrize("stopped", [["controller"], ["controller", "guard"]], ids="+".join)
@pytest.mark.parametrize("policies", [[], [policy("deny", podSelector=PEERS[2]["podSelector"])]], ids=len)
def test_while_it_is_down(cluster: Cluster, pods: list[Pod], stopped: list[str], policies: list[Object]) -> None:
    node, name = cluster.nodes[0], f"new-{len(stopped)}-{len(policies)}"
    enforce(cluster, pods, *policies)
    time.sleep(1)
    node.stop(*stopped)
    try:
        selected, free = (cluster.report(cluster.sandbox(node, space, name, "db")) for space in NAMESPACES)
        assert talks(pods[0], pods[3]) == {True} and talks(pods[1], pods[3]) == {not policies}
        if not policies or "guard" not in stopped:
            assert eventually_talks(free, pods[3])
        assert talks(selected, pods[3]) == {not policies}
    finally:
        node.start(*(container for container in (cluster.controller, cluster.guard) if container["name"] in stopped))
    assert eventually_talks(free, pods[3])


@pytest.mark.parametrize("policies", [[], [policy("deny")]], ids=len)
def test_flannel_waits_after_a_boot(cluster: Cluster, pods: list[Pod], policies: list[Object]) -> None:
    node = cluster.nodes[0]
    enforce(cluster, pods, *policies)
    time.sleep(1)
    node.stop("controller", "guard")
    node.network.sh("nft flush ruleset")
    for path in node.path(policy_manifest.MARKER).iterdir():
        path.unlink()
    flannel: Any = {"containers": [{"name": "kube-flannel", "image": "flannel"}]}
    policy_manifest.make_flannel_wait([{"kind": "DaemonSet", "spec": {"template": {"spec": flannel}}}])
    node.start(cluster.guard, *flannel["initContainers"])
    waiting = node.containers[flannel["initContainers"][0]["name"]]
    if policies:
        with pytest.raises(subprocess.TimeoutExpired):
            waiting.wait(3)
    else:
        assert waiting.wait(2 * SECONDS) == 0
    node.start(cluster.controller)
    assert waiting.wait(SECONDS) == 0
    assert talks(pods[0], pods[3]) == {not policies}
