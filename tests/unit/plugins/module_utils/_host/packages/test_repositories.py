# SPDX-License-Identifier: GPL-3.0-or-later
"""What the roles write is read again."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages import repositories
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages.apt import Apt
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages.dnf import Dnf
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages.manager import Manager
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages.model import Package, Source, Wanted
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import kubernetes_packages

from tests.role_variables import host

BASE = "https://pkgs.k8s.io/core:/stable:"


def written(manager: Manager, directory: Path) -> None:
    """As the role kubernetes_packages does."""
    given = {"kubeops_version": "1.35.6", "kubeops_repository_url": BASE}
    source = Source(**kubernetes_packages.repository(host("kubernetes_packages", **given)))
    wanted = Wanted((Package("kubelet", "1.35.6"),), hold=("kubelet", "cri-tools"))
    for file in manager.files(source, wanted):
        (directory / Path(file.path).name).write_text(file.content)


def test_of_apt(tmp_path: Path, runner: Runner) -> None:
    written(Apt(runner), tmp_path)
    (found,) = repositories.of_apt(str(tmp_path))
    key = "/etc/apt/keyrings/kubeops-kubernetes.asc"
    preferences = (tmp_path / "kubeops-kubernetes").read_text()
    assert preferences.endswith("\nPackage: kubelet\nPin: version 1.35.6-*\nPin-Priority: 990\n")
    assert (found.name, found.url, found.key, found.foreign) == ("kubeops-kubernetes", f"{BASE}/v1.35/deb/", key, False)
    assert list(found.key_urls()) == [f"{BASE}/v1.{minor}/deb/Release.key" for minor in range(35, 56)]


def test_of_dnf(tmp_path: Path, runner: Runner) -> None:
    written(Dnf(runner), tmp_path)
    (tmp_path / "kubeops-broken.repo").write_text("baseurl=nowhere")
    broken, found = repositories.of_dnf(str(tmp_path))
    assert (broken.url, found.key) == ("", "/etc/pki/rpm-gpg/kubeops-kubernetes.key")
    assert "exclude=kubelet cri-tools\n" in (tmp_path / "kubeops-kubernetes.repo").read_text()
    assert found.own_key == f"{BASE}/v1.35/rpm/repodata/repomd.xml.key"


@pytest.mark.parametrize(("suite", "urls"), [("/", ["https://h/a/Release.key"]), ("bookworm", [])])
def test_a_distribution_has_no_key_beside_its_lists(tmp_path: Path, suite: str, urls: list[str]) -> None:
    (tmp_path / "kubeops-x.sources").write_text(f"Types: deb\nURIs: https://h/a/\nSuites: {suite}\nSigned-By: /k\n")
    (found,) = repositories.of_apt(str(tmp_path))
    assert list(found.key_urls()) == urls
