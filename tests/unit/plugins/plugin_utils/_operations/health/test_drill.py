# SPDX-License-Identifier: GPL-3.0-or-later
"""Who takes part in a drill, and which targets are missed."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.health import drill
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

TARGETS = {"leader": 30, "move": 300, "restart": 60}


def host(**given: Any) -> Host:
    names = ["cp1", "cp2", "w1"]
    variables = {
        "inventory_hostname": "cp1",
        "groups": {"control_plane": ["cp1", "cp2"], "workers": ["w1"]},
        "hostvars": {name: {"ansible_host": name} for name in names},
        "ansible_play_hosts": names,
        "drill_node_failure_node": "w1",
        "kubeops_cluster_name": "test",
        "kubeops_confirm": "test",
        "drill_node_failure_fail": True,
        **{f"drill_node_failure_{name}_target": seconds for name, seconds in TARGETS.items()},
    }
    return Host({**variables, **given})


@pytest.mark.parametrize(("node", "observer"), [("w1", "cp1"), ("cp1", "cp2"), ("cp2", "cp1")])
def test_a_control_plane_that_stays_watches(node: str, observer: str) -> None:
    chosen = drill.chosen(host(drill_node_failure_node=node))
    assert (chosen["host"], chosen["observer"], chosen["ssh_port"]) == (node, observer, 22)
    assert chosen["longest"] > chosen["patience"] > TARGETS["move"]


@pytest.mark.parametrize(
    ("given", "rule"),
    [
        ({"drill_node_failure_node": ""}, "drill.request"),
        ({"drill_node_failure_node": "w1,cp2"}, "drill.request"),
        ({"kubeops_confirm": ""}, "drill.request"),
        ({"ansible_play_hosts": ["cp1", "cp2"]}, "drill.hosts"),
        ({"ansible_play_hosts": ["cp1"], "drill_node_failure_node": "cp1"}, "drill.hosts"),
        ({"kubeops_environment": "production"}, "environment.drill"),
    ],
)
def test_requests_that_cannot_be_meant_so(given: dict[str, Any], rule: str) -> None:
    with pytest.raises(Refusal) as refused:
        drill.chosen(host(**given))
    assert refused.value.rule == rule


@pytest.mark.parametrize(
    ("leases", "moved", "returned", "missed"),
    [
        ([], {"move": 300}, {"restart": 12.5}, []),
        (["kube-scheduler"], {"move": 301, "leader": 14}, {"restart": 12}, ["move"]),
        (["kube-scheduler"], {"move": 20}, {}, ["leader", "restart"]),
    ],
)
def test_times_and_targets(leases: list[str], moved: Any, returned: Any, missed: list[str]) -> None:
    seen = {
        "plan": {"host": "w1"},
        "pods": {"leases": leases},
        "moved": {"seconds": moved},
        "returned": {"seconds": returned},
    }
    assert drill.result(host(drill_node_failure_fail=False), **seen)["missed"] == missed
    if missed:
        with pytest.raises(KubeopsError, match=f"{len(missed)} of"):
            drill.result(host(), **seen)
    else:
        assert "all targets met" in drill.result(host(), **seen)["shown"][0]
