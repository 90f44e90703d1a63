# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster from an inventory written for Kubespray: its groups, its addresses, etcd beside the API server."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import pytest

from .cluster import FULL_ONLY, KUBEADM_EXTRA, Cluster
from .conftest import bundle_versions, own_lab

pytestmark = FULL_ONLY


@dataclass
class OtherInventory(Cluster):
    """The same nodes, named by another inventory."""

    other: Path | None = None

    @property
    def inventory(self) -> Path:
        return self.other or super().inventory


@pytest.fixture(scope="module")
def theirs(make_cluster: Callable[[str, str, str], Cluster], tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    """On the oldest version: a newer kubeadm may reject the bundle's etcd as an external one."""
    version = bundle_versions()[0]
    made = make_cluster(own_lab("kubespray"), version, "cp1:control_plane,w1:workers")
    data = made.inventory_data()
    for host in data["all"]["hosts"].values():
        host["ip"] = host.get("kubeops_node_ip") or host["ansible_host"]
        host.pop("kubeops_node_ip", None)
    data["all"]["children"] = {
        "kube_control_plane": {"hosts": {"cp1": {}}},
        "etcd": {"children": {"kube_control_plane": {}}},
        "kube_node": {"hosts": {"cp1": {}, "w1": {}}},
    }
    # The lab may pin the image of stacked etcd, which this cluster does not have.
    data["all"]["vars"].pop(KUBEADM_EXTRA, None)
    path = tmp_path_factory.mktemp("inventory") / "hosts.json"
    path.write_text(json.dumps(data))
    return OtherInventory(made.lab_id, version, dict(made.extra_vars), other=path).created()


def test_it_makes_the_cluster_that_kubespray_would(theirs: Cluster) -> None:
    theirs.assert_healthy(["cp1", "w1"])
    taints = theirs.kubectl("cp1", "get node cp1 -o jsonpath={.spec.taints}")
    assert taints.strip() == ""
    # etcd runs as a service of the host, as Kubespray has it.
    assert theirs.sh("cp1", "systemctl is-active etcd").strip() == "active"
    assert "etcd.yaml" not in theirs.sh("cp1", "ls /etc/kubernetes/manifests")


def test_a_second_run_changes_nothing(theirs: Cluster) -> None:
    again = theirs.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks


def test_other_playbooks_take_it_too(theirs: Cluster, tmp_path: Path) -> None:
    report = tmp_path / "certificates.json"
    checked = theirs.run(playbook="check_certificates", extra={"check_certificates_dest": str(report)})
    assert checked.rc == 0, checked.tail()
    assert {"cp1", "w1"} <= {row["host"] for row in json.loads(report.read_text())["certificates"]}
    taken = theirs.run(playbook="backup_etcd", extra={"etcd_backup_controller_directory": str(tmp_path / "backups")})
    assert taken.rc == 0, taken.tail()
    assert list((tmp_path / "backups").rglob("*.db*"))
