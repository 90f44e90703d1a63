# SPDX-License-Identifier: GPL-3.0-or-later
"""Which lines a run has, as seconds go by."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.progress import run
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.progress.run import Entry, Run

WIDE = 100
LONG = "etcd lost its quorum, and so nothing can be written until a majority of its members is back. Fix: start them."


def begun(*hosts: str, task: str = "Join as a worker") -> Run:
    found = Run(0.0)
    found.stage("Workers")
    for host in hosts:
        found.begin(host, task, 10.0)
    return found


def end(found: Run, entry: Entry, *hosts: str, now: float = 11.0) -> list[str]:
    for host in hosts:
        found.end(host, host, [entry], now)
    return [line.text for line in found.flush(WIDE)]


def test_a_stage_is_shown_once_a_host_has_a_task() -> None:
    found = Run(0.0)
    found.stage("Nobody is here")
    found.stage("Workers")
    assert found.begin("w1", "Join", 75.0) == [run.Line("1:15  Workers", run.STAGE)]
    assert found.begin("w2", "Join", 76.0) == []
    found.stage("Workers")  # its next batch of hosts
    assert found.begin("w3", "Join", 77.0) == []


def test_the_same_of_several_hosts_is_one_entry() -> None:
    entry = Entry(run.CHANGED, "Join as a worker", "join w")
    assert end(begun("w10", "w2"), entry, "w10", "w2") == ["      w2, w10: Join as a worker (join w)"]
    assert end(begun("w1"), entry, "w1", now=44.9) == ["      w1: Join as a worker (join w), 34 s"]


@pytest.mark.parametrize(
    ("remarks", "expected"),
    [
        (("write a, route 1", "write a, route 2", "write a"), ["      w1, w2, w3: Routes (write a, ...)"]),
        (("write a", "write b", "write a"), ["      w1, w3: Routes (write a)", "      w2: Routes (write b)"]),
        (("write a", "write ab"), ["      w1: Routes (write a)", "      w2: Routes (write ab)"]),
        (("", ""), ["      w1, w2: Routes"]),
    ],
)
def test_changes_that_begin_alike_are_one_entry(remarks: tuple[str, ...], expected: list[str]) -> None:
    found = begun("w1", "w2", "w3")
    for number, remark in enumerate(remarks, 1):
        found.end(f"w{number}", f"w{number}", [Entry(run.CHANGED, "Routes", remark)], 11.0)
    assert [line.text for line in found.flush(WIDE)] == expected


def test_hosts_are_waited_for_a_moment() -> None:
    found = begun("w1", "w2")
    found.end("w1", "w1", [Entry(run.CHANGED, "Join")], 20.0)
    assert found.due(22.0, WIDE) == []
    found.end("w2", "w2", [Entry(run.CHANGED, "Join")], 22.0)
    assert [line.text for line in found.due(23.0, WIDE)] == ["      w1, w2: Join, 12 s"]
    assert found.due(30.0, WIDE) == []


@pytest.mark.parametrize(
    ("kind", "outcome"),
    [
        (run.FAILED, "failed"),
        (run.HANDLED, "failed, and the playbook handles it"),
        (run.IGNORED, "failed (ignored)"),
        (run.UNREACHABLE, "the host is unreachable"),
    ],
)
def test_failures_name_every_host(kind: str, outcome: str) -> None:
    hosts = [f"w{number}" for number in range(1, 21)]
    shown = end(begun(*hosts), Entry(kind, "Join", "no disk\nFix: buy one"), *hosts)
    assert shown == [f"      {', '.join(hosts)}: Join: {outcome}\n        no disk\n        Fix: buy one"]


def test_a_long_message_is_shown_once() -> None:
    found = begun("w1", "w2")
    assert LONG in end(found, Entry(run.FAILED, "Join", LONG), "w1")[0]
    assert end(found, Entry(run.FAILED, "Join", LONG), "w2") == [
        "      w2: Join: failed\n        The message is the same as above, for w1."
    ]


def test_tables_are_shown_whole() -> None:
    wide = f"NAME\n{'x' * WIDE}"
    assert end(begun("w1"), Entry(run.MESSAGE, "Show", wide), "w1") == [f"      w1: Show\n{wide}"]
    assert end(begun("w1"), Entry(run.MESSAGE, "Show", "A B\n1 2"), "w1") == [
        "      w1: Show\n        A B\n        1 2"
    ]


def test_a_diff_has_its_own_colours() -> None:
    found = begun("w1")
    found.end("w1", "w1", [Entry(run.CHANGED, "Write", "/etc/a", "+a\n")], 11.0)
    assert found.flush(26) == [run.Line("      w1: Write", run.CHANGED), run.Line("+a\n", run.DIFF)]


@pytest.mark.parametrize(
    ("hosts", "task", "columns", "expected"),
    [
        (("cp2",), "Join as a control plane", 80, "waiting for cp2: join as a control plane, 34 s"),
        (("cp2",), "CA of the cluster", 80, "waiting for cp2: CA of the cluster, 34 s"),
        (("w1", "w2", "w3", "w4"), "Join", 37, "waiting for w1 and 3 more: join, 34 s"),
        (("cp2",), "Join as a control plane", 36, "waiting for cp2: join as a..., 34 s"),
        ((), "Join", 80, ""),
    ],
)
def test_waiting(hosts: tuple[str, ...], task: str, columns: int, expected: str) -> None:
    assert begun(*hosts, task=task).waiting(44.0, columns) == expected
    assert len(expected) <= columns


def test_waiting_for_the_last_one_and_its_attempts() -> None:
    found = begun("w1", "w2")
    end(found, Entry(run.CHANGED, "Join"), "w1")
    found.retry("w2", 30)
    found.retry("w2", 30)
    assert found.waiting(135.0, WIDE) == "waiting for w2: join as a worker, 2 min 5 s, attempt 3 of 30"
    found.next_item("w2")
    assert found.waiting(135.0, WIDE) == "waiting for w2: join as a worker, 2 min 5 s"


def test_hosts_that_are_unreachable_for_the_same_reason_are_one_entry() -> None:
    found = run.Run(0)
    for number in range(300):
        message = f"ssh: connect to host 10.0.0.{number} port 22: No route to host"
        found.end(f"w{number}", f"w{number}", [run.Entry(run.UNREACHABLE, "Check", message)], 0)
    assert [len(line.text.splitlines()) for line in found.flush(80)] == [2]
