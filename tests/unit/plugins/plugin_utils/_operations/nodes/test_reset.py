# SPDX-License-Identifier: GPL-3.0-or-later
"""Which machines may be cleaned, and what has to be saved before a cluster is deleted."""

from __future__ import annotations

import json
import re
from collections.abc import Callable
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
    ("given", "message"),
    [
        ({}, "final backup would be in ~/kubeops-last-snapshots; its only key"),
        ({"reset_cluster_snapshot_directory": "/mounted"}, "Seen: its only key would be in"),
        ({"reset_cluster_snapshot_directory": "/mounted", "etcd_backup_recipients": ["age1"]}, ""),
        ({"kubeops_output_directory": "/mounted"}, ""),
        ({"reset_cluster_snapshot": False}, ""),
    ],
)
def test_neither_backup_nor_key_may_vanish_with_a_job(
    given: dict[str, Any], message: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(reset, "lost", lambda path, _environment: not path.is_relative_to("/mounted"))
    with refused(message):
        with_results(reset.last_snapshot, seen_by("reset_node", {"cp1": {"resets": DATA}}, **given), "resets")


def test_the_keys_stay_if_no_host_of_etcd_is_reachable() -> None:
    hosts = {"cp1": {"resets": {"plan": [{"target": "/etc/kubernetes"}]}}, "e1": {}}
    with refused("no host of etcd is reachable"):
        with_results(reset.last_snapshot, seen_by("reset_node", hosts), "resets")


KEYS = {"missing": [], "recipients": ["age1ours"], "traits": {"version": ["v1.36.3"]}}
FINAL = {"kubernetes_uid": "a", "cluster_key": True, "rebuild": KEYS}


@pytest.fixture
def saved(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Callable[..., list[str]]:
    """Put a backup on the controller, and decide. taken: whether this run has made it."""
    monkeypatch.setattr(reset.backup_key, "saved", lambda _host: {"age1ours"})

    def decide(manifest: dict[str, Any], hours: int = 0, on_disk: str = "a", taken: bool = False) -> list[str]:
        path = tmp_path / f"etcd-prod-{clock.now() - timedelta(hours=hours):%Y%m%dT%H%M%SZ}-manual.db.age"
        path.touch()
        Path(f"{path}.json").write_text(json.dumps(manifest))
        given = {"etcd_backup_controller_directory": str(tmp_path), "kubeops_cluster_name": "prod"}
        here = seen_by("reset_node", {"cp1": {}}, ansible_play_hosts_all=["cp1"], kubeops_version="1.36.3", **given)
        result = {"file": str(path)} if taken else {"failed_with": "no member answers"}
        return reset.refuse_unsaved(here, taken=result, disks={"cp1": {"data": {"kubernetes_uid": on_disk}}})["lines"]

    return decide


@pytest.mark.parametrize(
    ("manifest", "given", "message"),
    [
        (FINAL, {"hours": 23}, ""),
        (FINAL, {"hours": 25}, "no member answers"),
        (FINAL, {"on_disk": "b"}, "may be from another cluster"),
        (FINAL, {"on_disk": ""}, "may be from another cluster"),
        (FINAL, {"on_disk": "", "taken": True}, ""),
        ({"kubernetes_uid": "a"}, {"taken": True}, "has no keys"),
        ({**FINAL, "rebuild": {**KEYS, "missing": ["it lacks /pki/ca.key, /pki/sa.key"]}}, {}, "is incomplete"),
        ({**FINAL, "rebuild": {**KEYS, "missing": ["it lacks /pki/ca.key, /pki/front-proxy-ca.key"]}}, {}, ""),
        ({**FINAL, "rebuild": {**KEYS, "recipients": ["age1other"]}}, {}, "needs the cluster's backup key"),
    ],
)
def test_nothing_is_deleted_without_a_backup_that_rebuilds(
    saved: Callable[..., list[str]], manifest: dict[str, Any], given: dict[str, Any], message: str
) -> None:
    with refused(message):
        saved(manifest, **given)


def test_a_half_reset_cluster_keeps_the_backup_of_the_first_run(saved: Callable[..., list[str]]) -> None:
    first = saved(FINAL, hours=1, taken=True)
    assert saved({**FINAL, "rebuild": {**KEYS, "missing": ["it lacks /pki/sa.key"]}}, taken=True) == first
    command = r"rebuild_cluster -e kubeops_confirm=prod -e kubeops_snapshot=/\S+\.db\.age -e kubeops_version=1\.36\.3$"
    assert re.search(command, first[-1])


def test_the_command_has_what_the_inventory_lacks(saved: Callable[..., list[str]]) -> None:
    lines = saved({"rebuild": {**KEYS, "traits": {"version": ["v1.35.1"]}}}, taken=True)
    assert lines[-1].endswith("-e kubeops_version=1.35.1 -e kubeops_backup_key=KEY_FILE")


def test_the_summary_names_unreachable_machines_and_ends_with_the_command() -> None:
    hosts: dict[str, dict[str, Any]] = {"cp1": {"saved": {"lines": ["the command"]}}, "w1": {}}
    host = seen_by("reset_node", hosts, ansible_play_hosts=["cp1"], ansible_play_hosts_all=[*hosts])
    left, last = with_results(reset.summary, host, "saved")["shown"]
    assert "w1" in left and "cp1" not in left and last == "the command"
