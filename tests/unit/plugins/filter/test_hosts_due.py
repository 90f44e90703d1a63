# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts a play is for."""

from __future__ import annotations

import re
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.filter.group_pattern import group_pattern
from ansible_collections.kubeops.cluster.plugins.filter.hosts_due import DOCUMENTATION, PLAN, hosts_due
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.observed import LIVE

from tools import paths

GROUPS = {"control_plane": ["a", "b"], "workers": ["b", "c"]}
ONE = {"due": ["c"], "whole": True, "balancers": ["a"], "alone": []}
NOTHING = {"due": [], "whole": False, "balancers": [], "alone": []}


@pytest.mark.parametrize(
    ("plan", "which", "joining", "expected"),
    [
        (None, "if_host_changes", None, ["a", "b", "c"]),
        (ONE, "if_host_changes", None, ["c"]),
        ({**ONE, "setup": []}, "if_host_setup_changes", None, []),
        (ONE, "if_anything_changes", None, ["a", "b", "c"]),
        (NOTHING, "if_anything_changes", None, []),
        (NOTHING, "always", None, ["a", "b", "c"]),
        (None, "if_host_changes", ["c"], ["c"]),
        (None, "always", [], []),
        (ONE, "if_anything_changes", ["c"], ["c"]),
        (ONE, "existing_load_balancers", ["c"], ["a"]),
        (None, "existing_load_balancers", None, []),
    ],
)
def test_hosts_due(plan: dict[str, Any] | None, which: str, joining: list[str] | None, expected: list[str]) -> None:
    hostvars: dict[str, Any] = {host: {} if plan is None else {PLAN: plan} for host in joining or "abc"}
    context = {"groups": GROUPS, "hostvars": hostvars, "kubeops_joining": joining}
    assert hosts_due(context, ["control_plane", "workers"], which) == expected


def test_each_host_says_whether_it_has_values_to_keep() -> None:
    """Host a was unreachable in an earlier play, and still has an older result."""
    live = {"kept": {"c": {"kubeops_cni": "none"}}}
    hostvars = {"a": {LIVE: {"kept": {}}}, "b": {}, "c": {LIVE: live}}
    context = {"groups": GROUPS, "hostvars": hostvars}
    assert hosts_due(context, ["control_plane", "workers"], "if_host_has_values_to_keep") == ["c"]


def test_nothing_is_kept_before_the_run_starts() -> None:
    assert hosts_due({"groups": GROUPS}, ["control_plane"], "if_host_has_values_to_keep") == []


def test_a_group_that_is_not_there() -> None:
    assert hosts_due({"groups": GROUPS}, ["etcd"], "always") == []


def test_windows_workers_without_a_connection_are_left_alone() -> None:
    groups = {**GROUPS, "windows_workers": ["win1", "win2"], "kubeops_left_alone": ["win2"]}
    assert hosts_due({"groups": groups}, ["workers", "windows_workers"], "always") == ["b", "c", "win1"]
    assert group_pattern(["workers", "windows_workers"], groups) == "workers:windows_workers:!kubeops_left_alone"


def test_playbooks_use_only_known_selections() -> None:
    """An unknown one would select the hosts with planned changes."""
    texts = "".join(path.read_text() for path in (paths.ROOT / "playbooks").rglob("*.yml"))
    used = set(re.findall(r"hosts_due\('(\w+)'\)", texts))
    assert used == set(yaml.safe_load(DOCUMENTATION)["options"]["which"]["choices"])
