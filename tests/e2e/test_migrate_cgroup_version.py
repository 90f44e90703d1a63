# SPDX-License-Identifier: GPL-3.0-or-later
"""A virtual worker that boots through GRUB goes from cgroup v1 to v2. The tests run in this order."""

from __future__ import annotations

import json
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest

from tests.virtual_machine import BOOT_SECONDS, eventually, reboot

from . import migration, test_virtual_machines
from .cluster import Cluster
from .migration import not_refused, run, succeeds
from .test_virtual_machines import with_new_machine

pytestmark = test_virtual_machines.pytestmark
CONTAINERS = "cp1:control_plane,cp2:control_plane,cp3:control_plane,w1:workers"
DROP_IN = "/etc/default/grub.d/zz-kubeops-cgroup.cfg"
V1, V2 = ("tmpfs", "unified_cgroup_hierarchy=0", "Ready"), ("cgroup2fs", "unified_cgroup_hierarchy=1", "Ready")


@pytest.fixture(scope="module")
def cluster(version: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    variables = {"kubeops_cgroup_driver": "systemd", "kubeops_cni": "bridge", "load_balancer_check_interval": 2000}
    with with_new_machine("cgroup", version, CONTAINERS, "workers", "grub+cgroup-v1", **variables) as made:
        if not made.sh("v1", "ls /etc/kubernetes/kubelet.conf", check=False):
            succeeds(made, playbook="add_nodes")
        made.extra_inventories.append(tmp_path_factory.mktemp("inventory") / "cgroup.yml")
        yield made


def want(inventory: Path, version: int) -> None:
    inventory.write_text(json.dumps({"all": {"hosts": {"v1": {"kubeops_cgroup_version": version}}}}))


def state(cluster: Cluster) -> tuple[str, str, str]:
    """The type of the VM's cgroup file system, its parameters for that, and its Node's status."""
    found = cluster.sh("v1", "stat -fc %T /sys/fs/cgroup; grep -o 'unified_cgroup_hierarchy=.' /proc/cmdline").split()
    return found[0], " ".join(found[1:]), cluster.kubectl("cp1", "get node v1 --no-headers").split()[1]


def test_create_cluster_refuses(cluster: Cluster) -> None:
    want(cluster.extra_inventories[0], 2)
    assert not not_refused(run(cluster, playbook="create_cluster"), "v2", "uses cgroup v1.*run migrate_cluster")


def test_to_v2_under_load(cluster: Cluster) -> None:
    with migration.verified(cluster, "to cgroup v2"):
        want(cluster.extra_inventories[0], 2)
        succeeds(cluster)
        assert state(cluster) == V2


def test_the_way_back_after_the_reboot(cluster: Cluster) -> None:
    cluster.sh("v1", f"rm -f {DROP_IN}; update-grub")
    reboot(partial(cluster.sh, "v1", check=False))
    eventually(lambda: cluster.kubectl("cp1", "get --raw /api/v1/nodes/v1/proxy/healthz") == "ok", BOOT_SECONDS)
    eventually(lambda: state(cluster) == V1, BOOT_SECONDS)
    want(cluster.extra_inventories[0], 2)
    assert not migration.killed_in(cluster, "Check that the node has booted with the wanted cgroup version")
    assert state(cluster)[:2] == V2[:2] and state(cluster)[2].endswith("SchedulingDisabled")
    want(cluster.extra_inventories[0], 1)
    succeeds(cluster)
    assert state(cluster) == V1
    cluster.sh("v1", f"test ! -e {DROP_IN}")
