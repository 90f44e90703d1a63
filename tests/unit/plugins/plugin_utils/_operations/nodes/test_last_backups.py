# SPDX-License-Identifier: GPL-3.0-or-later
"""Which backups a reset must save first."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.retention import MIGRATING
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.nodes import last_backups

from tests.etcd_hosts import refused, seen_by

MANIFEST = {"taken_at": "2026-01-02", "kubernetes_uid": "a", "rebuild": {"missing": []}}
HOST = seen_by("reset_node", {"cp1": {}, "cp2": {}, "w1": {}}, etcd_backup_cluster_name="prod")


def has(*later: dict[str, Any], **fields: Any) -> dict[str, Any]:
    row = {"condition": "complete", "postdated": False}
    manifests = enumerate(({"cluster_name": "prod", **MANIFEST, **changes} for changes in (fields, *later)), 1)
    return {"snapshots": [{**row, "path": f"/b/{at}.db", "manifest": manifest} for at, manifest in manifests]}


def compared(wiped: str = "cp1", **answers: dict[str, Any]) -> Any:
    nodes: Any = SimpleNamespace(run_on=lambda name, *_: answers[name])
    return last_backups.compare(nodes, HOST, {}, wiped=[wiped])


@pytest.mark.parametrize(
    ("other", "only", "takers"),
    [
        (has(), [], ["cp2"]),
        (has(taken_at="2026-01-01"), ["cp1"], ["cp2"]),
        (has(kubernetes_uid="b"), ["cp1"], ["cp2"]),
        (has(rebuild=None), ["cp1"], ["cp2"]),
        ({"snapshots": []}, ["cp1"], ["cp2"]),
        ({"failed": True, "msg": "unreachable"}, ["cp1"], []),
    ],
)
def test_a_remaining_backup_must_be_as_good(other: dict[str, Any], only: list[str], takers: list[str]) -> None:
    found = compared(cp1=has(), cp2=other)
    assert (list(found["only"]), found["takers"]) == (only, takers)


def test_no_host_is_asked_without_a_reason() -> None:
    assert not compared("w1")["only"]
    assert not compared(cp1={"snapshots": []})["only"]


def test_the_last_backup_before_a_migration_is_saved() -> None:
    during = [{"taken_at": f"2026-01-0{day}", "rebuild": {"missing": [MIGRATING]}} for day in (3, 4)]
    assert not compared(cp1=has(*during), cp2=has(*during))["only"]
    only = compared(cp1=has(*during), cp2=has(*during, taken_at="2026-01-01"))["only"]
    taken = {"snapshot": "/b/4.db", "manifest": {**MANIFEST, **during[-1]}}
    assert last_backups.to_copy(HOST, only=only, taken=taken)["paths"] == {"cp1": ["/b/1.db"]}
    only = compared(cp1=has(*during), cp2={"snapshots": []})["only"]
    assert last_backups.to_copy(HOST, only=only, taken={})["paths"] == {"cp1": ["/b/3.db", "/b/1.db"]}


def test_an_error_is_no_empty_directory() -> None:
    with refused("backups on cp1 cannot be listed"):
        compared(cp1={"failed": True, "msg": "denied"})


@pytest.mark.parametrize(
    ("taken", "copied"),
    [
        ({"snapshot": "/b/2.db", "manifest": {**MANIFEST, "taken_at": "2025-01-01"}}, {}),
        ({"snapshot": "/b/2.db", "manifest": {**MANIFEST, "kubernetes_uid": "b"}}, {"cp1": ["/b/1.db"]}),
        ({"snapshot": "", "failed_with": "no space"}, {"cp1": ["/b/1.db"]}),
    ],
)
def test_it_goes_to_the_controller_unless_a_new_one_replaces_it(
    taken: dict[str, Any], copied: dict[str, list[str]], monkeypatch: pytest.MonkeyPatch
) -> None:
    only = compared(cp1=has(), cp2={"snapshots": []})["only"]
    assert last_backups.to_copy(HOST, only=only, taken=taken)["paths"] == copied
    monkeypatch.setattr(last_backups.reset, "lost", lambda *_: True)
    with refused("only on cp1" if copied else ""):
        last_backups.to_copy(HOST, only=only, taken=taken)
