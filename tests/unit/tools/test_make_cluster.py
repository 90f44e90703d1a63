# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import json
from pathlib import Path

import pytest

from tools import make_cluster
from tools.lab_bundle import cache

PACKAGES = """\
Package: kubeadm
Architecture: amd64
Version: 1.36.9-1.1
Depends: cri-tools (>= 1.30.0)

Package: kubelet
Version: 1.36.11-1.1

Package: kubeadm
Version: 1.36.10-1.1
"""


def write_bundle(directory: Path, *versions: str) -> Path:
    files = [{"kind": "binary", "name": "kubeadm", "version": f"v{version}"} for version in versions]
    (directory / "manifest.json").write_text(json.dumps({"files": [*files, {"kind": "image", "version": "v9.9.9"}]}))
    return directory


def test_package_index():
    assert make_cluster.package_versions(PACKAGES) == {"1.36.9", "1.36.10"}


def test_bundle_versions(tmp_path: Path):
    assert make_cluster.bundle_versions(tmp_path) == set()
    assert make_cluster.bundle_versions(write_bundle(tmp_path, "1.36.3", "1.35.6")) == {"1.36.3", "1.35.6"}


def test_newest_is_chosen_by_number(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.delenv("KUBEOPS_VERSION", raising=False)
    assert make_cluster.choose({"1.36.9", "1.36.10", "1.9.12"}, "here") == "1.36.10"


def test_a_wanted_version_wins(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setenv("KUBEOPS_VERSION", "v1.35.6")
    assert make_cluster.choose({"1.36.3", "1.35.6"}, "here") == "1.35.6"


def test_a_version_that_is_not_there_is_refused(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setenv("KUBEOPS_VERSION", "1.34.1")
    with pytest.raises(
        make_cluster.HostError, match=r"KUBEOPS_VERSION=1\.34\.1 is not in the bundle, which has 1\.36\.3"
    ):
        make_cluster.choose({"1.36.3"}, "the bundle")


@pytest.fixture
def offline(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A machine without a bundle that does not reach the repository."""
    for name in ("KUBEOPS_BUNDLE", "KUBEOPS_VERSION"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("KUBEOPS_LAB_CACHE", str(tmp_path / "cache"))
    monkeypatch.setattr(make_cluster, "BUNDLE", tmp_path)
    monkeypatch.setattr(make_cluster, "REPOSITORY", "http://127.0.0.1:1")


@pytest.mark.usefixtures("offline")
def test_no_source_names_the_cause_and_the_fixes(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setenv("PATH", "")
    with pytest.raises(make_cluster.HostError, match=r"(?s)(micromamba|amd64).*pkgs\.k8s\.io.*KUBEOPS_BUNDLE"):
        make_cluster.find_source()


@pytest.mark.usefixtures("offline")
def test_the_package_bundle_is_the_last_resort_and_the_inventory_gets_all_variables():
    cache.directory().mkdir(parents=True)
    bundle = write_bundle(cache.directory(), "1.33.4", "1.34.3")
    source = make_cluster.find_source()
    assert "packages of conda-forge and Debian" in source.description
    assert make_cluster.group_variables(source) == {
        "kubeops_version": "1.34.3",
        "kubeops_cni": "bridge",
        "kubeops_package_source": "bundle",
        "kubeops_bundle": str(bundle),
    }


def test_a_bundle_that_was_named_and_is_not_there_is_no_reason_to_download(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.setenv("KUBEOPS_BUNDLE", str(tmp_path))
    monkeypatch.setattr(make_cluster, "BUNDLE", tmp_path)
    with pytest.raises(make_cluster.HostError, match=r"KUBEOPS_BUNDLE names .*no bundle there"):
        make_cluster.find_source()


@pytest.mark.parametrize(
    ("here", "begin"), [("/usr/bin/kubectl", "kubectl --kubeconfig /lab/kubeconfig get "), (None, "/")]
)
def test_a_command_to_try(monkeypatch: pytest.MonkeyPatch, here: str | None, begin: str):
    monkeypatch.setattr(make_cluster.shutil, "which", lambda _: here)
    command = make_cluster.to_try("/lab/hosts.yml", Path("/lab/kubeconfig"))
    assert command.startswith(begin)
    assert "kubectl --kubeconfig /" in command
    assert bool(here) != ("-i /lab/hosts.yml cp1 " in command)
