# SPDX-License-Identifier: GPL-3.0-or-later
"""Which nodes have to be back after a restore."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd import etcd_aftermath

from tests.etcd_hosts import refused, seen_by


@pytest.mark.parametrize(
    ("windows", "limit", "awaited", "absent"),
    [
        ({}, {}, ["cp1", "w1"], []),
        # w2 could not be reached, which Ansible reports.
        ({"win1": {"kubeops_node_name": "node-win1"}}, {}, ["cp1", "w1", "node-win1"], ["node-win1"]),
        # As where all control planes were reset, and the kubelets of the workers wait.
        ({"win1": {"kubeops_node_name": "node-win1"}}, {"ansible_limit": "control_plane"}, ["cp1", "w1"], []),
    ],
)
def test_nodes_of_windows_have_to_be_back(
    windows: dict[str, Any], limit: dict[str, str], awaited: list[str], absent: list[str]
) -> None:
    pods = {"cp1": {"phantoms": [{"name": "lost"}]}, "w1": {"phantoms": []}}
    given: dict[str, Any] = {"ansible_play_hosts": ["cp1", "w1"], **limit}
    hosts = {"cp1": {}, "w1": {}, "w2": {}, **windows}
    found = etcd_aftermath.awaited(seen_by("etcd_aftermath", hosts, **given))
    assert (found["awaited"], found["asked"]) == (awaited, "cp1")
    nodes = {"alive": ["cp1", "w1"], "silent": ["node-win1"], "missing": ["w2"], "stale": []}
    left = etcd_aftermath.summary(seen_by("etcd_aftermath", hosts, **given), nodes=nodes, wanted=awaited, pods=pods)
    assert left["absent"] == absent and "stale: none; phantom pods: lost" in left["line"]


@pytest.mark.parametrize(
    ("not_ready", "message"),
    [({}, ""), ({"w1": "Ready is False: KubeletNotReady"}, "not Ready after 180 s.*w1: Ready is False")],
)
def test_every_awaited_node_must_become_ready(not_ready: dict[str, str], message: str) -> None:
    here = seen_by("etcd_aftermath", {"cp1": {}})
    step = etcd_aftermath.STEPS["etcd_aftermath_readiness"].given({"wanted": ["cp1", "w1"]})
    assert step.options(here) == {"nodes": ["cp1", "w1"], "timeout": 180} and step.refuse
    with refused(message):
        step.refuse(here, {"not_ready": not_ready})
