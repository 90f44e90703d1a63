# SPDX-License-Identifier: GPL-3.0-or-later
"""Who takes a snapshot, what becomes of it, and what the timer on a host shares with a run."""

from __future__ import annotations

import json
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.ship import settings, unit
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd import etcd_backup
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.inputs import NO_RESULTS
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.observed import stamped

from tests.etcd_hosts import refused, seen_by

ROLE = "etcd_backup"
MANIFEST = {
    "cluster_name": "prod", "duration_seconds": 1.0, "size": 4128, "revision": 7,
    "taken_at": "2026-11-20T01:00:00+00:00", "member": {"name": "cp1", "reason": "any"},
}  # fmt: skip


@pytest.mark.parametrize(
    ("told", "leader", "chosen"),
    [
        ({"cp1": "m2", "cp2": "m2", "cp3": "m2"}, "m1", "cp2"),
        # The first has no certificates.
        ({"cp1": None, "cp2": "m3", "cp3": "m3"}, "m1", "cp3"),
        # The host of the follower cannot ask, or is not part of the run.
        ({"cp1": None, "cp2": "m1", "cp3": "m1"}, "m3", "cp2"),
        ({"cp2": "m1", "cp3": "m1"}, "m2", "cp3"),
        ({"cp1": "m3", "cp2": "m3"}, "m1", "cp2"),
        ({"cp1": "m3", "cp2": None}, "m1", "cp1"),
        # No follower answers, or nobody leads.
        ({"cp1": "m1", "cp2": "m1"}, "m1", "cp1"),
        ({"cp1": "m3", "cp2": "m3"}, "", "cp1"),
        # The first is cut off from the others, or began anew on an empty disk.
        ({"cp1": "m1, alone", "cp2": "m3", "cp3": "m3"}, "m2", "cp3"),
        ({"cp1": "m1, alone", "cp2": "m3"}, "m1", "cp2"),
        ({"cp1": "m1, anew", "cp2": "m3", "cp3": "m3"}, "m2", "cp3"),
    ],
)
def test_any_host_that_can_ask_is_enough_and_the_leader_is_the_last(
    told: dict[str, str | None], leader: str, chosen: str
) -> None:
    hosts: dict[str, dict[str, Any]] = {f"cp{at}": {"kubeops_node_name": f"m{at}"} for at in (1, 2, 3)}
    asked: dict[str, Any] = {}
    for host, name in told.items():
        lost, voters = (not leader or "alone" in name, 1 if "anew" in name else 3) if name else (True, 0)
        answer = {"member": {"name": (name or "")[:2]}, "leader": leader, "quorum_lost": lost, "voters": voters}
        asked[host] = answer if name else {"msg": "no certificate"}
    found = etcd_backup.taker(seen_by(ROLE, hosts, ansible_play_hosts=list(told)), asked=asked, installed=NO_RESULTS)
    assert found == chosen


@pytest.mark.parametrize(
    ("on_nodes", "ca_file"),
    [(True, "/etc/ssl/etcd/ssl/ca.pem"), (False, "/etc/kubernetes/kubeops/external-etcd/ca.crt")],
)
def test_an_etcd_of_others_is_asked_with_the_client_of_the_api_servers(on_nodes: bool, ca_file: str) -> None:
    theirs = {"endpoints": ["https://e:2379"], "ca_file": "/etc/ssl/etcd/ssl/ca.pem", "on_nodes": on_nodes}
    asked = etcd_backup.connection(
        seen_by(ROLE, {"cp1": {}, "cp2": {}}, kubeops_external_etcd=theirs), installed=NO_RESULTS
    )
    assert (asked["endpoints"], asked["ca_file"]) == (["https://e:2379"], ca_file)


@pytest.mark.parametrize(
    ("revision", "lost", "chosen"), [(10**9, False, "cp2"), (10**9, True, "cp1"), (99, False, "cp1")]
)
def test_a_restored_quorum_comes_before_a_larger_one(revision, lost, chosen):
    old = {"member": {"name": "cp1"}, "leader": "cp3", "quorum_lost": False, "voters": 5, "revision": 50}
    new = {"member": {"name": "cp2"}, "leader": "", "quorum_lost": lost, "voters": 2, "revision": revision}
    here = seen_by(ROLE, {"cp1": {}, "cp2": {}})
    assert etcd_backup.taker(here, asked={"cp1": old, "cp2": new}, installed=NO_RESULTS) == chosen


def test_without_an_answer_every_reason_is_told() -> None:
    asked = {"cp1": {"msg": "no certificate"}, "cp2": {}}
    with pytest.raises(KubeopsError, match='"cp1": "no certificate", "cp2": "no reason"'):
        etcd_backup.taker(seen_by(ROLE, {"cp1": {}, "cp2": {}}), asked=asked, installed=NO_RESULTS)


@pytest.mark.parametrize(("proof", "failures"), [({"proof": None}, ["why"]), ({"proof": {"restore_seconds": 7}}, [])])
def test_workflows_learn_whether_the_backup_is_good(proof: dict[str, Any], failures: list[str]) -> None:
    taken = {"snapshot": "/s/a.db", "manifest": {**MANIFEST, **proof}, "host": "cp1", "file": "", "failures": failures}
    told = etcd_backup.outcome(seen_by(ROLE, {"cp1": {}}), taken=taken)["ansible_stats"]["data"][
        "kubeops_backup_result"
    ]
    assert (told["proven"], told["complete"]) == (not failures, not failures)


def test_a_released_timer_keeps_what_the_inventory_does_not_set() -> None:
    released = {"encryption": "age", "encryption_file": unit.RECIPIENTS, "recipients_file": unit.RECIPIENTS}
    on_node = {
        unit.SETTINGS: json.dumps({**released, "targets": [{"type": "s3"}], "canary": "/old", "member": "old"}),
        unit.RECIPIENTS: "age1theirs\n",
        **unit.files("1h 30min", "5s"),
    }
    plan = etcd_backup.timer(seen_by(ROLE, {"cp1": {"kubeops_node_name": "m1"}}, etcd_backup_canary="/new"))
    assert plan and not plan["program_content"]
    found = settings.merged(plan["options"], settings.installed(on_node.get), plan["kept"])
    kept = {"targets": [{"type": "s3"}], "recipients": ["age1theirs"], "interval": "1h 30min", "delay": "5s"}
    assert (
        found.items() >= {**kept, "encryption": "age", "encryption_file": "", "canary": "/new", "member": "m1"}.items()
    )


@pytest.mark.parametrize(
    ("given", "span", "interval"),
    [
        ("12h", True, True),
        ("90min", True, True),
        ("5m", True, True),
        ("1h 30min", True, True),
        ("1h30min", True, True),
        ("2 hours", True, True),
        ("1d", True, True),
        ("1M", True, True),
        ("30s", True, False),
        ("4min", True, False),
        ("1min 30s", True, False),
        ("1s30min", True, True),
        ("0h", True, False),
        ("12", False, False),
        ("daily", False, False),
        ("12 h h", False, True),
        ("12hh", False, False),
        ("", False, False),
        ("12h\n", False, True),
        ("-12h", False, True),
        ("*-*-* 01:00", False, False),
    ],
)
def test_interval_of_the_timer(given: str, span: bool, interval: bool) -> None:
    assert bool(etcd_backup.SPAN.fullmatch(given)) is span
    assert bool(etcd_backup.FIVE_MINUTES.search(given)) is interval


@pytest.mark.parametrize(
    ("given", "message"),
    [
        ({}, ""),
        ({"timer": "present"}, ""),
        ({"timer": "present", "timer_interval": "30s"}, 'interval is "30s"'),
        ({"timer": "present", "timer_delay": "12"}, 'delay is "12"'),
        ({"timer": "absent", "timer_interval": "30s"}, ""),
        ({"controller_directory": "~/backups"}, ""),
        ({"controller_directory": "backups"}, "start it with / or ~/"),
    ],
)
def test_what_is_refused_before_anything_else(given: dict[str, str], message: str) -> None:
    here = seen_by(ROLE, {"cp1": {}}, **{f"etcd_backup_{name}": value for name, value in given.items()})
    with refused(message):
        etcd_backup.refuse(here)


@pytest.mark.parametrize(
    ("name", "own", "message"), [("", "kubernetes", "has no value"), ("", "shop", ""), (None, "kubernetes", "")]
)
def test_an_empty_name_does_not_become_the_default(name: str | None, own: str, message: str) -> None:
    with refused(message):
        etcd_backup.refuse(seen_by(ROLE, {"cp1": {}}, kubeops_cluster_name=name, etcd_backup_cluster_name=own))


@pytest.mark.parametrize(
    ("state", "recipients", "message"),
    [("absent", [], "only they have the key"), ("absent", ["ssh-ed25519 AAAA"], ""), ("complete", [], "")],
)
def test_a_new_cluster_gets_no_uploads_whose_key_the_job_would_lose(
    monkeypatch: pytest.MonkeyPatch, state: str, recipients: list[str], message: str
) -> None:
    monkeypatch.setenv("AWX_ISOLATED_DATA_DIR", "/runner/artifacts/7")
    facts = {"ansible_facts": {"kubeops_node": stamped({"kubernetes": {"state": state}})}}
    given = {"etcd_backup_targets": [{"type": "s3"}], "etcd_backup_recipients": recipients}
    with refused(message):
        etcd_backup.refuse(seen_by(ROLE, {"cp1": facts}, kubeops_output_directory="/runner/output", **given))


def test_the_timer_s_backup_waits_for_the_clock_and_does_not_pull_that_in() -> None:
    """https://www.freedesktop.org/software/systemd/man/latest/systemd.special.html, time-sync.target."""
    wanting = [line for line in unit.files("12h", "1h")[unit.SERVICE].splitlines() if "time-sync.target" in line]
    assert len(wanting) == 1 and wanting[0].startswith("After=")


def kubespray_lines(number: int) -> list[str]:
    values = {
        "ETCD_NAME": f"etcd{number}", "ETCD_ADVERTISE_CLIENT_URLS": f"https://192.0.2.{number}:2379",
        "ETCDCTL_CACERT": "/etc/ssl/etcd/ssl/ca.pem", "ETCDCTL_CERT": f"/etc/ssl/etcd/ssl/admin-cp{number}.pem",
        "ETCDCTL_KEY": f"/etc/ssl/etcd/ssl/admin-cp{number}-key.pem",
    }  # fmt: skip
    return [f"/etc/etcd.env:{name}={value}" for name, value in values.items()]


def with_etcd_group(lines: list[str]) -> Any:
    """The first host, and what grep found on each."""
    installed = {"cp1": {"stdout_lines": lines}, "cp2": {"stdout_lines": kubespray_lines(2)}}
    hosts = {name: {"group_names": ["etcd"]} for name in installed}
    return seen_by(ROLE, hosts, groups={"control_plane": list(hosts), "etcd": list(hosts)}), installed


@pytest.mark.parametrize(
    ("lines", "cert_file"),
    [
        (kubespray_lines(1), "/etc/ssl/etcd/ssl/admin-cp1.pem"),
        (
            ["/etc/kubernetes/manifests/etcd.yaml:    - --advertise-client-urls=https://192.0.2.1:2379"],
            "/etc/kubernetes/pki/apiserver-etcd-client.crt",
        ),
        (["/etc/etcd/etcd.env:ETCD_NAME=cp1", *kubespray_lines(1)], "/etc/etcd/pki/client.crt"),
        ([], "/etc/etcd/pki/client.crt"),
    ],
)
def test_the_etcd_group_of_kubespray_is_reached_with_its_own_certificates(lines: list[str], cert_file: str) -> None:
    here, installed = with_etcd_group(lines)
    assert etcd_backup.connection(here, installed=installed)["cert_file"] == cert_file


def test_members_have_the_names_and_addresses_that_kubespray_gave_them() -> None:
    here, installed = with_etcd_group(kubespray_lines(1))
    endpoints = etcd_backup.connection(here, installed=installed)["endpoints"]
    assert endpoints == ["https://192.0.2.1:2379", "https://192.0.2.2:2379"]
    choice = {"member": {"name": "etcd2"}, "leader": "etcd1", "quorum_lost": False, "voters": 2}
    assert etcd_backup.taker(here, asked=dict.fromkeys(installed, choice), installed=installed) == "cp2"


@pytest.mark.parametrize(
    ("state", "given", "message"),
    [
        ("absent", {}, "only they have the key"),
        ("absent", {"etcd_backup_encryption_file": "/phrase"}, "only they have the key"),
        ("absent", {"etcd_backup_recipients": ["ssh-ed25519 AAAA"]}, ""),
        ("absent", {"etcd_backup_timer": "absent"}, ""),
        ("complete", {}, ""),
    ],
)
def test_a_new_cluster_with_external_etcd_needs_its_key_even_without_a_target(
    monkeypatch: pytest.MonkeyPatch, state: str, given: dict[str, Any], message: str
) -> None:
    monkeypatch.setenv("AWX_ISOLATED_DATA_DIR", "/runner/artifacts/7")
    facts = {"ansible_facts": {"kubeops_node": stamped({"kubernetes": {"state": state}})}}
    with refused(message):
        etcd_backup.refuse(seen_by(ROLE, {"cp1": facts, "e1": {}}, kubeops_output_directory="/runner/output", **given))
