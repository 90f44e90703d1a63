# SPDX-License-Identifier: GPL-3.0-or-later
"""A plan for people, for pipelines and for Prometheus."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan import document
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan.decide import Change, unlisted_nodes
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan.document import Document

OLD = Change("old_copies", "w1", "delete /var/lib/kubeops/backups/a", "90 days old", 1, drift=False)
PLAN = Document(
    playbook="create_cluster",
    cluster="production",
    made_at="2026-11-21T12:00:00Z",
    hosts=("cp1", "cp2", "w1", "w2"),
    changes=(
        Change("control_plane", "cp1", "restart kube-apiserver", "--event-ttl differs", 15),
        Change("control_plane", "cp2", "restart kube-apiserver", "--event-ttl differs", 15),
        Change("worker", "w1", "write /etc/a", "it differs", 5),
        Change("worker", "w2", "write /etc/a", "it differs", 5),
        OLD,
    ),
    settings="00:11",
)


def test_the_file_can_be_read_again() -> None:
    found = json.loads(PLAN.as_json())
    assert (found["format"], found["drift"], found["seconds"]) == (1, True, 36)
    assert document.read(PLAN.as_json()) == PLAN


@pytest.mark.parametrize("text", ["", "[]", "{}", '{"format": 2}', '{"format": 1}', '{"format": 1, "changes": [{}]}'])
def test_other_files_are_no_plan(text: str) -> None:
    with pytest.raises(ValueError, match=r"format 1|a key|Expecting"):
        document.read(text)


def test_control_planes_wait_for_each_other_and_workers_do_not() -> None:
    lines = document.table(PLAN)
    assert lines[0] == "Plan for production: 5 changes, about 36 s"
    rows = [line.split("  ") for line in lines[2:]]
    shown = [[cell.strip() for cell in row if cell.strip()] for row in rows]
    assert shown[0] == ["STAGE", "HOST", "CHANGE", "REASON", "TIME"]
    assert shown[1] == ["control_plane", "cp1, cp2", "restart kube-apiserver", "--event-ttl differs", "about 30 s"]
    assert shown[2] == ["worker", "w1, w2", "write /etc/a", "it differs", "about 5 s"]


def test_long_texts_go_on_below() -> None:
    words = "a certificate that ends in three days and a key that nobody can read"
    lines = document.table(replace(PLAN, changes=(Change("worker", "w1", "repair", words, 5),)))
    assert len(lines) == 5
    assert max(map(len, lines)) < 120
    assert all(word in "\n".join(lines) for word in words.split())


def test_one_line_where_nothing_is_to_do() -> None:
    assert document.table(replace(PLAN, changes=())) == [
        "Nothing to do: production matches the inventory (4 hosts checked)."
    ]


def test_only_a_comparison_with_the_inventory_claims_a_match() -> None:
    plan = replace(PLAN, playbook="restore_objects", changes=())
    assert document.summary(plan) == "Nothing to do: production needs no change from restore_objects (4 hosts checked)."


def test_nodes_that_only_one_has_need_no_approval() -> None:
    plan = replace(PLAN, changes=tuple(unlisted_nodes(["w9"])))
    assert (plan.to_approve, plan.drift) == ((), plan.changes)
    assert document.summary(plan).startswith("Nothing to do") and "w9" in document.summary(plan)


@pytest.mark.parametrize(("changes", "drift"), [((OLD,), False), ((), False), (PLAN.changes, True)])
def test_old_copies_that_reach_their_age_are_no_drift(changes: Any, drift: bool) -> None:
    assert json.loads(replace(PLAN, changes=changes).as_json())["drift"] is drift


def test_metrics_have_every_host() -> None:
    text = document.metrics(PLAN, 1795262400.7)
    assert 'kubeops_drift_changes{cluster="production",host="cp1"} 1\n' in text
    assert 'kubeops_drift_changes{cluster="production",host="w1"} 1\n' in text
    assert 'kubeops_drift_checked_timestamp_seconds{cluster="production"} 1795262400\n' in text
    nothing = document.metrics(replace(PLAN, changes=()), 0)
    assert nothing.count("} 0\n") == len(PLAN.hosts) + 1
