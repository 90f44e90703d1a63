# SPDX-License-Identifier: GPL-3.0-or-later
"""The order of a rollout, where it stops, and which rules of kube-proxy it removes."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import daemon_set
from ansible_collections.kubeops.cluster.plugins.module_utils._network import proxy_mode
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rollout import proxy_node
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import network_rollout
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

NODES = ["w1", "w2", "cp1"]
FOUND = {
    "namespace": "kube-system",
    "name": "calico-node",
    "nodes": NODES,
    "skipped": [],
    "last": "",
    "modes": dict.fromkeys(NODES, "ipvs"),
    "stored": "ipvs",
    "configuration": "mode: ipvs\nclusterCIDR: 10.244.0.0/16\n",
    "api_address": "10.96.0.1",
    "calico": False,
}


def host(*playing: str) -> Host:
    return Host(
        {
            "groups": {"control_plane": ["cp1"], "workers": ["w1", "w2"]},
            "hostvars": {name: {} for name in NODES},
            "ansible_play_hosts": list(playing or NODES),
            "ansible_check_mode": False,
            "cluster_verify_depth": "auto",
            "cluster_verify_image": "agnhost",
            "cluster_verify_timeout": 1,
            "cni_service_timeout": 1,
            "kubeops_kube_proxy_config": {"mode": "nftables", "nodePortAddresses": ["10.0.0.0/8"]},
            "kubeops_kubeadm_extra": {},
        }
    )


@dataclass
class Recorder:
    """Records the module calls. failing: the node and mode whose test fails."""

    failing: tuple[str, str | None] = ("", None)
    calls: list[dict[str, Any]] = field(default_factory=list)

    def run(self, _module: str, options: Mapping[str, Any], patience: float) -> tuple[str, dict[str, Any]]:
        self.calls.append(dict(options))
        nodes = [options["node"]] if "node" in options else NODES
        pods = [{"name": node, "node": node, "address": "10.244.0.2"} for node in nodes]
        return "cp1", {"changed": True, "rollout": FOUND, "pods": pods, "services": ["10.96.0.9:8080"]}

    def run_on(self, name: str, _module: str, options: Mapping[str, Any]) -> dict[str, Any]:
        return {"failed": True, "msg": "timed out"} if (name, options.get("mode")) == self.failing else {}

    def replaced(self) -> list[str]:
        return [f"{call['node']} {call.get('mode', '')}".strip() for call in self.calls if "node" in call]


@pytest.mark.parametrize(("playing", "finished"), [(NODES, True), (["w2", "cp1"], False)])
def test_rolling_updates_resume_only_after_all_nodes(playing: list[str], finished: bool) -> None:
    cluster: Any = Recorder()
    network_rollout.apply_pod_network(cluster, host(*playing), {})
    assert (cluster.replaced(), "finish" in cluster.calls[-1]) == (playing, finished)


def test_agents_stop_at_the_first_failure() -> None:
    cluster: Any = Recorder(("w2", None))
    with pytest.raises(KubeopsError, match="stopped at node w2"):
        network_rollout.apply_pod_network(cluster, host(), {})
    assert cluster.replaced() == ["w1", "w2"]
    assert cluster.calls[-1]["state"] == "absent"


def test_traffic_is_tested_after_the_last_pod_of_each_node() -> None:
    cluster: Any = Recorder()
    found = {**FOUND, "name": "cilium", "companions": {"cilium-envoy": ["w1"]}}
    network_rollout.replace_agents(network_rollout.Rollout.of(cluster, host("w1", "cp1"), found), found)
    replaced = [(call["node"], call["name"], call.get("image")) for call in cluster.calls if "node" in call]
    assert replaced == [("w1", "cilium", None), ("w1", "cilium-envoy", "agnhost"), ("cp1", "cilium", "agnhost")]


def test_a_failing_node_returns_to_its_mode() -> None:
    cluster: Any = Recorder(("w2", "nftables"))
    with pytest.raises(KubeopsError, match=r"on node w2\. The node is back in ipvs mode"):
        network_rollout.switch_proxy_mode(cluster, host(), {"mode": "nftables"})
    assert cluster.replaced() == ["w1 nftables", "w2 nftables", "w2 ipvs"]
    tested = json.loads(next(call["configuration"] for call in cluster.calls if "node" in call))
    assert tested == {"mode": "nftables", "clusterCIDR": "10.244.0.0/16", "nodePortAddresses": ["10.0.0.0/8"]}


def test_a_mode_change_needs_all_nodes() -> None:
    cluster: Any = Recorder()
    with pytest.raises(Refusal, match="w1, w2"):
        network_rollout.switch_proxy_mode(cluster, host("cp1"), {"mode": "nftables"})
    assert not cluster.replaced()


@pytest.mark.parametrize(
    ("last", "expected"),
    [("", (["w1", "a"], ["w2"])), ("w2", (["w2", "w1", "a"], [])), ("gone", (["w1", "a"], ["w2"]))],
)
def test_order(last: str, expected: tuple[list[str], list[str]]) -> None:
    def node(name: str, ready: str, *labels: str) -> dict[str, Any]:
        status = {"conditions": [{"type": "Ready", "status": ready}]}
        return {"metadata": {"name": name, "labels": dict.fromkeys(labels, "")}, "status": status}

    nodes = [node("a", "True", "node-role.kubernetes.io/control-plane"), node("w1", "True"), node("w2", "False")]
    assert daemon_set.in_order(["a", "w2", "w1"], last, nodes) == expected


@pytest.mark.parametrize(
    ("text", "mode"),
    [
        ('detectLocalMode: ""\nmode: ""\n', "iptables"),
        ("mode: iptables\n", "iptables"),
        ("mode: 'ipvs'\n", "ipvs"),
        ('{\n  "mode": "ipvs"}', "ipvs"),
    ],
)
def test_mode_of(text: str, mode: str) -> None:
    assert proxy_mode.mode_of(text) == mode


@pytest.mark.parametrize(("wanted", "target"), [("nftables", "w2"), ("ipvs", "w1")])
def test_a_half_finished_change_goes_either_way(wanted: str, target: str) -> None:
    mounted = {"w1": f"{proxy_mode.TEMPORARY}nftables", "w2": "kube-proxy"}
    seen = proxy_mode.Observed({"metadata": {}}, {"config.conf": "mode: ipvs"}, mounted)
    assert [step.target for step in proxy_mode.plan(seen, wanted).steps] == [f"kube-proxy on {target} to {wanted}"]


@pytest.mark.parametrize(
    ("configuration", "address"),
    [
        ({"metricsBindAddress": ""}, "127.0.0.1:10249"),
        ({"bindAddress": "::"}, "[::1]:10249"),
        ({"metricsBindAddress": "0.0.0.0"}, "127.0.0.1:10249"),
        ({"metricsBindAddress": "[::]:9000"}, "[::1]:9000"),
    ],
)
def test_metrics_address(configuration: dict[str, str], address: str) -> None:
    assert network_rollout.metrics_address(configuration) == address


SAVED = """*nat
:OUTPUT ACCEPT [0:0]
:KUBE-KUBELET-CANARY - [0:0]
:KUBE-MARK-MASQ - [0:0]
:KUBE-ROUTER-HAIRPIN - [0:0]
:KUBE-NODE-PORT - [0:0]
:KUBE-SERVICES - [0:0]
:KUBE-SVC-NPX46M4PTMTKRN6Y - [0:0]
-A OUTPUT -j KUBE-SERVICES
-A OUTPUT -j KUBE-ROUTER-HAIRPIN
COMMIT
"""
IPVS = "IPVS virtual servers kube-ipvs0"


@pytest.mark.parametrize(
    ("mode", "removed"),
    [
        ("nftables", f"{IPVS} OUTPUT -j KUBE-SERVICES KUBE-NODE-PORT KUBE-SERVICES KUBE-SVC-NPX46M4PTMTKRN6Y"),
        ("iptables", f"{IPVS} KUBE-NODE-PORT ip kube-proxy"),
        ("ipvs", "KUBE-SVC-NPX46M4PTMTKRN6Y ip kube-proxy"),
    ],
)
def test_only_rules_of_other_modes_are_removed(mode: str, removed: str) -> None:
    found: list[str] = []
    for step in proxy_node.leftovers(mode, {"iptables": SAVED}, ["ip kube-proxy", "ip calico"], ["eth0", "kube-ipvs0"]):
        removal = step.data.get("removal")
        found += [*removal.rules, *removal.chains] if removal else [step.target]
    assert " ".join(found) == removed


@pytest.mark.parametrize(
    ("state", "playing", "nodes", "skipped"),
    [
        ("absent", NODES, ["cp1", "w1"], ["w2", "unlisted"]),
        ("complete", NODES, ["cp1"], ["w1", "w2", "unlisted"]),
        ("absent", ["cp1"], ["cp1"], ["w1", "w2", "unlisted"]),
    ],
)
def test_a_node_that_has_just_joined_is_not_skipped(
    state: str, playing: list[str], nodes: list[str], skipped: list[str]
) -> None:
    here = Host(host(*playing).variables, facts={"w1": {"kubernetes": {"state": state}}})
    found = network_rollout.with_new_nodes(here, {"nodes": ["cp1"], "skipped": ["w1", "w2", "unlisted"]})
    assert found == {"nodes": nodes, "skipped": skipped}
