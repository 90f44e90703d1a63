# SPDX-License-Identifier: GPL-3.0-or-later
"""One plan for a cluster that is five minor versions behind."""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.action import upgrade_plan
from ansible_collections.kubeops.cluster.plugins.module_utils._health.upgrade import breaking, settings
from ansible_collections.kubeops.cluster.plugins.module_utils._health.upgrade.assemble import Seen
from ansible_collections.kubeops.cluster.plugins.module_utils._version.pins import pin
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.upgrade.plan import one_by_one, plan

from .test_gates import NODES, TODAY, Data, everything, unmanaged_pod

ETCD = {"1.30.3": "3.5.12", "1.31.4": "3.5.15", "1.32.3": "3.5.16", "1.33.4": "3.5.21", "1.34.3": "3.6.5"}
CREATE = "ansible-playbook kubeops.cluster.create_cluster -e kubeops_version=1.29.4"
PATCH = (
    "ansible-playbook kubeops.cluster.patch_nodes -e patch_nodes_only=runtime "
    f"-e kubeops_container_runtime_version={pin('containerd').number}"
)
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
    assert len(lines) < 115 and lines[-1].startswith("Refused by")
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


def test_the_runtime_floor_has_a_command_for_containerd_only() -> None:
    cluster, nodes = neglected()
    nodes["cp1"]["runtime"] = {"name": "crio", "version": "1.27.1"}
    found = [one for one in planned(cluster, nodes)["obstacles"] if one["rule"] == "floor.container_runtime"]
    assert {one["hosts"][0]: one["commands"] for one in found} == {"w1": [PATCH], "cp1": []}


@pytest.mark.parametrize(("apt", "start"), [(True, "apt-get update; "), (False, "dnf install ")])
def test_cryptography_is_installed_with_the_nodes_package_manager(apt: bool, start: str) -> None:
    cluster, nodes = old()
    nodes["w1"].update(certificates_note="the library is missing", apt=apt)
    ((command,),) = commands_of(planned(cluster, nodes), "gate.certificates")
    assert command.startswith(start) and command.endswith(" python3-cryptography")


def commands_of(found: Data, rule: str) -> list[list[str]]:
    return [one["commands"] for one in found["obstacles"] if one["rule"] == rule]


def updated(cluster: Data, nodes: Data, names: Sequence[str], running: str = "", **binaries: str) -> None:
    """As apt leaves nodes whose packages are not held."""
    for node in (one for one in cluster["nodes"] if one["name"] in names):
        node["version"] = running or node["version"]
        nodes[node["name"]]["binaries"].update(binaries)


NEWER = dict.fromkeys(("running", "kubelet", "kubeadm", "kubectl"), "v1.29.15")
OLDER = dict.fromkeys(NEWER, "v1.29.1")
PATCHES = ["1.29.1", "1.29.4", "1.29.9", "1.29.15"]


@pytest.mark.parametrize(
    ("names", "versions", "offered", "first", "before_patching", "replaces_kubectl"),
    [
        (NODES, NEWER, PATCHES, "1.29.15", True, False),
        (NODES, OLDER, PATCHES, "1.29.4", True, False),
        (NODES, OLDER, ["1.29.9"], "1.29.9", True, False),
        (["w1"], NEWER, PATCHES, "1.29.15", False, False),
        (["w1"], dict.fromkeys(NEWER, "v1.28.9"), PATCHES, "1.29.4", False, False),
        (["w1"], {"kubelet": "v1.29.9"}, PATCHES, "1.29.9", True, False),
        (["w1"], {**NEWER, "running": "v1.29.9", "kubelet": "v1.29.9"}, PATCHES, "1.29.15", False, False),
        (["w1"], {**NEWER, "kubectl": "v1.29.4"}, PATCHES, "1.29.15", False, True),
        (["cp1"], {"kubeadm": "v1.29.15", "kubectl": "v1.29.15"}, PATCHES, "1.29.15", False, False),
        (["cp1"], {"kubectl": "v1.29.1"}, PATCHES, "", False, True),
        (NODES, {"kubeadm": "v1.29.15"}, PATCHES, "", False, False),
    ],
)
def test_nodes_get_one_version_before_a_playbook_that_needs_it(
    names: Sequence[str],
    versions: dict[str, str],
    offered: list[str],
    first: str,
    before_patching: bool,
    replaces_kubectl: bool,
) -> None:
    cluster, nodes = neglected()
    nodes["cp1"].update(gates={}, drift={}, cgroup_driver="cgroupfs")
    updated(cluster, nodes, names, **versions)
    available = [*offered, *ETCD]
    found = planned(cluster, nodes, available=available)
    create = CREATE.replace("1.29.4", first or "1.29.4")
    upgrade = [create.replace("create_cluster", "upgrade_cluster")] if first else []
    tools = " -e kubernetes_packages_allow_version_change=true" if replaces_kubectl else ""
    assert commands_of(found, "removed.flags") == [[*upgrade, f"{create}{tools} -e kubeops_manual_settings=refuse"]]
    assert commands_of(found, "gate.cgroup_driver") == [[*upgrade, create.replace("create_", "migrate_")]]
    assert commands_of(found, "floor.container_runtime") == [[*(upgrade if before_patching else ()), PATCH]]
    if first:
        aligning = planned(cluster, nodes, target=first, available=available)
        assert aligning["allowed"] and len(aligning["road"]["hops"]) == 1


@pytest.mark.parametrize(
    "facts",
    [
        {},
        {"gates": {}},
        {"drift": {"etcd": "-    path: /data"}, "etcd_data_moved": "/data"},
        {"kubelet_resets": ["cpuManagerPolicy changes"]},
    ],
)
def test_what_refuses_that_upgrade_is_solved_without_create_cluster(facts: Data) -> None:
    cluster, nodes = neglected()
    nodes["cp1"].update(facts)
    updated(cluster, nodes, NODES, **NEWER)
    refusing = planned(cluster, nodes, target="1.29.15", available=PATCHES)["obstacles"]
    assert {one["rule"] for one in refusing if one["level"] == "error"} == {"gate.drift"}
    found = planned(cluster, nodes)["obstacles"]
    assert not [one for one in found if one["step"] == 1 and one["level"] == "error" and "_cluster" in one["fix"]]
    (later,) = (one["fix"] for one in found if one["rule"] == "removed.flags")
    assert "solve the errors of gate.drift, then add 1.29.15 to the bundle or the mirror, then upgrade" in later


def test_a_fix_without_a_command_names_the_upgrade_too() -> None:
    cluster, nodes = old()
    cluster["proxy_mode"] = "ipvs"
    updated(cluster, nodes, NODES, **NEWER)
    (found,) = (one for one in planned(cluster, nodes, available=[])["obstacles"] if one["rule"] == "gate.proxy_mode")
    assert "before it, upgrade all nodes to 1.29.15 (upgrade_cluster)" in found["fix"]


@pytest.mark.parametrize(
    ("running", "image", "path", "changes", "expected"),
    [
        ("1.29.4", "3.5.12-0", list(ETCD), {}, []),
        ("1.32.3", "3.5.16-0", ["1.33.5", "1.34.1"], {}, [2]),
        ("1.33.4", "3.5.21-0", ["1.34.0", "1.35.6"], {}, [1]),
        ("1.33.4", "3.5.21-0", ["1.34.2"], {}, []),
        ("1.33.4", "3.5.21-0", ["1.34.1"], {"etcdutl": True}, []),
        ("1.33.4", "3.5.21-0", ["1.34.1"], {"etcd_pinned": True}, []),
        ("1.33.4", "3.5.21-0", ["1.34.1"], {"etcd_upgrade": False}, []),
        ("1.34.0", "3.6.4-0", ["1.34.1"], {}, [1]),
        ("1.34.0", "3.6.5-0", ["1.34.1"], {}, []),
        ("1.34.1", "3.6.4-0", ["1.34.1"], {}, []),
        ("1.34.1", "3.6.4-0", ["1.35.6"], {}, []),
        ("1.34.1", "3.6.4-0", ["1.35.6"], {"etcd_pinned": True}, [1]),
        ("1.34.1", "v3.6.4", ["1.35.6"], {"etcd_pinned": True}, []),
    ],
)
def test_an_etcd_image_that_cannot_restore(
    running: str, image: str, path: list[str], changes: Data, expected: list[int]
) -> None:
    text = json.dumps(everything()).replace("1.35.6", running).replace("3.6.6-0", image)
    cluster, nodes = json.loads(text.replace("3.6.6", image.strip("v").removesuffix("-0")))
    cluster["etcd_pinned"] = changes.get("etcd_pinned", False)
    for facts in nodes.values():
        facts["etcdutl"] = changes.get("etcdutl", False)
    found = planned(cluster, nodes, target=path[-1], available=path, etcd_upgrade=changes.get("etcd_upgrade", True))
    warned = [(one["step"], one["hosts"]) for one in found["obstacles"] if one["rule"] == "gate.etcd_restore"]
    assert warned == [(step, list(NODES[:3])) for step in expected]


@pytest.mark.parametrize(("tag", "warnings"), [("3.6.4", 1), ("3.6.5", 0)])
def test_a_bundle_says_which_etcd_image_a_release_has(tag: str, warnings: int) -> None:
    given = json.loads(json.dumps(bundle("3.5.32")).replace("3.6.5", tag))
    assert len(commands_of(planned(*old(), bundle=given), "gate.etcd_restore")) == warnings
