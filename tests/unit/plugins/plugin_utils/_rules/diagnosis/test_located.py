# SPDX-License-Identifier: GPL-3.0-or-later
"""The pattern of failed paths names the node and the layer, and a test that did not run is no clean bill of health."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis import located, rank
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.model import Evidence, Node, PodTest

Fails = Callable[[str, str, str, bool], bool]


def cluster(fails: Fails, size: int = 5) -> Evidence:
    """fails(kind, source, target, from_pod). n0 has the API server, and n0 and n1 have CoreDNS."""
    names = [f"n{number}" for number in range(size)]
    paths: dict[str, list[dict[str, Any]]] = {}
    for at, name in enumerate(names):
        ring = [names[(at + step) % size] for step in range(min(size, 11))]
        targets = [(kind, other) for kind in ("test_pod", "large_packets") for other in ring]
        targets += [("dns_pod", "n0"), ("dns_pod", "n1"), ("api_server", "n0")]
        targets += [(kind, "") for kind in ("new_service", "dns_service", "api_service", "name")]
        paths[name] = [
            {
                "kind": kind,
                "target": "10.0.0.0:6443" if kind == "api_server" else other,
                "source": "pod client" if from_pod else "node",
                "seen": "timed out" if fails(kind, name, other, from_pod) else "",
                **({"node": other} if other and kind != "api_server" else {}),
            }
            for kind, other in targets
            for from_pod in (False, True)
        ]
    nodes = [Node(name, name, address=f"10.0.0.{at}") for at, name in enumerate(names)]
    return Evidence(nodes, paths=paths, pod_test=PodTest(nodes=frozenset(names)))


def cut_off(node: str) -> Fails:
    """Like the policy DROP of the chain FORWARD: the node itself still gets out."""
    return lambda kind, source, target, from_pod: (
        kind != "large_packets"
        and source != target
        and kind != "new_service"
        and (target == node or (source == node and from_pod) or kind == "dns_service")
    )


PATTERNS: dict[str, tuple[Fails, dict[str, set[str]]]] = {
    "healthy": (lambda *__: False, {}),
    "a node with CoreDNS forwards nothing": (cut_off("n1"), {"n1": {"remote"}}),
    "one route is missing": (
        lambda kind, source, target, from_pod: (
            kind == "test_pod" and ((source, target) == ("n2", "n3") or (from_pod and (source, target) == ("n3", "n2")))
        ),
        {"n2": {"remote"}, "n3": {"remote"}},
    ),
    "a small MTU": (
        lambda kind, source, target, _: kind == "large_packets" and target == "n4" != source,
        {"n4": {"large"}},
    ),
    "a frozen kube-proxy": (lambda kind, source, *__: (kind, source) == ("new_service", "n3"), {"n3": {"service"}}),
    "one CoreDNS hangs": (
        lambda kind, source, target, _: (kind, target) == ("dns_pod", "n1") or (kind, source) == ("dns_service", "n3"),
        {"n1": {"dns"}},
    ),
    "a wrong clusterDNS": (lambda kind, source, *__: (kind, source) == ("name", "n2"), {"n2": {"dns"}}),
    "the API server's port is closed": (
        lambda kind, source, *__: kind.startswith("api") and source != "n0",
        {"n0": {"api"}},
    ),
    "two faults": (
        lambda kind, source, *rest: cut_off("n1")(kind, source, *rest) or (kind, source) == ("new_service", "n3"),
        {"n1": {"remote"}, "n3": {"service"}},
    ),
    "no tunnel works": (
        lambda kind, source, target, _: kind == "test_pod" and source != target,
        {f"n{number}": {"remote"} for number in range(5)},
    ),
}


@pytest.mark.parametrize("name", PATTERNS)
def test_the_pattern_names_the_node_and_the_layer(name: str) -> None:
    fails, expected = PATTERNS[name]
    assert located.broken(cluster(fails)) == expected


PROBE = 'Readiness probe failed: Get "http://10.244.4.22:8080/hostname": '


@pytest.mark.parametrize(
    ("reason", "layers"),
    [
        (f"{PROBE}dial tcp 10.244.4.22:8080: connect: no route to host", {"start", "local"}),
        (f"{PROBE}context deadline exceeded (Client.Timeout exceeded while awaiting headers)", {"start", "local"}),
        (f"{PROBE}dial tcp 10.244.4.22:8080: connect: connection refused", {"start"}),
        ("Readiness probe failed: HTTP probe failed with statuscode: 500", {"start"}),
        ("the kubelet has not accepted the pod", {"start"}),
    ],
)
def test_a_lost_readiness_probe_is_a_failed_path_from_the_node_to_its_pod(reason: str, layers: set[str]) -> None:
    seen = replace(cluster(lambda *__: False), pod_test=PodTest(failed={"n2": reason}))
    assert located.broken(seen) == {"n2": layers}


def test_the_work_grows_with_the_number_of_nodes() -> None:
    def seconds(size: int) -> float:
        seen = cluster(lambda kind, source, *__: kind == "test_pod" and int(source[1:]) % 7 == 0, size)
        began = time.process_time()
        assert len(located.broken(seen)) == len(range(0, size, 7))
        return time.process_time() - began

    assert seconds(1000) < 40 * seconds(100)


def test_a_pod_that_does_not_start_is_a_finding() -> None:
    seen = replace(cluster(lambda *__: False), pod_test=PodTest(failed={"n2": "no space left on device"}))
    assert [(one.kind, one.hosts) for one in rank.ranked(seen)] == [("test.start", ("n2",))]


@pytest.mark.parametrize(
    ("test", "named"),
    [
        (PodTest(skipped="--check starts no pods"), "--check starts no pods"),
        (
            PodTest(untested={"n1": "pod echo-b2x4z is forbidden", "n2": "pod echo-77qcd is forbidden"}),
            "n1, n2: pod echo is",
        ),
    ],
)
def test_no_clean_bill_of_health_without_the_test(test: PodTest, named: str) -> None:
    healthy = cluster(lambda *__: False)
    assert rank.table(rank.ranked(healthy), healthy.access) == ["Nothing wrong was found."]
    seen = replace(healthy, pod_test=test)
    causes = rank.ranked(seen)
    shown = "\n".join([*rank.table(causes, seen.access), *rank.summary(seen, causes)])
    assert [one.rule for one in causes] == ["unhealthy.not_tested"]
    assert named in shown and "does not show that it works" in shown
