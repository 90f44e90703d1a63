# SPDX-License-Identifier: GPL-3.0-or-later
"""A migration that begins while a worker is down, and the run that catches that worker up."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration import record
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.migration import plan
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from . import test_cgroup_version, test_runtime
from .test_network import due, errors, planned

DOWN = {"hosts": ("cp1", "w1"), "__plan_upgrade_down": {"hosts": ["w2"]}}
ELSEWHERE = {"kubeops_pod_subnet": "10.128.0.0/16"}
MOVED = {"cp1": {"pod_cidrs": ["10.128.0.0/24"]}, "w1": {"pod_cidrs": ["10.128.1.0/24"]}}


def begun_without_w2():
    return planned(**DOWN, **ELSEWHERE)["records"]["nodes"]


def test_it_begins_without_the_worker_and_keeps_the_old_state_for_it():
    first = planned(**DOWN, **ELSEWHERE)
    assert (errors(first), due(first), first["late"], first["after"]) == ([], ["cp1", "w1"], ["w2"], [])
    assert first["before"][0]["change"] == "cordon w2"
    last = planned(stored=first["records"]["nodes"], nodes=MOVED, **DOWN, **ELSEWHERE)
    assert (errors(last), due(last), last["begins"]) == ([], [], False)
    outcome = plan.outcome(Host({"ansible_check_mode": False}), planned=last)
    assert not outcome["finishes"] and "the old state stays for w2" in outcome["shown"][0]


def test_the_worker_is_prepared_once_when_it_returns():
    back = planned(stored=begun_without_w2(), nodes=MOVED, **ELSEWHERE)
    assert (errors(back), due(back), back["begins"], back["returned"]) == ([], ["w2"], True, ["w2"])
    assert [line["change"] for line in back["before"]] == ["prepare w2"]
    for interrupted in ([back["records"]["begin"]], [back["records"]["nodes"], back["records"]["begin"]]):
        assert planned(stored=record.newest(interrupted), nodes=MOVED, **ELSEWHERE)["begins"]
    assert not planned(stored=back["records"]["nodes"], nodes=MOVED, **ELSEWHERE)["begins"]


def test_the_way_back_does_not_count_as_its_preparation():
    back = planned(stored=begun_without_w2(), nodes=MOVED)
    assert (errors(back), back["returned"], back["records"]["nodes"]["late"]) == ([], ["w2"], ["w2"])


def test_the_worker_is_checked_when_it_returns():
    lacking = {**MOVED, "w2": {"iptables": False, "routes": {"10.128.7.0/24": "eth1"}}}
    found = planned(stored=begun_without_w2(), nodes=lacking, **ELSEWHERE)
    assert errors(found) == ["migration.iptables", "migration.routes"]


@pytest.mark.parametrize(
    ("given", "rule"),
    [
        ({**DOWN, "kubeops_cni": "calico"}, "migration.down"),
        ({**DOWN, **ELSEWHERE, "nodes": {"w2": {"version": "v1.33.4"}}}, "migration.down"),
        ({**DOWN, **ELSEWHERE, "hosts": ("cp1",)}, "migration.left_out"),
    ],
    ids=["calico", "missed upgrade", "limit"],
)
def test_what_cannot_begin_without_a_node(given, rule):
    assert errors(planned(**given)) == [rule]


def test_the_preparation_needs_the_control_plane_for_its_record():
    found = planned(stored=begun_without_w2(), nodes=MOVED, hosts=("w2",), **ELSEWHERE)
    assert errors(found) == ["migration.left_out"]


def test_a_worker_that_returns_joins_a_change_of_the_runtime():
    given = {"kubeops_container_runtime": "containerd"}
    stored = test_runtime.planned(given)["records"]["nodes"]
    everyone = dict(stored["kinds"]["runtime"]["hosts"])
    del stored["kinds"]["runtime"]["hosts"]["w1"]
    assert errors(test_runtime.planned(given, stored=stored)) == ["migration.other"]
    back = test_runtime.planned(given, stored={**stored, "late": ["w1"]})
    assert (errors(back), back["records"]["begin"]["kinds"]["runtime"]["hosts"]) == ([], everyone)


def test_a_change_of_single_hosts_ends_without_the_worker_or_takes_it_in():
    wanted, others = test_cgroup_version.WORKERS, tuple(name for name in test_cgroup_version.HOSTS if name != "w2")
    stored = test_cgroup_version.planned({"w1": 2})["records"]["nodes"]
    assert test_cgroup_version.planned(wanted, stored=stored, hosts=others)["absent"] == ["w2"]
    late = {**stored, "late": ["w2"]}
    assert test_cgroup_version.planned(wanted, stored=late, hosts=others)["absent"] == []
    back = test_cgroup_version.planned(wanted, stored=late)
    assert (errors(back), due(back)) == ([], ["w1", "w2"])
    assert list(back["records"]["nodes"]["kinds"]["cgroup_version"]["old"]) == ["w1", "w2"]
