# SPDX-License-Identifier: GPL-3.0-or-later
"""Decisions about what Kubespray has left."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import toml
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.take_over import plan

from tests import kubespray_cluster as theirs


@pytest.mark.parametrize(
    ("flags", "rules"),
    [
        ({}, []),
        ({"initial-advertise-peer-urls": "https://cp0.example:2380"}, ["take_over.etcd_address"]),
        ({"wal-dir": "/wal"}, ["take_over.etcd_settings"]),
        ({"peer-trusted-ca-file": "/other.pem"}, ["take_over.etcd_settings"]),
    ],
)
def test_etcd_refusals(flags: dict[str, str], rules: list[str]) -> None:
    found = plan.etcd_refusals({**theirs.etcd_flags("cp0"), **flags}, theirs.ADDRESSES["cp0"])
    assert [one.rule for one in found] == rules


@pytest.mark.parametrize(
    ("tag", "refused"), [("3.5.21-0", 0), ("v3.5.29", 0), ("3.5.16-0", 1), ("3.6.5-0", 1), ("latest", 1), ("", 1)]
)
def test_the_image_has_the_running_minor_version_and_is_not_older(tag: str, refused: int) -> None:
    assert len(list(plan.version_refusals("3.5.21", tag))) == refused


@pytest.mark.parametrize(
    ("sockets", "server", "clients"),
    [
        ('0 0 127.0.0.1:4000 127.0.0.1:6443 users:(("calico-node",pid=7,fd=3))', "", ["calico-node"]),
        ("0 0 [::1]:4000 [::1]:6443", "", ["an unknown process"]),
        ('0 0 127.0.0.1:6443 127.0.0.1:4000 users:(("nginx",pid=7,fd=3))', "", []),
        ("0 0 192.0.2.5:4000 192.0.2.1:6443\n0 0 [2001:db8::5]:4000 [2001:db8::1]:6443", "", []),
        ("0 0 127.0.0.1:4000 127.0.0.1:64431", "https://[127.0.0.1]:8443", []),
        ("", "https://[localhost]:6443", ["calico-kubeconfig"]),
    ],
)
def test_clients_of_the_proxy(sockets: str, server: str, clients: list[str]) -> None:
    assert plan.proxy_clients(sockets, {"calico-kubeconfig": f"server: {server}\n"}, 6443) == clients


def workload(**pod: Any) -> dict[str, Any]:
    return {"spec": {"template": {"metadata": {}, "spec": {"containers": [{}], **pod}}}}


def test_where_a_workload_finds_the_api_server() -> None:
    calico = workload(initContainers=[{"envFrom": [{"configMapRef": {"name": plan.SERVICES_ENDPOINT}}]}])
    fixed = workload(
        containers=[{"env": [{"name": plan.HOST, "value": "localhost"}, {"name": plan.PORT, "value": "1"}]}]
    )
    assert [plan.reads_services_endpoint(one) for one in (calico, fixed)] == [True, False]
    assert [plan.proxied_endpoints(item, "") for item in (calico, fixed)] == [[], ["localhost:1"]]


@pytest.mark.parametrize(
    ("host", "release", "expected"),
    [
        ("127.0.0.1", "", ["127.0.0.1:6443"]),
        ("localhost", "other", ["localhost:6443"]),
        ("localhost", "cilium", []),
        ("10.8.0.2", "", []),
    ],
)
def test_only_loopback_goes_away_for_workloads_that_nobody_moves(host, release, expected):
    agents = workload(containers=[{"env": [{"name": plan.HOST, "value": host}, {"name": plan.PORT, "value": "6443"}]}])
    agents["metadata"] = {"annotations": {"meta.helm.sh/release-name": "cilium"}}
    assert plan.proxied_endpoints(agents, release) == expected


@pytest.mark.parametrize(
    ("pod", "default", "conflicts", "said"),
    [
        ({}, "v1.12.0", [], ""),
        ({}, "v1.13.1", [], ""),
        ({}, "v1.11.3", [], "it runs v1.12.0"),
        ({}, "v1.12.0", ["default/web"], "default/web"),
        ({"nodeSelector": {"dns": "yes"}}, "v1.12.0", [], "nodeSelector"),
        (
            {"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {}}}},
            "v1.12.0",
            [],
            "affinity",
        ),
        ({"volumes": [{"configMap": {"items": [{"key": "Corefile"}, {"key": "hosts"}]}}]}, "v1.12.0", [], "files"),
    ],
)
def test_why_coredns_stays(pod: dict[str, Any], default: str, conflicts: list[str], said: str) -> None:
    resources = {"limits": {"memory": "300Mi"}, "requests": {"cpu": "100m", "memory": "70Mi"}}
    usual = {
        "containers": [{"image": "registry.k8s.io/coredns/coredns:v1.12.0", "resources": resources}],
        "nodeSelector": {"kubernetes.io/os": "linux"},
        "tolerations": [{"effect": "NoSchedule", "key": "node-role.kubernetes.io/control-plane"}],
        "volumes": [{"configMap": {"items": [{"key": "Corefile"}]}}],
    }
    why = plan.why_coredns_stays(workload(**{**usual, **pod}), default, conflicts)
    assert said in why and bool(why) == bool(said)


def test_only_kubesprays_field_manager_is_renamed() -> None:
    found = plan.as_kubeadms([{"manager": "kubectl-client-side-apply"}, {"manager": "kubectl-edit"}])
    assert found == [{"manager": "kubeadm"}, {"manager": "kubectl-edit"}]


@pytest.mark.parametrize(
    ("text", "document"),
    [
        ('[a."b.c"]  # table\n  d = "x # y"  # why\n[a]\ne = -1', {"a": {"b.c": {"d": "x # y"}, "e": -1}}),
        ("a.b = ['x', \"it's\"]\nc = false\n[d]", {"a": {"b": ["x", "it's"]}, "c": False, "d": {}}),
    ],
)
def test_toml_is_read_as_it_is_written(text: str, document: dict[str, Any]) -> None:
    assert toml.loads(text) == toml.loads(toml.dumps(document)) == document


@pytest.mark.parametrize("line", ["password = [", "[[password]]", "password = {b = 1}", "a.password = 2", "password"])
def test_other_toml_is_refused_without_quoting_it(line: str) -> None:
    with pytest.raises(ValueError, match=r"^line 2 has syntax that is not supported$"):
        toml.loads(f"a = 1\n{line}")
