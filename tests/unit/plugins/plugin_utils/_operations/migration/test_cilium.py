# SPDX-License-Identifier: GPL-3.0-or-later
"""The plans of a migration to Cilium, and of the replacement of kube-proxy."""

from __future__ import annotations

import json

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.live_settings_probe import cilium_port
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.migration import cilium_release
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed

from .test_network import DENY, HOSTS, SUBNET, allowing, begun, due, errors, flannel_with, planned, policy


def cilium(**values):
    return {"kubeops_cni": "cilium", "kubeops_cilium": {"values": {"tunnelPort": 8473, **values}}}


CHOSEN = {observed.LIVE: observed.stamped({"cilium_port": 8473})}
CHANGED = {"active": "cilium", "labelled": True}
RUNNING = {"networks": ["cilium", "flannel"], "cilium": {"defined": True, "tunnel_port": "8473"}}
CONSENT = {"plan_upgrade_skip": {"migration.policy_enforcement": "for one evening"}}
NO_PROXY = {"kubeops_addons": ["coredns"]}
PROXY = {"kubeops_addons": ["coredns", "kube-proxy"]}
DUAL_STACK = f"{SUBNET},fd00::/56"


@pytest.mark.parametrize(
    ("running", "arguments"),
    [
        ("flannel", cilium()),
        ("flannel", {"kubeops_cni": "cilium", "cluster": flannel_with({"Type": "vxlan", "Port": 4789})}),
    ],
)
def test_every_node_moves_and_keeps_its_pod_cidr(running, arguments):
    found = planned(running, **arguments)
    assert (errors(found), due(found), found["settings"]["network"]["entry"]["ranges"]) == ([], list(HOSTS), {})


@pytest.mark.parametrize(
    ("rule", "words", "arguments"),
    [
        ("cilium", "set tunnelPort: 8473", {**cilium(tunnelPort=8472), **CHOSEN}),
        ("cilium", "set tunnelPort: 8473", {**cilium(tunnelPort=0), **CHOSEN}),
        ("cilium", "set tunnelPort: 8474", {"cluster": flannel_with({"Type": "vxlan", "Port": 8473}), **cilium()}),
        ("cilium", "ipam.mode: cluster-pool", cilium(ipam={"mode": "cluster-pool"})),
        ("cilium", "encryption.enabled", cilium(encryption={"enabled": True})),
        ("cilium", "updateStrategy.type", cilium(updateStrategy={"type": "OnDelete"})),
        ("cilium", "same migration", {**cilium(), **NO_PROXY}),
        ("cilium", "remove cni_manifest", {"cni_manifest": "cilium.yml", **cilium()}),
        ("cilium", "IPv4", {"cluster": {"subnet": DUAL_STACK}, "kubeops_pod_subnet": DUAL_STACK, **cilium()}),
        ("cilium", "earlier installation", {"cluster": {"cilium": RUNNING["cilium"]}, **cilium()}),
        ("network", "set it to flannel and run", {"running": "bridge", **cilium()}),
        ("encryption", "With Cilium", {"cluster": flannel_with({"Type": "wireguard"}), **cilium()}),
        ("policy_enforcement", "db/deny", {"cluster": {"policies": [policy("db", "deny")]}, **cilium()}),
        ("network_policies", "Cilium would enforce", {"cluster": {"policies": [DENY]}, **cilium(), **CONSENT}),
    ],
)
def test_refusals(rule, words, arguments):
    found = planned(**arguments)
    assert errors(found) == [f"migration.{rule}"]
    assert words in json.dumps(found["findings"])


@pytest.mark.parametrize(
    ("block", "refused"),
    [(SUBNET, True), ("0.0.0.0/0", True), ("10.0.0.2/32", True), ("192.0.2.0/24", False), ("fd00::/8", False)],
)
def test_ip_blocks_that_cilium_would_not_match(block, refused):
    seen = {"cluster": {"policies": [allowing(block)]}, "nodes": {"w1": {"addresses": ["10.0.0.2"]}}}
    assert errors(planned(**seen, **cilium(), **CONSENT)) == ["migration.ip_blocks"] * refused


def test_a_policy_that_is_newer_than_the_migration_stops_it_but_not_the_way_back():
    seen = {"cluster": {**RUNNING, "policies": [policy("db", "deny")]}, "nodes": {"cp1": CHANGED}}
    stored = begun(**cilium())
    assert errors(planned(stored=stored, **seen, **cilium())) == ["migration.policy_enforcement"]
    on, back = planned(stored=stored, **seen, **cilium(), **CONSENT), planned(stored=stored, **seen)
    assert (errors(on), due(on), errors(back), due(back)) == ([], ["w1", "w2"], [], ["cp1"])


@pytest.mark.parametrize(
    ("config", "networks", "flannel", "port"),
    [
        ({}, ["flannel"], '{"Backend": {"Type": "vxlan"}}', 8473),
        ({}, ["flannel"], '{"Backend": {"Port": 8472}}', 8473),
        ({}, ["flannel"], "", 8473),
        ({}, ["flannel"], '{"Backend": {"Port": 8473}}', 0),
        ({}, [], "", 0),
        ({"tunnel-port": "9000"}, ["cilium"], "", 9000),
        ({"debug": "false"}, ["cilium", "flannel"], "", 0),
    ],
)
def test_the_port_that_suits_a_cluster(config, networks, flannel, port):
    assert cilium_port(config, networks, flannel) == port


@pytest.mark.parametrize(("inventory", "port"), [({"kubeops_cni": "cilium"}, 8473), (cilium(tunnelPort=9000), 9000)])
def test_the_plan_names_the_port(inventory, port):
    found = planned(**inventory, **CHOSEN)
    assert errors(found) == [] and f"UDP port {port}" in json.dumps(found["before"])


def test_the_tunnel_keeps_its_port():
    found = planned(stored=begun(**cilium()), cluster=RUNNING, nodes={"cp1": CHANGED}, **cilium(tunnelPort=9000))
    assert errors(found) == ["migration.cilium"] and "set tunnelPort: 8473" in found["findings"][0]["fix"]


@pytest.mark.parametrize(("phase", "expected"), [("nodes", ["w2"]), ("finish", [])])
def test_a_node_without_its_label_is_due_unless_the_end_has_removed_it(phase, expected):
    nodes = {"cp1": CHANGED, "w1": CHANGED, "w2": {"active": "cilium"}}
    assert due(planned(stored=begun(phase, **cilium()), cluster=RUNNING, nodes=nodes, **cilium())) == expected
    assert due(planned("cilium", stored=begun(phase, "cilium", **NO_PROXY), nodes=nodes, **NO_PROXY)) == expected


def test_the_users_values_stay_beside_the_temporary_ones():
    values = cilium_release.beside_another({"nodeSelector": {"a": "b"}, "cni": {"chainingMode": "portmap"}}, [SUBNET])
    assert values["nodeSelector"] == {"a": "b", "kubeops.io/migrated": "true"}
    assert values["cni"] == {"chainingMode": "portmap", "exclusive": False}


@pytest.mark.parametrize(
    "arguments",
    [
        {"running": "cilium"},
        {"running": "cilium", **PROXY},
        {"running": "cilium", "proxy": {"runs": False}, **NO_PROXY},
        {"running": "calico", **NO_PROXY},
    ],
)
def test_kube_proxy_is_left_alone(arguments):
    found = planned(**arguments)
    assert (found["records"], found["findings"]) == ({}, [])


def test_replacing_kube_proxy_goes_only_forward():
    seen = {"stored": begun("nodes", "cilium", **NO_PROXY), "nodes": {"cp1": CHANGED}}
    assert due(planned("cilium", **seen, **NO_PROXY)) == ["w1", "w2"]
    assert errors(planned("cilium", **seen, **PROXY)) == errors(planned("cilium", **seen)) == ["migration.one_way"]


@pytest.mark.parametrize(
    ("rule", "proxy", "successor"),
    [
        ("sctp", {"sctp": ["a/b"]}, {"sctp": {"enabled": True}}),
        ("node_ports", {"settings": ["nodePortAddresses"]}, {"nodePort": {"addresses": ["10.0.0.0/24"]}}),
        ("health_port", {"balanced": ["a/b"]}, {"kubeProxyReplacementHealthzBindAddr": "0.0.0.0:10256"}),
        ("settings", {"settings": ["metricsBindAddress"]}, {"prometheus": {"enabled": True}}),
    ],
)
def test_what_kube_proxy_does_is_named_unless_cilium_does_it(rule, proxy, successor):
    for values, named in (({}, [f"migration.{rule}"]), (successor, [])):
        findings = planned("cilium", proxy=proxy, **cilium(**values), **NO_PROXY)["findings"]
        assert [found["rule"] for found in findings] == [*named, "migration.one_way"]


def test_the_mode_ipvs_is_refused():
    assert errors(planned("cilium", proxy={"mode": "ipvs"}, **NO_PROXY)) == ["migration.kube_proxy"]


@pytest.mark.parametrize(
    "inventory", [{"kubeops_cni": "none"}, cilium(kubeProxyReplacement=False), cilium(cni={"customConf": True})]
)
def test_a_cilium_that_cannot_replace_kube_proxy_neither_begins_nor_goes_on(inventory):
    first = planned("cilium", **inventory, **NO_PROXY)
    assert (first["records"], [found["level"] for found in first["findings"]]) == ({}, ["warning"])
    assert errors(planned("cilium", stored=begun("nodes", "cilium", **NO_PROXY), **inventory, **NO_PROXY))


def test_the_usual_port_stays_valid_after_a_flannel_with_another_is_gone():
    stored = begun("finish", kubeops_cni="cilium", cluster=flannel_with({"Type": "vxlan", "Port": 4789}))
    assert errors(planned("cilium", stored=stored, nodes=dict.fromkeys(HOSTS, CHANGED))) == []


def test_a_changed_node_gets_only_the_options_for_services():
    live = {"kube-proxy-replacement": "false", "cni-chaining-mode": "portmap", "debug": "false"}
    final = {
        "kube-proxy-replacement": "true",
        "bpf-lb-sock-hostns-only": "true",
        "nodeport-addresses": "",
        "debug": "true",
    }
    assert cilium_release.service_options(live, final) == {
        "kube-proxy-replacement": "true",
        "cni-chaining-mode": "none",
        "bpf-lb-sock-hostns-only": "true",
    }
