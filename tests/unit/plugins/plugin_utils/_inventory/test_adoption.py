# SPDX-License-Identifier: GPL-3.0-or-later
"""Clusters of others, as their objects say what they are, and the inventories that come of them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from datetime import date
from ipaddress import ip_network
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core import mappings
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import (
    adoption_probe,
    argspec,
    cluster_configuration,
    config,
    drift,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.generate import FLAGS_FILE, Generated
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import adoption, live_settings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.live_settings import LiveCluster
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.adopt import fixed_settings, live_cluster
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import control_plane
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory import rules

from tests.role_variables import host

FIXTURES = Path(__file__).parents[3] / "fixtures"
DEFAULTS = (FIXTURES / "kubeadm" / "1.36.3" / "config_print_init_defaults.txt").read_text(encoding="utf-8")
DOCUMENTS = {document["kind"]: document for document in yaml.safe_load_all(DEFAULTS)}
KUBEADM = "node-role.kubernetes.io/control-plane"
TAINT = {"key": KUBEADM, "effect": "NoSchedule"}
KINDS = {"cluster": "ClusterConfiguration", "kubelet": "KubeletConfiguration", "kube_proxy": "KubeProxyConfiguration"}


@dataclass
class Recorded:
    """What a control plane answers for one of the clusters in fixtures/adoption."""

    seen: dict[str, Any]

    @classmethod
    def of(cls, name: str) -> Recorded:
        text = (FIXTURES / "adoption" / f"{name}.txt").read_text(encoding="utf-8")
        given, *documents = yaml.safe_load_all(text)
        found = {document["kind"]: document for document in documents}
        live = {
            "defaults": DEFAULTS, "addons": ["coredns", "kube-proxy"], "api_port": 6443, "runtime": "containerd",
            "network": "none", "balanced": False, "manual": {}, **given.pop("live", {}),
            **{part: yaml.safe_dump({**DOCUMENTS[kind], **found.get(kind, {})}) for part, kind in KINDS.items()},
        }  # fmt: skip
        nodes = [adoption_probe.node(item) for item in given.pop("nodes")]
        seen = {
            "version": "1.36.3",
            "balancers": [],
            "network": "",
            "bin_dir": "/usr/bin",
            "packaged": True,
            "runtime_managed": False,
        }
        return cls({**seen, "node": nodes[0]["name"], "live": live, "nodes": nodes, **given})

    @property
    def live(self) -> LiveCluster:
        names = [node["name"] for node in self.seen["nodes"] if node["control_plane"]]
        return live_cluster.read(self.seen["live"], {"control_plane": names}, ())

    @property
    def adopted(self) -> adoption.Adopted:
        return fixed_settings.accepted(adoption.adopted(self.seen, self.live, {}))

    @property
    def variables(self) -> dict[str, Any]:
        return {one.name: one.value for one in self.adopted.settings if one.value is not None and not one.offered}


RECORDED = ("defaults", "odd", "kubespray", "kubekey")


def made_of(variables: Mapping[str, Any], live: LiveCluster) -> LiveCluster:
    """The cluster that create_cluster would make with these variables."""
    cluster = argspec.cluster(control_plane.cluster(host("control_plane", **variables)))
    found = {document["kind"]: document for document in config.cluster_documents(cluster)}
    cidr = live.kube_proxy.get("clusterCIDR")
    stored = mappings.merge(DOCUMENTS["ClusterConfiguration"], found["ClusterConfiguration"])
    derived = {
        "clusterDomain": stored["networking"]["dnsDomain"],
        "clusterDNS": [str(ip_network(stored["networking"]["serviceSubnet"].split(",")[0], strict=False)[10])],
        "authentication": {"x509": {"clientCAFile": f"{stored['certificatesDir']}/ca.crt"}},
    }
    kubelet = mappings.merge(DOCUMENTS["KubeletConfiguration"], derived)
    return replace(
        live,
        cluster=stored,
        kubelet=mappings.merge(kubelet, found["KubeletConfiguration"]),
        kube_proxy={**DOCUMENTS["KubeProxyConfiguration"], "clusterCIDR": cidr, **found["KubeProxyConfiguration"]},
    )


@pytest.mark.parametrize("name", RECORDED)
def test_the_inventory_has_all_of_the_cluster(name: str) -> None:
    """A run has nothing to keep that the inventory lacks, and a cluster made of it is the same."""
    recorded = Recorded.of(name)
    recorded.seen["live"]["manual"] = {}
    variables, live = recorded.variables, replace(recorded.live, other_balancer=False)
    assert live_settings.kept(live, variables) == {}
    again = live_settings.kept(made_of(variables, live), {})
    assert again == live_settings.kept(live, {})


def test_a_cluster_with_the_defaults_needs_next_to_nothing() -> None:
    found = Recorded.of("defaults").adopted
    assert {one.name: one.value for one in found.settings} == {"kubeops_version": "1.36.3", "kubeops_cni": "none"}
    assert found.groups == {
        "control_plane": {"cp1": {"ansible_host": "192.0.2.11"}}, "workers": {"w1": {"ansible_host": "192.0.2.21"}}
    }  # fmt: skip


def test_settings_of_their_own() -> None:
    recorded = Recorded.of("odd")
    recorded.seen["live"]["manual"] = {}
    found = recorded.variables
    assert found["kubeops_feature_gates"] == {"ContextualLogging": True}
    assert found["kubeops_kubelet_config"] == {"maxPods": 99}
    assert found["kubeops_kubeadm_extra"] == {"ClusterConfiguration": {"etcd": {"local": {"dataDir": "/data/etcd"}}}}
    assert found["kubeops_etcd_extra_args"] == {"quota-backend-bytes": "4294967296"}
    assert "kubeops_scheduler_extra_args" not in found, "it had the feature gates alone"
    assert recorded.adopted.groups["workers"] == {
        "gpu.example.com": {
            "ansible_host": "192.0.2.21", "kubeops_node_ip": "192.0.2.21,2001:db8::21",
            "kubeops_container_runtime": "crio", "kubeops_node_labels": {"tier": "gpu"},
            "kubeops_node_taints": [{"key": "gpu", "value": "true", "effect": "NoSchedule"}],
        }
    }  # fmt: skip


@pytest.mark.parametrize("cause", ["manual flag", "secret"])
def test_a_section_does_not_remove_flags_that_are_not_written(cause: str) -> None:
    recorded = Recorded.of("odd")
    live = recorded.seen["live"]
    cluster = yaml.safe_load(live["cluster"])
    cluster["apiServer"]["extraEnvs"] = [{"name": "GOGC", "value": "50"}]
    if cause == "secret":
        live["manual"] = {}
        cluster["apiServer"]["extraArgs"].append({"name": "etcd-servers", "value": "https://me:hush@db.example"})
    live["cluster"] = yaml.safe_dump(cluster)
    assert "kubeops_api_server_extra_args" not in recorded.variables
    kept = live_settings.kept(recorded.live, recorded.variables)
    assert kept["kubeops_api_server_extra_args"]["api-audiences"] == ["one", "two"]
    assert kept["kubeops_kubeadm_extra"]["ClusterConfiguration"]["apiServer"]["extraEnvs"]


def test_manual_changes_are_offered() -> None:
    recorded = Recorded.of("odd")
    offered = [one for one in recorded.adopted.settings if one.offered]
    assert [(one.name, one.value) for one in offered] == [("kubeops_manual_settings", "keep")]
    assert "kube-apiserver on cp1: --event-ttl=3h" in offered[0].comment
    assert "kubeops_api_server_extra_args" not in recorded.variables, "it would undo --event-ttl"
    assert live_settings.kept(recorded.live, recorded.variables).keys() == {"kubeops_api_server_extra_args"}


def test_kubespray() -> None:
    """Its etcd is no work of kubeadm, and every worker has a balancer of its own."""
    recorded = Recorded.of("kubespray")
    found, comments = recorded.variables, {one.name: one.comment for one in recorded.adopted.settings}
    assert found["kubeops_external_etcd"] == {
        "endpoints": ["https://192.0.2.11:2379", "https://192.0.2.12:2379", "https://192.0.2.13:2379"],
        "ca_file": "/etc/ssl/etcd/ssl/ca.pem", "cert_file": "/etc/ssl/etcd/ssl/node-node1.pem",
        "key_file": "/etc/ssl/etcd/ssl/node-node1-key.pem", "on_nodes": True,
    }  # fmt: skip
    assert found["kubeops_load_balancer"] == "local" and "proxy stays" in comments["kubeops_load_balancer"]
    assert "preflight_ignore" not in found
    assert (found["kubeops_addons"], found["cluster_verify_dns"]) == (["kube-proxy"], True)
    assert cluster_configuration.disabled_addons(recorded.seen["live"]["cluster"]) == ["coredns"]
    assert found["kubeops_package_source"] == "preinstalled"
    assert found["upgrade_cluster_bin_dir"] == "/usr/local/bin"
    assert found["kubeops_pod_subnet"] == "10.233.64.0/18" and "calico-node stays" in comments["kubeops_cni"]
    planes = recorded.adopted.groups["control_plane"]
    assert [own["kubeops_node_taints"] for own in planes.values()] == [[], []], "they are workers, too"


def test_kubekey() -> None:
    found = Recorded.of("kubekey").variables
    assert found["kubeops_external_etcd"]["ca_file"] == "/etc/kubernetes/pki/etcd/ca.crt"
    assert found["kubeops_endpoint"] == "lb.kubesphere.local:6443" and found["kubeops_load_balancer"] == "external"
    assert [volume["name"] for volume in found["control_plane_controller_manager_extra_volumes"]] == ["host-time"]


def test_what_may_hold_a_password_stays_in_the_cluster() -> None:
    recorded = Recorded.of("defaults")
    kubelet = {**DOCUMENTS["KubeletConfiguration"], "staticPodURLHeader": {"Authorization": ["Basic abc"]}}
    recorded.seen["live"]["kubelet"] = yaml.safe_dump(kubelet)
    (setting,) = (one for one in recorded.adopted.settings if one.name == "kubeops_kubelet_config")
    assert setting.value is None and "abc" not in setting.comment


def test_our_own_balancer_is_found_again() -> None:
    recorded = Recorded.of("kubekey")
    recorded.seen["live"] |= {"balanced": True}
    recorded.seen["live"]["cluster"] = yaml.safe_dump({"controlPlaneEndpoint": "192.0.2.100:8443"})
    assert recorded.variables["kubeops_vip"] == "192.0.2.100"
    assert "kubeops_load_balancer" not in recorded.variables


def test_a_runtime_that_we_configured_needs_its_variables() -> None:
    """Nobody can tell them from its configuration, which holds logins too."""
    recorded = Recorded.of("defaults")
    recorded.seen["runtime_managed"] = True
    assert "container_runtime_config_overrides" in recorded.adopted.settings[0].comment


def test_a_balancer_on_a_worker_is_found() -> None:
    recorded = Recorded.of("defaults")
    recorded.seen["live"]["cluster"] = yaml.safe_dump({"controlPlaneEndpoint": "192.0.2.21:8443"})
    assert recorded.variables["kubeops_load_balancer"] == "external"


def test_an_upgrade_that_has_not_ended_is_told() -> None:
    recorded = Recorded.of("defaults")
    recorded.seen["nodes"][1]["version"] = "1.35.6"
    (comment,) = (one.comment for one in recorded.adopted.settings if one.name == "kubeops_version")
    assert "w1 had a different version" in comment


def test_where_hosts_are_reached() -> None:
    seen = Recorded.of("defaults").seen
    hosts = {"cp1.example.com": "cp1.example.com", "other": "192.0.2.21", "stranger": "192.0.2.99"}
    assert adoption.reached(seen, "cp1.example.com", hosts) == {"cp1": "cp1.example.com", "w1": "192.0.2.21"}


@pytest.mark.parametrize(
    ("manager", "annotations", "labels"),
    [
        ("kubectl-label", {}, ["tier"]),
        ("kubectl", {"kubeops.io/managed-labels": '["zone"]'}, ["tier", "zone"]),
        ("kubelet", {}, []),
    ],
)
def test_labels_that_people_gave(manager: str, annotations: dict[str, str], labels: list[str]) -> None:
    fields = {"f:metadata": {"f:labels": {".": {}, "f:tier": {}}}}
    managed = [{"manager": manager, "fieldsV1": fields}, {"manager": "kubeadm"}]
    assert adoption_probe.given_labels({"managedFields": managed, "annotations": annotations}) == labels


def test_balancers_by_their_pods_and_units() -> None:
    pods = ["nginx-proxy-w1", "nginx-proxy-w2", "coredns-1"]
    assert adoption_probe.balancers(pods, ["keepalived"]) == ["nginx-proxy", "keepalived"]


def with_cluster(**fields: Any) -> Recorded:
    recorded = Recorded.of("defaults")
    stored = yaml.safe_load(recorded.seen["live"]["cluster"])
    recorded.seen["live"]["cluster"] = yaml.safe_dump(mappings.merge(stored, fields))
    return recorded


def refused(recorded: Recorded) -> list[str]:
    """Errors of preflight about the written inventory."""
    found = rules.check(fixed_settings.inventory(recorded.adopted), Surroundings(date(2026, 9, 1)))
    return [
        one.rule
        for one in found
        if one.level == "error" and one.rule not in recorded.variables.get("preflight_ignore", {})
    ]


def next_run(recorded: Recorded, **changed: Any) -> LiveCluster:
    live = {"as_stored": live_settings.as_stored(recorded.live)}
    return made_of({**recorded.variables, **changed, "__preflight_live": live}, recorded.live)


@pytest.mark.parametrize("name", RECORDED)
def test_preflight_accepts_the_inventory(name: str) -> None:
    assert refused(Recorded.of(name)) == []


@pytest.mark.parametrize(
    ("networking", "ignored"),
    [
        ({"serviceSubnet": "10.100.0.0/12"}, []),
        ({"podSubnet": "10.244.1.1/16"}, []),
        ({"podSubnet": "10.0.0.0/8"}, ["network.overlap"]),
        ({"podSubnet": "192.0.0.0/16"}, ["network.nodes_in_subnet"]),
        ({"podSubnet": "10.244.0.0/24"}, ["network.subnet_size"]),
    ],
)
def test_subnets_that_cannot_be_changed_are_accepted_and_kept(networking: dict[str, str], ignored: list[str]) -> None:
    recorded = with_cluster(networking=networking)
    assert (refused(recorded), list(recorded.variables.get("preflight_ignore", {}))) == ([], ignored)
    assert next_run(recorded).cluster["networking"] == recorded.live.cluster["networking"]


def test_node_restriction_is_added_only_with_a_change() -> None:
    recorded = with_cluster(apiServer={"extraArgs": [{"name": config.ADMISSION, "value": "AlwaysPullImages"}]})
    assert recorded.variables["kubeops_api_server_extra_args"] == {config.ADMISSION: "AlwaysPullImages"}
    assert live_settings.arguments(next_run(recorded).cluster["apiServer"])[config.ADMISSION] == "AlwaysPullImages"
    changed = next_run(recorded, kubeops_api_server_extra_args={config.ADMISSION: "PodNodeSelector"})
    assert live_settings.arguments(changed.cluster["apiServer"])[config.ADMISSION] == "NodeRestriction,PodNodeSelector"


def test_the_advertised_address_is_the_node_ip() -> None:
    recorded = with_cluster(controlPlaneEndpoint="192.0.2.139:6443")
    recorded.seen["live"]["advertised"] = {"cp1": "192.0.2.139"}
    recorded.seen["nodes"][1]["addresses"] += ["192.0.2.149", "2001:db8::21"]
    found = adoption.adopted(recorded.seen, recorded.live, {"cp1": "192.0.2.11"}).groups
    assert found["control_plane"]["cp1"] == {"ansible_host": "192.0.2.11", "kubeops_node_ip": "192.0.2.139"}
    assert found["workers"]["w1"]["kubeops_node_ip"] == "192.0.2.21,2001:db8::21"
    assert "kubeops_load_balancer" not in recorded.variables


@pytest.mark.parametrize(
    ("generated", "live", "found", "running"),
    [
        ("--node-ip=192.0.2.139", "", ["192.0.2.11"], []),
        ("--node-ip=192.0.2.139", "--node-ip=192.0.2.11", [], []),
        ("--cloud-provider=external --v=2", "--v=2", [], ["--cloud-provider=external", "--v=2"]),
    ],
)
def test_an_adopted_kubelet_does_not_restart(generated: str, live: str, found: list[str], running: list[str]) -> None:
    wanted, present = ({FLAGS_FILE: f'KUBELET_KUBEADM_ARGS="{flags}"\n'} for flags in (generated, live))
    assert (
        drift.keep_kubelet_flags(
            Generated(kubelet=wanted), drift.Live(kubelet=present), found, running, "192.0.2.139"
        ).kubelet
        == present
    )


@pytest.mark.parametrize(
    "taint",
    [
        {"key": "weave.works/kured-node-reboot"},
        {"key": "ToBeDeletedByClusterAutoscaler", "value": "1700000000"},
        {"key": "DeletionCandidateOfClusterAutoscaler"},
        {"key": "karpenter.sh/disrupted"},
        {"key": "ebs.csi.aws.com/agent-not-ready"},
        {"key": "kubeops.io/unverified"},
        {"key": "example.com/fenced", "timeAdded": "2026-09-01T00:00:00Z"},
    ],
)
def test_temporary_taints_are_not_adopted(taint: dict[str, str]) -> None:
    assert adoption.taints({"control_plane": False, "taints": [{**taint, "effect": "NoSchedule"}]}) is None


def test_new_nodes_get_the_cloud_provider_flag() -> None:
    recorded = Recorded.of("odd")
    recorded.seen["kubelet_flags"] = ["--cloud-provider=external", "--provider-id=aws:///a/i-1", "--root-dir=/data"]
    recorded.seen["kubelet_flags"] += ["--rotate-server-certificates"]
    assert recorded.variables["kubeops_cloud_provider"] == "external"
    extra = recorded.variables["kubeops_kubeadm_extra"]
    join = config.join_document(config.Node("w2", "192.0.2.22"), config.Credentials("e:6443", "t"), False, extra)
    flags = {flag["name"]: flag["value"] for flag in join["nodeRegistration"]["kubeletExtraArgs"]}
    assert flags == {"node-ip": "192.0.2.22", "rotate-server-certificates": "true"}
    assert "ClusterConfiguration" in extra and refused(recorded) == []
    assert "also has the flags --root-dir." in recorded.adopted.settings[0].comment


def test_an_endpoint_on_one_of_several_nodes_is_reported_in_every_run() -> None:
    recorded = Recorded.of("kubespray")
    recorded.seen |= {"kubespray": False, "balancers": []}
    assert "depend on the single node 192.0.2.11" in recorded.variables["preflight_ignore"]["endpoint.on_node"]


def test_our_local_balancer_is_found_again() -> None:
    recorded = with_cluster(controlPlaneEndpoint="127.0.0.1:8443")
    recorded.seen["live"] |= {"balanced": True}
    assert recorded.variables["kubeops_load_balancer"] == "local" and "kubeops_vip" not in recorded.variables
