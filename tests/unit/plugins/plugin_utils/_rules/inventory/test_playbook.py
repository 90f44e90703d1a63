# SPDX-License-Identifier: GPL-3.0-or-later
"""A playbook that would do nothing says so."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory.rules_playbook import Run, check

from tools import paths

GROUPS = {"all": ["cp1", "w1", "db"], "control_plane": ["cp1"], "workers": ["w1"], "web": ["db"]}


def found(groups: dict[str, list[str]], **how: Any) -> dict[str, str]:
    """Rule and level."""
    run = Run(**{"needs": ["control_plane"], "hosts": groups.get("all", []), **how})
    return {finding.rule: finding.level for finding in check(Inventory(groups, {}), run)}


@pytest.mark.parametrize(
    ("how", "expected"),
    [
        ({}, {}),
        ({"hosts": ["w1"]}, {"playbook.limit": "error"}),
        ({"hosts": ["w1"], "needs": ["control_plane", "workers"]}, {}),
        ({"hosts": ["db"], "needs": ["control_plane", "workers"]}, {"playbook.limit": "error"}),
        ({"needs": []}, {}),
        ({"requires": ["control_plane"], "hosts": ["w1"], "needs": ["workers"]}, {}),
        ({"requires": ["etcd"]}, {"groups.no_control_plane": "error"}),
        ({"variables": ["kubeops_version"]}, {"playbook.variable": "error"}),
        ({"named": {"node": ["cp1"]}}, {}),
        ({"named": {"node": []}}, {"playbook.hosts": "error"}),
        ({"named": {"node": ["cp1", "all"]}}, {"playbook.hosts": "error"}),
        ({"named": {"node": ["w1"]}}, {"playbook.hosts": "error"}),
        ({"tags": ["cni"]}, {"playbook.tags": "error"}),
        ({"tags": ["cni"], "direct": False}, {}),
        ({"tags": ["cni"], "inherited": ["cni"]}, {}),
        ({"tags": ["untagged"]}, {}),
        ({"tags": ["tagged"]}, {"playbook.tags": "error"}),
        ({"tags": ["tagged"], "inherited": ["mine"]}, {}),
    ],
)
def test_nothing_to_do(how: dict[str, Any], expected: dict[str, str]) -> None:
    assert found(GROUPS, **how) == expected


def test_a_variable_by_either_name() -> None:
    run = Run(["workers"], ["w1"], variables=["kubeops_version"])
    given = Inventory(GROUPS, {"w1": {"kubeops_version": "1.36.3"}})
    assert check(given, run) == []


@pytest.mark.parametrize(
    ("variables", "meant"),
    [
        ({"kubeops_version": "V1.36.3"}, ["'1.36.3'"]),
        ({"kubeops_version": "v1.36"}, []),
        ({"kubeops_version": "v1.37.0-rc.1"}, []),
    ],
)
def test_a_target_version_that_cannot_be_read(variables: dict[str, object], meant: list[str]) -> None:
    run = Run(["workers"], ["w1"], variables=["kubeops_version"])
    findings = check(Inventory(GROUPS, {"w1": variables}), run)
    assert [one.fix.rpartition("kubeops_version: ")[2] for one in findings if one.level == "error"] == meant


def test_a_host_that_was_probably_meant() -> None:
    groups = {"workers": ["web-1", "web-2", "database"]}
    (finding,) = check(Inventory(groups, {}), Run(["workers"], ["web-1"], named={"node": ["web1"]}))
    assert finding.message == "no host called web1 is in the group workers"
    assert finding.fix == "pass -e node=HOST, or several hosts with commas and no spaces. Choose from web-1, web-2"


def test_nobody_there() -> None:
    assert found({}) == {"groups.no_control_plane": "error"}
    named = found({"all": ["a"], "machines": [], "masters": ["a"]})
    assert named == {"groups.no_control_plane": "error", "groups.unknown": "error"}


def test_hosts_that_are_left_out_are_a_warning_where_there_is_work() -> None:
    assert found({**GROUPS, "all": ["cp1", "x"], "k8s_workers": ["x"]}) == {"groups.unknown": "warning"}


def test_every_playbook_begins_with_it() -> None:
    playbooks = sorted((paths.ROOT / "playbooks").glob("*.yml"))
    without = [path.name for path in playbooks if "import_playbook: common/inventory.yml" not in path.read_text()]
    assert len(playbooks) > 10
    assert without == []


@pytest.mark.parametrize(
    ("given", "needed", "levels"),
    [
        ({"kubeops_image_repository": None}, ["kubeops_version"], ["error"]),
        ({"kubeops_image_repository": None}, [], ["warning"]),
        ({"kubeops_repository_url": None}, ["kubeops_version"], ["error"]),
        ({"kubeops_repository_url": None, "kubeops_package_source": "bundle"}, ["kubeops_version"], []),
    ],
)
def test_a_blank_source_stops_only_upgrades(given: dict[str, Any], needed: list[str], levels: list[str]) -> None:
    findings = check(Inventory(GROUPS, {"w1": given}), Run(["control_plane"], GROUPS["all"], variables=needed))
    assert [one.level for one in findings if one.rule == "variables.blank"] == levels
