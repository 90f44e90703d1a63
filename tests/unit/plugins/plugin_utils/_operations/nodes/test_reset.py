# SPDX-License-Identifier: GPL-3.0-or-later
"""Which machines may be cleaned, and what has to be saved before a cluster is deleted."""

from __future__ import annotations

from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.nodes import reset
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tests.etcd_hosts import refused, seen_by, with_results

DATA = {"plan": [{"action": "delete", "target": "/var/lib/etcd/member", "reason": ""}]}


def machine(
    host: str = "w1", nodes: tuple[str, ...] = ("cp1", "w2"), confirm: str = "prod", **markers: bool | None
) -> Host:
    known = {"node_registered": None, "etcd_member": None, "etcd_data": False, **markers}
    facts = {observed.FACT: observed.stamped({"kubernetes": {"node_name": "", "markers": known}})}
    return seen_by(
        "reset_node",
        {host: {"ansible_facts": facts}},
        identity={"text": "the cluster prod (API https://192.0.2.9:8443)", "nodes": list(nodes)},
        kubeops_cluster_name="prod",
        kubeops_confirm=confirm,
    )


def refuse_node(here: Host, **etcd_status: Any) -> None:
    reset.refuse_node(here, cluster=here["identity"], etcd_status=etcd_status)


@pytest.mark.parametrize(
    ("seen", "message"),
    [
        (machine(), ""),
        (machine(nodes=()), ""),
        (machine(node_registered=False, etcd_member=False, etcd_data=True), ""),
        (machine(confirm=""), "run with -e kubeops_confirm=prod"),
        (machine(confirm="test"), 'kubeops_confirm is "test"'),
        (machine(nodes=("cp1", "w1")), "run the playbook remove_node"),
        (machine(nodes=("w1",)), "run the playbook reset_cluster.*the cluster's only node"),
        # Its kubelet is that of another cluster than the inventory's.
        (machine(node_registered=True), "its Node object exists.*run the playbook remove_node"),
        (machine(etcd_member=True, etcd_data=True), "it is an etcd member.*run the playbook remove_node"),
        (machine(nodes=(), etcd_data=True), "no API server is responding.*playbook rescue_etcd"),
    ],
)
def test_a_member_of_a_cluster_that_works_is_not_cleaned(seen: Host, message: str) -> None:
    with refused(message):
        refuse_node(seen)


@pytest.mark.parametrize(
    ("balancers", "message"),
    [(["w1"], "only load balancer.*group load_balancers"), (["w1", "lb2"], ""), (["lb2"], "")],
)
def test_the_last_load_balancer_stays(balancers: list[str], message: str) -> None:
    seen = machine()
    groups = {**seen.variables["groups"], "load_balancers": balancers}
    with refused(message):
        refuse_node(Host({**seen.variables, "groups": groups}))


@pytest.mark.parametrize(
    ("asked", "message"),
    [
        ({"members": ["e1", "e2", "e3"], "quorum_lost": False}, "other members are e2, e3.*name=e1"),
        ({"members": ["e1", "e2", "e3"], "quorum_lost": True}, ""),
        ({"members": ["e1"], "quorum_lost": False}, ""),
        ({"failed": True, "msg": "nobody answers"}, ""),
    ],
)
def test_a_member_of_an_external_etcd_leaves_first(asked: dict[str, Any], message: str) -> None:
    with refused(message):
        refuse_node(machine("e1"), **asked)


@pytest.mark.parametrize(
    ("given", "message"),
    [
        ({"kubeops_confirm": "prod"}, ""),
        ({"ansible_check_mode": True}, ""),
        ({"kubeops_confirm": "kubernetes"}, "this is the cluster prod.*kubeops_confirm=prod"),
        ({"kubeops_confirm": "prod", "ansible_play_hosts_all": ["cp1"]}, "excludes w1.*without --limit"),
    ],
)
def test_a_cluster_goes_as_a_whole_and_by_its_name(given: dict[str, Any], message: str) -> None:
    known = {"ansible_play_hosts_all": ["cp1", "w1"], "kubeops_cluster_name": "prod"}
    hosts: dict[str, dict[str, Any]] = {"cp1": {}, "w1": {}}
    with refused(message):
        reset.refuse_cluster(seen_by("reset_node", hosts, **{**known, **given}), cluster={"text": "the cluster prod"})


@pytest.mark.parametrize(
    ("plans", "given", "needed"),
    [
        ({"cp1": DATA, "cp2": DATA}, {}, True),
        ({"cp1": {"plan": []}, "cp2": DATA}, {}, True),
        ({"cp1": {"plan": []}, "cp2": {}}, {}, False),
        ({"cp1": DATA}, {"reset_cluster_snapshot": "false"}, False),
        ({"cp1": {"plan": []}, "w1": DATA}, {}, False),
    ],
)
def test_data_is_saved_where_there_is_any(plans: dict[str, Any], given: dict[str, Any], needed: bool) -> None:
    hosts = {name: {"resets": plan} for name, plan in plans.items()}
    assert with_results(reset.last_snapshot, seen_by("reset_node", hosts, **given), "resets")["needed"] is needed


@pytest.mark.parametrize(
    ("hours", "cluster", "message"),
    [
        (0, "prod", ""),
        (23, "prod", ""),
        (25, "prod", "cp1: no member answers.*reset_cluster_snapshot=false"),
        (0, "test", "cp1: no member answers"),
    ],
)
def test_nothing_is_deleted_without_a_last_snapshot(tmp_path: Path, hours: int, cluster: str, message: str) -> None:
    taken_at = clock.now() - timedelta(hours=hours)
    (tmp_path / f"etcd-{cluster}-{taken_at:%Y%m%dT%H%M%SZ}-manual.db").touch()
    hosts = {"cp1": {"failures": {"msg": "no member answers"}}, "cp2": {}}
    given = {"etcd_backup_controller_directory": str(tmp_path), "kubeops_cluster_name": "prod"}
    here = seen_by("reset_node", hosts, ansible_play_hosts_all=[*hosts], **given)
    with refused(message):
        with_results(reset.refuse_unsaved, here, "failures", "disks")


@pytest.mark.parametrize("outcome", ["failed", "unreachable", "saved"])
@pytest.mark.parametrize(("stored", "on_disk"), [("a", "a"), ("a", "b"), ("a", ""), ("", "b"), ("", "")])
def test_the_snapshot_of_a_namesake_is_not_the_last_one(
    tmp_path: Path, stored: str, on_disk: str, outcome: str
) -> None:
    path = tmp_path / f"etcd-kubernetes-{clock.now():%Y%m%dT%H%M%SZ}-manual.db"
    path.touch()
    Path(f"{path}.json").write_text(f'{{"kubernetes_uid": "{stored}"}}')
    first = {"failures": {"msg": "disk full"}} if outcome == "failed" else {}
    hosts = {"cp1": first, "cp2": {"disks": {"data": {"kubernetes_uid": on_disk}}}}
    play = {"ansible_play_hosts_all": [*hosts], "ansible_play_hosts": ["cp2"] if outcome == "unreachable" else [*hosts]}
    here = seen_by("reset_node", hosts, etcd_backup_controller_directory=str(tmp_path), **play)
    with refused("" if stored == on_disk or outcome == "saved" else "cp1.*may be from another cluster"):
        with_results(reset.refuse_unsaved, here, "failures", "disks")


def test_machines_that_did_not_answer_are_named() -> None:
    hosts: dict[str, dict[str, Any]] = {"cp1": {}, "w1": {}}
    host = seen_by("reset_node", hosts, ansible_play_hosts=["cp1"], ansible_play_hosts_all=[*hosts])
    line = reset.skipped_hosts(host)["line"]
    assert "w1" in line
    assert "cp1" not in line
