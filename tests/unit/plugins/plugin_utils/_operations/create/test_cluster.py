# SPDX-License-Identifier: GPL-3.0-or-later
"""The desired state of the cluster as a whole."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._version.pins import pin
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import cluster
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.inputs import NO_RESULTS

from tests.role_variables import Variables, host

OLD_CALICO = pin("calico-previous")
FLANNEL = """
kind: ConfigMap
metadata: {name: kube-flannel-cfg}
data: {net-conf.json: "{}"}
---
kind: DaemonSet
metadata: {name: kube-flannel-ds}
spec: {template: {metadata: {}}}
"""


@pytest.mark.parametrize(
    ("given", "source", "pinned"),
    [
        ({}, pin("flannel").url, pin("flannel").sha256),
        ({"kubeops_package_source": "bundle"}, "bundle:flannel", pin("flannel").sha256),
        ({"kubeops_package_source": "bundle", "kubeops_cni": "cilium"}, "bundle:cilium", ""),
        ({"kubeops_cni": "calico", "kubeops_version": "1.35.0"}, pin("calico").url, pin("calico").sha256),
        ({"kubeops_cni": "calico", "kubeops_version": "v1.34.3"}, OLD_CALICO.url, OLD_CALICO.sha256),
        ({"cni_manifest": "/own.yml"}, "/own.yml", ""),
        ({"cni_manifest": "https://m/own.yml", "cni_manifest_sha256": "ab"}, "https://m/own.yml", "ab"),
    ],
)
def test_where_the_manifest_comes_from(given: dict[str, Any], source: str, pinned: str) -> None:
    assert cluster.manifest_source(host("cni", **given)) == (source, pinned)


@pytest.mark.parametrize(
    ("depth", "unverified", "changed", "awaits_network", "expected"),
    [
        ("auto", [], False, False, False),
        ("auto", ["w1"], False, False, True),
        ("auto", [], True, False, True),
        ("quick", ["w1"], True, False, False),
        ("full", [], False, False, True),
        ("full", ["w1"], True, True, False),
    ],
)
def test_when_pods_are_tested(
    depth: str, unverified: list[str], changed: bool, awaits_network: bool, expected: bool
) -> None:
    seen = {"unverified": unverified, "awaits_network": awaits_network}
    given = host("cluster_verify", cluster_verify_depth=depth)
    networks = {name: {"changed": changed and name == "w1"} for name in given["ansible_play_hosts"]}
    unchanged = {"networks": NO_RESULTS, "chart": {}, "policies": {}}
    for name, result in {"networks": networks, "chart": {"changed": changed}, "policies": {"changed": changed}}.items():
        assert cluster.verification_plan(given, verified=seen, **{**unchanged, name: result}) == {"pods": expected}


def test_nodes_outside_the_run_may_be_down() -> None:
    found = cluster.nodes(host("cni", ansible_play_hosts=["cp1"]))
    assert [(node["name"], node["control_plane"], node["required"]) for node in found] == [
        ("cp1", True, True), ("cp2", True, False), ("w1", False, False)
    ]  # fmt: skip
    assert cluster.pod_subnets(host("cni", ansible_play_hosts=["w1", "lb"])) == {"wait_for": ["w1"]}


@pytest.mark.parametrize(
    ("joining", "nodes", "pods"),
    [(["w1"], ["w1"], ["cp1", "cp2", "w1"]), (["cp2"], ["cp1", "cp2"], ["cp1", "w1", "cp2"])],
)
def test_new_nodes_are_verified_alone(joining: list[str], nodes: list[str], pods: list[str]) -> None:
    given = {"kubeops_joining": joining, "ansible_play_hosts": joining, "__preflight_live": {"control_plane": "cp1"}}
    found = cluster.nodes(host("cni", **given))
    assert [(node["name"], node["required"]) for node in found] == [(name, name in joining) for name in nodes]
    tested = cluster.test_pods(host("cluster_verify", kubeops_cni="flannel", kubeops_pod_subnet="", cni_manifest="",
                                    cni_manifest_sha256="", cni_bridge_mtu=0, **given))  # fmt: skip
    assert ([node["name"] for node in tested["nodes"]], tested["whole"]) == (pods, False)
    assert cluster.pod_network(host("cni", **given)) is None


@pytest.mark.parametrize(
    ("workers", "joining", "idle", "steps"),
    [
        ([], None, False, {"pod_network": "linux"}),
        (["win1"], None, True, {"pod_network": "both"}),
        (["win1"], ["w1"], False, {}),
        (["win1"], ["win1"], False, {"windows_pods": "windows"}),
        ([], None, True, {"pod_network": "linux", "unneeded_windows": "windows"}),
    ],
)
def test_what_runs_on_windows_workers(
    tmp_path: Path, workers: list[str], joining: list[str] | None, idle: bool, steps: dict[str, str]
) -> None:
    """It comes with the first of them, also where that one joins alone, and goes after the last."""
    manifest = tmp_path / "flannel.yml"
    manifest.write_text(FLANNEL)
    groups = {"control_plane": ["cp1"], "workers": ["w1"], "windows_workers": workers}
    given = {
        "groups": groups,
        "hostvars": {name: {} for names in groups.values() for name in names},
        "__preflight_live": {"idle_windows": idle},
        "cni_manifest": str(manifest),
        "kubeops_bundle": "",
    }
    here = host("cni", **given, **({"kubeops_joining": joining} if joining else {}))
    systems = {"linux": {"kube-flannel-ds"}, "windows": {"windows-flannel", "windows-kube-proxy"}}
    expected = {"both": systems["linux"] | systems["windows"], **systems}
    found = {name: getattr(cluster, name)(here) for name in ("pod_network", "windows_pods", "unneeded_windows")}
    assert {
        name: {
            item["metadata"]["name"] for item in json.loads(options["content"])["items"] if item["kind"] == "DaemonSet"
        }
        for name, options in found.items()
        if options
    } == {name: expected[system] for name, system in steps.items()}


@pytest.mark.parametrize(("in_run", "applied"), [(["cp1", "w1"], True), (["w1"], False)])
def test_a_run_for_workers_alone_leaves_what_runs_in_the_cluster(
    tmp_path: Path, in_run: list[str], applied: bool
) -> None:
    """The plan and the role ask the same functions, so neither names a change that the other leaves out."""
    (tmp_path / "own.yml").write_text(FLANNEL)
    here = host(
        "cni",
        cni_manifest=str(tmp_path / "own.yml"),
        kubeops_bundle="",
        groups={"control_plane": ["cp1"], "workers": ["w1"]},
        hostvars={"cp1": {"ansible_host": "10.0.0.1"}, "w1": {"ansible_host": "10.0.0.2"}},
        ansible_play_hosts=in_run,
        __preflight_live={"idle_windows": True},
    )
    steps = (cluster.pod_network, cluster.unneeded_windows, cluster.dns)
    assert [step(here) is not None for step in steps] == [applied] * 3


@pytest.mark.parametrize(("plugin", "routed"), [("flannel", True), ("bridge", False)])
def test_traffic_to_and_from_the_pod_of_a_new_node_is_always_tested(plugin: str, routed: bool) -> None:
    """With bridge, the control planes have no route to it yet."""
    given = host(
        "cluster_verify",
        "w1",
        **Variables("cni", kubeops_cni=plugin, kubeops_bundle=""),
        ansible_play_hosts=["w1"],
        kubeops_joining=["w1"],
        __preflight_live={"control_plane": "cp1"},
    )
    inbound = cluster.test_pods(given)
    outbound = cluster.view_from_node(given, verified={"w1": {"dns_address": ""}}, started={"w1": {"pods": []}})
    assert (inbound["through_api"], inbound["through_node"], inbound["kubelets"]) == (routed, not routed, True)
    assert (outbound["pod_to_pod"], outbound["egress"]) == (routed, ["cp1:6443", "cp2:6443"])


@pytest.mark.parametrize(
    ("plugin", "others", "spread"), [("flannel", [], True), ("bridge", ["w1"], True), ("bridge", [], False)]
)
def test_dns_moves_only_to_nodes_that_the_others_reach(plugin: str, others: list[str], spread: bool) -> None:
    groups = {"control_plane": ["cp1"], "workers": ["w1"]}
    given = host("cni", kubeops_cni=plugin, kubeops_bundle="", groups=groups, ansible_play_hosts=["cp1", *others])
    assert (cluster.dns(given) is not None) is spread
