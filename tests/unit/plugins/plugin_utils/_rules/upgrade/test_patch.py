# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of patch_nodes: which nodes it visits, its refusals, and its text."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.upgrade.assemble import Seen
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.drain.predict import Accepted
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan import document, sources
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan.decide import Change
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.upgrade import patch
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.upgrade.gates import Limits

from .test_gates import Data, dead_webhook, everything, member_down, not_ready, webhook

PACKAGES = {"change": "install 2 packages", "reason": "newer in the repositories: curl, libc6", "seconds": 90}
REBOOT = {"change": "reboot", "reason": "there is /run/reboot-required", "seconds": 120}


def one_by_one(hop: Any) -> list[list[str]]:
    return [[name] for name in hop.nodes]


def planned(work: patch.Work, cluster: Data, nodes: Data, **skip: str) -> patch.PatchPlan:
    reasons = {rule.replace("__", "."): reason for rule, reason in skip.items()}
    for node in nodes.values():
        node["binaries"].setdefault("kubelet", "v1.35.6")
    return patch.plan(Seen(cluster, nodes), work, patch.Options(Limits({}), reasons, one_by_one, Accepted()))


def test_only_nodes_that_need_something_have_a_turn() -> None:
    """Control planes first, and the leader of etcd, cp1, last of them."""
    made = planned({"w1": [PACKAGES], "cp1": [PACKAGES, REBOOT], "cp2": [REBOOT], "cp3": []}, *everything())
    found = made.as_dict()
    assert found["allowed"]
    assert found["road"]["hops"][0]["kubelets"] == ["cp2", "cp1", "w1"]
    assert found["disruption"]["seconds"] == 120 + 210 + 90
    assert "  w1: about 2 min, pods evicted: 7" in found["table"]
    assert "    reboot: there is /run/reboot-required" in found["table"]
    change = Change("patch_nodes", "w1", PACKAGES["change"], PACKAGES["reason"], 90)
    assert list(sources.of_upgrade(found))[-1] == change


def test_nothing_to_do() -> None:
    found = planned(dict.fromkeys(("cp1", "w1"), ()), *everything()).as_dict()
    assert (found["road"]["hops"], found["changes"], found["table"]) == ([], [], "")


@pytest.mark.parametrize(
    ("work", "told"), [([], "It is unknown whether prod needs patch_nodes: "), ([REBOOT], "1 change, about 2 min; ")]
)
def test_unknown_packages_are_reported_and_drain_nothing(work: list[Data], told: str) -> None:
    unknown = {"stage": "unknown", "change": "look for package updates", "reason": "no source", "drift": False}
    found = planned({"cp1": work, "w1": [unknown]}, *everything()).as_dict()
    assert found["disruption"]["nodes_drained"] == ["cp1"] * len(work)
    plan = document.Document("patch_nodes", "prod", "", ("cp1", "w1"), tuple(sources.of_upgrade(found)))
    assert f"{told}could not look for package updates on w1 (w1: no source)" in document.summary(plan)
    assert len(plan.to_approve) == len(work)


@pytest.mark.parametrize(
    ("fault", "rule"),
    [
        (not_ready, "gate.nodes"),
        (member_down, "gate.quorum"),
        (member_down, "gate.etcd"),
        (dead_webhook, "gate.webhooks"),
    ],
)
def test_the_rules_of_upgrades_refuse_it(fault: Any, rule: str) -> None:
    cluster, nodes = everything()
    fault(cluster, nodes)
    work = {"cp1": [REBOOT]}
    made = planned(work, cluster, nodes)
    assert rule in [entry.rule for entry in made.errors]
    assert f"error    {rule}" in made.as_dict()["table"]
    assert rule not in [entry.rule for entry in planned(work, cluster, nodes, gate="tonight it may").errors]


def test_what_kubeadm_would_write_does_not_matter() -> None:
    cluster, nodes = everything()
    nodes["cp1"]["drift"] = {"kube-scheduler": "a diff"}
    assert planned({"cp1": [REBOOT]}, cluster, nodes).errors == []


def test_a_webhook_that_works_is_no_warning_without_a_new_version() -> None:
    cluster, nodes = everything()
    webhook(cluster, nodes)
    assert {entry.status for entry in planned({"cp1": [REBOOT]}, cluster, nodes).verdicts} == {"ok"}


@pytest.mark.parametrize(
    ("node", "installed", "server", "refused"),
    [
        ("w1", "v1.35.6", "", False),
        ("w1", "v1.36.3", "", True),
        ("cp2", "v1.35.6", "v1.36.3", True),
        ("cp2", "v1.35.6", "v1.35.6", False),
    ],
)
def test_a_reboot_ends_no_upgrade(node: str, installed: str, server: str, refused: bool) -> None:
    """Neither the kubelet that waits for its restart, nor one that is older than its API server."""
    cluster, nodes = everything()
    nodes[node]["binaries"]["kubelet"] = installed
    if server:
        cluster["api_servers"][node] = server
    made = planned({node: [REBOOT]}, cluster, nodes, gate="no reason")
    assert [entry.rule for entry in made.errors] == ["upgrade_begun"] * refused


def test_nodes_that_answer_without_a_cluster() -> None:
    __, nodes = everything()
    wanted = patch.Options(Limits({}), {}, lambda hop: [])
    made = patch.plan_without_cluster(Seen({}, nodes), "no API server answers", wanted)
    assert [entry.rule for entry in made.errors] == ["cluster"]
    assert "no API server answers" in made.as_dict()["table"]
