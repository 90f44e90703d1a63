# SPDX-License-Identifier: GPL-3.0-or-later
"""Field paths, and which objects meet a condition."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import conditions
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.drain.storage import HEALTHY

ITEM = {"status": {"replicas": 0, "up": True, "conditions": [{"type": "a.b/Ready", "status": "True"}]}}


def serving(resource: str, **status: Any) -> Any:
    listing = {"items": [{"metadata": {"namespace": "ns", "name": "one"}, "status": status}]}
    return SimpleNamespace(pages=lambda path: [listing] if path.endswith(resource) else [])


@pytest.mark.parametrize(
    ("field", "text"),
    [
        ("status.replicas", "0"),
        ("status.up", "true"),
        ("status.conditions[type=a.b/Ready].status", "True"),
        ("status.conditions[type=Other].status", ""),
        ("status.up.deeper", ""),
        ("spec.missing", ""),
    ],
)
def test_field_paths(field: str, text: str) -> None:
    assert conditions.value(ITEM, field) == text


@pytest.mark.parametrize("field", ["", "{.status.phase}", ".status", "status.conditions[0]"])
def test_an_invalid_path_is_refused(field: str) -> None:
    with pytest.raises(Refusal, match="invalid field path"):
        conditions.Condition("v1", "pods", field, ["x"])


@pytest.mark.parametrize(
    ("api", "healthy"),
    [
        (serving("nothing"), True),
        (serving("volumes", robustness="healthy"), True),
        (serving("volumes", robustness="unknown"), True),
        (serving("volumes", robustness="degraded"), False),
        (serving("volumes", robustness="faulted"), False),
        (serving("cephclusters", ceph={"health": "HEALTH_OK"}), True),
        (serving("cephclusters", ceph={"health": "HEALTH_WARN"}), False),
        (serving("cephclusters"), False),
    ],
)
def test_storage_health(api: Any, healthy: bool) -> None:
    assert (conditions.unmet(api, HEALTHY) == []) is healthy


def test_a_periodic_status_counts_only_after_its_next_update() -> None:
    heartbeats: dict[str, str] = {}
    updates = [serving("cephclusters", ceph={"health": "HEALTH_OK", "lastChecked": at}) for at in ("1", "1", "2")]
    assert [len(conditions.unmet(api, HEALTHY, heartbeats)) for api in updates] == [1, 1, 0]


def test_a_misspelled_resource_or_name_does_not_pass() -> None:
    with pytest.raises(Refusal, match="does not serve"):
        conditions.unmet(serving("pods"), [conditions.Condition("v1", "pod", "status.phase", ["Running"])])
    named = conditions.Condition("v1", "pods", "status.phase", ["Running"], name="two")
    assert conditions.unmet(serving("pods"), [named]) == ["pods two does not exist"]


def test_expected_values_as_yaml_delivers_them() -> None:
    assert conditions.texts([True, 3, None, "Ready"]) == ["true", "True", "3", "", "Ready"]


@pytest.mark.parametrize(
    ("check", "message", "end"),
    [
        ("OSDMAP_FLAGS", "noout flag(s) set", "toolbox: ceph osd unset noout)"),
        ("OSDMAP_FLAGS", "pauserd,pausewr,noout flag(s) set", ": ceph osd unset pause && ceph osd unset noout)"),
        ("OSD_DOWN", "1 osds down", "expected HEALTH_OK (OSD_DOWN: 1 osds down)"),
    ],
)
def test_cephs_health_checks_are_named(check: str, message: str, end: str) -> None:
    ceph = {"health": "HEALTH_WARN", "details": {check: {"severity": "HEALTH_WARN", "message": message}}}
    (text,) = conditions.unmet(serving("cephclusters", ceph=ceph), HEALTHY)
    assert f"{check}: {message}" in text and text.endswith(end)


@pytest.mark.parametrize(
    ("updates", "ends_early"),
    [
        ([("1", ["OSDMAP_FLAGS"]), ("2", ["OSDMAP_FLAGS"])], True),
        ([("1", ["OSDMAP_FLAGS"]), ("1", ["OSDMAP_FLAGS"]), ("2", [])], False),
        ([("1", ["OSD_DOWN"]), ("2", ["OSDMAP_FLAGS", "OSD_DOWN"]), ("3", [])], False),
    ],
    ids=["only the flag remains", "the status is older than the wait", "an OSD is still down"],
)
def test_a_wait_for_ceph_ends_when_only_a_flag_remains(
    monkeypatch: pytest.MonkeyPatch, updates: list[tuple[str, list[str]]], ends_early: bool
) -> None:
    def pages(path: str) -> Any:
        at, checks = updates.pop(0)
        details = {name: {"message": "noout flag(s) set"} for name in checks}
        ceph = {"health": "HEALTH_WARN" if checks else "HEALTH_OK", "lastChecked": at, "details": details}
        return serving("cephclusters", ceph=ceph).pages(path)

    monkeypatch.setattr(conditions, "POLL_SECONDS", 0)
    api: Any = SimpleNamespace(pages=pages)
    found = conditions.wait(api, HEALTHY[1:], 600, fresh=True, unless=lambda: False)
    assert not updates and ["ceph osd unset noout" in text for text in found] == [True] * ends_early
    assert ("600 s" in conditions.waited(found, 600)) is not ends_early
