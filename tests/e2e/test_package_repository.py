# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster from package repositories and a registry, and its upgrade: what most operators run.

The repositories have the binaries of the bundle, and the registry has its images.
"""

from __future__ import annotations

import io
import shutil
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import datetime, timedelta, timezone
from http import HTTPStatus
from pathlib import Path
from typing import BinaryIO, ClassVar

import pytest

from tests.image_registry import Images, Registry
from tests.package_repository import Certificate, Keys, Package, publish, served

from .bundle_packages import packages, plugins
from .cluster import BUNDLE, FULL_ONLY, Cluster
from .conftest import bundle_versions, own_lab

pytestmark = [
    FULL_ONLY,
    pytest.mark.skipif(len(bundle_versions()) < 2, reason="the bundle has one version of Kubernetes only"),
    pytest.mark.skipif(shutil.which("dpkg-deb") is None, reason="no dpkg-deb on this machine"),
    pytest.mark.skipif(shutil.which("gpg") is None, reason="no gpg on this machine"),
]

NODES = ("cp1", "w1")


class Site(Registry):
    """The registry, and package repositories that can go away. expired: signing keys by minor, as they once were."""

    away: ClassVar[Path]
    expired: ClassVar[dict[str, str]] = {}

    def send_head(self) -> io.BytesIO | BinaryIO | None:
        if self.away.exists() and not self.path.startswith("/v2/"):
            self.send_error(HTTPStatus.SERVICE_UNAVAILABLE)
            return None
        return super().send_head()


@contextmanager
def repositories(made: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, object]]:
    """Serve the last two minors, and yield the variables for them. Each has its own key, which was published again."""
    directory, keys = tmp_path_factory.mktemp("site"), Keys(tmp_path_factory.mktemp("k"))
    cni = plugins(tmp_path_factory.mktemp("cni"))
    for version in bundle_versions()[-2:]:
        minor = version.rpartition(".")[0]
        keys.make(minor, "1d", datetime.now(timezone.utc) - timedelta(days=10))
        Site.expired[minor] = keys.public(minor)
        keys.extend(minor, "1y")
        publish(directory, minor, packages(version, cni), keys, minor)
    publish(directory / "distribution", "1", [Package("chrony-lab", "1", {"usr/bin/chrony-lab": ""})], keys, minor)
    Site.images, Site.away = Images(BUNDLE), directory / "away"
    certificate = Certificate(tmp_path_factory.mktemp("tls"), f"{made.address('cp1').rpartition('.')[0]}.1")
    with served(directory, certificate.address, Site, certificate) as url:
        authority = certificate.file.read_text()
        distribution = f"deb [trusted=yes] {url}/distribution/v1/deb/ /"
        for node in NODES:
            # For packages. The container runtime is told by the inventory.
            made.sh(node, f"echo '{authority}' > /usr/local/share/ca-certificates/site.crt; update-ca-certificates")
            made.sh(node, f"echo '{distribution}' > /etc/apt/sources.list.d/distribution.list")
        mirrors = {"registry.k8s.io": [{"url": url, "ca": authority}]}
        yield {
            "kubeops_package_source": "repository",
            "kubeops_repository_url": url,
            "kubeops_registry_mirrors": mirrors,
        }


@pytest.fixture(scope="module")
def old(
    make_cluster: Callable[[str, str, str], Cluster], tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Cluster]:
    """A cluster at the last minor but one."""
    made = make_cluster(own_lab("repository"), bundle_versions()[-2], "cp1:control_plane,w1:workers")
    with repositories(made, tmp_path_factory) as variables:
        yield made.created(**variables)


def target() -> str:
    return bundle_versions()[-1]


def installed(cluster: Cluster, node: str) -> dict[str, str]:
    """Version and state by package."""
    names = "kubeadm kubelet kubectl cri-tools kubernetes-cni"
    lines = cluster.sh(node, f"dpkg-query -W -f '${{Package}} ${{Version}} ${{db:Status-Abbrev}}\\n' {names}")
    return {name: rest.strip() for name, _space, rest in (line.partition(" ") for line in lines.splitlines())}


def assert_installed(cluster: Cluster, version: str) -> None:
    """The programs of that version, and all packages held."""
    for node in NODES:
        found = installed(cluster, node)
        assert {found[name] for name in ("kubeadm", "kubelet", "kubectl")} == {f"{version}-1.1 hi"}, (node, found)
        assert {state.split()[-1] for state in found.values()} == {"hi"}, (node, found)


def assert_nothing_outside_was_asked(cluster: Cluster) -> None:
    """containerd asks a registry itself where none of its mirrors has the image."""
    for node in NODES:
        assert "trying next host" not in cluster.sh(node, "journalctl --unit containerd --no-pager")


def test_created(old: Cluster) -> None:
    old.assert_healthy(NODES)
    assert_installed(old, old.version)
    again = old.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks


def test_an_expired_signing_key_stops_nothing(old: Cluster) -> None:
    """Package lists are read for something else, and the key that the mirror has by now comes first."""
    path, minor = "/etc/apt/keyrings/kubeops-kubernetes.asc", old.version.rpartition(".")[0]
    for node in NODES:
        old.sh(node, f"echo '{Site.expired[minor]}' > {path}")
        assert "EXPKEYSIG" in old.sh(node, "apt-get update 2>&1", check=False)
    wanted = {"node_prep_time_sync": "install", "node_prep_time_sync_package": "chrony-lab"}
    run = old.run(extra=wanted)
    assert run.rc == 0, run.tail()
    for node in NODES:
        assert "EXPKEYSIG" not in old.sh(node, "apt-get update 2>&1")
        old.sh(node, "dpkg-query --show chrony-lab")
    again = old.run(extra=wanted)
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks


def test_a_version_that_the_repository_lacks_is_refused(old: Cluster) -> None:
    missing = f"{target()}9"
    run = old.run(playbook="upgrade_cluster", extra={"kubeops_version": missing})
    assert run.rc != 0 and run.changed_hosts == {}, run.changed_tasks
    assert f"{missing} cannot be installed: the available versions are {old.version}, {target()}" in " ".join(
        run.output.split()
    )


def test_check_mode(old: Cluster) -> None:
    """On a cluster that runs, it goes through the first hop and leaves everything as it is."""
    run = old.run("--check", playbook="upgrade_cluster", extra={"kubeops_version": target()})
    assert run.rc == 0, run.tail()
    old.assert_healthy(NODES)
    assert_installed(old, old.version)


def hook(directory: Path, task: str) -> dict[str, str]:
    """Before the first node is touched, when all has been brought."""
    path = directory / "hook.yml"
    path.write_text(f"- name: Hook\n  {task}\n  delegate_to: localhost\n")
    return {"before_group": str(path)}


def test_an_upgrade_that_ends_before_the_first_node_has_changed_nothing(old: Cluster, tmp_path: Path) -> None:
    hooks = hook(tmp_path, "ansible.builtin.fail: {msg: enough for today}")
    run = old.run(playbook="upgrade_cluster", extra={"kubeops_version": target(), "upgrade_cluster_hooks": hooks})
    assert run.rc != 0 and "enough for today" in run.output, run.tail()
    assert_installed(old, old.version)
    back = old.run()
    assert back.rc == 0, back.tail()
    again = old.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks


def test_upgraded(old: Cluster, tmp_path: Path) -> None:
    """The package repositories go down as soon as the first node is being upgraded."""
    hooks = hook(tmp_path, f"ansible.builtin.file: {{path: {Site.away}, state: touch, mode: '0644'}}")
    run = old.run(playbook="upgrade_cluster", extra={"kubeops_version": target(), "upgrade_cluster_hooks": hooks})
    print(f"{old.version} to {target()} in {run.seconds:.0f} s")
    assert run.rc == 0, run.tail()
    old.version = target()
    old.assert_healthy(NODES)
    assert_installed(old, target())
    assert_nothing_outside_was_asked(old)
    old.created()  # the sandbox image of the new version


@pytest.mark.parametrize("playbook", ["create_cluster", "upgrade_cluster"])
def test_a_second_run_needs_no_repository(old: Cluster, playbook: str) -> None:
    assert Site.away.exists()
    again = old.run(playbook=playbook)
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks
