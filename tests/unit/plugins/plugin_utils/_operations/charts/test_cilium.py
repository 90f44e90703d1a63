# SPDX-License-Identifier: GPL-3.0-or-later
"""Cilium's chart: when it is used, its values, and the changes that are refused."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.plan import Plan, Step
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.charts import (
    bundle,
    cilium,
    cilium_rollout,
    release,
)
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import cluster
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.observed import stamped

from tests.role_variables import host

ON_DELETE = {"updateStrategy": {"type": "OnDelete"}}


def test_a_manifest_takes_precedence(tmp_path: Path) -> None:
    assert cilium.wanted(host("cni")) is None
    assert cilium.wanted(host("cni", kubeops_cni="cilium", kubeops_joining=["w1"])) is None
    assert cilium.wanted(host("cni", kubeops_cni="cilium", cni_manifest="/cilium.yml")) is None
    offline = {"kubeops_cni": "cilium", "kubeops_package_source": "bundle", "kubeops_bundle": str(tmp_path)}
    assert (cilium.wanted(host("cni", **offline)), cluster.pod_network(host("cni", **offline))) == ({}, None)
    (tmp_path / "manifest.json").write_text(json.dumps({"files": [{"kind": "manifest", "name": "cilium"}]}))
    assert cilium.wanted(host("cni", **offline)) is None


@pytest.mark.parametrize(
    ("given", "server"),
    [
        ({"kubeops_endpoint": "api.example.com:8443"}, ("api.example.com", 8443)),
        ({"kubeops_endpoint": "[2001:db8::1]:8443"}, ("2001:db8::1", 8443)),
        ({"kubeops_endpoint": "192.0.2.11:6443", "kubeops_load_balancer": "local"}, ("127.0.0.1", 6443)),
        ({"kubeops_node_ip": "192.0.2.11"}, ("192.0.2.11", 6443)),
    ],
)
def test_without_kube_proxy_the_agent_gets_the_endpoint(given: dict[str, Any], server: tuple[str, int]) -> None:
    assert cilium.cluster_values(host("cni", **given))["kubeProxyReplacement"] is False
    values = cilium.cluster_values(host("cni", kubeops_addons=["coredns"], **given))
    assert (values["kubeProxyReplacement"], values["k8sServiceHost"], values["k8sServicePort"]) == (True, *server)


OLD, *__, NEW = cilium.DIGESTS
PORTMAP = {"cni": {"chainingMode": "portmap"}}


@pytest.mark.parametrize(
    ("installed", "bundled", "kernel", "given", "expected"),
    [
        ("", [], "6.8.0", {}, NEW),
        (OLD, [], "7.1.8", {}, OLD),
        (OLD, [], "7.2.0-1-default", {}, NEW),
        ("", [OLD], "6.8.0", {}, OLD),
        (OLD, [NEW], "6.8.0", {}, NEW),
        (NEW, [OLD], "6.8.0", {}, NEW),
        ("", [], "6.8.0", {"repository": "https://mirror.example.com"}, OLD),
        ("", [], "6.8.0", {"sha256": cilium.DIGESTS[OLD]}, OLD),
        (OLD, [], "6.8.0", {"version": NEW}, NEW),
    ],
)
def test_the_version(
    tmp_path: Path, installed: str, bundled: list[str], kernel: str, given: Any, expected: str
) -> None:
    (tmp_path / "manifest.json").write_text(json.dumps({"files": [{"sha256": cilium.DIGESTS[one]} for one in bundled]}))
    source = {"kubeops_package_source": "bundle" if bundled else "repository", "kubeops_bundle": str(tmp_path)}
    node = host("cni", kubeops_cilium=given, ansible_facts={"kubeops_node": stamped({"kernel": kernel})}, **source)
    live = release.Release(1, "deployed", "cilium", installed) if installed else None
    chart = cilium.chart(given, {}, cilium.default_version(node, live))
    assert (chart.version, chart.sha256) == (expected, cilium.DIGESTS[expected])


@pytest.mark.parametrize(
    ("given", "installed", "mode"),
    [
        ({}, None, "portmap"),
        ({}, PORTMAP, "portmap"),
        ({}, {}, None),
        (PORTMAP, {}, "portmap"),
        ({"kubeProxyReplacement": "true"}, PORTMAP, None),
        ({"cni": {"chainingMode": "none"}}, None, "none"),
    ],
)
def test_host_ports(given: Any, installed: Any, mode: str | None) -> None:
    live = None if installed is None else release.Release(1, "deployed", "cilium", OLD, values=installed)
    values = cilium.with_host_ports(cilium.chart({"values": given}, {}), live).values
    assert values.get("cni", {}).get("chainingMode") == mode


def test_the_users_settings_win() -> None:
    chart = cilium.chart({"values": {"operator": {"replicas": 3}}}, {"operator": {"replicas": 1}})
    assert (chart.values["operator"]["replicas"], chart.values["operator"]["rollOutPods"]) == (3, True)
    assert chart.sha256 and not cilium.chart({"version": "1.19.6"}, {}).sha256
    assert cilium.chart({"repository": "https://mirror.example.com"}, {}).sha256 == chart.sha256
    assert not cilium.chart({"chart": "/srv/cilium.tgz"}, {}).remote
    with pytest.raises(Refusal, match="it sets state"):
        cilium.chart({"state": "absent"}, {})


@pytest.mark.parametrize(
    ("version", "labels", "force", "rule"),
    [
        ("1.19.6", {release.REVISION: "1"}, False, ""),
        ("1.18.4", {release.REVISION: "1"}, True, "network.cilium_skew"),
        ("1.20.0", {}, False, "network.cilium_unmanaged"),
        ("1.20.0", {}, True, ""),
    ],
)
def test_unsafe_changes(version: str, labels: dict[str, str], force: bool, rule: str) -> None:
    live, refused = release.Release(1, "deployed", "cilium", version, labels), ""
    try:
        cilium.refuse_unsafe(release.Package(Path(), "cilium", "1.20.0", ""), force, live)
    except Refusal as refusal:
        refused = refusal.rule
    assert refused == rule


@pytest.mark.parametrize(
    ("restarted", "installed", "wanted", "expected"),
    [
        ({"cilium", "cilium-node-init"}, {}, {}, {"cilium"}),
        (set(), {}, {}, set()),
        (set(), {**ON_DELETE, "envoy": ON_DELETE}, {}, {"cilium", "cilium-envoy"}),
        ({"cilium", "cilium-envoy"}, {}, {"envoy": ON_DELETE}, {"cilium"}),
        ({"cilium", "cilium-envoy"}, {}, ON_DELETE, set()),
    ],
)
def test_what_is_rolled_out(
    restarted: set[str], installed: dict[str, Any], wanted: dict[str, Any], expected: set[str]
) -> None:
    planned = Plan((Step("upgrade", "cilium", "", {"restarted": restarted, "values": installed}),))
    assert cilium_rollout.to_roll_out(planned, wanted) == expected


@pytest.mark.parametrize(
    ("image", "full"),
    [
        ("busybox", "docker.io/library/busybox:latest"),
        ("docker.io/traefik:v3", "docker.io/library/traefik:v3"),
        ("rook/ceph:v1", "docker.io/rook/ceph:v1"),
        ("localhost:5000/web", "localhost:5000/web:latest"),
        ("quay.io/cilium/cilium:v1@sha256:ab", "quay.io/cilium/cilium:v1@sha256:ab"),
    ],
)
def test_bundles_get_complete_image_references(image: str, full: str) -> None:
    assert bundle.qualified(image) == full
