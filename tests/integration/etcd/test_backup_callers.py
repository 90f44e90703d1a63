# SPDX-License-Identifier: GPL-3.0-or-later
"""The backups of resets, removals and upgrades, with Ansible and a real etcd. Nothing is reset."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any

import yaml

from tests.ansible_module import REPOSITORY
from tests.integration.etcd import test_backup_role
from tests.integration.etcd.test_backup_role import DEAD, SNAPSHOTS, Site
from tests.integration.etcd.test_complete_backup import opened
from tests.rehearsal import playbook, role, rolling

pytestmark = test_backup_role.pytestmark
site = test_backup_role.site


def run(site: Site, *plays: dict[str, Any], **variables: Any) -> tuple[int, str]:
    (site.folder / "plays.json").write_text(json.dumps(plays))
    return site.run("plays.json", **variables)


def on_all(*tasks: dict[str, Any]) -> dict[str, Any]:
    return {"hosts": "all", "gather_facts": False, "tasks": tasks}


def final_backup(site: Site, *, data: bool = True, **variables: Any) -> tuple[int, str]:
    """reset_cluster from its decision about the backup, without the tasks that plan and delete."""
    plays = yaml.safe_load((REPOSITORY / "playbooks/reset_cluster.yml").read_text())
    inspect, save, clean = (play for play in plays if "tasks" in play)
    planned = {"set_fact": {"__reset_node": {"plan": [{"target": "/var/lib/etcd/member"}] if data else []}}}
    (decide,) = (task for task in inspect["tasks"] if task.get("register") == "__reset_snapshot")
    return run(site, on_all(planned, decide), save, on_all(clean["tasks"][-1]), **variables)


def test_the_final_backup_of_a_reset_opens_without_a_variable(site: Site) -> None:
    code, said = final_backup(site, etcd_backup_directory="/proc/unwritable")
    assert code != 0 and "The final backup could not be saved" in said, said
    code, said = final_backup(site, etcd_backup_targets=[DEAD])
    assert code == 0, said
    (path,) = re.findall(r"rebuild_cluster -e kubeops_confirm=prod -e kubeops_snapshot=(\S+)", said)
    assert Path(path).parent == site.folder / "kubeops-last-snapshots" and b"/registry/" not in Path(path).read_bytes()
    assert opened(path)["encryption_keys"] == ["secretbox:one"]


def test_a_reset_saves_the_backup_of_a_cluster_without_data(site: Site) -> None:
    assert site.run("take")[0] == 0
    site.etcd.stop()
    code, said = final_backup(site, data=False)
    assert code == 0, said
    (copy,) = (site.folder / "kubeops-last-snapshots").glob("*.db.age")
    assert opened(str(copy))["encryption_keys"] == ["secretbox:one"]


def test_a_removal_keeps_the_newest_backup(site: Site) -> None:
    assert site.run("take", __etcd_backup_hosts=["cp1"])[0] == 0
    keep = on_all({**role("reset_node", "keep_backup"), "vars": {"__reset_node_wiped": ["cp1"]}})
    leaving = {"kubeops_leaving": "cp1"}
    for __ in range(2):
        code, said = run(site, keep, **leaving)
        assert code == 0 and len(site.backups("cp2")) == 1, said
    assert not (site.folder / "kubeops-last-snapshots").exists()

    for path in site.path("cp2", SNAPSHOTS).glob("etcd-*"):
        path.unlink()
    site.etcd.stop()
    code, said = run(site, keep, **leaving)
    assert code == 0, said
    (copy,) = (site.folder / "kubeops-last-snapshots").glob("*.db.age")
    assert opened(str(copy))["encryption_keys"] == ["secretbox:one"]


def test_an_upgrade_needs_a_test_restore_but_no_target(site: Site) -> None:
    backup = on_all(*rolling("snapshot_etcd"))
    code, said = run(site, backup, etcd_backup_targets=[DEAD])
    assert code == 0 and "with the keys for a rebuild" in said, said
    code, said = run(site, backup, etcd_backup_bin_dir=str(site.folder))
    assert code != 0 and "was not verified by a test restore" in said, said


def test_a_change_ends_with_one_backup(site: Site) -> None:
    code, said = run(site, playbook("common/backup"), etcd_backup_targets=[DEAD])
    assert code != 0 and "The change is complete, but its backup failed" in said, said
    code, said = run(site, playbook("common/backup", playbook_backup_strict=False), etcd_backup_targets=[DEAD])
    assert code == 0 and "the newest did not finish" in said, said
    code, said = run(site, playbook("common/backup"))
    assert code == 0 and said.count("changed=0") == 2, said
