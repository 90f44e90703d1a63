# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of a change of the container runtime, of the cgroup driver, and of both."""

from __future__ import annotations

import json

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration import record
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.migration import cgroup_driver, plan, runtime
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.migration.model import Scene
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

RUNNING = {"cp1": "docker", "w1": "crio", "w2": "containerd"}
RUNTIME, DRIVER, OVERRIDES = runtime.VARIABLE, cgroup_driver.VARIABLE, runtime.OVERRIDES
CONTAINERD, SYSTEMD = {RUNTIME: "containerd"}, {DRIVER: "systemd"}
SEEN = {
    "managed": True, "kubelet_driver": "cgroupfs", "runtime_driver": "cgroupfs", "editable": True,
    "with_driver": ["containerd", "crio", "docker"], "containerd_root": "/var/lib/containerd",
    "mounting": [], "local_images": [], "imported": [], "beside": [], "live_restore": False, "pod_images": [],
    "images_mib": 2000, "free_mib": 3000, "eviction_mib": 0,
}  # fmt: skip
MOVED = {"name": "containerd"}
CHANGED = {"kubelet_driver": "systemd", "runtime_driver": "systemd"}


def planned(given, *, own=None, seen=None, stored=None, driver="cgroupfs", hosts=tuple(RUNNING), kept=None, **role):
    """given, own: the variables of all hosts, and by host. seen: by host, what differs in its observation."""
    variables = {name: {**given, **(own or {}).get(name, {})} for name in RUNNING}
    host = Host({"inventory_hostname": "cp1", "hostvars": variables, "__preflight_live": {"kept": kept}, **role})
    states = {}
    for name in hosts:
        state = {**SEEN, "name": RUNNING[name], "containerd_runs": name != "w1", **(seen or {}).get(name, {})}
        states[name] = {"name": name, "pending": state.get("pending", []), "kinds": {"runtime": state}}
    cluster = {"nodes": list(RUNNING), "kinds": {"cgroup_driver": {"driver": driver}}, "argo_cd": role.get("argo", {})}
    scene = Scene(host, states, cluster, stored)
    return plan.combined(scene, {"runtime": runtime.plan(scene), "cgroup_driver": cgroup_driver.plan(scene)})


def begun(given, phase="nodes", **more):
    """The record as the next run reads it."""
    return record.parse(json.dumps(planned(given, **more)["records"][phase]))


def findings(found, level):
    return {
        (one["rule"].removeprefix("migration."), *one["hosts"]) for one in found["findings"] if one["level"] == level
    }


def due(found):
    return {name: kinds for name, kinds in found["due"].items() if kinds}


@pytest.mark.parametrize(
    "arguments",
    [
        {"given": {}},
        {"given": {DRIVER: "cgroupfs"}, "own": {name: {RUNTIME: one} for name, one in RUNNING.items()}},
        {"given": {RUNTIME: "docker"}, "kept": {name: {RUNTIME: "docker"} for name in RUNNING}},
        {"given": {}, "driver": "systemd"},
        {"given": {DRIVER: "cgroupfs"}, "driver": "systemd"},
        {"given": {DRIVER: "cgroupfs"}, "seen": {"w1": {"runtime_driver": "systemd"}}},
        {"given": SYSTEMD, "driver": "systemd", "seen": dict.fromkeys(RUNNING, CHANGED)},
        {"given": {}, "own": {"w2": CONTAINERD}, "seen": {"w2": {"name": ""}}},
    ],
)
def test_nothing_to_do(arguments):
    found = planned(**arguments)
    assert (found["records"], found["findings"], due(found)) == ({}, [], {})


def test_only_hosts_with_a_given_value_move():
    found = planned({}, own={"w1": CONTAINERD})
    assert (due(found), found["findings"]) == ({"w1": ["runtime"]}, [])
    assert found["text"] == "the container runtime of w1 from CRI-O to containerd"
    assert found["settings"]["runtime"] == {
        "hosts": {"w1": {"runtime": "containerd", "leaves": "crio", "disables": True}},
        "installs": ["w1"],
    }


def test_both_changes_share_a_drain():
    found = planned({**CONTAINERD, **SYSTEMD})
    both = ["runtime", "cgroup_driver"]
    assert (due(found), found["findings"]) == ({"cp1": both, "w1": both, "w2": ["cgroup_driver"]}, [])
    assert "Docker Engine keeps running" in str(found["after"]) and "kubelet-config" in str(found["after"])


@pytest.mark.parametrize(
    ("given", "expected", "words"),
    [(SYSTEMD, ("other", "cp1", "w1"), "or to crio or docker to go"), (CONTAINERD, ("other",), "or to cgroupfs to go")],
)
def test_a_forgotten_extra_variable_does_not_lead_back(given, expected, words):
    seen = {"cp1": {**MOVED, **CHANGED}, "w1": {"pending": ["runtime", "cgroup_driver"]}}
    found = planned(given, seen=seen, stored=begun({**CONTAINERD, **SYSTEMD}))
    assert (findings(found, "error"), found["pending"]) == ({expected}, [])
    assert words in str(found["findings"])


def test_the_old_inventory_leads_back():
    given, own = {DRIVER: "cgroupfs"}, {name: {RUNTIME: one} for name, one in RUNNING.items()}
    seen = {"cp1": {**MOVED, **CHANGED}, "w1": {"pending": ["runtime", "cgroup_driver"]}}
    found = planned(given, own=own, seen=seen, stored=begun({**CONTAINERD, **SYSTEMD}))
    assert (list(due(found)), found["pending"], found["findings"], found["after"]) == (["cp1", "w1"], ["w1"], [], [])
    assert found["settings"]["cgroup_driver"] == {"driver": "cgroupfs"}
    assert found["settings"]["runtime"] == {
        "hosts": {
            "cp1": {"runtime": "docker", "leaves": "containerd", "disables": False},
            "w1": {"runtime": "crio", "leaves": "containerd", "disables": True},
        },
        "installs": [],
    }


def test_a_removed_variable_does_not_take_a_systemd_cluster_to_cgroupfs():
    seen = {"cp1": CHANGED, "w2": CHANGED}
    stored = begun(SYSTEMD, driver="systemd", seen=seen)
    found = planned({}, driver="systemd", seen=seen, stored=stored)
    assert (list(due(found)), found["settings"]["cgroup_driver"]) == (["w1"], {"driver": "systemd"})


def test_a_limited_run_wants_the_same_end():
    seen = dict.fromkeys(RUNNING, MOVED)
    assert planned(CONTAINERD, seen=seen, hosts=["w2"], stored=begun(CONTAINERD, "finish"))["findings"] == []
    own = {name: {RUNTIME: one} for name, one in RUNNING.items() if one != "containerd"}
    back = planned({}, own=own, seen=seen, stored=begun(CONTAINERD, "finish"))
    assert findings(back, "error") == {("finishing", "cluster")}


def test_a_runtime_that_overrules_the_kubelet_is_changed():
    seen = {"cp1": CHANGED, "w1": {"kubelet_driver": "systemd"}, "w2": {**CHANGED, "runtime_driver": ""}}
    found = planned(SYSTEMD, driver="systemd", seen=seen)
    assert [one["reason"] for own in found["work"].values() for one in own] == ["its container runtime has cgroupfs"]


@pytest.mark.parametrize(
    ("expected", "words", "arguments"),
    [
        (("runtime", "w2"), "only to containerd", {"given": {}, "own": {"w2": {RUNTIME: "crio"}}}),
        (("runtime", "cp1"), "data-root", {"given": CONTAINERD, "own": {"cp1": {OVERRIDES: {"data-root": "/d"}}}}),
        (("runtime", "w1"), "CRI-O", {"given": CONTAINERD, "own": {"w1": {OVERRIDES: {"crio": {}}}}}),
        (("runtime", "w1"), "1.33.5", {"given": CONTAINERD, "own": {"w1": {runtime.VERSION: "1.33.5"}}}),
        (("runtime", "w1"), "cri-o", {"given": CONTAINERD, "own": {"w1": {runtime.PACKAGES: ["cri-o"]}}}),
        (("runtime", "cp1"), "add root: /data", {"given": CONTAINERD, "seen": {"cp1": {"containerd_root": "/data"}}}),
        (("room", "w1"), "at least 900 MiB", {"given": CONTAINERD, "seen": {"w1": {"free_mib": 2100}}}),
        (("kubelet_flags", "w1"), "/etc/default", {"given": CONTAINERD, "seen": {"w1": {"editable": False}}}),
        (("kubelet_flags", "w2"), "/etc/default", {"given": SYSTEMD, "seen": {"w2": {"editable": False}}}),
        (("cgroup_driver", "w2"), "SystemdCgroup", {"given": SYSTEMD, "seen": {"w2": {"with_driver": []}}}),
        (("cgroup_driver", "w2"), "socket", {"given": SYSTEMD, "seen": {"w2": {"name": ""}}}),
        (("cgroup_driver",), "cgroupfs, systemd", {"given": SYSTEMD, "own": {"w2": {DRIVER: "cgroupfs"}}}),
        (("cgroup_driver",), "sytemd", {"given": {DRIVER: "sytemd"}}),
        (
            ("cgroup_driver",),
            "only from",
            {"given": {DRIVER: "cgroupfs"}, "driver": "systemd", "seen": {"w1": CHANGED}},
        ),
    ],
)
def test_refusals(expected, words, arguments):
    found = planned(**arguments)
    assert findings(found, "error") == {expected}
    assert words in str(found["findings"])


@pytest.mark.parametrize(
    ("free", "images", "refused"),
    [
        pytest.param(18000, 8000, True, id="image garbage collection keeps 15 to 20 % free"),
        pytest.param(24000, 8000, True, id="the compressed layers do not fit"),
        pytest.param(14000, 0, True, id="the old runtime has another disk, and this one is full"),
        pytest.param(27000, 8000, False, id="enough space"),
    ],
)
def test_the_images_must_fit_above_the_eviction_threshold(free, images, refused):
    found = planned(CONTAINERD, seen={"w1": {"free_mib": free, "images_mib": images, "eviction_mib": 15000}})
    assert findings(found, "error") == ({("room", "w1")} if refused else set())


def test_what_resolves_a_refusal():
    seen = {"cp1": {"containerd_root": "/data", "with_driver": []}}
    own = {OVERRIDES: {"root": "/data", "plugins": {}}, runtime.VERSION: "1.7.28", runtime.PACKAGES: ["containerd.io"]}
    found = planned({**CONTAINERD, **SYSTEMD}, own={"cp1": own}, seen=seen)
    assert found["findings"] == []


@pytest.mark.parametrize(
    ("host", "own"), [("cp1", {"cp1": CONTAINERD, "w1": CONTAINERD}), ("w1", {"w1": {RUNTIME: "docker"}})]
)
def test_other_values_wait_for_the_end(host, own):
    found = planned({}, own=own, stored=begun({}, own={"w1": CONTAINERD}))
    assert findings(found, "error") == {("other", host)}


def test_the_plan_names_what_depends_on_the_old_runtime(tmp_path):
    (tmp_path / "manifest.json").write_text(json.dumps({"files": [{"name": "registry.k8s.io/pause:3.10"}]}))
    images = ["shop:1", "copied:2", "registry.k8s.io/pause:3.10"]
    seen = {
        "cp1": {"local_images": images, "imported": ["docker.io/library/copied:2"], "beside": ["jenkins"]},
        "w1": {"mounting": ["logs/agent-x"], "local_images": None, "managed": False},
    }
    found = planned(CONTAINERD, seen=seen, kubeops_package_source="bundle", kubeops_bundle=tmp_path)
    said = {(one["rule"], *one["hosts"]): one["message"].rpartition("; ")[2] for one in found["findings"]}
    assert said["migration.local_images", "cp1"].endswith(": shop:1")
    assert said["migration.local_images", "w1"].endswith(": unknown")
    assert said["migration.runtime_socket", "w1"].endswith(": logs/agent-x")
    assert said["migration.docker_containers", "cp1"] == "this stops: jenkins"
    assert ("runtime_settings", "w1") in findings(found, "warning") and not findings(found, "error")


@pytest.mark.parametrize(
    ("seen", "skip", "refused"),
    [
        ({"pod_images": ["shop:latest"]}, {}, True),
        ({"pod_images": ["docker.io/library/shop"]}, {}, True),
        ({"pod_images": ["shop:2"]}, {}, False),
        ({"pod_images": ["shop"], "imported": ["docker.io/library/shop:latest"]}, {}, False),
        ({"pod_images": ["shop"]}, {"migration.images_in_use": "a hook copies it"}, False),
    ],
)
def test_a_pod_must_not_lose_its_image(seen, skip, refused):
    found = planned(CONTAINERD, seen={"cp1": {"local_images": ["shop:latest"], **seen}}, plan_upgrade_skip=skip)
    assert findings(found, "error") == ({("images_in_use", "cp1")} if refused else set())


def test_a_new_driver_also_restarts_docker():
    (found,) = planned(SYSTEMD, seen={"cp1": {"beside": ["jenkins"], "live_restore": True}})["findings"]
    assert found["message"].endswith("live-restore keeps these containers running: jenkins")


@pytest.mark.parametrize(
    ("given", "driver", "refused"), [(SYSTEMD, "cgroupfs", True), (SYSTEMD, "systemd", False), (CONTAINERD, "", False)]
)
def test_a_kubelet_config_of_argo_cd(given, driver, refused):
    found = planned(given, driver=driver, argo={"kubelet-config": ["ConfigMap kube-system/kubelet-config"]})
    assert (("argo_cd", "cluster") in findings(found, "error")) == refused
