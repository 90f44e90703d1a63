# SPDX-License-Identifier: GPL-3.0-or-later
"""What a reset takes for the data of etcd."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.reset import probe


@pytest.mark.parametrize(
    ("file", "found"),
    [
        ("data/member/snap/db", "data/member"),
        ("data/member.20261121T010000Z/wal/1", "data/member.20261121T010000Z"),
        ("data.20261121T010000Z/wal/1", "data.20261121T010000Z"),
        ("data/restored/restored.json", "data/restored"),
        ("data/.salvage-x1/db", "data/.salvage-x1"),
        ("data/restored/member/snap/db", ""),
        ("data/restored.77.partial/member", "data/restored.77.partial"),
        ("data/restored.json", "data/restored.json"),
        ("data/member", ""),
        ("data/member/alice.png", ""),
        ("data/member.2026.csv", ""),
        ("data/restored/mail", ""),
        ("data/restored-postgres/base", ""),
        ("data.2026.tar.Z", ""),
    ],
)
def test_a_shared_data_directory(tmp_path: Path, file: str, found: str) -> None:
    (tmp_path / file).parent.mkdir(parents=True, exist_ok=True)
    (tmp_path / file).touch()
    assert list(probe.etcd_files([f"{tmp_path}/data/"])) == ([str(tmp_path / found)] if found else [])


def test_a_blank_directory_is_not_the_root_directory(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(probe, "ETCD_DATA", ["/etc"])
    assert list(probe.etcd_files(["/"])) == ["/etc"]
    assert list(probe.etcd_files([""])) == []
