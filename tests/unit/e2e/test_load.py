# SPDX-License-Identifier: GPL-3.0-or-later
"""The tests of migrations count the requests of pods in service, and find what an old network has left."""

from __future__ import annotations

import pytest

from tests.e2e.load import Account
from tests.e2e.migration import Network, traces

OLD, NEW = "w2/traffic-w2/10.244.2.2", "w2/traffic-w2/10.128.2.2"


def see(account, now, w2, cordoned=False):
    nodes = [
        {"metadata": {"name": name}, "spec": {"unschedulable": cordoned and name == "w2"}} for name in ("w1", "w2")
    ]
    pods = [
        {
            "metadata": {"name": f"{app}-{node}", "labels": {"app": app}},
            "spec": {"nodeName": node},
            "status": {"podIP": address, "conditions": [{"type": "Ready", "status": "True"}]},
        }
        for app, node, address in (
            ("traffic", "w1", "10.244.1.2"),
            ("store", "w1", "10.244.1.3"),
            ("traffic", "w2", w2),
        )
    ]
    account.timeline.see(now, nodes, pods)


@pytest.fixture
def account():
    """w2 is in service from 10 to 20, and with a new address from 40 to 50."""
    made = Account()
    for now, address in (
        (10, "10.244.2.2"),
        (20, "10.244.2.2"),
        (30, "10.244.2.2"),
        (40, "10.128.2.2"),
        (50, "10.128.2.2"),
    ):
        see(made, now, address, cordoned=now == 30)
    return made


@pytest.mark.parametrize(
    ("source", "line", "counted"),
    [
        ("w1", f"15 2 pod {OLD}", True),
        ("w1", f"19 2 pod {OLD}", False),
        ("w1", f"45 2 pod {OLD}", False),
        ("w1", f"45 2 pod {NEW}", True),
        ("w1", "30 2 service 10.96.0.9", True),
        ("w2", "30 2 api 10.96.0.1", False),
        ("w2", "45 2 api 10.96.0.1", True),
        ("w1", "11 2 api 10.96.0.1", False),
    ],
)
def test_a_failure_counts_while_both_ends_are_in_service(account, source, line, counted):
    account.add(source, f"{line} TimeoutError: timed out\n4", since=12)
    assert (sum(account.requests.values()), len(account.failures)) == (counted, counted)


@pytest.mark.parametrize(("kind", "failed", "missed"), [("service", 1, 0), ("service", 2, 1), ("api", 1, 1)])
def test_goals(account, kind, failed, missed):
    good = f"15 0 api a ok\n15 0 service s ok\n15 0 pod {OLD} ok\n" * 600
    account.add("w1", good + f"15 0 {kind} x OSError: refused\n" * failed, since=0)
    account.add("w2", good, since=0)
    assert len(account.missed_goals()) == missed


def test_a_silent_client_misses_the_goals(account):
    account.add("w1", f"15 0 api a ok\n15 0 service s ok\n15 0 pod {OLD} ok\n", since=0)
    account.add("w2", "", since=0)
    assert account.missed_goals() == ["no request of w2 was counted"]


@pytest.mark.parametrize(
    ("new", "left"),
    [(Network("calico"), [0]), (Network("flannel").larger(), [1]), (Network("flannel").elsewhere(), [1, 2])],
)
def test_traces_of_the_old_network(new, left):
    lines = [":FLANNEL-FWD - [0:0]", "-s 10.244.0.0/16 -j ACCEPT", "10.244.1.0/24 via 10.64.0.12", "10.96.0.1/32"]
    assert traces("\n".join(lines), Network("flannel"), new) == [lines[number] for number in left]
