# SPDX-License-Identifier: GPL-3.0-or-later
"""Kubernetes 1.33 to 1.34 on three control planes under a writing client: trial, rollback, commit, and a restore.

The tests run in this order. All but the last share one cluster.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.virtual_machine import eventually

from .cluster import BUNDLE, FULL_ONLY, Cluster, PlaybookRun, Probe
from .conftest import bundle_versions, own_lab
from .etcd_gateway import STACKED, ask

NAMES = ("cp1", "cp2", "cp3")
ETCD_PATCH = "3.5.32"
OLD, NEW = (
    next((version for version in bundle_versions() if version.startswith(minor)), "") for minor in ("1.33.", "1.34.")
)
pytestmark = [FULL_ONLY, pytest.mark.skipif(not (OLD and NEW), reason="the bundle needs Kubernetes 1.33 and 1.34")]
# An API that 1.34 adds.
NEW_API = "resource.k8s.io/v1"
NEEDS_ETCD_PATCH = pytest.mark.skipif(
    not (OLD and f"etcd:{ETCD_PATCH}-0" in (BUNDLE / "manifest.json").read_text()),
    reason=f"the bundle needs the image of etcd {ETCD_PATCH}",
)


@pytest.fixture(scope="module")
def old(make_cluster: Callable[[str, str, str], Cluster]) -> Cluster:
    made = make_cluster(own_lab("trial"), OLD, ",".join(f"{name}:control_plane" for name in NAMES))
    made.extra_vars["kubeops_node_taints"] = []
    return made if made.sh("cp1", "ls /etc/kubernetes/admin.conf", check=False) else made.created()


def upgrade(cluster: Cluster, log: Path, **variables: object) -> PlaybookRun:
    """Run upgrade_cluster, during which no request may fail."""
    host, port = str(cluster.inventory_vars()["kubeops_endpoint"]).rsplit(":", 1)
    with Probe(host, int(port), of=cluster, writes=True).running() as probe:
        run = cluster.run(playbook="upgrade_cluster", extra={"kubeops_version": NEW, **variables}, log=log)
    print(f"{variables}: {run.seconds:.0f} s, {len(probe.failures)} of {probe.requests} requests failed")
    assert probe.failures == [], run.tail()
    return run


def served(cluster: Cluster) -> set[tuple[str, str, bool]]:
    """Of every API server: its version, the minor version that it emulates, and whether it serves NEW_API."""
    found = set()
    for name in NAMES:
        server = f"--server https://{cluster.address(name)}:6443"
        version = json.loads(cluster.kubectl(name, f"{server} get --raw /version"))
        apis = json.loads(cluster.kubectl(name, f"{server} get --raw /apis"))["groups"]
        new_api = any(one["groupVersion"] == NEW_API for group in apis for one in group["versions"])
        found.add((version["gitVersion"].lstrip("v"), version["emulationMinor"], new_api))
    return found


def manifests(cluster: Cluster) -> list[str]:
    return [cluster.sh(name, "cat /etc/kubernetes/manifests/*.yaml") for name in NAMES]


def etcd_versions(cluster: Cluster) -> set[str]:
    return {str(ask(cluster, name, STACKED, "/v3/maintenance/status")["version"]) for name in NAMES}


def proxy_version(cluster: Cluster) -> str:
    image = "-n kube-system get daemonset kube-proxy -o jsonpath={.spec.template.spec.containers[0].image}"
    return cluster.kubectl("cp1", image).rpartition(":v")[2]


def test_a_failed_trial_rolls_back_by_itself(old: Cluster, tmp_path: Path) -> None:
    before, hook = manifests(old), tmp_path / "hook.yml"
    hook.write_text(json.dumps([{"fail": {"msg": "an alert fires"}, "when": "upgrade_cluster_hop.kind != 'rollback'"}]))
    run = upgrade(old, tmp_path / "log", upgrade_cluster_mode="trial", upgrade_cluster_hooks={"after_node": str(hook)})
    assert run.rc != 0 and f"was rolled back to {OLD}" in run.refusals, run.tail()
    assert manifests(old) == before


def test_a_repair_and_a_rollback_keep_what_the_trial_has_written(old: Cluster, tmp_path: Path) -> None:
    before, etcd = manifests(old), [old.containers(name, "etcd") for name in NAMES]
    run = upgrade(old, tmp_path / "trial.log", upgrade_cluster_mode="trial")
    assert run.rc == 0 and "To roll back:" in run.output, run.tail()
    assert served(old) == {(NEW, "33", False)}
    assert proxy_version(old) == OLD
    old.assert_healthy(NAMES)

    old.kubectl("cp1", "create namespace written")
    kinds = ("configmap", "secret generic", "serviceaccount", "service clusterip --tcp=80")
    for kind in (*kinds, "deployment --image=none --replicas=0", "cronjob --image=none --schedule='0 0 30 2 *'"):
        old.kubectl("cp1", f"-n written create {kind} object")
    listing = "-n written get configmaps,secrets,serviceaccounts,services,deployments,cronjobs"
    listing += " -o jsonpath={.items[*].metadata.uid}"
    written = old.kubectl("cp1", listing).split()

    in_trial = manifests(old)
    old.sh("cp2", "rm /etc/kubernetes/manifests/kube-apiserver.yaml")
    old.sh("cp3", "sed -i s/--leader-elect=/--leader-select=/ /etc/kubernetes/manifests/kube-scheduler.yaml")
    eventually(lambda: not (old.containers("cp2", "kube-apiserver") or old.containers("cp3", "kube-scheduler")), 120)
    run = old.run(playbook="repair_cluster", extra={"kubeops_version": NEW}, log=tmp_path / "repair.log")
    assert run.rc == 0 and manifests(old) == in_trial, run.tail()

    run = upgrade(old, tmp_path / "rollback.log", upgrade_cluster_mode="rollback", kubeops_version=OLD)
    assert run.rc == 0, run.tail()
    assert served(old) == {(OLD, "33", False)}
    assert manifests(old) == before
    assert [old.containers(name, "etcd") for name in NAMES] == etcd
    assert len(written) >= 6 and old.kubectl("cp1", listing).split() == written


@NEEDS_ETCD_PATCH
def test_a_commit_ends_with_kubeadms_etcd_and_without_drift(old: Cluster, tmp_path: Path) -> None:
    learner = json.dumps({"peerURLs": [f"https://{old.address('cp1')}:12380"], "isLearner": True})
    added = ask(old, "cp1", STACKED, "/v3/cluster/member/add", learner)["member"]
    assert isinstance(added, dict)
    ask(old, "cp1", STACKED, "/v3/cluster/member/remove", json.dumps({"ID": added["ID"]}))
    assert etcd_versions(old) != {ETCD_PATCH}

    run = upgrade(old, tmp_path / "trial.log", upgrade_cluster_mode="trial")
    assert run.rc == 0, run.tail()
    run = upgrade(old, tmp_path / "commit.log")
    assert run.rc == 0 and f"-> {ETCD_PATCH}" in run.output, run.tail()
    old.version = NEW
    old.assert_healthy(NAMES)
    assert served(old) == {(NEW, "34", True)}
    assert proxy_version(old) == NEW
    (version,) = etcd_versions(old)
    assert f"/etcd:{version}-" in old.sh("cp1", f"kubeadm config images list --kubernetes-version {NEW}")
    for name in NAMES:
        replaced = old.sh(name, "cat /etc/kubernetes/tmp/kubeadm-backup-manifests-*/etcd.yaml")
        assert f"etcd:{ETCD_PATCH}-0" in replaced, "kubeadm has upgraded etcd from the patch release"
        members = ask(old, name, STACKED, "/v3/cluster/member/list")["members"]
        assert isinstance(members, list) and sorted(member.get("name", "") for member in members) == list(NAMES)
    assert "imageTag" not in old.kubectl("cp1", "-n kube-system get configmap kubeadm-config -o yaml")
    check = old.run("--check", "--diff", log=tmp_path / "check.log")
    assert (check.rc, check.changed_hosts) == (0, {}), check.tail()


@NEEDS_ETCD_PATCH
def test_a_committed_upgrade_is_not_rolled_back(old: Cluster) -> None:
    run = old.run(playbook="upgrade_cluster", extra={"upgrade_cluster_mode": "rollback", "kubeops_version": OLD})
    assert "no trial is in progress" in run.refusals and run.changed_hosts == {}, run.tail()


@NEEDS_ETCD_PATCH
def test_the_restore_of_a_snapshot_from_before_the_upgrade(old: Cluster, tmp_path: Path) -> None:
    old.version = NEW
    for name in NAMES:
        for file in old.sh(name, "find /var/lib/kubeops/etcd-snapshots -name '*.db*'", check=False).split():
            (tmp_path / Path(file).name).write_bytes(base64.b64decode(old.sh(name, f"base64 {file}")))
    before = max(path for path in tmp_path.glob("*.db") if f'"v{OLD}"' in Path(f"{path}.json").read_text())
    restore = {"kubeops_confirm": "kubernetes", "etcd_restore_snapshot": str(before), "etcd_restore_older": True}
    run = old.run(playbook="restore_etcd", extra=restore, log=tmp_path / "restore.log")
    assert run.rc == 0 and f"The snapshot is from Kubernetes {OLD}" in run.output, run.tail()
    assert proxy_version(old) == NEW
    check = old.run("--check", "--diff", log=tmp_path / "check.log")
    assert (check.rc, check.changed_hosts) == (0, {}), check.tail()


def test_an_only_control_plane_node_is_repaired_in_a_trial(make_cluster: Callable[[str, str, str], Cluster]) -> None:
    """No peer has the cluster's settings, and the inventory may name either version."""
    single = make_cluster(own_lab("trial"), OLD, "cp1:control_plane").created(kubeops_node_taints=[])
    run = single.run(playbook="upgrade_cluster", extra={"kubeops_version": NEW, "upgrade_cluster_mode": "trial"})
    assert run.rc == 0, run.tail()
    path = "/etc/kubernetes/manifests/kube-apiserver.yaml"
    in_trial = single.sh("cp1", f"cat {path}")
    # Only the manifest says that a cluster has these defaults (docs/troubleshooting.md).
    shutdown = {"shutdown-send-retry-after": "true", "shutdown-watch-termination-grace-period": "5s"}
    single.extra_vars["kubeops_api_server_extra_args"] = shutdown
    for version in (OLD, NEW):
        single.sh("cp1", f"rm {path}")
        eventually(lambda: not single.containers("cp1", "kube-apiserver"), 120)
        run = single.run(playbook="repair_cluster", extra={"kubeops_version": version})
        assert run.rc == 0 and single.sh("cp1", f"cat {path}") == in_trial, run.tail()
