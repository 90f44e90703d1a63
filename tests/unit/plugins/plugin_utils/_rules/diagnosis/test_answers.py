# SPDX-License-Identifier: GPL-3.0-or-later
"""Servers that respond, but do not do their job."""

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis import services, watches
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis import rules_job
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.model import Evidence, Node

from tests.diagnosis_cases import diagnose

NODES: dict[str, Any] = {"cp1": {}, "w1": {}}
HAPROXY = Path(__file__).parents[3] / "module_utils/_network/load_balancer/golden/haproxy.cfg"


@pytest.mark.parametrize(("seen", "rule"), [("NXDOMAIN", "dns.answers"), ("TimeoutError: x", "pods.unreachable")])
def test_an_answer_proves_that_coredns_is_reachable(seen: str, rule: str) -> None:
    paths = [
        {"kind": kind, "source": "node", "target": "dns on w1", "seen": seen} for kind in ("dns_pod", "dns_service")
    ]
    found = diagnose({"nodes": NODES, "paths": dict.fromkeys(NODES, paths)})
    assert [one["rule"] for one in found["causes"]] == [rule]


@pytest.mark.parametrize(("timeout", "cuts"), [("4h", False), ("5m", False), ("20s", True), ("50000", True)])
def test_short_timeouts_in_our_haproxy(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, timeout: str, cuts: bool
) -> None:
    (file := tmp_path / "haproxy.cfg").write_text(HAPROXY.read_text().replace(" 4h", f" {timeout}"))
    monkeypatch.setattr(watches, "HAPROXY_CONFIG", str(file))
    nodes = {**NODES, "cp1": {"short_timeouts": watches.short_timeouts()}}
    found = diagnose({"nodes": nodes, "variables": {"kubeops_load_balancer": "haproxy"}})["causes"]
    assert [(one["rule"], one["hosts"]) for one in found] == [("api.load_balancer", ["cp1"])] * cuts


def test_nothing_wrong_is_not_said_while_a_workload_lacks_pods() -> None:
    web = {"namespace": "shop", "workload": "Deployment web", "pods": 2, "reason": "quota", "pod": "", "defaults": ""}
    shown = "\n".join(diagnose({"nodes": NODES, "cluster": {"lacking": [web]}})["shown"])
    assert "Deployment shop/web" in shown and "controller: quota" in shown and "Nothing wrong" not in shown


@pytest.mark.parametrize(("age", "quoted"), [(20, True), (900, False)])
def test_an_idle_controller_manager_is_not_explained_by_an_earlier_outage(age: int, quoted: bool) -> None:
    log: Any = {"running": True, "log": [{"age": age, "text": "E0105 07:00:01.0 1 a.go:1] failed: connection refused"}]}
    node = Node("cp1", "cp1", control_plane=True, observed={"containers": {"kube-controller-manager": log}})
    job = {"ignored": [{"name": "kube-controller-manager", "objects": ["ReplicaSet a/b"]}]}
    (cause,) = rules_job.causes(Evidence([node], {"job": job}))
    assert ("connection refused" in str(cause.evidence)) == quoted


VIP = "10.9.0.100"


@pytest.mark.parametrize(
    ("spec", "ingress", "rules"),
    [
        ({"externalIPs": [VIP]}, [], ["api.claimed_address", "api.load_balancer"]),
        ({}, [{"ip": VIP, "ipMode": "VIP"}], ["api.claimed_address", "api.load_balancer"]),
        ({}, [{"ip": VIP, "ipMode": "Proxy"}, {"hostname": "lb"}], ["api.load_balancer"]),
        ({"externalIPs": ["10.9.0.101"]}, [], ["api.load_balancer"]),
        ({"externalIPs": [VIP], "ports": [{"port": 443, "protocol": "TCP"}]}, [], ["api.load_balancer"]),
        ({"externalIPs": [VIP], "ports": [{"port": 8443, "protocol": "UDP"}]}, [], ["api.load_balancer"]),
    ],
)
def test_a_service_is_blamed_only_for_its_own_address_and_port(spec: Any, ingress: Any, rules: list[str]) -> None:
    service = {
        "metadata": {"namespace": "edge", "name": "gateway"},
        "spec": {"ports": [{"port": 8443, "protocol": "TCP"}], **spec},
        "status": {"loadBalancer": {"ingress": ingress}},
    }
    cluster = {"claims": services.claims_of(service)}
    assert diagnose({"nodes": NODES, "cluster": cluster})["causes"] == []
    peer = {"host": "endpoint", "address": "api.test", "port": 8443, "result": "refused", "detail": "refused"}
    node = {"peers": [peer], "network": {"ends": {"endpoint": ["10.9.0.1", VIP]}}}
    found = diagnose({"nodes": dict.fromkeys(NODES, node), "cluster": cluster})["causes"]
    assert [cause["rule"] for cause in found] == rules
