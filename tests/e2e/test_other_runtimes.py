# SPDX-License-Identifier: GPL-3.0-or-later
"""A worker with CRI-O, and one with Docker Engine and cri-dockerd: join, pods, upgrade and removal, from a bundle.

KUBEOPS_CRIO_DEB and KUBEOPS_CRI_DOCKERD_DEB name the Debian packages that these projects publish. podman and Docker
Engine come from the node's Debian mirror. The tests share one cluster, and run in this order.
"""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.lab.image import mirror
from tests.package_repository import served

from . import traffic
from .cluster import FULL_ONLY, Cluster
from .conftest import KEEP, bundle_versions, own_lab, pod_network
from .test_crio import RUNC, WRAPPER

# Each worker is named after its runtime.
VARIABLES = {"crio": "KUBEOPS_CRIO_DEB", "docker": "KUBEOPS_CRI_DOCKERD_DEB"}
PACKAGES = {runtime: Path(os.environ[name]) for runtime, name in VARIABLES.items() if os.environ.get(name)}
NODES = ("cp1", *PACKAGES)
REPORTED = {"crio": "cri-o", "docker": "docker"}
# The root of a lab node is an overlay, and overlays do not stack.
STORE = "/var/lib/containerd/other"
CRIO = {
    "default_runtime": "runc",
    "runtimes": {"runc": {"runtime_path": RUNC, "monitor_path": "/usr/libexec/crio/conmon"}},
}
OVERRIDES: dict[str, Any] = {
    "crio": {"crio": {"runtime": CRIO}},
    "docker": {"data-root": STORE, "default-runtime": "lab", "runtimes": {"lab": {"path": RUNC}}},
}
PREPARE = {
    "crio": f"mkdir -p {STORE} /var/lib/containers && echo {STORE} /var/lib/containers none bind >> /etc/fstab"
    " && mount /var/lib/containers",
    "docker": f"apt-get install --yes docker.io && sed -i 's#/usr/libexec/crio/runc#runc#' {RUNC}",
}
# A lab node has no package sources. Recommended packages would bring pam_systemd, which the lab leaves out.
APT = """\
. /etc/os-release
echo "deb {mirror} $VERSION_CODENAME main" > /etc/apt/sources.list
echo 'APT::Install-Recommends "false";' > /etc/apt/apt.conf.d/lab
export DEBIAN_FRONTEND=noninteractive
apt-get update --error-on=any"""
pytestmark = [FULL_ONLY, pytest.mark.skipif(not PACKAGES, reason=f"{' and '.join(VARIABLES.values())} are not set")]


def install(cluster: Cluster, node: str, runtime: str) -> None:
    package = PACKAGES[runtime]
    cluster.sh(node, f"cat > {RUNC} <<'EOF'\n{WRAPPER}EOF\nchmod 755 {RUNC}")
    with served(package.parent, f"{cluster.address(node).rpartition('.')[0]}.1") as url:
        download = f"import urllib.request as r; r.urlretrieve('{url}/{package.name}', '/root/runtime.deb')"
        cluster.sh(node, f'python3 -c "{download}"')
    prepare = f"{APT.format(mirror=mirror())} && {PREPARE[runtime]}"
    cluster.sh(node, f"{prepare} && apt-get install --yes /root/runtime.deb")
    if runtime == "docker" and pod_network() == "bridge":  # as in docs/preparing_nodes.md
        cluster.sh(node, "iptables -P FORWARD ACCEPT")


@pytest.fixture(scope="module")
def mixed(version: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """At the minor version before `version`, if the bundle has it. The control plane has containerd."""
    before = [each for each in bundle_versions() if int(each.split(".")[1]) == int(version.split(".")[1]) - 1]
    cluster = Cluster(own_lab("runtimes"), before[-1] if before else version, {"kubeops_cni": pod_network()})
    hosts = {
        runtime: {"kubeops_container_runtime": runtime, "container_runtime_config_overrides": OVERRIDES[runtime]}
        for runtime in PACKAGES
    }
    inventory = tmp_path_factory.mktemp("runtimes") / "workers.yml"
    inventory.write_text(json.dumps({"all": {"hosts": hosts}}))
    cluster.extra_inventories.append(inventory)
    try:
        if not (KEEP and cluster.inventory.exists()):
            cluster.remove()
            nodes = ",".join(["cp1:control_plane", *(f"{runtime}:workers" for runtime in PACKAGES)])
            cluster.lab("up", "--id", cluster.lab_id, "--nodes", nodes, "--internet")
            for runtime in PACKAGES:
                install(cluster, runtime, runtime)
        yield cluster.created()
    finally:
        if not KEEP:
            cluster.remove()


def test_the_nodes_join_and_run_pods(mixed: Cluster) -> None:
    mixed.assert_healthy(NODES)
    assert {name.partition("://")[0] for name in mixed.runtimes()} == {"containerd", *map(REPORTED.get, PACKAGES)}
    traffic.verify(mixed, NODES)
    assert not [node for node in PACKAGES if "podman" in mixed.sh(node, "ls /etc/cni/net.d")]
    again = mixed.run()
    assert (again.rc, again.changed_tasks) == (0, set()), again.tail()


def test_upgrade(mixed: Cluster, version: str) -> None:
    if mixed.version == version:
        pytest.skip(f"the bundle has no minor version before {version}")
    mixed.version = version
    run = mixed.run(playbook="upgrade_cluster")
    assert run.rc == 0, run.tail()
    mixed.assert_healthy(NODES)
    traffic.verify(mixed, NODES)


def test_reset(mixed: Cluster) -> None:
    run = mixed.run(playbook="reset_cluster", extra={"kubeops_confirm": "kubernetes"})
    assert run.rc == 0, run.tail()
    for node in PACKAGES:
        left = mixed.sh(node, "grep -ls kubepods /proc/[0-9]*/cgroup; ls /etc/kubernetes/kubelet.conf", check=False)
        assert left == "", node
