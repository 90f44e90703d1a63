# SPDX-License-Identifier: GPL-3.0-or-later
"""Kubespray's settings become variables, or are refused."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.adopt import (
    carried,
    carried_etcd,
    carried_kubelet,
    carried_model,
    carried_patches,
    carried_runtime,
    take_over_refusals,
)

from tests import kubespray_cluster as theirs

Change = Callable[[dict[str, Any]], Any]
PORTS = {"plugins": {theirs.RUNTIME: {"enable_unprivileged_ports": False}}}


def seen(change: Change = dict, hosts: Any = tuple(theirs.ADDRESSES), **given: Any) -> carried_model.Seen:
    found = {host: theirs.found(host) for host in theirs.ADDRESSES}
    for host in hosts:
        change(found[host])
    own = [*theirs.CONTROL_PLANES, *theirs.ADDRESSES.values()]
    return carried_model.Seen(found, found["cp0"]["cluster"], {**theirs.VARIABLES, **given}, own_names=own)


def kubelet(**fields: Any) -> Change:
    return lambda found: found.update(kubelet=theirs.kubelet("w3", **fields))


def runtime(**values: Any) -> Change:
    return lambda found: found["runtime"].update(values)


def plugin(name: str, **values: Any) -> Change:
    return lambda found: found["runtime"]["config"]["plugins"][name].update(values)


def mirror(server: str = "https://quay.io", **values: Any) -> Change:
    return runtime(registries={"quay.io": {"server": server, "mirrors": [{"url": theirs.MIRROR, **values}]}})


def test_the_default_cluster() -> None:
    local = {"imageTag": "3.5.29-0", "serverCertSANs": ["etcd.kube-system"]}
    assert carried.variables(seen()) == {
        "kubeops_endpoint": "127.0.0.1:8443",
        "kubeops_kubelet_config": {
            "clusterDNS": ["169.254.25.10"],
            "kubeReserved": theirs.RESERVED,
            "protectKernelDefaults": True,
        },
        "node_prep_sysctls_extra": carried_kubelet.KERNEL_DEFAULTS,
        "kubeops_external_etcd": {},
        "kubeops_etcd_extra_args": {"election-timeout": "5000"},
        "kubeops_kubeadm_extra": {
            "ClusterConfiguration": {"certificatesDir": "/etc/kubernetes/ssl", "etcd": {"local": local}}
        },
        "container_runtime_config_overrides": PORTS,
        "kubeops_registry_mirrors": {"quay.io": [theirs.MIRROR]},
        "kubeops_addons": ["coredns", "kube-proxy"],
    }


@pytest.mark.parametrize("done", [(), ("kubelet",), ("kubelet", "runtime"), ("kubelet", "runtime", "etcd")])
@pytest.mark.parametrize("hosts", [("cp0",), tuple(theirs.ADDRESSES)])
def test_a_repeated_run_changes_no_variable(done: tuple[str, ...], hosts: tuple[str, ...]) -> None:
    again = seen(lambda found: found.update(dict.fromkeys(done)), hosts, **carried.variables(seen()))
    assert carried.variables(again) == {}


@pytest.mark.parametrize(
    ("change", "variable", "value"),
    [
        (kubelet(failSwapOn=False), "kubeops_swap", "tolerate"),
        (kubelet(serverTLSBootstrap=True), "kubeops_kubelet_serving_certificates", True),
        (
            plugin(theirs.IMAGES, pinned_images={"sandbox": "a.example/pause:3"}),
            "container_runtime_sandbox_image",
            "a.example/pause:3",
        ),
        (mirror(skip_verify=True), carried_model.MIRRORS, {"quay.io": [{"url": theirs.MIRROR, "skip_verify": True}]}),
        (mirror("https://b.example"), carried_model.MIRRORS, {"quay.io": [theirs.MIRROR, "https://b.example"]}),
        (mirror(theirs.MIRROR), carried_model.MIRRORS, {"quay.io": [theirs.MIRROR]}),
    ],
)
def test_a_setting_gets_its_own_variable(change: Change, variable: str, value: Any) -> None:
    assert carried.variables(seen(change))[variable] == value


@pytest.mark.parametrize(("name", "value"), [("maxPods", 200), ("address", "::"), ("resolvConf", "/etc/other")])
def test_a_kubelet_setting_of_the_operator_is_kept(name: str, value: Any) -> None:
    assert carried.variables(seen(kubelet(**{name: value})))["kubeops_kubelet_config"][name] == value


def test_the_cgroup_driver_is_the_kubelets_and_not_the_one_that_the_cluster_stores() -> None:
    def cgroupfs(found: dict[str, Any]) -> None:
        kubelet(cgroupDriver="cgroupfs")(found)
        plugin(theirs.RUNTIME, containerd={"runtimes": {"runc": {"options": {"SystemdCgroup": False}}}})(found)

    assert carried.variables(seen(cgroupfs))["kubeops_cgroup_driver"] == "cgroupfs"


def test_another_data_directory_is_kept() -> None:
    found = seen(lambda one: one["etcd"]["flags"].update({"data-dir": "/data/etcd/"}), theirs.CONTROL_PLANES)
    extra = carried.variables(found)["kubeops_kubeadm_extra"]
    assert extra["ClusterConfiguration"]["etcd"]["local"]["dataDir"] == "/data/etcd"


@pytest.mark.parametrize(
    ("change", "said", "answer"),
    [
        (kubelet(maxPods=200), "maxPods (w3)", {"kubeops_kubelet_config": {"maxPods": 200}}),
        (runtime(logins=["registry-1.docker.io"]), "credentials", {"kubeops_registry_auth": {"docker.io": {}}}),
        (runtime(proxy=True), "HTTP proxy", {"kubeops_https_proxy": "http://proxy:3128"}),
        (mirror(header=True), "it has header", {carried_model.MIRRORS: {"quay.io": ["https://c.example"]}}),
        (mirror(capabilities=["pull"]), "capabilities", {carried_model.MIRRORS: {"quay.io": ["https://c.example"]}}),
        (mirror(override_path=True), "override_path", {carried_model.MIRRORS: {"quay.io": ["https://c.example"]}}),
    ],
)
def test_what_would_be_lost_is_refused_until_the_inventory_decides(change: Change, said: str, answer: Any) -> None:
    with pytest.raises(Refusal) as refusal:
        carried.variables(seen(change, ["w3"]))
    assert said in str(refusal.value)
    assert carried.variables(seen(change, ["w3"], **answer))


def test_a_hosts_own_overrides_must_be_complete() -> None:
    found = seen(plugin(theirs.RUNTIME, enable_cdi=True), ["w3"])
    own = {"plugins": {theirs.RUNTIME: {"enable_cdi": True}}}
    with pytest.raises(Refusal, match="enable_unprivileged_ports"):
        carried.variables(replace(found, own_overrides={"w3": own}))
    own["plugins"][theirs.RUNTIME]["enable_unprivileged_ports"] = False
    assert carried.variables(replace(found, own_overrides={"w3": own}))[carried_model.OVERRIDES] == PORTS


def test_a_coredns_that_stays_keeps_its_pin_and_is_named() -> None:
    found = seen(lambda one: one["cluster"].update(coredns={"stays": "it is special"}), ["cp0"])
    values = carried.variables(found)
    assert "kubeops_addons" not in values
    assert values["kubeops_kubeadm_extra"]["ClusterConfiguration"]["dns"] == {"imageTag": "v1.12.0"}
    assert "because it is special" in " ".join(carried.notes(found))


@pytest.mark.parametrize(
    ("running", "default", "tag"),
    [
        ("3.5.21", "3.5.21-0", ""),
        ("3.5.16", "3.5.21-0", ""),
        ("3.5.29", "3.5.21-0", "3.5.29-0"),
        ("3.5.29", "3.6.5-0", "3.5.29-0"),
        ("3.6.10", "3.6.6-0", "3.6.10-0"),
    ],
)
def test_etcd_keeps_its_minor_version_and_is_never_downgraded(running: str, default: str, tag: str) -> None:
    assert carried_etcd.etcd_tag(running, default) == tag


@pytest.mark.parametrize(
    ("member", "interrupted", "services", "said"),
    [
        ({}, False, theirs.CONTROL_PLANES, ""),
        ({}, False, ("cp0", "cp1"), "no etcd member runs on cp2"),
        ({"healthy": False}, False, theirs.CONTROL_PLANES, "etcd-cp1 are not healthy"),
        ({"healthy": False}, True, theirs.CONTROL_PLANES, ""),
        ({"peer_urls": ["https://192.0.2.7:2380"]}, False, theirs.CONTROL_PLANES, "not at the address"),
    ],
)
def test_etcds_members(member: dict[str, Any], interrupted: bool, services: tuple[str, ...], said: str) -> None:
    found = {name: theirs.found(name)["etcd"] for name in services}
    found["cp0"]["members"][1].update(member)
    found["cp1"]["interrupted"] = interrupted
    addresses = {name: theirs.ADDRESSES[name] for name in theirs.CONTROL_PLANES}
    problems = [text for failed, text, _fix in take_over_refusals.etcd_problems(addresses, found, ()) if failed]
    assert [said in text for text in problems] == ([True] if said else [])


def test_only_the_etcd_flags_are_not_manual_edits() -> None:
    etcd = {"flags": {"etcd-certfile": ["/a"]}, "volumes": {"etcd-certs-0": {}}}
    manual = {"cp0": {"kube-apiserver": etcd}, "cp1": {"kube-apiserver": {"flags": {"v": ["4"], **etcd["flags"]}}}}
    left = {"kube-apiserver": {"flags": {"v": ["4"]}, "volumes": {}}}
    assert take_over_refusals.manual_settings(manual) == {"cp0": {}, "cp1": left}


def test_an_address_filter_is_announced_and_must_be_on_the_control_planes() -> None:
    def filtered(found: dict[str, Any]) -> None:
        found["kept_unit"] = "[Service]\nIPAddressDeny=any\n"

    assert carried.variables(seen(filtered)) == carried.variables(seen())
    assert [note for note in carried.notes(seen(filtered)) if "IP address filter" in note]
    with pytest.raises(Refusal, match="lock out"):
        carried.variables(seen(filtered, ["w3"]))


def test_hosts_keep_their_own_reservations_and_new_ones_get_a_workers() -> None:
    worker = kubelet(kubeReserved={**theirs.RESERVED, "memory": "1Gi"}, systemReserved={"cpu": "1"})
    found = seen(worker, ["w3", "cp1"])
    found.found["cp1"]["kubelet"] = theirs.kubelet("cp1", kubeReserved={**theirs.RESERVED, "memory": "2Gi"})
    shared, own = carried.variables(found)["kubeops_kubelet_config"], carried_kubelet.own_reservations(found)
    assert (shared["kubeReserved"]["memory"], shared["systemReserved"]) == ("1Gi", {"cpu": "1"})
    assert {host: fields["kubeReserved"] for host, fields in own.items()} == {
        "cp0": {"memory": theirs.RESERVED["memory"]},
        "cp1": {"memory": "2Gi"},
        "cp2": {"memory": theirs.RESERVED["memory"]},
    }
    assert own["cp0"]["systemReserved"] == {"cpu": "0"}
    assert (
        carried_kubelet.own_reservations(replace(found, given={**found.given, "kubeops_kubelet_config": shared})) == {}
    )
    assert carried_kubelet.own_reservations(seen()) == {}


def test_a_host_with_another_runtime_gets_its_own_overrides():
    nvidia = {"runtimes": {"nvidia": {"options": {"BinaryName": "/usr/bin/nvidia-container-runtime"}}}}
    found = seen(lambda node: node["runtime"]["config"]["plugins"].update(gpu=nvidia), ["w3"])
    own = carried_runtime.own_overrides(found)
    assert carried.variables(found)[carried_model.OVERRIDES] == PORTS
    assert own == {"w3": {"plugins": {**PORTS["plugins"], "gpu": nvidia}}}
    again = replace(found, given={**found.given, **carried.variables(found)}, own_overrides=own)
    assert (carried.variables(again), carried_runtime.own_overrides(again)) == ({}, {})


def test_etcds_metrics_port_is_kept_unless_it_would_become_public():
    def metrics(node):
        flags = node["etcd"]["flags"]
        own = flags["advertise-client-urls"].replace("https", "http").replace("2379", "2381")
        flags[carried_etcd.METRICS] = f"{own},http://127.0.0.1:2381"

    found = seen(metrics, theirs.CONTROL_PLANES)
    assert carried.variables(found)["kubeops_etcd_extra_args"][carried_etcd.METRICS] == "http://0.0.0.0:2381"
    with pytest.raises(Refusal, match="public address"):
        carried.variables(replace(found, public=True))
    decided = seen(
        metrics, theirs.CONTROL_PLANES, kubeops_etcd_extra_args={carried_etcd.METRICS: "http://127.0.0.1:2381"}
    )
    flags = carried.variables(replace(decided, public=True))["kubeops_etcd_extra_args"]
    assert flags[carried_etcd.METRICS] == "http://127.0.0.1:2381"


@pytest.mark.parametrize(("tag", "etcd"), [("v3.5.16", None), ("v3.6.10", {"local": {"imageTag": "3.6.10-0"}})])
def test_an_etcd_that_kubeadm_runs_already_gets_kubeadms_image(tag, etcd):
    extra = {"ClusterConfiguration": {"etcd": {"local": {"imageRepository": "quay.io/coreos", "imageTag": tag}}}}
    found = seen(lambda node: node.update(etcd=None), kubeops_kubeadm_extra=extra)
    found = replace(found, cluster={**found.cluster, "etcd_tag": "3.5.21-0"})
    assert carried.variables(found)["kubeops_kubeadm_extra"].get("ClusterConfiguration", {}).get("etcd") == etcd


SCHEDULER = {"kube-scheduler0+strategic.yaml": "metadata: {labels: {team: hush}}\n"}


def patched(texts: Mapping[str, str | None]) -> Change:
    return lambda found: found.update(patches={f"/patches/{name}": text for name, text in texts.items()})


def test_only_patches_that_are_in_effect_are_carried() -> None:
    idle = {"kubeletconfiguration1+merge.yaml": None, "etcd2+json.yaml": "[]", "kube-scheduler.yaml.old": ""}
    change = patched({**SCHEDULER, **idle})
    assert carried_patches.wanted(seen(change), ()) == SCHEDULER
    assert carried_patches.wanted(seen(change, kubeops_patches="/mine"), ()) == {}


@pytest.mark.parametrize(
    ("found", "secrets", "evidence"),
    [
        (seen(patched(SCHEDULER), ["cp0", "cp1"]), (), "those of cp2 differ"),
        (seen(patched(dict.fromkeys(SCHEDULER))), (), "strategic.yaml on cp0 may contain credentials"),
        (seen(patched(SCHEDULER)), ("hush",), "may contain credentials"),
    ],
)
def test_patches_that_are_left_to_the_user(found: carried_model.Seen, secrets: tuple[str], evidence: str) -> None:
    with pytest.raises(Refusal, match=evidence):
        carried_patches.wanted(found, secrets)


def test_patches_are_written_once_and_never_replaced(tmp_path: Path) -> None:
    runs = [carried_patches.write(str(tmp_path), SCHEDULER, check=check) for check in (True, False, False)]
    assert [run.changed for run in runs] == [True, True, False]
    with pytest.raises(Refusal, match="has other patches"):
        carried_patches.write(str(tmp_path), {"kube-apiserver.yaml": ""}, check=True)
