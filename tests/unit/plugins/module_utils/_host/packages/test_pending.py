# SPDX-License-Identifier: GPL-3.0-or-later
"""The updates that a node waits for, with a real apt whose root is a temporary directory."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages import aside, pending

from tests.package_repository import Keys, Package, publish

pytestmark = pytest.mark.skipif(not all(map(shutil.which, ("apt-get", "gpg"))), reason="no apt or gpg on this machine")
INSTALLED = {"bash": "5.2-1", "containerd": "2.1.4-1", "kubelet": "1.36.3-1.1"}
NEWER = [("bash", "5.2-2"), ("containerd", "2.1.5-1"), ("containerd", "2.2.0-1"), ("kubelet", "1.36.4-1.1")]


@pytest.fixture(scope="module")
def mirror(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """v1.0 has all packages, and v1.1 none of the operating system."""
    keys, root = Keys(tmp_path_factory.mktemp("k")), tmp_path_factory.mktemp("mirror")
    keys.make("good")
    packages = [Package(name, version, {}) for name, version in NEWER]
    publish(root, "1.0", packages, keys, "good")
    publish(root, "1.1", packages[-1:], keys, "good")
    (root / "key.asc").write_text(keys.public("good"))
    return root


@pytest.fixture
def root(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    for directory in (
        "etc/apt/apt.conf.d",
        "etc/apt/preferences.d",
        "var/lib/apt/lists/partial",
        "var/cache/apt",
        "dpkg",
    ):
        (tmp_path / directory).mkdir(parents=True)
    stanza = (
        "Package: {}\nStatus: install ok installed\nVersion: {}\nArchitecture: all\nMaintainer: t\nDescription: t\n\n"
    )
    (tmp_path / "dpkg/status").write_text("".join(stanza.format(*package) for package in INSTALLED.items()))
    settings = {"Dir": tmp_path, "Dir::State::status": tmp_path / "dpkg/status", "APT::Sandbox::User": "root"}
    (tmp_path / "apt.conf").write_text("".join(f'{name} "{value}";\n' for name, value in settings.items()))
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
    monkeypatch.setenv("DPKG_ADMINDIR", str(tmp_path / "dpkg"))
    monkeypatch.setattr(aside.workdir, "room", lambda: str(tmp_path))
    return tmp_path


def use(root: Path, mirror: Path, minor: str) -> None:
    (root / "etc/apt/sources.list").write_text(f"deb [signed-by={mirror}/key.asc] copy:{mirror}/v{minor}/deb/ /\n")


def look() -> tuple[list[str], pending.Pending]:
    found = pending.look(Runner(Programs()), ["kubelet"], ["containerd"])
    return sorted(f"{step['target']} {step['reason']}" for step in found["packages"]), found


def test_todays_lists_are_read_without_a_change(root: Path, mirror: Path) -> None:
    use(root, mirror, "1.0")
    before = sorted(root.rglob("*"))
    steps, found = look()
    assert steps == ["bash 5.2-1 to 5.2-2", "containerd 2.1.4-1 to 2.1.5-1"]
    assert (found["unknown"], found["runtime"]) == ("", {"containerd": ["2.2.0-1", "2.1.5-1"]})
    assert sorted(root.rglob("*")) == before


@pytest.mark.parametrize("minor", ["", "1.1"], ids=["no source", "only Kubernetes"])
def test_without_a_source_nothing_is_known(root: Path, mirror: Path, minor: str) -> None:
    if minor:
        use(root, mirror, minor)
    steps, found = look()
    assert (steps, found["unknown"]) == ([], pending.NO_SOURCE)


def test_old_lists_show_their_updates_and_are_not_trusted(root: Path, mirror: Path) -> None:
    copy = Path(shutil.copytree(mirror, root / "mirror"))
    use(root, copy, "1.0")
    subprocess.run(["apt-get", "update"], check=True, capture_output=True)
    (copy / "v1.0/deb/InRelease").write_text("a proxy's error page")
    steps, found = look()
    assert "bash 5.2-1 to 5.2-2" in steps
    assert found["unknown"].startswith("the package lists could not be refreshed: "), found
