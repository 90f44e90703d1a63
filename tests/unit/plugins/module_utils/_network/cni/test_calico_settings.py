# SPDX-License-Identifier: GPL-3.0-or-later
"""Calico's settings: new clusters get VXLAN, and live ones keep what they have."""

from __future__ import annotations

import json
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni import calico
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni.calico_settings import (
    Live,
    Settings,
    configure,
    removed_peers,
)
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create.cni_manifest import adapt

PEER = {"address": "10.0.0.1", "as_number": 64601}
Documents = list[dict[str, Any]]


def manifest(ipip: str = "Always", vxlan: str = "Never", backend: str = "bird") -> Documents:
    values = {calico.POOL_IPIP: ipip, calico.POOL_VXLAN: vxlan, "CALICO_IPV6POOL_VXLAN": vxlan}
    container = {
        "name": "calico-node",
        "env": [{"name": name, "value": value} for name, value in values.items()],
        "readinessProbe": {"exec": {"command": ["calico-node", "-felix-ready", "-bird-ready"]}},
    }
    data = {"calico_backend": backend, "veth_mtu": "0", "cni_network_config": '{"ipam": {"type": "calico-ipam"}}'}
    template = {"metadata": {}, "spec": {"containers": [container]}}
    return [
        {"kind": "DaemonSet", "metadata": {"name": "calico-node"}, "spec": {"template": template}},
        {"kind": "ConfigMap", "metadata": {"name": "calico-config"}, "data": data},
    ]


def running(documents: Documents, pool: str = "") -> Live:
    ipip, vxlan = calico.MODES[pool or calico.configured_encapsulation(documents[0])]
    spec = {"cidr": "10.244.0.0/16", "ipipMode": ipip, "vxlanMode": vxlan}
    return Live(documents[0], documents[1]["data"], [{"metadata": {"name": "default"}, "spec": spec}])


@pytest.mark.parametrize(
    ("settings", "encapsulation", "backend"),
    [
        (Settings(), "vxlan", "vxlan"),
        (Settings("vxlan-cross-subnet", mtu=1400), "vxlan-cross-subnet", "vxlan"),
        (Settings(bgp_peers=[PEER]), "vxlan", "bird"),
        (Settings("ipip"), "ipip", "bird"),
        (Settings("ipip-cross-subnet"), "ipip-cross-subnet", "bird"),
        (Settings("none"), "none", "bird"),
    ],
)
def test_a_new_cluster_and_its_second_run(settings: Settings, encapsulation: str, backend: str) -> None:
    first = configure(manifest(), settings, None)
    assert (calico.configured_encapsulation(first[0]), first[1]["data"]["calico_backend"]) == (encapsulation, backend)
    assert ("-bird-ready" in json.dumps(first)) == (backend == "bird")
    assert configure(manifest(), settings, running(first)) == first
    assert configure(manifest(), Settings(), running(first)) == first[:2]


def test_calico_3_33_does_not_wait_for_bird_either() -> None:
    documents, health = manifest(), ["calico", "component", "node", "health", "--felix-ready"]
    calico.container(documents[0])["readinessProbe"]["exec"]["command"] = [*health, "--bird-ready"]
    assert calico.container(configure(documents, Settings(), None)[0])["readinessProbe"]["exec"]["command"] == health


@pytest.mark.parametrize("settings", [Settings(), Settings("ipip")])
@pytest.mark.parametrize("pool", ["ipip", "vxlan"])
def test_a_cluster_from_the_plain_manifest_is_unchanged(settings: Settings, pool: str) -> None:
    assert configure(manifest(), settings, running(manifest(), pool)) == manifest()


@pytest.mark.parametrize("own", [manifest("Never", "CrossSubnet", "vxlan"), manifest("off", "", "none")])
def test_a_custom_manifest_keeps_its_choice(own: Documents) -> None:
    assert configure(own, Settings(), None) == own


def test_the_encapsulation_changes_only_after_the_pool() -> None:
    with pytest.raises(Refusal, match="IPPool default uses ipip"):
        configure(manifest(), Settings("vxlan"), running(manifest()))
    changed = configure(manifest(), Settings("vxlan"), running(manifest(), "vxlan"))
    assert calico.configured_encapsulation(changed[0]) == "vxlan"


def test_a_new_mtu_restarts_the_pods() -> None:
    old = configure(manifest(), Settings(mtu=1400), None)
    for mtu in (1300, 0):
        new = configure(manifest(), Settings(mtu=mtu), running(old))
        assert new[1]["data"]["veth_mtu"] == str(mtu) and new[0] != old[0]


def test_only_our_own_peers_are_removed() -> None:
    other = {**PEER, "address": "fd00::1", "node_selector": "rack == 'b'"}
    peers = [*configure(manifest(), Settings(bgp_peers=[PEER, other]), None)[2:], {"metadata": {"name": "manual"}}]
    assert peers[1]["spec"] == {"peerIP": "fd00::1", "asNumber": 64601, "nodeSelector": "rack == 'b'"}
    removed = removed_peers(Settings(bgp_peers=[other]), peers)
    assert [peer["metadata"]["name"] for peer in removed] == ["kubeops-10-0-0-1"]
    assert not removed_peers(Settings(), peers)


@pytest.mark.parametrize(("subnet", "nat"), [("fd00:244::/56", "true"), ("2a00:1::/56", "false")])
def test_dual_stack(subnet: str, nat: str) -> None:
    daemon_set, config = adapt(manifest(), "calico", f"{subnet},10.244.0.0/16")
    env = {entry["name"]: entry["value"] for entry in calico.container(daemon_set)["env"]}
    assert (env["CALICO_IPV4POOL_CIDR"], env["CALICO_IPV6POOL_CIDR"]) == ("10.244.0.0/16", subnet)
    assert (env["CALICO_IPV6POOL_NAT_OUTGOING"], env["IP6_AUTODETECTION_METHOD"]) == (nat, calico.INTERNAL_IP)
    assert json.loads(config["data"]["cni_network_config"])["ipam"]["assign_ipv6"] == "true"


@pytest.mark.parametrize(
    ("pod", "template", "awaits"),
    [
        (["10.1.0.0/16", "fd00:1::/56"], ["10.2.0.0/16", "fd00:1::/56"], True),
        (["10.2.0.0/16", "fd00:1::/56"], ["10.2.0.0/16", "fd00:1::/56"], False),  # replaced already
        (["10.1.0.0/16", "fd00:1::/56"], ["10.1.0.0/16", "fd00:1::/56"], False),  # the manifest waits for the end
        (["10.0.0.0/16", "fd00:1::/56"], ["10.1.0.0/16", "fd00:1::/56"], False),  # the user's own unfinished update
    ],
)
def test_a_migration_replaces_an_agent_only_for_its_own_subnets(pod, template, awaits):
    def spec(subnets):
        env = [{"name": name, "value": value} for name, value in zip(calico.POOL_SUBNETS, subnets)]
        return {"spec": {"containers": [{"name": calico.NODE, "env": [{"name": "IP", "value": "autodetect"}, *env]}]}}

    daemon_set = {"spec": {"template": spec(template)}}
    assert calico.awaits_subnets(daemon_set, spec(pod), ["10.2.0.0/16", "fd00:1::/56"]) is awaits
