# SPDX-License-Identifier: GPL-3.0-or-later
"""A member that stays a service keeps its CA, and loses Kubespray's files only once it has the role's unit."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import unmanaged
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.etcd_instance import unit
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.take_over import etcd, etcd_host, model
from ansible_collections.kubeops.cluster.plugins.module_utils._pki import etcd_unit
from ansible_collections.kubeops.cluster.plugins.modules.take_over import ensure

from tests.e2e.foreign_cluster import ENVIRONMENT, UNIT

REQUEST: Any = SimpleNamespace(runner=None, systemctl=lambda *_arguments: None)


@pytest.fixture
def root(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    environment = ENVIRONMENT.format(name="etcd1", host="w1", address="192.0.2.1", cluster="", pki=tmp_path)
    service = UNIT.replace("/etc/etcd.env", f"{tmp_path}/etcd.env")
    texts = {"etcd.env": environment, "etcd.service": service, "ca.pem": "CA", "ca-key.pem": "KEY", "etcd": "binary"}
    for name, text in texts.items():
        (tmp_path / name).write_text(text)
    find = etcd_unit.find
    monkeypatch.setattr(etcd_unit, "find", lambda: find([str(tmp_path)]))
    monkeypatch.setattr(etcd, "UNIT", f"{tmp_path}/etcd.service")
    monkeypatch.setattr(unmanaged, "ENVIRONMENT", f"{tmp_path}/etcd.env")
    monkeypatch.setattr(paths, "ETCD_ROLE_PKI", f"{tmp_path}/pki")
    monkeypatch.setattr(model, "KEPT", f"{tmp_path}/kept")
    monkeypatch.setattr(etcd_host, "BIN_DIR", str(tmp_path))
    running = SimpleNamespace(active=True, program="/usr/local/lib/etcd/3.5.29/etcd")
    monkeypatch.setattr(etcd_host, "read_units", lambda *_arguments: {"etcd": running})
    return tmp_path


def run(*parts: str) -> list[bool]:
    return [ensure(etcd_host.PARTS[name], REQUEST, check_mode=False).changed for name in parts]


def test_the_ca_is_copied_and_kubesprays_files_are_kept(root: Path) -> None:
    assert run("etcd_ca", "etcd_ca_key", "etcd_ca") == [True, True, False]
    assert [(root / "pki" / name).read_text() for name in ("ca.crt", "ca.key")] == ["CA", "KEY"]
    assert (root / "pki/ca.key").stat().st_mode & 0o777 == 0o600
    with pytest.raises(KubeopsError, match="still needs Kubespray's files"):
        run("etcd_remains")

    (root / "etcd.service").write_text(unit.service("/usr/local/lib/etcd/3.5.29/etcd", "/var/lib/etcd"))
    assert etcd.settings() == {}
    assert run("etcd_ca", "etcd_ca_key", "etcd_remains", "etcd_remains") == [False, False, True, False]
    kept = {path.name: path.read_text() for path in (root / "kept").rglob("*") if path.is_file()}
    assert (
        sorted(kept) == ["ca-key.pem", "etcd", "etcd.env", "etcd.service"] and "Restart=always" in kept["etcd.service"]
    )


@pytest.mark.parametrize(
    ("name", "text", "said"),
    [
        ("ca-key.pem", None, "ca-key.pem of etcd's CA is missing"),
        ("etcd.service.d/own.conf", "[Service]\nExecStart=\nExecStart=/opt/etcd\n", "sets etcd's ExecStart"),
        ("etcd.env", "ETCD_LISTEN_PEER_URLS=https://10.0.0.1:2380\n", "not the IP address that it listens on"),
        ("etcd.env", "ETCD_WAL_DIR=/srv/wal\n", "separate write-ahead log"),
    ],
)
def test_what_the_role_cannot_keep_is_refused(root: Path, name: str, text: str | None, said: str) -> None:
    path = root / name
    path.parent.mkdir(exist_ok=True)
    if text is None:
        path.unlink()
    else:
        path.write_text((path.read_text() if path.exists() else "") + text)
    with pytest.raises(Refusal, match=said):
        run("etcd_ca_key")
    assert not (root / "pki").exists()
