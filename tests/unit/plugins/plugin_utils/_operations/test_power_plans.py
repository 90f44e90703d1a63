# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans and refusals of stop_cluster and start_cluster."""

from __future__ import annotations

from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.power import order
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.power import start_cluster, stop_cluster

from tests.role_variables import host
from tools import paths

HOSTS = ["cp1", "cp2", "w1"]
RUN = {"ansible_play_hosts_all": HOSTS, "ansible_check_mode": False, "kubeops_confirm": "kubernetes"}
AWAY = {"unreachable": True}


def node(kubelet: str = "running", running: int = 0, problem: str = "") -> dict[str, Any]:
    rest = {"node_name": "", "driver_namespaces": [], "jobs": []}
    return {"services": {"kubelet": kubelet}, "running": running, "problem": problem, **rest}


def certificate(year: int, *, ca: bool = False, owner: str = "kubeadm") -> dict[str, Any]:
    fields = {"is_ca": ca, "not_after": f"{year}-01-02T03:04:05Z"}
    return {"certificate": fields, "seconds_left": (year - 2030) * 3e7, "managed_by": owner, "path": "/a"}


def stop(nodes: list[Any], **given: Any) -> dict[str, Any]:
    seen, checked = dict(zip(HOSTS, nodes)), {name: {} for name in HOSTS}
    return stop_cluster.plan(
        host("stop_cluster", **{**RUN, **given}), cluster={"text": "", "nodes": []}, seen=seen, checked=checked
    )


def start(nodes: list[Any], **of_worker: Any) -> dict[str, Any]:
    checked = {"cp1": {}, "cp2": {}, "w1": of_worker}
    return start_cluster.plan(host("start_cluster", **RUN), seen=dict(zip(HOSTS, nodes)), checked=checked)


@pytest.mark.parametrize(
    ("nodes", "given", "words"),
    [
        ([node()] * 3, {"kubeops_confirm": "other"}, "must be confirmed"),
        ([node()] * 3, {"ansible_play_hosts_all": ["w1"]}, "excludes cp1, cp2"),
        ([node(), node(), AWAY], {}, "w1: unreachable"),
        ([node(), node(), node(problem="no API")], {}, "w1: no API"),
        ([AWAY] * 3, {"stop_cluster_accept_unreachable": True}, "no machine is reachable"),
    ],
)
def test_refused_stops(nodes: list[Any], given: dict[str, Any], words: str) -> None:
    with pytest.raises(Refusal, match=words):
        stop(nodes, **given)


@pytest.mark.parametrize(
    ("nodes", "given", "changes", "backup"),
    [
        ([node()] * 3, {}, 4, ["cp1", "cp2"]),
        ([node()] * 3, {"stop_cluster_backup": "false"}, 3, []),
        ([AWAY, node(), node()], {"stop_cluster_accept_unreachable": True}, 3, ["cp2"]),
        ([node("held", 1), node("held"), node("held")], {}, 4, []),
        ([node("held")] * 3, {}, 0, []),
        ([node("held")] * 3, {"stop_cluster_power_off": True}, 3, []),
    ],
)
def test_planned_stops(nodes: list[Any], given: dict[str, Any], changes: int, backup: list[str]) -> None:
    planned = stop(nodes, **given)
    assert (len(planned["changes"]), planned["backup_hosts"]) == (changes, backup)


def test_the_role_runs_every_stage_in_order() -> None:
    tasks = yaml.safe_load((paths.ROOT / "roles/stop_cluster/tasks/stop.yml").read_text())
    assert (tasks[0]["kubeops.cluster.node_power"]["stage"], *tasks[-1]["loop"]) == order.STAGES


@pytest.mark.parametrize(
    ("years", "words"),
    [
        ([2032, 2029, 2031], "before 2031-01-02 03:04 UTC"),
        ([2031], "until 2035-01-02"),
        ([2035], "cannot renew"),
        ([], "unknown"),
    ],
)
def test_date_for_the_start(years: list[int], words: str) -> None:
    assert words in stop_cluster.start_by(
        [{}, {"certificates": [certificate(2035, ca=True), *map(certificate, years)]}]
    )


@pytest.mark.parametrize(
    ("found", "expired"),
    [(certificate(2029), ["w1"]), (certificate(2031), []), (certificate(2029, owner="operator"), [])],
)
def test_planned_starts(found: dict[str, Any], expired: list[str]) -> None:
    planned = start([AWAY, node("held"), node()], certificates=[found])
    assert ([one["host"] for one in planned["changes"]], planned["expired"]) == (["cp2", *expired], expired)


def test_an_interrupted_renewal_is_continued() -> None:
    assert start([node(), {**node(), "renewing": True}, node()])["expired"] == ["cp2"]


def test_refused_starts() -> None:
    with pytest.raises(Refusal, match="w1 by 2 days"):
        start([node()] * 3, clock_offset=-172800)
    with pytest.raises(Refusal, match="start_cluster_timeout"):
        start_cluster.deadline(host("start_cluster", start_cluster_timeout="10m"))
    with pytest.raises(Refusal, match="no etcd quorum"):
        start_cluster.require_quorum(host("start_cluster", **RUN), absent=["cp2"])
    start_cluster.require_quorum(host("start_cluster", ansible_play_hosts_all=["w1"]), absent=["cp1", "cp2"])
