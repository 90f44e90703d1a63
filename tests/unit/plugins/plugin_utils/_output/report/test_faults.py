# SPDX-License-Identifier: GPL-3.0-or-later
"""The report is complete for every fault of the diagnosis tests.

The results of check_cluster's probes are derived from each case's evidence; its rules and the report are the real ones.
tests/e2e/test_diagnose.py writes the report on a broken cluster.
"""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.report import page, state
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.report.gathered import Gathered, TaskResult
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.check import document, judge
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.check.model import Limits, Seen

from tests import diagnosis_cases
from tests.unit.plugins.plugin_utils._rules.check.test_check import NOW, healthy, healthy_cluster, healthy_node
from tests.unit.plugins.plugin_utils._rules.diagnosis.test_cases import CASES

Data = dict[str, Any]


def health(name: str, evidence: Data, paths: list[Data]) -> Data:
    """What node_health returns. A part that cannot be read is None, with a note."""
    found = {**healthy_node("cp1" if name.startswith("cp") else name), "paths": paths}
    errors = {
        "etcd": (evidence.get("etcd") or {}).get("error"),
        "running": not evidence["facts"]["runtime"]["live"] and "the container runtime is not responding",
    }
    notes = {part: error for part, error in errors.items() if error}
    rows = [
        {
            **row,
            "seconds_left": None,
            "reasons": [{"id": "x", "level": row["verdict"], "message": row["reason"], "fix": ""}],
        }
        for row in evidence.get("certificates") or ()
    ]
    return {**found, **dict.fromkeys(notes), "certificates": rows or found["certificates"], "notes": notes}


def checked(case: Data) -> Seen:
    results = {name: diagnosis_cases.result(case, name) for name in case["nodes"]}
    evidence = {name: result["evidence"] for name, result in results.items() if "evidence" in result}
    api = next((one["cluster"] for one in evidence.values() if "nodes" in (one.get("cluster") or {})), None)
    cluster = healthy_cluster()
    for node in cluster["versions"]["nodes"]:
        node["ready"] = bool(api and api["nodes"].get(node["name"], {}).get("ready"))
    for pod in cluster["versions"]["components"]:
        pod["ready"] = bool(api and any(one["ready"] and one["app"] == pod["component"] for one in api["pods"]))
    paths = case.get("paths", {}) if api else {}
    return replace(
        healthy(),
        cluster=cluster if api else {},
        why="" if api else "connection refused",
        changes=[] if api else None,
        nodes={name: health(name, one, paths.get(name, [])) for name, one in evidence.items()},
        names={name: name for name in results},
        not_reached=[name for name in results if name not in evidence],
        etcd_hosts=[name for name in results if name.startswith("cp")],
    )


@pytest.mark.parametrize("name", CASES)
def test_the_report_has_every_section_and_every_error(name: str) -> None:
    seen = checked(CASES[name])
    checks = tuple(judge.check(seen, Limits()))
    made = document.Document("production", state.text(NOW), 1.0, tuple(seen.nodes), tuple(seen.not_reached), checks)
    found = Gathered()
    found.take(TaskResult("role_plan health/check.py:report", "cp1", {"data": json.loads(made.as_json())}))
    parts = state.merged({}, found, state.Run("check_cluster", NOW, NOW))
    text = page.render("production", parts, NOW)
    assert text.endswith("</html>\n") and "could not be shown" not in text
    assert (page.page("production", parts, NOW).level == "error") is (made.status == "error")
