# SPDX-License-Identifier: GPL-3.0-or-later
"""Which profile a cluster gets, and what kubeadm is told then, in the first run and in those that follow."""

from __future__ import annotations

import json
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import config
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import live_settings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.certificates import kubelet_verification
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import (
    cluster,
    control_plane,
    hardening,
)
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed

from tests.role_variables import host

CIS = {"kubeops_hardening": "cis"}
FLAGS, PLUGINS = "kubeops_api_server_extra_args", "enable-admission-plugins"
ABSENT = {"state": "absent", "hardening": "none"}
KUBELET_CA = "kubelet-certificate-authority"


def on_nodes(seen: dict[str, Any], given: dict[str, Any]) -> dict[str, Any]:
    facts = {"ansible_facts": {"kubeops_node": {**observed.stamped({}), "kubernetes": seen}}}
    return {**given, "hostvars": {name: {"ansible_host": name, **facts, **given} for name in ("cp1", "cp2", "w1")}}


def documents(**given: Any) -> list[dict[str, Any]]:
    given = given if "__preflight_live" in given else on_nodes(ABSENT, given)
    wanted = control_plane.cluster(host("control_plane", **given))
    parts = {
        name: config.Component(**wanted[name]) for name in ("api_server", "controller_manager", "scheduler", "etcd")
    }
    return config.cluster_documents(config.Cluster(**{**wanted, **parts}))


def live(made_with: dict[str, Any]) -> live_settings.LiveCluster:
    plain = documents(kubeops_hardening="none", __preflight_live={"as_stored": {}})
    defaults = {document["kind"]: document for document in plain}
    return live_settings.LiveCluster(*documents(**made_with), defaults, hardening=made_with["kubeops_hardening"])


def next_run(
    made_with: dict[str, Any], given: dict[str, Any], running: live_settings.LiveCluster | None = None
) -> list[dict[str, Any]]:
    return documents(**existing(running or live(made_with), given))


def existing(running: live_settings.LiveCluster, given: dict[str, Any]) -> dict[str, Any]:
    told = {"hardening": running.hardening, "as_stored": live_settings.as_stored(running)}
    seen = {"state": "complete", "made_with": {"shutdown": "5s"}}
    return on_nodes(seen, {**given, **live_settings.kept(running, given), "__preflight_live": told})


def api_flags(found: list[dict[str, Any]]) -> dict[str, Any]:
    return live_settings.arguments(found[0].get("apiServer"))


@pytest.mark.parametrize(
    ("cp1", "cp2", "told", "expected"),
    [
        (ABSENT, ABSENT, "", "baseline"),
        ({"state": "absent", "hardening": "cis"}, ABSENT, "", "baseline"),
        (ABSENT, None, "", "none"),
        (ABSENT, None, "cis", "cis"),
        (ABSENT, {"state": "complete", "hardening": "none"}, "none", "none"),
        ({"state": "partial", "hardening": "baseline"}, ABSENT, "", "baseline"),
        ({"state": "complete", "hardening": "none"}, {"state": "complete", "hardening": "cis"}, "none", "cis"),
    ],
)
def test_without_the_variable(cp1: Any, cp2: Any, told: str, expected: str) -> None:
    hostvars = {
        name: {"ansible_facts": {"kubeops_node": {**observed.stamped({}), "kubernetes": seen}} if seen else {}}
        for name, seen in (("cp1", cp1), ("cp2", cp2))
    }
    assert hardening.name(host("control_plane", hostvars=hostvars, __preflight_live={"hardening": told})) == expected


@pytest.mark.parametrize(
    ("state", "recorded", "expected"),
    [("complete", "none", (True, False)), ("complete", "cis", (False, True)), ("absent", "cis", (True, True))],
)
def test_a_stronger_profile_is_recorded_first_and_a_weaker_one_last(state: str, recorded: str, expected: Any) -> None:
    facts = {"kubeops_node": {**observed.stamped({}), "kubernetes": {"state": state, "hardening": recorded}}}
    given = host("control_plane", kubeops_hardening="baseline", ansible_facts=facts)
    assert (bool(hardening.before_settings(given)), bool(hardening.after_settings(given))) == expected


def test_nodes_that_only_join_get_the_profile_of_the_cluster() -> None:
    given = host("control_plane", **CIS, kubeops_joining=["cp1"], __preflight_live={"hardening": "baseline"})
    assert hardening.name(given) == "baseline"


def test_a_limit_of_events_that_the_cluster_had_before_stays() -> None:
    made_with = {**CIS, FLAGS: {PLUGINS: "EventRateLimit", "admission-control-config-file": "/own.yaml"}}
    assert next_run(made_with, CIS) == documents(**made_with)


def test_an_unknown_profile_is_named() -> None:
    with pytest.raises(KubeopsError, match="none, baseline, cis"):
        documents(kubeops_hardening="strict")


@pytest.mark.parametrize(
    ("given", "flag", "value"),
    [
        ({}, "profiling", "false"),
        ({FLAGS: {"profiling": True}}, "profiling", "true"),
        ({}, "audit-log-maxage", "30"),
        ({"kubeops_audit_policy": ""}, "audit-log-maxage", None),
        ({FLAGS: {"audit-policy-file": "/own.yaml"}}, "audit-log-maxage", None),
        ({}, "encryption-provider-config", "/etc/kubernetes/kubeops/api-server/encryption.json"),
        ({"kubeops_encryption_at_rest": False}, "encryption-provider-config", None),
        ({"kubeops_encryption_at_rest": False}, "encryption-provider-config", None),
        ({}, "kubelet-certificate-authority", "/etc/kubernetes/pki/ca.crt"),
        ({"kubeops_kubelet_serving_certificates": False}, "kubelet-certificate-authority", None),
        ({FLAGS: {PLUGINS: ["Own"]}}, PLUGINS, "NodeRestriction,Own,DenyServiceExternalIPs,EventRateLimit"),
        ({FLAGS: {"disable-admission-plugins": "DenyServiceExternalIPs"}}, PLUGINS, "NodeRestriction,EventRateLimit"),
        ({FLAGS: {"admission-control-config-file": "/own.yaml"}}, PLUGINS, "NodeRestriction,DenyServiceExternalIPs"),
    ],
)
def test_the_inventory_counts_before_the_profile(given: dict[str, Any], flag: str, value: str | None) -> None:
    assert api_flags(documents(**CIS, **given)).get(flag) == value


@pytest.mark.parametrize("profile", ["none", "baseline", "cis"])
@pytest.mark.parametrize(
    "own",
    [
        {},
        {FLAGS: {PLUGINS: "DenyServiceExternalIPs,Own", "profiling": "true"}},
        {"kubeops_kubelet_config": {"podPidsLimit": 99}, "kubeops_scheduler_extra_args": {"v": "2"}},
        {"kubeops_pod_security": {"enforce": "baseline"}},
        {FLAGS: {"kubelet-certificate-authority": "/etc/kubernetes/pki/ca.crt"}, hardening.SERVING: False},
        {"kubeops_encryption_at_rest": False, "kubeops_kubelet_serving_certificates": False},
    ],
)
def test_a_cluster_stays_as_it_is_whatever_the_inventory_leaves_out(profile: str, own: dict[str, Any]) -> None:
    made_with = {"kubeops_hardening": profile, **own}
    running, before = live(made_with), documents(**made_with)
    for given in (made_with, own, {}):
        assert next_run(made_with, given, running) == before
        assert live_settings.taken_away(running, given) == {}


def test_a_weaker_profile_takes_flags_back_and_keeps_secrets_readable() -> None:
    found = next_run(CIS, {"kubeops_hardening": "none"})
    assert not {"profiling", PLUGINS} & set(api_flags(found))
    assert {"encryption-provider-config", "audit-policy-file", KUBELET_CA} <= set(api_flags(found))
    assert "seccompDefault" not in found[1]


def test_pod_security_and_the_limit_of_events_share_a_file() -> None:
    __, text = control_plane.admission(host("control_plane", **CIS, kubeops_pod_security={"warn": "baseline"}))
    assert [plugin["name"] for plugin in json.loads(text)["plugins"]] == ["PodSecurity", "EventRateLimit"]


@pytest.mark.parametrize(
    ("given", "approved"), [({}, False), (CIS, True), ({**CIS, "kubelet_serving_enabled": False}, False)]
)
def test_requests_of_kubelets(given: dict[str, Any], approved: bool) -> None:
    assert (cluster.kubelet_requests(host("kubelet_serving", **given)) is not None) == approved


def test_the_pod_network_is_the_one_that_the_role_cni_installs() -> None:
    networks = {plugin: hardening.node(host("worker", kubeops_cni=plugin))["network"] for plugin in ("bridge", "none")}
    assert networks == {"bridge": hardening.bridge.NETWORK, "none": ""}


def test_kubelets_are_verified_with_the_ca_in_the_directory_that_kubeadm_mounts() -> None:
    made_with = {**CIS, "kubeops_kubeadm_extra": {"ClusterConfiguration": {"certificatesDir": "/etc/kubernetes/ssl"}}}
    assert api_flags(documents(**made_with))[KUBELET_CA] == "/etc/kubernetes/ssl/ca.crt"
    assert next_run(made_with, {}) == documents(**made_with)


def protection(found: list[dict[str, Any]]) -> tuple[bool, bool]:
    """Whether kubelets request certificates, and whether the API server verifies them."""
    return found[1]["serverTLSBootstrap"], KUBELET_CA in api_flags(found)


@pytest.mark.parametrize(
    ("given", "protected"),
    [
        ({}, True),
        ({hardening.SERVING: False}, False),
        ({"kubeops_cloud_provider": "external"}, False),
        ({"kubeops_cloud_provider": "external", hardening.SERVING: True}, True),
        ({"kubeops_kubelet_config": {"serverTLSBootstrap": False}}, False),
        ({"kubeops_node_kubelet_config": {"tlsCertFile": "/own.crt"}}, False),
        ({"kubeops_kubelet_extra_args": {"node-ip": "10.0.0.1"}}, False),
    ],
)
def test_a_new_cluster_verifies_kubelets_unless_their_requests_would_fail(given: Any, protected: bool) -> None:
    assert protection(documents(**given)) == (protected, protected)
    assert (cluster.kubelet_requests(host("kubelet_serving", **on_nodes(ABSENT, given))) is not None) == protected


@pytest.mark.parametrize(
    ("has", "given", "at_first", "announced"),
    [
        ((False, False), {}, (False, False), False),
        ((False, False), {hardening.SERVING: True}, (True, False), True),
        ((False, False), CIS, (True, False), True),
        ((True, False), {}, (True, False), False),
        ((True, False), {hardening.SERVING: True}, (True, False), False),
        ((True, False), CIS, (True, False), True),
        ((True, True), {FLAGS: {"v": "2"}}, (True, True), False),
        ((True, True), {hardening.SERVING: False}, (False, False), False),
    ],
)
def test_an_existing_cluster_verifies_kubelets_last(has: Any, given: Any, at_first: Any, announced: bool) -> None:
    running = live({"kubeops_hardening": "baseline", hardening.SERVING: has[0]})
    flags = running.cluster["apiServer"]["extraArgs"]
    flags[:] = [flag for flag in flags if has[1] or flag["name"] != KUBELET_CA]
    variables = existing(running, given)
    assert protection(documents(**variables)) == at_first
    assert (kubelet_verification.announce(host("kubelet_serving", **variables)) is not None) == announced
    if announced:
        assert protection(documents(**variables, **{hardening.ALL_SIGNED: True})) == (True, True)
