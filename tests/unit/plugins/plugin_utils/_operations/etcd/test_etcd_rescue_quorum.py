# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether there is a quorum, by what all hosts say."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd.etcd_rescue_quorum import (
    etcd_rescue_quorum,
    unconfirmed,
)


def host(name: str, voters: int = 3, *, lost: bool | None = None, disk: int = 0) -> dict[str, Any]:
    """lost: what its member says, None where it does not answer. disk: voters that its disk knows."""
    asked = {"msg": "refused"} if lost is None else {"quorum_lost": lost, "voters": voters}
    return {"host": name, "asked": asked, "disk": {"has_data": bool(disk), "voters": disk}}


@pytest.mark.parametrize(
    ("hosts", "answering", "quorum"),
    [
        pytest.param([host("a", lost=False), host("b", lost=False), host("c")], "ab", "ab", id="one is down"),
        pytest.param([host("a"), host("b", lost=True), host("c")], "b", "", id="a survivor"),
        pytest.param([host("a", 1, lost=False), host("b", lost=True), host("c")], "ab", "", id="a began anew"),
        pytest.param([host("a", 1, lost=False), host("b", disk=3), host("c")], "a", "", id="so it did, b is a disk"),
        pytest.param([host("a", 1, lost=False), host("b", lost=False), host("c", lost=False)], "abc", "bc",
                     id="so it did, beside the others"),
        pytest.param([host("a", 2, lost=False), host("b", 2, lost=False), host("c", disk=3)], "ab", "ab",
                     id="c was removed"),
        pytest.param([host("a", 1, lost=False), {"host": "b"}], "a", "a", id="the only one so far"),
        pytest.param([host("a", 1, lost=False), {"host": "b", "disk": {"voters": 1, "members": [*"abc"]}}], "a", "",
                     id="a began anew, and b did not persist promotions"),
        pytest.param([host("a", 1, lost=False), {"host": "b", "disk": {"voters": 1, "members": [*"ab"]}}], "a", "a",
                     id="b is a learner"),
        pytest.param([{"host": "a"}], "", "", id="nothing is known"),
    ],
)  # fmt: skip
def test_whose_quorum_counts(hosts: list[dict[str, Any]], answering: str, quorum: str) -> None:
    found = etcd_rescue_quorum(hosts)
    assert ("".join(found["answering"]), "".join(found["quorum"])) == (answering, quorum)


@pytest.mark.parametrize(
    ("here", "voters", "members", "elsewhere"),
    [
        pytest.param("a", 3, "abc", "bc", id="two of three were taken out of the inventory"),
        pytest.param("ab", 3, "abc", "", id="one is no quorum"),
        pytest.param("ab", 5, "abcde", "cde", id="three of five are"),
        pytest.param("abc", 5, "abcde", "", id="two of five are none"),
        pytest.param("ad", 3, "abcd", "bc", id="a learner has no vote"),
        pytest.param("abc", 1, "abcd", "", id="promotions that were not written"),
        pytest.param("abc", 3, "abc", "", id="all are here"),
    ],
)
@pytest.mark.parametrize("runs", [True, False])
def test_members_that_are_not_in_the_inventory(
    here: str, voters: int, members: str, elsewhere: str, runs: bool
) -> None:
    told = {"voters": voters, "members": list(members)}
    first = {"asked": {"quorum_lost": True, **told}} if runs else {"disk": {"has_data": True, **told}}
    hosts = [{"host": f"host-{name}", "name": name} for name in here]
    found = etcd_rescue_quorum([{**hosts[0], **first}, *hosts[1:]])
    assert "".join(found["elsewhere"]) == elsewhere


@pytest.mark.parametrize(
    ("asked", "disk", "unasked"),
    [
        ({"quorum_lost": True, "voters": 3}, {"running": True}, {}),
        ({"msg": "the client certificate has expired"}, {"running": True}, {"a": "the client certificate has expired"}),
        ({"msg": "a timeout"}, {"running": True, "has_leader": None}, {"a": "a timeout"}),
        ({"msg": "a timeout"}, {"running": True, "has_leader": True}, {"a": "a timeout"}),
        ({"msg": "a timeout"}, {"running": True, "has_leader": False}, {}),
        ({"msg": "connection refused"}, {"running": False, "has_leader": None}, {}),
        ({}, {"running": True}, {"a": "it was not queried"}),
    ],
)
def test_who_runs_and_could_not_be_asked(asked: dict[str, Any], disk: dict[str, Any], unasked: dict[str, str]) -> None:
    found = etcd_rescue_quorum([{"host": "a", "asked": asked, "disk": {"has_data": True, **disk}}])
    assert found["unasked"] == unasked


B, C = "https://b:2380", "https://c:2380"


@pytest.mark.parametrize(
    ("here", "gone", "left"),
    [
        ("a", [], [B, C]),
        ("a", [B], [C]),
        ("a", ["b", "b"], [B, C]),
        ("a", ["a", "b"], [B, C]),
        ("a", [B, "https://x:2380"], [C]),
        ("a", [B, C], []),
        ("a", ["b", "c"], []),
        ("b", ["x", "y"], ["a", C]),
        ("b", ["a", "c"], []),
        ("ab", [], []),
        ("abc", [], []),
    ],
)
def test_members_that_old_etcd_stores_without_names(here: str, gone: list[str], left: list[str]) -> None:
    disk = {"voters": 2, "members": ["a"], "unnamed_peers": [B, C]}
    found = etcd_rescue_quorum({"host": name, "peer_url": f"https://{name}:2380", "disk": disk} for name in here)
    assert unconfirmed(found["elsewhere"], gone, here) == left
