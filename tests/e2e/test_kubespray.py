# SPDX-License-Identifier: GPL-3.0-or-later
"""The read-only playbooks, adoption and a take-over, on an imitation of a Kubespray cluster with its own inventory."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._version.releases import floors
from ansible_collections.kubeops.cluster.plugins.module_utils._version.version import KubeVersion, numbers

from .cluster import BUNDLE, FULL_ONLY, Cluster
from .conftest import own_lab
from .foreign_cluster import KubesprayCluster
from .test_adoption import CHANGED, version_before
from .test_take_over import FROM_LAB, TAKE_OVER, edit, members, passed, variables

pytestmark = FULL_ONLY


@pytest.fixture(scope="module")
def theirs(
    make_cluster: Callable[[str, str, str], Cluster], version: str, tmp_path_factory: pytest.TempPathFactory
) -> KubesprayCluster:
    lab = make_cluster(own_lab("sprayed"), version_before(version), "cp1:control_plane,cp2:control_plane,w1:workers")
    cluster = KubesprayCluster(lab.lab_id, lab.version)
    cluster.write_inventory(tmp_path_factory.mktemp("inventory") / "hosts.json")
    if "made" not in cluster.sh("cp1", "ls /root"):
        cluster.make()
        for node in cluster.names:
            cluster.sh(node, "sleep 1; touch /root/made")
    return cluster


def test_diagnose_cluster_finds_no_cause(theirs: KubesprayCluster, tmp_path: Path) -> None:
    run = theirs.run(playbook="diagnose_cluster", extra={"diagnose_cluster_dest": str(tmp_path / "causes.json")})
    assert run.rc == 0, run.tail()
    assert json.loads((tmp_path / "causes.json").read_text()) == []


def test_check_certificates_passes(theirs: KubesprayCluster) -> None:
    run = theirs.run("-v", playbook="check_certificates")
    assert run.rc == 0, run.tail()
    assert "/etc/ssl/etcd/ssl/member-w1.pem" in run.output


def test_backup_etcd_takes_a_verified_snapshot(theirs: KubesprayCluster, tmp_path: Path) -> None:
    extra = {"etcd_backup_controller_directory": str(tmp_path), "etcd_backup_prove": True}
    run = theirs.run(playbook="backup_etcd", extra=extra)
    assert run.rc == 0, run.tail()
    assert list(tmp_path.glob("*.db.age"))


def test_check_cluster_reads_every_part(theirs: KubesprayCluster, tmp_path: Path) -> None:
    extra = {"check_cluster_dest": str(tmp_path / "check.json"), "check_cluster_fail_on": "never"}
    run = theirs.run(playbook="check_cluster", extra=extra)
    assert run.rc == 0, run.tail()
    status = {one["name"]: one["status"] for one in json.loads((tmp_path / "check.json").read_text())["checks"]}
    assert {status[name] for name in ("nodes", "certificates", "backups", "drift", "network")} == {"ok"}, run.tail()
    assert "unknown" not in status.values(), run.tail()
    assert "3 members" in run.output


def test_plan_upgrade_finds_no_blocker(theirs: KubesprayCluster, version: str) -> None:
    extra = {"kubeops_version": version, "kubeops_package_source": "bundle", "kubeops_bundle": str(BUNDLE)}
    etcd = numbers(theirs.sh("cp1", "/usr/local/bin/etcd --version").split()[2])
    too_old = etcd < floors(KubeVersion.parse(version).line).etcd
    skip = {"floor.etcd": "the bundle has no newer etcd"} if too_old else {}
    run = theirs.run(playbook="plan_upgrade", extra={**extra, "plan_upgrade_skip": skip})
    assert run.rc == 0, run.tail()
    assert "deployments/coredns was changed" not in run.output


def test_adoption_describes_the_cluster(theirs: KubesprayCluster, tmp_path: Path) -> None:
    run = theirs.run(playbook="adopt_cluster", extra={"adopt_cluster_dest": str(tmp_path / "prod")})
    assert run.rc == 0, run.tail()
    text = (tmp_path / "prod/group_vars/all.yml").read_text()
    found = yaml.safe_load(text)
    assert (found["kubeops_addons"], found["cluster_verify_dns"]) == (["kube-proxy"], True)
    assert found["kubeops_load_balancer"] == "local" and "endpoint.on_node" not in text
    assert "k8s-certs-renew.timer" in text


def test_none_of_them_has_changed_a_node(theirs: KubesprayCluster) -> None:
    assert [path for node in theirs.names for path in theirs.sh(node, CHANGED).split()] == []


def test_etcd_on_a_worker_stays_a_service(theirs: KubesprayCluster, tmp_path: Path) -> None:
    cluster = replace(theirs, own_inventory=tmp_path / "adopted")
    passed(theirs, "adopt_cluster", adopt_cluster_dest=str(cluster.own_inventory))
    edit(cluster, {name: value for name, value in cluster.inventory_vars().items() if name in FROM_LAB})
    ids, authority = {*members(cluster).values()}, cluster.sh("w1", "cat /etc/ssl/etcd/ssl/ca.pem")

    assert "restart w1" in passed(cluster, TAKE_OVER, "--check", "--diff").output
    assert cluster.sh("w1", "ls -d /etc/etcd /var/lib/kubeops/kubespray", check=False) == ""
    assert "could not store its keys" not in " ".join(passed(cluster, TAKE_OVER).output.split())
    assert sorted(members(cluster)) == list(cluster.names) and {*members(cluster).values()} == ids
    for node in cluster.names:
        assert cluster.sh(node, "cat /etc/etcd/pki/ca.crt") == authority
        assert "ETCD_ELECTION_TIMEOUT=5000" in cluster.sh(node, "cat /etc/etcd/etcd.env").replace('"', "")
        cluster.sh(node, "cd /var/lib/kubeops/kubespray/etc && ls etcd.env systemd/system/etcd.service")
    assert passed(cluster, TAKE_OVER).changed_tasks == set()
    assert passed(cluster, "create_cluster").changed_tasks == set()

    passed(cluster, "renew_certificates", renew_certificates_select="all")
    passed(cluster, "backup_etcd", etcd_backup_controller_directory=str(tmp_path))
    (snapshot,) = tmp_path.glob("*.db.age")
    cluster.kubectl("cp1", "create configmap after-the-snapshot")
    name = variables(cluster).get("kubeops_cluster_name", "kubernetes")
    passed(cluster, "restore_etcd", etcd_restore_snapshot=str(snapshot), kubeops_confirm=name)
    assert "after-the-snapshot" not in cluster.kubectl("cp1", "get configmaps")


def test_three_control_planes_are_taken_over(make_cluster: Callable[[str, str, str], Cluster], version: str) -> None:
    nodes = "cp1:control_plane,cp2:control_plane,cp3:control_plane,w1:workers"
    lab = make_cluster(own_lab("sprayed"), version_before(version), nodes)
    cluster = KubesprayCluster(lab.lab_id, lab.version, names=("cp1", "cp2", "cp3", "w1"))
    cluster.write_inventory(lab.inventory.with_name("theirs.json"))
    if not cluster.sh("cp1", "ls /etc/kubernetes/admin.conf", check=False):
        cluster.make()
    adopted = lab.inventory.with_name("adopted")
    if not adopted.exists():
        passed(cluster, "adopt_cluster", adopt_cluster_dest=str(adopted))
    cluster.own_inventory = adopted
    edit(cluster, {name: value for name, value in cluster.inventory_vars().items() if name in FROM_LAB})
    ids = {*members(cluster).values()}

    assert "replace etcd.service" in passed(cluster, TAKE_OVER, "--check", "--diff").output
    passed(cluster, TAKE_OVER)
    assert sorted(members(cluster)) == cluster.control_planes and {*members(cluster).values()} == ids
    assert passed(cluster, TAKE_OVER).changed_tasks == set()
    report = lab.inventory.with_name("check.json")
    passed(cluster, "check_cluster", check_cluster_dest=str(report), check_cluster_fail_on="never")
    status = {check["name"]: check["status"] for check in json.loads(report.read_text())["checks"]}
    assert {status[name] for name in ("nodes", "certificates", "backups")} == {"ok"}, status
