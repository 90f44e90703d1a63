# SPDX-License-Identifier: GPL-3.0-or-later
"""Plays with one task of a role, for tasks whose file needs a whole cluster."""

from __future__ import annotations

import json

import yaml

from tools import paths, role_tasks


def play(role: str, module: str, *callers: str, **variables: object) -> str:
    """A playbook with the role's only task that calls this module, and with the variables of the role and its callers.

    Call it when the test file is imported, so that a missing task is noticed even if the test is skipped.
    """
    found = [task for task in role_tasks.below(f"roles/{role}/tasks/*.yml") if task.module.endswith(f".{module}")]
    assert len(found) == 1, f"The role {role} has {len(found)} tasks that call {module}."
    known = {}
    for folder in ("defaults", "vars"):
        for name in (*callers, role):
            for file in (paths.ROOT / "roles" / name / folder).glob("main.yml"):
                known.update(yaml.safe_load(file.read_text()))
    tasks = [{"kubeops.cluster.node_facts": {}}, {**found[0].content, "vars": found[0].variables}]
    return json.dumps([{"hosts": "all", "gather_facts": False, "vars": {**known, **variables}, "tasks": tasks}])
