# SPDX-License-Identifier: GPL-3.0-or-later
"""Which nodes may leave, in which order."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.model import Member
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.removal import Cluster, Leaving, changes, plan


def cluster(size: int, down: str = "", external: bool = False) -> Cluster:
    """Control planes 1 to size and the workers w and x; those in down are off, with their etcd."""
    names = [str(number) for number in range(1, size + 1)]
    members = [Member(name, name, (f"https://10.0.0.{name}:2380",), (), healthy=name not in down) for name in names]
    return Cluster(
        authority="ours",
        endpoint="10.0.0.100:8443",
        nodes={name: name not in down for name in [*names, "w", "x"]},
        control_planes=frozenset(names),
        members=() if external else tuple(members),
    )


def leaving(names: str, down: str = "") -> list[Leaving]:
    return [Leaving(name, name, (f"10.0.0.{name}",), answers=name not in down) for name in names]


@pytest.mark.parametrize(
    ("size", "down", "names", "order"),
    [
        (1, "", "w", "w"),
        (2, "", "w", "w"),
        (3, "", "1", "1"),
        (3, "1", "1", "1"),
        (3, "3", "3w", "w3"),
        (4, "", "12", "12"),
        (4, "2", "12", "21"),
        (4, "4", "3", "3"),
        (5, "5", "34", "34"),
        (5, "", "12", "12"),
        (5, "1", "2", "2"),
        (5, "12", "12", "12"),
        (5, "12", "312", "123"),
    ],
)
def test_who_is_first(size: int, down: str, names: str, order: str) -> None:
    assert "".join(turn.host for turn in plan(leaving(names, down), cluster(size, down))) == order


@pytest.mark.parametrize(
    ("size", "down", "names", "rule", "evidence"),
    [
        (1, "", "1", "remove.quorum", "1 members, 1 healthy; without 1 0 of 0 would be healthy, 1 are needed"),
        (2, "", "2", "remove.single_control_plane", "2 control plane nodes are working; removing 2 leaves 1"),
        (2, "2", "2", "remove.quorum", "2 members, 1 healthy, 2 are needed for any change"),
        (3, "3", "2", "remove.quorum", "3 members, 2 healthy; without 2 1 of 2 would be healthy, 2 are needed"),
        (3, "23", "2", "remove.quorum", "3 members, 1 healthy, 2 are needed for any change"),
        (3, "", "12", "remove.single_control_plane", "3 control plane nodes are working; removing 1, 2 leaves 1"),
        (4, "4", "32", "remove.quorum", "3 members, 2 healthy; without 2 1 of 2 would be healthy"),
        (5, "45", "3", "remove.quorum", "5 members, 3 healthy; without 3 2 of 4 would be healthy, 3 are needed"),
        (5, "5", "234", "remove.quorum", "3 members, 2 healthy; without 4 1 of 2 would be healthy, 2 are needed"),
    ],
)
def test_refusals(size: int, down: str, names: str, rule: str, evidence: str) -> None:
    with pytest.raises(Refusal) as refused:
        plan(leaving(names, down), cluster(size, down))
    assert (refused.value.rule, refused.value.seen[: len(evidence)]) == (rule, evidence)


def test_one_control_plane_may_be_left_where_that_is_wanted() -> None:
    assert [turn.host for turn in plan(leaving("2"), cluster(2), single=True)] == ["2"]
    assert [turn.host for turn in plan(leaving("2", "2"), cluster(2, "2", external=True))] == ["2"]


LINES = {
    "alive": ("1", cluster(3), ["remove its API", "drain", "stop", "remove its etcd", "delete", "remove Kubernetes"]),
    "with an external etcd": (
        "1",
        cluster(3, external=True),
        ["remove its API", "drain", "stop", "delete", "remove Kubernetes"],
    ),
    "a worker": ("w", cluster(3), ["drain", "delete", "remove Kubernetes"]),
    "off": ("1", cluster(3, "1"), ["remove its etcd", "delete"]),
    "its Node is gone": ("1", replace(cluster(3, "1"), nodes={"2": True, "3": True}), ["remove its etcd"]),
    "its member is gone": ("1", replace(cluster(3, "1"), members=cluster(3).members[1:]), ["delete"]),
    "all is gone": ("y", cluster(3, "y"), []),
}


@pytest.mark.parametrize(("name", "seen", "lines"), LINES.values(), ids=LINES)
def test_what_is_left_to_do(name: str, seen: Cluster, lines: list[str]) -> None:
    down = "" if seen.nodes.get(name) else name
    found = [change.change for change in changes(plan(leaving(name, down), seen))]
    assert len(found) == len(lines)
    assert all(line.startswith(start) for line, start in zip(found, lines))


def test_a_machine_that_was_reinstalled_is_no_other_cluster() -> None:
    (one,) = leaving("1")
    assert plan([replace(one, authority="")], cluster(3, "1"))
    with pytest.raises(Refusal, match="1 belongs to another cluster"):
        plan([replace(one, authority="theirs")], cluster(3))


def test_the_address_that_all_nodes_use() -> None:
    seen = replace(cluster(3), endpoint="10.0.0.1:6443")
    with pytest.raises(Refusal, match="removing 1 would make the API unreachable"):
        plan(leaving("1"), seen)
    assert plan(leaving("2"), seen)
    assert plan(leaving("1", "1"), replace(cluster(3, "1"), endpoint="10.0.0.1:6443"))


def test_the_address_that_cilium_uses() -> None:
    seen = replace(cluster(3), cilium_endpoints=["10.0.0.1:6443"])
    with pytest.raises(Refusal, match="removing 1 would make the API unreachable for Cilium"):
        plan(leaving("1"), seen)
    assert plan(leaving("2"), seen)
    assert plan(leaving("1", "1"), replace(cluster(3, "1"), cilium_endpoints=["10.0.0.1:6443"]))


def test_an_api_server_is_started_again_only_where_it_can_work() -> None:
    stacked = cluster(4, "1")
    assert [turn.restartable for turn in plan(leaving("w1"), stacked)] == [False, True]
    assert plan(leaving("1"), cluster(4, "1", external=True))[0].restartable
    assert not plan(leaving("1", "1"), stacked)[0].restartable
    assert not plan(leaving("1"), replace(stacked, members=stacked.members[1:]))[0].restartable


def test_a_node_that_serves_another_etcd_is_kept() -> None:
    serving = [Leaving("1", "1", serving=True)]
    with pytest.raises(Refusal, match="split brain"):
        plan(serving, cluster(3, down="1"))
    uses_other_members = replace(cluster(3, down="1"), nodes=cluster(3).nodes)
    for found in (cluster(3), cluster(3, down="1", external=True), uses_other_members):
        assert [turn.host for turn in plan(serving, found)] == ["1"]
