# SPDX-License-Identifier: GPL-3.0-or-later
"""A new cluster with an external cloud provider passes the verification before its controller manager is installed."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify import judge, model


def node(tainted: bool) -> model.SeenNode:
    taints = [{"key": "node.cloudprovider.kubernetes.io/uninitialized", "value": "true", "effect": "NoSchedule"}]
    ready = {"conditions": [{"type": "Ready", "status": "True"}]}
    return model.node_from_api({"metadata": {}, "spec": {"taints": taints if tainted else []}, "status": ready})


@pytest.mark.parametrize(("other_tainted", "level"), [(True, "warning"), (False, "error")])
def test_dns_is_required_as_soon_as_one_node_is_initialized(other_tainted: bool, level: str) -> None:
    expected = model.Expected((model.Node("w1", "192.0.2.21"),), stacked_etcd=False, whole=False)
    observed = model.Observed(nodes={"w1": node(True), "w2": node(other_tainted)})
    found = [(one.rule, one.level) for one in judge.judge(expected, observed)]
    assert found == [("node_uninitialized", "warning"), ("dns_not_ready", level)]
    assert judge.awaits_network(expected, observed) is other_tainted
