# SPDX-License-Identifier: GPL-3.0-or-later
"""What only looks like an outage: a boot, a planned stop, and errors from before a repair."""

from __future__ import annotations

from datetime import datetime

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis import containers
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import logs
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis import booting, rank, rules_etcd
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.model import Evidence, Node

from tests.diagnosis_cases import FIXTURES

NOW, SOON, LATER = (f"2026-01-01T00:0{minute}:00+00:00" for minute in range(3))


@pytest.mark.parametrize(
    ("uptime", "notes", "deadline", "expected"),
    [
        (0, {"etcd": "refused"}, "", LATER),
        (30, {"etcd": "refused"}, SOON, SOON),
        (30, {"etcd": "refused"}, NOW, None),
        (120, {"etcd": "refused"}, "", None),
        (None, {"etcd": "refused"}, "", None),
        (30, {}, SOON, None),
    ],
)
def test_wait(uptime, notes, deadline, expected):
    seen = Evidence([Node("e1", "e1", member=False, observed={"uptime": uptime, "notes": notes})], partial=True)
    assert booting.wait(seen, datetime.fromisoformat(NOW), deadline).get("waits_until") == expected


@pytest.mark.parametrize(
    ("pods", "blocks", "waits"),
    [([], "policy", False), ([], "default", True), (["policy-1: ContainerCreating"], "policy", True)],
)
def test_after_a_boot_only_a_webhook_that_blocks_its_own_pods_is_final(pods, blocks, waits):
    backend = {"name": "policy/a", "exists": True, "serving": False, "pods": pods, "stopped": "", "failure": ""}
    hook = {"kind": "validatingwebhookconfiguration", "configuration": "a", "name": "a", "timeout": 10, "error": ""}
    hook |= {"resources": ["pods"], "service": "policy/a", "backend": backend, "blocks": [f"new pods in {blocks}"]}
    seen = Evidence([Node("e1", "e1", member=False, observed={"uptime": 30})], {"webhooks": [hook]}, partial=True)
    assert ("waits_until" in booting.wait(seen, datetime.fromisoformat(NOW), "")) is waits


def test_a_stopped_cluster_only_needs_a_start():
    observed = {"uptime": 5, "held": ["kubelet"], "etcd": {"members": [], "error": "connection refused"}}
    seen = Evidence([Node("cp1", "cp1", control_plane=True, observed=observed)])
    (cause,) = rank.ranked(seen)
    assert "kubeops.cluster.start_cluster" in rank.as_dict(cause, seen.access)["commands"][0]
    assert not booting.wait(seen, datetime.fromisoformat(NOW), "")


@pytest.mark.parametrize(("age", "quoted"), [(27, False), (40, True), (300, True)])
def test_an_error_about_a_replaced_file_is_no_evidence(age, quoted):
    path = "/etc/kubernetes/manifests/kube-scheduler.yaml"
    lines = {"kubelet": [{"age": 40, "text": f'"Could not process manifest file" err="{path}: yaml"'}]}
    node = Node("cp1", "cp1", observed={"logs": lines, "survey": {"files": {path: {"age": age}}}})
    assert bool(node.search("kubelet", "manifest")) is quoted


def test_the_log_of_a_removed_etcd_member_keeps_its_reason(tmp_path, monkeypatch):
    directory = tmp_path / "kube-system_etcd-cp3_1" / "etcd"
    directory.mkdir(parents=True)
    (directory / "7.log").write_text((FIXTURES / "etcd-3.5.16-removed.txt").read_text())
    monkeypatch.setattr(containers, "LOGS", str(tmp_path))
    monkeypatch.setattr(containers, "_listed", dict)
    for _next_attempt_has_begun in (False, True):
        node = Node("cp3", "cp3", observed={"containers": containers.collect(0)})
        assert "permanently removed" in rules_etcd.damage_line(node)
        (directory / "8.log").touch()


@pytest.mark.parametrize("attempt", [7, 8])
@pytest.mark.parametrize("error", ["connection refused", ""])
def test_a_crash_counts_while_the_runtime_lists_the_container_as_running(tmp_path, monkeypatch, attempt, error):
    directory = tmp_path / "kube-system_etcd-cp3_1" / "etcd"
    directory.mkdir(parents=True)
    (directory / "7.log").write_text((FIXTURES / "etcd-3.5.16-removed.txt").read_text())
    monkeypatch.setattr(containers, "LOGS", str(tmp_path))
    monkeypatch.setattr(containers, "_listed", lambda: {"etcd": {"running": True, "attempt": attempt}})
    node = Node("cp3", "cp3", observed={"containers": containers.collect(0), "etcd": {"error": error}})
    assert ("permanently removed" in rules_etcd.damage_line(node)) is bool(error)


@pytest.mark.parametrize(
    ("line", "leader", "crashed"),
    [
        ('E0108 19:55:51 1 controllermanager.go:250] "Error starting controllers" err="gone.key"', "", True),
        ('E0108 19:55:51 1 controllermanager.go:278] "Error building controllers" err="gone.key"', "", True),
        ('E0108 19:55:51 1 controllermanager.go:278] "Error building controllers" err="gone.key"', "cp1", False),
        ("Error: unable to load configmap based request-header-client-ca-file", "", False),
    ],
)
def test_a_standby_that_has_just_failed_as_the_leader(line, leader, crashed):
    reason = logs.exit_reason([line, 'E0108 19:55:52 1 controllermanager.go:368] "leaderelection lost/stopped"'])
    manager = {"running": True, "crash": [{"age": 20, "text": reason}]}
    observed = {"containers": {"kube-controller-manager": manager}, "cluster": {"steady_leader": leader}}
    assert reason == line and Node("cp1", "cp1", observed=observed).crashed("kube-controller-manager") is crashed
