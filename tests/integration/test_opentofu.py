# SPDX-License-Identifier: GPL-3.0-or-later
"""docs/opentofu.md as printed, with the real tofu. No host is contacted."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.recipes import printed
from tests.unit.docs.test_inventory_examples import preflight

pytestmark = pytest.mark.skipif(
    shutil.which("tofu") is None, reason="tofu is not installed; python3 -m tools.prerequisites installs it"
)
PAGE = "opentofu.md"
FILES = {"main.tf": "locals {", "apply.sh": "#!/bin/sh", "group_vars/all.yml": "kubeops_vip"}
W1 = '    w1  = { group = "workers", address = "192.0.2.21" }\n'
# It lists the Nodes in the file nodes. Without that file it fails, as for an unreachable API.
KUBECTL = '#!/bin/sh\ntest -f nodes || exit 1\nsed -n "s|^$5$|node/&|p" nodes\n'


def sh(directory: Path, script: str) -> subprocess.CompletedProcess[str]:
    path = os.pathsep.join([str(directory / "bin"), str(Path(sys.executable).parent), os.environ["PATH"]])
    environment = {**os.environ, "PATH": path, "TF_CLI_ARGS_apply": "-auto-approve -no-color"}
    return subprocess.run(
        ["sh", "-ec", script], cwd=directory, env=environment, text=True, check=False,
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
    )  # fmt: skip


@pytest.fixture(scope="module")
def first(tmp_path_factory: pytest.TempPathFactory) -> Path:
    directory = tmp_path_factory.mktemp("opentofu")
    for name, text in {**{name: printed(PAGE, sign) for name, sign in FILES.items()}, "bin/kubectl": KUBECTL}.items():
        (directory / name).parent.mkdir(exist_ok=True)
        (directory / name).write_text(text)
    (directory / "bin/kubectl").chmod(0o755)
    done = sh(directory, printed(PAGE, "tofu init"))
    assert done.returncode == 0 and "@control_plane:\n  |  |--cp1" in done.stdout, done.stdout
    return directory


@pytest.fixture
def project(first: Path, tmp_path: Path) -> Path:
    return shutil.copytree(first, tmp_path / "project")


def apply(project: Path, old: str = "", new: str = "", options: str = "") -> subprocess.CompletedProcess[str]:
    text = printed(PAGE, FILES["main.tf"])
    assert old in text
    (project / "main.tf").write_text(text.replace(old, new))
    return sh(project, f"sh apply.sh {options}")


def hosts(project: Path) -> dict[str, dict[str, str]]:
    groups = json.loads((project / "hosts.yml").read_text())
    return {name: variables for group in groups.values() for name, variables in group["hosts"].items()}


def test_preflight_accepts_the_inventory(first: Path, tmp_path: Path) -> None:
    preflight(first / "hosts.yml", tmp_path)


def test_a_new_node_changes_no_other_and_brings_no_secret(project: Path) -> None:
    before = hosts(project)
    with_w0 = W1 + W1.replace("w1", "w0").replace(".21", ".20").replace(" }", ', password = "correct-horse" }')
    (project / "secret.tf").write_text('output "password" {\n  value = local.nodes.w0.password\n  sensitive = true\n}')
    assert "1 added, 0 changed, 0 destroyed" in apply(project, W1, with_w0).stdout
    assert "correct-horse" in (project / "terraform.tfstate").read_text()
    assert hosts(project) == {**before, "w0": {"ansible_host": "192.0.2.20"}}


def test_a_machine_is_destroyed_only_after_its_node_has_left(project: Path) -> None:
    before, replace = hosts(project), """-replace='terraform_data.node["w1"]'"""
    assert "provisioner error" in apply(project, W1).stdout
    (project / "nodes").write_text("w1\nw2\n")
    for refused in (apply(project, W1), apply(project, options=replace)):
        assert refused.returncode and "(local-exec): Run remove_node for w1 first." in refused.stdout
    assert hosts(project) == before
    assert "0 added, 0 changed, 0 destroyed" in apply(project).stdout

    (project / "nodes").write_text("w2\n")
    assert "1 added, 0 changed, 1 destroyed" in apply(project, options=replace).stdout
    assert "0 added, 0 changed, 1 destroyed" in apply(project, W1).stdout
    assert hosts(project) == {name: before[name] for name in before if name != "w1"}


@pytest.mark.parametrize(
    ("old", "new", "options", "message"),
    [
        ('group = "control_plane"', 'group = "workers"', "", "No node is in the group control_plane"),
        (W1, W1.replace("workers", "worker"), "", "neither control_plane nor workers"),
        ('"192.0.2.21"', '""', "", "A machine has no address"),
        ('"192.0.2.21"', "null", "", "A machine has no address"),
        ("", "", "-destroy", 'Output "inventory" not found'),
    ],
    ids=["no control plane", "unknown group", "empty address", "no address", "empty state"],
)
def test_a_bad_output_leaves_the_inventory(project: Path, old: str, new: str, options: str, message: str) -> None:
    before = hosts(project)
    (project / "nodes").touch()
    done = apply(project, old, new, options)
    assert done.returncode and message in done.stdout, done.stdout
    assert hosts(project) == before
