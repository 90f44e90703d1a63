# SPDX-License-Identifier: GPL-3.0-or-later
"""Which Cilium policies are suspected of blocking DNS."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis.cilium import policies

Item = dict[str, Any]
NAMESPACE = "io.kubernetes.pod.namespace"
COREDNS = {"matchLabels": {f"k8s:{NAMESPACE}": "kube-system", "k8s-app": "kube-dns"}}
APPLICATIONS = {"matchExpressions": [{"key": NAMESPACE, "operator": "NotIn", "values": ["kube-system"]}]}
SPACES = [
    {"metadata": {"name": name, "labels": {"kubernetes.io/metadata.name": name}}}
    for name in ("kube-system", "shop", "blog")
]


def pod(namespace: str, name: str, ready: bool = True) -> Item:
    return {
        "metadata": {"namespace": namespace, "name": name, "labels": {"k8s-app": name}},
        "spec": {"nodeName": "w1", "serviceAccountName": name},
        "status": {"podIP": "10.244.1.2", "conditions": [{"type": "Ready", "status": str(ready)}]},
    }


PODS = [pod("kube-system", "kube-dns"), pod("shop", "web"), pod("shop", "db"), pod("blog", "web")]


def policy(selector: Item, namespace: str = "", **spec: Any) -> Item:
    kind = "CiliumNetworkPolicy" if namespace else "CiliumClusterwideNetworkPolicy"
    metadata = {"name": "rule", **({"namespace": namespace} if namespace else {})}
    return {"kind": kind, "metadata": metadata, "spec": {"endpointSelector": selector, **spec}}


def ports(port: int, protocol: str = "ANY", **more: int) -> list[Item]:
    return [{"ports": [{"port": str(port), "protocol": protocol, **more}]}]


def found(*written: Item, ordinary: tuple[Item, ...] = (), pods: list[Item] = PODS) -> list[tuple[str, bool]]:
    return sorted((block["flow"], block["widespread"]) for block in policies.blocks(written, ordinary, pods, SPACES))


DENY = policy(APPLICATIONS, egress=[{}])


@pytest.mark.parametrize(
    ("entry", "allows"),
    [
        ({"toEndpoints": [COREDNS]}, True),
        ({"toEndpoints": [{}], "toPorts": ports(53, "UDP")}, True),
        ({"toPorts": ports(53)}, True),
        ({"toEntities": ["cluster"], "toPorts": ports(1, endPort=1024)}, True),
        ({"toServices": [{"k8sService": {"serviceName": "kube-dns", "namespace": "kube-system"}}]}, True),
        ({"toEndpoints": [COREDNS], "toPorts": ports(53, "TCP")}, False),
        ({"toEndpoints": [COREDNS], "toPorts": ports(9153)}, False),
        ({"toEndpoints": [{"matchLabels": {"k8s-app": "coredns"}}]}, False),
        ({"toEntities": ["world"]}, False),
        ({"toCIDR": ["0.0.0.0/0"], "toPorts": ports(53)}, False),
        ({"toEntities": ["all"], "icmps": [{"fields": [{"type": 8}]}]}, False),
    ],
)
def test_what_allows_queries(entry: Item, allows: bool) -> None:
    assert found(DENY, policy(APPLICATIONS, egress=[entry])) == ([] if allows else [("egress", True)])


def test_default_deny_for_all_pods_stops_every_flow() -> None:
    assert found(policy({}, ingress=[{}], egress=[{}])) == [("api", True), ("egress", True), ("ingress", True)]


def test_what_turns_no_default_deny_on_for_pods_blocks_nothing() -> None:
    hosts = {**policy({}), "spec": {"nodeSelector": {}, "egress": [{}]}}
    assert not found(hosts, policy({}, egress=[{}], enableDefaultDeny={"egress": False}))


def test_a_selector_without_a_namespace_stays_in_that_of_its_policy() -> None:
    local = {"toEndpoints": [{"matchLabels": {"k8s-app": "kube-dns"}}]}
    assert found(DENY, policy({}, "shop", egress=[local])) == [("egress", True)]
    assert not found(DENY, policy({}, "shop", egress=[{"toEndpoints": [COREDNS]}]))


def test_a_network_policy_can_allow_queries() -> None:
    peer = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "kube-system"}}}
    spec = {"policyTypes": ["Egress"], "egress": [{"to": [peer], "ports": [{"port": 53, "protocol": "UDP"}]}]}
    assert not found(DENY, ordinary=({"metadata": {"namespace": "shop", "name": "dns"}, "spec": spec},))


def test_a_deny_rule_outranks_an_exception() -> None:
    deny = policy(APPLICATIONS, egressDeny=[{"toPorts": ports(53)}], enableDefaultDeny={"egress": False})
    (block,) = policies.blocks([deny, policy({}, egress=[{"toEntities": ["all"]}])], (), PODS, SPACES)
    assert [named["denies"] for named in block["policies"]] == [True]


def test_chosen_pods_may_be_isolated_on_purpose() -> None:
    sandbox = policy({"matchLabels": {NAMESPACE: "shop"}}, egress=[{}])
    assert not found(sandbox)
    assert found(sandbox, pods=[*PODS, pod("shop", "cart", ready=False)]) == [("egress", False)]
    assert found(policy({}, "blog", egress=[{"toFQDNs": [{"matchName": "example.org"}]}])) == [("egress", False)]
