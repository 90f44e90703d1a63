# SPDX-License-Identifier: GPL-3.0-or-later
"""Clusters for the end-to-end tests: real kubeadm from a bundle on the lab's nodes.

Environment:
  KUBEOPS_BUNDLE        bundle directory (default: /var/lib/kubeops/bundle, else the package bundle)
  KUBEOPS_E2E_VERSIONS  comma list of Kubernetes versions (default: the newest in the bundle)
  KUBEOPS_E2E_FULL      run every test of each kind, not one of a kind
  KUBEOPS_E2E_LAB       lab id of the shared cluster, and how those of the others begin (default e2e)
  KUBEOPS_E2E_KEEP      leave the labs in place, and take one up again that is there
"""

from __future__ import annotations

import ipaddress
import json
import os
import shutil
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._version.releases import OLDEST
from ansible_collections.kubeops.cluster.plugins.module_utils._version.version import KubeVersion

from tests import quiet
from tests.windows import kubelet, server

from .cluster import BUNDLE, FIVE_NODES, FULL_ONLY, Cluster

LAB_ID = os.environ.get("KUBEOPS_E2E_LAB", "e2e")
KEEP = bool(os.environ.get("KUBEOPS_E2E_KEEP"))
SHARED_NAMES = tuple(node.partition(":")[0] for node in FIVE_NODES.split(","))
SMALL = 2  # nodes; a larger cluster needs the cores that the unit and integration tests use
# The files in this list share one cluster, which is created first and broken last. Files with a cluster of their own
# run before them, as two clusters slow each other down. Tests that count lost requests pause the linters
# (tests/quiet.py), so they come as late as they can.
ORDER = (
    "test_interruption",
    "test_create_cluster",
    "test_flannel",
    "test_etcd_backup",
    "test_plan_upgrade",
    "test_drain",
    "test_cni_manifests",
    "test_certificate_renewal",
    "test_drills",
    "test_addons",
    "test_charts",
    "test_traefik",
    "test_windows",
    "test_access",
    "test_ca_rotation",
    "test_key_rotation",
    "test_changes",
    "test_check_cluster",
    "test_job_templates",
    "test_diagnose",
    "test_outage",
    "test_outages",
)


def own_lab(name: str) -> str:
    """Lab id of a cluster that is not shared; sessions with shared clusters of their own don't meet in it."""
    return f"{LAB_ID}-{name}"


def bundle_versions() -> list[str]:
    """Kubernetes versions of the bundle, oldest first, without the leading v."""
    manifest = BUNDLE / "manifest.json"
    if not manifest.is_file():
        return []
    files = json.loads(manifest.read_text())["files"]
    versions = {f["version"].lstrip("v") for f in files if f["kind"] == "binary" and f["name"] == "kubeadm"}
    return sorted(versions, key=lambda version: tuple(int(part) for part in version.split(".")))


def pod_network() -> str:
    """flannel, the default of users, where the bundle has its images."""
    manifest = BUNDLE / "manifest.json"
    files = json.loads(manifest.read_text())["files"] if manifest.is_file() else []
    return "flannel" if any(f["kind"] == "image" and "/flannel:" in f["name"] for f in files) else "bridge"


def wanted_versions() -> list[str]:
    chosen = os.environ.get("KUBEOPS_E2E_VERSIONS")
    return chosen.split(",") if chosen else bundle_versions()[-1:]


def version_before(version: str) -> str:
    """The bundle's newest version of the minor version before this one; without one, this version."""
    before = [each for each in bundle_versions() if int(each.split(".")[1]) == int(version.split(".")[1]) - 1]
    return before[-1] if before else version


def is_old(version: str) -> bool:
    """Whether only existing clusters may have this version."""
    return bool(KubeVersion.parse(version).line < OLDEST)


def upgrade_late(items: list[pytest.Item]) -> None:
    """Upgrade an old cluster just before cp1 is removed, so that most steps of the tour run on the old version."""
    for version in wanted_versions():
        own = [item for item in items if item.path.stem == "test_tour" and item.name.endswith(f"[{version}]")]
        # Of two steps with the same playbook, the later one counts.
        steps = {name: item for item in own for mark in item.iter_markers("playbooks") for name in mark.args}
        if "remove_node" in steps and is_old(version_before(version)):
            for name in ("plan_upgrade", "rehearse_upgrade", "upgrade_cluster"):
                if name in steps:
                    items.remove(steps[name])
                    items.insert(items.index(steps["remove_node"]), steps[name])


def why_not() -> str:
    """Why real clusters can't be made here; empty where they can."""
    if not bundle_versions():
        return f"no bundle at {BUNDLE} (set KUBEOPS_BUNDLE, or run: python3 -m tools.lab_bundle)"
    if os.geteuid() != 0:
        return "the lab's nodes need root"
    if not shutil.which("systemd-nspawn"):
        return "systemd-nspawn is not installed (python3 -m tests.lab setup)"
    return ""


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    reason = why_not()
    here = Path(__file__).parent
    for item in items:
        if here in Path(item.fspath).parents:
            item.add_marker(pytest.mark.e2e)
            if "bare_cluster" in getattr(item, "fixturenames", ()):  # the shared cluster needs both cores for minutes
                item.add_marker(FULL_ONLY)
            if reason:
                item.add_marker(pytest.mark.skip(reason=reason))
    items.sort(key=lambda item: ORDER.index(item.path.stem) if item.path.stem in ORDER else -1)
    upgrade_late(items)


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    if "version" in metafunc.fixturenames:
        metafunc.parametrize("version", wanted_versions() or ["none"], scope="session")


@pytest.fixture(scope="session")
def version(request: pytest.FixtureRequest) -> str:
    return str(request.param)


@pytest.fixture(scope="session")
def make_cluster() -> Iterator[Callable[[str, str, str], Cluster]]:
    """(lab id, version, nodes) -> a cluster on bare nodes, removed when the session ends."""
    made: dict[str, Cluster] = {}

    def make(lab_id: str, version: str, nodes: str) -> Cluster:
        if len(nodes.split(",")) > SMALL:
            quiet.wait_while_busy()
        cluster = Cluster(lab_id, version)
        if lab_id in made or not (KEEP and cluster.inventory.exists()):
            cluster.remove()
        made[lab_id] = cluster
        cluster.up(nodes)
        return cluster

    yield make
    if not KEEP:
        for cluster in made.values():
            cluster.remove()


@pytest.fixture(scope="session")
def bare_cluster(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    """Bare nodes, on which the tests of creation make the cluster that later tests share."""
    made = make_cluster(LAB_ID, version, FIVE_NODES)
    made.extra_vars["kubeops_cni"] = pod_network()
    return made


@pytest.fixture(scope="session")
def cluster(bare_cluster: Cluster) -> Cluster:
    """The shared cluster, made now where no earlier test made it."""
    if bare_cluster.sh("cp1", "test -f /etc/kubernetes/admin.conf && echo made", check=False).strip() != "made":
        bare_cluster.created()
    return bare_cluster


@pytest.fixture(scope="module")
def windows(tmp_path_factory: pytest.TempPathFactory) -> Iterator[server.Server]:
    """A simulated Windows server, whose kubelet talks to the real API server of a cluster that it joins."""
    made = server.Server(tmp_path_factory.mktemp("windows") / "win1.json")
    with kubelet.running(made.file):
        yield made


def add_windows(cluster: Cluster, windows: server.Server) -> None:
    """Put it into the inventory, with an address that is free in the lab."""
    address = ipaddress.ip_interface(f"{cluster.address('cp1')}/24").network[250]
    cluster.extra_inventories.append(windows.live_inventory(str(address)))
    cluster.extra_environment.update(server.OWN_ENVIRONMENT)
