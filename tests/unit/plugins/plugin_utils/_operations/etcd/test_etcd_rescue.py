# SPDX-License-Identifier: GPL-3.0-or-later
"""The data that an etcd rescue refuses to discard."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd import etcd_rescue
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import inputs
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tests.etcd_hosts import refused, seen_by

ROLE = "etcd_rescue"
IDENTITY = {"text": "a cluster"}
ASKED = {"kubeops_cluster_name": "prod", "kubeops_confirm": "prod", "etcd_rescue_directory": "/r"}


def called(function: Callable[..., Any], here: Host) -> Any:
    """Call it with the hosts' variables that have the names of its parameters, as results of earlier tasks."""
    return function(here, **inputs.of_task(here, {}, {name: name for name in inputs.parameters(function)}))


def answer(lost: bool) -> dict[str, Any]:
    """Of a member of three."""
    return {"quorum_lost": lost, "voters": 3, "members": ["cp1", "cp2", "cp3"]}


@pytest.mark.parametrize(
    ("running", "ignored", "unsaved"),
    [
        ({"cp1": {"manifest": {}}}, [], ""),
        ({"cp1": {"manifest": {}}, "cp2": {"msg": "no room"}}, [], '{"cp2": "no room"}'),
        ({"cp1": {"manifest": {}}, "cp2": {"msg": "no room"}}, ["cp2"], ""),
    ],
)
def test_a_member_that_answers_is_stopped_only_once_it_is_saved(
    running: dict[str, Any], ignored: list[str], unsaved: str
) -> None:
    hosts = {name: {"running": it, "asked": answer(True)} for name, it in running.items()}
    here = seen_by(ROLE, {**hosts, "cp3": {}}, etcd_rescue_ignore=ignored)
    if unsaved:
        with pytest.raises(Refusal, match=unsaved):
            called(etcd_rescue.refuse_unsaved, here)
    else:
        assert called(etcd_rescue.refuse_unsaved, here)["salvageable"] == ["cp3"], "one that answers is never salvaged"


@pytest.mark.parametrize(
    ("given", "ignored"),
    [
        ([], []),
        (["etcd2"], ["etcd2"]),
        ("", []),
        ("etcd2", ["etcd2"]),
        ("etcd2, etcd3,", ["etcd2", "etcd3"]),
    ],
)
def test_a_string_gives_up_the_hosts_that_it_names(given: object, ignored: list[str]) -> None:
    """As -e etcd_rescue_ignore=HOST is one, in which the host etcd would be found as well."""
    assert etcd_rescue.ignored(seen_by(ROLE, {"e1": {}}, etcd_rescue_ignore=given)) == ignored


@pytest.mark.parametrize(
    ("given", "message"),
    [
        ({}, ""),
        ({"etcd_rescue_ignore": ["e2"]}, ""),
        ({"etcd_rescue_ignore": ["e2", "e"]}, "etcd_rescue_ignore names e; nothing was stopped"),
        ({"kubeops_confirm": "lab"}, 'kubeops_confirm is "lab"'),
        ({"etcd_rescue_directory": "r"}, "must be an absolute path"),
        (
            {"ansible_play_hosts": ["e1"]},
            "leaves out e2. Fix: .* Remove permanently lost hosts from the inventory",
        ),
    ],
)
def test_what_has_to_be_asked_for(given: dict[str, Any], message: str) -> None:
    here = seen_by(ROLE, {"e1": {}, "e2": {}}, **{**ASKED, **given})
    with refused(message):
        etcd_rescue.refuse_request(here, identity=IDENTITY)


@pytest.mark.parametrize(
    ("member", "others", "message"),
    [("e1", [], ""), ("e1", ["e2"], "the hosts are e1, e2"), ("cp1", [], "HOST is one of e1, e2")],
)
def test_one_member_is_replaced_at_a_time(member: str, others: list[str], message: str) -> None:
    hosts: dict[str, Any] = {member: {}, "e1": {}, "e2": {}, "cp1": {}}
    here = seen_by(ROLE, hosts, **ASKED, ansible_play_hosts_all=[member, *others])
    with refused(message):
        assert etcd_rescue.refuse_member(here, identity=IDENTITY) == {"name": "e1", "stacked": False}


@pytest.mark.parametrize(
    ("hosts", "unfinished"),
    [
        ({"e1": {"units": {"status": {"ActiveState": "active"}}}, "cp1": {}}, False),
        # Stopped to read its disk, and the others had a quorum again before anything was restored.
        ({"e1": {"units": {"status": {"ActiveState": "inactive"}}}, "cp1": {}}, True),
        ({"e1": {"units": {"skipped": True}}, "cp1": {"aside": {"names": ["etcd"]}}}, True),
        # It is crash looping.
        ({"e1": {"units": {"status": {"ActiveState": "activating"}}}, "cp1": {}}, False),
    ],
    ids=["all run", "a unit", "a static pod", "no start helps"],
)
def test_what_a_rescue_has_stopped_and_not_started(hosts: dict[str, dict[str, Any]], unfinished: bool) -> None:
    hosts["e1"]["asked"] = {"quorum_lost": False, "voters": 1, "members": ["e1"]}
    aside, units = (inputs.Registered(hosts, name) for name in ("aside", "units"))
    assert etcd_rescue.unfinished(seen_by(ROLE, hosts), aside, units) is unfinished
    if not unfinished:
        with pytest.raises(Refusal, match="etcd has a quorum"):
            called(etcd_rescue.refuse_quorum, seen_by(ROLE, hosts))


def test_api_servers_do_not_wait_for_members_that_no_start_brings_back() -> None:
    """Where a rescue is completed. The module fails where there is no unit, and is skipped where there is no data."""
    told: list[dict[str, Any]] = [{"status": {"ActiveState": "inactive"}}, {"msg": "no unit"}, {"skipped": True}]
    hosts = {f"e{at}": {"units": each, "asked": answer(False)} for at, each in enumerate(told, 1)}
    assert called(etcd_rescue.refuse_quorum, seen_by(ROLE, hosts)) == {"lost": ["e2", "e3"]}


@pytest.mark.parametrize(
    ("disk", "given", "message"),
    [
        ({"running": True}, {}, '{"cp2": "it has expired"}'),
        ({"running": True}, {"etcd_rescue_ignore": "cp2"}, ""),
        ({"voters": 3, "members": ["cp1", "old1", "old2"]}, {}, "member list includes old1, old2"),
        ({"voters": 3, "members": ["cp1", "old1", "old2"]}, {"etcd_rescue_gone": "old1, old2"}, ""),
    ],
)
def test_a_quorum_that_nobody_can_see_is_refused(disk: dict[str, Any], given: dict[str, Any], message: str) -> None:
    silent = {"asked": {"msg": "it has expired"}, "disks": {"data": disk}}
    here = seen_by(ROLE, {"cp1": {}, "cp2": silent}, **given)
    with refused(message):
        assert called(etcd_rescue.refuse_quorum, here) == {"lost": []}


@pytest.mark.parametrize(
    ("revision", "quorum", "message"),
    [
        (7, False, ""),
        (9, False, "on the disks of cp2"),
        (7, True, "a quorum on cp1; data newer than the saved revision 7"),
    ],
)
def test_nothing_newer_is_lost(revision: int, quorum: bool, message: str) -> None:
    saved = {"manifest": {"revision": 7, "raft_index": 3}, "snapshot": "/s/a.db"}
    hosts = {
        "cp1": {"running": saved, "asked": answer(not quorum)},
        "cp2": {"disks": {"data": {"has_data": True, "revision": revision}}},
    }
    here = seen_by(ROLE, hosts)
    if revision == 7:
        assert called(etcd_rescue.choose, here)["host"] == "cp1"
    else:
        with pytest.raises(Refusal, match="cp2 has a higher one"):
            called(etcd_rescue.choose, here)
    with refused(message):
        called(etcd_rescue.refuse_older, here)


def test_members_with_a_quorum_cannot_be_declared_lost() -> None:
    cut_off = {"asked": {"quorum_members": ["cp2", "cp3"]}, "disks": {"data": {"running": True, "has_leader": False}}}
    with refused("client ports of cp2, cp3"):
        called(etcd_rescue.refuse_quorum, seen_by(ROLE, {"cp1": cut_off}, etcd_rescue_gone="cp2,cp3"))


@pytest.mark.parametrize(
    ("revision", "ignored", "chosen"),
    [(900, "", "cp2"), (10**9 + 9, "", ""), (10**9 + 9, "cp2", "cp1"), (10**9 + 9, "cp1", "cp2")],
)
def test_an_old_disk_does_not_replace_a_rescued_cluster(revision: int, ignored: str, chosen: str) -> None:
    def saved(at: int) -> dict[str, Any]:
        return {"manifest": {"revision": at, "raft_index": 3}, "snapshot": "/s/a.db", "voters": 1}

    old = {"salvaged": saved(7), "disks": {"data": {"has_data": True, "revision": 7, "voters": 3}}}
    here = seen_by(
        ROLE,
        {"cp1": {"running": saved(revision)}, "cp2": old},
        etcd_rescue_ignore=ignored,
        etcd_restore_bump_revision=0,
    )
    with refused("" if chosen else "two different histories"):
        assert called(etcd_rescue.choose, here)["host"] == chosen


def test_a_rescued_cluster_counts_although_its_disk_is_full() -> None:
    full = {"salvaged": {"msg": "no room"}, "disks": {"data": {"has_data": True, "revision": 10**9 + 9, "voters": 1}}}
    saved = {"manifest": {"revision": 7, "raft_index": 3}, "snapshot": "/s/a.db"}
    old = {"salvaged": saved, "disks": {"data": {"has_data": True, "revision": 7, "voters": 3}}}
    with refused("two different histories"):
        called(etcd_rescue.choose, seen_by(ROLE, {"cp1": full, "cp2": old}))


@pytest.mark.parametrize(
    ("lists", "message"),
    [
        (["cp1", "cp1 cp2 cp3", "cp1 cp2 cp3"], "one on cp1; one on cp2, cp3"),
        (["cp1 cp4", "cp1 cp2 cp3", "cp1 cp2 cp3", "cp1 cp4"], "one on cp1, cp4; one on cp2, cp3"),
        (["cp1 cp4", "", "", "cp1 cp4"], "also data on cp2, cp3"),
        (["cp1 cp2 cp3", "cp3 cp2 cp1", ""], ""),
    ],
)
def test_stopped_components_are_not_started_into_a_split_brain(lists: list[str], message: str) -> None:
    hosts = {
        f"cp{number}": {
            "asked": {"quorum_lost": False, "voters": len(names), "members": names} if names else {},
            "disks": {"data": {"has_data": True, "voters": 0 if names else 3}},
            "aside": {"names": ["kube-apiserver"]},
        }
        for number, names in enumerate(map(str.split, lists), 1)
    }
    with refused(message):
        assert called(etcd_rescue.refuse_quorum, seen_by(ROLE, hosts)) == {"lost": []}
