# SPDX-License-Identifier: GPL-3.0-or-later
"""Machines are cleaned of Kubernetes and nothing else, and join again at once. A cluster leaves a last snapshot."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest

from .cluster import FIVE_NODES, FULL_ONLY, Cluster
from .conftest import own_lab
from .kills import killed_and_completed

pytestmark = FULL_ONLY

NODES = "cp1:control_plane,w1:workers"
CONFIRMED = {"kubeops_confirm": "kubernetes"}
DATA = "/srv/somebody/data"
VOLUME = "/var/lib/kubelet/pods/somebody/volumes/data"
# In a namespace of containerd that the kubelet does not know.
FOREIGN = """
set -e
image=$(ls /var/lib/kubeops/bundle/images/amd64/registry.k8s.io_pause_*.tar | head -n 1)
ctr --namespace somebody images import $image
name=$(ctr --namespace somebody images list --quiet)
ctr --namespace somebody run --detach $name somebody < /dev/null
nft add table inet somebody
nft add chain inet somebody input '{ type filter hook input priority 5; policy accept; }'
nft add rule inet somebody input tcp dport 22 accept
iptables --append INPUT --protocol tcp --dport 22 --jump ACCEPT
mkdir --parents {data} {volume}
echo precious > {data}/file
mount --bind {data} {volume}
""".replace("{data}", DATA).replace("{volume}", VOLUME)
KEPT = f"""
ctr --namespace somebody tasks list | grep somebody
nft list table inet somebody
iptables --list-rules INPUT | grep 'dport 22'
cat {DATA}/file
"""
# Of Kubernetes, its pod network and this collection. A container runtime from the bundle stays, with its unit.
LEFT = """
ls -d /etc/kubernetes /etc/kubeops /var/lib/etcd/member /var/lib/kubeops/backups 2> /dev/null
grep --recursive --files-with-matches --exclude containerd.service 'Managed by kubeops.cluster' /etc
ls /var/lib/kubelet /etc/cni/net.d /var/lib/cni/networks 2> /dev/null
iptables-save | grep -E 'KUBE-|CNI-|FLANNEL-|cali-'
nft list tables | grep -E 'kube-proxy|flannel'
ip -brief link | grep -E 'kubeops0|flannel|cni0'
ctr --namespace k8s.io containers list --quiet
"""


@pytest.fixture(scope="module")
def small(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    return make_cluster(own_lab("reset"), version, NODES).created()


def left(cluster: Cluster, node: str) -> list[str]:
    """What a clean machine does not have."""
    found = cluster.sh(node, LEFT, check=False).split("\n")
    return [line for line in found if line and not line.endswith(":")]


def test_a_node_that_its_cluster_has_is_refused(small: Cluster) -> None:
    for node, way in (("w1", "remove_node"), ("cp1", "remove_node")):
        run = small.run(playbook="reset_node", extra={**CONFIRMED, "node": node})
        assert run.rc != 0
        assert f"run the playbook {way} instead" in run.refusals
    small.assert_healthy(["cp1", "w1"])


def test_a_machine_joins_again_in_the_run_that_cleans_it(small: Cluster) -> None:
    small.sh("w1", FOREIGN)
    before = small.sh("w1", KEPT)
    small.kubectl("cp1", "drain w1 --ignore-daemonsets --delete-emptydir-data")
    small.kubectl("cp1", "delete node w1")
    assert left(small, "w1")
    run = small.run(playbook="../tests/e2e/reset_and_join", extra={**CONFIRMED, "node": "w1"})
    assert run.rc == 0, run.tail()
    print(f"cleaned and joined in {run.seconds:.1f} s")
    small.assert_healthy(["cp1", "w1"])
    assert small.sh("w1", KEPT) == before, "the same process, so the container was not restarted"
    assert not small.sh("w1", f"grep {VOLUME} /proc/mounts", check=False)
    # Other nodes get their routes to a new one with the next run.
    routes = small.run()
    assert {task.split(" : ")[0] for task, _host in routes.changed_tasks} <= {"kubeops.cluster.cni"}
    again = small.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks


def test_a_killed_reset_is_run_again(small: Cluster) -> None:
    small.kubectl("cp1", "delete node w1")
    small.extra_vars["node"] = "w1"
    small.extra_vars.update(CONFIRMED)
    try:
        assert small.run_killed_in("Remove Kubernetes", 1.0, "reset_node") is None
        run = small.run(playbook="reset_node")
        assert run.rc == 0, run.tail()
        assert not left(small, "w1")
        again = small.run(playbook="reset_node")
    finally:
        for name in ("node", *CONFIRMED):
            del small.extra_vars[name]
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks


def test_a_cluster_goes_with_a_last_snapshot(small: Cluster, tmp_path: Path) -> None:
    wanted = {**CONFIRMED, "reset_cluster_snapshot_directory": str(tmp_path), "etcd_backup_controller_directory": ""}
    refused = small.run(playbook="reset_cluster")
    assert "run with -e kubeops_confirm=kubernetes" in refused.refusals
    small.assert_healthy(["cp1"])
    run = small.run(playbook="reset_cluster", extra=wanted)
    assert run.rc == 0, run.tail()
    assert [path.suffix for path in sorted(tmp_path.glob("etcd-kubernetes-*"))] == [".age", ".json"]
    assert not left(small, "cp1")
    again = small.run(playbook="reset_cluster", extra=wanted)
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks
    small.created().assert_healthy(["cp1", "w1"])


def test_killed_resets_of_a_cluster_are_continued(
    make_cluster: Callable[[str, str, str], Cluster], version: str, tmp_path: Path
) -> None:
    """With three control planes, a run can also end after etcd has lost its quorum."""
    large = make_cluster(own_lab("reset"), version, FIVE_NODES).created()
    nodes, wanted = list(large.nodes()), {**CONFIRMED, "reset_cluster_snapshot_directory": str(tmp_path)}
    assert large.run_killed_in("Identify the data", 0.0, "reset_cluster", wanted) is None
    assert large.run_killed_in("Remove Kubernetes", 1.0, "reset_cluster", wanted) is None
    killed_and_completed(large, "reset_cluster", **wanted)
    assert list(tmp_path.glob("etcd-kubernetes-*.db.age"))
    assert {node: left(large, node) for node in nodes} == {node: [] for node in nodes}
