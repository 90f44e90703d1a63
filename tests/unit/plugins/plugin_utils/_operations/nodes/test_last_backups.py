# SPDX-License-Identifier: GPL-3.0-or-later
"""Which backups a reset must save first."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.nodes import last_backups

from tests.etcd_hosts import refused, seen_by

MANIFEST = {"taken_at": "2026-01-02", "kubernetes_uid": "a", "rebuild": {"missing": []}}
HOST = seen_by("reset_node", {"cp1": {}, "cp2": {}, "w1": {}})


def has(**fields: Any) -> dict[str, Any]:
    return {"newest_snapshot": {"path": "/b/1.db", "manifest": {**MANIFEST, **fields}}}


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
        ({"newest_snapshot": {}}, ["cp1"], ["cp2"]),
        ({"failed": True, "msg": "unreachable"}, ["cp1"], []),
    ],
)
def test_a_remaining_backup_must_be_as_good(other: dict[str, Any], only: list[str], takers: list[str]) -> None:
    found = compared(cp1=has(), cp2=other)
    assert (list(found["only"]), found["takers"]) == (only, takers)


def test_no_host_is_asked_without_a_reason() -> None:
    assert not compared("w1")["only"]
    assert not compared(cp1={"newest_snapshot": {}})["only"]


def test_an_error_is_no_empty_directory() -> None:
    with refused("backups on cp1 cannot be listed"):
        compared(cp1={"failed": True, "msg": "denied"})


@pytest.mark.parametrize(
    ("taken", "copied"),
    [
        ({"snapshot": "/b/2.db", "manifest": {**MANIFEST, "taken_at": "2025-01-01"}}, {}),
        ({"snapshot": "/b/2.db", "manifest": {**MANIFEST, "kubernetes_uid": "b"}}, {"cp1": "/b/1.db"}),
        ({"snapshot": "", "failed_with": "no space"}, {"cp1": "/b/1.db"}),
    ],
)
def test_it_goes_to_the_controller_unless_a_new_one_replaces_it(
    taken: dict[str, Any], copied: dict[str, str], monkeypatch: pytest.MonkeyPatch
) -> None:
    only = compared(cp1=has(), cp2={"newest_snapshot": {}})["only"]
    assert last_backups.to_copy(HOST, only=only, taken=taken)["paths"] == copied
    monkeypatch.setattr(last_backups.reset, "lost", lambda *_: True)
    with refused("only on cp1" if copied else ""):
        last_backups.to_copy(HOST, only=only, taken=taken)
