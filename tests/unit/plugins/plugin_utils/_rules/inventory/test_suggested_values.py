# SPDX-License-Identifier: GPL-3.0-or-later
"""The value that a fix suggests, typed into the inventory as printed, is accepted."""

from __future__ import annotations

import re
from collections.abc import Mapping
from datetime import date
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core.finding import ERROR, Finding, merge
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import groups as other_groups
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory, Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.schema import BY_NAME
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory import rules

HA = {"kubeops_version": "1.36.3", "kubeops_vip": "192.0.2.100", "kubeops_endpoint": "192.0.2.100:8443"}
DUAL = {"kubeops_pod_subnet": "10.244.0.0/16,fd00:1::/56", "kubeops_service_subnet": "10.96.0.0/12,fd00:2::/112"}
TLS = {"ca_file": "/ca", "cert_file": "/cert", "key_file": "/key"}
# Keys that are not variables: workers (their number), network (theirs), groups (additional ones), w1 (its variables).
CASES: list[tuple[str, dict[str, Any]]] = [
    ("network.subnet_size", {"workers": 299}),
    ("network.subnet_size", {"workers": 299, **DUAL}),
    ("network.subnet_size", {"workers": 299, "network": "10.245"}),
    ("network.subnet_size", {"workers": 1100, "kubeops_service_subnet": "10.240.0.0/16"}),
    ("network.subnet_size", {"kubeops_pod_subnet": "10.244.0.0/23"}),
    ("network.subnet_size", {"kubeops_pod_subnet": "12.0.0.0/7"}),
    ("network.subnet_size", {"kubeops_service_subnet": "11.0.0.0/8", "kubeops_pod_subnet": "10.96.0.0/16"}),
    ("kubeadm.subnet", {"kubeops_service_subnet": "10.1.0.0/29", "network": "10.100"}),
    ("kubeadm.subnet", {"kubeops_pod_subnet": "10.244.0.0/16 "}),
    ("network.overlap", {"kubeops_service_subnet": "10.244.0.0/20"}),
    ("network.nodes_in_subnet", {"network": "10.244"}),
    ("network.nodes_in_subnet", {"network": "10.100"}),
    ("network.invalid_subnet", {"kubeops_pod_subnet": "10.10.0.1/16"}),
    ("network.invalid_subnet", {"kubeops_pod_subnet": "pods", "workers": 299}),
    ("network.invalid_subnet", {"kubeops_service_subnet": ""}),
    ("network.invalid_subnet", {"kubeops_pod_subnet": "10.1.0.0/16,10.2.0.0/16"}),
    ("network.dual_stack", {"kubeops_pod_subnet": DUAL["kubeops_pod_subnet"]}),
    ("network.dns_domain", {"kubeops_dns_domain": "K8s.Example."}),
    ("endpoint.api_port", {"kubeops_api_port": 99999}),
    ("endpoint.missing", {"kubeops_endpoint": ""}),
    ("endpoint.missing", {"kubeops_endpoint": "", "kubeops_vip": "2001:db8::100"}),
    ("endpoint.missing", {"kubeops_endpoint": "", "kubeops_api_port": 8443}),
    ("endpoint.malformed", {"kubeops_endpoint": "https://192.0.2.100:6443/"}),
    ("endpoint.malformed", {"kubeops_endpoint": "192.0.2.100:99999"}),
    ("endpoint.malformed", {"kubeops_endpoint": "2001:db8::100", "kubeops_vip": "2001:db8::100"}),
    ("endpoint.port_taken", {"kubeops_endpoint": "192.0.2.100:6443"}),
    ("endpoint.port_taken", {"kubeops_api_port": 8443}),
    ("endpoint.port_taken", {"kubeops_endpoint": "[2001:db8::100]:6443", "kubeops_vip": "2001:db8::100"}),
    ("kubeadm.endpoint", {"kubeops_endpoint": "My_API.example.com:8443"}),
    ("vip.invalid", {"kubeops_vip": "192.0.2.100/24"}),
    ("vip.not_endpoint", {"kubeops_vip": "192.0.2.101"}),
    ("vip.not_endpoint", {"kubeops_vip": "2001:db8::100"}),
    ("endpoint.missing", {"kubeops_load_balancer": "local", "kubeops_vip": "", "kubeops_endpoint": ""}),
    ("load_balancer.none", {"kubeops_load_balancer": "none"}),
    ("version.missing", {"kubeops_version": ""}),
    ("version.malformed", {"kubeops_version": 1.36}),
    ("version.too_old", {"kubeops_version": "1.27.4"}),
    ("hosts.invalid_address", {"w1": {"kubeops_node_ip": "192.0.2.21/24"}}),
    ("hosts.invalid_name", {"w1": {"kubeops_node_name": "Worker_1"}}),
    ("hosts.invalid_name", {"w1": {"kubeops_node_name": "_007"}}),
    ("groups.unknown", {"groups": {"minions": ["x1"]}}),
    ("groups.unknown", {"groups": {"minions": ["x1"], "gpu": ["x2"]}, "kubeops_groups": {"workers": "gpu"}}),
    ("variables.type", {"kubeops_swap": False}),
    ("variables.type", {"kubeops_cni": False}),
    ("variables.type", {"kubeops_cluster_name": 1.5}),
    ("variables.type", {"kubeops_cluster_name": 17}),
    ("variables.type", {"kubeops_api_server_extra_sans": "a.example.com, b"}),
    ("variables.type", {"kubeops_encryption_at_rest": "maybe"}),
    ("variables.choice", {"kubeops_swap": "of"}),
    ("variables.choice", {"kubeops_container_runtime": "containered"}),
    ("variables.cluster_name", {"kubeops_cluster_name": "#17"}),
    ("variables.feature_gate", {"kubeops_feature_gates": {"A": "yes"}}),
    ("variables.extra_args", {"kubeops_api_server_extra_args": {"--oidc-username-prefix": "oidc:"}}),
    ("variables.extra_args", {"kubeops_api_server_extra_args": {"v": None}}),
    ("variables.label", {"kubeops_node_labels": {"node-role.kubernetes.io/worker": None}}),
    ("variables.label", {"kubeops_node_labels": {"gpu": True}}),
    ("variables.label", {"kubeops_node_labels": {"cuda": 12.10}}),
    ("variables.label", {"kubeops_node_labels": {True: "a"}}),
    ("variables.label", {"kubeops_node_labels": {"Example.com/my team": "R&D"}}),
    ("variables.taint", {"kubeops_node_taints": ["gpu=true:NoSchedule"]}),
    ("variables.taint", {"kubeops_node_taints": [{"key": "gpu", "value": True, "effect": "NoSchedule"}]}),
    ("variables.taint", {"kubeops_node_taints": [{"key": "gpu", "value": 1.10, "effect": "noexecute"}]}),
    ("variables.taint", {"kubeops_node_taints": [{"key": "gpu", "value": "a b", "effect": "NoSchedule"}]}),
    ("variables.pod_security", {"kubeops_pod_security": {"enforce": "strict"}}),
    ("kubeadm.pod_security", {"kubeops_pod_security": {"enforce-version": 1.36}}),
    ("kubeadm.pod_security", {"kubeops_pod_security": {"exemptions": []}}),
    ("kubeadm.san", {"kubeops_api_server_extra_sans": ["https://api.example.com"]}),
    ("variables.one_node", {"kubeops_scheduler_extra_args": {"bind-address": "198.18.0.1"}}),
    ("kubeadm.duration", {"kubeops_cluster_signing_duration": "365d"}),
    ("variables.health", {"kubeops_api_server_extra_args": {"authorization-mode": "RBAC"}}),
    ("variables.size", {"kubeops_etcd_extra_args": {"quota-backend-bytes": "8G"}}),
    ("variables.size", {"kubeops_kubelet_config": {"containerLogMaxSize": "10 MB"}}),
    ("variables.external_etcd", {"kubeops_external_etcd": {"endpoints": ["https://e1:2379", "e2"], **TLS}}),
    ("variables.external_etcd", {"kubeops_external_etcd": {"endpoints": "e1:2379,e2:2379", **TLS}}),
    ("variables.registry_mirror", {"kubeops_registry_mirrors": {"*": "mirror:5000"}}),
    ("variables.registry_auth", {"kubeops_registry_auth": {"https://harbor/v2": "a:b"}}),
    ("variables.proxy", {"kubeops_https_proxy": "proxy:3128"}),
    ("variables.repository_url", {"kubeops_repository_url": "pkgs.k8s.io"}),
    ("variables.image_repository", {"kubeops_image_repository": "https://registry.example.com/"}),
    ("transport.signing_key", {"kubeops_repository_key": "http://mirror.example.com/key"}),
]
# Their fix is an action, or a value that only the user knows, or a name that another test checks.
WITHOUT_VALUE = """
    variables.docker_hub variables.no_proxy variables.template variables.unquoted
    bundle.* environment.* playbook.* windows.* network.manifest_* network.windows_* network.calico_*
    network.proxy_mode network.service_family network.service_version
    network.node_family endpoint.on_node vip.in_subnet vip.missing vip.node_address version.end_of_life version.unknown
    version.untested
    groups.both_roles groups.even_* groups.given groups.idle_* groups.no_control_plane groups.translated groups.two_etcd
    hosts.duplicate_* kubeadm.audit_policy transport.external_etcd transport.line_break transport.repository_login
    variables.addon variables.blank variables.differ variables.etcd_extra_args variables.file_* variables.ignore_all
    variables.kubelet_overlay variables.overlay variables.patches variables.pem variables.proxy_password
    variables.node_kubelet variables.unknown variables.unused vip.unused dns.*
    variables.conflict variables.dry_run variables.key variables.one_run variables.split variables.node_runtimes
"""
END = r"(?:, (?:as|and|or|in) | or |$)"
FORMS = (
    rf"(?:write|in quotes:) (?:the version in quotes: )?(?P<key>\"[^\"]+\"|[\w./-]+): (?P<value>.+?){END}",
    r"set (?P<key>\w+) to .*such as (?P<value>\S+)$",
    r"set (?P<key>\w+)(?:, for example)? to (?P<value>\S+)$",
    r"did you mean (?P<value>\S+)\?",
    r"use (?:one of )?(?P<value>\w+),",
    rf"write (?P<value>.+?){END}",
)


def inventory(given: Mapping[str, Any]) -> Inventory:
    """Three control plane nodes and some workers, with the groups mapped as a playbook maps them."""
    workers = [f"w{number}" for number in range(1, given.get("workers", 1) + 1)]
    groups = {"control_plane": ["cp1", "cp2", "cp3"], "workers": workers, **given.get("groups", {})}
    hosts = list(dict.fromkeys(host for members in groups.values() for host in members))
    common = {**HA, **{name: value for name, value in given.items() if "_" in name}}
    variables = {
        host: {"ansible_host": f"{given.get('network', '198.18')}.{place // 250}.{place % 250 + 1}", **common}
        for place, host in enumerate(hosts)
    }
    variables["w1"].update(given.get("w1", {}))
    names = other_groups.translation(groups, common.get("kubeops_groups", {}))
    return Inventory(other_groups.joined(groups, other_groups.joining(groups, names, {})), variables)


def errors(given: Mapping[str, Any]) -> list[Finding]:
    found = merge(rules.check(inventory(given), Surroundings(date(2026, 9, 1), exists=lambda path: True)))
    return [finding for finding in found if finding.level == ERROR]


def typed(given: Mapping[str, Any], finding: Finding) -> dict[str, Any]:
    """The variables after a user has followed the fix."""
    match = next(filter(None, (re.search(form, finding.fix) for form in FORMS)), None)
    assert match, finding.fix
    ((key, value),) = yaml.safe_load(f"{match.groupdict().get('key', 'KEY')}: {match['value']}").items()
    name, old = finding.variable, given.get(finding.variable)
    if name in given.get("w1", {}):
        return {**given, "w1": {key: value}}
    if key in BY_NAME or key == "etcd_data_dir":
        return {**given, key: value}
    if isinstance(old, dict):
        key = next(iter(old)) if key == "KEY" else key
        return {**given, name: {**(old if key in old else {}), key: value}}
    return {**given, name: [value] if isinstance(old, list) else value}


@pytest.mark.parametrize(("rule", "given"), CASES, ids=[f"{rule}-{place}" for place, (rule, __) in enumerate(CASES)])
def test_no_error_is_left(rule: str, given: dict[str, Any]) -> None:
    found = [finding for finding in errors(given) if finding.rule == rule]
    assert found
    for __ in found:
        given = typed(given, next(one for one in errors(given) if one.rule == rule))
    assert errors(given) == []


def test_every_rule_has_a_case_or_suggests_no_value() -> None:
    kinds = "|".join({name.partition(".")[0] for name in (*WITHOUT_VALUE.split(), *dict(CASES))})
    sources = "".join(path.read_text() for path in Path(rules.__file__).parent.glob("rules_*.py"))
    names = set(re.findall(rf'"((?:{kinds})\.[a-z_]+)"', sources)) - dict(CASES).keys()
    assert [name for name in sorted(names) if not any(map(Path(name).match, WITHOUT_VALUE.split()))] == []


def test_a_single_control_plane_node_without_haproxy_keeps_the_api_port() -> None:
    """Nothing would listen on another port."""
    variables = {"cp1": {"ansible_host": "192.0.2.11", "kubeops_version": "1.36.3"}}
    for endpoint, fixes in (("api.example.com:6443", []), ("api.example.com", ["api.example.com:6443"])):
        given = Inventory({"control_plane": ["cp1"]}, {"cp1": {**variables["cp1"], "kubeops_endpoint": endpoint}})
        assert [one.fix.split()[-1] for one in rules.check(given, Surroundings(date(2026, 9, 1)))] == fixes
