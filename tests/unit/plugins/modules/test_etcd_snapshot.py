# SPDX-License-Identifier: GPL-3.0-or-later
"""When a member is chosen, and the warnings about future-dated snapshots."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.choice import Choice, Status
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.model import Member
from ansible_collections.kubeops.cluster.plugins.modules import etcd_snapshot

OPTIONS = {
    "directory": "/s", "cluster_name": "prod", "schedule": "manual", "member": "", "prove": False, "canary": "",
    "kubernetes_version": "", "compression": "none", "encryption": "none", "lock_timeout": 60, "recipients_file": "",
}  # fmt: skip


@pytest.mark.parametrize(
    ("check_mode", "order"),
    # The members' state may change during another run's test restore.
    [(False, ["its turn", "choose", "take", "turn over"]), (True, ["choose"])],
)
def test_a_member_is_chosen_once_other_runs_have_ended(
    monkeypatch: pytest.MonkeyPatch, check_mode: bool, order: list[str]
) -> None:
    done: list[str] = []

    @contextmanager
    def turn(_directory: str, _seconds: int) -> Iterator[None]:
        done.append("its turn")
        yield
        done.append("turn over")

    @contextmanager
    def reachable(gateways: object, _source: object) -> Iterator[object]:
        yield gateways

    def choose(*_arguments: object) -> tuple[None, Choice]:
        done.append("choose")
        return None, Choice(Status(Member("1", "m1", (), ())), "the only one", quorum_lost=False)

    def take(*_arguments: object) -> tuple[str, dict[str, Any]]:
        done.append("take")
        return "/s/a.db", {}

    for name, fake in (("turn", turn), ("reachable", reachable), ("choose", choose), ("take", take)):
        monkeypatch.setattr(etcd_snapshot.snapshot_store, name, fake)
    for name in ("source", "packer", "gateways"):
        monkeypatch.setattr(etcd_snapshot.argspec, name, lambda *_: None)
    result = etcd_snapshot.taken(SimpleNamespace(params=OPTIONS, check_mode=check_mode))  # type: ignore[arg-type]
    assert done == order and result["member"]["name"] == "m1"


@pytest.mark.parametrize("check_mode", [False, True])
def test_a_snapshot_whose_time_is_yet_to_come_is_named(tmp_path: Path, check_mode: bool) -> None:
    for name in ("prod-20251120", "prod-21001120", "eu-21001120"):
        cluster, day = name.split("-")
        (tmp_path / f"etcd-{cluster}-{day}T010000Z-daily.db").touch()
    params = {"directory": str(tmp_path), "cluster_name": "prod", "retention": {}}
    result = etcd_snapshot.pruned(SimpleNamespace(params=params, check_mode=check_mode))  # type: ignore[arg-type]
    (warning,) = result["warnings"]
    assert warning.startswith(str(tmp_path / "etcd-prod-21001120T010000Z-daily.db"))


@pytest.mark.parametrize(
    ("days", "newest"), [(["20251120", "21001120"], "20251120"), (["21001120"], "21001120"), ([], None)]
)
def test_which_is_verified_where_none_is_named(tmp_path: Path, days: list[str], newest: str | None) -> None:
    for day in days:
        (tmp_path / f"etcd-prod-{day}T010000Z-daily.db").touch()
    if newest is None:
        with pytest.raises(KubeopsError, match="there is no snapshot"):
            etcd_snapshot._newest(str(tmp_path))
    else:
        assert f"-{newest}T" in etcd_snapshot._newest(str(tmp_path))
