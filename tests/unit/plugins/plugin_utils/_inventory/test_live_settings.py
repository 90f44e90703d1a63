# SPDX-License-Identifier: GPL-3.0-or-later
"""What an inventory does not set stays as the live cluster has it."""

from __future__ import annotations

from copy import deepcopy
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import config
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import live_settings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.live_settings import (
    LiveCluster,
    Registered,
    kept,
)

RECORDED = Path(__file__).parents[3] / "fixtures" / "kubeadm" / "1.36.3" / "config_print_init_defaults.txt"
DEFAULTS = {document["kind"]: document for document in yaml.safe_load_all(RECORDED.read_text(encoding="utf-8"))}
PLAIN = {**DEFAULTS["ClusterConfiguration"], "kubernetesVersion": "v1.36.3"}
PLAIN["networking"] = {**PLAIN["networking"], "podSubnet": "10.244.0.0/16"}
KUBELET = DEFAULTS["KubeletConfiguration"]
PROXY = {**DEFAULTS["KubeProxyConfiguration"], "clusterCIDR": "10.244.0.0/16"}
# As kubeadm init makes it without any setting.
LIVE = LiveCluster(cluster=PLAIN, kubelet=KUBELET, kube_proxy=PROXY, defaults=DEFAULTS, network="flannel")
AUDIT = [{"name": "audit-policy-file", "value": "/etc/kubernetes/audit.yaml"}, {"name": "event-ttl", "value": "3h"}]
VOLUME = {"name": "policy", "hostPath": "/etc/kubernetes/audit.yaml", "mountPath": "/etc/kubernetes/audit.yaml"}


def test_a_cluster_that_has_the_defaults_needs_nothing() -> None:
    assert kept(LIVE, {}) == {}


def test_the_proxy_mode_that_kubeadm_fills_in_is_not_a_setting() -> None:
    """Since 1.37, Default in cmd/kubeadm/app/componentconfigs/kubeproxy.go does that for init and upgrade alike."""
    defaults = {**DEFAULTS, "KubeProxyConfiguration": {**DEFAULTS["KubeProxyConfiguration"], "mode": "iptables"}}
    upgraded = replace(LIVE, kube_proxy={**PROXY, "mode": "iptables"}, defaults=defaults)
    given = {"kubeops_kube_proxy_config": {}}
    assert (kept(upgraded, {}), kept(upgraded, given), live_settings.taken_away(upgraded, given)) == ({}, {}, {})


@pytest.mark.parametrize(
    ("part", "setting", "variable", "value"),
    [
        ("cluster", {"networking": {**PLAIN["networking"], "podSubnet": "10.10.0.0/16"}}, "pod_subnet", "10.10.0.0/16"),
        ("cluster", {"imageRepository": "registry.example/k8s"}, "image_repository", "registry.example/k8s"),
        ("cluster", {"controlPlaneEndpoint": "k8s.example:6443"}, "endpoint", "k8s.example:6443"),
        ("cluster", {"apiServer": {"certSANs": ["k8s.example"]}}, "api_server_extra_sans", ["k8s.example"]),
        ("cluster", {"scheduler": {"extraArgs": {"v": "2"}}}, "scheduler_extra_args", {"v": "2"}),
        (
            "cluster",
            {"certificateValidityPeriod": "4380h0m0s"},
            "kubeadm_extra",
            {"ClusterConfiguration": {"certificateValidityPeriod": "4380h0m0s"}},
        ),
        (
            "cluster",
            {"etcd": {"local": {"dataDir": "/var/lib/etcd", "imageTag": "3.6.11-0"}}},
            "kubeadm_extra",
            {"ClusterConfiguration": {"etcd": {"local": {"imageTag": "3.6.11-0"}}}},
        ),
        (
            "cluster",
            {"etcd": {"external": {"endpoints": ["https://e:2379"], "caFile": "/etc/ssl/etcd/ssl/ca.pem"}}},
            "external_etcd",
            {"endpoints": ["https://e:2379"], "ca_file": "/etc/ssl/etcd/ssl/ca.pem", "on_nodes": True},
        ),
        ("kubelet", {"cgroupDriver": "cgroupfs"}, "cgroup_driver", "cgroupfs"),
        ("kubelet", {"failSwapOn": False}, "swap", "tolerate"),
        ("kubelet", {"maxPods": 250}, "kubelet_config", {"maxPods": 250}),
        ("kubelet", {"clusterDNS": ["169.254.20.10"]}, "kubelet_config", {"clusterDNS": ["169.254.20.10"]}),
        ("kubelet", {"featureGates": {"A": True}}, "kubelet_config", {"featureGates": {"A": True}}),
        ("kube_proxy", {"mode": "ipvs"}, "kube_proxy_config", {"mode": "ipvs"}),
        ("kube_proxy", {"clusterCIDR": "10.10.0.0/16"}, "kube_proxy_config", {"clusterCIDR": "10.10.0.0/16"}),
        ("addons", ("coredns",), "addons", ["coredns"]),
        ("network", "none", "cni", "none"),
        ("runtime", "crio", "container_runtime", "crio"),
        ("api_port", 7443, "api_port", 7443),
        ("other_balancer", True, "load_balancer", "external"),
    ],
)
def test_a_setting_stays_unless_the_inventory_has_it(part: str, setting: Any, variable: str, value: Any) -> None:
    old = getattr(LIVE, part)
    live = replace(LIVE, **{part: {**old, **setting} if isinstance(old, dict) else setting})
    if part == "cluster":  # kubeadm passes the pod subnet on
        live = replace(live, kube_proxy={**PROXY, "clusterCIDR": live.cluster["networking"]["podSubnet"]})
    assert kept(live, {}) == {f"kubeops_{variable}": value}
    given = {} if live_settings.is_mapping(f"kubeops_{variable}") else True
    assert kept(live, {f"kubeops_{variable}": given, "kubeops_feature_gates": True}) == {}


def test_an_etcd_of_ours_has_to_be_in_the_inventory() -> None:
    """Without its hosts a run is refused: nobody would renew its certificates."""
    external = {"endpoints": ["https://e:2379"], "caFile": "/etc/kubernetes/kubeops/external-etcd/ca.crt"}
    live = replace(LIVE, cluster={**PLAIN, "etcd": {"external": external}})
    assert kept(live, {}) == {}
    theirs = replace(LIVE, cluster={**PLAIN, "etcd": {"external": {**external, "caFile": "/ca"}}}, etcd_hosts=True)
    assert kept(theirs, {}) == {}


def test_a_pod_network_that_shares_out_addresses_itself() -> None:
    networking = {name: value for name, value in PLAIN["networking"].items() if name != "podSubnet"}
    live = replace(LIVE, cluster={**PLAIN, "networking": networking}, network="none")
    live = replace(live, kube_proxy=DEFAULTS["KubeProxyConfiguration"])
    assert kept(live, {}) == {"kubeops_pod_subnet": "", "kubeops_cni": "none"}


def audited() -> LiveCluster:
    server = {"extraArgs": AUDIT, "extraVolumes": [VOLUME]}
    return replace(LIVE, cluster={**PLAIN, "apiServer": server})


def test_flags_of_a_variable_that_is_not_set_join_those_of_one_that_is() -> None:
    found = kept(audited(), {"kubeops_api_server_extra_args": {"v": "2"}})
    assert found == {
        "kubeops_api_server_extra_args": {"audit-policy-file": "/etc/kubernetes/audit.yaml", "v": "2"},
        "control_plane_api_server_extra_volumes": [VOLUME],
    }


def test_a_variable_that_is_set_owns_its_flags() -> None:
    assert kept(audited(), {"kubeops_audit_policy": True})["kubeops_api_server_extra_args"] == {"event-ttl": "3h"}


def test_a_flag_taken_out_of_the_free_overlay_goes() -> None:
    extra = {"ClusterConfiguration": {"apiServer": {"extraArgs": [{"name": "v", "value": "2"}]}}}
    found = kept(audited(), {"kubeops_kubeadm_extra": extra})
    assert found["kubeops_api_server_extra_args"] == {"audit-policy-file": "/etc/kubernetes/audit.yaml"}


def test_flags_of_the_role_are_its_own_matter() -> None:
    alone = {"shutdown-send-retry-after": "true"}
    live = replace(LIVE, cluster={**PLAIN, "apiServer": {"extraArgs": alone}})
    assert kept(live, {}) == {"kubeops_api_server_extra_args": alone}
    server = {"extraArgs": {**alone, "shutdown-watch-termination-grace-period": "5s"}}
    live = replace(LIVE, cluster={**PLAIN, "apiServer": server})
    assert kept(live, {}) == {}
    assert live_settings.taken_away(live, {"kubeops_api_server_extra_args": {"v": "2"}}) == {}


def test_what_a_given_mapping_takes_away_is_told() -> None:
    assert live_settings.taken_away(audited(), {"kubeops_api_server_extra_args": {"v": "2"}}) == {
        "kubeops_api_server_extra_args": ["event-ttl"]
    }
    assert live_settings.taken_away(audited(), {"kubeops_api_server_extra_args": {"event-ttl": "2h"}}) == {}
    assert live_settings.taken_away(audited(), {}) == {}


def test_repeated_flags_are_a_list() -> None:
    args = [
        {"name": "api-audiences", "value": "a"},
        {"name": "api-audiences", "value": "b"},
        {"name": "v", "value": "2"},
    ]
    assert live_settings.arguments({"extraArgs": args}) == {"api-audiences": ["a", "b"], "v": "2"}


SETTINGS = config.Cluster(
    version="v1.36.3",
    pod_subnet="10.244.0.0/16",
    service_subnet="10.96.0.0/12",
    dns_domain="cluster.local",
    audit_policy_file="/etc/kubernetes/kubeops/api-server/audit-policy-1.yaml",
    encryption_file=live_settings.paths.ENCRYPTION,
    api_server=config.Component({"event-ttl": "3h"}),
    feature_gates={"A": True},
)


def ours() -> LiveCluster:
    """A cluster that this collection made with settings which its inventory no longer has."""
    documents = {document["kind"]: document for document in config.cluster_documents(SETTINGS)}
    return replace(
        LIVE,
        cluster={**deepcopy(PLAIN), **documents["ClusterConfiguration"]},
        kubelet={**KUBELET, **documents["KubeletConfiguration"]},
        kube_proxy=documents["KubeProxyConfiguration"],
    )


def test_variables_taken_out_of_an_inventory_change_nothing() -> None:
    found = kept(ours(), {})
    again = replace(
        SETTINGS,
        audit_policy_file="",
        feature_gates={},
        api_server=config.Component(
            found["kubeops_api_server_extra_args"], found["control_plane_api_server_extra_volumes"]
        ),
        controller_manager=config.Component(found["kubeops_controller_manager_extra_args"]),
        scheduler=config.Component(found["kubeops_scheduler_extra_args"]),
        kubelet=found["kubeops_kubelet_config"],
        kube_proxy=found["kubeops_kube_proxy_config"],
    )
    assert live_settings.as_stored(ours())["encryption"] is True
    assert config.cluster_documents(again) == config.cluster_documents(SETTINGS)


def test_the_same_inventory_needs_nothing() -> None:
    names = ("audit_policy", "encryption_at_rest", "feature_gates")
    given = {**{f"kubeops_{name}": True for name in names}, "kubeops_api_server_extra_args": {"event-ttl": "3h"}}
    assert kept(ours(), given) == {}


NODES = [Registered("cp1", ("10.0.0.1",)), Registered("node-b.example", ("10.0.0.2", "fd00::2"))]


@pytest.mark.parametrize(
    ("host", "address", "given", "expected"),
    [
        pytest.param("cp1", "10.0.0.1", {}, {}, id="as by default"),
        pytest.param("CP1", "172.16.0.1", {}, {"kubeops_node_ip": "10.0.0.1"}, id="reached in another network"),
        pytest.param("cp1", "172.16.0.1", {"kubeops_node_ip": True}, {}, id="the inventory has it"),
        pytest.param(
            "b", "10.0.0.2", {}, {"kubeops_node_name": "node-b.example", "kubeops_node_ip": "10.0.0.2,fd00::2"},
            id="another name",
        ),
        pytest.param("w9", "10.0.0.9", {}, {}, id="no node yet"),
    ],
)  # fmt: skip
def test_name_and_address_of_a_node(host: str, address: str, given: dict[str, Any], expected: dict[str, str]) -> None:
    assert live_settings.of_node(NODES, host, address, given) == expected
