# SPDX-License-Identifier: GPL-3.0-or-later
"""check_cluster: what is well says ok, and each limit and each fault shows in its own line."""

from __future__ import annotations

import copy
import json
from dataclasses import replace
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any, Callable

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.check import etcd_metrics, node
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan.decide import NOT_CHECKED, Change
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.check import document, judge
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.check.model import Limits, Seen

Data = dict[str, Any]
NOW = datetime(2026, 12, 23, 5, tzinfo=timezone.utc)
VERSION = "v1.36.3"
DEFAULTS = Limits()


ROW = {"name": "apiserver", "path": "/pki/apiserver.crt", "verdict": "ok", "reasons": [], "seconds_left": 300 * 86400}
KEYS = {"missing": [], "kubernetes_cas": ["ca"], "traits": {}, "cluster_keys": []}
BACKUP = {"path": "/b/1.db", "age_seconds": 3600, "proven": True, "complete": True, "counts": True, "rebuild": KEYS}
HOOK = {"name": "policy/pods", "fails_closed": True, "touches": ["pods"], "serving": True, "service": "policy/hook"}
API = {"name": "v1beta1.metrics.k8s.io", "service": "kube-system/metrics", "available": True, "reason": "passed"}


def static(name: str, image: str) -> Data:
    return {"node": "cp1", "component": name, "image": image, "ready": True}


def healthy_cluster() -> Data:
    parts = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
    member = {"name": "cp1", "version": "3.6.8", "leader": True, "errors": []}
    return {
        "findings": [],
        "targets": {},
        "aggregated_apis": [API],
        "uid": "5f1c",
        "job": {"notes": {}, "objects": [], "maintenance": {}},
        "versions": {
            "nodes": [{"name": name, "ready": True, "version": VERSION} for name in ("cp1", "w1")],
            "components": [
                *(static(part, f"k8s/{part}:{VERSION}") for part in parts),
                static("etcd", "k8s/etcd:3.6.8-0"),
            ],
            "api_servers": {"cp1": VERSION},
            "kube_proxies": {"cp1": "1.36.3", "w1": "1.36.3"},
            "proxy_gates": {},
            "webhooks": [HOOK],
            "coredns": "1.14.2",
            "etcd": {"members": [member], "error": ""},
            "etcd_pinned": False,
            "coredns_pinned": False,
        },
    }


def healthy_node(name: str) -> Data:
    control_plane = name == "cp1"
    return {
        "use": {"cpu_percent": 20.0, "memory_percent": 40.0, "disk_percent": 50.0, "disk": "/var/log"},
        "etcd": {"write_ms": 4.0, "size_mib": 200.0, "quota_percent": 10.0, "fragmentation_percent": 10.0}
        if control_plane
        else {},
        "certificates": [ROW],
        "backups": [BACKUP] if control_plane else [],
        "kubernetes_cas": ["ca"] if control_plane else [],
        "running": {
            "binaries": {"kubeadm": VERSION},
            "runtime": {"name": "containerd", "version": "2.2.5"},
            "cgroup": 2,
            "flags": {},
            "gates": {},
            "local": [],
        },
        "paths": [{"kind": "dns_service", "target": "10.96.0.10", "source": "node", "seen": "", "milliseconds": 1.0}],
        "protection": {"process_limit": True, "memory_reservation": True}
        | ({"encryption": True, "kubelet_verification": True} if control_plane else {}),
        "notes": {},
    }


def healthy() -> Seen:
    return Seen(
        now=NOW,
        cluster=healthy_cluster(),
        nodes={name: healthy_node(name) for name in ("cp1", "w1")},
        names={"cp1": "cp1", "w1": "w1"},
        changes=[Change("old_copies", "cp1", "remove an old copy", "it is old", drift=False)],
        etcd_hosts=["cp1"],
    )


def statuses(seen: Seen, limits: Limits = DEFAULTS) -> dict[str, str]:
    """Checks that are not ok."""
    return {one.name: one.status for one in judge.check(seen, limits) if one.status != "ok"}


def test_a_healthy_cluster_is_ok_in_every_line() -> None:
    checks = judge.check(healthy(), Limits())
    assert {one.name: one.status for one in checks} == dict.fromkeys(
        [
            "nodes",
            "etcd",
            "certificates",
            "backups",
            "rebuild",
            "versions",
            "drift",
            "network",
            "resources",
            "extensions",
            "function",
            "protection",
        ],
        "ok",
    )


def test_the_functions_are_judged_as_in_diagnosis() -> None:
    left, closed = {"node": "cp1", "created": "today"}, [{"node": "w1", "cordoned": True, "taints": []}]
    cases = {"warning": {"maintenance": left}, "error": {"scheduling": closed}, "unknown": {"notes": {"tokens": "EOF"}}}
    for status, job in cases.items():
        seen = replace(healthy(), cluster={**healthy_cluster(), "job": {"notes": {}, **job}})
        assert statuses(seen) == {"function": status}


def test_what_could_not_be_read_has_no_figures() -> None:
    failed = [Change("cni", "cluster", NOT_CHECKED, "the API server is not ready")]
    found = {one.name: one.summary for one in judge.check(replace(healthy(), changes=failed, nodes={}), Limits())}
    assert (found["drift"], found["etcd"]) == ("drift could not be checked", "unknown")


def of_node(**parts: Any) -> Callable[[Seen], Seen]:
    """cp1 with other parts; a mapping changes single values."""

    def changed(seen: Seen) -> Seen:
        found = copy.deepcopy(seen.nodes["cp1"])
        for name, value in parts.items():
            found[name] = {**found[name], **value} if isinstance(value, dict) else value
        return replace(seen, nodes={**seen.nodes, "cp1": found})

    return changed


def of_webhook(**values: Any) -> Callable[[Seen], Seen]:
    cluster = healthy_cluster()
    cluster["versions"]["webhooks"] = [{**HOOK, **values}]
    return lambda seen: replace(seen, cluster=cluster)


REASON = {"id": "expires", "level": "warning", "message": "ends in 12 days", "fix": "renew it"}
SILENT = {"kind": "endpoint", "target": "192.0.2.100:8443", "source": "node", "seen": "refused", "milliseconds": 1.0}
FOUND = {"rule": "node_not_ready", "level": "error", "message": "x", "fix": "y", "hosts": ["w1"]}


@pytest.mark.parametrize(
    ("change", "found"),
    [
        (of_node(use={"cpu_percent": 80.1}), {"resources": "warning"}),
        (of_node(use={"cpu_percent": 80.0, "memory_percent": 90.0, "disk_percent": 85.0}), {}),
        (of_node(use={"disk_percent": 99.0}), {"resources": "warning"}),
        (of_node(etcd={"write_ms": 200.5}), {"etcd": "warning"}),
        (of_node(etcd={"quota_percent": 81.0}), {"etcd": "warning"}),
        (of_node(etcd={"fragmentation_percent": 70.0}), {"etcd": "warning"}),
        (of_node(etcd={"fragmentation_percent": 70.0, "size_mib": 20.0}), {}),
        (of_node(certificates=[{**ROW, "reasons": [REASON]}]), {"certificates": "warning"}),
        (of_node(backups=[]), {"backups": "warning", "rebuild": "warning"}),
        (of_node(backups=[{**BACKUP, "age_seconds": 49 * 3600}]), {"backups": "warning", "rebuild": "warning"}),
        (of_node(backups=[{**BACKUP, "proven": False}]), {"backups": "warning", "rebuild": "warning"}),
        (of_node(backups=[{**BACKUP, "proven": False}, {**BACKUP, "age_seconds": 10**6}]),
         {"backups": "warning", "rebuild": "warning"}),
        (of_node(paths=[SILENT]), {"network": "error"}),
        (of_node(use=None, notes={"use": "OSError: x"}), {"resources": "unknown"}),
        (of_node(etcd=None, backups=[]), {"etcd": "unknown", "backups": "warning", "rebuild": "warning"}),
        (lambda seen: replace(of_node(etcd=None, backups=[])(seen), etcd_hosts=[]), {}),
        (lambda seen: replace(seen, not_reached=["w2"]), {"nodes": "error"}),
        (lambda seen: replace(seen, cluster={**seen.cluster, "findings": [FOUND]}), {"nodes": "error"}),
        (
            lambda seen: replace(seen, cluster={}, why="refused"),
            {"nodes": "error", "versions": "unknown", "extensions": "unknown", "function": "unknown"},
        ),
        (of_webhook(serving=False), {"extensions": "error"}),
        (of_webhook(serving=False, touches=[]), {"extensions": "warning"}),
        (of_webhook(serving=False, fails_closed=False), {"extensions": "warning"}),
        (of_webhook(serving=None), {}),
        (
            lambda seen: replace(seen, cluster={**seen.cluster, "aggregated_apis": [{**API, "available": False}]}),
            {"extensions": "error"},
        ),
        (lambda seen: replace(seen, changes=None), {"drift": "unknown"}),
        (lambda seen: replace(seen, changes=[Change("worker", "w1", "write it", "it differs")]), {"drift": "warning"}),
        # 1.36 gets fixes until 2027-06-28.
        (lambda seen: replace(seen, now=datetime(2027, 6, 1, tzinfo=timezone.utc)), {"versions": "warning"}),
    ],
)  # fmt: skip
def test_each_fault_shows_in_its_own_line(change: Callable[[Seen], Seen], found: dict[str, str]) -> None:
    assert statuses(change(healthy())) == found


def test_limits_are_the_users() -> None:
    assert statuses(healthy(), Limits(cpu_percent=10, etcd_write_ms=3)) == {"etcd": "warning", "resources": "warning"}


def made(seen: Seen) -> document.Document:
    return document.Document(
        "production", "2026-12-23T05:00:00Z", 12.5, ("cp1", "w1"), (), tuple(judge.check(seen, Limits()))
    )


def test_the_document_as_data_as_lines_and_as_metrics() -> None:
    found = made(of_node(use={"cpu_percent": 93.0})(healthy()))
    data = json.loads(found.as_json())
    assert data["status"] == "warning"
    assert {"check": "resources", "name": "cpu_percent", "title": "CPU load (15 minutes)", "unit": "%", "host": "cp1",
            "value": 93.0, "limit": 80.0} in data["measures"]  # fmt: skip
    lines = document.lines(found)
    assert " ".join(lines[7].split()) == "warning Resources at most 93 % CPU load, 40 % memory, 50 % disk"
    assert any("check_cluster_cpu_percent = 80" in line for line in lines)
    metrics = document.metrics(found, 1798000000.4).splitlines()
    assert 'kubeops_check_status{cluster="production",check="resources"} 2' in metrics
    assert 'kubeops_check_value{cluster="production",host="cp1",name="cpu_percent"} 93' in metrics
    assert 'kubeops_check_timestamp_seconds{cluster="production"} 1798000000' in metrics


@pytest.mark.parametrize(("fail_on", "count"), [("never", 0), ("error", 0), ("warning", 2)])
def test_what_makes_a_run_fail(fail_on: str, count: int) -> None:
    """One is a warning, another could not be read."""
    found = made(replace(of_node(use={"cpu_percent": 93.0})(healthy()), changes=None))
    assert len(document.due(found, fail_on)) == count


def test_metrics_of_a_real_etcd() -> None:
    """Of etcd 3.6.8, shortened to what is read and some lines beside."""
    text = (Path(__file__).parent / "etcd_metrics.txt").read_text()
    found = {"write_ms": 5.3, "size_mib": 0.8, "fragmentation_percent": 19.2, "quota_percent": 0.0}
    assert etcd_metrics.read(text) == found
    assert etcd_metrics.read("") == dict.fromkeys(("write_ms", "size_mib", "fragmentation_percent", "quota_percent"), 0)


@pytest.mark.parametrize(
    ("buckets", "share", "found"),
    [
        ([], 0.99, 0),
        ([(1, 0), (2, 0)], 0.99, 0),
        ([(1, 50), (2, 100)], 0.75, 1.5),
        ([(1, 50), (float("inf"), 100)], 0.9, 1),
    ],
)
def test_quantile(buckets: list[tuple[float, float]], share: float, found: float) -> None:
    assert etcd_metrics.quantile(buckets, share) == found


def test_percent_of_nothing() -> None:
    assert (node.percent(1, 3), node.percent(1, 0)) == (33.3, 0.0)


def test_an_unverified_backup_is_not_called_verified() -> None:
    seen = healthy()
    nodes = {
        host: {**found, "backups": [{**one, "proven": False} for one in found["backups"] or ()]}
        for host, found in seen.nodes.items()
    }
    check = judge.backups(replace(seen, nodes=nodes), DEFAULTS)
    assert [finding.rule for finding in check.findings] == ["backups.unproven"]
    assert [measure.title for measure in check.measures] == ["Newest backup"]


def test_a_member_that_cannot_restore_is_a_finding_despite_good_backups() -> None:
    seen = healthy()
    problem = {"message": "etcdutl is not installed on this node", "fix": "copy etcdutl"}
    unable = replace(seen, nodes={**seen.nodes, "cp1": {**seen.nodes["cp1"], "restore": problem}})
    (finding,) = judge.backups(unable, DEFAULTS).findings
    assert (finding.rule, finding.hosts, finding.fix) == ("backups.restore", ("cp1",), "copy etcdutl")
    unread = replace(seen, nodes={**seen.nodes, "cp1": {**seen.nodes["cp1"], "notes": {"restore": "no disk space"}}})
    assert judge.backups(unread, DEFAULTS).status == "unknown"


@pytest.mark.parametrize("days", [-5, 10, 59])
def test_the_end_of_life_is_one_finding(days: int) -> None:
    end = datetime.fromisoformat(judge.versions(healthy(), DEFAULTS).summary[-10:]).replace(tzinfo=timezone.utc)
    assert len(judge.versions(replace(healthy(), now=end - timedelta(days=days)), DEFAULTS).findings) == 1
