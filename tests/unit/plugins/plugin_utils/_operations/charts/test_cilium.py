# SPDX-License-Identifier: GPL-3.0-or-later
"""Cilium's chart: when it is used, its values, and the changes that are refused."""

from __future__ import annotations

import base64
import json
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.plan import Plan, Step
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.adopt import cilium_release
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.charts import (
    bundle,
    cilium,
    cilium_guard,
    cilium_preflight,
    cilium_rollout,
    cilium_values,
    helm,
    release,
)
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.charts.cilium_guard import Change
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import cluster
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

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


OLD, NEW = "1.19.12", cilium.PUBLISHED["version"]
PORTMAP = {"cni": {"chainingMode": "portmap"}}
OURS = {release.REVISION: "1"}
# From the chart's values.yaml.
DEFAULTS = {
    "ipam": {"mode": "cluster-pool"}, "ipv4": {"enabled": True}, "ipv6": {"enabled": False}, "k8sServiceHost": "",
    "k8sServicePort": "", "kubeProxyReplacement": "false", "rollOutCiliumPods": False, "image": {"tag": f"v{OLD}"},
}  # fmt: skip


def running(values: dict[str, Any], labels: dict[str, str] | None = None, version: str = OLD) -> release.Release:
    return release.Release(1, "deployed", "cilium", version, labels or {}, values, defaults=DEFAULTS)


@pytest.mark.parametrize(
    ("installed", "bundled", "given", "expected"),
    [
        ("", [], {}, NEW),
        (OLD, [], {}, OLD),
        ("", [OLD], {}, OLD),
        (OLD, [NEW], {}, OLD),
        (NEW, [OLD], {}, NEW),
        ("", [], {"sha256": cilium.DIGESTS[OLD]}, OLD),
        (OLD, [], {"version": NEW}, NEW),
    ],
)
def test_the_version(tmp_path: Path, installed: str, bundled: list[str], given: Any, expected: str) -> None:
    files = [{"sha256": cilium.DIGESTS[version]} for version in bundled]
    (tmp_path / "manifest.json").write_text(json.dumps({"files": files}))
    node = host("cni", kubeops_package_source="bundle" if bundled else "repository", kubeops_bundle=str(tmp_path))
    chart = cilium.chart(given, {}, cilium.default_version(node, running({}, version=installed) if installed else None))
    assert (chart.version, chart.sha256) == (expected, cilium.DIGESTS[expected])


@pytest.mark.parametrize(
    ("installed", "recorded", "given", "expected"),
    [
        (OLD, {}, {}, "1.19"),
        (OLD, {"upgradeCompatibility": "1.17"}, {}, "1.17"),
        (NEW, {"upgradeCompatibility": "1.19"}, {}, "1.19"),
        ("1.20.0", {}, {}, None),
        (OLD, {}, {"upgradeCompatibility": "1.15"}, "1.15"),
    ],
)
def test_the_first_version_is_kept(installed: str, recorded: Any, given: Any, expected: str | None) -> None:
    chart = cilium.describe(host("cni", kubeops_cilium={"values": given}), running(recorded, OURS, installed), NEW)
    assert chart.values.get("upgradeCompatibility") == expected


@pytest.mark.parametrize(
    ("runtimes", "addons", "given", "expected"),
    [
        (["crun", "runsc"], [], {}, True),
        ([{"name": "kata"}], ["kube-proxy"], {"kubeProxyReplacement": "true"}, True),
        (["runsc"], ["kube-proxy"], {}, None),
        (["crun"], [], {}, None),
    ],
)
def test_sandboxed_pods_reach_services(runtimes: Any, addons: Any, given: Any, expected: bool | None) -> None:
    node = host("cni", kubeops_node_runtimes=runtimes, kubeops_addons=addons, kubeops_cilium={"values": given})
    assert cilium.describe(node, None, NEW).values.get("socketLB", {}).get("hostNamespaceOnly") is expected


@pytest.mark.parametrize(
    ("given", "expected"), [({}, []), ({"socketLB": {"hostNamespaceOnly": False}}, [cilium_values.HOST_SOCKETS_ONLY])]
)
def test_removing_the_last_sandbox_changes_no_value(given: Any, expected: Any) -> None:
    installed = cilium.describe(host("cni", kubeops_node_runtimes=["runsc"], kubeops_addons=[]), None, NEW)
    live = running(dict(installed.values), OURS, NEW)
    after = cilium.describe(host("cni", kubeops_addons=[], kubeops_cilium={"values": given}), live, NEW)
    assert cilium_values.differing(live, after.values) == expected


@pytest.mark.parametrize(
    ("suitable", "given", "port"), [(8473, {}, 8473), (0, {}, None), (8473, {"tunnelPort": 9000}, 9000)]
)
def test_the_tunnel_keeps_its_first_port(monkeypatch: pytest.MonkeyPatch, suitable: int, given: Any, port: Any) -> None:
    monkeypatch.setattr(Host, "live", {"cilium_port": suitable})
    installed = cilium.describe(host("cni", kubeops_cilium={"values": given}), None, NEW).values
    assert installed.get("tunnelPort") == port
    monkeypatch.setattr(Host, "live", {})
    assert cilium.describe(host("cni"), running(dict(installed), OURS, NEW), NEW).values == installed


@pytest.mark.parametrize("subnet", ["", "10.0.0.0/16", "10.0.0.0/16,fd00::/56"])
@pytest.mark.parametrize("addons", [[], ["kube-proxy"]])
@pytest.mark.parametrize(
    "values",
    [
        {},
        {"image": {"tag": f"v{OLD}"}, "k8sServiceHost": "localhost", "k8sServicePort": "6443", "extraConfig": {}},
        {"kubeProxyReplacement": True, "ipam": {"mode": "kubernetes"}, "tls": {"ca": {"key": "c2VjcmV0"}}},
    ],
)
def test_an_adopted_release_stays_until_it_is_changed(values: Any, addons: list[str], subnet: str) -> None:
    live = running(values)
    entry = cilium_release.variable(cilium.chart({}, {}), live, cilium.network_values(subnet, addons))
    assert "c2VjcmV0" not in json.dumps(entry) and "image" not in entry["values"]
    node = host("cni", kubeops_cilium=entry, kubeops_pod_subnet=subnet, kubeops_addons=addons)
    assert cilium.describe(node, live, OLD).values == values
    assert cilium.describe(node, running(values, OURS), OLD).values == values, "also after a repair"

    upgraded = cilium.describe(node, live, NEW).values
    assert upgraded["rollOutCiliumPods"] and upgraded.get("tls") == values.get("tls")
    changed = {path[0] for path in cilium_values.differing(live, upgraded)}
    assert changed == {"rollOutCiliumPods", "updateStrategy", "envoy", "operator", "upgradeCompatibility"}
    cilium_guard.refuse_unsafe(cilium_guard.Change(NEW, upgraded, entry["values"]), live)


def test_a_bundle_without_the_running_version_is_refused_before_any_change(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(helm, "major", lambda: 4)
    monkeypatch.setattr(Host, "live", {"networks": ["cilium"], "cilium_version": OLD})
    files = [{"kind": "chart", "name": "cilium", "version": NEW, "sha256": cilium.DIGESTS[NEW]}]
    (tmp_path / "manifest.json").write_text(json.dumps({"files": files}))
    with pytest.raises(Refusal, match=f"cilium {OLD} is needed"):
        cilium.validate(
            host("cni", kubeops_cni="cilium", kubeops_package_source="bundle", kubeops_bundle=str(tmp_path))
        )


def test_a_new_cluster_needs_the_secret_values() -> None:
    node = host("cni", kubeops_cilium={"values": {"tls": {"ca": {"key": cilium_values.KEPT}}}})
    assert "tls" not in cilium.without_cluster(node).values
    with pytest.raises(Refusal, match=r"tls\.ca\.key"):
        cilium.describe(node, None, NEW)


@pytest.mark.parametrize(
    ("path", "value", "secret"),
    [
        ("azure.clientSecret", "abc", True),
        ("hubble.tls.server.key", "abc", True),
        ("clustermesh.config.clusters", [{"name": "other", "tls": {"key": "abc"}}], True),
        ("operator.extraEnv", [{"name": "DSN", "value": "abc"}], True),
        ("extraContainers", [{"name": "sidecar", "env": [{"name": "DSN", "value": "abc"}]}], True),
        ("extraArgs", ["--kvstore-token=abc"], True),
        ("extraConfig.kvstore-opt", '{"password": "abc"}', True),
        ("etcd.endpoints", ["https://user:abc@etcd:2379"], True),
        ("anything", base64.b64encode(b"-----BEGIN EC PRIVATE KEY-----").decode(), True),
        ("operator.extraEnv", [{"name": "DSN", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}}], False),
        ("operator.tolerations", [{"key": "dedicated", "operator": "Exists"}], False),
        ("encryption.ipsec.secretName", "cilium-ipsec-keys", False),
        ("imagePullSecrets", [{"name": "registry"}], False),
        ("tls.secretSync.enabled", True, False),
        ("ipam.mode", "cluster-pool", False),
    ],
)
def test_secret_values(path: str, value: Any, secret: bool) -> None:
    assert cilium_release.is_secret(tuple(path.split(".")), value) is secret


def test_the_validators_log_names_the_policies() -> None:
    log = (
        'level=info msg="Validation OK!" type=CiliumNetworkPolicy name=default/web\n'
        'level=error msg="Unexpected validation error" error="unknown \\"a\\"" '
        "type=CiliumNetworkPolicy name=default/old\n"
    )
    assert cilium_preflight.invalid_policies(log) == ['CiliumNetworkPolicy default/old (unknown "a")']


def test_the_check_gets_the_images_and_the_endpoint_but_no_feature() -> None:
    image, endpoint = {"repository": "mirror/cilium"}, {"k8sServiceHost": "127.0.0.1", "k8sServicePort": 8443}
    main = {**endpoint, "image": image, "envoy": {"image": image}, "hubble": {"relay": {"enabled": True}}}
    values = cilium_preflight.values({**main, "preflight": {"validateCNPs": False}}, [])
    preflight = {"image": image, "envoy": {"image": image}, "validateCNPs": False, "enabled": True}
    assert values == {**endpoint, "preflight": preflight, "agent": False, "operator": {"enabled": False}}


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
    assert chart.sha256 and not cilium.chart({"version": "1.19.999"}, {}).sha256
    assert cilium.chart({"repository": "https://mirror.example.com"}, {}).sha256 == chart.sha256
    assert not cilium.chart({"chart": "/srv/cilium.tgz"}, {}).remote
    with pytest.raises(Refusal, match="it sets state"):
        cilium.chart({"state": "absent"}, {})


TAG = {"image": {"tag": "v1.19.3"}}


@pytest.mark.parametrize(
    ("live", "change", "rule"),
    [
        (running({"debug": {"enabled": True}}, OURS), Change(NEW, {}, agents=[OLD], kernels={"w1": "7.2.0"}), ""),
        (running({}, OURS, "1.18.4"), Change(NEW, {}, force=True), "skew"),
        (running({}, OURS), Change(NEW, {}, agents=["1.18.4", OLD]), "skew"),
        (running({}, OURS), Change("1.18.4", {}, agents=["1.18.4", OLD]), ""),
        (running({"debug": {"enabled": True}}), Change(OLD, {}), "unmanaged"),
        (running({"debug": {"enabled": True}}), Change(OLD, {}, force=True), ""),
        (running({"kubeProxyReplacement": True}), Change(OLD, {"kubeProxyReplacement": False}), "unmanaged"),
        (running({"k8sServiceHost": "localhost"}), Change(OLD, {"k8sServiceHost": "127.0.0.1"}, TAG), ""),
        (running({"debug": {"enabled": True}}), Change(OLD, TAG, TAG), "unmanaged"),
        (running({}), Change(OLD, {"kubeProxyReplacement": True}), "unmanaged"),
        (running({}, OURS), Change(OLD, {"ipam": {"mode": "kubernetes"}}), "ipam"),
        (running({}, OURS, NEW), Change(NEW, {}, agents=[OLD, NEW], chosen=False), "skew"),
        (running({}, OURS, NEW), Change(NEW, {}, agents=[OLD, NEW]), ""),
        (running(TAG, OURS), Change(NEW, TAG), "images"),
        (running({}, OURS), Change("1.20.1", {}, kernels={"w1": "7.2.0"}), "kernel"),
    ],
)
def test_unsafe_changes(live: release.Release, change: Change, rule: str) -> None:
    refused = ""
    try:
        cilium_guard.refuse_unsafe(change, live)
    except Refusal as refusal:
        refused = refusal.rule
    assert refused.removeprefix("network.cilium_") == rule


@pytest.mark.parametrize(("revision", "status", "target"), [(1, "pending-install", 1), (4, "pending-upgrade", 3)])
def test_the_fix_for_an_interrupted_helm_keeps_the_release(revision: int, status: str, target: int) -> None:
    package, live = release.Package(Path(), "cilium", OLD, ""), release.Release(revision, status, "cilium", OLD)
    with pytest.raises(Refusal) as refusal:
        release.refuse_unsafe(cilium.chart({}, {}), package, live)
    assert refusal.value.fix.endswith(f"helm rollback --namespace kube-system cilium {target}")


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
