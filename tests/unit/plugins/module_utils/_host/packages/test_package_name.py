# SPDX-License-Identifier: GPL-3.0-or-later
"""Which containerd package a node gets, with a real dpkg."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages.manager import of_node
from ansible_collections.kubeops.cluster.plugins.module_utils._modules.packages import package_name


@pytest.mark.skipif(shutil.which("apt-get") is None, reason="no apt on this machine")
@pytest.mark.parametrize(
    ("installed", "dnf_name", "chosen"),
    [
        ("containerd.io", "containerd.io", "containerd.io"),
        ("containerd", "containerd.io", "containerd"),
        pytest.param("containerd.io", "", "containerd", id="named by the user"),
    ],
)
def test_a_node_keeps_dockers_containerd(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, installed: str, dnf_name: str, chosen: str
) -> None:
    fields = "Status: install ok installed\nArchitecture: all\nVersion: 2.3.6-1\nMaintainer: a\nDescription: b\n"
    (tmp_path / "status").write_text(f"Package: {installed}\n{fields}")
    monkeypatch.setenv("DPKG_ADMINDIR", str(tmp_path))
    assert package_name({"name": "containerd", "dnf_name": dnf_name}, of_node(Runner(Programs()))) == chosen
