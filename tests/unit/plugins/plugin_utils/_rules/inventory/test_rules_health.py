# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings that break a component's health probes."""

from __future__ import annotations

from datetime import date
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory, Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory import rules_health


@pytest.mark.parametrize(
    ("variable", "setting", "refused"),
    [
        ("api_server_extra_args", {"anonymous-auth": False}, True),
        ("api_server_extra_args", {"anonymous-auth": "false"}, True),
        ("api_server_extra_args", {"anonymous-auth": True}, False),
        ("api_server_extra_args", {"authorization-mode": "RBAC"}, True),
        ("api_server_extra_args", {"authorization-mode": "Node,RBAC,Webhook"}, False),
        ("api_server_extra_args", {"authorization-mode": ["Node", "RBAC"]}, False),
        ("api_server_extra_args", {"enable-admission-plugins": "AlwaysPullImages"}, False),
        ("scheduler_extra_args", {"authorization-always-allow-paths": "/metrics"}, True),
        ("scheduler_extra_args", {"authorization-always-allow-paths": "/metrics,/healthz,/livez,/readyz"}, False),
        ("controller_manager_extra_args", {"secure-port": 0}, True),
        ("controller_manager_extra_args", {"secure-port": 10257}, False),
        ("kubelet_config", {"healthzPort": 0}, True),
        ("kubelet_config", {"maxPods": 250}, False),
        ("kubelet_config", "no mapping", False),
    ],
)
def test_settings(variable: str, setting: Any, refused: bool) -> None:
    given = Inventory({"control_plane": ["cp1"]}, {"cp1": {f"kubeops_{variable}": setting}})
    found = list(rules_health.unhealthy_settings(given, Surroundings(date(2026, 9, 1))))
    assert [(finding.rule, finding.variable) for finding in found] == (
        [("variables.health", f"kubeops_{variable}")] if refused else []
    )
    assert all(finding.fix for finding in found)
