# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Unencrypted traffic and values that would inject lines are refused before any change."""

from __future__ import annotations

from datetime import date
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.finding import Finding
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory, Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory.rules_transport import RULES


def findings(**variables: Any) -> list[Finding]:
    """Of a control plane and a worker with these variables."""
    given = Inventory({"control_plane": ["cp1"], "workers": ["w1"]}, {"cp1": variables, "w1": variables})
    return [finding for rule in RULES for finding in rule(given, Surroundings(date(2026, 9, 1)))]


@pytest.mark.parametrize(
    "variables",
    [
        {},
        {"kubeops_repository_url": "https://mirror.example.com/k8s"},
        {"kubeops_repository_url": "http://mirror.example.com/k8s", "kubeops_repository_key": "/files/Release.key"},
        {"kubeops_repository_url": "http://mirror.example.com", "kubeops_repository_key": "https://pkgs.k8s.io/key"},
        {"kubeops_repository_url": "http://mirror.example.com/k8s", "kubeops_package_source": "bundle"},
        {"kubeops_repository_url": "http://127.0.0.1:8000/k8s"},
        {"kubeops_external_etcd": {"endpoints": ["https://etcd.example.com:2379"]}},
        {"kubeops_external_etcd": {"endpoints": ["http://127.0.0.1:2379"]}},
        {
            "kubeops_registry_mirrors": {
                "docker.io": [{"url": "https://mirror", "ca": "-----BEGIN CERTIFICATE-----\nMII\n"}]
            }
        },
        # Passwords may have any character: they are quoted where they are written.
        {"kubeops_registry_auth": {"docker.io": {"username": "u", "password": "a\nb"}}},
    ],
)
def test_what_is_protected_is_not_mentioned(variables: dict[str, Any]) -> None:
    assert findings(**variables) == []


@pytest.mark.parametrize(
    ("rule", "variable", "value"),
    [
        ("signing_key", "kubeops_repository_url", "http://mirror.example.com/k8s"),
        ("signing_key", "kubeops_repository_url", "HTTP://mirror.example.com/k8s"),
        ("signing_key", "kubeops_repository_key", "http://mirror.example.com/Release.key"),
        ("signing_key", "container_runtime_repository", {"url": "http://m/", "key": "http://m/key"}),
        ("line_break", "container_runtime_repository", {"url": "https://m/\nTrusted: yes", "key": "https://m/key"}),
        ("repository_login", "kubeops_repository_url", "https://me:geheim@mirror.example.com/k8s"),
        ("external_etcd", "kubeops_external_etcd", {"endpoints": ["https://a:2379", "http://b:2379"]}),
        ("line_break", "kubeops_repository_url", "https://mirror.example.com/k8s\nTrusted: yes"),
        ("line_break", "kubeops_http_proxy", "http://me:geheim@proxy:3128\n"),
        ("line_break", "kubeops_no_proxy", "10.0.0.0/8\u2028example.com"),
        ("line_break", "kubeops_registry_mirrors", {"docker.io": ["https://mirror\n"]}),
        ("line_break", "kubeops_registry_mirrors", {"docker.io\r": ["https://mirror"]}),
    ],
)
def test_what_is_not_is_found(rule: str, variable: str, value: Any) -> None:
    found = findings(**{variable: value})
    assert {(each.rule, each.variable) for each in found} == {(f"transport.{rule}", variable)}
    assert all(each.message and each.fix for each in found)
    assert "geheim" not in str(found)


def test_each_host_is_judged_by_its_own_variables() -> None:
    url = {"kubeops_repository_url": "http://mirror.example.com/k8s"}
    given = Inventory({"control_plane": ["cp1"], "workers": ["w1"]}, {"cp1": {}, "w1": url})
    (finding,) = (finding for rule in RULES for finding in rule(given, Surroundings(date(2026, 9, 1))))
    assert finding.hosts == ("w1",)
