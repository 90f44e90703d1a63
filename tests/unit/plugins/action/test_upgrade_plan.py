# SPDX-License-Identifier: GPL-3.0-or-later
"""What the operator gives is judged before anything else."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.action import upgrade_plan
from ansible_collections.kubeops.cluster.plugins.module_utils._version.upgrade_path import ComponentUpgrade, Hop
from ansible_collections.kubeops.cluster.plugins.module_utils._version.version import KubeVersion

HOSTS = ["cp1", "w1", "w2"]


@pytest.mark.parametrize(
    ("groups", "message"),
    [
        ([], ""),
        ([{"name": "gpu", "hosts": ["w1", "w2"]}], ""),
        ([{"name": "gpu", "hosts": ["w1", "w22"]}], "group gpu: the inventory has no host w22"),
        ([{"hosts": ["w22"]}], "group without a name: the inventory has no host w22"),
        ([{"name": "gpu", "hosts": "w1"}], "group gpu: hosts is 'w1', but must be a list of hosts"),
    ],
)
def test_groups(groups: list[dict[str, Any]], message: str) -> None:
    if not message:
        upgrade_plan.require_known(groups, HOSTS)
        return
    with pytest.raises(ValueError, match=message):
        upgrade_plan.require_known(groups, HOSTS)


def test_hosts_that_are_no_node_or_do_not_answer() -> None:
    names = {"cp1": "cp1", "w1": "worker-1", "w9": ""}
    variables = {
        "ansible_play_hosts_all": [*names, "w2"],
        "ansible_play_hosts": [*names],
        "hostvars": {host: {"ansible_facts": {"kubeops_upgrade": {"name": name}}} for host, name in names.items()},
    }
    seen = upgrade_plan.observed(variables, {}, {})
    assert (list(seen.nodes), seen.unreachable, seen.unjoined) == (["cp1", "worker-1"], ("w2",), ("w9",))


def test_a_worker_that_is_down_is_no_part_of_the_plan() -> None:
    facts = {"ansible_facts": {"kubeops_upgrade": {"name": "cp1"}}}
    variables = {
        "ansible_play_hosts_all": ["cp1", "w1", "w2"],
        "ansible_play_hosts": ["cp1"],
        "hostvars": {"cp1": facts, "w1": {"kubeops_node_name": "worker-1"}},
    }
    cluster = {"nodes": [{"name": name, "version": "v1.35.6"} for name in ("cp1", "worker-1", "w2")]}
    seen = upgrade_plan.observed(variables, cluster, upgrade_plan.down(variables, {"down": ["w1"]}))
    assert (seen.down, seen.unreachable, seen.unobserved) == ({"worker-1": "v1.35.6"}, ("w2",), ["w2"])


def test_windows_workers_come_last_in_batches_of_their_own() -> None:
    here = ["cp1", "win1", "w1", "win2", "w2"]
    variables = {
        "ansible_play_hosts_all": here,
        "ansible_play_hosts": here,
        "hostvars": {host: {"ansible_facts": {"kubeops_upgrade": {"name": host}}} for host in here},
        "groups": {"control_plane": ["cp1"], "workers": ["w1", "w2"], "windows_workers": ["win1", "win2"]},
    }
    version = KubeVersion.parse("1.36.3")
    steps = tuple(ComponentUpgrade("kubelets", name, "kubelet", None, version, "") for name in here[1:])
    given = {"workers_at_once": 3, "max_unavailable": 0, "canary": 0, "groups": []}
    order = upgrade_plan.ordering(variables, given)(Hop("minor", version, version, steps))
    assert order["groups"] == [
        {"name": "workers", "batches": [["w1", "w2"]]},
        {"name": "windows_workers", "batches": [["win1", "win2"]]},
    ]


def test_the_order_is_that_of_the_nodes_that_are_there() -> None:
    """Of five workers 40 % may be away, whoever fails later. w8 is out of reach, and w9 no node yet."""
    workers = [f"w{number}" for number in range(1, 6)]
    here = ["cp1", *workers, "w9"]
    names = {**{host: f"node-{host}" for host in here}, "w9": ""}
    variables = {
        "ansible_play_hosts_all": [*here, "w8"],
        "ansible_play_hosts": here,
        "hostvars": {host: {"ansible_facts": {"kubeops_upgrade": {"name": name}}} for host, name in names.items()},
        "groups": {"control_plane": ["cp1"]},
    }
    version = KubeVersion.parse("1.36.3")
    steps = tuple(
        ComponentUpgrade("kubelets", f"node-{name}", "kubelet", None, version, "") for name in [*workers, "w8"]
    )
    given = {"workers_at_once": 1, "max_unavailable": "40%", "canary": 0, "groups": []}
    order = upgrade_plan.ordering(variables, given)(Hop("minor", version, version, steps))
    assert (order["most"], order["left_out"]) == (2, ["node-w8"])
    assert order["batches"] == [[worker] for worker in workers]
