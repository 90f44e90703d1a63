# SPDX-License-Identifier: GPL-3.0-or-later
"""What an inventory with Windows workers needs, before anybody connects to them."""

from __future__ import annotations

from datetime import date
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory, Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.schema import LEFT_ALONE
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory import rules, rules_windows

SSH = {"ansible_shell_type": "powershell"}


def found(groups: dict[str, list[str]], variables: dict[str, Any], installed: bool = True) -> list[str]:
    given = {host: {"kubeops_version": "1.36.3", **variables} for hosts in groups.values() for host in hosts}
    around = Surroundings(date(2026, 12, 1), has_collection=lambda _name: installed)
    return [finding.rule for rule in rules_windows.RULES for finding in rule(Inventory(groups, given), around)]


@pytest.mark.parametrize(
    ("variables", "installed", "expected"),
    [
        (SSH, True, []),
        ({"ansible_connection": "psrp"}, True, []),
        (SSH, False, ["windows.collection"]),
        ({**SSH, "kubeops_version": "1.33.4"}, True, ["windows.version"]),
        ({**SSH, "kubeops_version": "latest"}, True, []),
    ],
)
def test_windows_workers(variables: dict[str, Any], installed: bool, expected: list[str]) -> None:
    assert found({"control_plane": ["cp1"], "windows_workers": ["win1"]}, variables, installed) == expected


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ({}, False),
        ({"ansible_connection": "ssh"}, False),
        (SSH, True),
        ({"ansible_connection": "winrm"}, True),
    ],
)
def test_whether_ansible_can_speak_to_them(variables: dict[str, Any], expected: bool) -> None:
    assert rules_windows.reachable(variables) == expected


def test_nodes_that_are_only_named_are_left_alone() -> None:
    """Inventories had them before playbooks knew Windows, with any pod network, and without the collection."""
    groups = {"control_plane": ["cp1"], "windows_workers": [], LEFT_ALONE: ["win1"]}
    assert found(groups, {}, installed=False) == ["windows.connection"]


def test_nobody_else_needs_anything() -> None:
    assert found({"control_plane": ["cp1"], "workers": ["w1"]}, {"kubeops_version": "1.31.0"}, installed=False) == []


def test_a_host_has_one_system() -> None:
    groups = {"control_plane": ["cp1"], "workers": ["win1"], "windows_workers": ["win1"]}
    assert found(groups, SSH) == ["windows.linux_too"]


@pytest.mark.parametrize(
    ("variables", "rule"),
    [
        ({"kubeops_load_balancer": "local", "kubeops_endpoint": "api.test:8443"}, "windows.local_load_balancer"),
        ({"kubeops_dns_cache": True}, "windows.dns_cache"),
        ({"kubeops_cni": "cilium"}, "network.windows_plugin"),
    ],
)
def test_features_that_need_linux_on_every_node_are_refused(variables: dict[str, Any], rule: str) -> None:
    given = {host: {"kubeops_version": "1.36.3", **SSH, **variables} for host in ("cp1", "node1")}
    for group in ("workers", "windows_workers"):
        inventory = Inventory({"control_plane": ["cp1"], group: ["node1"]}, given)
        errors = [one.rule for one in rules.check(inventory, Surroundings(date(2026, 12, 1))) if one.level == "error"]
        assert (rule in errors) is (group == "windows_workers")
