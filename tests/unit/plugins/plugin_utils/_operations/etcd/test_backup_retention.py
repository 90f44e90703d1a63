# SPDX-License-Identifier: GPL-3.0-or-later
"""What backup_etcd deletes on a node and on the controller, and what it may change without a signed plan."""

from __future__ import annotations

import json
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import retention
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.ship import settings, unit
from ansible_collections.kubeops.cluster.plugins.module_utils._modules import etcd_backup as module
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd import (
    etcd_backup,
    etcd_backup_take,
    rescued_copies,
)
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tests.backup_files import backup
from tests.etcd_hosts import refused, seen_by

APPROVERS = {"kubeops_approvers": "/signers"}
ONE = {"etcd_backup_retention": {"daily": {"count": 1}}}
S3 = {"type": "s3", "endpoint": "https://s3", "bucket": "b", "access_key": "a", "secret_key": "s"}
COMPLETE = {"kubernetes_uid": "a", "rebuild": {"missing": []}}


def host(**given: Any) -> Host:
    return seen_by("etcd_backup", {"cp1": {}}, etcd_backup_cluster_name="prod", **given)


@pytest.fixture
def timer(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Its settings, from an earlier run with extra variables."""
    path = tmp_path / "timer.json"
    monkeypatch.setattr(unit, "SETTINGS", str(path))
    once = host(etcd_backup_retention={"daily": {"count": 9}}, etcd_backup_targets=[S3])
    path.write_text(settings.text(etcd_backup.settings(once, {})))
    return path


def call(options: Any) -> None:
    params = {"kept": [], **options}
    module.run(SimpleNamespace(params=params, check_mode=False, no_log_values=set()))  # type: ignore[arg-type]


@pytest.mark.usefixtures("timer")
@pytest.mark.parametrize(
    ("given", "migrating", "left"),
    [
        ({}, 0, [*range(2, 11)]),
        (ONE, 0, [10]),
        ({**ONE, **APPROVERS}, 0, [*range(2, 11)]),
        (ONE, 7, [3, 10]),
    ],
)
def test_pruning_on_a_node(tmp_path: Path, given: dict[str, Any], migrating: int, left: list[int]) -> None:
    made = {}
    for day in range(1, 11):
        missing = [retention.MIGRATING] if day > 10 - migrating else []
        path = backup(tmp_path, day, size=1, rebuild={"missing": missing})
        made[day] = path.rename(f"{path}.age")
        Path(f"{path}.json").rename(f"{path}.age.json")
    call({"state": "pruned", **etcd_backup.pruning(host(etcd_backup_directory=str(tmp_path), **given))})
    assert [day for day, path in made.items() if path.exists()] == left


@pytest.mark.parametrize(("given", "count"), [({}, 9), (ONE, 1), ({**ONE, **APPROVERS}, 9)])
def test_the_controller_keeps_as_much_as_the_nodes(given: dict[str, Any], count: int) -> None:
    here = host(**given, etcd_backup_controller_retention=host(**given)["etcd_backup_retention"])
    assert etcd_backup_take.controller_retention(here, {"daily": {"count": 9}})["daily"]["count"] == count


@pytest.mark.parametrize(("bucket", "asked", "count"), [("b", 1, 9), ("b", 20, 20), ("another", 1, 1)])
def test_an_unsigned_run_keeps_as_much_on_a_target(timer: Path, bucket: str, asked: int, count: int) -> None:
    target = {**S3, "bucket": bucket, "retention": {"daily": {"count": asked}}}
    wanted = etcd_backup.settings(host(etcd_backup_targets=[target]), {})
    (found,) = settings.with_timer_retention(wanted, json.loads(timer.read_text()))["targets"]
    assert found["retention"]["daily"] == {"count": count, "days": None}


@pytest.mark.usefixtures("timer")
@pytest.mark.parametrize(
    ("given", "message"),
    [
        ({}, ""),
        ({"etcd_backup_targets": [S3]}, ""),
        (ONE, "would change retention"),
        ({"etcd_backup_timer_interval": "9y"}, "would change interval"),
        ({"etcd_backup_timer": "absent"}, "etcd_backup_timer is absent"),
    ],
)
def test_an_unsigned_run_cannot_change_the_timer(
    monkeypatch: pytest.MonkeyPatch, given: dict[str, Any], message: str
) -> None:
    done: list[Any] = []
    for state in ("present", "absent"):
        monkeypatch.setitem(module.STATES, state, lambda _module, wanted: done.append(wanted) or {})
    inventory = {"cp1": {"etcd_backup_timer": "present"}}
    variables = {"etcd_backup_cluster_name": "prod", "__etcd_backup_timer_on_request": True, **given}
    with refused(message):
        call(etcd_backup.timer(seen_by("etcd_backup", inventory, **variables, **APPROVERS)))
    assert len(done) == (not message) and not any("unsigned" in wanted for wanted in done)
    call(etcd_backup.timer(seen_by("etcd_backup", inventory, **variables)))
    assert len(done) == (not message) + 1


@pytest.mark.parametrize(
    ("newest", "given", "stays"),
    [
        ({}, {}, False),
        ({}, {"old_copies_days": 36500}, True),
        ({}, {"old_copies_keep_newest": True}, True),
        ({}, {"ansible_check_mode": True}, True),
        ({}, {"etcd_backup_controller_directory": "~/kubeops-etcd-rescue"}, True),
        ({"kubernetes_uid": "b"}, {}, True),
        ({"revision": 1}, {}, True),
        ({"proof": None}, {}, True),
    ],
)
def test_the_copy_of_a_rescue_expires(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, newest: dict[str, Any], given: dict[str, Any], stays: bool
) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    (tmp_path / "kubeops-etcd-rescue").mkdir()
    path = backup(tmp_path / "kubeops-etcd-rescue", 5, size=1, **COMPLETE)
    rescued_copies.expire(Host(given), {**COMPLETE, "revision": 9, **newest})
    assert path.exists() is stays
