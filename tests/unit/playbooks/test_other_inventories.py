# SPDX-License-Identifier: GPL-3.0-or-later
"""Every playbook begins its work with the groups of Kubespray, and refuses groups without hosts."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import groups
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.etcd_group import etcd_group
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory import rules_playbook
from jinja2.nativetypes import NativeEnvironment

from tools import paths

# They work on the controller, whatever the inventory has.
WITHOUT_HOSTS = ("build_bundle", "check_fleet", "configure_awx")
PLAYBOOKS = [path for path in sorted((paths.ROOT / "playbooks").glob("*.yml")) if path.stem not in WITHOUT_HOSTS]
CONTROL_PLANES, NODES = ["node1", "node2", "node3"], ["node4", "node5"]
KUBESPRAY = {
    "all": [*CONTROL_PLANES, *NODES],
    "kube_control_plane": CONTROL_PLANES,
    "etcd": CONTROL_PLANES,
    "kube_node": NODES,
}


def rendered(value: Any, given: dict[str, list[str]]) -> Any:
    if isinstance(value, list):
        return [rendered(item, given) for item in value]
    jinja = NativeEnvironment()
    jinja.filters["kubeops.cluster.etcd_group"] = etcd_group
    return jinja.from_string(value).render(groups=given) if isinstance(value, str) else value


def refusals(playbook: Path, given: dict[str, list[str]]) -> list[str]:
    """Rules that stop the playbook before it asks any host."""
    asked = {name: rendered(value, given) for name, value in yaml.safe_load(playbook.read_text())[0]["vars"].items()}
    run = rules_playbook.Run(
        needs=asked["playbook_needs"], requires=asked.get("playbook_requires", ()), hosts=given["all"]
    )
    return [one.rule for one in rules_playbook.check(Inventory(given, {}), run) if one.level == "error"]


@pytest.mark.parametrize("playbook", PLAYBOOKS, ids=lambda path: path.stem)
def test_groups_of_kubespray(playbook: Path) -> None:
    new = groups.joining(KUBESPRAY, groups.translation(KUBESPRAY, {}), {})
    assert refusals(playbook, groups.joined(KUBESPRAY, new)) == []


@pytest.mark.parametrize("playbook", PLAYBOOKS, ids=lambda path: path.stem)
def test_empty_groups(playbook: Path) -> None:
    """As in Kubespray's sample, where all hosts are comments."""
    assert refusals(playbook, {name: [] for name in KUBESPRAY}) == ["groups.no_control_plane"]
