# SPDX-License-Identifier: GPL-3.0-or-later
"""What is compared on a live cluster, and what else sends a host through its roles."""

from __future__ import annotations

from types import ModuleType
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations import comparison, registry
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.step import COLLECTION

from tools import paths

FACTS = {
    "kubernetes": {"state": "complete"},
    "runtime": {"name": "containerd", "managed": True},
    "binaries": {
        "containerd": {"path": "/usr/local/bin/containerd", "version": "2.1.0"},
        "crio": {"path": "/bin/crio"},
    },
}
VARIABLES = {
    "inventory_hostname": "w1",
    "groups": {"control_plane": ["cp1"], "workers": ["w1"], "load_balancers": ["lb1"]},
    "kubeops_container_runtime": "containerd",
    "kubeops_container_runtime_version": "",
    "container_runtime_adopt": False,
}
OTHERS = {"runtime": {"name": "containerd", "managed": False}}


@pytest.mark.parametrize(
    ("facts", "given", "reason"),
    [
        ({}, {}, ""),
        ({}, {"kubeops_container_runtime": "crio"}, "the container runtime of a joined node cannot be replaced"),
        (OTHERS, {}, ""),
        (
            OTHERS,
            {"kubeops_registry_auth": {"r.example": {}}},
            "kubeops_registry_auth would overwrite the externally managed",
        ),
    ],
)
def test_what_only_the_roles_look_into(facts: dict[str, Any], given: dict[str, Any], reason: str) -> None:
    seen = {"kubeops_node": {**observed.stamped(FACTS), **facts}}
    found = list(comparison.not_compared(Host({**VARIABLES, "ansible_facts": seen, **given})))
    assert len(found) == bool(reason)
    assert reason in "".join(found)


def test_a_load_balancer_is_asked_for_nothing_that_no_play_does_there() -> None:
    host = Host({**VARIABLES, "inventory_hostname": "lb1", "kubeops_load_balancer": "external", "kubeops_vip": ""})
    assert not list(comparison.of_host(host))


def test_create_cluster_does_what_the_cluster_as_a_whole_lacks() -> None:
    """Also where no host has anything else to do."""
    plays = yaml.safe_load((paths.ROOT / "playbooks/create_cluster.yml").read_text())
    whole = [play for play in plays if "'if_anything_changes'" in str(play.get("hosts"))]
    tasks = [task for play in whole for task in play.get("tasks", ())]
    imports = [one for task in tasks if (one := task.get("ansible.builtin.import_role"))]
    done = {one["name"] for one in imports if "tasks_from" not in one}
    done |= {registry.step_of(one["function"]) for task in tasks if (one := task.get("kubeops.cluster.node_step"))}
    compared = {name: step for name, step in comparison.CLUSTER_STEPS.items() if step.compared}
    assert not [name for name, step in compared.items() if not {step, COLLECTION + step.role} & done]


def test_every_compared_step_has_a_place_in_the_order() -> None:
    assert sorted(comparison.ORDER) == sorted(name for name, step in registry.STEPS.items() if step.compared)


def test_two_files_cannot_declare_the_same_name() -> None:
    files = [ModuleType("first"), ModuleType("second")]
    for file in files:
        file.STEPS = {"same": len}
    with pytest.raises(ValueError, match="second declares the step same"):
        registry.collect(files)
