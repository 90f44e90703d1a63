# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a removal, also for unreachable hosts, and what is undone after a failure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import dropwhile, groupby
from pathlib import Path
from typing import Any

import pytest

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import Rehearsal

GROUPS = {"control_plane": ["cp1", "cp2", "cp3"], "workers": ["w1"]}
SEEN = {
    "run": "THIS RUN",
    "kubernetes": {"cluster_ca": "ours", "kubelet_healthy": True},
    "binaries": {"haproxy": {"path": "/usr/sbin/haproxy"}},
}
# Run by a control plane that stays.
ELSEWHERE = (
    "reset_node",
    "cluster_identity",
    "preflight",
    "cluster_facts",
    "node_drain",
    "node_registration",
    "submit_plan",
)
WATCHED = {
    "load_balancer_server", "node_drain", "static_pods", "etcd_member", "node_registration", "reset_node",
    "load_balancer",
}  # fmt: skip


def cluster(off: Sequence[str]) -> dict[str, Any]:
    """What cluster_facts tells."""
    nodes = [{"name": name, "ready": name not in off, "roles": ["control-plane"]} for name in GROUPS["control_plane"]]
    members = [
        {"id": f"id-{node['name']}", "name": node["name"], "healthy": node["ready"], "works": node["ready"]}
        for node in nodes
    ]
    same = {"peer_urls": [], "client_urls": [], "is_learner": False}
    return {
        "nodes": [*nodes, {"name": "w1", "ready": "w1" not in off, "roles": []}],
        "endpoint": "10.0.0.100:8443",
        "etcd_members": [{**member, **same} for member in members],
    }


def stage(directory: Path, off: Sequence[str] = (), **answers: Mapping[str, Any]) -> Rehearsal:
    """Three control planes and a worker. Machines in off do not answer."""
    told = {
        "cluster_identity": {"text": "the cluster kubernetes"},
        "node_facts": {"ansible_facts": {"kubeops_node": SEEN}},
        "cluster_facts": {"ansible_facts": {"kubeops_cluster": cluster(off)}, "control_plane": "cp3"},
        "reset_node": {"plan": ["delete"]},
        **answers,
    }
    return Rehearsal(directory, GROUPS, off, told, ELSEWHERE)


def removed(scene: Rehearsal, names: str, **variables: Any) -> Any:
    role = {"include_role": {"name": "kubeops.cluster.remove_node"}}
    given = {"kubeops_leaving": names, "kubeops_confirm": "kubernetes", "kubeops_version": "1.36.3", **variables}
    return scene.run([role], **given)


def course(scene: Rehearsal) -> list[str]:
    """What came after the plan: module, host and state. The load balancers act at the same time."""
    first = next(place for place, call in enumerate(scene.calls) if call.module == "submit_plan")
    calls = [call for call in scene.calls[first:] if call.module in WATCHED]
    calls = list(dropwhile(lambda call: call.module == "reset_node", calls))  # it first keeps the newest backup
    lines = [f"{call.module} {call.host} {call.asked.get('state', '')}".strip() for call in calls]
    rounds = groupby(lines, lambda line: line.split()[-1] if line.startswith("load_balancer_server ") else line)
    lines = [line for __, parallel in rounds for line in sorted(parallel)]
    together = sorted(line for line in lines if line.startswith("load_balancer "))
    return [*(line for line in lines if line not in together), *together]


OUT = [f"load_balancer_server {name} drain" for name in ("cp1", "cp2", "cp3")]
WORKS = [
    "node_drain cp1 cordoned",
    *OUT,
    "static_pods cp1 withdrawn",
    "node_drain cp1",
    "node_registration cp1",  # in check mode, to wait for volumes
    "static_pods cp1 stopped",
    "etcd_member cp3 absent",
    "node_registration cp1",
    "reset_node cp1",
    "load_balancer cp2",
    "load_balancer cp3",
]
# The worker first: it counts for no quorum.
TWO = [
    "node_drain cp1 cordoned",
    "node_drain w1",
    "node_registration w1",
    "reset_node w1",
    "etcd_member cp3 absent",
    "node_registration cp1",
    "load_balancer cp2",
    "load_balancer cp3",
]


@pytest.mark.parametrize(
    ("names", "off", "calls", "said"),
    [
        ("cp1", [], WORKS, "delete these hosts from the inventory: cp1."),
        pytest.param("cp1,w1", ["cp1"], TWO, "cp1 was unreachable, so the machine was not reset.", marks=FULL_ONLY),
    ],
    ids=["alive", "dead, and a worker"],
)
def test_a_removal(tmp_path: Path, names: str, off: list[str], calls: list[str], said: str) -> None:
    scene = stage(tmp_path, off)
    run = removed(scene, names)
    assert run.returncode == 0, run.stdout
    assert course(scene) == calls
    assert said in " ".join(run.stdout.split())


UNDONE = [f"load_balancer_server {name} ready" for name in ("cp1", "cp2", "cp3")]
BACK = [
    "static_pods cp1 started",
    "static_pods cp1 verified",
    *UNDONE,
    "node_drain cp1 schedulable",
]


@pytest.mark.parametrize(
    ("failing", "calls"),
    [
        pytest.param("load_balancer_server", [*WORKS[:4], *UNDONE, *BACK], marks=FULL_ONLY),
        ("etcd_member", [*WORKS[:9], *BACK]),
    ],
)
def test_a_node_that_cannot_leave_serves_again(tmp_path: Path, failing: str, calls: list[str]) -> None:
    scene = stage(tmp_path, **{failing: {"failed": True, "msg": "there is no way."}})
    run = removed(scene, "cp1")
    assert run.returncode != 0
    said = " ".join(run.stdout.split())
    assert "cp1 is still part of the cluster." in said.partition("Report the failure")[2], said
    assert "Nothing more was done, because cp1 failed" in said, said
    assert course(scene) == calls


UNREACHABLE = {"unreachable": True, "msg": "no route to host"}


def undone(scene: Rehearsal) -> list[str]:
    """The course of a removal of cp1 that fails, and says so."""
    run = removed(scene, "cp1")
    assert run.returncode != 0
    assert "cp1 is still part of the cluster." in " ".join(run.stdout.split()), run.stdout
    return course(scene)


@FULL_ONLY
def test_an_unreachable_etcd_delegate_is_a_failure(tmp_path: Path) -> None:
    assert undone(stage(tmp_path, etcd_member=UNREACHABLE))[-len(BACK) :] == BACK


@FULL_ONLY
def test_a_node_that_a_killed_run_left_not_ready_serves_again(tmp_path: Path) -> None:
    facts = {"ansible_facts": {"kubeops_cluster": cluster(["cp1"])}, "control_plane": "cp3"}
    scene = stage(tmp_path, cluster_facts=facts, etcd_member={"failed": True})
    assert undone(scene) == ["etcd_member cp3 absent", "static_pods cp1 started", "node_drain cp1 schedulable"]
    assert scene.calls[-1].asked["batches"] == [["cp1"]]


@FULL_ONLY
@pytest.mark.parametrize(("fault", "failing"), [(UNREACHABLE, "etcd_member"), ({"failed": True}, "static_pods")])
def test_a_broken_node_does_not_stop_the_undo(tmp_path: Path, fault: dict[str, Any], failing: str) -> None:
    answers = {failing: {"failed": True}, "static_pods": fault}
    calls = undone(stage(tmp_path, (), **answers))
    assert calls[-len(BACK) :] == BACK
    assert ("etcd_member cp3 absent" in calls) == (failing == "etcd_member")


@pytest.mark.parametrize("external", [True, False])
@FULL_ONLY
def test_a_failed_node_deletion_is_undone_unless_a_member_was_removed(tmp_path: Path, external: bool) -> None:
    seen = {**cluster(()), **({"etcd_members": []} if external else {})}
    facts = {"ansible_facts": {"kubeops_cluster": seen}, "control_plane": "cp3"}
    scene = stage(tmp_path, cluster_facts=facts, node_registration={"for_real": {"failed": True}})
    assert removed(scene, "cp1").returncode != 0
    calls = course(scene)
    assert calls[calls.index("static_pods cp1 stopped") + 1 :] == (
        ["node_registration cp1", *BACK] if external else ["etcd_member cp3 absent", "node_registration cp1"]
    )
