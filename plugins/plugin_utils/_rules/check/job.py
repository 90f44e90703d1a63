# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the cluster does its job: the rules of diagnose_cluster as a row of check_cluster (pure)."""

from __future__ import annotations

from ....module_utils._core.finding import ERROR, WARNING, Finding, counted, merge
from ..diagnosis import rules_job, rules_objects
from ..diagnosis.model import Cause, Evidence, Node
from .model import Check, Limits, Seen

NAME, TITLE = "function", "Cluster functions"
# Running applications do not notice these.
WARNINGS = ("job.maintenance", "job.namespace", "objects.join", "objects.discovery")


def check(seen: Seen, __: Limits) -> Check:
    """Admission, scheduling, leaders, API groups, kubelets, tokens and system objects."""
    if "job" not in seen.cluster:
        return Check(
            NAME, TITLE, "unknown", unread=seen.cluster.get("notes", {}).get("job", "no API server is responding")
        )
    job = seen.cluster["job"]
    evidence = Evidence([Node(host, name) for host, name in seen.names.items()], {"job": job})
    findings = merge([_finding(cause) for rules in (rules_objects, rules_job) for cause in rules.causes(evidence)])
    summary = f"{counted(len(rules_job.tested(evidence)), 'test')}, {counted(len(findings), 'problem')}"
    unread = "; ".join(f"{name}: {error}" for name, error in job["notes"].items())
    return Check(NAME, TITLE, summary, tuple(findings), unread=unread)


def _finding(cause: Cause) -> Finding:
    fix = f"{cause.fix.text}; diagnose_cluster shows the evidence and the command"
    return Finding(cause.rule, WARNING if cause.kind in WARNINGS else ERROR, cause.what, fix, cause.hosts)
