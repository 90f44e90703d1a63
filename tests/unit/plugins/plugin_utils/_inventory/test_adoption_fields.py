# SPDX-License-Identifier: GPL-3.0-or-later
"""Every field that a cluster stores survives adoption, or is named in a comment."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from datetime import date
from functools import cache, reduce
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core.mappings import merge
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import argspec, config, overlay, v1beta3
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.document_fields import TYPES
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import adoption, live_settings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.adopt import fixed_settings, node_flags
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import control_plane
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory import rules

from tests.role_variables import host

from .test_adoption import FIXTURES, KINDS, Recorded

VERSIONS = ("1.29.4", "1.30.3", "1.31.4", "1.32.3", "1.33.4", "1.34.3")
SUBNET = "10.244.0.0/16"
SAMPLES = {"text": "other", "number": 7, "duration": "7m0s", "any": "7", "Arg": {"name": "v", "value": "4"}}
VALUES = {
    "serviceSubnet": "10.100.0.0/16", "podSubnet": "10.10.0.0/16", "clusterCIDR": "10.10.0.0/16",
    "controlPlaneEndpoint": "api.example.com:6443", "cgroupDriver": "cgroupfs",
}  # fmt: skip
# They have their own tests: the version, the add-ons and an external etcd are not single fields.
ELSEWHERE = {"apiVersion", "kind", "kubernetesVersion", "disabled", "external"}
NOT_IN_V1BETA3 = {*v1beta3.FIXED, *v1beta3.NOTES}


@cache
def printed(version: str) -> str:
    """kubeadm config print init-defaults --component-configs KubeletConfiguration,KubeProxyConfiguration"""
    return (FIXTURES / "kubeadm" / version / "config_print_init_defaults.txt").read_text(encoding="utf-8")


@cache
def defaults(version: str) -> dict[str, Any]:
    return {document["kind"]: document for document in yaml.load_all(printed(version), yaml.CSafeLoader)}


def cluster(version: str, **changes: Mapping[str, Any]) -> Recorded:
    """kubeadm init --pod-network-cidr, with these fields by document."""
    recorded = Recorded.of("defaults")
    usual = {"cluster": {"networking": {"podSubnet": SUBNET}}, "kube_proxy": {"clusterCIDR": SUBNET}}
    for part, kind in KINDS.items():
        document = reduce(merge, (usual.get(part, {}), changes.get(part, {})), defaults(version)[kind])
        recorded.seen["live"][part] = yaml.safe_dump(document)
    recorded.seen["live"]["defaults"] = printed(version)
    recorded.seen["version"] = version
    recorded.seen["nodes"] = [{**node, "version": version} for node in recorded.seen["nodes"]]
    return recorded


def comments(recorded: Recorded) -> str:
    return " ".join(setting.comment for setting in recorded.adopted.settings)


def given_to_kubeadm(variables: Mapping[str, Any]) -> dict[str, Any]:
    wanted = argspec.cluster(control_plane.cluster(host("control_plane", **variables)))
    text = config.dump(config.init_documents(wanted, config.Node("cp1", "192.0.2.11")))
    documents = yaml.load_all(v1beta3.for_kubeadm(text, wanted.version), yaml.CSafeLoader)
    return {document["kind"]: document for document in documents}


def errors(recorded: Recorded) -> list[str]:
    inventory = fixed_settings.inventory(fixed_settings.accepted(node_flags.reviewed(recorded.adopted)))
    found = rules.check(inventory, Surroundings(date(2027, 1, 4)))
    ignored = recorded.variables.get("preflight_ignore", {})
    return [f"{one.rule}: {one.message}" for one in found if one.level == "error" and one.rule not in ignored]


def sample(kind: str, default: Any = None) -> Any:
    if kind == "switch":
        return not default
    if kind[0] in "[{":
        return [sample(kind[1:-1])] if kind[0] == "[" else {"Other": sample(kind[1:-1])}
    return SAMPLES[kind] if kind in SAMPLES else {name: sample(inner) for name, inner in TYPES[kind].items()}


def changes(kind: str, default: Mapping[str, Any], old: bool) -> Iterator[tuple[tuple[str, ...], Any]]:
    """The path of each field with a value that is not its default. A switch without a default gets both."""
    for name, inner in TYPES[kind].items():
        if name in ELSEWHERE or (old and name in NOT_IN_V1BETA3):
            continue
        if inner in TYPES:
            yield from (((name, *path), value) for path, value in changes(inner, default.get(name) or {}, old))
        elif old and inner == "[Arg]":
            yield (name,), {"v": "4"}
        else:
            yield (name,), VALUES.get(name, sample(inner, default.get(name)))
            if inner in ("switch", "number") and default.get(name) is None:
                yield (name,), False if inner == "switch" else 0


def at(document: Any, path: tuple[str, ...]) -> Any:
    return reduce(lambda inner, name: (inner or {}).get(name), path, document)


@pytest.mark.parametrize("version", ["1.29.4", "1.34.3"])
@pytest.mark.parametrize("part", KINDS)
def test_every_field_survives(version: str, part: str) -> None:
    kind, named = KINDS[part], []
    seen, live = cluster(version).seen, cluster(version).live
    for path, value in changes(kind, defaults(version)[kind], old=version < "1.31" and part == "cluster"):
        change = reduce(lambda inner, name: {name: inner}, reversed(path), value)
        changed = replace(live, **{part: merge(getattr(live, part), change)})
        settings = list(adoption.settings(seen, changed))
        variables = {one.name: one.value for one in settings if one.value is not None}
        variables["__preflight_live"] = {"as_stored": live_settings.as_stored(changed)}
        if at(given_to_kubeadm(variables)[kind], path) != value:
            said = " ".join(one.comment for one in settings)
            named.append(path[-1])
            # A variable that may hold credentials is left out as a whole.
            assert path[-1] in said or "The cluster keeps its value" in said, path
    assert named == (["staticPodURLHeader", "containerRuntimeEndpoint"] if part == "kubelet" else [])


@pytest.mark.parametrize("version", VERSIONS)
def test_no_default_is_pinned(version: str) -> None:
    """So the inventory still matches after an upgrade, which rewrites the stored documents."""
    recorded = cluster(version)
    assert recorded.variables == {"kubeops_version": version, "kubeops_cni": "none"}
    assert "Not written" not in comments(recorded)
    assert errors(recorded) == []
    assert live_settings.kept(cluster("1.34.3").live, recorded.variables) == {}


@pytest.mark.parametrize(
    ("stored", "kept"),
    [("/etc/kubernetes/pod-resolv.conf", True), ("/etc/resolv.conf", True), ("", True),
     ("/run/systemd/resolve/resolv.conf", False)],
)  # fmt: skip
def test_only_the_resolver_that_kubeadm_finds_is_left_to_it(stored: str, kept: bool) -> None:
    variables = cluster("1.34.3", kubelet={"resolvConf": stored}).variables
    assert variables.get("kubeops_kubelet_config") == ({"resolvConf": stored} if kept else None)


def test_a_default_is_kept_where_kubeadm_would_derive_another_value() -> None:
    own = {"certificatesDir": "/srv/pki", "networking": {"dnsDomain": "example", "serviceSubnet": "10.0.0.0/9"}}
    assert cluster("1.34.3", cluster=own).variables["kubeops_kubelet_config"] == {
        "authentication": {"x509": {"clientCAFile": "/etc/kubernetes/pki/ca.crt"}},
        "clusterDNS": ["10.96.0.10"],
        "clusterDomain": "cluster.local",
    }


def test_the_timeout_of_v1beta3_suits_old_and_new_versions() -> None:
    recorded = cluster("1.29.4", cluster={"apiServer": {"timeoutForControlPlane": "5m0s"}})
    assert (errors(recorded), "Not written" in comments(recorded)) == ([], False)
    assert given_to_kubeadm(recorded.variables)["ClusterConfiguration"]["apiServer"]["timeoutForControlPlane"] == "5m0s"
    later = given_to_kubeadm({**recorded.variables, "kubeops_version": "1.34.3"})
    assert later["InitConfiguration"]["timeouts"] == {config.STARTUP_TIMEOUT: "5m0s"}
    assert overlay.read("ClusterConfiguration", later["ClusterConfiguration"]).problems == ()


def test_dropped_fields_are_named_unless_the_version_is_unknown() -> None:
    old = {"udpIdleTimeout": "250ms", "conntrack": {"max": 0}}
    recorded = cluster("1.29.4", kube_proxy=old)
    assert (errors(recorded), recorded.variables.get("kubeops_kube_proxy_config")) == ([], None)
    assert "conntrack.max, udpIdleTimeout of KubeProxyConfiguration" in comments(recorded)
    newer = cluster("1.34.3", cluster={"kubernetesVersion": "v1.99.0"}, kube_proxy=old)
    assert newer.variables["kubeops_kube_proxy_config"] == old


def test_an_external_etcd_keeps_all_its_fields() -> None:
    files = {"caFile": "/etc/etcd/ca.crt", "certFile": "/etc/etcd/a.crt", "keyFile": "/etc/etcd/a.key"}
    external = {"endpoints": ["https://192.0.2.5:2379"], "httpEndpoints": ["https://192.0.2.5:2382"], **files}
    recorded = cluster("1.34.3", cluster={"etcd": {"local": None, "external": external}})
    assert given_to_kubeadm(recorded.variables)["ClusterConfiguration"]["etcd"] == {"external": external}


def with_control_planes(recorded: Recorded, count: int) -> Recorded:
    first = recorded.seen["nodes"][0]
    recorded.seen["nodes"] += [{**first, "name": f"cp{n}", "addresses": [f"192.0.2.1{n}"]} for n in range(2, count + 1)]
    return recorded


@pytest.mark.parametrize("balancers", [[], ["kube-vip"]])
@pytest.mark.parametrize(
    ("endpoint", "count"), [("", 1), ("192.0.2.100:6443", 1), ("192.0.2.100:6443", 3), ("api.example.com", 3)]
)
def test_preflight_accepts_any_endpoint(endpoint: str, count: int, balancers: list[str]) -> None:
    recorded = cluster("1.29.4", cluster={"controlPlaneEndpoint": endpoint} if endpoint else {})
    recorded.seen["balancers"] = balancers
    assert errors(with_control_planes(recorded, count)) == []


@pytest.mark.parametrize(
    ("flag", "count", "written", "comment"),
    [
        ("bind-address", 1, True, "Before you add another"),
        ("bind-address", 3, False, "Not written: bind-address: 192.0.2.11"),
        ("advertise-address", 3, True, "Fix: remove advertise-address"),
    ],
)
def test_a_flag_with_one_nodes_address_is_commented(flag: str, count: int, written: bool, comment: str) -> None:
    own = {"controlPlaneEndpoint": "192.0.2.100:6443", "apiServer": {"extraArgs": {flag: "192.0.2.11"}}}
    recorded = with_control_planes(cluster("1.29.4", cluster=own), count)
    (setting,) = (one for one in node_flags.reviewed(recorded.adopted).settings if one.name.endswith("extra_args"))
    assert (setting.value, errors(recorded)) == ({flag: "192.0.2.11"} if written else {}, [])
    assert comment in setting.comment
