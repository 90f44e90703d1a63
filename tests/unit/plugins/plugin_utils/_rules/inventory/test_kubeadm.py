# SPDX-License-Identifier: GPL-3.0-or-later
"""What would be refused after nodes were changed is refused before, with a fix that passes when it is typed."""

from __future__ import annotations

import re
from datetime import date
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core.finding import Finding, merge
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import audit_policy
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory, Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory import rules

FIXES = re.compile(r"write (?:kubeops_\w+: )?(.+)")
RIGHT = {"kubeops_version": "1.36.3", "kubeops_load_balancer": "none"}


def findings(**variables: Any) -> list[Finding]:
    """Of one control plane and one worker."""
    hosts = {host: {"ansible_host": f"192.0.2.{host[1:]}", **RIGHT, **variables} for host in ("m11", "w21")}
    around = Surroundings(date(2026, 9, 1), exists=lambda path: True, document=lambda path: POLICY)
    return merge(rules.check(Inventory({"control_plane": ["m11"], "workers": ["w21"]}, hosts), around))


POLICY = {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "Metadata"}]}


@pytest.mark.parametrize(
    ("name", "value", "rule", "meant"),
    [
        ("kubeops_version", "1.36.3-1.1", "version.malformed", "1.36.3"),
        ("kubeops_version", "V1.36.3", "version.malformed", "1.36.3"),
        ("kubeops_version", "v1.36.3+k3s1", "version.malformed", "1.36.3"),
        ("kubeops_version", "1.36", "version.malformed", "1.36.0"),
        ("kubeops_version", 1.4, "version.malformed", "1.40.0"),
        ("kubeops_endpoint", "https://api.example.com:6443/", "endpoint.malformed", "api.example.com:6443"),
        ("kubeops_endpoint", "api.example.com", "endpoint.malformed", "api.example.com:6443"),
        ("kubeops_endpoint", "My_API.example.com:6443", "kubeadm.endpoint", "my-api.example.com:6443"),
        ("kubeops_endpoint", "API.example.com:6443", "kubeadm.endpoint", "api.example.com:6443"),
        ("kubeops_api_server_extra_sans", ["node1,"], "kubeadm.san", "node1"),
        ("kubeops_api_server_extra_sans", ["https://api.example.com"], "kubeadm.san", "api.example.com"),
        ("kubeops_cluster_signing_duration", "365d", "kubeadm.duration", "8760h"),
        ("kubeops_cluster_signing_duration", "0h", "kubeadm.duration", "8760h"),
        ("kubeops_pod_subnet", "10.244.0.0/16 ", "kubeadm.subnet", "10.244.0.0/16"),
        ("kubeops_vip", "https://192.0.2.100", "vip.invalid", "192.0.2.100"),
        ("kubeops_vip", "192.0.2.100/24", "vip.invalid", "192.0.2.100"),
        (
            "kubeops_repository_url",
            "mirror.example.com/k8s",
            "variables.repository_url",
            "https://mirror.example.com/k8s",
        ),
        ("kubeops_http_proxy", "proxy.example.com:3128", "variables.proxy", "http://proxy.example.com:3128"),
        ("kubeops_cluster_name", "my cluster", "variables.cluster_name", "my-cluster"),
        ("kubeops_api_server_extra_sans", "a.example.com, b", "variables.type", ["a.example.com", "b"]),
        ("kubeops_node_labels", "gpu=true", "variables.type", {"gpu": "true"}),
        ("kubeops_api_port", "6443.0", "variables.type", 6443),
        ("kubeops_cluster_name", 17, "variables.type", "17"),
        ("kubeops_image_repository", "https://registry.example.com/", "variables.image_repository", None),
    ],
)
def test_the_fix_passes_when_it_is_typed(name: str, value: Any, rule: str, meant: Any) -> None:
    (found,) = [finding for finding in findings(**{name: value}) if finding.rule == rule]
    match = FIXES.search(found.fix) or FIXES.search(found.fix.replace("in quotes: ", "write "))
    assert match, found.fix
    typed = yaml.safe_load(re.split(r", (?:as|and|in) ", match[1].rpartition("kubeops_version: ")[2])[0])
    assert meant is None or typed == meant
    again = [typed] if name.endswith("_sans") and not isinstance(typed, list) else typed
    assert rule not in [finding.rule for finding in findings(**{name: again})]


@pytest.mark.parametrize(
    ("name", "value", "rule"),
    [
        ("kubeops_service_subnet", "10.96.0.0/29", "kubeadm.subnet"),
        ("kubeops_pod_subnet", "10.0.0.0/7", "network.subnet_size"),
        ("kubeops_pod_subnet", "fd00::/40", "network.subnet_size"),
        ("kubeops_api_server_extra_sans", ["a b"], "kubeadm.san"),
        ("kubeops_pod_security", {"enforce": "baseline", "enforce-version": "1.36"}, "kubeadm.pod_security"),
        ("kubeops_pod_security", {"exemptions": {"namespace": ["a"]}}, "kubeadm.pod_security"),
        ("kubeops_pod_security", {"exemptions": {"namespaces": "a"}}, "kubeadm.pod_security"),
        ("kubeops_node_name", "a" * 64, "hosts.invalid_name"),
    ],
)
def test_refused(name: str, value: Any, rule: str) -> None:
    assert rule in [finding.rule for finding in findings(**{name: value})]


def test_right_values() -> None:
    right = {
        "kubeops_api_server_extra_sans": ["*.example.com", "192.0.2.9", "2001:db8::1", "api"],
        "kubeops_cluster_signing_duration": "8760h",
        "kubeops_cluster_name": "prod_1",
        "kubeops_audit_policy": "/etc/policy.yaml",
        "kubeops_pod_security": {"enforce": "baseline", "enforce-version": "latest", "exemptions": {"usernames": []}},
    }
    assert findings(**right) == []


@pytest.mark.parametrize(
    ("change", "word"),
    [
        ({"apiVersion": "audit.k8s.io/v1beta1"}, "audit.k8s.io/v1beta1"),
        ({"kind": "AuditPolicy"}, "AuditPolicy"),
        ({"rules": []}, "no rules"),
        ({"rules": [{"level": "metadata"}]}, "rule 1 has the level metadata"),
        ({"rules": [{"level": "None"}, {"resources": [{"group": ""}]}]}, "rule 2 has the level None"),
        ({"omitStages": ["RequestRecieved"]}, "RequestRecieved"),
        ({"rules": [{"level": "None", "nonResourceURLs": ["healthz*"]}]}, "healthz*"),
        ({"rules": [{"level": "None", "nonResourceURLs": ["/a"], "namespaces": ["b"]}]}, "URLs and resources"),
        ({"rules": [{"level": "None", "resources": [{"group": "batch/v1"}]}]}, "batch/v1"),
    ],
)
def test_audit_policies(change: dict[str, Any], word: str) -> None:
    problem = audit_policy.problem({**POLICY, **change})
    assert problem and word in problem[0]


def test_the_collections_own_policy_is_right() -> None:
    assert audit_policy.problem(POLICY) is None
    assert audit_policy.problem("rules") is not None


@pytest.mark.parametrize(
    ("name", "meant"),
    [
        ("kubeops_pod_cidr", "kubeops_pod_subnet"),
        ("kubeops_service_cidr", "kubeops_service_subnet"),
        ("kubeops_kube_pods_subnet", "kubeops_pod_subnet"),
        ("kubeops_kube_version", "kubeops_version"),
        ("kubeops_kube_service_addresses", "kubeops_service_subnet"),
        ("kubeops_network_plugin", "kubeops_cni"),
    ],
)
def test_names_of_other_tools(name: str, meant: str) -> None:
    (found,) = [finding for finding in findings(**{name: "x"}) if finding.rule == "variables.unknown"]
    assert found.fix == f"did you mean {meant}?"
