# SPDX-License-Identifier: GPL-3.0-or-later
"""An upgrade's hosts, stop conditions and messages. Options may be strings, as with -e name=value."""

from __future__ import annotations

from collections.abc import Callable
from datetime import datetime, timezone
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.upgrade import upgrade, upgrade_steps
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

CONTROL_PLANES, WORKERS = ["cp1", "cp2"], ["w1", "w2", "w3", "w4", "w5"]
HOP = {
    "from": "1.35.6",
    "to": "1.36.3",
    "control_planes": ["node-cp1", "node-cp2"],
    "kubelets": [f"node-{name}" for name in CONTROL_PLANES + WORKERS],
}
ORDER = {
    "control_planes": CONTROL_PLANES,
    "batches": [["w1"], ["w2", "w3"], ["w4"], ["w5"]],
    "left_out": [],
    "most": 0,
    "canary": 0,
}
RUN = {"absent": [], "down": [], "unjoined_hosts": [], "probe_host": "cp1"}
RUN["hosts"] = {f"node-{name}": name for name in CONTROL_PLANES + WORKERS}


def planned(hops: int = 1, skipped: str = "", **order: Any) -> dict[str, Any]:
    """The variable plan_upgrade_result."""
    verdicts = [{"rule": "gate.nodes", "status": "ok"}, {"rule": skipped, "status": "skipped"}]
    return {
        "road": {"hops": [HOP] * hops, "target": "1.38.0"},
        "order": {**ORDER, **order},
        "verdicts": verdicts,
        "disruption": {"seconds": 3600 * hops},
    }


def host(**given: Any) -> Host:
    """The first control plane of a run without trouble."""
    hosts = [*CONTROL_PLANES, *WORKERS]
    facts = {name: {"kubeops_upgrade": {"name": f"node-{name}"}} for name in hosts}
    known = {
        "inventory_hostname": "cp1",
        "groups": {"control_plane": CONTROL_PLANES, "workers": WORKERS},
        "hostvars": {name: {"kubeops_node_name": f"node-{name}", "ansible_facts": facts[name]} for name in hosts},
        "ansible_play_hosts_all": hosts,
        "ansible_play_hosts": hosts,
        "ansible_check_mode": False,
        "plan_upgrade_result": planned(),
        "kubeops_container_runtime": "containerd",
        "upgrade_cluster_hops": "0",
        "kubeops_load_balancer": "external",
        "upgrade_cluster_max_fail": "2",
        "upgrade_cluster_not_after": "",
        "upgrade_cluster_not_before": "",
        "upgrade_cluster_runtime": "false",
        "upgrade_cluster_time_zone": "",
    }
    return Host({**known, **given})


def refused(function: Callable[..., object], *arguments: Any) -> str:
    """What it says against the host; empty where it lets it pass."""
    try:
        function(*arguments)
    except KubeopsError as error:
        return str(error)
    return ""


@pytest.mark.parametrize(
    ("moment", "file", "said"),
    [
        ("before_node", "{}/hooks/there.yml", ""),
        ("before_node", "hooks/there.yml", ""),
        (
            "before_node",
            "/hooks/missing.yml",
            "upgrade_cluster_hooks: before_node is /hooks/missing.yml, which does not exist",
        ),
        ("before_nodes", "hooks/there.yml", "upgrade_cluster_hooks: before_nodes is not a known hook. Use"),
    ],
)
def test_hooks_are_looked_at_first(tmp_path: Path, moment: str, file: str, said: str) -> None:
    (tmp_path / "hooks").mkdir()
    (tmp_path / "hooks/there.yml").touch()
    here = host(playbook_dir=str(tmp_path), upgrade_cluster_hooks={moment: file.format(tmp_path)})
    found = refused(upgrade.refuse_hooks, here)
    assert found.startswith(said) and bool(found) == bool(said)


def test_one_host_checks_the_hooks_of_all() -> None:
    here = host(playbook_dir="/", upgrade_cluster_hooks={})
    here["hostvars"][WORKERS[-1]]["upgrade_cluster_hooks"] = {"after_node": "/hooks/missing.yml"}
    assert "/hooks/missing.yml, which does not exist" in refused(upgrade.refuse_hooks, here)


def test_who_takes_part() -> None:
    """w2 is out of reach, and w3 is in no cluster yet. cp1 does not answer either, which is no matter of workers."""
    here = host(ansible_play_hosts=["cp2", "w1", "w3", "w4", "w5"])
    here.hostvars["w3"]["ansible_facts"]["kubeops_upgrade"]["name"] = ""
    found = upgrade.participants(here, seen={})
    assert (found["absent"], found["unjoined_hosts"], found["probe_host"]) == (["w2"], ["w3"], "cp2")
    assert found["hosts"] == {f"node-{name}": name for name in ("cp2", "w1", "w4", "w5")}


@pytest.mark.parametrize(("due", "chosen"), [([], "cp1"), (["cp1"], "cp2"), (["cp1", "cp2"], "cp1")])
def test_who_measures_the_api(due: list[str], chosen: str) -> None:
    """A reboot would leave a gap."""
    assert upgrade.participants(host(plan_upgrade_result=planned(kubelets=due)), seen={})["probe_host"] == chosen


@pytest.mark.parametrize(
    ("kind", "control_planes", "own", "asked"),
    [
        ("haproxy", CONTROL_PLANES, [], ["cp1"]),
        ("haproxy", CONTROL_PLANES, ["lb1", "lb2"], ["lb1", "lb2"]),
        ("haproxy", ["cp1"], ["lb1"], []),
        ("external", CONTROL_PLANES, ["lb1"], []),
    ],
)
def test_load_balancers_are_those_of_the_cluster(
    kind: str, control_planes: list[str], own: list[str], asked: list[str]
) -> None:
    """Whether they are part of this run or not; cp2 has not joined yet."""
    seen = {"cluster": {"nodes": [{"name": "node-cp1"}, {"name": "node-w1"}]}}
    groups = {"control_plane": control_planes, "load_balancers": own}
    here = host(groups=groups, kubeops_load_balancer=kind, ansible_play_hosts=["w1"])
    assert upgrade.load_balancers(here, seen) == asked


@pytest.mark.parametrize(("wanted", "check", "stops"), [("0", False, 3), ("2", False, 2), (0, True, 1), (2, True, 1)])
def test_stops(wanted: int | str, check: bool, stops: int) -> None:
    """Check mode changes nothing, so it cannot go on from the first."""
    here = host(plan_upgrade_result=planned(3), upgrade_cluster_hops=wanted, ansible_check_mode=check)
    assert upgrade.stops(here) == ["1.36.3"] * stops


def test_an_upgrade_step_is_announced() -> None:
    workers = "workers w1, then w2 and w3, then w4, then w5"
    said = f"Upgrade from 1.35.6 to 1.36.3: control planes cp1, cp2; {workers}; left out none"
    assert upgrade.announcement(host()) == said
    nobody = planned(control_planes=[], batches=[], left_out=["w1", "w2"])
    runtime = {"upgrade_cluster_runtime": "true", "kubeops_container_runtime_version": "2.1.4"}
    said = "control planes none; workers none; left out w1, w2; with the container runtime 2.1.4"
    assert upgrade.announcement(host(plan_upgrade_result=nobody, **runtime)).endswith(said)
    patched = planned(kubelets=["cp2"], batches=[["w1"]])
    patched["road"]["hops"] = [{**HOP, "from": "", "to": ""}]
    said = "Migration: control planes cp2; workers w1; left out none"
    assert upgrade.announcement(host(plan_upgrade_result=patched, __rolling_update_operation="migrate_cluster")) == said


@pytest.mark.parametrize(
    ("left_out", "hops", "wanted", "index", "said"),
    [
        ([], 2, 0, 0, ""),
        (["node-cp2"], 1, 0, 0, "no kubelet may be newer than an API server"),
        (["node-w1"], 1, 0, 0, ""),
        (["node-w1"], 2, "0", 0, "block further upgrades"),
        (["node-w1"], 2, "1", 0, ""),
        (["node-w1"], 2, "2", 0, "block further upgrades"),
        (["node-w1"], 2, "2", 1, ""),
    ],
)
def test_a_node_that_has_to_come_along(left_out: list[str], hops: int, wanted: int, index: int, said: str) -> None:
    plan = planned(hops, left_out=left_out)
    here = host(plan_upgrade_result=plan, upgrade_cluster_hops=wanted)
    found = upgrade.hop(here, index=index)["refusal"]
    assert said in found and bool(said) == bool(found)


def test_a_hop_that_has_nobody_else_to_upgrade() -> None:
    """It would do nothing, and be due again."""
    plan = planned(2, left_out=["node-w1"])
    plan["road"]["hops"][0] = {**HOP, "control_planes": [], "kubelets": ["node-w1"]}
    assert "block further upgrades" in upgrade.refusal(host(plan_upgrade_result=plan, upgrade_cluster_hops=1), 0)


def test_a_worker_that_was_never_there_did_not_fail() -> None:
    left = {"absent": ["w2"], "unjoined_hosts": ["w4"], "down": ["w5"]}
    assert upgrade.failed(host(ansible_play_hosts=["cp1", "w1"]), left) == ["cp2", "w3"]


@pytest.mark.parametrize(
    ("canary", "index", "most"),
    [
        (0, 1, 2),
        (1, 0, 2),
        (1, 1, 0),
        (2, 1, 0),
        (1, 2, 2),
        # Three workers in two batches.
        (3, 2, 0),
        (3, 3, 2),
    ],
)
def test_no_canary_may_fail(canary: int, index: int, most: int) -> None:
    """Nodes are checked before each batch, so the first batch is checked before the second."""
    here = host(plan_upgrade_result=planned(canary=canary), upgrade_cluster_group="workers")
    assert upgrade.may_fail(here, ORDER["batches"][index]) == most


@pytest.mark.parametrize(
    ("group", "gone", "not_ready", "said"),
    [
        ("", [], [], ""),
        ("", ["w1"], [], "w1 failed or are not Ready; at most 0 workers may"),
        ("control_plane", ["w1"], ["w2"], ""),
        ("control_plane", ["cp2"], [], "cp2 failed or are not Ready; at most 2 workers may"),
        ("workers", ["w1"], ["w2"], ""),
        ("workers", ["w1", "w2"], ["w3"], 'w1, w2, w3 failed or are not Ready {"node-w3": "Ready is Unknown"}; at'),
        ("workers", [], ["cp1"], "cp1 failed"),
    ],
)
def test_broken_nodes_stop_the_run(group: str, gone: list[str], not_ready: list[str], said: str) -> None:
    """No node may be broken before an upgrade step, and a control plane never may."""
    turn = {"upgrade_cluster_group": group} if group else {}
    seen = {"not_ready": {f"node-{name}": "Ready is Unknown" for name in not_ready}}
    left = [name for name in CONTROL_PLANES + WORKERS if name not in gone]
    here = host(ansible_play_hosts=left, **turn)
    found = refused(upgrade.refuse_broken, here, RUN, seen, ["w4"] if group else [])
    assert found.startswith(said) and bool(found) == bool(said)


@pytest.mark.parametrize(
    ("gone", "absent", "batch", "group", "room"),
    [
        ([], [], ["w2", "w3"], "workers", True),
        (["w5"], [], ["w4"], "workers", True),
        (["w5"], [], ["w2", "w3"], "workers", False),
        ([], ["w5"], ["w2", "w3"], "workers", False),
        (["w1"], ["w5"], ["w4"], "workers", False),
        (["w1"], ["w5"], ["cp1"], "control_plane", True),
    ],
)
def test_workers_that_failed_count_as_away(
    gone: list[str], absent: list[str], batch: list[str], group: str, room: bool
) -> None:
    here = host(
        ansible_play_hosts=[name for name in CONTROL_PLANES + WORKERS if name not in (*gone, *absent)],
        plan_upgrade_result=planned(most=2),
        upgrade_cluster_group=group,
        upgrade_cluster_max_unavailable="40%",
    )
    away = f"draining {', '.join(batch)} would make more than 40% workers unavailable"
    assert (away in refused(upgrade.refuse_broken, here, {**RUN, "absent": absent}, {}, batch)) is not room


@pytest.mark.parametrize(
    ("turn", "to", "left"),
    [
        ({}, "1.36.3", ["cp1", "cp2", "w1", "w2", "w3"]),
        ({"control_plane": "cp2"}, "1.36.3", ["cp2", "cp1", "w1", "w2", "w3"]),
        ({"batch": ["cp2"]}, "1.36.3", ["cp2", "w1", "w2", "w3"]),
        ({"batch": ["w2", "w3"]}, "1.36.3", ["w2", "w3"]),
        ({}, "", ["cp2", "w1", "w2", "w3"]),
    ],
)
def test_who_is_left_when_the_window_ends(turn: dict[str, Any], to: str, left: list[str]) -> None:
    """An upgrade visits each control plane twice. Patching visits only those that need something."""
    kubelets = ["cp1", "cp2"] if to else ["cp2"]
    plan = planned(kubelets=kubelets, batches=[["w1"], ["w2", "w3"]])
    plan["road"]["hops"] = [{**HOP, "to": to}]
    assert upgrade.waiting(host(plan_upgrade_result=plan), **turn) == left


def test_the_end_of_the_window_names_what_is_left(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(clock, "now", lambda: datetime(2026, 12, 23, 4, 12, tzinfo=timezone.utc))
    window = {"upgrade_cluster_not_before": "22:00", "upgrade_cluster_time_zone": "Europe/Berlin"}
    here = host(plan_upgrade_result=planned(2, kubelets=[]), **window)
    next_turn = partial(
        upgrade.next_turn, run=RUN, readiness={"skipped": True}, batch=["w5"], static_pods=False, previous={}
    )
    assert not next_turn(here)["closed"]
    late = Host({**here.variables, "upgrade_cluster_not_after": "5:00"})
    said = (
        "The maintenance window is 22:00 to 05:00, and it is 05:12 CET. Left for the next run: w5, then the upgrade to"
    )
    assert next_turn(late)["closed"] == f"{said} 1.36.3."
    assert not next_turn(Host({**late.variables, "ansible_check_mode": True}))["closed"]


@pytest.mark.parametrize(
    ("given", "said"),
    [
        ({"not_after": 300}, "upgrade_cluster_not_after: 300 is a number. Without quotes, YAML reads 5:00 as 300"),
        ({"not_before": 1320}, 'in quotes, such as upgrade_cluster_not_before: "22:00"'),
        ({"not_before": 2200}, 'in quotes, such as upgrade_cluster_not_before: "05:00"'),
        ({"not_before": "late"}, "upgrade_cluster_not_before: 'late' is not a valid time"),
        ({"not_after": "5:00", "not_before": "05:00"}, "start and end are both 05:00"),
        ({"time_zone": "Europe/Bärlin"}, "upgrade_cluster_time_zone: unknown time zone 'Europe/Bärlin'"),
    ],
)
def test_windows_are_looked_at_first(given: dict[str, Any], said: str) -> None:
    wrong = {f"upgrade_cluster_{name}": value for name, value in given.items()}
    assert said in refused(upgrade.refuse_request, host(upgrade_cluster_hooks={}, **wrong))


@pytest.mark.parametrize(
    ("hops", "workers", "gone", "end"),
    [
        (2, "every_hop", [], {"all": True, "version": "1.36.3"}),
        (2, "last_hop", [], {"all": True, "version": ""}),
        (1, "last_hop", [], {"all": True, "version": "1.36.3"}),
        (1, "every_hop", ["w1"], {"all": False, "version": ""}),
    ],
)
def test_what_every_node_has_after_an_upgrade_step(
    hops: int, workers: str, gone: list[str], end: dict[str, Any]
) -> None:
    left = [name for name in CONTROL_PLANES + WORKERS if name not in gone]
    here = host(plan_upgrade_result=planned(hops), plan_upgrade_workers=workers, ansible_play_hosts=left)
    assert upgrade.hop_end(here, run=RUN) == end


@pytest.mark.parametrize(
    ("hops", "wanted", "check", "short"),
    [(1, "0", False, False), (2, "0", False, True), (2, "1", False, False), (2, "0", True, False)],
)
def test_a_run_that_ends_before_the_target(hops: int, wanted: str, check: bool, short: bool) -> None:
    here = host(plan_upgrade_result=planned(hops), upgrade_cluster_hops=wanted, ansible_check_mode=check)
    said = "at 1.36.3 and not at 1.38.0: the upgrades to 1.36.3"
    assert (said in refused(upgrade.refuse_short, here)) is short


@pytest.mark.parametrize(
    ("result", "told"),
    [
        ({"msg": "kubeadm failed"}, "kubeadm failed"),
        ({}, "Upgrade the control plane"),
        ({"msg": "no such package", "results": []}, "no such package"),
        ({"msg": "no such package", "results": ["kubelet"]}, "no such package"),
        (
            {
                "msg": "One or more items failed",
                "results": [
                    {"item": "lb1", "failed": False},
                    {"item": "lb2", "failed": True, "msg": "haproxy cannot be asked."},
                    {"item": "lb3", "failed": True, "msg": "cp1 did not become drain."},
                ],
            },
            "lb2: haproxy cannot be asked. lb3: cp1 did not become drain.",
        ),
        (
            {"results": [{"ansible_loop_var": "alert", "alert": "silence", "failed": True, "msg": "HTTP 503"}]},
            "silence: HTTP 503",
        ),
    ],
)
def test_what_failed_is_said_of_loops_too(result: dict[str, Any], told: str) -> None:
    assert upgrade.last_failure(host(ansible_failed_result=result), task="Upgrade the control plane") == {"cause": told}


ACCOUNT = {"requests": 9, "failed": 1, "slowest": 0.5, "longest_outage": 2}
COUNTED = "The API during this run: 9 requests, 1 failed; the slowest took 0.5 s, the longest outage was 2 s"


@pytest.mark.parametrize(
    ("probe", "said"),
    [
        ({"account": ACCOUNT, "blind": ""}, COUNTED),
        ({"account": ACCOUNT, "blind": "it ended"}, f"{COUNTED}. The measurement is incomplete: it ended"),
        ({"account": {}}, "The API during this run: not known, because no measurement was found on cp1"),
        ({"unreachable": True}, "The API during this run: not known, because no measurement was found on cp1"),
    ],
)
def test_what_nobody_counted_is_not_said_to_be_nothing(probe: dict[str, Any], said: str) -> None:
    found = upgrade.api_seen(host(), probe=probe, run=RUN)
    assert found["text"] == said
    told = found["ansible_stats"]["data"]["kubeops_upgrade_result"]
    assert told.get("failed_requests") == (1 if probe.get("account") else None), "a workflow is told no 0 either"


@pytest.mark.parametrize(
    ("service", "said", "failed"),
    [
        ({"failed": 4}, "kubernetes: 9 requests, 4 failed;", 4),
        ({"requests": 0, "unmeasured": "of this"}, "kubernetes: not measured, because of this. At", None),
        ({"unmeasured": "of this"}, "was 2 s; then not measured, because of this. At", 1),
    ],
)
def test_the_service_and_urls_follow_the_endpoint(service: dict[str, Any], said: str, failed: int | None) -> None:
    account = {**ACCOUNT, "service": {**ACCOUNT, **service}, "urls": [{**ACCOUNT, "address": "http://shop/"}]}
    found = upgrade.api_seen(host(), probe={"account": account}, run=RUN)
    assert found["text"].startswith(f"{COUNTED}. Through the Service")
    assert said in found["text"] and "At http://shop/: 9 requests" in found["text"]
    told = found["ansible_stats"]["data"]["kubeops_upgrade_result"]
    assert (told["failed_requests"], told.get("service_failed_requests")) == (1, failed)


@pytest.mark.parametrize(
    ("urls", "said"),
    [
        (["https://[::1]:8443/a@b?c=d", "shop/healthz"], "'shop/healthz', which does not begin with http"),
        ("http://shop,ftp://shop", "'ftp://shop', which does not begin with http"),
        ([{"url": "http://shop"}], "does not begin with http"),
        (["http://shop/a b"], "must be encoded"),
        (["http://shop/\n"], "must be encoded"),
        (["http:///healthz"], "no valid host"),
        (["http://shop:99999"], "no valid host"),
        (["http://[::1"], "no valid host"),
        (["https://me:secret@shop/"], "'https://***@shop/', which has credentials"),
        (["me:secret@shop/"], "'***@shop/'"),
    ],
)
def test_invalid_urls_are_refused_first(urls: Any, said: str) -> None:
    assert said in refused(upgrade.refuse_request, host(upgrade_cluster_hooks={}, upgrade_cluster_urls=urls))


@pytest.mark.parametrize(
    ("hops", "batch", "static_pods", "worked", "said"),
    [
        (1, ["cp1"], True, 0, "control plane 1 of 2, about 60 min left: cp1"),
        (1, ["cp1"], False, 0, "node 1 of 7, about 45 min left: cp1"),
        (1, ["w1"], False, 0, "node 3 of 7, about 30 min left: w1"),
        (1, ["w2", "w3"], False, 120, "nodes 4-5 of 7, about 6 min left: w2, w3"),
        (2, ["w5"], False, 360, "node 7 of 7 to 1.36.3, about 18 min left: w5"),
    ],
)
def test_the_time_left_follows_the_plan_and_then_the_workers(
    hops: int, batch: list[str], static_pods: bool, worked: int, said: str
) -> None:
    here = host(plan_upgrade_result=planned(hops, kubelets=CONTROL_PLANES))
    previous = {"began": clock.now().timestamp() - worked if worked else 0}
    turn = upgrade.next_turn(here, run=RUN, readiness={}, batch=batch, static_pods=static_pods, previous=previous)
    assert turn["shown"] == [f"Upgrade: {said}"]


@pytest.mark.parametrize(
    ("present", "down"), [(["cp1", "w1", "w2"], ["w1"]), (["w1", "w2"], ["w1"]), (["w1"], []), (["cp1", "w2"], [])]
)
def test_workers_that_are_down_are_left_out_unless_no_host_would_remain(present: list[str], down: list[str]) -> None:
    found = {"down": ["node-w1", "node-cp1"]}
    assert upgrade.down_hosts(host(ansible_play_hosts=present), found=found) == {"hosts": down}


@pytest.mark.parametrize(
    ("name", "kubelet", "downloads"),
    [("cp1", "v1.34.3", True), ("w1", "v1.34.3", True), ("w2", "v1.33.4", True), ("w2", "v1.34.3", False)],
)
def test_only_a_finished_worker_downloads_nothing(name: str, kubelet: str, downloads: bool) -> None:
    plan = {"road": {"hops": [{"to": "1.34.3"}]}, "order": {"batches": [["w1"]]}}
    facts = {"kubeops_upgrade": {"binaries": {"kubelet": kubelet}}}
    found = upgrade_steps.download(host(inventory_hostname=name, plan_upgrade_result=plan, ansible_facts=facts))
    assert bool(found) == downloads


@pytest.mark.parametrize(
    ("done", "offline", "migration", "result"),
    [
        (None, [], None, "succeeded"),
        (None, ["w1"], None, "failed"),
        ({"all": True}, ["w1"], {"finishes": True}, "succeeded"),
        ({"all": True}, [], {"finishes": False}, "paused"),
        ({"all": False}, [], {"finishes": False}, "failed"),
    ],
)
def test_the_result_of_a_run(done: Any, offline: list[str], migration: Any, result: str) -> None:
    here = host(__rolling_update_offline={"hosts": offline})
    assert upgrade.outcome(here, done=done or {}, migration=migration or {}) == {"result": result}
