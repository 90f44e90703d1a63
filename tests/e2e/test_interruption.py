# SPDX-License-Identifier: GPL-3.0-or-later
"""A run killed anywhere can be run again."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator

import pytest

from .cluster import FIVE_NODES, FULL_ONLY, Cluster, PlaybookRun
from .conftest import KEEP, own_lab
from .kills import killed_and_completed

NAMES = ("cp1", "cp2", "cp3", "w1", "w2")
THREE_CONTROL_PLANES = "cp1:control_plane,cp2:control_plane,cp3:control_plane"
# The interrupted node -> its cluster. cp2 must not bootstrap a cluster in place of cp1, and cp3 waits for cp2.
LAYOUTS = {
    "cp1": "cp1:control_plane,cp2:control_plane,w1:workers",
    "cp2": THREE_CONTROL_PLANES,
    "w1": "cp1:control_plane,w1:workers",
}


@pytest.fixture
def bare(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Iterator[Callable[..., Cluster]]:
    yield lambda nodes=FIVE_NODES: make_cluster(own_lab("killed"), version, nodes)
    if not KEEP:
        Cluster(own_lab("killed"), version).remove()


def names_in(layout: str) -> list[str]:
    return [node.partition(":")[0] for node in layout.split(",")]


def converge(cluster: Cluster, way_out: str = "reset") -> int:
    """Run until it converges, applying the fix that each refusal names. Returns the number of runs."""
    run = cluster.run()
    if run.rc == 0:
        return 1
    follow_the_way_out(cluster, run, way_out)
    return 2


def follow_the_way_out(cluster: Cluster, refused: PlaybookRun, way_out: str = "reset") -> None:
    """A refusal names the variable to set. With it, the next run converges."""
    assert f"kubeops_on_partial={way_out}" in refused.output, refused.tail()
    print(f"refused, with kubeops_on_partial={way_out} as the way out")
    run = cluster.run(extra={"kubeops_on_partial": way_out})
    assert run.rc == 0, run.tail()


@FULL_ONLY
def test_controller_killed_again_and_again(bare: Callable[..., Cluster]) -> None:
    """Each killed run resumes the one before it. The last run is not killed."""
    cluster = bare()
    killed_and_completed(cluster, "create_cluster")
    cluster.assert_healthy(NAMES)
    assert cluster.run().changed_hosts == {}


def pattern(phase: str) -> str:
    """For pgrep: the whole init or join, not the single phases that run before it."""
    return f"'^[^ ]*kubeadm {phase} --config'"


def until_kubeadm(phase: str, seconds: int = 300) -> str:
    """A shell line that waits for it on the node, because a worker's join takes only a second."""
    return f'timeout {seconds} bash -c "until pgrep -f {pattern(phase)} >/dev/null; do sleep 0.05; done"'


def kubeadm_works(cluster: Cluster, node: str, phase: str) -> bool:
    return bool(cluster.sh(node, f"{until_kubeadm(phase, 10)} && echo yes", check=False))


# Ansible's own default: modules get a terminal, which dies with the controller.
NO_PIPELINING = {"ANSIBLE_PIPELINING": "False", "ANSIBLE_SSH_PIPELINING": "False"}


@FULL_ONLY
@pytest.mark.parametrize(
    ("node", "phase", "environment"),
    [
        pytest.param("cp1", "init", {}, id="cp1-init"),
        pytest.param("cp2", "join", {}, id="cp2-join"),
        pytest.param("w1", "join", NO_PIPELINING, id="w1-join-without-pipelining"),
    ],
)
def test_controller_killed_while_kubeadm_works(
    bare: Callable[..., Cluster], node: str, phase: str, environment: dict[str, str]
) -> None:
    """kubeadm continues without its controller. The next run waits for it, and needs no extra variable."""
    cluster = bare(LAYOUTS[node])
    cluster.extra_environment.update(environment)
    assert cluster.run_killed_when(lambda: kubeadm_works(cluster, node, phase)) is None
    run = cluster.run()
    assert run.rc == 0, run.tail()
    cluster.assert_healthy(names_in(LAYOUTS[node]))
    assert cluster.run().changed_hosts == {}


def kill_kubeadm(cluster: Cluster, node: str, phase: str) -> None:
    """SIGKILL `kubeadm <phase>` on a node a moment after it appeared."""
    moment = 0.3 if node.startswith("w") else 1.0
    cluster.sh(node, f"{until_kubeadm(phase)} && sleep {moment:.2f} && pkill -KILL -f {pattern(phase)}")


@FULL_ONLY
@pytest.mark.parametrize(("node", "phase"), [("cp1", "init"), ("cp2", "join"), ("w1", "join")])
def test_kubeadm_killed(bare: Callable[..., Cluster], node: str, phase: str) -> None:
    """The kill comes early, so the next run usually needs no kubeops_on_partial. The next test covers its values."""
    cluster = bare(LAYOUTS[node])
    first: list[int] = []
    thread = threading.Thread(target=lambda: first.append(cluster.run().rc))
    thread.start()
    kill_kubeadm(cluster, node, phase)
    thread.join()
    assert first and first[0] != 0, "a run whose kubeadm was killed must not report success"
    converge(cluster)
    cluster.assert_healthy(names_in(LAYOUTS[node]))
    assert cluster.run().changed_hosts == {}


@FULL_ONLY
@pytest.mark.parametrize("way_out", ["resume", "reset"])
def test_two_overlapping_joins_killed(bare: Callable[..., Cluster], way_out: str) -> None:
    """The second has its vote in etcd and waits for its kubelet, and the third has just been announced."""
    cluster = bare(THREE_CONTROL_PLANES)
    first: list[int] = []
    thread = threading.Thread(target=lambda: first.append(cluster.run().rc))
    thread.start()
    announced = "until test -e /etc/kubernetes/manifests/etcd.yaml; do sleep 0.05; done"
    try:
        # cp3 starts when cp2 has its vote. cp2 is paused then, or it could finish before cp3 is announced.
        cluster.sh("cp3", until_kubeadm("join"))
        cluster.sh("cp2", f"pkill -STOP -f {pattern('join')}")
        cluster.sh("cp3", f"timeout 300 bash -c '{announced}' && pkill -KILL -x kubeadm")
    finally:
        cluster.sh("cp2", "pkill -KILL -x kubeadm", check=False)
        thread.join()
    assert first and first[0] != 0
    assert converge(cluster, way_out) == 2
    cluster.assert_healthy(NAMES[:3])
    assert cluster.run().changed_hosts == {}


@FULL_ONLY
def test_five_control_planes_of_which_one_cannot_join(bare: Callable[..., Cluster]) -> None:
    """Those after it do not wait for it, and nobody takes another one's certificates away."""
    names = [f"cp{number}" for number in range(1, 6)]
    cluster = bare(",".join(f"{name}:control_plane" for name in names))
    cluster.sh("cp3", "mkdir -p /var/lib/etcd && touch /var/lib/etcd/in-the-way")
    failed = cluster.run(extra={"cluster_verify_timeout": 5})
    assert failed.rc != 0
    assert "DirAvailable--var-lib-etcd" in failed.output
    assert sorted(cluster.nodes("cp1")) == ["cp1", "cp2", "cp4", "cp5"]
    assert cluster.kubectl("cp1", "-n kube-system get secrets -o name") == ""
    cluster.sh("cp3", "rm /var/lib/etcd/in-the-way")
    assert converge(cluster) == 1
    cluster.assert_healthy(names)


@FULL_ONLY
@pytest.mark.parametrize("way_out", ["resume", "reset"])
def test_init_killed_before_the_administrator_has_permissions(bare: Callable[..., Cluster], way_out: str) -> None:
    """The kubelet starts the API server all the same, and that rejects admin.conf."""
    cluster = bare("cp1:control_plane")
    started = "timeout 10 bash -c 'until pgrep -x etcd; do sleep 0.05; done'"
    kill = f"{started} && pkill -KILL -f {pattern('init')}"
    cluster.run_killed_when(lambda: bool(cluster.sh("cp1", kill, check=False)))
    request = "kubectl --kubeconfig /etc/kubernetes/admin.conf get"
    cluster.sh("cp1", f"timeout 120 bash -c 'until {request} --raw /readyz; do sleep 1; done'")
    assert "Forbidden" in cluster.sh("cp1", f"{request} nodes 2>&1", check=False)
    follow_the_way_out(cluster, cluster.run(), way_out)
    cluster.assert_healthy(["cp1"])


@FULL_ONLY
def test_load_balancers_that_cannot_start_end_the_run(bare: Callable[..., Cluster]) -> None:
    """Otherwise the worker would go on, and blame the network for the missing virtual address."""
    balancers, drop_in = ["cp1", "cp2", "cp3"], "/etc/systemd/system/haproxy.service.d"
    cluster = bare(",".join(f"{name}:control_plane" for name in balancers) + ",w1:workers")
    for name in balancers:
        cluster.sh(name, f"mkdir -p {drop_in}; printf '[Service]\\nExecStartPre=/bin/false\\n' > {drop_in}/fail.conf")
    failed = cluster.run()
    assert failed.rc != 0
    assert "haproxy" in failed.refusals, failed.tail()
    assert "Binaries, CNI plugins and images" not in failed.output
    for name in balancers:
        cluster.sh(name, f"rm {drop_in}/fail.conf; systemctl daemon-reload")
    assert converge(cluster) == 1
    cluster.assert_healthy([*balancers, "w1"])
    # The kubelet writes this file if logind has not read ours.
    assert "99-kubelet.conf" not in cluster.sh("w1", "ls /etc/systemd/logind.conf.d")
