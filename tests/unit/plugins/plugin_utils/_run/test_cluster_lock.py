# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster lock, with its real shell command. Each host is a file in a directory."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock, processes
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import lock_record, run_record
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.lock_record import Holder
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import cluster_lock, run_notes
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.cluster_lock import FREE, HELD, UNKNOWN, Record

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="the command is for Linux nodes")

HOSTS = ("cp1", "cp2", "cp3")
OWN = Holder("ctl 1 1", "here", "remove_node", "ann", "2026-12-01T10:00:00.1+00:00")
ALIVE = replace(OWN, run=f"ctl {os.getpid()} {processes.began(os.getpid())}", playbook="patch_nodes")
KILLED = replace(ALIVE, run=f"ctl {os.getpid()} 7")
REMOTE = replace(ALIVE, machine="elsewhere")


@pytest.mark.parametrize(
    ("line", "renewed", "age", "waited", "verdict"),
    [
        pytest.param(ALIVE.as_line(), 100, 999, 0, HELD, id="its process runs"),
        pytest.param(KILLED.as_line(), 100, 0, 0, FREE, id="killed on this controller"),
        pytest.param(REMOTE.as_line(), 100, 5, 2, UNKNOWN, id="a process id of another controller means nothing"),
        pytest.param(REMOTE.as_line(), 110, 0, 8, HELD, id="renewed meanwhile"),
        pytest.param(REMOTE.as_line(), 100, 61, 0, FREE, id="expired"),
        pytest.param(REMOTE.as_line(), 100, -3000, 61, FREE, id="the node's clock was set back"),
        pytest.param("revoked", 100, 0, 0, FREE, id="revoked by hand"),
        pytest.param('{"run": "x"}', 100, 0, 0, FREE, id="incomplete"),
    ],
)
def test_judge(line: str, renewed: int, age: int, waited: float, verdict: str) -> None:
    assert cluster_lock.judge(Record(line, 100, 0), Record(line, renewed, age), waited, OWN) == verdict


class Hosts:
    """Runs the command for each host on a file of its own."""

    def __init__(self, directory: Path) -> None:
        self.directory, self.down = directory, set[str]()

    def shell(self, host: str, command: str) -> str:
        if host in self.down:
            raise KubeopsError("unreachable", seen="no route")
        command = command.replace(lock_record.PATH, str(self.directory / host))
        return subprocess.run(["sh", "-c", command], capture_output=True, text=True, check=True).stdout

    def lock(self) -> cluster_lock.ClusterLock:
        return cluster_lock.ClusterLock(self.shell, HOSTS, print)

    def lines(self) -> list[str]:
        return [path.read_text() if (path := self.directory / host).exists() else "" for host in HOSTS]


@pytest.fixture
def hosts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Hosts:
    monkeypatch.setattr(cluster_lock.constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.setattr(cluster_lock.heartbeat, "start", lambda *_arguments: None)
    return Hosts(tmp_path)


def test_taken_confirmed_and_released(hosts: Hosts) -> None:
    own = replace(OWN, user="""o'neil $(reboot) "*" %s\\n""")
    assert hosts.lock().take(own) is False
    (hosts.directory / "cp2").unlink()  # a reboot
    hosts.lock().take(own)
    assert hosts.lines() == [own.as_line()] * 3
    hosts.lock().release()
    assert hosts.lines() == [""] * 3


def test_a_heartbeat_that_ends_during_the_release_does_not_mark_the_run_as_interrupted(hosts: Hosts) -> None:
    hosts.lock().take(OWN)
    (hosts.directory / "cp1").write_text(cluster_lock.INTERRUPTED)
    hosts.lock().release()
    assert hosts.lock().take(OWN) is False


def test_a_refused_run_names_the_first_and_keeps_nothing(hosts: Hosts) -> None:
    (hosts.directory / "cp2").write_text(ALIVE.as_line())
    with pytest.raises(Refusal, match=rf"patch_nodes, run by ann on ctl \(process {os.getpid()}\) since 2026-12-01T10"):
        hosts.lock().take(OWN)
    assert hosts.lines() == ["", ALIVE.as_line(), ""]


def test_a_killed_run_and_a_dead_host_block_nothing(hosts: Hosts) -> None:
    hosts.down.add("cp1")
    (hosts.directory / "cp2").write_text(KILLED.as_line())
    assert hosts.lock().take(OWN) is True
    assert hosts.lines() == ["", OWN.as_line(), OWN.as_line()]


@pytest.mark.parametrize(("content", "taken"), [(b"revoked\nby ann\n", True), (b"revoked\r\n", False)])
def test_a_file_written_by_hand_never_blocks(hosts: Hosts, content: bytes, taken: bool) -> None:
    (hosts.directory / "cp1").write_bytes(content)
    hosts.lock().take(OWN)
    assert [line == OWN.as_line() for line in hosts.lines()] == [taken, True, True]


def test_a_run_that_lost_the_lock_stops_and_leaves_it_to_the_other(hosts: Hosts) -> None:
    hosts.lock().take(OWN)
    (hosts.directory / "cp1").write_text(REMOTE.as_line())
    with pytest.raises(Refusal, match="lost the cluster lock"):
        hosts.lock().take(OWN)
    hosts.lock().release()
    assert hosts.lines() == [REMOTE.as_line(), "", ""]


@pytest.mark.parametrize("left", ["", cluster_lock.INTERRUPTED, KILLED.as_line()], ids=["ended", "failed", "killed"])
def test_a_plan_from_before_the_end_of_another_run_is_refused(hosts: Hosts, left: str) -> None:
    (hosts.directory / "cp2").write_text(left)
    with pytest.raises(Refusal, match=r"plan may be out of date.* on cp2 was last held \d+ s ago"):
        hosts.lock().take(OWN, observed_at=time.time() - 600)
    assert hosts.lines() == [cluster_lock.INTERRUPTED if left else ""] * 3
    assert hosts.lock().take(OWN, observed_at=time.time()) is bool(left), "its repetition"


@pytest.mark.parametrize("written", [None, -700, 3000], ids=["no file yet", "before", "the node's clock was set back"])
def test_a_plan_from_after_the_last_run_is_accepted(hosts: Hosts, written: int | None) -> None:
    if written is not None:
        (hosts.directory / "cp2").touch()
        os.utime(hosts.directory / "cp2", (time.time() + written,) * 2)
    for _attempt in ("taken", "confirmed"):
        hosts.lock().take(OWN, observed_at=time.time() - 600)
    assert hosts.lines() == [OWN.as_line()] * 3


def test_one_of_simultaneous_swaps_wins(hosts: Hosts) -> None:
    with ThreadPoolExecutor(8) as pool:
        records = list(pool.map(lambda name: hosts.lock()._swap("cp1", name, name, ""), "abcdefgh"))
    assert len({record.line for record in records if record}) == 1


RUN = """
import pathlib, sys
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import heartbeat
log, alive = map(pathlib.Path, sys.argv[1:])
def note(word):
    with log.open("a") as file:
        file.write(word + " ")
heartbeat.start(lambda: note("beat"), 0.05, alive.exists, lambda: note("end"))
"""


@pytest.fixture
def alive(tmp_path: Path) -> Iterator[Path]:
    path = tmp_path / "alive"
    path.touch()
    yield path
    path.unlink(missing_ok=True)


def test_the_heartbeat_outlives_its_task_and_holds_no_pipe_open(tmp_path: Path, alive: Path) -> None:
    log = tmp_path / "log"
    log.touch()
    environment = {**os.environ, "PYTHONPATH": os.environ.get("ANSIBLE_COLLECTIONS_PATH", ".build/collections")}
    subprocess.run(
        [sys.executable, "-c", RUN, log, alive], env=environment, capture_output=True, check=True, timeout=120
    )
    beats = log.read_text().count("beat")
    assert clock.until(lambda: log.read_text().count("beat") > beats, 30, 0.05)
    alive.unlink()
    assert clock.until(lambda: log.read_text().endswith("end "), 30, 0.05)
    time.sleep(0.2)
    assert log.read_text().endswith("end ")


@pytest.mark.parametrize(("error", "heartbeats"), [("No route to host", 3), ("Permission denied (password)", 0)])
def test_a_failed_login_is_not_repeated(
    hosts: Hosts, monkeypatch: pytest.MonkeyPatch, error: str, heartbeats: int
) -> None:
    def shell(_host: str, _command: str) -> str:
        raise KubeopsError("unreachable", seen=error)

    started = []
    monkeypatch.setattr(cluster_lock.heartbeat, "start", lambda *arguments: started.append(arguments))
    cluster_lock.ClusterLock(shell, HOSTS, print).take(OWN)
    assert len(started) == heartbeats


def test_progress_changes_the_line_but_not_the_holder(hosts: Hosts) -> None:
    own = replace(OWN, user='ann", "progress": "')
    hosts.lock().take(own)
    for progress in ("node 1 of 2", "node 2 of 2", ""):
        hosts.lock().take(replace(own, progress=progress))
    assert hosts.lines() == [replace(own, progress="node 2 of 2").as_line()] * 3
    hosts.lock().release()
    assert hosts.lines() == [""] * 3


# As version 1.2 writes it.
EARLIER = '{"run": "ctl 1 7", "machine": "here", "playbook": "patch_nodes", "user": "bob", "started": "2026-12-01T09"}'


def test_the_lock_of_an_earlier_release_is_read_and_taken_over(hosts: Hosts, monkeypatch: pytest.MonkeyPatch) -> None:
    (hosts.directory / "cp1").write_text(EARLIER)
    monkeypatch.setattr(cluster_lock.runs, "is_alive", lambda _run: True)
    with pytest.raises(Refusal, match="patch_nodes, run by bob"):
        hosts.lock().take(OWN)
    monkeypatch.setattr(cluster_lock.runs, "is_alive", lambda _run: False)
    assert hosts.lock().take(OWN) is True
    assert json.loads(hosts.lines()[0]).keys() >= json.loads(EARLIER).keys()


def test_a_late_heartbeat_keeps_the_result_and_old_records_are_removed(
    hosts: Hosts, monkeypatch: pytest.MonkeyPatch
) -> None:
    started, records = [], hosts.directory / "runs"
    monkeypatch.setattr(cluster_lock.heartbeat, "start", lambda *arguments: started.append(arguments))
    monkeypatch.setattr(cluster_lock.paths, "KUBELET_PKI", str(hosts.directory))
    monkeypatch.setattr(run_record, "DIRECTORY", str(records))
    records.mkdir()
    for number in range(run_record.KEPT):
        (records / f"2025{number:02}.json").touch()
    run_notes.add({"planned": ["w1"], "changes": ["""delete $(reboot) "it's" %s\\n"""], "approved_by": "bob"})
    hosts.lock().take(ALIVE)
    _renew, _seconds, wanted, end = started[0]
    assert wanted()
    run_notes.add({"result": "succeeded"})
    (lock := hosts.lock()).release()
    end()
    assert lock.record and (lock.record.result, lock.record.approved_by) == ("succeeded", "bob")
    kept = sorted(records.iterdir())
    assert (len(kept), kept[0].name) == (run_record.KEPT, "202501.json")
    assert run_record.parse(kept[-1].read_text()) == lock.record
