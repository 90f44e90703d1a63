# SPDX-License-Identifier: GPL-3.0-or-later
"""One node with an etcd pin that the inventory no longer has, and the trial of a patch release with its rollback.

The tests share one cluster, and run in this order.
"""

from __future__ import annotations

import itertools
import json
from collections.abc import Callable

import pytest

from .cluster import BUNDLE, FULL_ONLY, KUBEADM_EXTRA, Cluster
from .conftest import bundle_versions, own_lab
from .etcd_gateway import STACKED, ask
from .test_upgrade_trial import ETCD_PATCH

pytestmark = FULL_ONLY

PATCHES = [pair for pair in itertools.pairwise(bundle_versions()) if all(one.startswith("1.34.") for one in pair)]
OLD, NEW = PATCHES[0] if PATCHES else ("", "")
WARNING = f"The cluster pins etcd to the image tag {ETCD_PATCH}-0"
MANIFESTS = "cat /etc/kubernetes/manifests/*.yaml"


@pytest.fixture(scope="module")
def pinned(make_cluster: Callable[[str, str, str], Cluster]) -> Cluster:
    if not (OLD and f"etcd:{ETCD_PATCH}-0" in (BUNDLE / "manifest.json").read_text()):
        pytest.skip(f"the bundle needs two patch releases of Kubernetes 1.34, and the image of etcd {ETCD_PATCH}")
    made = make_cluster(own_lab("patch"), OLD, "cp1:control_plane")
    made.extra_vars["kubeops_node_taints"] = []
    if not made.sh("cp1", "ls /etc/kubernetes/admin.conf", check=False):
        pin = {"ClusterConfiguration": {"etcd": {"local": {"imageTag": f"{ETCD_PATCH}-0"}}}}
        succeeds(made, "create_cluster", **{KUBEADM_EXTRA: pin})
    return made


def succeeds(cluster: Cluster, playbook: str, **extra: object) -> str:
    """The output, in one line."""
    run = cluster.run(playbook=playbook, extra=extra)
    assert run.rc == 0, run.tail()
    return " ".join(run.output.split())


def dry_run(cluster: Cluster) -> str:
    """The output of create_cluster --check, which must find nothing to do."""
    run = cluster.run("--check")
    assert (run.rc, run.changed_hosts) == (0, {}), run.tail()
    return " ".join(run.output.split())


def server_version(cluster: Cluster) -> str:
    return str(json.loads(cluster.kubectl("cp1", "get --raw /version"))["gitVersion"]).lstrip("v")


def test_a_forgotten_etcd_pin_is_reported_and_removed(pinned: Cluster) -> None:
    assert WARNING in dry_run(pinned)
    succeeds(pinned, "upgrade_cluster", upgrade_cluster_unpin_etcd=True)
    version = ask(pinned, "cp1", STACKED, "/v3/maintenance/status")["version"]
    assert f"/etcd:{version}-" in pinned.sh("cp1", f"kubeadm config images list --kubernetes-version {OLD}")
    assert WARNING not in dry_run(pinned)


def test_a_patch_release_is_rolled_back(pinned: Cluster) -> None:
    before = pinned.sh("cp1", MANIFESTS)
    assert "To roll back:" in succeeds(pinned, "upgrade_cluster", kubeops_version=NEW, upgrade_cluster_mode="trial")
    assert server_version(pinned) == NEW and "--emulated-version" not in pinned.sh("cp1", MANIFESTS)
    pinned.kubectl("cp1", "create configmap written")

    succeeds(pinned, "upgrade_cluster", upgrade_cluster_mode="rollback")
    assert (server_version(pinned), pinned.sh("cp1", MANIFESTS)) == (OLD, before)
    pinned.kubectl("cp1", "delete configmap written")
    dry_run(pinned)
