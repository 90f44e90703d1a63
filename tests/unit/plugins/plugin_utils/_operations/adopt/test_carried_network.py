# SPDX-License-Identifier: GPL-3.0-or-later
"""Calico and the DNS cache are taken over only where pods would notice no difference, or on request."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.take_over.dns_cache import why_cache_stays
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.adopt import carried, carried_network
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.adopt.carried_network import Manifest

from tests import kubespray_cluster as theirs

from .test_carried import seen

NODE = "quay.io/calico/node"
OURS = Manifest(f"{NODE}:v3.32.1")
TAKEN = {"kubeops_cni": "calico", "kubeops_calico_encapsulation": "vxlan"}
ROOT = ".:53 {\n  cache 30\n  forward . 10.8.0.1\n}\n"


def cluster(image: str = OURS.image, obstacles: tuple[str, ...] = (), **parts: Any) -> dict[str, Any]:
    calico = {"image": image, "obstacles": obstacles, "encapsulation": "vxlan"}
    return {"calico": calico, "dns_cache": None, "coredns": {"stays": ""}, **parts}


@pytest.mark.parametrize(
    ("found", "plugin", "manifest", "reason"),
    [
        (cluster(f"{NODE}:v3.32.0"), "none", OURS, ""),
        (cluster(f"{NODE}:v3.31.5"), "none", OURS, "set kubeops_cni to calico"),
        (cluster(f"{NODE}:v3.31.5"), "calico", OURS, ""),
        (cluster("mirror.example.com/calico/node:v3.32.1"), "none", OURS, "set kubeops_cni to calico"),
        (cluster(f"{NODE}:v3.32.2"), "none", OURS, "it runs"),
        (cluster(), "manifest", OURS, "kubeops_cni is manifest"),
        (cluster(obstacles=("it uses Typha",)), "none", OURS, "Typha"),
        (cluster(), "none", Manifest(problem="the bundle has 0 manifests"), "the bundle"),
    ],
)
def test_calico(found: dict[str, Any], plugin: str, manifest: Manifest, reason: str) -> None:
    assert carried_network.variables(found, {"kubeops_cni": plugin}, manifest) == ({} if reason else TAKEN)
    (note,) = carried_network.notes(found, {"kubeops_cni": plugin}, manifest)
    assert (reason or "is taken over") in note


def test_a_calico_that_is_asked_for_and_cannot_be_taken_over_is_refused() -> None:
    with pytest.raises(Refusal, match="Typha"):
        carried_network.variables(cluster(obstacles=("it uses Typha",)), {"kubeops_cni": "calico"}, OURS)


@pytest.mark.parametrize(
    ("cache", "coredns", "given", "taken"),
    [
        ("", "", {}, True),
        ("it has its own zones", "", {}, False),
        ("", "it runs a newer version", {}, False),
        ("", "", {"kubeops_dns_cache": False}, False),
        ("it has its own zones", "", {"kubeops_dns_cache": True}, True),
    ],
)
def test_the_cache_replaces_the_kubelets_nameserver(cache: str, coredns: str, given: Any, taken: bool) -> None:
    before = seen(**given)
    found = {**before.cluster, "dns_cache": {"stays": cache}, "coredns": {"stays": coredns}}
    values = {**given, **carried.variables(replace(before, cluster=found))}
    assert bool(values.get("kubeops_dns_cache")) == taken
    assert ("clusterDNS" in values["kubeops_kubelet_config"]) != taken


def policy(namespace: str, **spec: Any) -> dict[str, Any]:
    return {"metadata": {"name": "strict", **({"namespace": namespace} if namespace else {})}, "spec": spec}


@pytest.mark.parametrize(
    ("cache", "policies", "reason"),
    [
        (theirs.DNS_CACHE, [policy("shop", policyTypes=["Ingress"])], ""),
        (theirs.DNS_CACHE, [policy("shop", policyTypes=["Egress"])], "strict"),
        (theirs.DNS_CACHE, [policy("kube-system", policyTypes=["Ingress"])], "strict"),
        (theirs.DNS_CACHE, [{**policy("shop"), "specs": [{"egressDeny": []}]}], "strict"),
        (theirs.DNS_CACHE, [policy("", types=["Ingress"])], "strict"),
        (theirs.DNS_CACHE + "corp.example.com {\n  forward . 10.8.0.9\n}\n", [], "own zones"),
        (theirs.DNS_CACHE.replace("reload", "rewrite name a b"), [], "own zones"),
        (theirs.DNS_CACHE.replace("10.8.0.1", "/etc/resolv.conf"), [], "upstream"),
        (theirs.DNS_CACHE + "a { b\n", [], "cannot be read"),
    ],
)
def test_why_the_cache_stays(cache: str, policies: list[Any], reason: str) -> None:
    found = why_cache_stays(cache, ROOT, policies)
    assert reason in found and bool(found) == bool(reason)


@pytest.mark.parametrize("corefile", [ROOT.replace("cache 30", "rewrite name a b"), ROOT + "corp:53 {\n  cache\n}\n"])
def test_the_cache_stays_if_coredns_would_answer_external_names_differently(corefile: str) -> None:
    assert why_cache_stays(theirs.DNS_CACHE, corefile, []).startswith("CoreDNS has its own")
