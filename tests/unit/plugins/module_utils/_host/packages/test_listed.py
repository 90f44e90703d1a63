# SPDX-License-Identifier: GPL-3.0-or-later
"""Versions listed in package repositories, with a real apt and a fake dnf."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages import listed
from ansible_collections.kubeops.cluster.plugins.module_utils._version.version import KubeVersion, Minor

V = KubeVersion.parse
LINES = [Minor(1, 35), Minor(1, 36)]


@pytest.mark.parametrize(
    ("running", "target", "minors"),
    [
        ([], "1.36.3", ["1.36"]),
        (["1.36.3"], "1.36.3", ["1.36"]),
        (["1.34.9", "1.35.1"], "1.37.0", ["1.35", "1.36", "1.37"]),
        (["1.36.3"], "1.35.6", ["1.35"]),
    ],
    ids=["no cluster", "converged", "in the middle of a hop", "a downgrade"],
)
def test_minors_on_the_way(running: list[str], target: str, minors: list[str]) -> None:
    assert list(map(str, listed.minors(list(map(V, running)), V(target)))) == minors


def stanza(package: str, version: str) -> str:
    return f"Package: {package}\nVersion: {version}\nArchitecture: all\nFilename: ./x.deb\nSize: 1\n\n"


@pytest.mark.skipif(shutil.which("apt-get") is None, reason="no apt on this machine")
def test_with_apt(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """One repository is there, that of the other minor is not."""
    monkeypatch.setattr(listed.aside.workdir, "room", lambda: str(tmp_path))
    packages = tmp_path / "mirror/v1.35/deb/Packages"
    packages.parent.mkdir(parents=True)
    packages.write_text(
        stanza("kubeadm", "1.35.6-1.1") + stanza("kubeadm", "1.35.10-1.1") + stanza("kubelet", "1.35.11-1.1")
    )
    found, complaint = listed.versions(Runner(Programs()), f"file:{tmp_path}/mirror", LINES)
    assert found == [V("1.35.6"), V("1.35.10")]
    assert "v1.36/deb" in complaint
    assert [path.name for path in tmp_path.iterdir()] == ["mirror"]


def test_with_dnf(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    program = tmp_path / "dnf"
    program.write_text(
        '#!/bin/sh\ncase "$*" in *repofrompath=kubeops-1.35,https://mirror/v1.35/rpm/*kubeadm)'
        " printf '1.35.5\\n\\n1.35.6\\n';; *) echo no such repository >&2; exit 1;; esac\n"
    )
    program.chmod(0o755)
    runner = Runner(Programs())
    monkeypatch.setattr(runner, "which", lambda name: str(program) if name == "dnf" else None)
    found, complaint = listed.versions(runner, "https://mirror", LINES)
    assert found == [V("1.35.5"), V("1.35.6")]
    assert complaint.strip() == "no such repository"


def test_a_repository_that_hangs_hides_no_other(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    program = tmp_path / "dnf"
    program.write_text('#!/bin/sh\ncase "$*" in *v1.35/rpm*) exec sleep 60;; *) echo 1.36.3;; esac\n')
    program.chmod(0o755)
    runner = Runner(Programs())
    monkeypatch.setattr(runner, "which", lambda name: str(program) if name == "dnf" else None)
    monkeypatch.setattr(listed, "TIMEOUT_SECONDS", 3)
    found, complaint = listed.versions(runner, "https://mirror", LINES)
    assert found == [V("1.36.3")]
    assert "did not finish within 3 s" in complaint
