# SPDX-License-Identifier: GPL-3.0-or-later
"""Which backup a drill restores, where, and what the times are."""

from __future__ import annotations

import hashlib
import json
import shutil
import subprocess
from datetime import datetime, timedelta, timezone
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.health import drill_restore
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tests.role_variables import host as role_host

NOW = datetime(2026, 12, 23, 5, tzinfo=timezone.utc)
BROKEN = {"rule": "rehearsal.data", "level": "error", "message": "keys are missing", "fix": "take another"}


@pytest.fixture
def snapshot(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The only one, with its manifest; the command is typed beside it."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(drill_restore.clock, "now", lambda: NOW)
    (tmp_path / "etcd-1.db.json").write_text('{"revision": 1}')
    (tmp_path / "etcd-1.db").touch()
    return tmp_path / "etcd-1.db"


def newest(snapshot: Path) -> dict[str, Any]:
    found = {"path": str(snapshot), "taken_at": f"{NOW - timedelta(hours=1):%Y-%m-%dT%H:%M:%S+00:00}"}
    return {"newest_snapshot": found}


def host(**given: Any) -> Host:
    wanted = {"drill_restore_host": "spare", "drill_restore_directory": "/backups"}
    present = ["cp2", "w1", "spare"]
    hostvars = {name: {} for name in ("cp1", *present)}
    return role_host("drill_restore", ansible_play_hosts=present, **{"hostvars": hostvars, **wanted, **given})


def test_the_newest_backup_with_its_manifest_and_key(snapshot: Path) -> None:
    (snapshot.parent / "key").touch()
    plan = drill_restore.chosen(host(kubeops_encryption_config="key"), stored=newest(snapshot))
    assert (plan["host"], plan["source"]) == ("spare", "cp2")
    assert [file["src"] for file in plan["files"]] == [str(snapshot), f"{snapshot}.json", str(snapshot.parent / "key")]
    assert plan["encryption_file"] == plan["files"][2]["dest"] != "" == plan["decryption_file"]


@pytest.mark.parametrize(
    ("given", "rule"),
    [
        ({"drill_restore_host": ""}, "drill.hosts"),
        ({"drill_restore_host": "w1"}, "drill.hosts"),
        ({"drill_restore_host": "elsewhere"}, "drill.hosts"),
        ({"kubeops_environment": "production"}, "environment.drill"),
        ({"kubeops_snapshot": "etcd-2.db"}, "drill.files"),
        ({"kubeops_encryption_config": "key"}, "drill.files"),
    ],
)
def test_what_is_refused_before_anything_is_copied(snapshot: Path, given: dict[str, Any], rule: str) -> None:
    with pytest.raises(Refusal) as refused:
        drill_restore.chosen(host(**given), stored=newest(snapshot))
    assert refused.value.rule == rule


def test_a_directory_without_a_snapshot_is_refused() -> None:
    with pytest.raises(Refusal) as refused:
        drill_restore.chosen(host(), stored={"newest_snapshot": {}})
    assert refused.value.rule == "drill.snapshot"


def test_reading_all_objects_is_no_part_of_the_time(snapshot: Path) -> None:
    plan = {
        "host": "spare",
        "backup": "etcd-1.db",
        "began": f"{NOW - timedelta(seconds=70):%Y-%m-%dT%H:%M:%S+00:00}",
    }
    done = {"findings": [], "objects": 9, "seconds": {"api": 20.0, "all": 30.0}}
    seen = {"stored": newest(snapshot), "plan": plan, "done": done}
    assert drill_restore.result(host(), **seen)["seconds"] == {"restore": 60.0, "age": 3600}
    with pytest.raises(KubeopsError, match="1 of"):
        drill_restore.result(host(drill_restore_target=59), **seen)
    with pytest.raises(KubeopsError, match="cannot be used"):
        drill_restore.result(host(), **{**seen, "done": {**done, "findings": [BROKEN]}})


@pytest.mark.parametrize(
    ("rule", "message", "fix"),
    [
        ("stored_apis", "v1.34.3 cannot read secrets", "kubeops_encryption_config"),
        ("start", "kube-apiserver does not become ready", "kubeops_encryption_config"),
        ("start", "etcd does not start", "newer etcd"),
        ("flags", "etcd: --old is unknown", "not the cause"),
    ],
)
def test_a_drill_gives_no_advice_for_an_upgrade(rule: str, message: str, fix: str) -> None:
    done = {"findings": [{**BROKEN, "rule": f"rehearsal.{rule}", "message": message, "fix": "delete them"}]}
    with pytest.raises(KubeopsError) as failed:
        drill_restore.result(host(), stored={}, plan={"host": "spare", "backup": "etcd-1.db"}, done=done)
    assert fix in str(failed.value) and "delete" not in str(failed.value)


@pytest.mark.skipif(not shutil.which("age"), reason="age is not installed")
def test_the_key_of_a_complete_backup_stays_on_the_controller(snapshot: Path) -> None:
    stored = snapshot.with_suffix(".db.age")
    subprocess.run(["age-keygen", "-o", "key"], check=True)
    subprocess.run(["age", "-e", "-i", "key", "-o", stored], input=b"data", check=True)
    digest = hashlib.sha256(stored.read_bytes()).hexdigest()
    manifest = {"rebuild": {}, "stored": {"sha256": digest, "size": stored.stat().st_size}}
    Path(f"{stored}.json").write_text(json.dumps(manifest))
    here = host(kubeops_backup_key="key", ansible_check_mode=False)
    plan = drill_restore.chosen(here, stored=newest(stored))
    assert [Path(file["src"]).read_bytes() for file in plan["files"]] == [b"data"]
    assert (plan["decryption_file"], plan["backup"], Path(plan["snapshot"]).name) == ("", str(stored), "etcd-1.db")
    stored.write_bytes(b"damaged")
    with pytest.raises(KubeopsError, match="does not match its manifest"):
        drill_restore.chosen(here, stored=newest(stored))


KEY = {"name": "k1", "secret": "c3dvcmRmaXNo"}
CONFIGURATION = json.dumps(
    {"kind": "EncryptionConfiguration", "resources": [{"providers": [{"secretbox": {"keys": [KEY]}}]}]}
)
needs_age = pytest.mark.skipif(not shutil.which("age"), reason="age is not installed")


def with_secrets(snapshot: Path, needed: str, *, complete: bool) -> None:
    """Write its manifest, the age identity `key`, and the configuration `saved`."""
    subprocess.run(["age-keygen", "-o", "key"], check=True)
    Path("saved").write_text(CONFIGURATION)
    files = json.dumps({"/etc/kubernetes/pki/ca.key": "the CA", "/etc/other-tool.json": CONFIGURATION})
    text = subprocess.check_output(["age", "-e", "-a", "-i", "key"], input=files, text=True)
    part = {"rebuild": {"sealed": {"control_plane": text}}} if complete else {}
    Path(f"{snapshot}.json").write_text(json.dumps({"encryption_keys": [needed], **part}))


@needs_age
def test_a_complete_backup_supplies_the_key_of_its_secrets(snapshot: Path) -> None:
    with_secrets(snapshot, "secretbox:k1", complete=True)
    given = {"kubeops_backup_key": "key"}
    assert not drill_restore.chosen(host(**given, ansible_check_mode=True), stored=newest(snapshot))["encryption_file"]
    plan = drill_restore.chosen(host(**given, ansible_check_mode=False), stored=newest(snapshot))
    (keys,) = (Path(file["src"]) for file in plan["files"] if file["dest"] == plan["encryption_file"])
    assert (keys.read_text(), keys.stat().st_mode & 0o777) == (CONFIGURATION, 0o600)
    assert keys.parent == drill_restore.decrypted.directory()
    assert KEY["secret"] not in json.dumps(plan) and not plan["decryption_file"]
    plan = drill_restore.chosen(host(**given, kubeops_encryption_config="saved"), stored=newest(snapshot))
    assert plan["files"][-1]["src"] == str(snapshot.parent / "saved")


@needs_age
@pytest.mark.parametrize(
    ("needed", "complete", "given", "cause"),
    [
        ("secretbox:k1", False, {}, "not a complete backup"),
        ("secretbox:k1", True, {}, "not an age identity"),
        ("secretbox:k2", True, {"kubeops_backup_key": "key"}, "no EncryptionConfiguration"),
        ("secretbox:k2", False, {"kubeops_encryption_config": "saved"}, "has only secretbox:k1"),
        ("kms:vault", True, {"kubeops_backup_key": "key"}, "KMS"),
    ],
)
def test_secrets_without_their_key_are_refused(
    snapshot: Path, needed: str, complete: bool, given: dict[str, str], cause: str
) -> None:
    with_secrets(snapshot, needed, complete=complete)
    with pytest.raises(Refusal, match=cause) as refused:
        drill_restore.chosen(host(**given), stored=newest(snapshot))
    assert needed in str(refused.value) and KEY["secret"] not in str(refused.value)


def test_without_a_manifest_the_snapshot_names_the_keys(snapshot: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    Path(f"{snapshot}.json").unlink()
    monkeypatch.setattr(drill_restore, "verify", lambda _path: SimpleNamespace(encryption_keys=("aescbc:old",)))
    with pytest.raises(Refusal, match="aescbc:old"):
        drill_restore.chosen(host(), stored=newest(snapshot))
