# SPDX-License-Identifier: GPL-3.0-or-later
"""The edit of the kernel's command line. A real shell reads the drop-in, as in update-grub."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import files
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration import cgroup_version
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration.cgroup_version import NAME, UNIFIED

LEGACY = f"{NAME}=0"
UPDATE_GRUB = """\
for file in ./default grub.d/*.cfg; do if [ -e "$file" ]; then . "./$file"; fi; done
printf 'menuentry\\n\\tlinux\\t/vmlinuz ro %s\\n' "$GRUB_CMDLINE_LINUX $GRUB_CMDLINE_LINUX_DEFAULT" >grub.cfg
"""
GRUBBY = """\
case $1 in --info=*) printf 'index=0\\nargs="%s"\\nroot="/dev/vda"\\n' "$(cat args)" ;; *) echo "$@" >called ;; esac
"""


class Node:
    def __init__(self, root: Path):
        self.root, self.runner = root, Runner(self)

    def get_bin_path(self, name, **_options):
        return str(self.root / name) if (self.root / name).exists() else None

    def install(self, name, script):
        (self.root / name).write_text(f"#!/bin/sh\nset -e; cd {self.root}\n{script}")
        (self.root / name).chmod(0o755)

    def with_grub(self, default):
        (self.root / "default").write_text(default)
        self.install("update-grub", UPDATE_GRUB)
        self.runner.run(["update-grub"])

    def configure(self, parameter):
        cgroup_version.configure(self.runner, {"parameter": parameter})

    @property
    def parameters(self):
        return (self.root / "grub.cfg").read_text().splitlines()[1].split()[3:]


@pytest.fixture
def node(tmp_path, monkeypatch):
    for name, file in {"COMMAND_LINE": "cmdline", "GRUB_CONFIG": "grub.cfg", "DROP_IN": "grub.d/zz.cfg"}.items():
        monkeypatch.setattr(cgroup_version, name, str(tmp_path / file))
    keep_aside = files.keep_aside
    monkeypatch.setattr(files, "keep_aside", lambda path: keep_aside(path, str(tmp_path / "kept")))
    (tmp_path / "cmdline").write_text(f"BOOT_IMAGE=/vmlinuz ro {LEGACY}\n")
    return Node(tmp_path)


@pytest.mark.parametrize(
    ("default", "old", "others"),
    [
        ("", "", []),
        (f'GRUB_CMDLINE_LINUX="a {LEGACY} b=\\$c"', LEGACY, ["a", "b=$c"]),
        (
            f'GRUB_CMDLINE_LINUX={LEGACY}\nGRUB_CMDLINE_LINUX_DEFAULT="{LEGACY} {NAME}=no quiet"',
            f"{NAME}=no",
            ["quiet"],
        ),
        ("GRUB_CMDLINE_LINUX_DEFAULT=systemd.unified-cgroup-hierarchy=0", "systemd.unified-cgroup-hierarchy=0", []),
    ],
)
def test_there_and_back(node, default, old, others):
    node.with_grub(default)
    before = node.parameters
    for _again in range(2):
        node.configure(UNIFIED)
        assert sorted(node.parameters) == sorted([*others, UNIFIED])
    node.configure(old)
    assert (node.parameters, list((node.root / "grub.d").iterdir())) == (before, [])


@pytest.mark.parametrize("old", ["", LEGACY])
def test_the_way_back_if_the_own_files_have_changed_since_the_boot(node, old):
    node.with_grub(f'GRUB_CMDLINE_LINUX_DEFAULT="{UNIFIED}"')
    node.configure(old)
    assert node.parameters == old.split()


def test_a_later_drop_in_that_overrides_it_is_reported(node):
    (node.root / "grub.d").mkdir()
    (node.root / "grub.d/zzz.cfg").write_text(f"GRUB_CMDLINE_LINUX_DEFAULT={LEGACY}")
    node.with_grub("")
    with pytest.raises(KubeopsError, match="update-grub has not applied it"):
        node.configure(UNIFIED)


@pytest.mark.parametrize(("wanted", "added"), [(UNIFIED, [f"--args={UNIFIED}"]), ("", [])])
def test_grubby(node, wanted, added):
    node.install("grubby", GRUBBY)
    (node.root / "args").write_text(f"ro {wanted}")
    node.configure(wanted)
    assert (node.root / "called").read_text().split() == ["--update-kernel=ALL", f"--remove-args={NAME}", *added]
    with pytest.raises(KubeopsError, match="grubby has not applied it"):
        node.configure(LEGACY)


def test_a_grub_that_has_not_booted_the_node_does_not_count(node):
    node.with_grub(f"GRUB_CMDLINE_LINUX={UNIFIED}")
    seen = cgroup_version.observe(node.runner, {})
    assert (seen["tool"], seen["booted"], seen["configured"]) == ("update-grub", LEGACY, UNIFIED)
    (node.root / "cmdline").write_text("root=/dev/vda1 rw\n")
    assert cgroup_version.observe(node.runner, {})["tool"] == ""


def test_the_version_after_the_reboot(node):
    has = cgroup_version.observe(node.runner, {})["version"]
    assert not cgroup_version.require_version(node.runner, {"version": has, "parameter": UNIFIED})
    with pytest.raises(KubeopsError, match=f"has not booted with cgroup v{3 - has}. It stays cordoned"):
        cgroup_version.require_version(node.runner, {"version": 3 - has, "parameter": UNIFIED})
