# SPDX-License-Identifier: GPL-3.0-or-later
"""Every playbook takes the cluster lock and releases it, unless it is listed here."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from tests.rehearsal import Rehearsal, playbook, role
from tools import paths

# They read, or must keep working on a schedule while a long run holds the lock.
UNLOCKED = {
    "adopt_cluster", "approve_kubelet_certificates", "backup_etcd", "build_bundle", "check_certificates",
    "check_cluster", "check_fleet", "configure_awx", "diagnose_cluster", "drill_restore", "issue_kubeconfig",
    "list_backups", "plan_upgrade", "ship_backup", "verify_windows",
}  # fmt: skip
# Through create_cluster, or the role rolling_update; the role maintain_etcd locks only if something is due.
INDIRECT = {"add_nodes", "maintain_etcd", "migrate_cluster", "patch_nodes", "upgrade_cluster"}


@pytest.mark.parametrize("name", sorted(path.stem for path in (paths.ROOT / "playbooks").glob("*.yml")))
def test_lock_and_unlock(name: str) -> None:
    plays = yaml.safe_load((paths.ROOT / "playbooks" / f"{name}.yml").read_text())
    imports = [
        play.get("ansible.builtin.import_playbook") for play in plays if not play["name"].startswith("Report - ")
    ]
    locks = name not in UNLOCKED | INDIRECT
    imports = [one for one in imports if one != "common/backup.yml"]  # a backup needs no lock
    assert ("common/lock.yml" in imports, imports[-1] == "common/unlock.yml") == (locks, locks)


def test_a_refused_add_nodes_leaves_existing_nodes_alone_after_a_new_host_failed(tmp_path: Path) -> None:
    """With a host that failed earlier, newer versions of ansible-core continue after a play in which all failed."""
    groups = {"control_plane": ["cp1", "cp2", "cp3"]}
    stage = Rehearsal(tmp_path, groups, answers={"cluster_lock": {"failed": True}}, roles=())
    plan = {"set_fact": {"__cluster_plan": {"whole": True, "due": ["cp2"], "balancers": ["cp1"]}}}
    preflight = [{"fail": {}, "when": "inventory_hostname == 'cp3'"}, plan]
    balancers = "{{ ['control_plane'] | kubeops.cluster.hosts_due('existing_load_balancers') }}"
    plays = [
        {"hosts": "cp2:cp3", "gather_facts": False, "tasks": preflight},
        playbook("common/lock", playbook_locks_if_due=True),
        {"hosts": balancers, "gather_facts": False, "tasks": [role("load_balancer")]},
    ]
    assert stage.run_plays(plays, kubeops_joining=["cp2", "cp3"]).returncode != 0
    assert [call.module for call in stage.calls] == ["cluster_lock"]


def test_only_a_playbook_that_plans_first_tells_the_lock_when_it_observed(tmp_path: Path) -> None:
    """The result of an earlier playbook in the same run is still there."""
    stage = Rehearsal(tmp_path, {"control_plane": ["cp1"]}, roles=())
    observe = {"hosts": "cp1", "gather_facts": False, "tasks": [{"set_fact": {"__preflight_live": {"observed_at": 7}}}]}
    run = stage.run_plays([observe, playbook("common/lock", playbook_locks_if_due=True), playbook("common/lock")])
    assert run.returncode == 0, run.stdout
    assert [call.asked.get("observed_at") for call in stage.calls if call.module == "cluster_lock"] == [7, None]
