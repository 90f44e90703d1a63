# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules about live state that need a cluster's objects. tests/integration/test_live_*.py cover the others."""

from __future__ import annotations

import subprocess
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis import workloads
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis.live import processes
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.live import steps
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.live.scene import Scene
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.model import Evidence, Node, PodTest

from tests.diagnosis_cases import diagnose

Data = dict[str, Any]
VIP = "10.0.0.100"
EMPTY = {
    "ports": {}, "routes": {"4": "", "6": ""}, "rules": {}, "neighbors": "", "qdiscs": [], "netfilter": [],
    "dropping_filters": [],
}  # fmt: skip
WORKLOAD = {
    "kind": "DaemonSet", "namespace": "kube-flannel", "name": "kube-flannel-ds", "app": "flannel", "lacking": 0,
    "rejection": "", "culprit": {}, "event": "", "selector": {}, "excluded": {}, "tolerations": [],
}  # fmt: skip


def causes(w1: Data, **case: Any) -> list[Data]:
    return list(diagnose({"nodes": {"cp1": {}, "w1": w1, "w2": {}}, **case})["causes"])


def with_address(address: str, **services: Data) -> Data:
    link = {"kind": "", "mac": "", "mtu": 1500, "flags": ["UP"], "addresses": ["10.0.0.2/24", f"{address}/32"]}
    return {
        "facts": {"services": services},
        "peers": [{"host": "endpoint", "address": VIP, "port": 6443, "result": "filtered", "detail": "timed out"}],
        "network": {"address": "10.0.0.2", "ends": {"endpoint": ["10.0.0.2", VIP]}},
        "live": {"network": {**EMPTY, "links": {"eth0": link}}},
    }


@pytest.mark.parametrize(
    ("address", "keepalived", "found"),
    [(VIP, {"loaded": True}, True), (VIP, {"enabled": True, "active": True}, False), ("10.0.0.7", {}, False)],
)
def test_only_a_load_balancer_may_have_the_virtual_address(address: str, keepalived: Data, found: bool) -> None:
    every = causes(with_address(address, keepalived=keepalived))
    commands = [one["commands"][0] for one in every if one["rule"] == "node.address"]
    assert [f"ip address del {VIP}/32 dev eth0" in line for line in commands] == ([True] if found else [])


def test_state_that_a_rule_cannot_read_is_not_healthy() -> None:
    (found,) = causes({**with_address("no address"), "peers": []})
    assert (found["rule"], "no address" in found["evidence"][0]) == ("unhealthy.not_inspected", True)


def test_a_wrong_host_name_explains_the_unusable_certificate() -> None:
    names = {"hostname": "Other", "static_hostname": "w1", "node_name": "other", "hosts": {}, "resolver": ""}
    row = {"path": "/var/lib/kubelet/pki/kubelet-client-current.pem", "verdict": "broken", "reason": "another name"}
    node = {"facts": {"kubernetes": {"node_name": "w1"}}, "live": {"names": names}, "certificates": [row]}
    name, certificate = causes(node)
    assert (name["rule"], certificate["rule"], certificate["commands"]) == ("node.name", "kubelet.client_link", [])
    assert "/etc/hostname" not in name["commands"][0]


@pytest.mark.parametrize(("limit", "tasks", "found"), [(40, 39, [True]), (40, 12, []), (8, 0, [False])])
def test_a_limit_that_is_reached_is_removed_from_its_drop_in(limit: int, tasks: int, found: list[bool]) -> None:
    setting = {"path": "/etc/systemd/system/containerd.service.d/z.conf", "name": "TasksMax", "value": str(limit)}
    unit = {"limits": {"TasksMax": limit}, "tasks": tasks, "memory": 0, "settings": [setting]}
    every = causes({"live": {"units": {"containerd": unit}}})
    assert [setting["path"] in str(one["commands"]) for one in every] == found


@pytest.mark.parametrize(
    ("fields", "commands"),
    [
        ({"lacking": 1}, []),
        ({"lacking": 1, "event": "exceeded quota: gone"}, ["annotate"]),
        (
            {
                "lacking": 1,
                "rejection": "violates PodSecurity",
                "culprit": {"kind": "PodSecurity", "name": "", "namespace": "kube-flannel", "level": "baseline"},
            },
            ["enforce=privileged", "annotate"],
        ),
        ({"selector": {"a": "b"}, "excluded": {"w1": {"labels": {"a": None}, "taints": []}}}, ["patch daemonset"]),
        ({"excluded": {"w1": {"labels": {}, "taints": ["a=b:NoExecute"]}}}, ["tolerations"]),
        ({"app": "gpu", "excluded": {"w1": {"labels": {}, "taints": ["a=b:NoExecute"]}}}, []),
    ],
)
def test_a_system_workload_that_lacks_pods(fields: Data, commands: list[str]) -> None:
    found = causes({}, cluster={"workloads": [{**WORKLOAD, **fields}], "without": ["flannel"]})
    printed = [line for one in found for line in one["commands"]]
    assert len(printed) == len(commands)
    assert all(words in line for words, line in zip(commands, printed))


def test_nodes_that_a_daemonset_leaves_out() -> None:
    def node(name: str, system: str, *taints: Data, **labels: str) -> Data:
        status = {"nodeInfo": {"operatingSystem": system}}
        return {"metadata": {"name": name, "labels": labels}, "spec": {"taints": taints}, "status": status}

    nodes = [
        node("fits", "linux", {"key": "a", "effect": "NoSchedule"}, pool="x"),
        node("lost", "linux", {"key": "node.kubernetes.io/unreachable", "effect": "NoExecute"}, pool="x"),
        node("windows", "windows"),
        node("other", "linux", {"key": "a", "value": "b", "effect": "NoExecute"}, pool="y"),
    ]
    spec = {"nodeSelector": {"pool": "x"}, "tolerations": [{"operator": "Exists", "effect": "NoSchedule"}]}
    assert dict(workloads.excluded(spec, nodes)) == {"other": {"labels": {"pool": "y"}, "taints": ["a=b:NoExecute"]}}


def mounted(*mounts: tuple[str, str], healthy: bool = False) -> Data:
    rows = [
        {"point": "/var/lib/kubelet", "type": kind, "root": root, "options": [], "read_only": False}
        for kind, root in mounts
    ]
    storage = {"mounts": rows, "directories": {}, "fstab": {}}
    return {"facts": {"kubernetes": {"kubelet_healthy": healthy}}, "live": {"storage": storage}}


@pytest.mark.parametrize(
    ("mounts", "blamed"),
    [
        ([("xfs", "/")], False),
        ([("ext4", "/data/kubelet")], False),
        ([("xfs", "/"), ("xfs", "/")], False),
        ([("tmpfs", "/")], True),
        ([("xfs", "/"), ("ext4", "/data/new")], True),
    ],
)
def test_a_failing_node_may_have_a_disk_of_its_own(mounts: list[tuple[str, str]], blamed: bool) -> None:
    hints = [(one["rule"], one["commands"]) for one in causes(mounted(*mounts))[1:]]
    assert hints == ([("node.mount", [])] if blamed else [])
    assert not causes(mounted(*mounts, healthy=True))


@pytest.mark.parametrize(("usual", "own", "found"), [(1500, 1300, True), (9000, 1500, False), (1400, 1400, False)])
def test_an_uplink_that_is_too_small_for_pods_needs_no_failed_test(usual: int, own: int, found: bool) -> None:
    def node(address: str, mtu: int) -> Data:
        link = {"kind": "", "mac": "", "mtu": 1500, "flags": ["UP"], "addresses": []}
        links = {"eth0": {**link, "mtu": mtu, "addresses": [f"{address}/24"]}, "kubeops0": link}
        return {
            "network": {"address": address, "configurations": ["10-kubeops-bridge.conflist"]},
            "live": {"network": {**EMPTY, "links": links, "mtu_settings": []}},
        }

    nodes = {"cp1": node("10.0.0.1", usual), "w1": node("10.0.0.2", own), "w2": node("10.0.0.3", usual)}
    reported = [(one["rule"], one["hosts"]) for one in diagnose({"nodes": nodes})["causes"]]
    assert reported == ([("pods.mtu", ["w1"])] if found else [])


def host(number: int, mtu: int = 1500, plugin: str = "flannel", network: Data | None = None, **links: Data) -> Data:
    link = {"kind": "", "mac": "", "mtu": mtu, "flags": ["UP"], "addresses": [], "tunnel": ""}
    every = {"eth0": {"addresses": [f"10.0.0.{number}/24"]}, **links}
    own = {name: {**link, **one} for name, one in every.items()}
    return {
        "network": {"address": f"10.0.0.{number}", "configurations": [f"10-{plugin}.conflist"]},
        "live": {"network": {**EMPTY, "links": own, "mtu_settings": [], "fdb": "", **(network or {})}},
    }


def failing(node: Data) -> Data:
    return {**node, "facts": {"kubernetes": {"kubelet_healthy": False}}}


@pytest.mark.parametrize(("queue", "deleted"), [("loss 100%", True), ("delay 5ms", False)])
def test_only_a_queue_that_drops_everything_is_deleted(queue: str, deleted: bool) -> None:
    node = host(2, network={"qdiscs": [f"qdisc netem 8001: dev eth0 root refcnt 2 limit 1000 {queue}"]})
    found = causes({**node, "peers": with_address(VIP)["peers"]})[0]
    assert ("netem" in found["what"], bool(found["commands"])) == (True, deleted)


@pytest.mark.parametrize(("origin", "enabled"), [("static", True), ("ra", False)])
def test_ipv6_forwarding_does_not_cost_the_default_route(origin: str, enabled: bool) -> None:
    node = host(2, network={"routes": {"4": "", "6": f"default via fe80::1 dev eth0 proto {origin}"}})
    node["live"]["sysctls"] = {"values": "net/ipv6/conf/all/forwarding=0", "settings": []}
    found = causes(node, cluster={"nodes": {"w1": {"pod_cidrs": ["fd00::/64"]}}})[0]
    assert (found["rule"], bool(found["commands"])) == ("pods.forwarding", enabled)


def test_some_nodes_may_lack_jumbo_frames() -> None:
    nodes = {name: host(n, mtu, cni0={}) for n, (name, mtu) in enumerate({"cp1": 9000, "w1": 1500, "w2": 9000}.items())}
    assert diagnose({"nodes": nodes})["causes"] == []


@pytest.mark.parametrize(("plugin", "found"), [("calico", False), ("canal", True)])
def test_the_tunnel_of_a_removed_flannel_may_be_down(plugin: str, found: bool) -> None:
    node = host(2, plugin=plugin, **{"flannel.1": {"flags": [], "tunnel": "VNI 1, port 8472"}})
    assert ("node.link" in [one["rule"] for one in causes(node, cluster={"without": ["flannel"]})]) == found


@pytest.mark.parametrize(("device", "found"), [("flannel.ipip", []), ("flannel.1", ["pods.routes"])])
def test_only_vxlan_has_its_gateway_in_the_pod_cidr(device: str, found: list[str]) -> None:
    node = host(2, network={"routes": {"4": f"10.244.3.0/24 via 10.0.0.3 dev {device} onlink", "6": ""}})
    pods = [{"app": "flannel", "node": name, "name": name, "namespace": "kube-flannel"} for name in ("w1", "w2")]
    cluster = {"nodes": {"w2": {"pod_cidrs": ["10.244.3.0/24"], "addresses": ["10.0.0.3"]}}, "pods": pods}
    assert [one["rule"] for one in causes(node, cluster=cluster)] == found


def test_a_table_that_was_not_read_is_named_while_traffic_fails() -> None:
    node = host(2, network={"routes": {"4": None}, "large_tables": ["iptables nat"]})
    assert causes(node) == []
    (unread,) = (one for one in causes(failing(node)) if one["rule"] == "unhealthy.not_inspected")
    assert unread["evidence"] == ["w1: IPv4 routes", "w1: iptables nat"]


@pytest.mark.parametrize(("addresses", "promotes"), [((VIP, "10.0.0.2"), True), (("10.0.0.2", VIP), False)])
def test_removing_an_address_keeps_the_others(addresses: tuple[str, ...], promotes: bool) -> None:
    node = with_address(VIP)
    node["live"]["network"]["links"]["eth0"]["addresses"] = [f"{one}/24" for one in addresses]
    assert ("promote_secondaries=1" in causes(node)[0]["commands"][0]) == promotes


def test_a_cloud_may_list_addresses_that_the_host_does_not_have() -> None:
    cluster = {"nodes": {"w1": {"addresses": ["10.0.0.2", "10.0.0.77"]}}}
    assert "node.address" not in [one["rule"] for one in causes(failing(host(2)), cluster=cluster)]


def test_a_node_that_another_daemonset_serves_is_not_relabeled() -> None:
    excluded = {"w1": {"labels": {"kubernetes.io/arch": "amd64"}, "taints": []}}
    arm = {**WORKLOAD, "name": "arm", "selector": {"kubernetes.io/arch": "arm64"}, "excluded": excluded}
    assert causes({}, cluster={"workloads": [WORKLOAD, arm], "without": ["flannel"]}) == []


@pytest.mark.parametrize(("reason", "fails"), [("a: ContainerCreating", False), ("a: CrashLoopBackOff", True)])
def test_a_rollout_does_not_make_a_tested_node_a_suspect(reason: str, fails: bool) -> None:
    node = Node("w1", "w1", observed={"facts": {"kubernetes": {"state": "complete"}}})
    cluster: Any = {"pods": [{"app": "kube-proxy", "node": "w1", "ready": False, "reason": reason}]}
    assert bool(Scene(Evidence([node], cluster, pod_test=PodTest(nodes=frozenset({"w1"})))).failing) == fails


def test_a_line_is_appended_and_no_undo_loses_the_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(steps, "KEPT", str(tmp_path / "kept"))
    (file := tmp_path / "the hosts").write_text("10.0.0.1 cp1")
    step = steps.edit(str(file), added=["10.0.0.9 $(api)"])
    subprocess.run(["sh", "-c", step.undo], check=False)
    subprocess.run(["sh", "-c", step.command], check=True)
    assert file.read_text().splitlines() == ["10.0.0.1 cp1", "10.0.0.9 $(api)"]
    subprocess.run(["sh", "-c", step.undo], check=True)
    assert file.read_text() == "10.0.0.1 cp1"


def test_a_service_that_reaches_a_generous_limit_keeps_it() -> None:
    unit = {"limits": {"TasksMax": 4915}, "tasks": 4915, "memory": 0, "settings": []}
    assert [(one["rule"], one["commands"]) for one in causes({"live": {"units": {"containerd": unit}}})] == [
        ("node.limit", [])
    ]


@pytest.mark.parametrize(
    ("top", "pod"),
    [
        ("kubepods.slice", "kubepods-burstable.slice/kubepods-burstable-pod{underscores}.slice"),
        ("pids/kubepods", "pod{uid}"),
    ],
)
@pytest.mark.parametrize(
    ("of_all", "of_pod", "words"),
    [("1000", "max", "shop/leak has used up"), ("9999", "950", "shop/leak has reached"), ("9999", "4096", "")],
)
def test_a_pod_that_leaks_processes_is_named_and_keeps_its_limit(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, *, top: str, pod: str, of_all: str, of_pod: str, words: str
) -> None:
    uid = "0f6b9c1e-3a52-4c7d-9e10-5b2d8a7c4f61"
    own = tmp_path / top / pod.format(uid=uid, underscores=uid.replace("-", "_"))
    own.mkdir(parents=True)
    (tmp_path / f"shop_leak_{uid}").mkdir()
    for group, limit, used in ((tmp_path / top, of_all, "1000"), (own, of_pod, "950")):
        (group / "pids.max").write_text(limit)
        (group / "pids.current").write_text(used)
    for name in ("CGROUPS", "POD_LOGS"):
        monkeypatch.setattr(processes, name, tmp_path)
    found = causes({"live": {"full_cgroups": processes.full_cgroups()}})
    assert [(words in one["what"], one["commands"]) for one in found] == ([(True, [])] if words else [])
