# SPDX-License-Identifier: GPL-3.0-or-later
"""A worker that also runs an etcd member, from its join to the reset of the cluster. The tests run in this order."""

from __future__ import annotations

import json
from collections.abc import Callable

import pytest

from .cluster import FULL_ONLY, Cluster
from .conftest import bundle_versions, own_lab
from .test_other_inventories import OtherInventory

pytestmark = FULL_ONLY
ROOT_DIR = "/data/kubelet"
ETCD_PROCESS = "systemctl show --property MainPID,ActiveState etcd"


@pytest.fixture(scope="module")
def mixed(
    make_cluster: Callable[[str, str, str], Cluster], version: str, tmp_path_factory: pytest.TempPathFactory
) -> Cluster:
    made = make_cluster(own_lab("worker-etcd"), version, "cp1:control_plane,w1:workers")
    data = made.inventory_data()
    data["all"]["hosts"]["w1"].update(
        # kubeadm's own directory, where the data looks like that of a broken control plane node.
        etcd_data_dir="/var/lib/etcd",
        kubeops_node_labels={"node-role.kubernetes.io/worker": "", "example.com/rack": 0, "example.com/cuda": "12.10"},
        kubeops_node_taints=[{"key": "example.com/gpus", "value": 0, "effect": "PreferNoSchedule"}],
    )
    data["all"]["children"] = {
        "kube_control_plane": {"hosts": {"cp1": {}}},
        "kube_node": {"hosts": {"w1": {}}},
        "etcd": {"hosts": {"cp1": {}, "w1": {}}},
    }
    # The lab may pin the image of stacked etcd, which this cluster does not have.
    if data["all"]["vars"].pop("kubeops_kubeadm_extra", None):
        version = bundle_versions()[0]  # only this kubeadm accepts the package bundle's etcd as an external one
    path = tmp_path_factory.mktemp("inventory") / "hosts.json"
    path.write_text(json.dumps(data))
    return OtherInventory(made.lab_id, version, dict(made.extra_vars), other=path).created(kubeops_cluster_name="old")


def test_it_joins_and_its_member_keeps_running(mixed: Cluster) -> None:
    mixed.assert_healthy(["cp1", "w1"])
    assert "ActiveState=active" in mixed.sh("w1", ETCD_PROCESS)
    assert mixed.sh("w1", "ls -d /var/lib/etcd*/member /var/lib/etcd.2*", check=False).split() == [
        "/var/lib/etcd/member"
    ]


def test_labels_and_taints_are_as_typed(mixed: Cluster) -> None:
    node = json.loads(mixed.kubectl("cp1", "get node w1 -o json"))
    wanted = {"node-role.kubernetes.io/worker": "", "example.com/rack": "0", "example.com/cuda": "12.10"}
    assert wanted.items() <= node["metadata"]["labels"].items()
    assert node["spec"]["taints"] == [{"key": "example.com/gpus", "value": "0", "effect": "PreferNoSchedule"}]


def test_a_rename_is_shown_and_the_worker_has_no_drift(
    mixed: Cluster, tmp_path_factory: pytest.TempPathFactory
) -> None:
    plan = tmp_path_factory.mktemp("plan") / "plan.json"
    run = mixed.run("--check", extra={"kubeops_cluster_name": "new", "kubeops_plan_file": str(plan)})
    assert run.rc == 0, run.tail()
    changes = json.loads(plan.read_text())["changes"]
    (rename,) = [change for change in changes if change["change"] == "rename the cluster from old to new"]
    fingerprint = mixed.sh("cp1", "openssl x509 -noout -fingerprint -sha256 -in /etc/kubernetes/pki/ca.crt")
    assert fingerprint.strip().partition("=")[2].replace(":", "").lower() in rename["reason"]
    assert "[WARNING]: kubeops_cluster_name is new, but the running cluster is named old" in " ".join(
        run.output.split()
    )
    assert [change for change in changes if change["host"] == "w1"] == []


def test_its_member_is_not_moved_to_an_empty_directory(mixed: Cluster) -> None:
    before = mixed.sh("w1", ETCD_PROCESS)
    run = mixed.run(extra={"etcd_data_dir": "/var/lib/etcd-service"})
    assert "set etcd_data_dir: /var/lib/etcd for this host" in run.refusals, run.tail()
    assert mixed.sh("w1", ETCD_PROCESS) == before


def test_a_relative_data_directory_is_refused(mixed: Cluster) -> None:
    run = mixed.run(extra={"etcd_data_dir": "var/lib/etcd"})
    assert "start it with /" in run.refusals, run.tail()
    assert (run.rc, run.changed_hosts) == (2, {})


def test_a_reset_unmounts_the_volumes_below_root_dir(mixed: Cluster) -> None:
    mixed.sh(
        "w1",
        f"mkdir -p /data && mount -t tmpfs tmpfs /data && mkdir -p {ROOT_DIR}/pods {ROOT_DIR}/checkpoints && "
        f"touch {ROOT_DIR}/notes {ROOT_DIR}/pods/web.yaml {ROOT_DIR}/checkpoints/model.pt && "
        f"echo KUBELET_EXTRA_ARGS=--root-dir={ROOT_DIR} > /etc/default/kubelet && systemctl restart kubelet && "
        f"timeout 60 sh -c 'until grep -q {ROOT_DIR}/pods /proc/mounts; do sleep 1; done'",
    )
    volume, other = "/data/disk/csi.example.com/globalmount", "/data/disk/archive/2026"
    mixed.sh(
        "w1",
        f"mkdir -p {volume} {other} && mount -t tmpfs tmpfs {volume} && mount -t tmpfs tmpfs {other} && "
        f"rm -r {ROOT_DIR}/plugins && ln -s /data/disk {ROOT_DIR}/plugins",
    )
    run = mixed.run(playbook="reset_cluster", extra={"kubeops_confirm": "old", "reset_cluster_snapshot": False})
    assert run.rc == 0, run.tail()
    assert [path in mixed.sh("w1", "cat /proc/mounts") for path in (ROOT_DIR, volume, other)] == [False, False, True]
    left = mixed.sh("w1", f"cd {ROOT_DIR} && find *").split()
    assert left == ["checkpoints", "checkpoints/model.pt", "notes", "pods", "pods/web.yaml"]
