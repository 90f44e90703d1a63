# SPDX-License-Identifier: GPL-3.0-or-later
"""Inventories written for other tools, and hosts that nobody gave a role."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import groups
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.groups import joined, joining, translation

Groups = dict[str, list[str]]


@pytest.mark.parametrize(
    ("given", "control_planes", "workers"),
    [
        pytest.param(
            {"kube_control_plane": ["a"], "etcd": ["a"], "kube_node": ["b", "c"], "k8s_cluster": ["a", "b", "c"]},
            ["a"],
            ["b", "c"],
            id="Kubespray",
        ),
        pytest.param({"kube-master": ["a"], "kube-node": ["b"]}, ["a"], ["b"], id="Kubespray of old"),
        pytest.param({"kube_control_plane": ["a"], "kube_worker": ["b"]}, ["a"], ["b"], id="kubekey"),
        pytest.param({"kube_control_plane": ["a"], "etcd": ["a"]}, ["a"], [], id="without workers"),
        pytest.param({"k3s_cluster": ["a", "b"], "server": ["a"], "agent": ["b"]}, ["a"], ["b"], id="k3s-ansible"),
        pytest.param({"server": ["a"], "agent": ["b"]}, [], [], id="words that may mean anything"),
        pytest.param({"control_plane": ["a"], "kube_node": ["b"]}, ["a"], [], id="an inventory of ours"),
    ],
)
def test_groups_of_other_tools(given: Groups, control_planes: list[str], workers: list[str]) -> None:
    found = joined(given, joining(given, translation(given, {}), {}))
    assert (found.get("control_plane", []), found.get("workers", [])) == (control_planes, workers)


def test_one_variable_names_any_group() -> None:
    given = {"control_plane": ["a"], "compute": ["b"], "gpu": ["c"]}
    names = translation(given, {"workers": ["compute", "gpu"]})
    assert joined(given, joining(given, names, {}))["workers"] == ["b", "c"]
    assert translation(given, {"workers": "compute"}) == {"workers": ["compute"]}


@pytest.mark.parametrize(
    ("own", "expected"),
    [
        ({}, {}),
        ({"ip": "10.3.0.1", "access_ip": "192.0.2.1"}, {"kubeops_node_ip": "10.3.0.1"}),
        ({"access_ip": "192.0.2.1"}, {"kubeops_node_ip": "192.0.2.1"}),
        ({"ip": "10.3.0.1", "kubeops_node_ip": "10.4.0.1"}, {}),
    ],
)
def test_addresses_of_kubespray(own: dict[str, Any], expected: dict[str, Any]) -> None:
    given = {"kube_control_plane": ["a"], "kube_node": ["b"]}
    (first, __) = joining(given, translation(given, {}), {"a": own})
    assert first.variables == expected


def test_etcd_beside_the_api_server_has_a_directory_of_its_own() -> None:
    given = {"kube_control_plane": ["a"], "kube_node": ["b"], "etcd": ["a"]}
    assert [new.variables for new in joining(given, translation(given, {}), {})] == [
        {"etcd_data_dir": groups.ETCD_BESIDE},
        {},
    ]
    (first, __) = joining(given, translation(given, {}), {"a": {"etcd_data_dir": "/srv/etcd"}})
    assert first.variables == {}


def test_a_control_plane_that_is_a_worker_too_runs_pods() -> None:
    given = {"kube_control_plane": ["a", "b"], "kube_node": ["b", "c"]}
    found = joining(given, translation(given, {}), {})
    assert [(new.host, new.group) for new in found] == [
        ("a", "control_plane"),
        ("b", "control_plane"),
        ("c", "workers"),
    ]
    assert [new.variables for new in found] == [{}, {"kubeops_node_taints": []}, {}]


@pytest.mark.parametrize(
    ("name", "meant"),
    [
        ("kube_control_plane", "control_plane"),
        ("k8s-masters", "control_plane"),
        ("k8s_workers", "workers"),
        ("agent", "workers"),
        ("compute", "workers"),
        ("kubernetes_nodes", "workers"),
        ("windows-nodes", "windows_workers"),
        ("loadbalancers", "load_balancers"),
        ("worker", "workers"),
        ("web", None),
        ("workers", None),
        ("all", None),
    ],
)
def test_what_a_name_was_meant_to_be(name: str, meant: str | None) -> None:
    assert groups.meant_group(name) == meant


def test_every_host_without_a_role_is_named_once_with_the_group_that_says_most() -> None:
    given = {
        "all": ["localhost", "m1", "w1", "w2", "db"],
        "ungrouped": ["db"],
        "control_plane": ["m1"],
        "amsterdam": ["m1", "w1", "w2"],
        "k8s_workers": ["w1", "w2"],
    }
    assert groups.without_role(given) == {"k8s_workers": ["w1", "w2"], "": ["db"]}
