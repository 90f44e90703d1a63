# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The complete upgrade plan: verdicts, upgrade path, estimated disruption, and its text (pure)."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import date
from typing import Any

from ....module_utils._core import duration
from ....module_utils._core.finding import ERROR
from ....module_utils._health.upgrade.assemble import Seen, observation
from ....module_utils._kube.drain.predict import Accepted
from ....module_utils._version import judge, upgrade_path
from ....module_utils._version.model import ETCD, KUBELET
from ....module_utils._version.verdict import Verdict
from . import breaking_changes, etcd_pin
from .gates import Limits, drain_gate, gates, gates_without_cluster, no_cluster, without_skipped

Batches = Sequence[Sequence[str]]
# The number of pod names in the table; the result lists all.
SHOWN = 5


@dataclass(frozen=True)
class Pace:
    """Seconds that one node takes, for the estimate."""

    control_plane: float = 150.0
    kubelet: float = 60.0
    etcd_patch: float = 45.0


def one_by_one(hop: upgrade_path.Hop) -> Batches:
    """Every node is a batch of its own."""
    return [[name] for name in hop.nodes(upgrade_path.KUBELETS)]


@dataclass(frozen=True)
class Options:
    """What the operator asks for.

    Attributes:
        skip: rule or family to the reason why it does not count.
        batches: nodes whose kubelet is upgraded at the same time, of one hop.
        accepted: what a drain may lose; None where nodes are not drained.
        unpin_etcd: the upgrade removes etcd's image tag from the cluster's configuration.
    """

    wishes: upgrade_path.UpgradeRequest
    limits: Limits
    skip: Mapping[str, str]
    pace: Pace
    batches: Callable[[upgrade_path.Hop], Batches] = one_by_one
    accepted: Accepted | None = None
    end_of_life: str = "warning"
    unpin_etcd: bool = False


@dataclass(frozen=True)
class UpgradePlan:
    """verdicts: in order. disruption: see disruption(). diffs: by node and component. support: support dates."""

    verdicts: tuple[Verdict, ...]
    path: upgrade_path.UpgradePath
    disruption: Mapping[str, Any]
    diffs: Mapping[str, Mapping[str, str]]
    support: Mapping[str, str]

    @property
    def errors(self) -> list[Verdict]:
        """Verdicts that refuse the upgrade."""
        return [entry for entry in self.verdicts if entry.status == ERROR]

    def as_dict(self) -> dict[str, Any]:
        """Plain data."""
        return {
            "allowed": not self.errors,
            "verdicts": [entry.as_dict() for entry in self.verdicts],
            "road": self.path.as_dict(),
            "support": dict(self.support),
            "disruption": dict(self.disruption),
            "diffs": {node: dict(diffs) for node, diffs in self.diffs.items()},
            "table": table(self),
        }


def plan(seen: Seen, clients: Mapping[str, str], options: Options, today: date) -> UpgradePlan:
    """Run all rules and gates, and compute the upgrade path. Raises ValueError for an invalid version."""
    observed, wishes = observation(seen, clients), options.wishes
    seen = seen if wishes.etcd else _without_etcd_drift(seen)
    pin = etcd_pin.gate(observed, wishes, unpin=options.unpin_etcd)
    observed = replace(observed, etcd_pinned=False) if options.unpin_etcd else observed
    judged = judge.judge(observed, today, wishes, wishes.catalogue, options.end_of_life)
    found = judged.path or upgrade_path.UpgradePath(wishes.target)
    disturbs = disruption(found, seen, options)
    verdicts = [
        *judged.verdicts,
        pin,
        *gates(
            seen,
            options.limits.lasting(disturbs["seconds"]),
            wishes.target.line,
            _etcd_copies(found) if wishes.etcd else 0,
            not found.hops,
        ),
        *breaking_changes.gates(seen, wishes.target),
        *_drains(found, seen, options),
    ]
    return UpgradePlan(
        verdicts=tuple(without_skipped(verdicts, options.skip)),
        path=found,
        disruption=disturbs,
        diffs=_diffs(seen),
        support=judged.support,
    )


def _diffs(seen: Seen) -> dict[str, Mapping[str, str]]:
    kubelets = {name: seen.nodes[name]["kubelet_drift"] for name in seen.compared_kubelets}
    found = {
        name: {**facts["drift"], **({KUBELET: kubelets[name]} if kubelets.get(name) else {})}
        for name, facts in seen.nodes.items()
    }
    return {name: diffs for name, diffs in found.items() if diffs}


def _etcd_copies(found: upgrade_path.UpgradePath) -> int:
    """After a step's control plane is verified, only the newest of kubeadm's etcd backups is kept."""
    return min(2, sum(bool(hop.nodes(upgrade_path.CONTROL_PLANE)) for hop in found.hops))


def _without_etcd_drift(seen: Seen) -> Seen:
    """The etcd manifest is not rewritten if etcd is not upgraded."""
    kept = {
        name: {**facts, "drift": {part: diff for part, diff in facts["drift"].items() if part != ETCD}}
        for name, facts in seen.nodes.items()
    }
    return replace(seen, nodes=kept)


def plan_without_cluster(seen: Seen, why: str, options: Options) -> UpgradePlan:
    """A refusal with the findings that need only node facts, such as expired certificates. why: the API error."""
    verdicts = without_skipped(gates_without_cluster(seen, options.limits), options.skip)
    wishes = options.wishes
    nowhere, support = upgrade_path.UpgradePath(wishes.target), wishes.catalogue.support(wishes.target.line)
    return UpgradePlan((*verdicts, no_cluster(why)), nowhere, disruption(nowhere, seen, options), {}, support)


def _drains(found: upgrade_path.UpgradePath, seen: Seen, options: Options) -> list[Verdict]:
    """Check all steps together, so a node that is drained in several is reported once."""
    if options.accepted is None:
        return []
    batches = dict.fromkeys(tuple(batch) for hop in found.hops for batch in options.batches(hop))
    return [drain_gate(seen, list(batches), options.accepted)]


def disruption(found: upgrade_path.UpgradePath, seen: Seen, options: Options) -> dict[str, Any]:
    """Estimate API server restarts, drains, evictions, interrupted workloads, duration, and removed APIs.

    Pods are counted where they run now, although an evicted pod may be evicted again by a later drain.
    """
    servers = sum(len(hop.nodes(upgrade_path.CONTROL_PLANE)) for hop in found.hops)
    drains = [node for hop in found.hops for node in hop.nodes(upgrade_path.KUBELETS)]
    kubelets = sum(len(options.batches(hop)) for hop in found.hops) * options.pace.kubelet
    patches = sum(len(hop.nodes(upgrade_path.ETCD_PATCH)) for hop in found.hops) * options.pace.etcd_patch
    return {
        "api_server_restarts": servers,
        "nodes_drained": drains,
        "pods_evicted": sum(seen.cluster["evicted_pods"].get(node, 0) for node in drains),
        "workloads_interrupted": _interrupted(seen, drains) if drains else [],
        "seconds": round(servers * options.pace.control_plane + kubelets + patches),
        "api_stops": servers > 0 and len(seen.control_planes) < (2 if seen.cluster["etcd"].get("external") else 3),
        "apis_removed": [
            f"{api.kind} {api.group_version}"
            for hop in found.hops
            if not hop.trial
            for api in options.wishes.catalogue.removals.apis_between(hop.origin.line, hop.to.line)
        ],
    }


def _interrupted(seen: Seen, drains: Sequence[str]) -> list[str]:
    return [f"{pod['pod']} on {pod['node']}" for pod in seen.cluster["drain"]["sole"] if pod["node"] in drains]


def table(upgrade: UpgradePlan) -> str:
    """The plan as text: every rule and gate, the upgrade path, the diffs, the disruption, and the conclusion."""
    lines = [judge.as_table(judge.Judgement(upgrade.verdicts, upgrade.path, upgrade.support))]
    for node, diffs in upgrade.diffs.items():
        lines += [f"\n{diff}" for diff in (f"On {node}:\n{text}" for text in diffs.values())]
    return "\n".join([*lines, "", *disruption_lines(upgrade.disruption), "", _conclusion(upgrade)])


def disruption_lines(found: Mapping[str, Any]) -> Sequence[str]:
    """The result of disruption() as text."""
    stops = " (too few control plane nodes: the API is unavailable meanwhile)" if found["api_stops"] else ""
    drains = len(found["nodes_drained"])
    lines = [
        "Estimated disruption",
        f"  API servers restarted, one at a time: {found['api_server_restarts']}{stops}",
        f"  Nodes drained: {drains}, pods evicted: {found['pods_evicted']}",
        f"  Time: {duration.estimate(found['seconds'])}" if found["seconds"] else "  Time: none",
    ]
    if alone := found["workloads_interrupted"]:
        more = f" and {len(alone) - SHOWN} more" if len(alone) > SHOWN else ""
        lines.append(f"  Single-replica workloads that will be unavailable: {', '.join(alone[:SHOWN])}{more}")
    if found["apis_removed"]:
        lines.append(f"  APIs no longer served: {', '.join(found['apis_removed'])}")
    return lines


def _conclusion(upgrade: UpgradePlan) -> str:
    if upgrade.errors:
        return f"Refused by {', '.join(entry.rule for entry in upgrade.errors)}. Nothing has been changed."
    if not upgrade.path.hops:
        return "Nothing to do."
    return "The upgrade may go ahead. Nothing has been changed."
