# SPDX-License-Identifier: GPL-3.0-or-later
"""Temporary problems get time to clear."""

from __future__ import annotations

from datetime import datetime, timezone
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.upgrade import cluster, settle
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.drain.model import CORDONED_BY

COMPONENTS = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
WELL: dict[str, Any] = {
    "nodes": [{"name": "cp1", "ready": True, "roles": ["control-plane"]}],
    "components": [{"node": "cp1", "component": name, "ready": True} for name in COMPONENTS],
    "etcd": {"members": [{"healthy": True}], "error": ""},
}


@pytest.mark.parametrize(
    ("change", "well"),
    [
        ({}, True),
        ({"nodes": [{"name": "cp1", "ready": False, "roles": ["control-plane"]}]}, False),
        ({"components": [{**pod, "ready": False} for pod in WELL["components"]]}, False),
        ({"components": WELL["components"][1:]}, False),
        ({"etcd": {"members": [{"healthy": False}], "error": ""}}, False),
        ({"etcd": {"members": [], "error": "no answer"}}, False),
    ],
)
def test_cluster(change: dict[str, Any], well: bool) -> None:
    assert settle.cluster_is_healthy({**WELL, **change}) is well


@pytest.mark.parametrize(
    ("kubelet", "api", "passes", "well"),
    [
        (True, True, False, True),
        (True, None, False, True),
        (None, None, False, True),
        (False, True, False, False),
        (True, False, False, False),
        (True, True, True, False),
    ],
)
def test_node(kubelet: bool | None, api: bool | None, passes: bool, well: bool) -> None:
    facts = {"kubelet_healthy": kubelet, "api_ready": api, "drift_passes": passes}
    assert settle.node_is_healthy(facts) is well


def test_looks_until_good_or_the_time_is_up(monkeypatch: pytest.MonkeyPatch) -> None:
    now, looks = [0.0], [0]
    monkeypatch.setattr(settle.clock, "monotonic", lambda: now[0])
    monkeypatch.setattr(settle.clock.time, "sleep", lambda seconds: now.__setitem__(0, now[0] + seconds))

    def look() -> dict[str, Any]:
        looks[0] += 1
        return {"look": looks[0]}

    assert settle.settled(look, lambda seen: seen["look"] == 3, 60) == {"look": 3}
    assert settle.settled(look, lambda _seen: False, 4) == {"look": 6}
    assert settle.settled(look, lambda _seen: False, 0) == {"look": 7}


@pytest.mark.parametrize(
    ("minutes", "roles", "cordoned", "waits"),
    [
        (1, [], "", True),
        (6, [], "", False),
        (6, ["control-plane"], "", True),
        (6, [], "upgrade_cluster", True),
        (6, [], "migrate_cluster", False),
    ],
)
def test_only_a_node_that_may_return_is_waited_for(minutes: int, roles: list[str], cordoned: str, waits: bool) -> None:
    written = {"f:spec": {"f:unschedulable": {}}, "f:metadata": {"f:annotations": {f"f:{CORDONED_BY}": {}}}}
    cordon = {"annotations": {CORDONED_BY: cordoned}, "managedFields": [{"fieldsV1": written}]}
    ready = {"type": "Ready", "status": "Unknown", "lastTransitionTime": "2026-01-05T10:00:00Z"}
    item = {"metadata": {"name": "cp1", **(cordon if cordoned else {})}, "status": {"conditions": [ready]}}
    down = cluster.is_long_down(item, datetime(2026, 1, 5, 10, minutes, tzinfo=timezone.utc))
    node = {**WELL["nodes"][0], "ready": False, "roles": roles, "long_down": down}
    assert settle.cluster_is_healthy({**WELL, "nodes": [node]}) is not waits
