# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts join, and who else has to know."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.nodes import add_nodes
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tests.role_variables import host

GROUPS = {"control_plane": ["cp1", "cp2"], "workers": ["w1"], "spare": ["w9"]}
BOTH = {"cp1": "192.0.2.1", "cp2": "192.0.2.2"}


def here(**given: Any) -> Host:
    """Of cp1, cp2 and w1."""
    return host("control_plane", groups=GROUPS, **given)


@pytest.mark.parametrize(
    ("nodes", "unfinished", "given", "hosts", "waiting"),
    [
        (BOTH, [], {}, ["w1"], []),
        ({**BOTH, "w1": ""}, [], {}, [], []),
        ({**BOTH, "w1": ""}, ["w1"], {}, ["w1"], []),
        ({"cp1": ""}, [], {}, ["cp2", "w1"], []),
        ({"cp1": ""}, [], {"node": "w1"}, ["w1"], ["cp2"]),
        ({**BOTH, "w1": ""}, [], {"node": ["w1"]}, ["w1"], []),
    ],
    ids=["one is new", "none is", "a run was killed", "two are new", "one of them was named", "named again"],
)
def test_who_joins(
    nodes: dict[str, str], unfinished: list[str], given: dict[str, Any], hosts: list[str], waiting: list[str]
) -> None:
    seen = {"nodes": nodes, "unfinished": unfinished}
    assert add_nodes.chosen(here(**given), registered=seen) == {"hosts": hosts, "waiting": waiting}


def test_a_node_may_have_another_name_than_its_host() -> None:
    renamed = here(hostvars={"cp1": {}, "cp2": {}, "w1": {"kubeops_node_name": "rack-7"}})
    assert add_nodes.missing(renamed, {**BOTH, "rack-7": ""}) == []
    assert add_nodes.unknown(renamed, {**BOTH, "rack-7": "", "w9": ""}) == ["w9"]


@pytest.mark.parametrize(
    ("given", "balancers", "alone"),
    [
        ({}, [], []),
        ({"kubeops_joining": ["w1"]}, [], []),
        ({"kubeops_joining": ["cp2"]}, ["cp1"], ["cp1"]),
        ({"kubeops_joining": ["cp2"], "kubeops_load_balancer": "none"}, [], ["cp1"]),
        ({"kubeops_joining": ["cp2"], "kubeops_external_etcd": {"endpoints": ["https://e1:2379"]}}, ["cp1"], []),
    ],
    ids=["the whole inventory", "a worker", "a second control plane", "another balancer", "external etcd"],
)
def test_who_else_has_to_know(given: dict[str, Any], balancers: list[str], alone: list[str]) -> None:
    found = add_nodes.beside(here(**given))
    assert found == {"balancers": balancers, "alone": alone, "routes": []}
    assert [change.host for change in add_nodes.changes(here(**given), found)] == [*balancers, *balancers, *alone]


@pytest.mark.parametrize(
    ("plugin", "joining", "routes"), [("bridge", ["w1"], ["cp1", "cp2"]), ("bridge", None, []), ("flannel", ["w1"], [])]
)
def test_who_needs_static_routes(plugin: str, joining: list[str] | None, routes: list[str]) -> None:
    given = {"kubeops_joining": joining} if joining else {}
    assert add_nodes.beside(here(kubeops_cni=plugin, **given))["routes"] == routes


def test_the_plan_lists_every_local_load_balancer_for_a_new_control_plane() -> None:
    local = here(kubeops_joining=["cp2"], kubeops_load_balancer="local")
    changes = add_nodes.changes(local, add_nodes.beside(local))
    reasons = {change.host: change.reason for change in changes if change.stage == "load_balancer"}
    assert reasons == dict.fromkeys(
        ("cp1", "w1"), "a control plane node joins, and every node has its own load balancer"
    )


@pytest.mark.parametrize(
    ("nodes", "answered", "expected"),
    [
        (["cp1", "cp2", "w1"], ["cp1", "cp2", "w1"], []),
        (["cp1", "cp2", "w9"], ["cp1", "cp2"], ["w9", "w1"]),
        (["cp1", "cp2"], ["cp1", "cp2", "w1"], []),
        ([], [], []),
    ],
    ids=["the same", "one in each", "it joins in this run", "no cluster yet"],
)
def test_nodes_that_only_one_has(nodes: list[str], answered: list[str], expected: list[str]) -> None:
    live = {"pod_subnets": [{"name": name} for name in nodes]}
    found = add_nodes.drift(here(__preflight_live=live, ansible_play_hosts=answered))
    assert [change.host for change in found] == expected
