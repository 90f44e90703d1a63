# SPDX-License-Identifier: GPL-3.0-or-later
"""What of a login gets into the inventory, and who is asked."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.action import cluster_inventory

from tests import migrations
from tests.unit.plugins.plugin_utils._inventory.test_adoption import Recorded


def run(monkeypatch: pytest.MonkeyPatch, answer: dict[str, Any], dest: Path, become: bool = False) -> dict[str, Any]:
    """As for -u admin --private-key key, with a password in the inventory."""
    asked: dict[str, Any] = {}

    def control_planes(_action: Any, variables: dict[str, Any]) -> Any:
        asked.update(variables["groups"])
        responding = "cp1.example.com" if "live" in answer else ""
        return SimpleNamespace(run=lambda *_: (responding, answer), run_on=lambda *_: answer)

    options = {"remote_user": "admin", "private_key_file": "key"}
    monkeypatch.setattr(cluster_inventory, "ControlPlanes", control_planes)
    monkeypatch.setattr(cluster_inventory.ActionBase, "run", lambda *_: {})
    monkeypatch.setattr(cluster_inventory.context, "CLIARGS", options)
    action = object.__new__(cluster_inventory.ActionModule)
    action._templar = SimpleNamespace(template=lambda value: value)
    action._task = SimpleNamespace(args={"dest": str(dest)}, become=become, check_mode=False)
    monkeypatch.setattr(
        action, "validate_argument_spec", lambda _spec: (None, {"dest": str(dest), "source": "cluster"})
    )
    host = {"inventory_hostname": "cp1.example.com", "ansible_password": "secret", "ansible_port": 2222}
    names = ["cp1.example.com"]
    result = action.run(
        task_vars={"ansible_play_hosts": names, "groups": {"all": names}, "hostvars": {"cp1.example.com": host}}
    )
    assert asked["control_plane"] == names, "no groups are needed"
    return result


def test_the_login_is_kept_without_its_secrets(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    result = run(monkeypatch, Recorded.of("defaults").seen, tmp_path / "prod", become=True)
    assert (result["changed"], result["control_plane"]) == (True, "cp1.example.com")
    text = (tmp_path / "prod/group_vars/all.yml").read_text()
    login = {name: value for name, value in yaml.safe_load(text).items() if name.startswith("ansible_")}
    assert login == {
        "ansible_port": 2222, "ansible_user": "admin", "ansible_ssh_private_key_file": "key", "ansible_become": True
    }  # fmt: skip
    hosts = yaml.safe_load((tmp_path / "prod/hosts.yml").read_text())["all"]["children"]
    assert hosts["control_plane"]["hosts"]["cp1"] == {
        "ansible_host": "cp1.example.com", "kubeops_node_ip": "192.0.2.11"
    }  # fmt: skip


def test_a_cluster_in_a_migration_is_not_adopted(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    seen = Recorded.of("defaults").seen
    live = {**seen["live"], "migration": migrations.record(network=migrations.TO_CALICO)}
    result = run(monkeypatch, {**seen, "live": live}, tmp_path / "prod")
    assert (result["rule"], "from flannel to calico" in result["msg"]) == ("migration.unfinished", True)
    assert not list(tmp_path.iterdir())


def test_a_host_without_a_cluster(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    result = run(monkeypatch, {"failed": True, "msg": "nobody", "seen": "it is no control plane."}, tmp_path / "prod")
    assert result["failed"] and "Seen: it is no control plane. Fix: give the address of a healthy" in result["msg"]
    assert not list(tmp_path.iterdir())


def test_a_control_plane_that_is_down_gets_an_inventory_for_its_repair(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    down, hosts = (
        {"failed": True, "msg": "nobody", "seen": "not ready", "node": "master"},
        tmp_path / "prod-repair/hosts.yml",
    )
    result = run(monkeypatch, down, tmp_path / "prod")
    assert result["msg"].endswith(f"-i {hosts.parent} -u admin --private-key key kubeops.cluster.diagnose_cluster")
    written = yaml.safe_load(hosts.read_text())["all"]["children"]["control_plane"]["hosts"]
    assert (list(written), written["master"]["ansible_host"]) == (["master"], "cp1.example.com")
    assert "secret" not in hosts.read_text()
    hosts.write_text("completed by the user")
    assert run(monkeypatch, down, tmp_path / "prod")["msg"] == result["msg"]
    assert (hosts.read_text(), (tmp_path / "prod").exists()) == ("completed by the user", False)
