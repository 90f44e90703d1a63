# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of a change from cgroup v1 to v2, and of its way back."""

from __future__ import annotations

import json

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration import record
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration.cgroup_version import NAME, UNIFIED
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.migration import cgroup_version, plan
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.migration.model import Scene
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

KIND, HOSTS, LEGACY = "cgroup_version", ("cp1", "w1", "w2"), f"{NAME}=0"
V1 = {
    "version": 1, "container": "", "kernel": "6.1.0-18-amd64", "tool": "update-grub", "booted": LEGACY,
    "configured": LEGACY, "programs": {"containerd": "1.6.20~ds1", "runc": "1.1.5"}, "kubelet_driver": "systemd",
}  # fmt: skip
V2 = {"version": 2, "booted": UNIFIED, "configured": UNIFIED}
WORKERS = {"w1": 2, "w2": "2"}


def planned(wanted, *, stored=None, driver=None, hosts=HOSTS, **nodes):
    """wanted: the variable by host. nodes: what differs in a host's observation."""
    hostvars = {name: {"kubeops_cgroup_version": wanted.get(name), "kubeops_cgroup_driver": driver} for name in HOSTS}
    seen = {name: {key: {**V1, **nodes.get(name, {})} for key in (KIND, "runtime")} for name in hosts}
    states = {name: {"name": name, "pending": [], "kinds": seen[name]} for name in hosts}
    scene = Scene(Host({"hostvars": hostvars}), states, {"nodes": list(HOSTS)}, stored)
    return plan.combined(scene, {KIND: cgroup_version.plan(scene)})


def errors(found):
    return [(one["rule"], *one["hosts"]) for one in found["findings"] if one["level"] == "error"]


def due(found):
    return [name for name, kinds in found["due"].items() if kinds]


def begun(phase="nodes", **nodes):
    return record.parse(json.dumps(planned(WORKERS, **nodes)["records"][phase]))


@pytest.mark.parametrize("wanted", [{}, {"w1": 0}, {"w1": 1}, {"w2": 2}, {"w1": "what preflight refuses"}])
def test_nothing_to_do(wanted):
    found = planned(wanted, w2=V2)
    assert (found["records"], found["findings"], due(found)) == ({}, [], [])


def test_only_hosts_with_the_variable_change():
    found = planned(WORKERS, cp1={"container": "lxc", "tool": "", "kubelet_driver": "cgroupfs"})
    assert (found["text"], due(found), found["reboots"]) == ("cgroup v1 to v2 on w1, w2", [*WORKERS], [*WORKERS])
    assert found["settings"][KIND] == {name: {"version": 2, "parameter": UNIFIED} for name in WORKERS}
    assert [one["rule"] for one in found["findings"]] == ["migration.cgroup_applications"]


@pytest.mark.parametrize(
    ("wanted", "node", "words"),
    [
        (2, {"container": "lxc"}, "boot that machine with"),
        (2, {"tool": ""}, f"add {UNIFIED} to the kernel's command line"),
        (2, {"kernel": "4.18.0-553.el8"}, "needs 5.8 or newer"),
        (2, {"programs": {"containerd": "1.3.9"}}, "containerd is 1.3.9"),
        (2, {"programs": {"docker": "19.03.15"}}, "needs 20.10"),
        (2, {"kubelet_driver": "cgroupfs"}, "set kubeops_cgroup_driver to systemd"),
        (2, {"version": 0}, "unknown cgroup version"),
        (1, V2, "only from v1 to v2"),
    ],
)
def test_refusals(wanted, node, words):
    found = planned({"w1": wanted}, w1=node)
    assert errors(found) == [("migration.cgroup_version", "w1")]
    assert words in f"{found['findings'][0]['message']} {found['findings'][0]['fix']}"


def test_the_driver_may_change_in_the_same_migration():
    assert not errors(planned({"w1": 2}, driver="systemd", w1={"kubelet_driver": "cgroupfs"}))
    assert errors(planned({"w1": 2}, driver="cgroupfs"))


def test_a_later_run_continues():
    found = planned(WORKERS, stored=begun(), w1=V2, w2={"configured": UNIFIED})
    assert (due(found), found["reboots"], errors(found)) == (["w2"], ["w2"], [])
    assert not due(planned(WORKERS, stored=begun("finish"), w1=V2, w2=V2))
    assert not errors(planned(WORKERS, stored=begun("finish"), hosts=("cp1", "w1"), w1=V2))


def test_the_way_back_restores_each_command_line():
    stored = begun(w2={"booted": "", "configured": ""})
    found = planned({"w1": 1, "w2": 1}, stored=stored, driver="cgroupfs", w1=V2, w2={"configured": UNIFIED})
    assert (due(found), found["reboots"], found["findings"]) == (["w1", "w2"], ["w1"], [])
    assert found["settings"][KIND] == {"w1": {"version": 1, "parameter": LEGACY}, "w2": {"version": 1, "parameter": ""}}
    assert not due(planned({"w1": 1, "w2": 1}, stored=begun()))


@pytest.mark.parametrize(("wanted", "host"), [({"w1": 2}, "w2"), ({**WORKERS, "cp1": 2}, "cp1")])
def test_other_values_during_a_migration(wanted, host):
    assert errors(planned(wanted, stored=begun())) == [("migration.other", host)]
