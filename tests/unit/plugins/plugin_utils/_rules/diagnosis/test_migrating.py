# SPDX-License-Identifier: GPL-3.0-or-later
"""The states of an unfinished migration are no damage, faults are still found, and a repair does not undo it."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration import network_model, network_node
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.repair import model
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.repair.model import Difference
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules import migration
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis import differences
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.firewall import flows
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.model import Evidence

from tests import migrations
from tests.diagnosis_cases import diagnose
from tests.migrations import OTHER_SUBNET, TO_CALICO, TO_CONTAINERD, TO_FLANNEL

from .test_differences import node as surveyed
from .test_live import WORKLOAD, host

Data = dict[str, Any]
NAMES = ("cp1", "w1", "w2")
MIGRATE = "ansible-playbook kubeops.cluster.migrate_cluster"
# As iptables-save prints it.
KEEPS_ADDRESSES = "-A POSTROUTING -s 10.244.0.0/16 -d 10.245.0.0/16 -m mark --mark 0x0/0xffff -j ACCEPT"


def cluster(entry: Any, nodes: Data, cidrs: tuple[str, ...] = (), **more: Any) -> Data:
    made_with = {"kubernetes": {"made_with": {"pod_subnet": migrations.OLD}}}
    nodes["cp1"]["facts"] = {**made_with, **migrations.facts(network=entry)}
    cidrs = cidrs or tuple(f"10.244.{at}.0/24" for at in range(3))
    objects = {name: {"pod_cidrs": [cidrs[at]], "addresses": [f"10.0.0.{at + 1}"]} for at, name in enumerate(NAMES)}
    return {"nodes": nodes, "cluster": {"nodes": objects, **more}}


def renumbered() -> Data:
    """w1 has its new pod CIDR. Each node routes the old and the new ones of the others."""
    current, nodes = ("10.244.0.0/24", "10.245.1.0/24", "10.244.2.0/24"), {}
    for at, name in enumerate(NAMES):
        gateway = current[at].replace("0/24", "1")
        others = [(subnet, other) for subnet in (244, 245) for other in range(3) if other != at]
        routes = [f"10.{subnet}.{other}.0/24 via 10.0.0.{other + 1} dev eth0 proto 147" for subnet, other in others]
        routes += [f"{current[at]} dev kubeops0 proto kernel src {gateway}", "10.0.0.0/24 dev eth0 proto kernel"]
        nat = {"tool": "iptables", "table": "nat", "lines": [":POSTROUTING ACCEPT [0:0]", KEEPS_ADDRESSES]}
        network = {"routes": {"4": "\n".join(routes), "6": ""}, "netfilter": [nat]}
        bridge = {"kind": "bridge", "addresses": [f"{gateway}/24"]}
        nodes[name] = host(at + 1, plugin="kubeops-bridge", network=network, kubeops0=bridge)
    return cluster(OTHER_SUBNET, nodes, current, without=["flannel"])


def chosen(node: Data, network: str) -> Data:
    names = [network_model.CHOICE_NAME, *node["network"]["configurations"]]
    return {**node, "network": {**node["network"], "configurations": names, "network_name": network}}


def found(case: Data) -> list[tuple[str, list[str]]]:
    return [(one["rule"], one["hosts"]) for one in diagnose(case)["causes"]]


def everywhere_failing(case: Data) -> Data:
    path = {"kind": "dns_pod", "source": "node", "target": "coredns on w2", "seen": "timed out"}
    return {**case, "paths": {name: [path] for name in NAMES}}


def test_a_migration_is_one_line_and_no_finding() -> None:
    result = diagnose(renumbered())
    assert (result["causes"], result["shown"][0]) == ([], "Nothing wrong was found.")
    (line,) = (line for line in result["shown"] if "migrat" in line)
    assert OTHER_SUBNET["text"] in line and line.endswith(MIGRATE)


def test_a_lost_route_to_a_changed_node_is_found() -> None:
    case = renumbered()
    routes = case["nodes"]["w2"]["live"]["network"]["routes"]
    routes["4"] = routes["4"].replace("10.245.1.0/24 via 10.0.0.2 dev eth0 proto 147\n", "")
    assert found(case) == [("pods.routes", ["w2"])]


def test_the_nat_rule_is_not_blamed_when_no_node_is_healthy() -> None:
    shown = "\n".join(diagnose(everywhere_failing(renumbered()))["shown"])
    assert "timed out" in shown and "0xffff" not in shown


def test_firewall_fixes_know_the_new_subnet() -> None:
    seen = Evidence([], migration=migration.of_records([migrations.record(network=OTHER_SUBNET)]))
    assert flows.pod_subnet(seen, "10.245.1.7") == migrations.NEW


@pytest.mark.parametrize(("network", "findings"), [("kubeops-bridge", []), ("cbr0", [("addons.pods", ["w1"])])])
def test_only_a_changed_node_needs_flannel(network: str, findings: list[Any]) -> None:
    excluded = {"w1": {"labels": {network_model.LABEL: None}, "taints": []}}
    workload = {**WORKLOAD, "selector": {network_model.LABEL: "true"}, "excluded": excluded}
    nodes = {"cp1": {}, "w1": chosen(host(2, plugin="kubeops-bridge"), network), "w2": {}}
    reported = found(cluster(TO_FLANNEL, nodes, workloads=[workload], without=["flannel"]))
    assert [one for one in reported if one[0] == "addons.pods"] == findings


@pytest.mark.parametrize(("network", "findings"), [("cbr0", [("node.link", ["w1"])]), ("k8s-pod-network", [])])
def test_the_devices_of_a_node_s_own_network_are_checked(network: str, findings: list[Any]) -> None:
    node = chosen(host(2, cni0={"flags": []}), network)
    agents = [
        {"app": "flannel", "node": name, "name": f"flannel-{name}", "namespace": "kube-flannel"} for name in NAMES
    ]
    assert found(cluster(TO_CALICO, {"cp1": {}, "w1": node, "w2": {}}, pods=agents)) == findings


def test_the_other_network_s_tunnel_is_not_blamed() -> None:
    node = chosen(host(2, **{"vxlan.calico": {"addresses": ["10.244.77.0/32"]}}), "cbr0")
    rules = [rule for rule, __ in found(everywhere_failing(cluster(TO_CALICO, {"cp1": {}, "w1": node, "w2": {}})))]
    assert rules and "node.address" not in rules


def test_a_half_changed_node_explains_its_stopped_kubelet_but_not_its_full_disk() -> None:
    facts = {**migrations.facts("network"), "kubernetes": {"kubelet_healthy": False}}
    case = cluster(TO_CALICO, {"cp1": {}, "w1": {"facts": facts}, "w2": {}})
    pending, kubelet = diagnose(case)["causes"]
    assert (pending["rule"], pending["hosts"], pending["commands"]) == ("migration.pending", ["w1"], [MIGRATE])
    assert (kubelet["rule"], kubelet["commands"]) == ("kubelet.stopped", [])
    facts["disk"] = {"/": {"free_mib": 0, "total_mib": 40000}}
    (disk,) = (one for one in diagnose(case)["causes"] if one["rule"] == "start.disk")
    assert "effect of finding" not in disk["fix"]


def test_a_playbook_that_would_refuse_comes_after_the_migration() -> None:
    case = cluster(TO_CALICO, {"cp1": {}, "w1": {"network": {"configurations": []}}, "w2": {}})
    case["cluster"]["nodes"]["w1"].update(ready=False, reason="cni plugin not initialized")
    (cause,) = diagnose(case)["causes"]
    assert cause["commands"] == [MIGRATE, MIGRATE.replace("migrate", "create")]


CONTAINERD = ("/etc/containerd/config.toml", model.RUNTIME, model.APPLY)
KUBELET = (paths.KUBELET_CONFIG, model.KUBELET, model.GENERATE)
CHOICE = (network_node.CHOICE, model.NETWORK, model.REMOVE)
MANAGER = (network_node.MANIFEST, model.CONTROLLER_MANAGER, model.GENERATE)


@pytest.mark.parametrize(
    ("kinds", "file", "repaired"),
    [
        ({"runtime": TO_CONTAINERD}, CONTAINERD, False),
        ({"runtime": TO_CONTAINERD}, KUBELET, False),
        ({"runtime": TO_CONTAINERD}, (paths.KUBELET_CONF, model.KUBELET, model.GENERATE), True),
        ({"runtime": TO_CONTAINERD}, MANAGER, True),
        ({"network": TO_CALICO}, CONTAINERD, True),
        ({"network": TO_CALICO}, CHOICE, False),
        ({"network": TO_CALICO}, ("/var/lib/cni/results/cbr0-1-eth0", model.NETWORK, model.REMOVE), True),
        ({"network": OTHER_SUBNET}, MANAGER, False),
    ],
)
@pytest.mark.parametrize("damaged", [True, False])
def test_a_repair_leaves_the_migration_s_files(kinds: Data, file: Any, repaired: bool, damaged: bool) -> None:
    path, component, remedy = file
    difference = Difference(path, "differs", component, remedy, damaged=damaged, age=60)
    node = surveyed("cp1", *[difference] * damaged, failing=[component], compared=[difference])
    seen = Evidence([node], migration=migration.of_records([migrations.record(**kinds)]))
    case = differences.cases(seen, [])["cp1"]
    assert (path in [one.path for one in case.repairable]) == repaired
    assert (path in [one.path for one in case.differences]) == (repaired or damaged)


def test_a_repair_of_one_worker_knows_the_migration() -> None:
    probe = {"__inventory_probe": {"migration": migrations.record(runtime=TO_CONTAINERD)}}
    shown = diagnose({"nodes": {"cp1": {}, "w1": {}}, "limit": ["w1"], "variables": probe})["shown"]
    assert any(TO_CONTAINERD["text"] in line for line in shown)
