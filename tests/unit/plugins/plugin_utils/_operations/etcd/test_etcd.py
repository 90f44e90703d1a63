# SPDX-License-Identifier: GPL-3.0-or-later
"""External etcd members: their settings, their order, and the refusals."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.etcd_instance import unit, versions
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd import etcd
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import runs

from tests.etcd_hosts import refused, seen_by, with_results


@pytest.mark.parametrize(
    ("matches", "message"),
    [((True, True), ""), ((True, False), "on disk at two"), ((None, True), "on disk at one")],
    ids=["both", "one serves another", "one serves none"],
)
def test_what_a_member_does_not_serve_as_it_is_on_disk(matches: tuple[bool | None, ...], message: str) -> None:
    names = zip(("one", "two"), ("etcd-server", "etcd-peer"), matches)
    rows = [{"name": name, "served": [{"endpoint": at, "matches": same}]} for at, name, same in names]
    rows += [{"name": "kubelet-server", "served": [{"endpoint": "kubelet", "matches": False}]}]
    with refused(message):
        etcd.refuse_unserved(seen_by("etcd", {"e1": {}}), {"certificates": rows})


@pytest.mark.parametrize(
    ("works", "message"),
    [({"e1": True, "e2": False}, ""), ({"e1": False, "e2": True}, "healthy"), ({"e2": True}, "healthy")],
    ids=["it is", "it is not", "it is none"],
)
def test_whether_a_member_is_well(works: dict[str, bool], message: str) -> None:
    members = [{"name": name, "works": well} for name, well in works.items()]
    with refused(message):
        etcd.refuse_unhealthy(seen_by("etcd", {"e1": {}}, etcd_name="e1"), {"members": members})


def looked(data: bool, started: bool) -> dict[str, Any]:
    return {"stats": {"results": [{"stat": {"exists": data}}, {"stat": {"exists": started}}]}}


def control_plane(role: str) -> dict[str, Any]:
    return {"ansible_facts": {"kubeops_node": {"run": runs.this_run(), "kubernetes": {"role": role}}}}


NO_KUBERNETES = {"ansible_facts": {"kubeops_node": {"run": runs.this_run(), "kubernetes": None}}}
GONE, EMPTY, KEPT = looked(False, True), looked(False, False), looked(True, True)


@pytest.mark.parametrize(
    ("hosts", "message"),
    [
        ({"e1": GONE, "e2": GONE, "cp1": control_plane("none")}, "run on e1, e2; existing control planes: none found"),
        ({"e1": GONE, "e2": KEPT, "cp1": {}}, ""),
        # Reinstalled hosts, and a cluster that was created before the marker file existed.
        (
            {"e1": EMPTY, "e2": EMPTY, "cp1": control_plane("control_plane")},
            "run on none of them; existing control planes: cp1",
        ),
        # With --limit etcd nobody knows whether there is a cluster.
        ({"e1": EMPTY, "e2": EMPTY, "cp1": {"ansible_facts": {}}}, "not checked: cp1. Fix: run without --limit"),
        # A new cluster, also where a run was killed before its etcd was ready.
        ({"e1": EMPTY, "e2": EMPTY, "cp1": control_plane("none")}, ""),
        # Not asked (--limit), nor observed: nothing begins without it either.
        ({"e1": GONE, "e2": {}, "cp1": NO_KUBERNETES}, ""),
        ({"e1": EMPTY, "e2": EMPTY}, ""),
    ],
    ids=["disks lost", "one is left", "set up anew", "control planes left out", "new", "not asked", "etcd alone"],
)
def test_no_empty_cluster_begins_where_there_was_one(hosts: dict[str, dict[str, Any]], message: str) -> None:
    with refused(message):
        with_results(etcd.refuse_lost_data, seen_by("etcd", hosts), "stats")
    with_results(etcd.refuse_lost_data, seen_by("etcd", hosts, etcd_new_cluster="true"), "stats")


@pytest.mark.parametrize(
    ("conditions", "turns"),
    [
        (["settled", "settled", "settled"], []),
        (["due", "settled", "due"], [["e1"], ["e3"]]),
        (["due", "due", "ill"], [["e3"], ["e1"], ["e2"]]),
        (["down", "due", "down"], [["e1", "e3"], ["e2"]]),
    ],
)
def test_one_turn_after_the_other(conditions: list[str], turns: list[list[str]]) -> None:
    hosts = {f"e{at}": {"inspected": {"condition": each}} for at, each in enumerate(conditions, 1)}
    assert with_results(etcd.turns, seen_by("etcd", hosts), "inspected")["turns"] == turns


@pytest.mark.parametrize(("data", "first"), [((False, False), "e1"), ((False, True), ""), ((False, None), "")])
def test_a_cluster_begins_only_where_every_host_was_asked(data: tuple[bool | None, ...], first: str) -> None:
    hosts = {f"e{at}": {"inspected": {"has_data": each, "condition": "due"}} for at, each in enumerate(data, 1)}
    asked = {name: seen if seen["inspected"]["has_data"] is not None else {} for name, seen in hosts.items()}
    here = [name for name, seen in asked.items() if seen]
    assert with_results(etcd.turns, seen_by("etcd", asked, ansible_play_hosts=here), "inspected")["first"] == first


@pytest.mark.parametrize(("exists", "made"), [((False, False), True), ((False, True), False), ((False, None), False)])
def test_a_ca_is_made_only_where_no_host_has_one(exists: tuple[bool | None, ...], made: bool) -> None:
    hosts = {f"e{at}": {"ca_files": {"stat": {"exists": each}}} for at, each in enumerate(exists, 1)}
    asked = {name: seen if seen["ca_files"]["stat"]["exists"] is not None else {} for name, seen in hosts.items()}
    authority = with_results(etcd.authority, seen_by("etcd", asked, etcd_ca_host="e1"), "ca_files", "ca_keys")
    assert authority is not None and authority["make"] is made
    assert with_results(etcd.authority, seen_by("etcd", asked, etcd_ca_host="e2"), "ca_files", "ca_keys") is None


@pytest.mark.parametrize(
    ("source", "needed", "version"),
    [("repository", [], "3.6.18"), ("bundle", ["tools/etcd/v3.5.26/amd64/etcd"], "3.5.26"), ("bundle", [], None)],
)
def test_the_version_that_would_be_installed(source: str, needed: list[str], version: str | None) -> None:
    told = etcd.version(seen_by("etcd", {"e1": {}}, etcd_source=source), needed)
    assert versions.parse(told) == (tuple(int(part) for part in version.split(".")) if version else None)


def test_a_member_that_runs_may_be_replaced_and_hosts_that_are_left_out_are_excused() -> None:
    here = seen_by(
        "etcd", {"e1": {}, "e2": {}}, etcd_replace=True, etcd_name="e1", etcd_address="fd00::1", etcd_ca_host="e1",
        ansible_play_hosts=["e1"],
    )  # fmt: skip
    member, verification = etcd.member(here), etcd.verification(here)
    assert member["replace"] is verification["content"] is True
    assert (verification["members"], verification["excused"]) == (["e1", "e2"], ["e2"])
    assert "ETCD_ADVERTISE_CLIENT_URLS=https://[fd00::1]:2379\n" in member["files"][0]["content"]


TOLD = [
    "ETCD_ADVERTISE_CLIENT_URLS=https://192.0.2.41:2379",
    "ETCD_INITIAL_ADVERTISE_PEER_URLS=https://192.0.2.41:2380",
]  # fmt: skip


@pytest.mark.parametrize(
    ("now", "told", "data", "changes"),
    [
        ({}, TOLD, True, []),
        ({"kubeops_node_ip": "198.51.100.41"}, TOLD, True, ["198.51.100.41:2379", "198.51.100.41:2380"]),
        ({"etcd_peer_port": 12380}, TOLD, True, ["192.0.2.41:12380"]),
        # Nothing is lost where there is no data, or no member yet.
        ({"kubeops_node_ip": "198.51.100.41"}, TOLD, False, []),
        ({"kubeops_node_ip": "198.51.100.41"}, [], True, []),
        # Another client URL than the role's.
        ({"etcd_settings": {"ETCD_ADVERTISE_CLIENT_URLS": "https://e1:2379"}},
         ["ETCD_ADVERTISE_CLIENT_URLS=https://e1:2379"], True, []),
    ],
    ids=["as it was", "address", "port", "no data", "no member", "a setting"],
)  # fmt: skip
def test_members_that_would_move(now: dict[str, Any], told: list[str], data: bool, changes: list[str]) -> None:
    own = {"ansible_host": "192.0.2.41", "settings": {"stdout_lines": told}, **looked(data, True), **now}
    found = with_results(etcd.moved, seen_by("etcd", {"e1": own, "e2": {}}), "stats", "settings")
    assert [change.rpartition("https://")[2] for change in found.get("e1", [])] == changes
    assert set(found) <= {"e1"}


@pytest.mark.parametrize(
    ("moved", "replaced", "message"),
    [
        ([], False, ""),
        (["e2"], False, ""),
        (["e1"], False, "such a change: e1. Fix"),
        (["e1"], True, ""),
        (["e1", "e2"], True, "such a change: e1, e2. Fix"),
    ],
)
def test_one_member_moves_at_a_time(moved: list[str], replaced: bool, message: str) -> None:
    hosts = {name: {"settings": {"stdout_lines": TOLD}, **looked(name in moved, True)} for name in ("e1", "e2")}
    with refused(message):
        with_results(etcd.refuse_moves, seen_by("etcd", hosts, etcd_replace=replaced), "stats", "settings")


def test_the_mark_of_a_started_etcd_is_made_once_it_is_ready() -> None:
    lines = unit.service("/bin/etcd", "/data").splitlines()
    assert "Type=notify" in lines and f"ExecStartPost=-+/bin/touch {unit.STARTED}" in lines
    assert "Managed by kubeops.cluster" in lines[0], "by which the role knows its own"


@pytest.mark.parametrize(
    ("wanted", "data", "message"),
    [("/var/lib/etcd/", False, ""), ("/srv/etcd", True, ""), ("/srv/etcd", False, "set etcd_data_dir: /var/lib/etcd ")],
)
def test_a_member_is_not_moved_to_an_empty_directory(wanted: str, data: bool, message: str) -> None:
    hosts = {"e1": {"settings": {"stdout_lines": ["ETCD_DATA_DIR=/var/lib/etcd"]}, **looked(data, True)}}
    with refused(message):
        with_results(
            etcd.refuse_moves, seen_by("etcd", hosts, etcd_data_dir=wanted, etcd_replace=False), "stats", "settings"
        )
