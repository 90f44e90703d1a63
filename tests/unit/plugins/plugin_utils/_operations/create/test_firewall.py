# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which ports each kind of host gets, and for whom."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._host.firewall import firewalld_plan, ufw_plan
from ansible_collections.kubeops.cluster.plugins.module_utils._host.firewall.model import Wanted
from ansible_collections.kubeops.cluster.plugins.module_utils._modules import node_firewall
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import firewall, node_prep
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

ADDRESSES = {"cp1": "10.0.0.1", "cp2": "10.0.0.2", "w1": "10.9.0.3", "e1": "10.0.0.4", "lb1": "10.0.0.5"}
STACKED = {"control_plane": ["cp1", "cp2"], "workers": ["w1"]}
SEPARATE = {**STACKED, "etcd": ["e1"], "load_balancers": ["lb1"]}
NODE = ["10250/tcp", "8472/udp"]


def host(name: str, groups: Any = None, facts: Any = None, **given: Any) -> Host:
    attached = [{"address": ADDRESSES[name], "prefix": 24, "interface": "eth1"}]
    node = observed.stamped({"firewalls": ["ufw"], "addresses": attached, **(facts or {})})
    hostvars = {other: {"ansible_host": address} for other, address in ADDRESSES.items()}
    endpoint = {"kubeops_vip": "10.0.0.100", "kubeops_endpoint": "10.0.0.100:8443"}
    known = {"inventory_hostname": name, "groups": groups or STACKED, "hostvars": hostvars}
    return Host({**known, **endpoint, "ansible_facts": {"kubeops_node": node}, **given})


@pytest.mark.parametrize(
    ("given", "ports", "public"),
    [
        (host("cp1"), [*NODE, "2379/tcp", "2380/tcp", "8405/tcp", "vrrp"], ["6443/tcp", "8443/tcp"]),
        (host("w1"), NODE, []),
        (host("w1", kubeops_cni="calico"), ["10250/tcp", "179/tcp", "ipip", "4789/udp", "5473/tcp"], []),
        (host("w1", kubeops_cni="cilium"), [*NODE, "4240/tcp"], []),
        (
            host("w1", kubeops_cni="cilium", kubeops_cilium={"values": {"tunnelPort": 8473}}),
            ["10250/tcp", "8473/udp", "4240/tcp"],
            [],
        ),
        (
            host("w1", kubeops_cni="cilium", __preflight_live={"cilium_port": 8473}),
            ["10250/tcp", "8473/udp", "4240/tcp"],
            [],
        ),
        (host("w1", {**STACKED, "windows_workers": ["e1"]}), ["10250/tcp", "4789/udp"], []),
        (host("cp1", SEPARATE, kubeops_api_port=443), NODE, ["443/tcp"]),
        (host("e1", SEPARATE, etcd_peer_port=12380), ["2379/tcp", "12380/tcp"], []),
        (host("lb1", SEPARATE, kubeops_old_endpoints=["a:6443"]), ["8405/tcp", "vrrp"], ["8443/tcp", "6443/tcp"]),
    ],
)
def test_ports(given: Host, ports: list[str], public: list[str]) -> None:
    options = firewall.rules(given)
    assert options is not None
    assert (options["ports"], options["public_ports"]) == (ports, public)
    assert bool(options["pod_subnets"]) == ("10250/tcp" in ports)


def test_nothing_without_a_firewall_or_if_the_operator_manages_it() -> None:
    assert firewall.rules(host("w1", facts={"firewalls": []})) is None
    assert firewall.rules(host("w1", kubeops_firewall="ignore")) is None


@pytest.mark.parametrize(
    ("facts", "public"),
    [({}, True), ({"kubernetes": {"state": "complete"}}, False), ({"listening": [{"port": 8405}]}, False)],
)
def test_the_api_is_opened_to_everyone_only_on_new_hosts(facts: dict[str, Any], public: bool) -> None:
    given = host("cp1", facts=facts, __preflight_live={"control_plane": "cp1"})
    assert (firewall.rules(given) or {})["public"] is public


def test_a_joined_node_keeps_its_rules_while_the_network_settings_are_unknown() -> None:
    joined = {"kubernetes": {"state": "complete"}}
    network = {"kubeops_cni": "calico", "kubeops_pod_subnet": "10.1.0.0/16", "kubeops_service_subnet": "10.2.0.0/16"}
    assert firewall.rules(host("w1", facts=joined)) is None
    assert firewall.rules(host("w1", facts=joined, **{**network, "kubeops_cni": "cilium"})) is None
    assert firewall.rules(host("w1", facts=joined, __preflight_live={"control_plane": ""})) is None
    assert (firewall.rules(host("w1", STACKED, joined, **network)) or {})["pod_subnets"] == ["10.1.0.0/16"]


def test_sources_are_exactly_the_hosts() -> None:
    assert firewall.sources(host("cp1", SEPARATE)) == ["10.0.0.1/32", "10.0.0.2/32", "10.0.0.4/31", "10.9.0.3/32"]


def test_no_host_reads_all_others_after_preflight() -> None:
    given = host("cp1", hostvars={"cp1": {}}, __preflight_inventory={"host_networks": ["10.0.0.0/30"]})
    assert (firewall.rules(given) or {})["sources"] == ["10.0.0.0/30"]


@pytest.mark.parametrize(("address", "subnets"), [("10.0.0.1", ["10.0.0.0/24"]), ("11.0.0.1", [])])
def test_a_public_subnet_has_other_tenants(address: str, subnets: list[str]) -> None:
    assert firewall.private_subnets([{"address": address, "prefix": 24}]) == subnets


@pytest.mark.parametrize(("state", "whole_subnet"), [("absent", True), ("complete", False)])
def test_only_a_new_host_admits_its_subnet_and_then_keeps_it(state: str, whole_subnet: bool) -> None:
    def wanted(state: str) -> Wanted:
        given = host("cp1", facts={"kubernetes": {"state": state}}, __preflight_live={"control_plane": "cp1"})
        return node_firewall.wanted_of(firewall.rules(given) or {})

    rules = frozenset(step.data["rule"] for step in ufw_plan.make(wanted(state), ufw_plan.Observed()).steps)
    own = {"10.0.0.0/24"} if whole_subnet else {"10.0.0.1/32", "10.0.0.2/32"}
    assert {rule.source for rule in rules if rule.ports == "2379"} == {*own, "10.9.0.3/32"}
    assert not ufw_plan.make(wanted("complete"), ufw_plan.Observed(ours=rules)).changed

    steps = firewalld_plan.make(wanted(state), firewalld_plan.Observed({})).steps
    entries = frozenset(step.data["entry"] for step in steps if "entry" in step.data)
    assert any("10.0.0.0/24" in entry.value for entry in entries) is whole_subnet
    again = firewalld_plan.make(wanted("complete"), firewalld_plan.Observed({}, ours=entries)).steps
    assert {step.data["entry"] for step in again if step.action == "allow"} == entries


@pytest.mark.parametrize(("state", "reloaded"), [("absent", True), ("complete", False)])
def test_network_manager_is_reloaded_only_before_the_node_joins(state: str, reloaded: bool) -> None:
    facts = {"services": {"NetworkManager": {"active": True}}, "kubernetes": {"state": state}}
    options = node_prep.network_manager(host("w1", facts=facts))
    assert options is not None
    assert bool(options["services"]) == reloaded
    assert node_prep.network_manager(host("w1")) is None
