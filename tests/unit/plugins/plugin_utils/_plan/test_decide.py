# SPDX-License-Identifier: GPL-3.0-or-later
"""What is planned, from what was seen."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime, timedelta, timezone
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.old_copies import plan as old_copies
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan import document, sources
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan.decide import (
    CLUSTER,
    COMPLETE,
    MEMBERSHIP,
    Change,
    Node,
    decide,
    unjoined_hosts,
    unlisted_nodes,
)

ROLES = {"kernel": "node_prep", "settings": "control_plane", "verification": "cluster_verify"}
SAME = {"changed": False, "plan": []}
WRITE = {"changed": True, "plan": [{"action": "write", "target": "/etc/a", "reason": "it differs"}]}


def node(host: str, parts: Mapping[str, Any] | None = None, **values: Any) -> Node:
    role = "control_plane" if host.startswith("cp") else "worker"
    return Node(host, role, **{"state": "complete", "parts": parts or {"kernel": SAME}, **values})


@pytest.mark.parametrize(
    ("nodes", "cluster", "expected", "due"),
    [
        ([node("cp1"), node("w1")], {"verification": SAME}, [], ()),
        ([node("cp1"), node("w1", {"kernel": WRITE})], {}, [("node_prep", "w1", "write /etc/a")], ("w1",)),
        (
            [Node("w1", "worker", "absent"), node("cp1")],
            None,
            [("worker", "w1", "install Kubernetes and join the cluster")],
            ("w1",),
        ),
        ([node("cp1", lacks=["no admin.conf"])], None, [("control_plane", "cp1", "repair")], ("cp1",)),
        (
            [node("w1")],
            {"verification": {"changed": False, "findings": [{"message": "w1 is not Ready"}]}},
            [("cluster_verify", CLUSTER, "update to match the inventory")],
            (),
        ),
        ([node("w1")], None, [("cluster_verify", CLUSTER, "verify the cluster")], ()),
        (
            [node("w1", {"kernel": {"changed": True, "failed": True, "msg": "no such file"}})],
            {},
            [("node_prep", "w1", "drift could not be checked")],
            ("w1",),
        ),
    ],
    ids=["nothing", "a file", "a new worker", "a lack", "a finding", "nobody to ask", "not comparable"],
)
def test_changes(nodes: list[Node], cluster: Any, expected: list[tuple[str, str, str]], due: tuple[str, ...]) -> None:
    plan = decide(nodes, cluster, ROLES)
    assert [(change.stage, change.host, change.change) for change in plan.changes] == expected
    assert plan.due == due
    assert plan.whole is bool(expected)
    assert all(change.reason and change.seconds for change in plan.changes)


def test_nodes_that_only_one_has_are_named_and_left_alone() -> None:
    findings = [{"rule": "node_unknown", "level": "warning", "message": "w9 is not in the inventory"}]
    cluster = {"verification": {"changed": False, "findings": findings}}
    plan = decide([node("w1")], cluster, ROLES, membership=[*unlisted_nodes(["w9"]), *unjoined_hosts(["w2"])])
    assert [(change.stage, change.host, change.drift) for change in plan.changes] == [
        (MEMBERSHIP, "w9", True),
        (MEMBERSHIP, "w2", True),
    ]
    assert (plan.due, plan.whole) == ((), False)


def test_hosts_beside_a_run_get_no_more_than_their_change() -> None:
    learns = Change("load_balancer", "cp1", "send clients to cp2", "it joins")
    plan = decide([Node("cp2", "control_plane", "absent")], None, ROLES, beside=[learns])
    assert learns in plan.changes
    assert (plan.due, plan.whole) == (("cp2",), True)


def test_kubelets_follow_the_configuration_of_the_cluster() -> None:
    changed = {"settings": {**WRITE, "kubelet_config_changed": True}}
    plan = decide([node("cp1", changed), node("w1")], {}, ROLES)
    assert plan.due == ("cp1", "w1")


def test_changes_come_in_the_order_of_a_run() -> None:
    plan = decide([node("cp1", {"settings": WRITE}), node("w1", {"kernel": WRITE})], {}, ROLES)
    assert [change.stage for change in plan.changes] == ["node_prep", "control_plane"]


def test_what_is_not_known_to_differ_is_no_drift() -> None:
    parts = {"old": {"changed": True, "plan": [{"action": "delete", "target": "/a", "reason": "90 days old"}]}}
    plan = decide([node("w1", parts), node("w2", unsure=["its packages"])], {}, {**ROLES, "old": "old_copies"})
    assert set(plan.due) == {"w1", "w2"}
    assert [change.drift for change in plan.changes] == [False, False]


@pytest.mark.parametrize(
    ("part", "reason"),
    [
        ({"plan": [], "restarts_due": []}, ""),
        ({"plan": [], "restarts_due": ["kubelet"]}, "kubelet"),
        ({"findings": [{"message": "etcd is slow"}]}, "etcd is slow"),
        ({"failed": True, "msg": "no such file"}, "no such file"),
    ],
    ids=["nothing", "killed before a restart", "a finding", "an error"],
)
def test_a_part(part: dict[str, Any], reason: str) -> None:
    node = Node("w1", "worker", COMPLETE, parts={"files": {"changed": False, **part}})
    plan = decide([node], {}, {"files": "worker"})
    assert plan.due == (("w1",) if reason else ())
    assert [change.reason for change in plan.changes] == ([reason] if reason else [])


@pytest.mark.parametrize(
    ("changed", "setup"),
    [
        (node("cp1", {"kernel": SAME, "settings": WRITE}), False),
        (node("cp1", {"kernel": WRITE, "settings": WRITE}), True),
        (node("cp1", {"kernel": SAME, "settings": {"changed": True, "failed": True, "msg": "no kubeadm"}}), True),
        (node("cp1", lacks=["no admin.conf"]), True),
        (node("cp1", unsure=["the runtime is too old"]), True),
        (Node("cp1", "control_plane", "absent"), True),
    ],
    ids=["a flag", "a flag and a sysctl", "not comparable", "a missing file", "not compared", "a new node"],
)
def test_only_a_fully_compared_node_skips_the_setup(changed: Node, setup: bool) -> None:
    plan = decide([changed, node("w1")], {}, ROLES)
    assert (plan.due, plan.setup) == (("cp1",), ("cp1",) if setup else ())


@pytest.mark.parametrize(
    ("target", "reason", "drift"),
    [
        ("/usr/local/lib/kubeops/etcd-backup", "missing or outdated", False),
        ("/etc/systemd/system/kubeops-etcd-backup.service", "content differs", False),
        ("/etc/systemd/system/kubeops-etcd-backup.timer", "content differs", True),
    ],
)
def test_only_other_settings_of_the_backup_timer_are_drift(target, reason, drift):
    part = {"changed": True, "plan": [{"action": "write", "target": target, "reason": reason}]}
    node = Node("cp1", "control_plane", "complete", parts={"backup_timer": part})
    plan = decide([node], {}, {"backup_timer": "etcd_backup"})
    assert (plan.due, plan.setup, plan.changes[0].drift) == (("cp1",), (), drift)


def needs_approval(*changes: Change) -> bool:
    """As read from a plan file."""
    saved = document.Document("create_cluster", "prod", "", ("cp1",), changes).as_json()
    return bool(document.read(saved).to_approve)


def test_a_renewal_needs_approval() -> None:
    renewal = {"plan": [{"action": "renew", "target": "apiserver", "reason": "expires in 12 days"}]}
    assert needs_approval(*sources.of_results("renew_certificates", {"cp1": renewal}))


@pytest.mark.parametrize(
    ("action", "target", "reason", "needed"),
    [
        ("write", "/etc/kubeops/renew-certificates.json", "missing", False),
        ("write", "/etc/systemd/system/kubeops-approve-kubelets.service", "content differs", False),
        ("enable", "kubeops-renew-certificates.timer", "unit is disabled", False),
        ("write", "/etc/kubeops/renew-certificates.json", "content differs", True),
        ("write", "/etc/systemd/system/kubeops-renew-certificates.timer", "content differs", True),
        ("remove", "/etc/systemd/system/kubeops-approve-kubelets.service", "no longer needed", True),
    ],
)
def test_only_additions_to_the_renewal_timer_need_no_approval(
    action: str, target: str, reason: str, needed: bool
) -> None:
    parts = {"timer": {"changed": True, "plan": [{"action": action, "target": target, "reason": reason}]}}
    (change,) = decide([node("cp1", parts)], {}, {"timer": "renew_certificates"}).changes
    assert needs_approval(change) is change.drift is needed


@pytest.mark.parametrize(("age", "is_leftover", "needed"), [(89, False, True), (90, False, False), (2, True, False)])
def test_only_the_default_expiry_needs_no_approval(age: int, is_leftover: bool, needed: bool) -> None:
    now = datetime(2026, 11, 21, tzinfo=timezone.utc)
    copy = old_copies.Copy("/a.1", "/a", now - timedelta(days=age), is_leftover)
    parts = {"old": old_copies.make([copy], now, 0, keep_newest=False).as_result()}
    (change,) = decide([node("w1", parts)], {}, {"old": "old_copies"}).changes
    assert needs_approval(change) is needed and not change.drift
