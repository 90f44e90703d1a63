# SPDX-License-Identifier: GPL-3.0-or-later
"""When containerd's configuration imports /etc/containerd/conf.d."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import ownership
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import container_runtime
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed

from tests.role_variables import host


@pytest.mark.parametrize(
    ("state", "version", "drop_ins", "names_cri", "imported"),
    [
        ("absent", "2.3.4", "none", False, True),
        ("absent", "1.7.24", "none", False, True),
        ("absent", "1.7.24", "ignored", False, True),
        pytest.param("absent", "1.7.24", "ignored", True, False, id="the file would replace the CRI section"),
        pytest.param("absent", "1.7.24", "imported", True, False, id="also if the previous config.toml imported it"),
        pytest.param("complete", "2.3.4", "none", False, False, id="no restart for nothing"),
        ("complete", "2.3.4", "ignored", True, True),
        ("complete", "2.3.4", "imported", True, True),
        pytest.param("complete", "1.7.24", "imported", True, True, id="pods may depend on it"),
        ("complete", "1.7.24", "ignored", True, False),
        ("complete", "1.7.24", "ignored", False, True),
    ],
)
def test_imports(state: str, version: str, drop_ins: str, names_cri: bool, imported: bool) -> None:
    cri = ["/etc/containerd/conf.d/99-nvidia.toml"] * names_cri
    node = {
        "kubernetes": {"state": state},
        "binaries": {"containerd": {"path": "/usr/bin/containerd", "version": version}},
        "runtime": {"name": "containerd", "managed": True, "drop_ins": drop_ins, "cri_drop_ins": cri},
    }
    wanted = container_runtime.files(host("container_runtime", ansible_facts={"kubeops_node": observed.stamped(node)}))
    assert wanted
    assert ('imports = ["/etc/containerd/conf.d/*.toml"]\n' in wanted["files"][0]["content"]) is imported
    assert not [path for path in (*wanted["prune"], *(file["path"] for file in wanted["files"])) if "conf.d" in path]


def test_what_the_node_reports(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    config, pattern = tmp_path / "config.toml", str(tmp_path / "conf.d" / "*.toml")
    monkeypatch.setitem(ownership.WRITTEN, "containerd", str(config))
    assert ownership.drop_ins(pattern) == "none"
    (tmp_path / "conf.d").mkdir()
    (tmp_path / "conf.d" / "99-nvidia.toml").write_text("version = 3\n")
    assert ownership.drop_ins(pattern) == "ignored"
    config.write_text(f'imports = ["{pattern}"]\n')
    assert ownership.drop_ins(pattern) == "imported"


@pytest.mark.parametrize(
    ("content", "found"),
    [
        ('version = 2\n[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.nvidia]\n', True),
        ("[plugins]\r\n  [plugins.'io.containerd.grpc.v1.cri']\r\n", True),
        ('# [plugins."io.containerd.grpc.v1.cri"]\n[metrics]\naddress = "127.0.0.1:1338"\n', False),
    ],
)
def test_files_that_configure_the_cri_plugin(tmp_path: Path, content: str, found: bool) -> None:
    (tmp_path / "one.toml").write_text(content)
    (tmp_path / "directory.toml").mkdir()
    assert ownership.cri_drop_ins(str(tmp_path / "*.toml")) == [str(tmp_path / "one.toml")] * found
