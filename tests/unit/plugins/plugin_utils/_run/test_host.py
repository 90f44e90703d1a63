# SPDX-License-Identifier: GPL-3.0-or-later
"""A host's variables and files as its tasks see them."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.schema import LEFT_ALONE
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host, Templated, of_task


def action_in(directory: Path, loader: DataLoader) -> Any:
    loader.set_basedir(str(directory))
    task = SimpleNamespace(get_search_path=lambda: [str(directory)])
    return SimpleNamespace(_task=task, _loader=loader, _templar=SimpleNamespace(template=str))


@pytest.mark.parametrize("encrypted", [False, True])
def test_files_of_the_controller(tmp_path: Path, encrypted: bool) -> None:
    secrets = [("default", VaultSecret(b"password"))]
    content = VaultLib(secrets).encrypt("a key\n") if encrypted else b"a key\n"
    (tmp_path / "key").write_bytes(content)
    loader = DataLoader()
    loader.set_vault_secrets(secrets)
    assert of_task(action_in(tmp_path, loader), {}).read("key") == "a key\n"


def test_a_file_is_found_where_the_command_was_typed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "join.log").touch()
    monkeypatch.chdir(tmp_path)
    action = action_in(tmp_path / "playbooks", DataLoader())
    assert of_task(action, {}).find("join.log") == str(tmp_path / "join.log")
    with pytest.raises(AnsibleError, match="Could not find or access"):
        of_task(action, {}).find("other.log")


def test_variables_of_other_hosts_are_not_templated_as_a_whole() -> None:
    """With 1,000 hosts, each would template all the others."""
    seen: list[Any] = []
    action = SimpleNamespace(_templar=SimpleNamespace(template=lambda value: seen.append(value) or value))
    groups = {"workers": ["w1"]}
    variables = Templated(cast(Any, action), {"hostvars": {"w1": {}}, "groups": groups, "kubeops_vip": "a"})
    assert (variables["hostvars"], variables["groups"], variables["kubeops_vip"]) == ({"w1": {}}, groups, "a")
    assert seen == ["a"]


@pytest.mark.parametrize(
    ("leaving", "staying"),
    [
        ({}, ["cp1", "cp2", "cp3"]),
        ({"kubeops_leaving": ""}, ["cp1", "cp2", "cp3"]),
        ({"kubeops_leaving": ["cp1"]}, ["cp2", "cp3"]),
        ({"kubeops_leaving": "cp1, cp3"}, ["cp2"]),
        ({"kubeops_leaving": "cp"}, ["cp1", "cp2", "cp3"]),
    ],
)
def test_hosts_that_leave_are_in_no_group(leaving: dict[str, Any], staying: list[str]) -> None:
    assert Host({"groups": {"control_plane": ["cp1", "cp2", "cp3"]}, **leaving}).group("control_plane") == staying


def test_facts_are_read_without_templates() -> None:
    class HostVars(dict[str, Any]):
        def raw_get(self, host: str) -> dict[str, Any]:
            return {"ansible_facts": {"of": host}}

    assert observed.raw(HostVars(), "w1") == {"ansible_facts": {"of": "w1"}}
    assert observed.raw({"w1": {"ansible_facts": {}}}, "w1") == {"ansible_facts": {}}


def test_windows_nodes_that_ansible_cannot_reach_have_a_group_of_their_own() -> None:
    host = Host({"groups": {"windows_workers": ["win1", "win9"], LEFT_ALONE: ["win9"]}})
    assert (host.group("windows_workers"), host.group(LEFT_ALONE)) == (["win1"], ["win9"])
