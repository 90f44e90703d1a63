# SPDX-License-Identifier: GPL-3.0-or-later
"""The shared names reach the right hosts and roles, under Ansible's own rules of precedence."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import settings_fingerprint

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import Rehearsal, play, playbook, role

GROUPS = {"control_plane": ["cp1", "cp2"], "spare": ["spare1"]}
ANSWERS: dict[str, Any] = {"nodes/connections.py:keepalive": {"hosts": []}}


def stage(directory: Path, *roles: str, **inventory: str) -> Rehearsal:
    (directory / "group_vars").mkdir()
    (directory / "group_vars/all.json").write_text(json.dumps(inventory))
    return Rehearsal(directory, GROUPS, answers=ANSWERS, roles=roles, decisions=("preflight",))


def test_bad_inputs_stop_the_run_at_its_first_task(tmp_path: Path) -> None:
    scene = stage(tmp_path, kubeops_encryption_config="/c", drill_restore_host="cp1")
    plays = [playbook("drill_restore", node="cp2")]
    done = scene.run_plays(plays, "-e", "kubeops_snapshot=before:2026-11-21 16:30")
    assert all(f"variables.{rule}" in done.stdout for rule in ("split", "conflict", "one_run")), done.stdout
    assert done.returncode and not (tmp_path / "calls").exists()


@FULL_ONLY
def test_node_and_report_count_only_if_the_run_was_given_them(tmp_path: Path) -> None:
    inventory = {"node": "cp1", "kubeops_approval_scope": "all", "kubeops_report": str(tmp_path / "cluster.html")}
    scene = stage(tmp_path, "check_fleet", **inventory)
    scene.answers = {**ANSWERS, "fleet_check": {"due": [], "msg": ""}}
    rescues = [playbook("rescue_etcd"), playbook("rescue_etcd", node="cp2")]
    done = scene.run_plays([*rescues, playbook("check_fleet"), playbook("check_fleet", kubeops_report="fleet.html")])
    assert done.returncode == 0, done.stdout + done.stderr
    plans = [call.asked["changes"][0]["change"] for call in scene.calls if call.module == "submit_plan"]
    assert plans == ["restore every etcd member from the newest data", "replace the etcd member on cp2"]
    assert sorted(call.host for call in scene.calls if call.module == "etcd_rescue") == ["cp1", "cp2", "cp2"]
    assert [call.asked["report"] for call in scene.calls if call.module == "fleet_check"] == ["", "fleet.html"]


@FULL_ONLY
@pytest.mark.parametrize("name", ["node", "old"])
def test_a_replacement_removes_one_host_and_adds_the_other(tmp_path: Path, name: str) -> None:
    scene = stage(tmp_path)
    scene.decisions, scene.watched = ("preflight", "role_plan"), ("kubeops_leaving", "remove_node_returning")
    scene.answers = {"create/cluster.py:registered_nodes": {"nodes": [], "unfinished": []}}
    done = scene.run_plays([playbook("replace_control_plane", playbook_skipped=True)], "-e", f"{name}=cp1 new=cp2")
    removal = next(call.asked for call in scene.calls if call.module == "remove_node")
    assert (removal["kubeops_leaving"], removal["remove_node_returning"]) == ("cp1", ["cp2"])
    assert done.returncode == 0 and "(item=cp2)" in done.stdout and "(item=cp1)" not in done.stdout, done.stdout[-2000:]


@FULL_ONLY
def test_a_drill_gets_the_newest_snapshot_from_the_targets(tmp_path: Path) -> None:
    scene = stage(tmp_path, "drill_restore", "etcd_fetch")
    scene.answers = {
        **ANSWERS,
        "etcd/etcd_fetch.py:fetch": {"path": "/fetched.db"},
        "health/drill_restore.py:chosen": {"host": "spare1"},
    }
    plays = [playbook("drill_restore", kubeops_snapshot="newest"), play("control_plane", role("drill_restore"))]
    done = scene.run_plays(plays, "--check", node="spare1")
    assert done.returncode == 0 and "ok: [spare1]" in done.stdout, done.stdout + done.stderr
    fetched = [
        call.asked["inputs"]["fetched"] for call in scene.calls if call.module == "health/drill_restore.py:chosen"
    ]
    assert fetched == ["/fetched.db", ""]


@pytest.mark.parametrize(("action", "refused"), [pytest.param("create", False, marks=FULL_ONLY), ("replace", True)])
def test_production_needs_approval_to_overwrite_objects(tmp_path: Path, action: str, refused: bool) -> None:
    scene = stage(tmp_path, "restore_objects", kubeops_environment="production")
    scene.decisions = ("submit_plan",)
    change = {"stage": "restore_objects", "host": "cluster", "change": action, "reason": ""}
    scene.answers = {
        "snapshot_objects": {"summary": {"actions": {action: 1}}, "digest": "d"},
        "objects/restore_objects.py:changes": {"changes": [change]},
    }
    earlier = {"__restore_objects": {"snapshot": {}}, "__restore_objects_source": {}}
    done = scene.run([role("restore_objects", "restore")], restore_objects_overwrite=True, **earlier)
    assert ("approval.production" in done.stdout) == refused, done.stdout
    assert any("expect_digest" in call.asked for call in scene.calls) != refused


def test_a_plan_covers_the_content_of_key_files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def fingerprint(file: str, content: str, snapshot: str = "newest") -> str:
        (tmp_path / file).write_text(content)
        files = dict.fromkeys(("kubeops_encryption_config", "kubeops_backup_key", "kubeops_json"), str(tmp_path / file))
        return settings_fingerprint.fingerprint({"cp1": {**files, "kubeops_snapshot": snapshot}}, ["cp1"], "00")

    monkeypatch.setattr(settings_fingerprint, "ROUNDS", 1)
    signed = fingerprint("a", "keys")
    assert signed == fingerprint("b", "keys")
    assert signed not in (fingerprint("a", "other keys"), fingerprint("a", "keys", "before:2026-11-21"))


def test_a_role_s_name_for_a_setting_is_refused_in_the_variables_of_an_import(tmp_path: Path) -> None:
    done = stage(tmp_path).run_plays([playbook("restore_objects", cni_plugin="calico")])
    assert done.returncode and "rename it to kubeops_cni" in done.stdout, done.stdout
