# SPDX-License-Identifier: GPL-3.0-or-later
"""The default endpoint reaches stacked etcd in both IP families."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import files, paths
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import argspec
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.gateway import Gateway
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify import probe


@pytest.mark.parametrize(
    ("listening", "expected"),
    [
        ("https://127.0.0.1:2379,https://10.0.0.1:2379", "https://127.0.0.1:2379"),
        ("https://[::1]:2379,https://[fd00::1]:2379", "https://[::1]:2379"),
        ("https://[::1]:2379,https://127.0.0.1:2379", "https://127.0.0.1:2379"),
        ("", "https://127.0.0.1:2379"),
    ],
    ids=["IPv4", "IPv6", "both", "no manifest"],
)
def test_local_member(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, listening: str, expected: str) -> None:
    monkeypatch.setattr(paths, "MANIFESTS", str(tmp_path))
    if listening:
        (tmp_path / "etcd.yaml").write_text(f"    - --listen-client-urls={listening}\n")
    params = {name: option["default"] for name, option in argspec.CONNECTION.items()}
    params["endpoints"] = [*params["endpoints"], "https://10.0.0.2:2379/"]
    assert [gateway.url for gateway in argspec.gateways(params)] == [expected, "https://10.0.0.2:2379"]

    monkeypatch.setattr(Gateway, "members_with_health", lambda gateway: [gateway.url])
    assert probe._members() == ((expected,), "")


def test_the_default_endpoint_needs_no_root(monkeypatch: pytest.MonkeyPatch) -> None:
    def denied(path: str) -> bytes:
        raise PermissionError(13, "Permission denied", path)

    monkeypatch.setattr(files, "read_bytes", denied)
    params = {name: option["default"] for name, option in argspec.CONNECTION.items()}
    assert [gateway.url for gateway in argspec.gateways(params)] == ["https://127.0.0.1:2379"]
