# SPDX-License-Identifier: GPL-3.0-or-later
"""Maintenance with a load balancer on every node. The calls really run in other processes."""

from __future__ import annotations

import multiprocessing
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import fan_out, maintenance
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.maintenance import Disruption, Maintenance

pytestmark = pytest.mark.filterwarnings("ignore:.*multi-threaded.*fork:DeprecationWarning")  # threads of pytest-xdist

GROUPS = {"control_plane": ["cp1", "cp2"], "workers": ["w1", "w2"]}
ALL = ["cp1", "cp2", "w1", "w2"]
LAST = {"w1 drain": {"failed": True, "rule": "load_balancer.last_server"}}


class Nodes:
    """Answers by "host state", and notes the calls of load balancers in a file."""

    def __init__(self, log: Path, answers: Mapping[str, Any]) -> None:
        self.log, self.answers = log, answers

    def run_on(self, host: str, module: str, options: Mapping[str, Any]) -> dict[str, Any]:
        call = f"{host} {'close' if options.get('linger', -1) >= 0 else options['state']}"
        if module.endswith("load_balancer_server"):
            with self.log.open("a") as file:
                file.write(f"{call}\n")
        return dict(self.answers.get(call, {}))

    def rounds(self) -> list[tuple[str, list[str]]]:
        found: list[tuple[str, list[str]]] = []
        for host, state in map(str.split, self.log.read_text().splitlines()):
            if not found or found[-1][0] != state:
                found.append((state, []))
            found[-1][1].append(host)
        return [(state, sorted(hosts)) for state, hosts in found]


def host(**variables: Any) -> Host:
    known = {"groups": GROUPS, "hostvars": {name: {} for name in ALL}, "ansible_check_mode": False}
    return Host({**known, "kubeops_load_balancer": "local", **variables})


@pytest.fixture(autouse=True)
def no_waiting(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(maintenance, "lock_of", lambda *_: type("Lock", (), {"take": lambda *_: False})())
    monkeypatch.setattr(maintenance, "OTHERS_SECONDS", 0.0)
    monkeypatch.setattr(maintenance, "LINGER_SECONDS", 0)


def test_hosts_are_called_at_the_same_time() -> None:
    barrier = multiprocessing.get_context("fork").Barrier(len(ALL), timeout=30)
    results = fan_out.each(ALL, lambda name: {"name": name, "place": barrier.wait()}, len(ALL))
    assert [result["name"] for result in results.values()] == ALL


def test_the_processes_exit_when_their_task_is_killed() -> None:
    context = multiprocessing.get_context("fork")
    reader, writer = context.Pipe(duplex=False)

    def call(name: str) -> dict[str, Any]:
        writer.send(name)
        time.sleep(60)
        return {}

    task = context.Process(target=fan_out.each, args=(ALL, call, len(ALL)))
    task.start()
    writer.close()
    assert {reader.recv() for _name in ALL} == set(ALL)
    task.kill()
    assert reader.poll(30), "a process still has the pipe open"
    task.join()


def test_an_unreachable_worker_does_not_stop_an_upgrade(tmp_path: Path) -> None:
    nodes: Any = Nodes(tmp_path / "log", {"w1 drain": {"sessions": 1}, "w2 drain": {"failed": True, "msg": "down"}})
    Maintenance(nodes, host(), "cp1", Disruption(load_balancers=[])).around(dict)
    assert nodes.rounds() == [("drain", ALL), ("close", ["w1"]), ("ready", ALL)]


def test_workers_that_are_left_out_as_down_are_not_called(tmp_path: Path) -> None:
    """w2 is down too, but a migration keeps it in the play."""
    nodes: Any = Nodes(tmp_path / "log", LAST)
    present = ["cp1", "cp2", "w2"]
    known = host(ansible_play_hosts=present, __plan_upgrade_down={"hosts": ["w1", "w2"]})
    Maintenance(nodes, known, "cp1", Disruption(load_balancers=[])).around(dict)
    assert nodes.rounds() == [("drain", present), ("ready", present)]


def test_no_node_loses_its_last_api_server(tmp_path: Path) -> None:
    nodes: Any = Nodes(tmp_path / "log", LAST)
    with pytest.raises(Refusal, match="w1"):
        Maintenance(nodes, host(), "cp1", Disruption()).begin()
    assert nodes.rounds() == [("drain", ALL), ("ready", ALL)]


def test_a_repair_is_not_refused(tmp_path: Path) -> None:
    nodes: Any = Nodes(tmp_path / "log", LAST)
    Maintenance(nodes, host(), "cp1", Disruption(repair=True)).begin()
    assert nodes.rounds() == [("drain", ALL)]


def test_resume_asks_only_control_planes_and_the_play(tmp_path: Path) -> None:
    nodes: Any = Nodes(tmp_path / "log", {"w2 observed": {"drained": ["cp2"]}})
    assert maintenance.resume(nodes, host(ansible_play_hosts=["w2"])) == ["cp2"]
    assert nodes.rounds() == [("observed", ["cp1", "cp2", "w2"]), ("ready", ALL)]
