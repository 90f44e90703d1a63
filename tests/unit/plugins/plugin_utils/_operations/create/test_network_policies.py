# SPDX-License-Identifier: GPL-3.0-or-later
"""Which clusters get the NetworkPolicy controller, and what check_cluster says about the others."""

from __future__ import annotations

import json
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._modules.network_policies import is_wanted
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni import policies, policy_manifest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import network_policies
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.check.model import Check, Seen
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.check.network_policies import added_to
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed

from tests.role_variables import Variables, host

ON, OFF = ({"kubeops_network_policies": value} for value in (True, "false"))
OLD = {observed.LIVE: {"networks": ["flannel"], "network_policies": False}}
ENFORCING = {observed.LIVE: {"networks": ["flannel"], "network_policies": True}}
FLANNEL = "ghcr.io/flannel-io/flannel:v0.28.9"


def enforcement(**given: Any) -> Any:
    empty = {"installed": False, "others": [], "new": False, "namespaces": [], "down": {}, "windows": []}
    return {"networks": ["flannel"], "mixed": [], **empty, **given}


@pytest.mark.parametrize(
    ("given", "state", "cleans"),
    [
        ({}, "auto", False),
        (OLD, "auto", True),
        (ENFORCING, "auto", False),
        ({**OLD, **ON}, "present", False),
        ({**ENFORCING, **OFF}, "absent", True),
        ({**ENFORCING, **OFF, "ansible_play_hosts": ["w1"]}, None, False),
        ({**ENFORCING, **OFF, "kubeops_joining": ["w1"]}, None, False),
        ({"kubeops_cni": "bridge"}, None, False),
        ({"kubeops_cni": "bridge", **ON}, "present", False),
        ({"kubeops_cni": "calico", **ON}, None, False),
    ],
)
def test_what_a_run_asks_for(given: dict[str, Any], state: str | None, cleans: bool) -> None:
    run = host("cni", **given)
    assert (network_policies.controller(run) or {}).get("state") == state
    assert bool(network_policies.unused_rules(run)) == cleans


@pytest.mark.parametrize(
    ("state", "seen", "wanted"),
    [
        ("auto", {"new": True}, True),
        ("auto", {}, False),
        ("auto", {"installed": True}, True),
        ("present", {}, True),
        ("present", {"others": ["kube-network-policies"]}, False),
        ("absent", {"installed": True, "new": True}, False),
    ],
)
def test_which_clusters_get_the_controller(state: str, seen: dict[str, Any], wanted: bool) -> None:
    assert is_wanted(state, enforcement(**seen)) == wanted


def test_the_role_and_the_bundle_use_one_image() -> None:
    assert [Variables("cni")["cni_policy_image"]] == network_policies.bundled_images(host("cni"))
    assert not network_policies.bundled_images(host("cni", bundle_cni=["calico"]))
    assert network_policies.bundled_images(host("cni", kubeops_cni="bridge", **ON))


def test_each_ip_family_has_one_cluster_range() -> None:
    found = policy_manifest.arguments(["fd00::/112", "10.96.0.0/12", "10.8.0.0/24"], "1-2")
    assert [flag for flag in found if "-ip" in flag] == [
        "--enable-ipv4=true",
        "--enable-ipv6=true",
        "--service-cluster-ip-range=fd00::/112",
        "--service-cluster-ip-range=10.96.0.0/12",
        "--service-external-ip-range=10.8.0.0/24",
    ]
    assert "--enable-ipv4=false" in policy_manifest.arguments(["fd00::/112"], "1-2")


@pytest.mark.parametrize(
    ("images", "given", "refused"),
    [
        ([FLANNEL], {}, True),
        ([FLANNEL], {**OLD, **ON}, True),
        ([FLANNEL], OLD, False),
        ([FLANNEL], OFF, False),
        ([FLANNEL], {"cni_policy_image": "registry.example.com/kube-router:v2"}, False),
        ([FLANNEL, policy_manifest.IMAGE], {}, False),
        ([], {}, False),
    ],
)
def test_a_bundle_without_the_image(tmp_path: Path, images: list[str], given: dict[str, Any], refused: bool) -> None:
    entry = {"path": "a.tar", "kind": "image", "version": "v1", "arch": "amd64", "size": 1, "sha256": "0" * 64}
    files = [{**entry, "name": name, "role": "node", "image_id": "sha256:0", "kubernetes": []} for name in images]
    (tmp_path / "manifest.json").write_text(json.dumps({"format": 1, "files": files}))
    run = host("cni", kubeops_package_source="bundle", kubeops_bundle=str(tmp_path), **given)
    if refused:
        with pytest.raises(Refusal, match="run build_bundle again"):
            network_policies.check_bundle(run)
    else:
        network_policies.check_bundle(run)


@pytest.mark.parametrize(
    ("spec", "restricts"),
    [
        ({"policyTypes": ["Ingress"]}, True),
        ({"policyTypes": ["Ingress"], "ingress": [{"ports": [{"port": 80}]}]}, True),
        ({"policyTypes": ["Ingress", "Egress"], "ingress": [{}]}, True),
        ({"policyTypes": ["Ingress", "Egress"], "ingress": [{}], "egress": [{}]}, False),
    ],
)
def test_a_policy_that_allows_everything_needs_no_enforcement(spec: dict[str, Any], restricts: bool) -> None:
    assert policies.restricts(spec) == restricts


@pytest.mark.parametrize(
    ("seen", "declined", "status"),
    [
        ({"namespaces": ["shop"]}, (), "error"),
        ({"namespaces": ["shop"]}, ("network_policies",), "error"),
        ({"namespaces": ["shop"], "networks": ["bridge"]}, (), "error"),
        ({}, (), "warning"),
        ({}, ("network_policies",), "ok"),
        ({"networks": ["bridge"]}, (), "ok"),
        ({"namespaces": ["shop"], "networks": []}, (), "unknown"),
        ({"namespaces": ["shop"], "networks": ["kindnet"]}, (), "unknown"),
        ({"namespaces": ["shop"], "networks": ["calico"], "others": ["calico"]}, (), "ok"),
        ({"namespaces": ["shop"], "installed": True}, (), "ok"),
        ({"namespaces": ["shop"], "installed": True, "down": {"w1": "CrashLoopBackOff"}}, (), "error"),
        ({"namespaces": ["shop"], "installed": True, "mixed": ["shop/web"]}, (), "error"),
        ({"installed": True, "down": {"w1": "CrashLoopBackOff"}}, (), "warning"),
        ({"namespaces": ["shop"], "installed": True, "windows": ["win1"]}, (), "warning"),
    ],
)
def test_what_check_cluster_says(seen: dict[str, Any], declined: tuple[str, ...], status: str) -> None:
    cluster = {"network_policies": enforcement(**seen)}
    observation = Seen(datetime.now(timezone.utc), cluster, declined={"cp1": declined})
    assert added_to(Check("network", "", ""), observation).status == status


def test_policies_that_cannot_be_read_are_not_ok() -> None:
    observation = Seen(datetime.now(timezone.utc), {"notes": {"network_policies": "HTTP 500"}})
    assert added_to(Check("network", "", ""), observation).status == "unknown"
