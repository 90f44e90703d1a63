# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan for patching or migrating nodes without changing the Kubernetes version (pure).

It has the structure of an upgrade plan, with one step that keeps the version.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from ....module_utils._core.finding import ERROR, Finding
from ....module_utils._health.upgrade.assemble import Seen
from ....module_utils._kube.drain.predict import Accepted
from ....module_utils._version import judge
from ....module_utils._version.verdict import UNKNOWN, Verdict, verdict
from ....module_utils._version.version import Minor
from ..._plan import typical
from ..._plan.decide import CLUSTER
from .gates import (
    KUBEADM_UPGRADE,
    Limits,
    drain_gate,
    gates,
    gates_without_cluster,
    is_blocked,
    no_cluster,
    without_skipped,
)
from .plan import Batches, disruption_lines
from .result import Disruption, PlanResult

if TYPE_CHECKING:
    from ....module_utils._version.upgrade_path import HopData, PathData

KIND, MIGRATION = "patch_nodes", "migrate_cluster"
MIGRATION_GUIDE = "docs/migrations.md"
# The other gates concern kubeadm's files or a new version.
GATES = frozenset(
    f"gate.{name}"
    for name in (
        "alone", "observed", "nodes", "components", "manifests", "disk", "certificates",
        "etcd", "quorum", "learner", "alarm", "webhooks",
    )
)  # fmt: skip
# The changes for each node, each with change, reason and seconds.
Work = Mapping[str, Sequence[Mapping[str, Any]]]


@dataclass(frozen=True)
class Migration:
    """What a migration has beside the work on nodes. text: its changes; empty if it has none."""

    text: str = ""
    before: Sequence[Mapping[str, Any]] = ()
    after: Sequence[Mapping[str, Any]] = ()
    findings: Sequence[Finding] = ()
    stops_static_pods: bool = True

    @classmethod
    def of(cls, given: Mapping[str, Any]) -> Migration:
        """From plain data."""
        findings = [Finding(**{**finding, "hosts": tuple(finding["hosts"])}) for finding in given["findings"]]
        return cls(given["text"], given["before"], given["after"], findings, given["stops_static_pods"])


@dataclass(frozen=True)
class Hop:
    """The nodes that need maintenance."""

    nodes: tuple[str, ...]
    kind: str = KIND

    def as_dict(self) -> HopData:
        """In the format of an upgrade step, without versions and without control plane upgrades."""
        same: HopData = {"kind": self.kind, "from": "", "to": "", "control_planes": [], "steps": []}
        return {**same, "kubelets": list(self.nodes)}


@dataclass(frozen=True)
class UpgradePath:
    """Has no step if no node needs maintenance."""

    hops: tuple[Hop, ...] = ()

    def as_dict(self) -> PathData:
        """Plain data."""
        return {"target": "", "hops": [hop.as_dict() for hop in self.hops]}


@dataclass(frozen=True)
class Options:
    """The options that patching shares with an upgrade. batches: nodes that are drained at the same time."""

    limits: Limits
    skip: Mapping[str, str]
    batches: Callable[[Hop], Batches]
    accepted: Accepted | None = None
    migration: Migration | None = None


@dataclass(frozen=True)
class PatchPlan:
    """work: the changes for each node, in order. drained: the disruption caused by each node's drain.

    unknown: what could not be checked on each node. It is reported, and drains nothing.
    """

    verdicts: tuple[Verdict, ...]
    work: Work = field(default_factory=dict)
    disruption: Disruption = field(default_factory=Disruption)
    drained: Mapping[str, str] = field(default_factory=dict)
    migration: Migration | None = None
    unknown: Work = field(default_factory=dict)

    @property
    def kind(self) -> str:
        """The playbook."""
        return MIGRATION if self.migration else KIND

    @property
    def is_due(self) -> bool:
        """A migration may have nothing to do on nodes."""
        return bool(self.work or (self.migration and self.migration.text))

    @property
    def changes(self) -> list[dict[str, Any]]:
        """In their order."""
        before, after = (self.migration.before, self.migration.after) if self.migration else ((), ())
        hosts = ((CLUSTER, before), *self.work.items(), (CLUSTER, after), *self.unknown.items())
        return [{"stage": self.kind, "host": host, **step} for host, work in hosts for step in work]

    @property
    def errors(self) -> list[Verdict]:
        """Verdicts that refuse the run."""
        return [entry for entry in self.verdicts if entry.status == ERROR]

    @property
    def path(self) -> UpgradePath:
        """The nodes to patch, as an upgrade path."""
        return UpgradePath((Hop(tuple(self.work), self.kind),) if self.is_due else ())

    def as_dict(self) -> PlanResult:
        """Plain data, with the keys of an upgrade's plan."""
        return {
            "allowed": not self.errors,
            "verdicts": [entry.as_dict() for entry in self.verdicts],
            "road": self.path.as_dict(),
            "support": {},
            "disruption": self.disruption.copy(),
            "diffs": {},
            "changes": self.changes,
            "table": table(self),
        }


def plan(seen: Seen, work: Work, options: Options) -> PatchPlan:
    """Check whether these nodes may be patched. Control plane nodes come first, the etcd leader last among them."""
    known = {name: [change for change in work[name] if change.get("stage") != UNKNOWN] for name in work}
    due = {name: known[name] for name in _ordered(seen) if known.get(name)}
    batches = options.batches(Hop(tuple(due))) if due else []
    seconds = sum(max(_seconds(due[name]) for name in batch) for batch in batches)
    seconds += _seconds([*options.migration.before, *options.migration.after]) if options.migration else 0
    drained = [name for batch in batches for name in batch] if options.accepted else []
    found = gates(seen, options.limits.lasting(seconds), Minor(0, 0), etcd_copies=0, idle=True, drained=drained)
    verdicts = [entry for entry in found if entry.rule in GATES]
    if options.accepted is not None and due:
        verdicts.append(drain_gate(seen, batches, options.accepted))
    return PatchPlan(
        verdicts=(*without_skipped(verdicts, options.skip), _whole(seen, list(due)), *_migration(options.migration)),
        migration=options.migration,
        work=due,
        unknown={name: [change for change in work[name] if change.get("stage") == UNKNOWN] for name in work},
        disruption=_disruption(seen, list(due), seconds, (options.migration or Migration()).stops_static_pods),
        drained={name: _drained(seen, name) for name in due},
    )


def plan_without_cluster(seen: Seen, why: str, options: Options) -> PatchPlan:
    """A refusal with the findings that need only node facts."""
    return PatchPlan((*without_skipped(gates_without_cluster(seen, options.limits), options.skip), no_cluster(why)))


def _migration(migration: Migration | None) -> Iterator[Verdict]:
    """It cannot be skipped."""
    if migration:
        yield verdict("migration", "the cluster can make these changes in place", MIGRATION_GUIDE, migration.findings)


def _ordered(seen: Seen) -> list[str]:
    leaders = {member["name"] for member in seen.cluster["etcd"]["members"] if member["leader"]}
    names = [node["name"] for node in seen.cluster["nodes"] if node["name"] in seen.nodes]
    return sorted(names, key=lambda name: (name not in seen.control_planes, name in leaders))


def _seconds(work: Sequence[Mapping[str, Any]]) -> int:
    return sum(int(step["seconds"]) for step in work)


def _whole(seen: Seen, due: Sequence[str]) -> Verdict:
    """A reboot would complete an interrupted upgrade in an uncontrolled way."""
    title = "no node is in the middle of an upgrade"
    return verdict("upgrade_begun", title, KUBEADM_UPGRADE, _begun(seen, due))


def _begun(seen: Seen, due: Sequence[str]) -> Iterator[Finding]:
    running = {node["name"]: node["version"] for node in seen.cluster["nodes"]}
    for name in due:
        parts = {
            "running kubelet": running[name],
            "installed kubelet": seen.nodes[name]["binaries"].get("kubelet"),
            "API server": seen.cluster["api_servers"].get(name),
        }
        versions = {part: version.lstrip("v") for part, version in parts.items() if version}
        if len(set(versions.values())) > 1:
            message = ", ".join(f"{part}: {version}" for part, version in versions.items())
            yield Finding("upgrade_begun", ERROR, message, "finish the upgrade with upgrade_cluster first", (name,))


def _disruption(seen: Seen, due: Sequence[str], seconds: int, restarts: bool) -> Disruption:
    """The disruption estimate, with the same keys as for an upgrade."""
    servers = [name for name in due if restarts and name in seen.control_planes]
    return {
        "api_server_restarts": len(servers),
        "nodes_drained": list(due),
        "pods_evicted": sum(seen.cluster["evicted_pods"].get(name, 0) for name in due),
        "workloads_interrupted": [f"{pod} on {name}" for name in due for pod in _alone(seen, name)],
        "seconds": seconds,
        "api_stops": bool(servers) and len(seen.control_planes) < (2 if seen.cluster["etcd"].get("external") else 3),
        "apis_removed": [],
    }


def _alone(seen: Seen, name: str) -> list[str]:
    return [pod["pod"] for pod in seen.cluster["drain"]["sole"] if pod["node"] == name]


def _drained(seen: Seen, name: str) -> str:
    alone = _alone(seen, name)
    away = f"; single-replica workloads that will be unavailable: {', '.join(alone)}" if alone else ""
    return f"pods evicted: {seen.cluster['evicted_pods'].get(name, 0)}{away}"


def table(patching: PatchPlan) -> str:
    """The plan as text; empty if there is nothing to report."""
    if not patching.is_due and not patching.errors:
        return ""
    lines, migration = [judge.as_table(judge.Judgement(patching.verdicts))], patching.migration or Migration()
    if is_blocked(patching.verdicts):
        return "\n".join([*lines, "", _conclusion(patching)])
    lines += _section("Before the first node", migration.before)
    lines += ["", "Nodes to patch"] if not patching.migration else ["", "Nodes to migrate"] if patching.work else []
    for node, work in patching.work.items():
        lines.append(f"  {node}: {typical.about(_seconds(work))}, {patching.drained[node]}")
        lines += [f"    {step['change']}: {step['reason']}" for step in work]
    lines += _section("After the last node" if patching.work else "Without a drain", migration.after)
    if patching.work:
        lines += ["", *disruption_lines(patching.disruption)]
    return "\n".join([*lines, "", _conclusion(patching)])


def _section(title: str, work: Sequence[Mapping[str, Any]]) -> list[str]:
    return ["", title, *(f"    {step['change']}: {step['reason']}" for step in work)] if work else []


def _conclusion(patching: PatchPlan) -> str:
    if patching.errors:
        return f"Refused by {', '.join(entry.rule for entry in patching.errors)}. Nothing has been changed."
    if patching.migration:
        return f"The migration may go ahead: {patching.migration.text}. This plan has changed nothing."
    return "The nodes may be patched. Nothing has been changed."
