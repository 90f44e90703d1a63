# SPDX-License-Identifier: GPL-3.0-or-later
"""An inventory is written once, as people write one, and Ansible reads the same out of it."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.vars.manager import VariableManager
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.adoption import Adopted, Setting
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.adopt import inventory_files

FILES = {"hosts.yml": "all: {}\n", "group_vars/all.yml": "a: 1\n"}


class Tagged(str):
    """As Ansible hands on text since core 2.19."""

    __slots__ = ()


def test_ansible_reads_what_was_written(tmp_path: Path) -> None:
    """Also what looks like a template, or like another type."""
    flags = {"v": "2", "template": "{{ nothing }}", "profiling": "false", "long": "a " * 100}
    settings = [
        Setting("kubeops_version", "1.36.3", "Why. " * 40), Setting("kubeops_api_server_extra_args", flags),
        Setting("kubeops_manual_settings", "keep", "An offer", offered=True),
        Setting("kubeops_registry_auth", None, "No"),
    ]  # fmt: skip
    found = Adopted({"control_plane": {"cp1": {"ansible_host": "192.0.2.1", "kubeops_node_taints": []}}}, settings)
    files = inventory_files.texts(found, {"ansible_user": Tagged("admin")})
    assert inventory_files.write(tmp_path / "a" / "prod", files, check=False)

    loader = DataLoader()
    inventory = InventoryManager(loader=loader, sources=[str(tmp_path / "a" / "prod")])
    host = inventory.groups["control_plane"].get_hosts()[0]
    variables = VariableManager(loader=loader, inventory=inventory).get_vars(host=host)
    wanted: dict[str, Any] = {
        "ansible_user": "admin", "ansible_host": "192.0.2.1", "kubeops_node_taints": [], "kubeops_version": "1.36.3",
        "kubeops_api_server_extra_args": flags,
    }  # fmt: skip
    assert {name: variables.get(name) for name in wanted} == wanted
    assert not {"kubeops_manual_settings", "kubeops_registry_auth"} & {*variables}
    assert all(len(line) <= 120 for line in files["group_vars/all.yml"].splitlines())


def test_it_is_written_once(tmp_path: Path) -> None:
    directory = tmp_path / "prod"
    assert inventory_files.write(directory, FILES, check=True) and not directory.exists()
    directory.mkdir()
    assert inventory_files.write(directory, FILES, check=False), "an empty directory has no inventory"
    assert not inventory_files.write(directory, FILES, check=False)
    assert [path.name for path in tmp_path.iterdir()] == ["prod"]


@pytest.mark.parametrize("name", ["hosts.yml", "hosts.ini"])
def test_another_one_is_never_overwritten(name: str, tmp_path: Path) -> None:
    (tmp_path / name).write_text("mine\n")
    with pytest.raises(Refusal, match=r"\+a: 1"):
        inventory_files.write(tmp_path, FILES, check=False)
    assert [(path.name, path.read_text()) for path in tmp_path.iterdir()] == [(name, "mine\n")]


def test_the_difference_hides_what_the_user_added(tmp_path: Path) -> None:
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "group_vars/all.yml").write_text("password: hush\na: 2\nkey: |\n  hush\n")
    with pytest.raises(Refusal, match=r"-password: \(hidden\)\n-a: 2") as refusal:
        inventory_files.write(tmp_path, FILES, check=False)
    assert "hush" not in str(refusal.value)
