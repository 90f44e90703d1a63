# SPDX-License-Identifier: GPL-3.0-or-later
"""migrate_cluster moves nodes from Docker Engine and CRI-O to containerd, and from cgroupfs to systemd.

test_other_runtimes.py names the packages that these tests need. The tests of a cluster run in this order.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.node_runtime import runtime
from tests.virtual_machine import eventually

from . import load, migration, traffic
from .cluster import FULL_ONLY, Cluster
from .conftest import KEEP, bundle_versions, own_lab
from .migration import MIGRATE, not_refused, run, said, succeeds
from .test_other_runtimes import OVERRIDES, PACKAGES, REPORTED, VARIABLES, install

pytestmark = [
    FULL_ONLY,
    pytest.mark.skipif(PACKAGES.keys() != VARIABLES.keys(), reason=f"needs {' and '.join(VARIABLES.values())}"),
]
SMALL = {"cp1": "docker", "w1": "crio"}
FIVE = {"cp1": "docker", "cp2": "crio", "cp3": "containerd", "w1": "docker", "w2": "crio"}
DRIVER = "kubeops_cgroup_driver"
IMAGE = "registry.k8s.io/e2e-test-images/agnhost:2.53"
SOCKETS = {"containerd": "containerd.sock", "crio": "crio.sock", "docker": "cri-dockerd.sock"}
FILES = "/var/lib/kubelet/{config.yaml,instance-config.yaml,kubeadm-flags.env} /etc/crictl.yaml"
POD_CGROUP = {"cgroupfs": "kubepods", "systemd": "kubepods.slice"}
# As on real nodes: Docker's package of containerd disables the CRI, and CRI-O needs no containerd.
WITHOUT_CRI = {
    "docker": """echo 'disabled_plugins = ["cri"]' > /etc/containerd/config.toml; systemctl restart containerd""",
    "crio": "systemctl disable --now containerd; dpkg --remove containerd",
}
AGENT = f"""
apiVersion: apps/v1
kind: DaemonSet
metadata: {{name: agent}}
spec:
  selector: {{matchLabels: {{app: agent}}}}
  template:
    metadata: {{labels: {{app: agent}}}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{{name: agent, image: "{IMAGE}", args: [pause], volumeMounts: [{{name: cri, mountPath: /cri}}]}}]
      volumes: [{{name: cri, hostPath: {{path: /var/run/crio/crio.sock}}}}]
"""


def ask_for(cluster: Cluster, runtimes: Mapping[str, str], driver: str) -> None:
    """Edit the inventory. Only the settings of the old runtimes override the lab's."""
    hosts = {
        node: {"kubeops_container_runtime": name}
        | ({"container_runtime_config_overrides": OVERRIDES[name]} if name in OVERRIDES else {})
        for node, name in runtimes.items()
    }
    cluster.extra_inventories[0].write_text(json.dumps({"all": {"hosts": hosts}}))
    cluster.extra_vars[DRIVER] = driver


def started(name: str, version: str, runtimes: Mapping[str, str], directory: Path) -> Cluster:
    """A new cluster with these runtimes and cgroupfs, or a kept one."""
    cluster = Cluster(own_lab(name), version, extra_inventories=[directory / "runtimes.yml"])
    ask_for(cluster, runtimes, "cgroupfs")
    kept = KEEP and cluster.inventory.exists()
    if not kept:
        cluster.remove()
    nodes = ",".join(f"{node}:{'control_plane' if node.startswith('cp') else 'workers'}" for node in runtimes)
    cluster.lab("up", "--id", cluster.lab_id, "--nodes", nodes, "--internet")
    if not kept:
        with ThreadPoolExecutor() as pool:
            others = [node for node in runtimes if runtimes[node] in PACKAGES]
            list(pool.map(lambda node: install(cluster, node, runtimes[node]), others))
        for node in others:
            cluster.sh(node, WITHOUT_CRI[runtimes[node]])
    if not all(cluster.sh(node, "ls /etc/kubernetes/kubelet.conf", check=False) for node in runtimes):
        succeeds(cluster, playbook="create_cluster")
    eventually(lambda: bool(cluster.nodes()), 120)
    return cluster


def of_class(cluster: Cluster) -> Iterator[Cluster]:
    yield cluster
    if not KEEP:
        cluster.remove()


def differences(cluster: Cluster, runtimes: Mapping[str, str], driver: str) -> list[str]:
    """What the Nodes, the files, the services and the kernel have other than these runtimes and this driver."""
    stored = cluster.kubectl("cp1", "-n kube-system get cm kubelet-config -o jsonpath={.data.kubelet}")
    problems = [] if f"cgroupDriver: {driver}\n" in stored else [f"the ConfigMap lacks {driver}"]
    for item in load.items(cluster, "nodes"):
        node, reported = item["metadata"]["name"], item["status"]["nodeInfo"]["containerRuntimeVersion"]
        name = runtimes[node]
        text = cluster.sh(node, f"cat {FILES}", check=False) + json.dumps(item["metadata"]["annotations"])
        running = "for unit in crio cri-docker; do systemctl is-active -q $unit && echo $unit; done"
        cgroups = r"cat /proc/[0-9]*/cgroup | grep -oE ':/kubepods(\.slice)?/' | tr -d :/ | sort -u"
        found = {
            "runtime": ([reported.partition(":")[0]], [REPORTED.get(name, name)]),
            "sockets": ([socket for socket in SOCKETS.values() if socket in text], [SOCKETS[name]]),
            "services": (
                cluster.sh(node, running, check=False).split(),
                {"crio": ["crio"], "docker": ["cri-docker"]}.get(name, []),
            ),
            "cgroups": (cluster.sh(node, cgroups, check=False).split(), [POD_CGROUP[driver]]),
        }
        problems += [f"{node} has the {what} {seen}" for what, (seen, wanted) in found.items() if seen != wanted]
    return problems


def own_container(cluster: Cluster) -> str:
    """Whether the container outside Kubernetes runs, and since when."""
    return cluster.sh("cp1", "docker inspect --format '{{.State.Running}} {{.State.StartedAt}}' own")


@pytest.fixture(scope="class")
def two(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    cluster = started("runtime2", bundle_versions()[0], SMALL, tmp_path_factory.mktemp("inventory"))
    load.apply(cluster, AGENT, traffic.OBJECTS)
    run_own = f"docker run --detach --name own --network none --restart always {IMAGE} pause"
    cluster.sh("cp1", f"docker tag {IMAGE} built-here:1; docker start own || {run_own}")
    yield from of_class(cluster)


@pytest.fixture(scope="class")
def five(version: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    yield from of_class(started("runtime5", version, FIVE, tmp_path_factory.mktemp("inventory")))


class TestTwoNodes:
    """With the bundle's oldest kubeadm, which may keep the socket in flags and in an annotation."""

    def test_the_plan(self, two: Cluster) -> None:
        ask_for(two, dict.fromkeys(SMALL, "containerd"), "cgroupfs")
        assert not not_refused(run(two, "--check", playbook="create_cluster"), "containerd", MIGRATE)
        plan = said(succeeds(two, "--check"))
        for words in ("there: default/agent-", "copied to containerd: built-here:1 ", "containers running: own"):
            assert words in plan, plan
        assert not differences(two, SMALL, "cgroupfs")

    def test_the_old_values_lead_back_from_a_killed_run(self, two: Cluster) -> None:
        before = own_container(two)
        ask_for(two, dict.fromkeys(SMALL, "containerd"), "systemd")
        last_node = "grep -s containerd.sock /var/lib/kubelet/{config.yaml,kubeadm-flags.env}"
        ended = two.run_killed_when(lambda: bool(two.sh("w1", last_node, check=False)), MIGRATE)
        assert ended is None, ended.refusals or ended.tail()
        ask_for(two, SMALL, "cgroupfs")
        succeeds(two)
        assert not differences(two, SMALL, "cgroupfs") + migration.unsettled(two)
        traffic.verify(two, list(SMALL))
        assert own_container(two) == before

    def test_the_driver_alone_and_then_the_runtime(self, two: Cluster) -> None:
        for runtimes in (SMALL, dict.fromkeys(SMALL, "containerd")):
            ask_for(two, runtimes, "systemd")
            succeeds(two)
            assert not differences(two, runtimes, "systemd") + migration.unsettled(two)
        assert own_container(two).startswith("true")

    @pytest.mark.parametrize(("node", "tool"), [("cp1", "docker"), ("w1", "podman")])
    def test_the_printed_command_copies_an_image(self, two: Cluster, node: str, tool: str) -> None:
        image = "localhost/copied:1"
        two.sh(node, f"{tool} tag {IMAGE} {image}; {tool} save {image} | ctr --namespace k8s.io images import -")
        eventually(lambda: bool(runtime(two.lab_id, node).image_id(image)), 10)


class TestFiveNodes:
    def test_both_changes_under_load(self, five: Cluster) -> None:
        wanted = dict.fromkeys(FIVE, "containerd")
        with migration.verified(five, "to containerd and systemd") as problems:
            ask_for(five, wanted, "systemd")
            succeeds(five)
            problems.extend(differences(five, wanted, "systemd"))

    def test_a_new_node_joins(self, five: Cluster) -> None:
        ask_for(five, dict.fromkeys(FIVE, "containerd"), "systemd")
        nodes = [*FIVE, migration.new_node_joins(five)]
        assert not differences(five, dict.fromkeys(nodes, "containerd"), "systemd")
