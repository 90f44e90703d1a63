# SPDX-License-Identifier: GPL-3.0-or-later
"""A small cluster of the bundle's oldest version lives with migrations: windows, power cuts and restores.

The tests run in this order. On a kept lab, each one starts from the cluster's current state.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from datetime import datetime, timedelta, timezone
from pathlib import Path

import pytest

from tests.virtual_machine import eventually

from . import load, migration, repairs, traffic
from .cluster import FULL_ONLY, Cluster, PlaybookRun
from .conftest import bundle_versions, own_lab
from .migration import MIGRATE, Network, not_refused, run, said, succeeds
from .test_diagnose import wait_until_healthy
from .test_migrate_cluster import problems_of_a_pause, started
from .test_remove_node import CONFIRMED

pytestmark = FULL_ONLY
NODES = ("cp1", "w1", "w2")
# A migration takes a snapshot of its own, which is newer.
OLDER = {**CONFIRMED, "etcd_restore_older": True}
# The first node has to begin within this time.
WINDOW = timedelta(seconds=100)
UNTIL = """
- name: Let the window end
  ansible.builtin.wait_for: {timeout: "{{ [END - now().timestamp() | int, 1] | max }}"}
"""


@pytest.fixture(scope="module")
def cluster(make_cluster: Callable[[str, str, str], Cluster]) -> Cluster:
    made = started(make_cluster(own_lab("weeks"), bundle_versions()[0], "cp1:control_plane,w1:workers,w2:workers"))
    load.deploy(made)
    return made


def pod_cidrs(cluster: Cluster) -> dict[str, str]:
    return {node["metadata"]["name"]: node["spec"]["podCIDR"] for node in load.items(cluster, "nodes")}


def moved(cluster: Cluster, before: dict[str, str]) -> set[str]:
    return {name for name, cidr in pod_cidrs(cluster).items() if cidr != before[name]}


def backup(cluster: Cluster, directory: Path) -> str:
    """Take a snapshot that has the ConfigMap `lost`, and delete that."""
    cluster.kubectl("cp1", "create configmap lost")
    succeeds(cluster, playbook="backup_etcd", etcd_backup_controller_directory=str(directory))
    cluster.kubectl("cp1", "delete configmap lost")
    return str(max(directory.glob("etcd-*.json")).with_suffix(""))


def restores(cluster: Cluster, snapshot: str, playbook: str = "restore_etcd", **extra: object) -> None:
    succeeds(cluster, playbook=playbook, kubeops_snapshot=snapshot, **OLDER, **extra)
    cluster.kubectl("cp1", "delete configmap lost")


def paste_the_migration(cluster: Cluster, printing: PlaybookRun, directory: Path) -> str:
    """Run the last command that names the playbook. It lacks inline variables, so they move to the inventory."""
    line = re.findall(rf"ansible-playbook -i [^\n]*?kubeops\.cluster\.{MIGRATE}", said(printing))[-1]
    cluster.extra_inventories[0].write_text(json.dumps({"all": {"vars": cluster.variables()}}))
    try:
        return repairs.pasted(cluster, line[line.rindex("ansible-playbook") :], directory / "pasted.log")
    finally:
        cluster.extra_inventories[0].write_text("all: {}")


@pytest.fixture(autouse=True)
def second_inventory(cluster: Cluster, tmp_path: Path) -> None:
    cluster.extra_inventories[:] = [tmp_path / "variables.yml"]
    cluster.extra_inventories[0].write_text("all: {}")


def test_a_snapshot_from_before_a_larger_subnet_is_restored(cluster: Cluster, tmp_path: Path) -> None:
    old, snapshot = Network.wanted(cluster), backup(cluster, tmp_path)
    pods = "get pods -o jsonpath={..metadata.uid}"
    before = cluster.kubectl("cp1", pods)
    cluster.extra_vars.update(old.larger().variables())
    succeeds(cluster)
    assert cluster.kubectl("cp1", pods) == before
    restores(cluster, snapshot)
    assert Network.live(cluster) == old.larger()
    wait_until_healthy(cluster)
    traffic.verify(cluster, NODES)
    # The snapshot's Nodes have passed the test with pods only in the old subnet.
    assert all("cluster_verify" in task for task, __ in succeeds(cluster, playbook="create_cluster").changed_tasks)
    assert not migration.leftovers(cluster, old) + migration.unsettled(cluster)


def test_three_windows_with_a_power_cut_and_a_restore(cluster: Cluster, tmp_path: Path) -> None:
    old, cidrs, kept = Network.wanted(cluster), pod_cidrs(cluster), migration.Before.marked(cluster)
    earlier = backup(cluster, tmp_path / "before")
    cluster.extra_vars.update(old.elsewhere().variables())
    planned = re.findall(r"(\w+): about \d+ s.*? pod CIDR ([\d./]+)", said(succeeds(cluster, "--check")))
    assert not moved(cluster, cidrs)
    assert not not_refused(run(cluster, "--limit", "cp1,w1"), "--limit", "begins on all nodes")

    end = (datetime.now(timezone.utc) + WINDOW + timedelta(minutes=1)).replace(second=0)
    (tmp_path / "wait.yml").write_text(UNTIL.replace("END", str(int(end.timestamp()) + 1)))
    first = succeeds(
        cluster, upgrade_cluster_not_after=f"{end:%H:%M}", upgrade_cluster_time_zone="UTC",
        upgrade_cluster_hooks={"after_node": str(tmp_path / "wait.yml")},
    )  # fmt: skip
    assert moved(cluster, cidrs) == {"cp1"} and "The maintenance window is" in said(first)

    cluster.lab("restart", "--id", cluster.lab_id, "--all")
    eventually(lambda: bool(cluster.nodes()), 120)
    repairs.require_new_pod(cluster)
    wait_until_healthy(cluster)
    traffic.verify(cluster, NODES)
    problems = problems_of_a_pause(cluster)
    restores(cluster, backup(cluster, tmp_path / "during"))

    second = succeeds(cluster, "--limit", "cp1,w2")
    assert moved(cluster, cidrs) == {"cp1", "w2"} and "unfinished: w1 were left out" in said(second)
    traffic.verify(cluster, NODES)
    paste_the_migration(cluster, second, tmp_path)
    assert pod_cidrs(cluster) == dict(planned)

    refused = run(cluster, playbook="restore_etcd", kubeops_snapshot=earlier, **OLDER)
    problems += not_refused(refused, "the earlier snapshot", f"has the pod subnet {old.subnet}.*use restore_objects")
    restores(cluster, earlier, "restore_objects", restore_objects_namespaces="default", restore_objects_names="lost")
    problems += kept.changed_settings(cluster) + kept.lost_data(cluster) + migration.leftovers(cluster, old)
    assert not problems + migration.unsettled(cluster)


def test_the_command_that_plan_upgrade_prints(cluster: Cluster, tmp_path: Path) -> None:
    if cluster.inventory_vars().get("kubeops_cgroup_driver") != "cgroupfs":
        pytest.skip("the nodes have the cgroup driver systemd")
    advice, target = "write kubeops_cgroup_driver: systemd in the inventory", {"kubeops_version": bundle_versions()[-1]}
    plan = succeeds(cluster, playbook="plan_upgrade", **target)
    assert advice in said(plan)
    cluster.extra_vars["kubeops_cgroup_driver"] = "systemd"
    paste_the_migration(cluster, plan, tmp_path)
    assert advice not in said(succeeds(cluster, playbook="plan_upgrade", **target))
