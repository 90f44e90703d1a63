# SPDX-License-Identifier: GPL-3.0-or-later
"""The line "Rebuild from backup" is ok only if a rebuild would work."""

from __future__ import annotations

import json
from dataclasses import replace
from datetime import datetime, timezone
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._health.check import backups
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.check import rebuild
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.check.model import Check, Limits, Seen

TRAITS = {"sa": ["new"], "version": ["v1.34.3"]}
KEYS = {"missing": [], "kubernetes_cas": ["ca"], "traits": TRAITS, "cluster_keys": []}
GOOD = {"age_seconds": 3600, "proven": True, "complete": True, "rebuild": KEYS}
OLD = {**GOOD, "age_seconds": 49 * 3600}
UPLOADED = {**GOOD, "name": "a.db", "intact_on": ["s3://b"]}
OWN_KEY = {**KEYS, "cluster_keys": ["age1ours"]}


def judged(*settings: str, controller: dict[str, Any] | None = None, migration: Any = None, **node: Any) -> Check:
    healthy = {"backups": [GOOD], "kubernetes_cas": ["ca"], "traits": TRAITS, "backup_timer": "running", "notes": {}}
    nodes = {"cp1": {**healthy, **node}, "w1": {"backup_timer": "missing", "notes": {}}}
    now = datetime(2026, 1, 1, tzinfo=timezone.utc)
    seen = Seen(now, nodes=nodes, etcd_hosts=["cp1"], backup_settings=settings, controller=controller or {})
    return rebuild.check(replace(seen, migration=migration), Limits())


def with_keys(**keys: Any) -> dict[str, Any]:
    return {**GOOD, "rebuild": {**KEYS, **keys}}


@pytest.mark.parametrize(
    ("found", "status", "words"),
    [
        ([GOOD], "ok", "own machines. Fix: set etcd_backup_targets, or run ansible-playbook"),
        ([OLD], "warning", "49 hours old"),
        ([], "warning", "no: there is no backup"),
        ([{**GOOD, "complete": False}], "warning", "no: the newest backup (cp1) is truncated"),
        ([{**GOOD, "rebuild": None}], "warning", "has no keys"),
        ([{**GOOD, "proven": False}], "warning", "has not been verified"),
        ([with_keys(missing=["no sa.key"])], "warning", "incomplete: no sa.key"),
        ([with_keys(kubernetes_cas=["old"])], "warning", "lacks a CA"),
        ([with_keys(traits={**TRAITS, "sa": ["old", "new"]})], "warning", "lacks the current service account key"),
        ([with_keys(traits={**TRAITS, "version": ["v1.33.4"]})], "warning", "current Kubernetes version"),
        ([with_keys(traits={})], "warning", "does not record"),
        ([GOOD, {**GOOD, "age_seconds": 1, "rebuild": None}], "ok", "1 hours old"),
    ],
)
def test_backups_on_the_nodes(found: list[dict[str, Any]], status: str, words: str) -> None:
    check = judged(backups=found)
    assert check.status == status and words in check.summary


@pytest.mark.parametrize(
    ("newest", "failed", "keys", "status", "words"),
    [
        (UPLOADED, [], [], "ok", "yes: the newest off-site backup is 1 hours old (s3://b)"),
        (UPLOADED, ["down"], [], "unknown", "yes"),
        ({**UPLOADED, "rebuild": OWN_KEY}, [], ["age1ours"], "ok", "off-site backup is 1 hours old"),
        ({**UPLOADED, "rebuild": OWN_KEY}, [], ["age1other"], "warning", "only known key"),
        ({**UPLOADED, **OLD}, [], [], "warning", "off-site backup (s3://b) is 49 hours old"),
        ({**UPLOADED, "intact_on": []}, [], [], "warning", "(a.db) is truncated"),
        (None, [], [], "warning", "all copies are on the cluster's own machines"),
        (None, ["down"], [], "unknown", "were not read"),
    ],
)
def test_backups_on_targets(newest: Any, failed: list[str], keys: list[str], status: str, words: str) -> None:
    check = judged("targets", controller={"keys": keys}, offsite={"newest": newest, "failed": failed})
    assert check.status == status and words in check.summary


@pytest.mark.parametrize(
    ("before", "status", "words"),
    [
        ({**UPLOADED, **OLD}, "ok", "off-site backup is 49 hours old (s3://b). Only a backup that is older"),
        ({**UPLOADED, **OLD, "rebuild": OWN_KEY}, "warning", "only known key"),
        (None, "warning", "off-site backup (s3://b) is incomplete"),
    ],
)
def test_a_migration_waives_only_the_age(before: Any, status: str, words: str) -> None:
    offsite = {"newest": {**UPLOADED, **with_keys(missing=["migration"])}, "before_migration": before, "failed": []}
    check = judged("targets", migration=SimpleNamespace(network=True), backups=[OLD], offsite=offsite)
    assert check.status == status and words in check.summary


def test_production_needs_a_copy_elsewhere() -> None:
    assert [finding.rule for finding in judged("production").findings] == ["rebuild.on_nodes"]
    assert judged("production", controller={"backups": [GOOD]}).status == "ok"


@pytest.mark.parametrize(
    "node", [{"backups": None, "notes": {"backups": "denied"}}, {"notes": {"traits": "denied"}}, {"kubernetes_cas": []}]
)
def test_what_was_not_read_is_unknown(node: dict[str, Any]) -> None:
    assert judged(**node).status == "unknown"


@pytest.mark.parametrize(
    ("state", "fix"), [("missing", "create_cluster"), ("stopped", "create_cluster"), ("failing", "journalctl")]
)
def test_a_timer_that_takes_no_backups(state: str, fix: str) -> None:
    (finding,) = judged(backup_timer=state).findings
    assert finding.hosts == ("cp1",) and fix in finding.fix
    assert not judged("no_timer", backup_timer=state).findings


def test_a_backup_on_a_node_needs_its_file_of_keys(tmp_path: Path) -> None:
    path = tmp_path / f"etcd-prod-{clock.now():%Y%m%dT%H%M%SZ}-manual.db"
    path.touch()
    part = {"missing": [], "keys_file": True, "recipients": ["age1ours"]}
    Path(f"{path}.json").write_text(json.dumps({"size": 0, "cluster_key": True, "rebuild": part}))
    assert backups.in_directory(str(tmp_path), "prod")[0]["rebuild"]["missing"]
    for damaged in ("", '{"control_plane": {"/ca'):
        Path(f"{path}.keys").write_text(damaged)
        assert backups.in_directory(str(tmp_path), "prod")[0]["rebuild"]["missing"]
    Path(f"{path}.keys").write_text(json.dumps({backups.sealed.CONTROL_PLANE: {"/ca.key": "key"}}))
    keys = backups.in_directory(str(tmp_path), "prod")[0]["rebuild"]
    assert (keys["missing"], keys["cluster_keys"]) == ([], [])
