# SPDX-License-Identifier: GPL-3.0-or-later
"""What preflight says of the operator's own documents."""

from __future__ import annotations

from datetime import date
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory, Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory import rules_overlays

AROUND = Surroundings(date(2026, 9, 1))


@pytest.mark.parametrize(
    ("variables", "said"),
    [
        ({}, []),
        ({"kubeops_kubeadm_extra": {"JoinConfiguration": {"timeouts": {"discovery": "5m"}}}}, []),
        (
            {"kubeops_kubeadm_extra": {"KubeProxyConfig": {"mode": "ipvs"}}},
            [("error", "KubeProxyConfig", "write KubeProxyConfiguration")],
        ),
        (
            {"kubeops_kubeadm_extra": {"ClusterConfiguration": {"apiserver": {}}}},
            [("error", "ClusterConfiguration.apiserver", "write apiServer")],
        ),
        ({"kubeops_kubelet_config": {"maxPods": "x"}}, [("error", "maxPods", "write a whole number")]),
        (
            {"kubeops_version": "1.39.0", "kubeops_kube_proxy_config": {"modes": "ipvs"}},
            [("warning", "modes", "if it is misspelled, write mode")],
        ),
    ],
)
def test_documents(variables: dict[str, Any], said: list[tuple[str, str, str]]) -> None:
    inventory = Inventory({"control_plane": ["a"]}, {"a": {"kubeops_version": "1.36.3", **variables}})
    found = [(each.level, each.value, each.fix) for each in rules_overlays.overlays(inventory, AROUND)]
    assert found == said
