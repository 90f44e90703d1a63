# SPDX-License-Identifier: GPL-3.0-or-later
"""Which workers a run goes on without when they die, and what that costs."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.upgrade import (
    dead_workers,
    upgrade,
    upgrade_steps,
)

from .test_upgrade import CONTROL_PLANES, RUN, WORKERS, host, planned, refused

READINESS = "__rolling_update_readiness"


class Cluster:
    """ready_for: how many requests still find the hosts in not_ready to be Ready. waits: the timeouts that ran out."""

    def __init__(self, not_ready: str, unreachable: str, ready_for: int = 0) -> None:
        self.not_ready, self.unreachable, self.ready_for = not_ready.split(), unreachable.split(), ready_for
        self.waits: list[int] = []

    def run(self, _module: str, options: dict[str, Any], **_more: Any) -> tuple[str, dict[str, Any]]:
        self.ready_for -= 1
        names = [name for name in options["nodes"] if RUN["hosts"][name] in self.not_ready and self.ready_for < 0]
        self.waits += [options["timeout"]] if names and options["timeout"] else []
        overdue = [name for name in options["nodes"] if RUN["hosts"][name] in self.not_ready]
        return "cp1", {"not_ready": dict.fromkeys(names, "Ready is Unknown"), "overdue": overdue}

    def reaches(self, name: str) -> bool:
        return name not in self.unreachable


def checked(cluster: Cluster, batch: str = "w2 w3", *, all_or_none: bool = False, **given: Any) -> tuple[Any, str]:
    """The result of the check, and why the run stops after it."""
    given = {"upgrade_cluster_max_fail": 0, "upgrade_cluster_group": "workers", READINESS: {"begun": ["w1"]}, **given}
    found = dead_workers.readiness(cluster, host(**given), {}, run=RUN, batch=batch.split(), all_or_none=all_or_none)
    return found, refused(upgrade.refuse_broken, host(**{**given, READINESS: found}), RUN, found, batch.split())


@pytest.mark.parametrize("name", ["w3", "w5"])
def test_a_dead_worker_is_named_once_and_not_waited_for(name: str) -> None:
    cluster = Cluster(name, name)
    found, stop = checked(cluster)
    assert (found["dead"], stop) == ([name], "") and f"goes on without {name}" in found["warnings"][0]
    later, stop = checked(cluster, "w4", **{READINESS: found})
    assert (later["dead"], later["warnings"], later["noticed"]) == ([name], [], found["noticed"])
    assert (stop, cluster.waits, later["begun"]) == ("", [], ["w1", "w2", "w3", "w4"])


def test_a_worker_whose_node_is_still_ready(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(clock.time, "sleep", lambda _seconds: None)
    assert checked(Cluster("w3", "w3", ready_for=3))[0]["dead"] == ["w3"]
    assert checked(Cluster("w5", "w5", ready_for=3))[0]["dead"] == ["w5"], "its Lease shows it"
    monkeypatch.setattr(dead_workers, "NOTICE_SECONDS", 0)
    assert checked(Cluster("", "w3"))[0]["dead"] == [], "only its SSH server is down"


def test_a_worker_that_died_in_a_download() -> None:
    left = {"ansible_play_hosts": [*CONTROL_PLANES, *WORKERS[:-1]]}
    assert checked(Cluster("w5", "w5"), **left)[1] == ""
    assert checked(Cluster("", ""), **left)[1].startswith("w5 failed")


@pytest.mark.parametrize(
    ("not_ready", "unreachable", "given"),
    [
        ("w5", "", {}),
        ("w1", "w1", {}),
        ("w1", "w1", {"batch": "cp1", "upgrade_cluster_group": "control_plane"}),
        ("w1", "w1", {READINESS: {}, "plan_upgrade_result": planned(batches=[["w2", "w3"]])}),
        ("cp2", "cp2", {}),
        ("w3 w4 w5", "w3 w4 w5", {}),
        ("w1", "w1", {"batch": "w1", READINESS: {}, "plan_upgrade_result": planned(canary=1)}),
        ("w5", "w5", {"all_or_none": True}),
        ("w5", "w5", {"groups": {"control_plane": CONTROL_PLANES, "workers": WORKERS, "etcd": ["w4", "w5"]}}),
    ],
    ids=[
        "reachable",
        "changed",
        "in the last step",
        "by the last run",
        "control plane",
        "outage",
        "canary",
        "before a migration",
        "etcd member",
    ],
)
def test_other_nodes_get_a_minute_and_then_stop_the_run(
    not_ready: str, unreachable: str, given: dict[str, Any]
) -> None:
    cluster = Cluster(not_ready, unreachable)
    found, stop = checked(cluster, **given)
    assert (found["dead"], cluster.waits) == ([], [60])
    assert stop.startswith(f"{not_ready.replace(' ', ', ')} failed or are not Ready")


def test_a_worker_that_may_fail_is_waited_for_once() -> None:
    cluster = Cluster("w1", "w1")
    found, __ = checked(cluster, upgrade_cluster_max_fail=1)
    later, stop = checked(cluster, "w4", upgrade_cluster_max_fail=1, **{READINESS: found})
    assert (list(later["not_ready"]), stop, cluster.waits) == (["node-w1"], "", [60])


def test_a_gate_that_is_switched_off_does_not_ask_again() -> None:
    found = checked(Cluster("cp2", "cp2"), plan_upgrade_result=planned(skipped="gate.nodes"))
    assert found == ({"dead": [], "begun": ["w1", "w2", "w3"]}, "")


class WithWebhook(Cluster):
    """Its nodes are Ready, and a webhook has no endpoint for this many seconds."""

    def __init__(self, seconds: int) -> None:
        super().__init__("", "")
        self.seconds = seconds

    def run(self, _module: str, options: dict[str, Any], **_more: Any) -> tuple[str, dict[str, Any]]:
        is_dead = options.get("webhooks") and options["timeout"] < self.seconds
        return "cp1", {"dead_webhooks": {"kyverno/validate": "kyverno/kyverno-svc"} if is_dead else {}}


@pytest.mark.parametrize(
    ("seconds", "given", "stops"),
    [
        (200, {}, False),
        (601, {}, True),
        (601, {"plan_upgrade_result": planned(skipped="gate.webhooks")}, False),
        (601, {"ansible_check_mode": True}, False),
    ],
)
def test_no_batch_begins_while_a_webhook_rejects_pods(seconds: int, given: dict[str, Any], stops: bool) -> None:
    said = refused(lambda: checked(WithWebhook(seconds), upgrade_cluster_wait_timeout="600", **given))
    assert ("kyverno/validate" in said) is stops


def test_a_dead_worker_counts_as_unavailable() -> None:
    most = {"plan_upgrade_result": planned(most=2), "upgrade_cluster_max_unavailable": 2}
    assert "more than 2 workers unavailable" in checked(Cluster("w5", "w5"), **most)[1]


@pytest.mark.parametrize(("ago", "timeout"), [(100, 500), (400, 300)])
def test_a_drain_outlasts_the_replacement_of_the_dead_workers_pods(ago: int, timeout: int) -> None:
    given = {
        f"upgrade_cluster_{name}": None for name in ("delete_empty_dir", "evict_unmanaged", "wait_for", "wait_timeout")
    }
    here = host(
        upgrade_cluster_drain="true",
        upgrade_cluster_drain_timeout="300",
        **{**given, READINESS: {"dead": ["w5"], "noticed": clock.now().timestamp() - ago}},
    )
    assert upgrade_steps.drain(here, batch=["cp1"])["timeout"] == timeout
