# SPDX-License-Identifier: GPL-3.0-or-later
"""Which packages a node gets, and in which version."""

from __future__ import annotations

import json
from dataclasses import replace
from fnmatch import fnmatch
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages.model import Package
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import bundled_runtime
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import (
    container_runtime,
    container_runtime_program,
    kubernetes_packages,
    node_prep,
    repositories,
)
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules import runtime_upstream
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.observed import stamped

from tests.role_variables import host


def node(role: str, state: str = "absent", version: str = "", **given: Any) -> Host:
    """With containerd of this version, or without a runtime."""
    facts = {
        "os": {"id": "rocky", "id_like": ["rhel"]},
        "arch": "amd64",
        "binaries": {"containerd": {"path": "/usr/bin/containerd", "version": version}} if version else {},
        "kubernetes": {"state": state},
        "runtime": {"name": "containerd", **given.pop("runtime", {})},
        "python": {"cryptography": "38"},
        "time": {"service": "chronyd"},
        **given.pop("facts", {}),
    }
    return host(role, ansible_facts={"kubeops_node": stamped(facts)}, **given)


@pytest.mark.parametrize(
    ("runtime", "named", "version", "asked"),
    [
        ("containerd", [], "", ["containerd containerd.io "]),
        ("containerd", [], "v2.1.4", ["containerd containerd.io 2.1.4"]),
        ("containerd", ["containerd.io", "runc"], "2.1.4", ["containerd.io  2.1.4", "runc  "]),
        ("containerd", ["containerd.io=2.1.5-1"], "2.1.5", ["containerd.io=2.1.5-1  "]),
        ("crio", [], "1.36.0", ["cri-o cri-o 1.36.0"]),
        ("docker", ["docker-ce=5:29.1.0-1", "containerd.io"], "29.1.0", ["docker-ce=5:29.1.0-1  ", "containerd.io  "]),
    ],
)
def test_packages_of_a_runtime(runtime: str, named: list[str], version: str, asked: list[str]) -> None:
    """A name without a version would be there already, and the upgrade would learn it on a drained node."""
    given = {"kubeops_container_runtime": runtime, "container_runtime_packages": named}
    found = container_runtime_program.named(
        node("container_runtime", kubeops_container_runtime_version=version, **given)
    )
    assert [" ".join([entry["name"], entry["dnf_name"], entry["version"]]) for entry in found] == asked


@pytest.mark.parametrize(
    ("given", "deb", "fallback"),
    [
        ({}, "", "_amd64.deb"),
        ({"container_runtime_cri_dockerd": "/root/cri-dockerd.deb"}, "/root/cri-dockerd.deb", ""),
        ({"container_runtime_packages": ["moby"]}, "", ""),
        ({"container_runtime_repository": {"url": "https://m", "key": "https://m/k"}}, "", ""),
    ],
    ids=["its project", "a file", "own packages", "own repository"],
)
def test_where_cri_dockerd_comes_from(given: dict[str, Any], deb: str, fallback: str) -> None:
    found = container_runtime_program.packages(node("container_runtime", kubeops_container_runtime="docker", **given))
    assert found and found["packages"][-1]["deb"] == deb
    assert ((found["fallback"] or {}).get("deb") or "").endswith(fallback) and bool(found["fallback"]) is bool(fallback)


def docker(state: str, *binaries: str, **given: Any) -> Host:
    facts = {"binaries": {name: {"path": f"/usr/bin/{name}", "version": "28.0.0"} for name in binaries}}
    return node("container_runtime", state, kubeops_container_runtime="docker", facts=facts, **given)


def test_an_installed_docker_engine_gets_only_cri_dockerd() -> None:
    found = container_runtime_program.packages(docker("absent", "dockerd"))
    assert found and [package["name"] for package in found["packages"]] == ["cri-dockerd"]
    assert container_runtime_program.packages(docker("absent", "dockerd", "cri-dockerd")) is None
    assert container_runtime_program.packages(docker("complete", "dockerd")) is None
    with pytest.raises(Refusal, match="cri-dockerd is not installed"):
        container_runtime_program.plan(docker("absent", "dockerd", container_runtime_source="preinstalled"))


@pytest.mark.parametrize(("subnet", "expected"), [("10.244.0.0/16", False), ("10.244.0.0/16,fd00::/56", True)])
def test_cri_dockerd_reports_both_addresses_of_dual_stack_pods(subnet: str, expected: bool) -> None:
    files = container_runtime.configuration(docker("absent", "dockerd", kubeops_pod_subnet=subnet))["files"]
    assert any("--ipv6-dual-stack=true" in file.get("content", "") for file in files) is expected


def test_podman_leaves_no_network_for_the_pods_of_a_new_node() -> None:
    found = kubernetes_packages.image_importer_network(node("kubernetes_packages"))
    assert found == {"files": [{"path": "/etc/cni/net.d/87-podman-bridge.conflist", "state": "absent"}]}
    assert kubernetes_packages.image_importer_network(node("kubernetes_packages", "complete")) is None


@pytest.mark.parametrize(("state", "reloaded"), [("absent", ["NetworkManager"]), ("complete", [])])
def test_network_manager_ignores_the_interfaces_of_pods(state: str, reloaded: list[str]) -> None:
    assert node_prep.network_manager(node("node_prep", state)) is None
    found = node_prep.network_manager(
        node("node_prep", state, facts={"services": {"NetworkManager": {"active": True}}})
    )
    assert found and [service["name"] for service in found["services"]] == reloaded
    patterns = found["files"][0]["content"].partition("unmanaged-devices+=")[2].strip().split(";")
    links = ("cni0", "flannel.1", "flannel-v6.1", "cali1a2b", "vxlan.calico", "eth0", "lxcbr0")
    managed = [link for link in links if not any(fnmatch(f"interface-name:{link}", one) for one in patterns)]
    assert managed == ["eth0", "lxcbr0"]


def test_crio_comes_from_the_repository_of_its_minor() -> None:
    found = container_runtime_program.packages(node("container_runtime", kubeops_container_runtime="crio"))
    assert found and found["fallback"]["repository"]["url"].endswith("/isv:/cri-o:/stable:/v1.36/{format}/")


FROM_CRIO = {"__container_runtime_replaces": True, "__preflight_live": {"runtime_version": "cri-o://1.33.5"}}
BUNDLE = {
    "files": [
        {"kind": "runtime", "name": name, "version": version, "arch": "amd64"}
        for name, version in (("containerd", "v2.2.5"), ("containerd", "v2.3.4"), ("runc", "v1.4.3"))
    ]
}


@pytest.mark.parametrize(
    ("state", "installed", "given", "expected"),
    [
        ("absent", "", {}, ("bundle", "2.3.4", True)),
        ("absent", "1.6.20~ds1", {}, ("bundle", "2.3.4", True)),
        ("absent", "2.3.4", {}, ("bundle", "2.3.4", False)),
        ("absent", "2.4.0", {}, ("package", "", False)),
        ("absent", "", {"kubeops_package_source": "repository"}, ("package", "", True)),
        ("absent", "1.6.20", {"container_runtime_source": "preinstalled"}, ("preinstalled", "", False)),
        ("absent", "1.6.20", {"container_runtime_source": "package"}, ("package", "", False)),
        ("absent", "", {"container_runtime_packages": ["containerd"]}, ("package", "", True)),
        ("absent", "", {"kubeops_container_runtime_version": "2.2.5"}, ("bundle", "2.2.5", True)),
        ("absent", "", {"kubeops_container_runtime_version": "1.7.28"}, ("package", "1.7.28", True)),
        ("absent", "", {"__preflight_live": {"runtime_version": "containerd://v2.2.5"}}, ("bundle", "2.2.5", True)),
        (
            "absent",
            "1.6.20",
            {"__preflight_live": {"runtime_version": "containerd://1.6.20~ds1"}},
            ("package", "", False),
        ),
        ("complete", "1.6.20", {}, ("package", "", False)),
        ("complete", "2.2.5", {}, ("package", "", False)),
        ("complete", "", FROM_CRIO, ("bundle", "2.3.4", True)),
        ("complete", "2.3.4", FROM_CRIO, ("bundle", "2.3.4", False)),
        ("complete", "1.6.20", FROM_CRIO, ("package", "", False)),
        ("complete", "2.2.5", {"kubeops_container_runtime_version": "2.3.4"}, ("bundle", "2.3.4", True)),
    ],
)
def test_the_bundle_has_the_runtime_of_new_clusters(
    tmp_path: Path, state: str, installed: str, given: dict[str, Any], expected: tuple[str, str, bool]
) -> None:
    """A new node of a live cluster gets what that runs, and a member keeps its own."""
    (tmp_path / "manifest.json").write_text(json.dumps(BUNDLE))
    given = {"kubeops_package_source": "bundle", "kubeops_bundle": str(tmp_path), **given}
    path = "/usr/bin/containerd" if installed.startswith("1") else "/usr/local/bin/containerd"
    facts = {"binaries": {"containerd": {"path": path, "version": installed}} if installed else {}}
    here = node("container_runtime", state, facts=facts, **given)
    found = (container_runtime.source(here), container_runtime.wanted_version(here), container_runtime.missing(here))
    assert found == expected
    assert bool(container_runtime_program.bundle(here)) is (expected[0] == "bundle" and expected[2])
    ours = expected[0] == "bundle"
    assert bool(container_runtime.unit(here)) is ours


@pytest.mark.parametrize(
    ("system", "given", "repository"),
    [
        ("debian", {}, "https://download.docker.com/linux/debian bookworm"),
        ("rocky", {}, "https://download.docker.com/linux/centos/$releasever/$basearch/stable /"),
        ("rhel", {}, "https://download.docker.com/linux/rhel/$releasever/$basearch/stable /"),
        ("alpine", {}, ""),
        ("debian", {"kubeops_repository_url": "https://mirror.example.com"}, ""),
        ("debian", {"container_runtime_packages": ["containerd"]}, ""),
        ("debian", {"__preflight_live": {"runtime_version": "containerd://1.6.20~ds1"}}, ""),
        (
            "rocky",
            {"__preflight_live": {"runtime_version": "containerd://1.7.28"}},
            "https://download.docker.com/linux/c",
        ),
        (
            "debian",
            {
                "__preflight_live": {
                    "runtime_version": "containerd://2.3.4",
                    "runtime_repository": runtime_upstream.DOCKER,
                }
            },
            "https://download.docker.com/linux/debian bookworm",
        ),
    ],
)
def test_containerd_comes_from_dockers_repository(system: str, given: dict[str, Any], repository: str) -> None:
    """Where the node has none, its repositories have an old one or none, and nobody said otherwise."""
    facts = {"os": {"id": system, "codename": "bookworm"}}
    found = container_runtime_program.packages(node("container_runtime", facts=facts, **given))
    assert found
    added = (found["fallback"] or {}).get("repository") or {"url": "", "suite": ""}
    assert f"{added['url']} {added['suite']}".strip().startswith(repository) and bool(added["url"]) is bool(repository)
    assert (found["packages"][0]["name"] == "containerd.io") is bool(repository)
    assert ("kubeops-container-runtime" in found["keys"]) is bool(repository)


@pytest.mark.parametrize(
    ("live", "offered", "installed"),
    [
        ("", ["2.3.6", "2.4.2"], ""),
        (
            "containerd://2.3.0",
            ["2.4.0-1~debian.12~bookworm", "2.3.9-1", "2.3.10-1", "2.3.11~rc.1-1", "2.30.0-1"],
            "2.3.10",
        ),
        ("containerd://v2.2.1", ["2.2.1", "2.2.10", "2.3.4"], "2.2.1"),
        ("containerd://2.2.0", ["2.2.1", "2.2.10", "2.3.4"], "2.2.10"),
        ("containerd://1.7.28", ["2.3.4", "2.4.0"], ""),
    ],
)
def test_the_version_from_dockers_repository(live: str, offered: list[str], installed: str) -> None:
    """That of the live cluster; empty leaves it to the package manager, which takes the newest."""
    told = {"__preflight_live": {"runtime_version": live, "runtime_repository": runtime_upstream.DOCKER}}
    facts = {"os": {"id": "debian", "codename": "bookworm"}}
    found = container_runtime_program.packages(node("container_runtime", facts=facts, **told))
    assert found
    package = Package("containerd.io", prefer=tuple(found["packages"][0]["prefer"]))
    assert package.preferred(offered).version == installed
    assert replace(package, version="2.0.0").preferred(offered).version == "2.0.0"


def test_a_bundle_for_another_architecture_or_without_runc_has_none() -> None:
    assert bundled_runtime.offered(BUNDLE, "amd64") == ["2.2.5", "2.3.4"]
    assert (
        bundled_runtime.offered(BUNDLE, "arm64")
        == bundled_runtime.offered({"files": BUNDLE["files"][:2]}, "amd64")
        == []
    )


def test_a_migration_configures_containerd_beside_an_externally_managed_runtime() -> None:
    other = {"name": "crio", "managed": False}
    here = node("container_runtime", "complete", "2.1.4", runtime=other, **FROM_CRIO)
    assert not list(container_runtime_program.refusals(here)) and not container_runtime.externally_managed(here)


def test_a_runtime_that_does_not_answer_is_not_configured_as_an_old_one() -> None:
    silent = {"path": "/usr/bin/containerd", "version": None, "error": "timed out after 60 s"}
    here = node("container_runtime", "complete", facts={"binaries": {"containerd": silent}})
    assert [refusal.rule for refusal in container_runtime_program.refusals(here)] == ["runtime-version-unknown"]


@pytest.mark.parametrize(
    ("state", "runtime", "given", "rule"),
    [
        ("complete", {}, {}, ""),
        ("complete", {"name": "crio"}, {}, "runtime-change"),
        ("absent", {"name": "crio"}, {}, ""),
        ("complete", {}, {"kubeops_container_runtime_version": "2.1.9"}, "version-change"),
        (
            "complete",
            {},
            {"kubeops_container_runtime_version": "2.1.9", "container_runtime_allow_version_change": True},
            "",
        ),
        ("absent", {}, {"kubeops_container_runtime_version": "2.1.9"}, ""),
        ("complete", {"managed": False}, {}, ""),
        ("complete", {"managed": False}, {"kubeops_registry_mirrors": {"a": ["https://b"]}}, "configuration-of-others"),
        (
            "absent",
            {},
            {"kubeops_container_runtime_version": "2.1.9", "container_runtime_source": "preinstalled"},
            "preinstalled",
        ),
        (
            "absent",
            {},
            {"kubeops_container_runtime": "docker", "kubeops_container_runtime_version": "29.1.0"},
            "docker-version",
        ),
        (
            "absent",
            {},
            {"kubeops_container_runtime": "docker", "container_runtime_cri_dockerd": "http://m/c.deb"},
            "protected-package",
        ),
    ],
)
def test_refusals_of_a_runtime(state: str, runtime: dict[str, Any], given: dict[str, Any], rule: str) -> None:
    here = node("container_runtime", state, "2.1.4", runtime=runtime, **given)
    if rule:
        with pytest.raises(Refusal) as refused:
            container_runtime_program.plan(here)
        assert refused.value.rule == rule
    else:
        missing = "kubeops_container_runtime_version" in given
        assert container_runtime_program.plan(here) == {"missing": missing, "at_once": int(state == "complete")}


@pytest.mark.parametrize(
    ("state", "managed", "adopt", "expected"),
    [
        ("complete", False, False, True),
        ("complete", True, False, False),
        ("complete", None, False, False),
        ("complete", False, True, False),
        ("absent", False, False, False),
    ],
)
def test_a_member_keeps_the_configuration_of_others(
    state: str, managed: bool | None, adopt: bool, expected: bool
) -> None:
    runtime = {} if managed is None else {"managed": managed}
    here = node("container_runtime", state, "2.1.4", runtime=runtime, container_runtime_adopt=adopt)
    assert container_runtime.externally_managed(here) is expected


@pytest.mark.parametrize(
    ("check_mode", "program", "files", "batches"),
    [
        (False, {}, {"restarts_due": ["containerd"]}, [["cp1"], ["cp2"], ["w1"]]),
        (False, {"changed": True}, {"restarts_due": []}, []),
        (True, {"changed": True}, {"restarts_due": []}, [["cp1"], ["cp2"], ["w1"]]),
        (True, {"skipped": True}, {"skipped": True}, []),
    ],
)
def test_who_restarts_the_runtime(
    check_mode: bool, program: dict[str, Any], files: dict[str, Any], batches: list[list[str]]
) -> None:
    """Check mode installs nothing that a restart could be due for."""
    here = node("container_runtime", "complete", ansible_check_mode=check_mode)
    installed, written = (dict.fromkeys(here.hostvars, result) for result in (program, files))
    assert container_runtime.restarts(here, installed=installed, written=written) == {"batches": batches}


@pytest.mark.parametrize(
    ("state", "given", "stops", "maintenance"),
    [
        ("complete", {}, True, True),
        ("complete", {}, False, False),
        ("partial", {}, None, False),
        ("complete", {"kubeops_container_runtime": "containerd"}, None, False),
        ("complete", {"container_runtime_step": "install"}, None, False),
        ("complete", {"groups": {"control_plane": ["another"]}}, None, False),
    ],
)
def test_a_restart_that_stops_the_control_plane_runs_in_maintenance(
    state: str, given: dict[str, Any], stops: bool | None, maintenance: bool
) -> None:
    """stops: what the dry run finds; None where it must not be needed."""
    here = node("container_runtime", state, **{"kubeops_container_runtime": "docker", **given})
    disrupts = container_runtime.STEPS["container_runtime_restart"].disrupts
    assert disrupts
    found = disrupts(here, lambda: {} if stops is None else {"stops_containers": stops})
    assert (found is not None) is maintenance


@pytest.mark.parametrize(("step", "state"), [("all", "present"), ("install", "present"), ("download", "downloaded")])
def test_packages_of_kubernetes(step: str, state: str) -> None:
    """crictl is installed for operators, in every step."""
    found = kubernetes_packages.packages(host("kubernetes_packages", kubernetes_packages_step=step))
    assert found and found["read_lists"] is (step != "install")
    assert found["packages"] == [
        *({"name": name, "version": "1.36.3", "state": state} for name in ("kubeadm", "kubelet", "kubectl")),
        {"name": "cri-tools"},
    ]
    assert kubernetes_packages.packages(host("kubernetes_packages", kubeops_package_source="bundle")) is None


@pytest.mark.parametrize(
    ("change", "replace", "advice"), [(False, "nothing", "run upgrade_cluster"), (True, "older", "newer")]
)
def test_advice_for_another_version(change: bool, replace: str, advice: str) -> None:
    """Whoever allowed a change is not told to allow it."""
    found = kubernetes_packages.packages(host("kubernetes_packages", kubernetes_packages_allow_version_change=change))
    assert found and found["replace"] == replace and advice in found["advice"]


@pytest.mark.parametrize(
    ("given", "facts", "names"),
    [
        ({}, {}, []),
        ({}, {"python": {"cryptography": None}}, ["python3-cryptography"]),
        ({"node_prep_python_cryptography": False}, {"python": {"cryptography": None}}, []),
        ({"node_prep_time_sync": "install"}, {}, []),
        ({"node_prep_time_sync": "install"}, {"time": {"service": None}}, ["chrony"]),
        ({"node_prep_time_sync": "install"}, {"time": {"service": "ntpd"}}, ["chrony"]),
    ],
)
def test_packages_of_the_distribution(given: dict[str, Any], facts: dict[str, Any], names: list[str]) -> None:
    found = node_prep.packages(node("node_prep", facts={"binaries": {"iptables": {}}, **facts}, **given))
    assert [package["name"] for package in (found or {"packages": []})["packages"]] == names


@pytest.mark.parametrize(
    ("version", "source", "state", "installed"),
    [
        ("1.29.4", "bundle", "absent", True),
        ("v1.31.4", "bundle", "absent", True),
        ("1.32.3", "bundle", "absent", False),
        ("1.29.4", "repository", "absent", False),
        ("1.29.4", "bundle", "complete", False),
    ],
)
def test_an_old_kubeadm_gets_conntrack(version: str, source: str, state: str, installed: bool) -> None:
    facts = {"kubernetes": {"state": state}, "binaries": {"iptables": {}}}
    found = node_prep.packages(node("node_prep", facts=facts, kubeops_version=version, kubeops_package_source=source))
    wanted = [{"name": "conntrack", "dnf_name": "conntrack-tools"}]
    assert (found or {}).get("packages") == (wanted if installed else None)


@pytest.mark.parametrize(
    ("facts", "source", "installed"),
    [
        ({}, "repository", True),
        ({}, "bundle", False),
        ({"missing_kernel_modules": ["ip_vs"]}, "repository", False),
        ({"os": {"id": "debian"}}, "repository", False),
        ({"container": "lxc"}, "repository", False),
        ({"kubernetes": {"state": "complete"}}, "repository", False),
    ],
)
def test_modules_that_a_cloud_image_lacks(facts: dict[str, Any], source: str, installed: bool) -> None:
    cloud = {"kernel": "6.12.0-55.el10.x86_64", "os": {"id": "rocky"}, "missing_kernel_modules": ["br_netfilter"]}
    given = {"kubeops_package_source": source, "kubeops_pod_subnet": ""}
    found = node_prep.kernel_package(node("node_prep", facts={**cloud, "kubernetes": {}, **facts}, **given))
    assert (found or {}).get("packages") == (
        [{"name": f"kernel-modules-extra-{cloud['kernel']}"}] if installed else None
    )


@pytest.mark.parametrize(
    ("mode", "chrony", "due"),
    [
        ("enable", {"loaded": True, "active": True, "enabled": True}, False),
        ("enable", {"loaded": True, "active": False, "enabled": True}, True),
        ("enable", {"loaded": True, "active": True, "enabled": False}, True),
        ("enable", {"loaded": False}, False),
        ("enable", {}, True),
        ("install", {"loaded": False}, True),
        ("ignore", {"loaded": True, "active": False, "enabled": False}, False),
    ],
)
def test_when_the_time_service_is_enabled(mode: str, chrony: dict[str, bool], due: bool) -> None:
    services = {**{name: {"loaded": False} for name in node_prep.TIME_SERVICES}, "chrony": chrony}
    here = node("node_prep", facts={"services": services}, node_prep_time_sync=mode)
    assert (node_prep.time_service(here) is not None) == due


def test_proxies_and_keys(tmp_path: Any) -> None:
    """Files are read on the controller. A proxy with a password would be in the environment of a command."""
    (tmp_path / "k.asc").write_text("key")
    given = {"kubeops_http_proxy": "http://p", "kubeops_https_proxy": "http://user:word@p"}
    found = repositories.access(host("kubernetes_packages", kubeops_repository_key=str(tmp_path / "k.asc"), **given))
    assert found == {
        "keys": {},
        "contents": {"kubeops-kubernetes": "a2V5"},
        "proxies": {"http_proxy": "http://p"},
    }


def test_programs_of_others_are_left_alone() -> None:
    """Also their unit: it may start the kubelet in a way of its own."""
    given = node("kubernetes_packages", kubeops_package_source="preinstalled")
    steps = (kubernetes_packages.packages, kubernetes_packages.bundle, kubernetes_packages.kubelet_unit)
    assert [step(given) for step in steps] == [None, None, None]


@pytest.mark.parametrize(
    ("newer", "replaced"), [([], "nothing"), (["kubeadm"], "any"), (["kubeadm", "kubelet"], "nothing")]
)
def test_only_the_kubeadm_of_a_failed_upgrade_is_downgraded(newer: list[str], replaced: str) -> None:
    binaries = {
        name: {"version": "v1.36.3" if name in newer else "v1.35.6"} for name in ("kubeadm", "kubelet", "kubectl")
    }
    here = node("kubernetes_packages", "complete", kubernetes_packages_version="1.35.6", facts={"binaries": binaries})
    assert (kubernetes_packages.packages(here) or {})["replace"] == replaced


@pytest.mark.parametrize(
    ("binaries", "source", "installed"),
    [({}, "repository", True), ({"iptables": {}}, "repository", False), ({}, "bundle", False)],
)
def test_a_new_node_gets_iptables(binaries: dict[str, Any], source: str, installed: bool) -> None:
    found = node_prep.packages(node("node_prep", facts={"binaries": binaries}, kubeops_package_source=source))
    assert ({"name": "iptables"} in (found or {}).get("packages", ())) == installed
