# SPDX-License-Identifier: GPL-3.0-or-later
"""A node that joins a cluster with another certificatesDir."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import certificates_dir


@pytest.fixture(autouse=True)
def _pki(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(paths, "PKI", str(tmp_path / "kubernetes/pki"))


def create(root: Path, *names: str) -> None:
    for name in names:
        (root / "kubernetes" / name).parent.mkdir(parents=True, exist_ok=True)
        (root / "kubernetes" / name).write_text(name)


@pytest.mark.parametrize("before", [(), ("pki/ca.crt",), ("ssl/ca.crt",)])
def test_both_paths_lead_to_one_directory(tmp_path: Path, before: tuple[str, ...]) -> None:
    create(tmp_path, *before)
    for __ in range(2):
        certificates_dir.link(str(tmp_path / "kubernetes/ssl"), control_plane=True)
    assert (tmp_path / "kubernetes/ssl").samefile(paths.PKI)
    assert tuple(path.read_text() for path in Path(paths.PKI).iterdir()) == before


def test_the_default_directory_needs_nothing(tmp_path: Path) -> None:
    for directory in ("", paths.PKI, f"{paths.PKI}/"):
        certificates_dir.link(directory, control_plane=True)
    assert not list(tmp_path.iterdir())


def test_two_directories_with_files(tmp_path: Path) -> None:
    create(tmp_path, "pki/ca.crt", "ssl/ca.crt")
    certificates_dir.link(str(tmp_path / "kubernetes/ssl"), control_plane=False)
    with pytest.raises(Refusal, match="also has"):
        certificates_dir.link(str(tmp_path / "kubernetes/ssl"), control_plane=True)
    assert Path(paths.CA_CERT.replace("/etc", str(tmp_path))).read_text() == "pki/ca.crt"
