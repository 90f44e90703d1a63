# SPDX-License-Identifier: GPL-3.0-or-later
"""The virtual address, the pod network's needs, and the hosts that new nodes download from."""

from __future__ import annotations

from typing import Any

import pytest

from tests.unit.plugins.plugin_utils._rules.preflight.test_rules import NUMBERS, complete, found, listens, play

DUAL = {"kubeops_pod_subnet": "10.244.0.0/16,fd00:1::/56"}
VIP = {"interface": "eth0", "address": "192.0.2.100", "prefix": 32, "mac": "02:00:00:00:00:12"}


def of(rule: str, given: dict[str, Any]) -> set[tuple[str, str]]:
    return {(level, host) for name, level, host in found(given) if name == rule}


@pytest.mark.parametrize(
    ("responders", "unobserved", "expected"),
    [
        ([], "", set()),
        (["02:00:00:00:00:12"], "", set()),
        (["aa:00:00:00:00:01"], "", {("error", "")}),
        (["02:00:00:00:00:12", "aa:00:00:00:00:01"], "", {("error", "")}),
        pytest.param(["aa:00:00:00:00:01"], "cp3", set(), id="it may be the load balancer outside --limit"),
    ],
)
def test_another_machine_responds_for_the_vip(responders: list[str], unobserved: str, expected: set[Any]) -> None:
    given = play()
    given["facts"].pop(unobserved, None)
    given["reachability"] = {"cp1": {"peers": [], "virtual_address": {"responders": responders}}}
    assert of("vip.in_use", given) == expected


@pytest.mark.parametrize(
    ("active", "enabled", "refused"), [(True, True, False), (False, True, False), (False, None, True)]
)
def test_a_node_has_the_vip(active: bool, enabled: bool | None, refused: bool) -> None:
    given = play()
    given["facts"]["cp2"]["addresses"].append(VIP)
    given["facts"]["cp2"]["services"] = {"keepalived": {"active": active, "enabled": enabled, "loaded": True}}
    assert of("vip.in_use", given) == ({("error", "cp2")} if refused else set())


@pytest.mark.parametrize(
    ("variables", "port", "level"),
    [
        ({}, 8081, "error"),
        ({"cni_manifest": "own.yml"}, 8081, "warning"),
        ({"kubeops_cni": "bridge"}, 8081, ""),
        ({"kubeops_cni": "calico", "kubeops_calico_encapsulation": "ipip"}, 179, "error"),
    ],
)
def test_ports_of_the_pod_network(variables: dict[str, str], port: int, level: str) -> None:
    given = play(**variables)
    listens("w1", port, "java")(given)
    assert of("node.port_taken", given) == ({(level, "w1")} if level else set())


@pytest.mark.parametrize(
    ("plugin", "live", "cidrs", "level"),
    [
        ("flannel", "10.244.0.0/16", 1, "error"),
        pytest.param("flannel", DUAL["kubeops_pod_subnet"], 1, "warning", id="added by an earlier release"),
        ("flannel", DUAL["kubeops_pod_subnet"], 2, ""),
        ("manifest", "10.244.0.0/16", 1, ""),
    ],
)
def test_a_second_family_on_a_live_cluster(plugin: str, live: str, cidrs: int, level: str) -> None:
    given = play(kubeops_cni=plugin, **DUAL)
    complete(given)
    given["facts"]["cp1"]["kubernetes"]["made_with"] = {"pod_subnet": live}
    given["live_nodes"] = [{"name": name, "pod_cidrs": ["10.244.0.0/24", "fd00:1::/64"][:cidrs]} for name in NUMBERS]
    assert of("network.added_family", given) == ({(level, "")} if level else set())


@pytest.mark.parametrize(
    ("node_ip", "interface", "refused"),
    [
        ("192.0.2.21,fd00::21", "eth0", False),
        ("192.0.2.21", "eth0", False),
        ("fd00::21,192.0.2.21", "eth0", True),
        ("192.0.2.21,fd00::21", "eth1", True),
        ("192.0.2.21", "eth1", True),
    ],
)
def test_addresses_for_dual_stack_flannel(node_ip: str, interface: str, refused: bool) -> None:
    given = play(**DUAL)
    given["inventory"].variables["w1"]["kubeops_node_ip"] = node_ip
    given["facts"]["w1"]["addresses"].append({"interface": interface, "address": "fd00::21", "prefix": 64, "mac": "m"})
    assert (("error", "w1") in of("network.flannel_address", given)) is refused


@pytest.mark.parametrize(
    ("source", "runtime", "live", "level"),
    [
        ("ghcr.io", "containerd", False, "warning"),
        ("ghcr.io", "containerd", True, "warning"),
        ("registry.k8s.io", "containerd", True, "error"),
        ("https://download.docker.com", None, False, "error"),
        pytest.param("https://download.docker.com", "containerd", False, "", id="containerd is installed"),
    ],
)
def test_unreachable_sources(source: str, runtime: str | None, live: bool, level: str) -> None:
    given = {**play(), "cluster_answers": live}
    given["facts"]["w1"]["runtime"] = {"name": runtime, "version": "2.3.4" if runtime else None}
    given["facts"]["w1"]["os"]["codename"] = "bookworm"
    given["reachability"] = {"w1": {"peers": [], "sources": [{"source": source, "result": "filtered"}]}}
    assert of("nodes.source", given) == ({(level, "w1")} if level else set())


@pytest.mark.parametrize(
    ("variables", "cluster", "refused"),
    [
        ({}, "new", True),
        ({"cni_manifest": "own.yml"}, "new", False),
        ({"kubeops_cni": "cilium"}, "new", False),
        ({}, "live", False),
        ({}, "outside --limit", False),
    ],
)
def test_only_a_new_cluster_needs_kube_proxy(variables: dict[str, str], cluster: str, refused: bool) -> None:
    given = {**play(kubeops_addons=["coredns"], **variables), "cluster_answers": cluster == "outside --limit"}
    if cluster == "live":
        complete(given)
    assert of("network.kube_proxy", given) == ({("error", "")} if refused else set())


@pytest.mark.parametrize(
    ("plugin", "live", "refused"), [("flannel", False, True), ("none", False, False), ("flannel", True, False)]
)
def test_a_blank_pod_subnet(plugin: str, live: bool, refused: bool) -> None:
    given = play(kubeops_cni=plugin, kubeops_pod_subnet=None)
    if live:
        complete(given)
    assert of("variables.blank", given) == ({("error", "")} if refused else set())


@pytest.mark.parametrize(
    ("variables", "seen", "refused"),
    [
        ({}, {}, True),
        ({}, {"migrating": True}, False),
        ({}, {"proxy_server": ""}, False),
        ({"kubeops_cilium": {"values": {"kubeProxyReplacement": False}}}, {}, False),
    ],
)
def test_only_a_migration_replaces_kube_proxy(
    variables: dict[str, object], seen: dict[str, object], refused: bool
) -> None:
    live = {"live_networks": ["cilium"], "proxy_server": "https://192.0.2.10:6443", **seen}
    given = {**play(kubeops_cni="cilium", kubeops_addons=["coredns"], **variables), **live}
    complete(given)
    assert of("network.kube_proxy", given) == ({("error", "")} if refused else set())
