# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explains a failing pod network by how its API objects differ from the inventory's manifest (pure).

While the network works, or something else explains its failure, a difference is drift.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import timedelta

from ....module_utils._core import duration, paths
from ....module_utils._core.finding import some
from ....module_utils._kube.apply.differences import Difference
from .differences import RECENT_SECONDS
from .effects import NETWORK_OBJECTS, Index
from .model import CERTAIN, CLUSTER, LIKELY, POSSIBLE, Cause, Evidence
from .remedy import IN_ARGO_CD, REPAIR, Fix, check
from .rules_pods import AGENTS

NO_AGENT = "pods.no_agent"
# By Cause.kind: the pod network fails.
FAILURES = frozenset(("pods.agent", NO_AGENT, "kubelet.pod_network", "pods.routes", "pods.unreachable", "test.remote"))
# These have fixes of their own, but an agent with wrong settings causes them too.
AMBIGUOUS = frozenset(("live.pod_network", "pods.mtu", "pods.sandbox"))


def _marked(seen: Evidence, findings: Sequence[Cause]) -> list[Cause]:
    """Tell a pod network that lacks pods from other workloads that do."""
    agents = [workload for workload in seen.cluster.get("workloads") or () if workload["app"] in AGENTS]
    names = [f" {workload['namespace']}/{workload['name']} " for workload in agents]
    prefixes = [f"{workload['name']}-" for workload in agents]

    def lacks_agents(cause: Cause) -> bool:
        if cause.kind == "start.image":
            return any(prefix in line for prefix in prefixes for line in cause.evidence)
        about_agents = cause.rule == "addons.missing" or any(name in cause.what for name in names)
        return cause.kind in ("live.workload", "live.lacking") and about_agents

    return [replace(cause, kind=NO_AGENT) if lacks_agents(cause) else cause for cause in findings]


def unexplained(seen: Evidence, findings: Sequence[Cause]) -> set[str]:
    """The kinds of the pod network's failures that no other finding explains."""
    marked = _marked(seen, findings)
    index = Index(marked)
    return {cause.kind for cause in marked if cause.kind in FAILURES | AMBIGUOUS and not index.causes_of(cause)}


def blamed(seen: Evidence, findings: Sequence[Cause]) -> list[Difference]:
    """The differences that are causes. A change of the inventory that was never applied has broken nothing."""
    found = seen.network_objects.get("differences") or ()
    kinds = unexplained(seen, findings) if found else set()

    def counts(difference: Difference) -> bool:
        if difference["pending"]:  # but the inventory may have been corrected after a run that broke the network
            return _is_recent(difference) and "pods.agent" in kinds
        return difference["missing"] or _is_recent(difference) or not kinds.isdisjoint(FAILURES)

    return list(filter(counts, found)) if kinds else []


def _is_recent(difference: Difference) -> bool:
    return difference["age"] is not None and difference["age"] < RECENT_SECONDS


def problem(difference: Difference) -> str:
    """What is wrong with the object, as a predicate."""
    return (
        "is missing"
        if difference["missing"]
        else f"differs from the inventory's manifest in {some(difference['fields'])}"
    )


def _evidence(difference: Difference) -> str:
    by = f", set by {some(difference['managers'])}" if difference["managers"] else ""
    age = (
        "" if difference["age"] is None else f"; changed {duration.describe(timedelta(seconds=difference['age']))} ago"
    )
    return f"the {difference['object']} {problem(difference)}{by}{age}"


def explain(seen: Evidence, findings: Sequence[Cause]) -> list[Cause]:
    """The findings, after the causes that the objects show. Argo CD's objects have another fix."""
    found = blamed(seen, findings)
    if not found:
        return [*findings, *_not_compared(seen, findings)]
    groups = ([difference for difference in found if difference["argo_cd"] == theirs] for theirs in (False, True))
    return [*map(_cause, filter(None, groups)), *_marked(seen, findings)]


def _cause(found: Sequence[Difference]) -> Cause:
    missing = all(difference["missing"] for difference in found)
    what = f"the pod network's {found[0]['object']} {problem(found[0])}"
    what += f", and {len(found) - 1} more" if len(found) > 1 else ""
    text = "repair_cluster applies these objects from the inventory, and restarts the pod network's agents"
    risk = "someone may have changed them on purpose. The inventory's pending changes to them are applied too"
    fix = Fix(text if missing else f"{text}. What is replaced is kept in {paths.BACKUPS}/objects", REPAIR)
    return Cause(
        "objects.missing" if missing else "objects.changed",
        (CLUSTER,),
        what,
        tuple(map(_evidence, found)),
        IN_ARGO_CD if found[0]["argo_cd"] else fix if missing else replace(fix, risk=risk),
        CERTAIN
        if any(difference["missing"] and difference["object"].startswith("DaemonSet") for difference in found)
        else LIKELY,
        NETWORK_OBJECTS,
    )


def _not_compared(seen: Evidence, findings: Sequence[Cause]) -> Iterator[Cause]:
    if (why := seen.network_objects.get("msg")) and unexplained(seen, findings):
        what = "the pod network's API objects could not be compared with the inventory"
        fix = Fix("remove this obstacle, then run diagnose_cluster again", check("diagnose_cluster"))
        yield Cause("unhealthy.not_inspected", (CLUSTER,), what, (" ".join(why.split()),), fix, POSSIBLE)
