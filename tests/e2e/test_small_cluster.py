# SPDX-License-Identifier: GPL-3.0-or-later
"""Variants of restores and approvals, on one control plane node and one worker."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from datetime import datetime, timezone
from ipaddress import ip_network
from pathlib import Path

import pytest

from tests import s3_server
from tests.lab.model import HOST_OCTET
from tests.signed_plans import approvers

from .cluster import FULL_ONLY, Cluster
from .conftest import KEEP, own_lab
from .test_approval import assert_refused, signed
from .test_remove_node import CONFIRMED

NAMES = ("cp1", "w1")
pytestmark = FULL_ONLY


@pytest.fixture(scope="module")
def small(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Iterator[Cluster]:
    cluster = make_cluster(own_lab("small"), version, "cp1:control_plane,w1:workers")
    yield cluster.created()
    if not KEEP:
        cluster.remove()


def test_a_restore_brings_back_the_state_of_the_snapshot(small: Cluster, tmp_path: Path) -> None:
    """Without the images' packed layers, as after a pull with containerd's discard_unpacked_layers."""
    layers = "ctr -n k8s.io content ls | awk '$2 ~ /MB$/ {print $1}'"
    small.sh("cp1", f"{layers} | xargs ctr -n k8s.io content rm")
    small.kubectl("cp1", "create configmap before-the-snapshot")
    run = small.run(playbook="backup_etcd", extra={"etcd_backup_controller_directory": str(tmp_path)})
    assert run.rc == 0, run.tail()
    small.kubectl("cp1", "delete configmap before-the-snapshot")
    small.kubectl("cp1", "create configmap after-the-snapshot")
    (snapshot,) = tmp_path.glob("*.db.age")
    run = small.run(playbook="restore_etcd", extra={"etcd_restore_snapshot": str(snapshot), **CONFIRMED})
    assert run.rc == 0, run.tail()
    found = small.kubectl("cp1", "get configmaps -o name").split()
    assert "configmap/before-the-snapshot" in found and "configmap/after-the-snapshot" not in found
    small.assert_healthy(NAMES)


def test_a_restore_straight_from_a_bucket(small: Cluster, tmp_path: Path) -> None:
    this_machine = ip_network(f"{small.address('cp1')}/24", strict=False)[HOST_OCTET]
    with s3_server.running(tmp_path, str(this_machine)) as s3:

        def run(playbook: str, **variables: object) -> None:
            done = small.run("-v", playbook=playbook, extra={"etcd_backup_targets": [s3.target()], **variables})
            assert done.rc == 0 and s3_server.SECRET_KEY not in done.output, done.tail()

        small.kubectl("cp1", "create configmap only-in-the-bucket")
        run("backup_etcd")
        small.kubectl("cp1", "delete configmap only-in-the-bucket")
        run("check_cluster", check_cluster_dest=str(tmp_path / "check.json"), check_cluster_fail_on="never")
        (line,) = (
            one for one in json.loads((tmp_path / "check.json").read_text())["checks"] if one["name"] == "rebuild"
        )
        assert line["status"] == "ok" and "the newest off-site backup is" in line["summary"], line
        run(
            "restore_etcd",
            kubeops_confirm="kubernetes",
            etcd_restore_snapshot="newest",
            etcd_fetch_directory=str(tmp_path),
        )
    small.kubectl("cp1", "delete configmap only-in-the-bucket")
    assert s3_server.SECRET_KEY not in small.sh("cp1", "journalctl --no-pager --since -10min")


def test_approval_of_access_addons_and_rotations(small: Cluster, tmp_path: Path) -> None:
    guarded = approvers(tmp_path)
    kubeconfig = tmp_path / "jane.conf"
    access = {**guarded, "issue_kubeconfig_user": "jane", "issue_kubeconfig_dest": str(kubeconfig)}
    approved = signed(small, "issue_kubeconfig", tmp_path / "access.json", access)
    more = {**approved, "issue_kubeconfig_bindings": [{"cluster_role": "edit"}]}
    assert_refused(small.run(playbook="issue_kubeconfig", extra=more), "approval.changed")
    assert not kubeconfig.exists() and "jane" not in small.kubectl("cp1", "get clusterrolebindings -o wide")
    run = small.run(playbook="issue_kubeconfig", extra=approved)
    assert run.rc == 0 and kubeconfig.exists(), run.tail()

    item = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "approved", "namespace": "default"}}
    addons = {**guarded, "kubeops_extra_addons": [{"name": "approved", "objects": [item]}]}
    assert_refused(small.run(playbook="install_addons", extra=addons), "approval.missing")
    assert "approved" not in small.kubectl("cp1", "get configmaps")
    run = small.run(playbook="install_addons", extra=signed(small, "install_addons", tmp_path / "addons.json", addons))
    assert run.rc == 0, run.tail()
    small.kubectl("cp1", "delete configmap approved")

    now = f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%SZ}"
    rotation = {**guarded, "rotate_ca_made_before": now, "kubeops_confirm": "kubernetes"}
    run = small.run(playbook="rotate_ca", extra=rotation)
    assert_refused(run, "approval.missing")
    assert not run.changed_tasks
