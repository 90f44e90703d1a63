# SPDX-License-Identifier: GPL-3.0-or-later
"""Kubespray's variables: their translation, preflight's findings, and the written inventory."""

from __future__ import annotations

from datetime import date
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import playbook_inputs
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.kubespray import (
    defaults,
    names,
    table,
    translation,
)
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory, Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.playbooks import BY_NAME
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.adopt import (
    fixed_settings,
    from_kubespray,
    inventory_files,
)
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory import rules
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight import rules_kubespray
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight.model import Observed
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import kubespray_variables

AROUND = Surroundings(date(2026, 9, 1))
GROUPS = {"kube_control_plane": ["cp1"], "control_plane": ["cp1"], "workers": ["w1"], "etcd": ["cp1"]}
OURS: dict[str, dict[str, Any]] = {
    "cp1": {"ansible_host": "192.0.2.11", "kubeops_version": "1.36.3", "etcd_data_dir": "/var/lib/etcd"},
    "w1": {"ansible_host": "192.0.2.21", "kubeops_version": "1.36.3"},
}
THEIRS = {
    "etcd_deployment_type": "kubeadm", "kube_network_plugin": "flannel", "kube_pods_subnet": "10.233.64.0/18",
    "kube_service_addresses": "10.233.0.0/18", "cluster_name": "shop.internal", "container_manager": "crio",
    "kube_encrypt_secret_data": True, "kubernetes_audit": "true", "kube_proxy_mode": "ipvs",
    "kube_proxy_strict_arp": True, "kubelet_max_pods": "200", "system_cpu_reserved": "500m",
    "kube_network_node_prefix": 23, "kube_feature_gates": ["ContextualLogging=true"],
    "node_labels": {"gpu": True}, "node_taints": ["gpu=true:NoSchedule"],
}  # fmt: skip


def findings(theirs: dict[str, Any], ours: dict[str, Any] | None = None, state: str = "absent") -> list[Any]:
    inventory = Inventory(GROUPS, {host: {**own, **(ours or {})} for host, own in OURS.items()})
    facts = {"cp1": {"kubernetes": {"state": state}}} if state else {}
    return list(rules_kubespray.check(Observed(inventory, AROUND, facts), {"cp1": theirs}))


@pytest.mark.parametrize(
    ("theirs", "ours"),
    [
        ({"kube_version": "v1.35.4"}, {"kubeops_version": "1.35.4"}),
        ({"cluster_name": "a", "dns_domain": "b"}, {"kubeops_cluster_name": "a", "kubeops_dns_domain": "b"}),
        ({"calico_ipip_mode": "CrossSubnet"}, {"kubeops_calico_encapsulation": "ipip-cross-subnet"}),
        ({"calico_mtu": 1400, "kube_network_plugin": "flannel"}, {"kubeops_cni": "flannel"}),
        (
            {"peer_with_router": True, "peers": [{"router_id": "192.0.2.1", "as": "65000", "scope": "global"}]},
            {"kubeops_calico_bgp_peers": [{"address": "192.0.2.1", "as_number": 65000}]},
        ),
        ({"dns_etchosts": "192.0.2.8 a b # c\n\n"}, {"kubeops_dns_hosts": {"a": "192.0.2.8", "b": "192.0.2.8"}}),
        (
            {"coredns_external_zones": [{"zones": ["corp.example"], "nameservers": ["192.0.2.53"]}]},
            {"kubeops_dns_stub_zones": {"corp.example": ["192.0.2.53"]}},
        ),
        ({"kube_network_plugin": "cni"}, {"kubeops_cni": "none"}),
        ({"kube_pods_subnet_ipv6": "fd00::/56"}, {"kubeops_pod_subnet": "10.233.64.0/18"}),
        ({"node_taints": ["a=:NoExecute"]}, {"kubeops_node_taints": [{"key": "a", "effect": "NoExecute"}]}),
        ({"kube_encrypt_secret_data": "False", "kubelet_max_pods": 110, "kube_oidc_url": "https://a"}, {}),
        (
            {"loadbalancer_apiserver": {"address": "2001:db8::1", "port": 8383}},
            {"kubeops_endpoint": "[2001:db8::1]:8383", "kubeops_load_balancer": "external"},
        ),
        (
            {"kube_vip_enabled": True, "kube_vip_controlplane_enabled": True, "kube_vip_address": "192.0.2.100"},
            {"kubeops_endpoint": "192.0.2.100:8443", "kubeops_vip": "192.0.2.100"},
        ),
        (
            {"containerd_registries_mirrors": [{"prefix": "docker.io", "mirrors": [{"host": "https://m"}]}]},
            {"kubeops_registry_mirrors": {"docker.io": ["https://m"]}},
        ),
    ],
)
def test_values(theirs: dict[str, Any], ours: dict[str, Any]) -> None:
    assert translation.combined(translation.translated(theirs)) == ours


def test_dual_stack_takes_the_defaults_of_kubespray() -> None:
    found = translation.combined(translation.translated({"ipv6_stack": True}))
    assert found["kubeops_pod_subnet"] == "10.233.64.0/18,fd85:ee78:d8a6:8607::1:0/112"
    assert found["kubeops_controller_manager_extra_args"]["node-cidr-mask-size-ipv6"] == "120"


def test_the_tables_name_variables_that_exist() -> None:
    words = {word for __, text in names.INSTEAD for word in text.split() if "_" in word}
    assert {*words, *(one.name for one in table.ENTRIES)} - playbook_inputs.known() - {*BY_NAME} == {""}
    assert [name for name in table.SOURCES if not names.is_theirs(name)] == []


def test_a_new_cluster_is_refused_without_the_irreversible_settings() -> None:
    errors = [one for one in findings(THEIRS) if one.level == "error"]
    assert {one.variable for one in errors} == {
        "etcd_deployment_type", "kube_pods_subnet", "kube_service_addresses", "cluster_name", "container_manager",
        "kube_network_node_prefix",
    }  # fmt: skip
    assert "write kubeops_pod_subnet: 10.233.64.0/18" in [one.fix for one in errors]


@pytest.mark.parametrize("state", ["complete", "partial", ""])
def test_a_cluster_that_may_exist_is_not_blocked(state: str) -> None:
    found = findings(THEIRS, state=state)
    assert {one.level for one in found} == {"warning"}
    assert not [one for one in found if "write kubeops_pod_subnet" in one.fix]


def test_our_variable_decides() -> None:
    assert [one.level for one in findings({"kube_network_plugin": "cilium"}, {"kubeops_cni": "flannel"})] == ["warning"]
    assert findings({"kube_network_plugin": "kube-ovn"}, {"kubeops_cni": "none"}) == []


@pytest.mark.parametrize(
    "theirs",
    [
        {"kube_network_plugin": "kube-ovn"},
        {"kube_pods_subnet": translation.Unreadable("undefined")},
        {"kube_external_ca_mode": True},
    ],
)
def test_what_is_irreversible_and_has_no_translation_is_refused(theirs: dict[str, Any]) -> None:
    assert [(one.rule, one.variable) for one in findings(theirs)] == [("kubespray.irreversible", *theirs)]


def test_a_control_plane_node_keeps_its_own_taint() -> None:
    assert "node-role.kubernetes.io/control-plane" in findings({"node_taints": ["a:NoSchedule"]})[0].fix


def test_other_variables_are_named_and_secrets_are_not_shown() -> None:
    theirs = {
        "https_proxy": "http://me:secret@proxy", "containerd_registry_auth": [{"password": "secret"}], "ndots": 5,
        "metallb_enabled": False, "kube_ovn_mtu": 1400,
    }  # fmt: skip
    written = str(inventory_files.texts(from_kubespray.adopted(GROUPS, dict.fromkeys(OURS, theirs), OURS), {}))
    for text in (str(findings(theirs)), written):
        assert all(name in text for name in ("kubeops_https_proxy", "kubeops_registry_auth", "ndots"))
        assert "secret" not in text
    assert not any(word in str(findings(theirs)) for word in ("metallb", "kube_ovn")), "they have no effect anyway"


@pytest.mark.parametrize("etcd", ["kubeadm", "host"])
def test_preflight_has_nothing_left_to_say_about_the_written_inventory(etcd: str) -> None:
    theirs = {host: {**THEIRS, "etcd_deployment_type": etcd} for host in OURS}
    inventory = fixed_settings.inventory(from_kubespray.adopted(GROUPS, theirs, OURS))
    assert bool(inventory.group("etcd")) == (etcd == "host")
    assert [one for one in rules.check(inventory, AROUND) if one.level == "error"] == []
    facts = {"cp1": {"kubernetes": {"state": "absent"}}}
    assert list(rules_kubespray.check(Observed(inventory, AROUND, facts), theirs)) == []


def test_only_their_variables_are_read() -> None:
    variables = {"cluster_name": "shop", "ndots": 5, "etcd_data_dir": "/data", "backup_user": "me"}
    found = kubespray_variables.Reader(None, {"hostvars": {"cp1": variables}}, ["cluster_name"]).of_host("cp1")
    assert found == {"cluster_name": translation.Encrypted("shop"), "ndots": 5}


@pytest.mark.parametrize(
    ("groups", "expected"),
    [
        ({"kube_control_plane": ["a"], "kube_node": ["a", "b"], "etcd": ["e"]}, ["a", "b"]),
        ({"kube_control_plane": ["a"], "kube_node": ["b"], "k8s_cluster": ["a", "b"]}, []),
        ({"kube_control_plane": ["a"], "kube_worker": ["b"]}, []),
        ({"control_plane": ["a"], "kube_node": ["b"]}, []),
    ],
)
def test_nodes_get_the_variables_of_k8s_cluster(groups: dict[str, list[str]], expected: list[str]) -> None:
    assert names.implicit_members(groups) == expected


@pytest.mark.parametrize(
    ("name", "default", "other"),
    [
        ("kube_cert_dir", "{{ kube_config_dir }}/ssl", "{{ kube_config_dir }}/pki"),
        ("ndots", "2", 5),
        ("deploy_coredns", True, False),
        ("kube_api_anonymous_auth", "true", False),
        ("kube_vip_services_enabled", False, True),
    ],
)
def test_only_what_differs_from_kubesprays_defaults_is_listed(name: str, default: object, other: object) -> None:
    assert translation.untranslated({name: default}) == {}
    assert translation.untranslated({name: other}) == {"": [name]}


def test_losses_are_named_with_protections_first() -> None:
    assert list(defaults.losses(["kube_vip_services_enabled", "ndots", "calico_wireguard_enabled"])) == [
        "Not provided: encryption of traffic between pods (calico_wireguard_enabled).",
        "Not provided: addresses for Services of type LoadBalancer (kube_vip_services_enabled).",
    ]
