# SPDX-License-Identifier: GPL-3.0-or-later
"""One plan for a cluster that is five minor versions behind."""

from __future__ import annotations

import json
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.action import upgrade_plan
from ansible_collections.kubeops.cluster.plugins.module_utils._health.upgrade import breaking, settings
from ansible_collections.kubeops.cluster.plugins.module_utils._health.upgrade.assemble import Seen
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.upgrade.plan import one_by_one, plan

from .test_gates import NODES, TODAY, Data, everything, unmanaged_pod

ETCD = {"1.30.3": "3.5.12", "1.31.4": "3.5.15", "1.32.3": "3.5.16", "1.33.4": "3.5.21", "1.34.3": "3.6.5"}
CREATE = "ansible-playbook kubeops.cluster.create_cluster -e kubeops_version=1.29.4"
V1BETA3 = """apiServer:
  extraArgs:
    cloud-provider: external
    enable-admission-plugins: NodeRestriction,PersistentVolumeLabel
  timeoutForControlPlane: 4m0s
controllerManager: {}
etcd:
  local:
    dataDir: /var/lib/etcd
featureGates:
  EtcdLearnerMode: true
"""
V1BETA4 = """apiServer:
  extraArgs:
  - name: cloud-provider
    value: external
  - name: enable-admission-plugins
    value: NodeRestriction,PersistentVolumeLabel
etcd:
  external:
    endpoints:
    - https://192.0.2.1:2379
featureGates:
  EtcdLearnerMode: true
"""


def old() -> tuple[Data, Data]:
    text = json.dumps(everything()).replace("1.35.6", "1.29.4").replace("3.6.6", "3.5.12").replace("1.13.1", "1.11.1")
    cluster, nodes = json.loads(text)
    for name in NODES[:3]:
        nodes[name]["flags"]["kube-apiserver"] = ["advertise-address"]
    return cluster, nodes


def neglected() -> tuple[Data, Data]:
    cluster, nodes = old()
    cluster["configured_settings"] = settings.configured(V1BETA3)
    cluster["pod_networks"] = [{"name": "Calico", "version": "v3.27.3", "namespace": "calico-system"}]
    nodes["cp1"]["gates"] = {"kube-scheduler": {"MinDomainsInPodTopologySpread": True}}
    nodes["cp1"]["drift"] = {"kube-scheduler": "-    - --feature-gates=MinDomainsInPodTopologySpread=true"}
    nodes["w1"]["runtime"]["version"] = "1.7.20"
    return cluster, nodes


def planned(cluster: Data, nodes: Data, **options: Any) -> Data:
    given = {name: spec.get("default") for name, spec in upgrade_plan.SPEC.items()}
    given |= {"target": "1.34.3", "available": [] if "bundle" in options else list(ETCD), **options}
    return plan(Seen(cluster, nodes), {}, upgrade_plan.options(given, one_by_one), TODAY).as_dict()


def steps(found: Data) -> list[tuple[int, str]]:
    return [(one["step"], one["rule"]) for one in found["obstacles"] if one["step"]]


def test_every_obstacle_is_listed_before_its_step() -> None:
    found = planned(*neglected())
    assert steps(found) == [
        (1, "removed.feature_gates"),
        (1, "gate.drift"),
        (1, "gate.pod_network"),
        (2, "removed.admission_plugins"),
        (3, "gate.container_runtime"),
        (4, "removed.flags"),
        (4, "removed.kubeadm_gates"),
        (4, "gate.pod_network"),
        (5, "floor.container_runtime"),
    ]
    lines = found["table"].splitlines()
    assert len(lines) < 110 and lines[-1].startswith("Refused by")
    assert "Step 1 can run once the errors before step 1 are solved" in found["table"]
    assert all(line in map(str.strip, lines) for one in found["obstacles"] for line in one["commands"])


@pytest.mark.parametrize(
    ("facts", "rule", "line"),
    [
        ({"cgroup_driver": "cgroupfs"}, "gate.cgroup_driver", "kubeops_cgroup_driver: systemd"),
        ({"runtime": {"name": "docker", "version": "24.0.7"}}, "gate.container_runtime", "runtime: containerd"),
        ({"runtime": {"name": "crio", "version": "1.29.1"}}, "gate.container_runtime", "runtime: containerd"),
    ],
)
def test_the_plan_prints_a_migration(facts: Data, rule: str, line: str) -> None:
    cluster, nodes = old()
    assert "migrate_cluster" not in planned(cluster, nodes)["table"]
    nodes["w1"].update(facts)
    found = planned(cluster, nodes)
    (due,) = (one for one in found["obstacles"] if one["rule"] == rule)
    assert (due["level"], due["hosts"], line in due["fix"]) == ("warning", ["w1"], True)
    assert due["commands"] == [CREATE.replace("create_cluster", "migrate_cluster")]
    assert due["commands"][0] in map(str.strip, found["table"].splitlines())


def test_cgroup_v1_needs_a_migration_before_the_step_that_refuses_it() -> None:
    cluster, nodes = old()
    nodes["w1"]["cgroup"] = 1
    found = planned(cluster, nodes, target="1.35.6", available=[*ETCD, "1.35.6"])
    (due,) = (one for one in found["obstacles"] if one["rule"] == "floor.cgroup")
    assert (due["step"], due["commands"]) == (6, [CREATE.replace("create_cluster", "migrate_cluster")])


def test_the_command_depends_on_where_a_setting_was_made() -> None:
    cluster, nodes = neglected()
    commands = {one["rule"]: one["commands"] for one in planned(cluster, nodes)["obstacles"]}
    assert commands["removed.feature_gates"] == [f"{CREATE} -e kubeops_manual_settings=drop"]
    assert commands["removed.flags"] == [f"{CREATE} -e kubeops_manual_settings=refuse"]
    assert commands["gate.drift"] == [f"{CREATE} -e kubeops_manual_settings=keep"]
    nodes["cp1"]["drift"] = {}
    (patched,) = (one for one in planned(cluster, nodes)["obstacles"] if one["rule"] == "removed.feature_gates")
    assert "kubeops_patches" in patched["fix"] and patched["step"] == 3


@pytest.mark.parametrize(
    ("note", "words"),
    [
        ("the manifests were generated by kubeadm v1.29.15, which is not on the node", "releases/v1.29.15/kubeadm"),
        ("kubeadm cannot generate this node's configuration", "correct the cause"),
    ],
)
def test_another_kubeadm_is_advised_only_if_one_is_missing(note: str, words: str) -> None:
    cluster, nodes = old()
    nodes["cp1"]["drift_note"] = note
    assert words in planned(cluster, nodes)["obstacles"][-1]["fix"]


def test_the_steps_before_a_later_obstacle_can_run_now() -> None:
    cluster, nodes = old()
    pod = {"metadata": {"namespace": "a", "name": "b"}, "spec": {"volumes": [{"name": "c", "gitRepo": {}}]}}
    cluster["removed_volumes"] = breaking.removed_volumes([pod], [{"metadata": {"name": "d"}, "spec": {"nfs": {}}}])
    found = planned(cluster, nodes)
    assert steps(found) == [(4, "gate.volumes")] and not found["allowed"]
    assert "Steps 1 to 3 can run now" in found["table"]
    assert "kubeops.cluster.upgrade_cluster -e kubeops_version=1.32.3\n" in found["table"]
    assert planned(cluster, nodes, target="1.32.3")["allowed"]


@pytest.mark.parametrize(("provider", "expected"), [("vsphere", [1]), ("gce", [2]), ("external", [])])
def test_in_tree_cloud_providers(provider: str, expected: list[int]) -> None:
    cluster, nodes = old()
    cluster["components"][1]["settings"] = settings.summary({"cloud-provider": [provider]})
    assert steps(planned(cluster, nodes)) == [(step, "gate.cloud_provider") for step in expected]


def test_a_missing_release_hides_no_other_obstacle() -> None:
    cluster, nodes = old()
    unmanaged_pod(cluster, nodes)
    found = planned(cluster, nodes, available=[one for one in ETCD if one != "1.32.3"])
    assert steps(found) == [(1, "gate.drain"), (3, "road.minor_skipped")] and not found["road"]["hops"]


def test_drains_that_last_hop_saves() -> None:
    every, last = (planned(*old(), workers=workers) for workers in ("every_hop", "last_hop"))
    assert [one["disruption"]["nodes_drained"].count("w1") for one in (every, last)] == [5, 2]
    assert "plan_upgrade_workers=last_hop saves 3 drains" in every["table"] and "saves" not in last["table"]


def bundle(*more: str) -> Data:
    tags = [*ETCD.items(), *(("1.34.3", tag) for tag in more)]
    images = [{"kind": "image", "name": f"registry.k8s.io/etcd:{tag}-0", "kubernetes": [one]} for one, tag in tags]
    return {"files": [*images, *({"kind": "binary", "name": "kubelet", "version": one} for one in ETCD)]}


@pytest.mark.parametrize("source", [{}, {"available": []}, {"bundle": bundle("3.5.32")}])
def test_etcds_patch_release_comes_right_before_3_6(source: Data) -> None:
    found = planned(*old(), **source)
    assert found["allowed"]
    assert [hop.get("etcd_patch") for hop in found["road"]["hops"]] == [None, None, None, None, "3.5.32-0"]


def test_a_bundle_without_etcds_patch_release_stops_only_the_last_step() -> None:
    assert steps(planned(*old(), bundle=bundle())) == [(5, "floor.etcd")]


def test_both_forms_of_kubeadms_configuration() -> None:
    found = settings.configured(V1BETA4)
    assert found == settings.configured(V1BETA3)
    assert found["kube-apiserver"]["admission_plugins"] == ["NodeRestriction", "PersistentVolumeLabel"]


def test_no_fix_relies_on_create_cluster_while_it_would_refuse() -> None:
    cluster, nodes = neglected()
    assert "make the change yourself" not in " ".join(planned(cluster, nodes)["table"].split())
    cluster["nodes"][-1]["version"] = "v1.29.1"
    (drift,) = (one for one in planned(cluster, nodes)["obstacles"] if one["rule"] == "gate.drift")
    assert "make the change yourself" in drift["fix"]
