# SPDX-License-Identifier: GPL-3.0-or-later
"""The current and the last runs, in check_cluster's output and in the report."""

from __future__ import annotations

import json
from dataclasses import replace
from datetime import datetime, timezone
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import run_record
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.report import page
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.check import document, runs

# As version 1.3 stores it.
STORED = (
    '{"started": "2027-01-04T21:00:03.120000+00:00", "playbook": "remove_node", "user": "alice (as root)", '
    '"controller": "ctl", "approved_by": "bob", "version": "1.3.0", "result": "succeeded", '
    '"ended": "2027-01-04T21:09:00+00:00", "progress": "", "nodes": ["w1", "w2"], "node_count": 70, '
    '"changes": ["delete <the> Node"]}'
)
LATER = run_record.RunRecord("2027-01-05T08:00:00.500000+00:00", "patch_nodes", "carol", progress="node 2 of 9")
LOCK = {"silent": 3, "started": LATER.started, "description": "patch_nodes, run by carol"}


def found(cluster: dict[str, Any], **node: Any) -> runs.Runs:
    seen: Any = SimpleNamespace(cluster=cluster, nodes={"cp1": {"notes": {}, **node}, "w1": {"notes": {}, "runs": []}})
    return runs.of(seen)


@pytest.mark.parametrize(("lock", "result"), [(LOCK, "running"), ({}, "interrupted")])
def test_a_record_without_an_end_runs_only_while_it_has_the_lock(lock: dict[str, Any], result: str) -> None:
    last = found({"runs": [STORED]}, runs=[LATER.as_json()], lock=lock).last
    assert [(record.playbook, record.result) for record in last] == [
        ("patch_nodes", result),
        ("remove_node", "succeeded"),
    ]


def test_a_node_that_missed_the_end_of_a_run_does_not_change_its_result() -> None:
    missed = STORED.replace("succeeded", "running").replace("2027-01-04T21:09:00+00:00", "")
    assert [record.result for record in found({"runs": [STORED]}, runs=[missed]).last] == ["succeeded"]


@pytest.mark.parametrize("text", ["", "[]", "3", '{"user": "x"}', STORED[:50], STORED.replace("70", '"many"')])
def test_what_is_no_record_is_left_out(text: str) -> None:
    assert len(found({"runs": [text, STORED.replace('"version"', '"added_later"')]}).last) == 1


def test_an_old_cluster_shows_nothing_but_an_error_is_named() -> None:
    assert list(runs.lines(found({"runs": []}))) == []
    assert "Records of runs may be missing: HTTP 500" in runs.lines(found({"notes": {"runs": "HTTP 500"}}))


def test_output_and_report() -> None:
    made = document.Document("prod", "2027-01-05T08:10:00Z", 1.0, ("cp1",), (), ())
    made = replace(made, runs=found({"runs": [STORED]}, runs=[LATER.as_json()], lock=LOCK))
    part = {"at": made.checked_at, **json.loads(made.as_json())}
    html = page.render("prod", {"check": part}, datetime(2027, 1, 5, 9, tzinfo=timezone.utc)).partition("<script")[0]
    for text in ("\n".join(document.lines(made)), html):
        for words in (LOCK["description"], "running (node 2 of 9)", "2027-01-04 21:00 UTC", "w1, w2 and 68 more"):
            assert str(words) in text
    assert "alice (as root), approved by bob" in html and "delete &lt;the&gt; Node" in html
