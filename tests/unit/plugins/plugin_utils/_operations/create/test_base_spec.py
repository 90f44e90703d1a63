# SPDX-License-Identifier: GPL-3.0-or-later
"""A joined node keeps the OCI specification that Kubespray gave its containerd."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import ownership
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import container_runtime
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed

from tests.kubespray_cluster import CONTAINERD
from tests.role_variables import host


@pytest.mark.parametrize(
    ("state", "exists", "kept"), [("complete", True, True), ("complete", False, False), ("absent", True, False)]
)
def test_it_survives_every_rewrite(
    state: str, exists: bool, kept: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    config = tmp_path / "config.toml"
    config.write_text(CONTAINERD)
    monkeypatch.setitem(ownership.WRITTEN, "containerd", str(config))
    monkeypatch.setattr(ownership, "Path", lambda _path: config if exists else tmp_path / "missing")
    for __ in range(2):
        node = {
            "kubernetes": {"state": state},
            "binaries": {"containerd": {"path": "/usr/local/bin/containerd", "version": "2.3.4"}},
            "runtime": {"name": "containerd", "managed": True, **ownership.base_spec()},
        }
        facts = {"kubeops_node": observed.stamped(node)}
        config.write_text(
            container_runtime.files(host("container_runtime", ansible_facts=facts))["files"][0]["content"]
        )
        assert ('base_runtime_spec = "/etc/containerd/cri-base.json"' in config.read_text()) is kept
