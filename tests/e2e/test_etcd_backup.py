# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups of the shared cluster: test-restored, encrypted, uploaded, and taken by the node's timer."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.ship import unit

from .cluster import FULL_ONLY, Cluster

METRICS = "/var/lib/kubeops/metrics"
HERE = "/var/lib/kubeops/etcd-snapshots"
KEY = "/root/.ssh/backup_ed25519"
PASSPHRASE = "/root/backup-passphrase"
TAKE = "Take a backup, test it, and send its copies"


@pytest.fixture(scope="module", autouse=True)
def _no_backups_afterwards(cluster: Cluster) -> Iterator[None]:
    """Later tests of the shared cluster must find the default timer and no encrypted snapshot."""
    yield
    timer = f"{unit.TIMER} {unit.SERVICE} {unit.SETTINGS} {unit.PROGRAM}"
    for node in ("cp1", "cp2", "cp3"):
        cluster.sh(node, "systemctl disable --now kubeops-etcd-backup.timer", check=False)
        cluster.sh(node, f"rm -rf {timer} {HERE} {METRICS} {PASSPHRASE} {KEY} {KEY}.pub && systemctl daemon-reload")
    cluster.sh("w1", "rm -rf ~vault/etcd ~vault/.ssh")
    assert cluster.run().rc == 0


def vault(cluster: Cluster) -> dict[str, object]:
    """w1 as a host for backups, which an account confined to sftp reaches from every control plane."""
    cluster.sh("w1", "id vault >/dev/null 2>&1 || useradd --create-home vault; install -d -o vault -m 0700 ~vault/.ssh")
    keys = [
        cluster.sh(node, f"test -f {KEY} || ssh-keygen -q -t ed25519 -N '' -f {KEY}; cat {KEY}.pub").strip()
        for node in ("cp1", "cp2", "cp3")
    ]
    lines = "\n".join(f'restrict,command="internal-sftp" {key}' for key in keys)
    cluster.sh("w1", f"printf '%s\n' '{lines}' > ~vault/.ssh/authorized_keys; chown -R vault ~vault/.ssh")
    host_key = cluster.sh("w1", "cut -d' ' -f1,2 /etc/ssh/ssh_host_ed25519_key.pub").strip()
    return {
        "type": "ssh", "host": cluster.address("w1"), "user": "vault", "directory": "etcd/lab",
        "key_file": KEY, "host_key": host_key, "retention": {"daily": {"count": 1}},
    }  # fmt: skip


def vaulted(cluster: Cluster, directory: str = "") -> list[str]:
    """Snapshots in the vault, each with its manifest."""
    names = cluster.sh("w1", f"find ~vault/etcd/lab/{directory} -maxdepth 1 -type f -printf '%f\\n'").split()
    snapshots = [name for name in names if name.endswith(".db.enc")]
    assert sorted(names) == sorted([*snapshots, *(f"{name}.json" for name in snapshots)])
    return snapshots


@FULL_ONLY
def test_backup_is_tested_and_uploaded_and_the_nodes_take_their_own(cluster: Cluster, tmp_path: Path) -> None:
    for node in ("cp1", "cp2", "cp3"):
        cluster.sh(node, f"rm -rf {METRICS}; (umask 077; echo correct horse battery staple > {PASSPHRASE})")
    asked = {
        "etcd_backup_schedule": "daily",
        "etcd_backup_controller_directory": str(tmp_path),
        "etcd_backup_metric_directory": METRICS,
        "etcd_backup_timer": "present",
        "etcd_backup_timer_delay": "30d",  # the test counts snapshots, so the timer must not fire by itself
        "etcd_backup_retention": {"daily": {"count": "7"}, "hourly": {"count": "6"}},
        "etcd_backup_canary": "/registry/namespaces/kube-system",
        "etcd_backup_encryption": "openssl",
        "etcd_backup_encryption_file": PASSPHRASE,
        "etcd_backup_targets": [vault(cluster)],
    }
    run = cluster.run(playbook="backup_etcd", extra=asked)
    assert run.rc == 0, run.tail()
    manifest = json.loads(next(tmp_path.glob("*.db.enc.json")).read_text())
    assert {"revision", "keys", "hash"} <= set(manifest["proof"]["compared"])
    assert manifest["proof"]["canary"]["key"] == asked["etcd_backup_canary"]
    assert "the healthy follower" in manifest["member"]["reason"]

    assert {path.stat().st_mode & 0o777 for path in tmp_path.glob("*.db.enc*")} == {0o600}

    shipped = vaulted(cluster)
    took = manifest["member"]["name"]
    assert len(shipped) == 1
    sums = {
        cluster.sh("w1", f"sha256sum < ~vault/etcd/lab/{shipped[0]}"),
        cluster.sh(took, f"sha256sum < {HERE}/{shipped[0]}"),
    }
    assert len(sums) == 1, "the copy is what was taken"

    said = cluster.sh(
        took, "systemctl start kubeops-etcd-backup && journalctl -u kubeops-etcd-backup -o cat --no-pager"
    )
    assert f"from {took} (the member of this host), test restore took" in said
    assert "kubeops_etcd_backup_restore_seconds" in cluster.sh(took, f"cat {METRICS}/kubeops_etcd_backup.prom")
    for node in ("cp1", "cp2", "cp3"):
        assert cluster.sh(node, f"stat -c %a {METRICS}").strip() == "755", "the timer of every host tells there"
    assert "kubeops-etcd-backup.service" in cluster.sh(took, "systemctl list-timers --no-pager")

    again = cluster.run(playbook="backup_etcd", extra=asked)
    assert again.rc == 0, again.tail()
    assert {task.rpartition(" : ")[2] for task, __ in again.changed_tasks} <= {
        TAKE,
        "Remove snapshots beyond the retention",
    }, again.changed_tasks
    assert len(vaulted(cluster, took)) == 1, "the node's own, out of the reach of others' retention"
    (kept,) = vaulted(cluster)
    assert kept != shipped[0], "the older one went once the newer was there"


@FULL_ONLY
def test_a_timer_expires_the_copies_of_a_node_that_no_longer_uploads(cluster: Cluster) -> None:
    cluster.sh("w1", "rm -rf ~vault/etcd")
    target = {**vault(cluster), "retention": {"hourly": {"days": 30}}}
    timer = {"etcd_backup_timer": "present", "etcd_backup_timer_delay": "30d"}
    run = cluster.run(playbook="backup_etcd", extra={**timer, "etcd_backup_targets": [target]})
    assert run.rc == 0, run.tail()
    cluster.sh("cp2", "systemctl start kubeops-etcd-backup")
    backdate = 'for day in 1 2 3; do cp -p $name $(echo $name | sed -E "s/[0-9]{8}T/2020010${day}T/"); done'
    cluster.sh("w1", f"cd ~vault/etcd/lab/cp2; for name in *; do {backdate}; rm $name; done")
    cluster.sh("cp1", "systemctl start kubeops-etcd-backup")
    days = re.findall(r"2020010(\d)T", cluster.sh("w1", "ls ~vault/etcd/lab/cp2"))
    assert set(days) == {"3"}, "it is one of the three newest backups, beside the playbook's and that of cp1"


@FULL_ONLY
def test_backups_outlive_a_node_and_follow_its_successor(cluster: Cluster) -> None:
    """cp3 has the only backup when it is removed. When it joins again, it lacks the key for the target."""
    timer = {"etcd_backup_timer": "present", "etcd_backup_timer_delay": "30d", "etcd_backup_targets": [vault(cluster)]}
    run = cluster.run(playbook="backup_etcd", extra=timer)
    assert run.rc == 0, run.tail()
    cluster.sh("cp3", f"systemctl start kubeops-etcd-backup && rm {KEY} {KEY}.pub")
    cluster.sh("w1", "rm -rf ~vault/etcd")
    for node in ("cp1", "cp2"):
        cluster.sh(node, f"rm -rf {HERE}")
    run = cluster.run(playbook="remove_node", extra={"node": "cp3", "kubeops_confirm": "kubernetes"})
    assert run.rc == 0, run.tail()
    assert any(cluster.sh(node, f"ls {HERE}/*.json", check=False) for node in ("cp1", "cp2"))
    run = cluster.run(playbook="add_nodes")
    assert run.rc == 0, run.tail()
    cluster.sh("cp3", "systemctl start kubeops-etcd-backup && systemctl is-active kubeops-renew-certificates.timer")
    assert ".db.age" in cluster.sh("w1", "ls ~vault/etcd/lab/cp3")


@FULL_ONLY
@pytest.mark.parametrize("after", [2.0, 4.0, 5.0])
def test_a_controller_killed_in_a_backup_leaves_nothing_by_half(cluster: Cluster, tmp_path: Path, after: float) -> None:
    asked = {
        "etcd_backup_schedule": "daily",
        "etcd_backup_controller_directory": str(tmp_path),
        "etcd_backup_targets": [{**vault(cluster), "directory": "etcd/killed"}],
    }
    run = cluster.run(playbook="backup_etcd", extra=asked)
    assert run.rc == 0, run.tail()
    before = {path: path.read_bytes() for path in tmp_path.glob("*.db*")}
    finished = cluster.run_killed_in(TAKE, after, "backup_etcd", asked)
    assert finished is None, f"it ended before it could be killed: {finished.tail() if finished else ''}"
    assert {path: path.read_bytes() for path in before} == before
    for snapshot in tmp_path.glob("*.db.age"):
        manifest = json.loads(snapshot.with_name(f"{snapshot.name}.json").read_text())
        assert snapshot.stat().st_size == manifest["stored"]["size"]
    run = cluster.run(playbook="backup_etcd", extra=asked)
    assert run.rc == 0, run.tail()
    assert list(tmp_path.glob(".incoming*")) == []
    assert ".partial" not in cluster.sh("w1", "ls ~vault/etcd/killed")
    for node in ("cp1", "cp2", "cp3"):
        assert cluster.sh(node, "find /var/tmp -path '*/kubeops-etcd-copy.*' -name '*.db'") == "", "never in plain text"
