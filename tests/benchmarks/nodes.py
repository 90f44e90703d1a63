# SPDX-License-Identifier: GPL-3.0-or-later
"""The nodes on which the cluster benchmarks run, and what the plain scripts are told about them."""

from __future__ import annotations

import contextlib
import json
import os
from collections.abc import Sequence
from typing import Any

from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._host.bundle import manifest, select

from tests.e2e.cluster import BUNDLE, FIVE_NODES, KUBEADM_EXTRA, Cluster, Probe
from tests.e2e.conftest import KEEP, wanted_versions
from tests.e2e.migration import Network
from tests.lab import cgroups
from tests.lab.paths import Paths
from tools.lab_bundle.images import ARCH

from . import runs

LAB_ID = "bench"
ROUNDS = int(os.environ.get("KUBEOPS_BENCH_ROUNDS", "3"))
EXISTING = os.environ.get("KUBEOPS_BENCH_LAB")
VARIABLES = json.loads(os.environ.get("KUBEOPS_BENCH_VARIABLES") or "{}")
SETTLE_SECONDS = 120


class Lab:
    """One set of nodes at a time, with a raised CPU weight. Benchmarks that follow each other share a cluster."""

    def __init__(self) -> None:
        self._held = contextlib.ExitStack()
        self._shared: Cluster | None = None

    def fresh(self, version: str, nodes: str = FIVE_NODES) -> Cluster:
        """Bare nodes, which replace the previous ones."""
        self.close()
        cluster = Cluster(LAB_ID, version)
        cluster.remove()
        if not KEEP:
            self._held.callback(cluster.remove)
        cluster.up(nodes)
        self._favor()
        os.sync()
        return cluster

    def created(self, version: str, nodes: str = FIVE_NODES, **variables: object) -> Cluster:
        """A new cluster, whose creation is not measured. The variables apply only to that run."""
        cluster = self.fresh(version, nodes)
        runs.playbook(cluster, "create_cluster", **variables)
        return settled(cluster)

    def share(self, cluster: Cluster) -> None:
        """Let the next benchmarks use this cluster, unless the environment asks for another."""
        self._shared = None if EXISTING or VARIABLES else cluster

    def running(self) -> Cluster:
        """The shared cluster. If there is none yet: that of KUBEOPS_BENCH_LAB, or a new one of five nodes."""
        if self._shared is None:
            cluster = self._existing(EXISTING) if EXISTING else self.fresh(wanted_versions()[-1])
            cluster.extra_vars.update(VARIABLES)
            runs.playbook(cluster)  # also for an existing one, from which a test may have removed a node
            self._shared = cluster
        return settled(self._shared)

    def close(self) -> None:
        self._shared = None
        self._held.close()

    def _existing(self, lab_id: str) -> Cluster:
        self.close()
        self._favor()
        cluster = Cluster(lab_id, "")
        cluster.version = cluster.nodes()["cp1"]["version"].removeprefix("v")
        cluster.extra_vars.update(Network.live(cluster).variables())
        if KUBEADM_EXTRA in cluster.inventory_vars():
            pin_etcd(cluster, etcd_image(cluster))
        return cluster

    def _favor(self) -> None:
        """The cgroup exists only while there are nodes."""
        self._held.enter_context(cgroups.favored(cgroups.detect(), Paths.from_environment().scope))


def settled(cluster: Cluster) -> Cluster:
    """The cluster, once the disk is idle, and all nodes and system pods are ready or reported."""

    def waiting() -> list[str]:
        try:
            items = json.loads(cluster.kubectl("cp1", "-n kube-system get nodes,pods -o json"))["items"]
        except RuntimeError as error:
            return [str(error)]
        return unready(items)

    os.sync()
    if left := clock.watch(waiting, lambda names: not names, SETTLE_SECONDS, 2):
        print(f"WARNING: not ready after {SETTLE_SECONDS} s, which may distort the next figure: {', '.join(left)}")
    return cluster


def unready(items: Sequence[dict[str, Any]]) -> list[str]:
    """Names of the nodes and unfinished pods that are not ready."""

    def ready(status: dict[str, Any]) -> bool:
        conditions = {each["type"]: each["status"] for each in status.get("conditions", ())}
        return conditions.get("Ready") == "True" or status.get("phase") in ("Succeeded", "Failed")

    return [item["metadata"]["name"] for item in items if not ready(item["status"])]


def etcd_image(cluster: Cluster) -> str:
    return cluster.sh("cp1", "grep image: /etc/kubernetes/manifests/etcd.yaml").split()[-1]


def pin_etcd(cluster: Cluster, image: str) -> None:
    """For all later runs, which would otherwise return to the tag in the inventory."""
    etcd = {"local": {"imageTag": image.rpartition(":")[2]}}
    cluster.extra_vars[KUBEADM_EXTRA] = {"ClusterConfiguration": {"etcd": etcd}}


def client_of(cluster: Cluster) -> Probe:
    """A client that reads and writes through the cluster's endpoint."""
    host, port = str(cluster.inventory_vars()["kubeops_endpoint"]).rsplit(":", 1)
    return Probe(host, int(port), of=cluster, writes=True)


def bundle_files(version: str) -> Sequence[manifest.BundleFile]:
    """What the playbook installs from the bundle on a control plane node."""
    files = select.for_arch(manifest.parse((BUNDLE / manifest.NAME).read_text()), ARCH)
    runtimes = {file.name: "" for file in files if file.kind == "runtime"}
    kinds = ["binary", "tool", "cni_plugins", "image", *(["runtime"] if {"containerd", "runc"} <= {*runtimes} else [])]
    return select.select(files, select.Need(f"v{version}", kinds, image_roles=manifest.ROLES, runtimes=runtimes))


def script_nodes(cluster: Cluster, files: Sequence[manifest.BundleFile]) -> dict[str, str]:
    """What nodes.sh is told: the same nodes as the playbook, and the images among these files of the bundle."""
    variables = cluster.inventory_vars()
    images = [file for file in files if file.kind == "image"]
    return {
        "NODES": " ".join(f"{name}={cluster.address(name)}" for name in cluster.inventory_data()["all"]["hosts"]),
        "SSH_KEY": str(variables["ansible_ssh_private_key_file"]),
        "BUNDLE_ON_NODE": str(variables["kubeops_bundle_on_node"]),
        "IGNORE_PREFLIGHT": ",".join(variables.get("kubeops_ignore_preflight", [])),
        "CONTROL_PLANE_IMAGES": " ".join(file.path for file in images),
        "WORKER_IMAGES": " ".join(file.path for file in images if file.role != "control_plane"),
    }
