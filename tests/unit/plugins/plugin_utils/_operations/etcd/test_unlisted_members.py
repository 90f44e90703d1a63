# SPDX-License-Identifier: GPL-3.0-or-later
"""A restore next to members that are not in the inventory."""

from __future__ import annotations

from collections import defaultdict

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd import unlisted_members

from tests.etcd_hosts import refused, seen_by


@pytest.mark.parametrize(
    ("listed", "voters", "lost", "message"),
    [
        (1, 3, False, "includes cp2, cp3"),
        (2, 5, False, "includes cp3, cp4, cp5"),
        (1, 3, True, ""),
        (1, 3, None, ""),
        (2, 3, False, ""),
        (1, 2, False, ""),
        (3, 1, False, ""),
    ],
)
def test_only_a_working_majority_is_refused(listed, voters, lost, message):
    names = [f"cp{number}" for number in range(1, 6)]
    view = {"msg": "down"} if lost is None else {"quorum_lost": lost, "voters": voters, "members": names[:voters]}
    here = seen_by("etcd_restore", {name: {} for name in names[:listed]})
    with refused(message):
        unlisted_members.refuse(here, asked=defaultdict(dict, cp1={"results": [{"msg": "down"}, view]}))


@pytest.mark.parametrize(
    ("configuration", "url"),
    [
        ("etcd: {external: {endpoints: ['https://e1:2379']}}", "https://e1:2379"),
        *((text, "https://[fd00::1]:2379") for text in ("etcd: {local: {}}", "", "etcd: [", "text")),
    ],
)
def test_endpoints(monkeypatch, configuration, url):
    monkeypatch.setattr(unlisted_members.stored, "text", lambda *_: configuration)
    monkeypatch.setattr(unlisted_members.stored, "nodes", lambda *_: {"cp1": ["fd00::1"]})
    assert unlisted_members.endpoints({}) == [url]


def test_a_learner_is_no_majority():
    view = {"quorum_lost": False, "voters": 1, "members": ["cp1", "cp2"]}
    with refused(""):
        unlisted_members.refuse(seen_by("etcd_restore", {"cp1": {}}), asked={"cp1": {"results": [view]}})


def test_the_own_member_and_unlisted_ones_are_also_asked_separately(monkeypatch):
    here = seen_by("etcd_restore", {"cp1": {}, "cp2": {}})
    first, second = unlisted_members.connection(here)["endpoints"]
    monkeypatch.setattr(unlisted_members, "read_values", lambda *_: {})
    monkeypatch.setattr(unlisted_members, "endpoints", lambda _: [first, "https://gone:2379"])
    lists = unlisted_members.question(here, path="a.db")["endpoint_lists"]
    assert lists["cp2"] == [[second], [first, second], ["https://gone:2379"]]
