# SPDX-License-Identifier: GPL-3.0-or-later
"""What preflight says of a directory of patches, and which of its files go to the nodes."""

from __future__ import annotations

from pathlib import Path

from ansible.parsing.dataloader import DataLoader
from ansible_collections.kubeops.cluster.plugins.action import preflight
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create.patch_files import patch_files
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory import rules_patches

PATCH = "spec:\n  priority: 1\n"


def test_a_directory_as_people_leave_it(tmp_path: Path) -> None:
    (tmp_path / "README.md").write_text("Ours.")
    (tmp_path / ".DS_Store").write_bytes(b"\0\0\0\1Bud1\xff")
    (tmp_path / "etcd.yaml").write_bytes(PATCH.replace("\n", "\r\n").encode("utf-8-sig"))
    (tmp_path / "etcd1.yaml").write_text(f"{PATCH}---\n{PATCH}")
    (tmp_path / "kube-scheduler.yml").write_text(PATCH)
    (tmp_path / "kube-scheduler+strategc.yaml").write_text(PATCH)
    (tmp_path / "kube-apiserver.yaml").write_text("spec:\n\tpriority: 1\n")
    given = Inventory({"control_plane": ["a"]}, {"a": {"kubeops_patches": str(tmp_path)}})
    found = rules_patches.patches(given, preflight.surroundings(given, "warning", DataLoader()))
    assert {finding.value: (finding.level, finding.fix) for finding in found} == {
        "kube-apiserver.yaml": ("error", "correct the file"),
        "kube-scheduler+strategc.yaml": ("error", "rename it to kube-scheduler+strategic.yaml"),
        "kube-scheduler.yml": ("warning", "rename it to kube-scheduler.yaml"),
    }


def test_nodes_get_what_kubeadm_reads(tmp_path: Path) -> None:
    (tmp_path / ".DS_Store").write_bytes(b"\0\0\0\1Bud1\xff")
    (tmp_path / "etcd.yaml").write_bytes(PATCH.encode("utf-8-sig"))
    (file,) = patch_files([str(path) for path in tmp_path.iterdir()], "/d")
    assert (Path(file["path"]).name, file["content"]) == ("etcd.yaml", PATCH)
