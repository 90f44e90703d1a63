# SPDX-License-Identifier: GPL-3.0-or-later
"""Each step of the module migration reaches the function of its file."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration import (
    cgroup_version,
    network_cluster,
    network_node,
    runtime_node,
    services,
    steps,
)


@pytest.mark.parametrize(
    ("names", "run", "tables", "own"),
    [
        (
            steps.ON_NODE,
            lambda step: steps.on_node(step, None, {}),
            (network_node.STEPS, runtime_node.STEPS, cgroup_version.STEPS),
            {"record", "mark"},
        ),
        (
            steps.IN_CLUSTER,
            lambda step: steps.in_cluster(step, None, None, {}),
            (network_cluster.STEPS, runtime_node.CLUSTER_STEPS, services.STEPS),
            {"restore_nodes", "wait_for_node"},
        ),
    ],
)
def test_every_step_is_found(monkeypatch, names, run, tables, own):
    assert set(names) == own.union(*tables)
    for table in tables:
        for step in table:
            monkeypatch.setitem(table, step, lambda *_arguments, step=step: step)
            assert run(step) == step
