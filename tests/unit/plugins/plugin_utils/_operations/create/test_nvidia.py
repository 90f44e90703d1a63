# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes with NVIDIA GPUs: what is observed, refused and planned."""

from __future__ import annotations

import json
import os
from datetime import date
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._host import nvidia as probe
from ansible_collections.kubeops.cluster.plugins.module_utils._host.files.model import MARKER
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages import apt
from ansible_collections.kubeops.cluster.plugins.module_utils._host.parse import architecture
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import ownership
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import nvidia_plugin
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import gpu_nodes
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory, Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import nvidia
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight import rules_nvidia, targets
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight.model import Observed, Thresholds
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

READY = {
    "module": "580.65.06",
    "library": "580.65.06",
    "gpus": 1,
    "smi": True,
    "toolkit": "",
    "configured": False,
    "operator": False,
}
DEBIAN = {"id": "debian", "version_id": "12"}
ROCKY = {"id": "rocky", "id_like": ["rhel"], "version_id": "9.6"}
GROUPS = {"control_plane": ["cp1"], "workers": ["w1"]}


def put(root: Path, path: str, text: str = "") -> Path:
    (root / path).parent.mkdir(parents=True, exist_ok=True)
    (root / path).write_text(text)
    return root / path


def node(system: dict[str, Any] | None = None, **found: Any) -> dict[str, Any]:
    return {"os": system or DEBIAN, "arch": "arm64", "nvidia": {**READY, **found}}


def worker(facts: dict[str, Any], plugins: tuple[str, ...] = (), offers: str = "0", **variables: Any) -> Host:
    own = {"kubeops_node_runtimes": ["nvidia"], "ansible_facts": {observed.FACT: observed.stamped(facts)}, **variables}
    run = {"groups": GROUPS, "ansible_play_hosts": ["cp1", "w1"], "hostvars": {"cp1": {}, "w1": own}}
    offering = nvidia_plugin.offering(
        [{"metadata": {"name": "w1"}, "status": {"allocatable": {"nvidia.com/gpu": offers}}}]
    )
    live = {observed.LIVE: observed.stamped({"nvidia_plugins": list(plugins), "nvidia_nodes": offering})}
    return Host(
        {"inventory_hostname": "w1", "kubeops_version": "1.36.3", "kubeops_cni": "flannel", **own, **run, **live}
    )


@pytest.mark.parametrize(
    ("first_line", "directory"),
    [
        ("NVRM version: NVIDIA UNIX x86_64 Kernel Module  550.163.01  Tue Apr  8 12:41:17 UTC 2025", "usr/lib64"),
        (
            "NVRM version: NVIDIA UNIX Open Kernel Module for aarch64  550.163.01  Release Build  (root@node)",
            "usr/lib/aarch64-linux-gnu",
        ),
    ],
)
def test_the_driver_is_read_from_files(tmp_path: Path, first_line: str, directory: str) -> None:
    assert probe.observe(str(tmp_path)) == {**READY, "module": "", "library": "", "gpus": 0, "smi": False}
    put(tmp_path, "proc/driver/nvidia/version", f"{first_line}\nGCC version:  gcc version 12.2.0\n")
    put(tmp_path, "proc/driver/nvidia/gpus/0000:01:00.0/information")
    put(tmp_path, "usr/bin/nvidia-smi")
    library = put(tmp_path, f"{directory}/nvidia/current/libnvidia-ml.so.580.65.06")
    (tmp_path / directory / "libnvidia-ml.so.1").symlink_to(library)
    assert probe.observe(str(tmp_path)) == {**READY, "module": "550.163.01"}


@pytest.mark.parametrize(
    ("found", "level", "problem", "fix"),
    [
        ({"library": "", "module": ""}, "error", "libraries are not installed", "nvidia-driver nvidia-smi"),
        ({"smi": False}, "error", "without nvidia-smi", "nvidia-driver nvidia-smi"),
        ({"module": ""}, "error", "is not loaded", "modprobe nvidia"),
        ({"module": "550.163.01"}, "error", "still runs 550.163.01", "reboot"),
        ({"gpus": 0}, "error", "no GPU", "journalctl"),
        ({"module": "", "configured": True}, "warning", "is not loaded", "modprobe nvidia"),
        ({"library": "", "operator": True}, "warning", "GPU Operator", probe.OPERATOR),
    ],
)
def test_preflight(found: dict[str, Any], level: str, problem: str, fix: str) -> None:
    [finding] = findings(node(**found))
    assert (finding.level, finding.hosts) == (level, ("w1",))
    assert problem in finding.message and fix in finding.fix


def findings(facts: dict[str, Any], bundle: Any = None, **variables: Any) -> list[Any]:
    inventory = Inventory(GROUPS, {"cp1": {}, "w1": {"kubeops_node_runtimes": ["nvidia"], **variables}})
    given = Observed(inventory, Surroundings(date(2026, 9, 1), bundle=bundle), {"cp1": node(library=""), "w1": facts})
    return [finding for rule in rules_nvidia.RULES for finding in rule(given, Thresholds())]


def test_a_driver_that_cannot_be_read_is_not_ready() -> None:
    assert not findings(node())
    [finding] = findings({"nvidia": None, "notes": {"nvidia": "Permission denied"}})
    assert finding.level == "error" and "Permission denied" in finding.message


@pytest.mark.parametrize(("operator", "managed", "warned"), [(True, False, 1), (True, True, 0), (False, False, 0)])
def test_settings_that_do_not_reach_the_operators_node(operator: bool, managed: bool, warned: int) -> None:
    facts = {**node(operator=operator), "runtime": {"managed": managed}}
    found = findings(facts, kubeops_node_runtimes=[], kubeops_registry_mirrors={"docker.io": "https://mirror.example"})
    assert ["kubeops_registry_mirrors" in finding.message for finding in found] == [True] * warned


def test_the_command_fits_the_release_and_architecture() -> None:
    [finding] = findings(node(ROCKY, library=""))
    assert "/rhel9/sbsa/cuda-rhel9.repo" in finding.fix and "dnf module install" in finding.fix


@pytest.mark.parametrize(("arch", "toolkit", "refused"), [("arm64", "", 0), ("amd64", "", 1), ("amd64", "other", 0)])
def test_the_bundle_must_have_the_toolkit(arch: str, toolkit: str, refused: int) -> None:
    bundle = {"files": [{"name": name, "arch": arch} for name in probe.BINARIES]}
    assert len(findings(node(toolkit=toolkit), bundle, kubeops_package_source="bundle")) == refused


@pytest.mark.parametrize(
    ("found", "source", "steps"),
    [
        ({}, "repository", "packages cdi offered"),
        ({}, "bundle", "bundle cdi offered"),
        ({"toolkit": "repository"}, "repository", "packages cdi offered"),
        pytest.param({"toolkit": "repository"}, "bundle", "cdi offered", id="the files of a package stay"),
        ({"toolkit": "other"}, "repository", "cdi offered"),
        ({"toolkit": "bundle", "module": ""}, "bundle", "bundle cdi"),
        ({"operator": True}, "repository", ""),
    ],
)
def test_steps(found: dict[str, Any], source: str, steps: str) -> None:
    host = worker(node(**found), kubeops_package_source=source)
    assert [name for name in ("packages", "bundle", "cdi", "offered") if getattr(nvidia, name)(host)] == steps.split()


@pytest.mark.parametrize(("system", "directory"), [(DEBIAN, "arm64"), (ROCKY, "$basearch")])
def test_a_mirror(system: dict[str, Any], directory: str) -> None:
    options = nvidia.packages(worker(node(system), node_prep_nvidia_repository={"url": "https://mirror.example/nv/"}))
    assert options and options["repository"]["url"] == f"https://mirror.example/nv/stable/{{format}}/{directory}"
    assert options["keys"] == {probe.REPOSITORY: "https://mirror.example/nv/gpgkey"}


def test_preflight_connects_to_the_sources_of_gpu_nodes_only() -> None:
    gpu = {"kubeops_node_runtimes": ["nvidia"], "node_prep_nvidia_repository": {"url": "https://mirror.example/nv"}}
    inventory = Inventory(GROUPS, {"cp1": {}, "w1": gpu})
    own = set(targets.default_sources(inventory, "w1")) - set(targets.default_sources(inventory, "cp1"))
    assert own == {"https://mirror.example", "nvcr.io"}


def test_a_pools_own_bundle_is_not_judged_by_the_clusters() -> None:
    own = {"kubeops_node_runtimes": ["nvidia"], "kubeops_package_source": "bundle", "kubeops_bundle": "/srv/gpu"}
    inventory = Inventory(GROUPS, {"cp1": {"kubeops_bundle": "/srv/bundle"}, "w1": own})
    given = Observed(inventory, Surroundings(date(2026, 9, 1), bundle={"files": []}), {"w1": node()})
    assert not list(rules_nvidia.bundle(given, Thresholds()))


def test_nvidias_own_source_file_is_not_duplicated(tmp_path: Path) -> None:
    line = f"deb [signed-by=/usr/share/keyrings/nvidia.gpg] {gpu_nodes.URL}/stable/deb/$(ARCH) /\n"
    listed = put(tmp_path, "sources.list.d/nvidia-container-toolkit.list", line)
    assert apt.others_have(f"{gpu_nodes.URL}/stable/deb/{architecture(os.uname().machine)}", "/", listed.parent)


@pytest.mark.parametrize(
    ("runtimes", "plugins", "state"),
    [
        (["nvidia"], (), "present"),
        ([{"name": "nvidia", "default": True}], (nvidia.OURS,), "present"),
        (["crun"], (), None),
        ([], (nvidia.OURS,), "absent"),
        (["nvidia"], ("gpu/plugin",), None),
        (["nvidia"], ("gpu/plugin", nvidia.OURS), "absent"),
    ],
)
def test_the_device_plugin(runtimes: list[Any], plugins: tuple[str, ...], state: str | None) -> None:
    options = nvidia.device_plugin(worker(node(), plugins, kubeops_node_runtimes=runtimes))
    assert (options or {}).get("state") == state


@pytest.mark.parametrize(("offers", "module", "due"), [("0", "580.65.06", 1), ("2", "580.65.06", 0), ("0", "", 0)])
def test_a_node_without_its_gpus_has_something_to_do(offers: str, module: str, due: int) -> None:
    assert len(list(nvidia.not_offered(worker(node(module=module), offers=offers)))) == due


def test_a_dry_run_of_a_new_cluster_asks_no_api_server() -> None:
    host = worker(node(), ansible_check_mode=True)
    assert nvidia.device_plugin(host)
    host["hostvars"]["cp1"]["ansible_facts"] = {observed.FACT: observed.stamped({"kubernetes": {"state": "absent"}})}
    assert nvidia.device_plugin(host) is None


def test_which_daemon_sets_are_plugins() -> None:
    options = nvidia.device_plugin(worker(node()))
    assert options
    ours, operators, discovery = (json.loads(options["content"])["items"][0] for __ in range(3))
    operators["spec"]["template"]["spec"]["nodeSelector"] = {nvidia_plugin.OPERATOR_LABEL: "true"}
    del discovery["spec"]["template"]["spec"]["volumes"]
    assert nvidia_plugin.installed([ours, operators, discovery]) == [nvidia.OURS]


@pytest.mark.parametrize("operator", [False, True])
def test_the_operators_edits_are_no_damage(monkeypatch: pytest.MonkeyPatch, operator: bool) -> None:
    monkeypatch.setattr(probe, "has_operator", lambda: operator)
    monkeypatch.setattr(ownership.files, "read_text", lambda _path: f"# {MARKER}\n")
    assert (ownership.configured(), ownership.managed("docker")) == (not operator, not operator)
    assert ownership.managed("crio")


@pytest.mark.parametrize(
    ("container", "counts"),
    [
        ({"image": "docker.io/projecthami/hami:v2.7.1", "command": ["nvidia-device-plugin"]}, True),
        ({"image": "mirror.example/k8s-device-plugin:v1", "name": "nvidia-device-plugin-ctr"}, True),
        ({"image": "mirror.example/sharing:v1", "env": [{"name": "NVIDIA_VISIBLE_DEVICES", "value": "all"}]}, True),
        ({"image": "mirror.example/other:v1", "env": [{"name": "NVIDIA_VISIBLE_DEVICES", "value": "void"}]}, False),
        ({"image": "nvcr.io/nvidia/mellanox/k8s-rdma-shared-dev-plugin:v1.5.3"}, False),
        ({"image": "docker.io/rocm/k8s-device-plugin:1.31"}, False),
    ],
)
def test_a_plugin_for_nvidia_gpus_counts_whoever_built_it(container: dict[str, Any], counts: bool) -> None:
    pod = {"containers": [container], "volumes": [{"hostPath": {"path": nvidia_plugin.SOCKETS}}]}
    item = {"metadata": {"name": "plugin", "namespace": "gpu"}, "spec": {"template": {"spec": pod}}}
    assert nvidia_plugin.installed([item]) == ["gpu/plugin"] * counts
