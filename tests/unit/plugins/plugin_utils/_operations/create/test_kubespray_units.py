# SPDX-License-Identifier: GPL-3.0-or-later
"""The drop-ins that continue Kubespray's reserved cgroups and the kubelet's IP address filter."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import kubespray_units, service_policy
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.nodes import add_nodes
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tests.role_variables import host

FILTER = "[Service]\nIPAddressDeny=any\nIPAddressAllow=localhost 192.0.2.1\n"
THEIRS = {"kubeops_kubeadm_extra": {"ClusterConfiguration": {"certificatesDir": paths.KUBESPRAY_PKI}}}
RESERVED = {"kubeReservedCgroup": "/kube.slice", "systemReservedCgroup": "/system.slice"}
HOSTS = {"cp1": "192.0.2.1", "cp2": "192.0.2.5", "w1": "192.0.2.9"}
ADMITTED = ["10.233.64.0/18", "192.0.2.1/32", "192.0.2.100/32", "192.0.2.5/32", "192.0.2.9/32"]


def node(state: str = "complete", own: str = "", clusters: str = "", **given: Any) -> Host:
    """own, clusters: the kept unit on this node, and on a control plane node."""
    facts = {"kubernetes": {"state": state}, "installation": {"kept_unit": own, "admitted": ["192.0.2.77/32"]}}
    variables = {
        "ansible_facts": {observed.FACT: observed.stamped(facts)},
        observed.LIVE: {"kept_unit": clusters},
        "hostvars": {name: {"ansible_host": address} for name, address in HOSTS.items()},
        "kubeops_pod_subnet": "10.233.64.0/18",
        "kubeops_endpoint": "192.0.2.100:6443",
    }
    return host("node_prep", **{**variables, **given})


def allowed(options: Any) -> list[str]:
    text = next(file["content"] for file in options["files"] if file["path"] == paths.KUBELET_ADDRESSES)
    return [line.removeprefix("IPAddressAllow=") for line in text.splitlines()[2:]]


@pytest.mark.parametrize(
    ("state", "own", "clusters", "written"),
    [
        ("absent", "", FILTER, [paths.KUBELET_KEPT, paths.KUBELET_ADDRESSES]),
        ("absent", "", "[Unit]\nWants=rpc-statd.service\n", [paths.KUBELET_KEPT]),
        ("absent", "", "", []),
        ("complete", FILTER, "", [paths.KUBELET_ADDRESSES]),
        ("complete", "", FILTER, []),
    ],
)
def test_only_a_new_node_inherits_the_unit(state: str, own: str, clusters: str, written: list[str]) -> None:
    assert list(kubespray_units.files(node(state, own, clusters))) == written


def test_the_filter_admits_hosts_endpoint_and_pods_and_keeps_old_addresses_during_a_change() -> None:
    here = node(own=FILTER)
    assert allowed(service_policy.of_node(here)) == allowed(kubespray_units.admit(here)) == ADMITTED
    assert allowed(kubespray_units.admit_both(here)) == sorted([*ADMITTED, "192.0.2.77/32"])
    assert (kubespray_units.admit(node()), kubespray_units.admit_both(node())) == (None, None)


def test_existing_nodes_admit_a_joining_control_plane() -> None:
    assert add_nodes.filtering(node("absent", kubeops_joining=["cp2"])) == {}
    plan = add_nodes.filtering(node("absent", clusters=FILTER, kubeops_joining=["cp2"]))
    assert plan["filters"] == ["cp1", "w1"]
    existing = host("node_prep", "w1", kubeops_joining=["cp2"])
    assert allowed(kubespray_units.admit_joining(existing, plans={"cp2": plan})) == ADMITTED


def test_reserved_cgroups_exist_before_the_kubelet_and_hold_the_runtime() -> None:
    here = node(kubeops_kubelet_config=RESERVED, **THEIRS)
    kubelet, runtime = (kubespray_units.CGROUPS.format(unit=unit) for unit in ("kubelet", "containerd"))
    texts = kubespray_units.files(here)
    assert "/sys/fs/cgroup/cpuset/system.slice" in texts[kubelet] and "\nWants=kube.slice\n" in texts[kubelet]
    assert texts[runtime].endswith("[Service]\nSlice=kube.slice\n")
    services = service_policy.of_node(here)["services"]
    assert [(one["name"], one["state"]) for one in services] == [
        ("kubelet", "untouched"), ("containerd.service", "untouched")
    ]  # fmt: skip


@pytest.mark.parametrize("given", [{"kubeops_kubelet_config": RESERVED}, THEIRS])
def test_other_clusters_get_no_drop_in(given: dict[str, Any]) -> None:
    assert kubespray_units.files(node(**given)) == {}


def test_a_rebuild_restores_the_filter_only_with_the_new_addresses() -> None:
    backed_up = {paths.CA_CERT: "ca", paths.KUBELET_KEPT: FILTER}
    restored = kubespray_units.restored(node("absent"), backed_up)
    assert restored == {**backed_up, **kubespray_units.files(node("absent", clusters=FILTER))} != backed_up
    assert kubespray_units.restored(node("absent", kubeops_endpoint="api:6443"), backed_up) == {paths.CA_CERT: "ca"}
    assert kubespray_units.restored(node("absent"), {paths.CA_CERT: "ca"}) == {paths.CA_CERT: "ca"}
