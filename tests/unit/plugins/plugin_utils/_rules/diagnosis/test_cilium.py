# SPDX-License-Identifier: GPL-3.0-or-later
"""Recorded outages of Cilium, and variations of them in which a command would be a guess."""

from __future__ import annotations

import json
import re
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.repair.model import NETWORK

from tests import diagnosis_cases

Case = dict[str, Any]


def recorded(name: str) -> Case:
    healthy, case = (
        json.loads((diagnosis_cases.FIXTURES / "cilium" / f"{file}.json").read_text()) for file in ("healthy", name)
    )
    nodes = {host: {**evidence, **case["nodes"][host]} for host, evidence in healthy["nodes"].items()}
    variables = {"kubeops_cni": "cilium", "kubeops_addons": ["coredns"]}
    return {**case, "nodes": nodes, "recorded": True, "variables": variables}


def causes(case: Case) -> list[dict[str, Any]]:
    """Those that are no effects."""
    return [cause for cause in diagnosis_cases.diagnose(case)["causes"] if cause["commands"] or cause["inspect"]]


def objects(case: Case) -> dict[str, Any]:
    found: dict[str, Any] = case["nodes"]["cp1"]["cluster"]["cilium"]
    return found


def command(cause: dict[str, Any]) -> str:
    (line,) = cause["commands"]
    return str(line).replace("\\", "")


def test_a_healthy_cluster_has_no_finding() -> None:
    assert diagnosis_cases.diagnose(recorded("healthy"))["causes"] == []


def test_nothing_of_cilium_is_a_suspect_when_its_tunnel_is_blocked() -> None:
    case = recorded("healthy")
    for host, probes in case["paths"].items():
        for probe in (probe for probe in probes if "node" in probe and (host == "w1") != (probe["node"] == "w1")):
            probe["seen"] = "" if probe["kind"] == "large_packets" else "TimeoutError: timed out"
    assert [(cause["rule"], cause["commands"]) for cause in causes(case)] == [("unhealthy.network", [])]


def test_only_the_setting_that_the_agent_names_is_taken_back() -> None:
    (cause,) = causes(recorded("bad-setting"))
    assert (cause["rule"], cause["hosts"]) == ("cilium.setting", ["w1", "w2"])
    assert '{"data": {"routing-mode": "tunnel"}}' in command(cause) and "labels" not in command(cause)
    assert "delete pod cilium-d5tck cilium-d8d2m " in command(cause)


@pytest.mark.parametrize(
    ("key", "error"),
    [
        ("enable-wireguard", "--enable-wireguard needs a kernel module"),
        ("ipam", "invalid value for --ipam"),
        ("debug", "invalid routing mode"),
        ("kube-proxy-replacement", "unable to initialize kube-proxy replacement options: dsr cannot be used"),
        ("kube-proxy-replacement", "masquerading requires --kube-proxy-replacement"),
    ],
)
def test_protection_addresses_and_unnamed_settings_are_only_inspected(key: str, error: str) -> None:
    case = recorded("bad-setting")
    objects(case)["settings"] = [{**objects(case)["settings"][-1], "key": key, "value": "true"}]
    for host in ("w1", "w2"):
        agent = case["nodes"][host]["containers"]["cilium-agent"]
        agent.update(crash=[], log=[{"age": 1, "text": f'level=fatal msg="{error}"'}])
    assert [(cause["rule"], cause["commands"]) for cause in causes(case)] == [("cilium.setting", [])]


@pytest.mark.parametrize("change", [{"node_config": "rack-2", "nodes": ["cp1"]}, {"origin": "revision 2"}])
def test_a_setting_of_other_nodes_or_before_a_newer_edit_stays(change: dict[str, Any]) -> None:
    case = recorded("bad-setting")
    objects(case)["settings"][-1].update(change)
    assert [(cause["rule"], cause["commands"]) for cause in causes(case)] == [("cilium.setting", [])]


@pytest.mark.parametrize(("name", "doubt"), [("bad-setting", "accepted"), ("wrong-api-address", "ignores_address")])
def test_what_other_agents_accept_or_ignore_stays(name: str, doubt: str) -> None:
    case = recorded(name)
    objects(case)[doubt] = True
    assert not any(cause["commands"] for cause in causes(case))


def test_an_api_address_stays_if_limit_hides_agents_that_work() -> None:
    assert not any(cause["commands"] for cause in causes({**recorded("wrong-api-address"), "limit": ["cp1"]}))


def test_no_exception_overrides_a_dns_filter() -> None:
    case = recorded("three-faults")
    objects(case)["filters_dns"] = True
    assert [cause["commands"] for cause in causes(case) if cause["rule"] == "cilium.policy"] == [[]]


def test_a_wrong_api_address_is_replaced_in_the_agent_and_the_operator() -> None:
    (cause,) = causes(recorded("wrong-api-address"))
    assert cause["rule"] == "cilium.api" and "127.0.0.1:7445" in cause["what"]
    assert "daemonset/cilium " in command(cause) and "deployment/cilium-operator " in command(cause)
    assert '"value": "6443"' in command(cause) and "7445" not in command(cause)


def test_an_api_address_that_works_on_another_node_stays() -> None:
    case = recorded("wrong-api-address")
    case["nodes"]["w1"]["cilium"]["server"] = {**case["nodes"]["cp1"]["cilium"]["server"], "result": "open"}
    assert [(cause["rule"], cause["commands"]) for cause in causes(case)] == [("cilium.api", [])]


def test_leaked_addresses_a_policy_and_a_stopped_operator_each_get_a_command() -> None:
    addresses, policy, operator = causes(recorded("three-faults"))
    assert "delete pod cilium-lxnq5" in command(addresses)
    assert re.search(r"patch deployment/cilium-operator --field-manager=kubeops-diagnosis.*: 1", command(operator))
    exception = json.loads(command(policy).split("'")[1])
    assert [spec["enableDefaultDeny"] for spec in exception["specs"]] == [{"ingress": False, "egress": False}] * 3
    assert "default-deny blocks DNS" in policy["what"] and "delete" not in command(policy)


def test_no_agent_is_restarted_for_addresses_that_pods_use() -> None:
    case = recorded("three-faults")
    case["nodes"]["w1"]["cilium"]["full_pools"][0]["leaked"] = 0
    assert (causes(case)[0]["rule"], causes(case)[0]["commands"]) == ("cilium.addresses", [])


def test_the_text_of_a_policy_proves_nothing_without_a_failed_query() -> None:
    case = recorded("healthy")
    objects(case)["blocks"] = objects(recorded("three-faults"))["blocks"]
    assert causes(case) == []


@pytest.mark.parametrize("pods_start", [True, False])
def test_the_cni_plugin_is_missing_only_if_pods_do_not_start(pods_start: bool) -> None:
    case = recorded("healthy")
    case["nodes"]["w1"]["survey"]["failing"] = {NETWORK: "lacks the plugin cilium-cni"}
    if not pods_start:
        case["test_pods"] = {}
    assert any(cause["rule"] == "cilium.plugin" for cause in causes(case)) != pods_start


@pytest.mark.parametrize("seen", ["", "TimeoutError: timed out"])
def test_full_maps_are_reported_only_while_a_new_service_fails(seen: str) -> None:
    case = recorded("healthy")
    text = 'level=warn error="upsert backend: update map cilium_lb4_backends_v3: update: argument list too long"'
    case["nodes"]["w1"]["containers"]["cilium-agent"]["log"] = [{"age": 9, "text": text}]
    for probe in (probe for probe in case["paths"]["w1"] if probe["kind"] == "new_service"):
        probe["seen"] = seen
    assert [cause["rule"] for cause in causes(case)] == ["cilium.services"] * bool(seen)


def test_a_deny_rule_gets_no_exception() -> None:
    case = recorded("three-faults")
    objects(case)["blocks"][0]["policies"][0]["denies"] = True
    assert [cause["commands"] for cause in causes(case) if cause["rule"] == "cilium.policy"] == [[]]


@pytest.mark.parametrize(
    ("device", "fails", "named"),
    [("lxc12ab", True, True), ("all", True, True), ("eth0", True, False), ("all", False, False)],
)
def test_the_reverse_path_filter_counts_only_for_ciliums_devices(device: str, fails: bool, named: bool) -> None:
    case = recorded("healthy")
    files = [
        {"path": f"/etc/sysctl.d/{name}.conf", "name": "net.ipv4.conf.*.rp_filter", "value": "2"}
        for name in ("50-default", "99-zzzz")
    ]
    values = f"net/ipv4/conf/{device}/rp_filter=2"
    case["nodes"]["w1"]["live"]["sysctls"] = {"values": values, "settings": files, "connections": 0}
    for host, probes in case["paths"].items() if fails else ():
        for probe in (probe for probe in probes if "node" in probe and (host == "w1") != (probe["node"] == "w1")):
            probe["seen"] = "" if probe["kind"] == "large_packets" else "TimeoutError: timed out"
    found = [cause for cause in causes(case) if cause["rule"] == "cilium.rp_filter"]
    assert [cause["hosts"] for cause in found] == [["w1"]] * named
    for cause in found:
        assert f"echo 0 | tee /proc/sys/net/ipv4/conf/{device.replace('12ab', '*')}/rp_filter" in command(cause)
        assert "99-zzzz.conf" in str(cause["evidence"]) and "50-default" not in str(cause["evidence"])


@pytest.mark.parametrize(("port", "rules"), [(8472, ["cilium.tunnel"]), (4789, [])])
def test_only_a_device_on_the_same_port_keeps_the_tunnel_down(port: int, rules: list[str]) -> None:
    case = recorded("healthy")
    links = case["nodes"]["w2"]["live"]["network"]["links"]
    links["vxlan7"] = {**links["cilium_vxlan"], "tunnel": f"VNI 7, port {port}"}
    links["cilium_vxlan"]["flags"] = []
    assert [cause["rule"] for cause in causes(case)] == rules
