# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The complete upgrade plan: verdicts, upgrade path, estimated disruption, and its text (pure)."""

from __future__ import annotations

import textwrap
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import date
from functools import partial
from typing import TYPE_CHECKING

from ....module_utils._core import columns, duration
from ....module_utils._core.finding import ERROR, WIDTHS, counted, some
from ....module_utils._health.upgrade.assemble import Seen, observation
from ....module_utils._kube.drain.predict import Accepted
from ....module_utils._version import judge, upgrade_path
from ....module_utils._version.model import APISERVER, ETCD, KUBELET, Observation
from ....module_utils._version.verdict import OK, SKIPPED, Verdict
from ..commands import Commands
from . import (
    breaking_changes,
    etcd_pin,
    etcd_restore,
    migrations,
    network,
    obstacles,
    one_version,
    runtime,
    setting_fixes,
)
from .gates import Limits, drain_gate, gates, gates_without_cluster, is_blocked, no_cluster, without_skipped

if TYPE_CHECKING:
    from .result import Disruption, PlanResult

Batches = Sequence[Sequence[str]]
# The number of pod names in the table; the result lists all.
SHOWN = 5
WIDTH = 120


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
        commands: for the command lines in fixes.
    """

    wishes: upgrade_path.UpgradeRequest
    limits: Limits
    skip: Mapping[str, str]
    pace: Pace
    batches: Callable[[upgrade_path.Hop], Batches] = one_by_one
    accepted: Accepted | None = None
    end_of_life: str = "warning"
    unpin_etcd: bool = False
    commands: Commands = field(default_factory=Commands)


@dataclass(frozen=True)
class UpgradePlan:
    """verdicts: in order. disruption: see disruption(). diffs: by node and component. support: support dates.

    intended: the steps, also if a release is missing for the path.
    """

    verdicts: tuple[Verdict, ...]
    path: upgrade_path.UpgradePath
    disruption: Disruption
    diffs: Mapping[str, Mapping[str, str]]
    support: Mapping[str, str]
    intended: tuple[upgrade_path.Hop, ...] = ()
    commands: Commands = field(default_factory=Commands)

    @property
    def due(self) -> tuple[obstacles.Due, ...]:
        """All findings, in the order of the steps."""
        return obstacles.in_order(self.verdicts, self.intended)

    @property
    def errors(self) -> list[Verdict]:
        """Verdicts that refuse the upgrade."""
        return [entry for entry in self.verdicts if entry.status == ERROR]

    def as_dict(self) -> PlanResult:
        """Plain data."""
        return {
            "allowed": not self.errors,
            "verdicts": [entry.as_dict() for entry in self.verdicts],
            "obstacles": [obstacle.as_dict() for obstacle in self.due],
            "road": self.path.as_dict(),
            "support": dict(self.support),
            "disruption": self.disruption.copy(),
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
    # A missing release must not hide the obstacles of the steps.
    intended = found if found.hops else upgrade_path.intended(observed, wishes)
    disturbs = disruption(found, seen, options)
    disturbs["drains_saved_by_last_hop"] = _saved(observed, found, wishes)
    line, running = wishes.target.line, min(observed.versions(APISERVER), default=wishes.target)
    minors = [hop.to.line for hop in intended.hops if hop.kind == upgrade_path.MINOR and not hop.trial]
    common = one_version.common(observed, seen, wishes)
    apply = partial(common.create_cluster, options.commands)
    migrate = options.commands.playbook("migrate_cluster", kubeops_version=str(common.version))
    verdicts = [
        *migrations.with_command(runtime.with_command(judged.verdicts, observed.nodes, options.commands), migrate),
        pin,
        etcd_restore.gate(seen, observed, intended.hops, wishes),
        *gates(
            seen,
            options.limits.lasting(disruption(intended, seen, options)["seconds"]),
            line,
            _etcd_copies(intended) if wishes.etcd else 0,
            not intended.hops,
            drained=[name for batch in _drained(intended, options) for name in batch],
        ),
        *network.gates(seen.cluster, line, running.line),
        runtime.gate(observed.nodes, minors, options.commands, migrate),
        migrations.cgroup_driver(seen, migrate),
        *breaking_changes.gates(seen, wishes.target, observed.oldest() or line),
        *([drain_gate(seen, _drained(intended, options), options.accepted)] if options.accepted else ()),
    ]
    verdicts = setting_fixes.with_commands(verdicts, seen, apply, mixed=bool(common.refusing))
    return UpgradePlan(
        verdicts=tuple(one_version.with_upgrade(without_skipped(verdicts, options.skip), common, options.commands)),
        path=found,
        disruption=disturbs,
        diffs=_diffs(seen),
        support=judged.support,
        intended=intended.hops,
        commands=options.commands,
    )


def _saved(observed: Observation, found: upgrade_path.UpgradePath, wishes: upgrade_path.UpgradeRequest) -> int:
    """How many drains fewer the path has if workers wait as long as the skew policy allows."""
    if len(found.hops) < 2:
        return 0
    late = upgrade_path.build(observed, replace(wishes, workers=upgrade_path.LAST_HOP))
    now, then = (sum(len(hop.nodes(upgrade_path.KUBELETS)) for hop in path.hops) for path in (found, late))
    return now - then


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


def _drained(found: upgrade_path.UpgradePath, options: Options) -> list[tuple[str, ...]]:
    """The batches of all steps together, so a node that is drained in several is reported once."""
    hops = found.hops if options.accepted else ()
    return list(dict.fromkeys(tuple(batch) for hop in hops for batch in options.batches(hop)))


def disruption(found: upgrade_path.UpgradePath, seen: Seen, options: Options) -> Disruption:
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
        "static_pods_restarted": [
            f"{pod} on {name}"
            for name, facts in seen.nodes.items()
            if any(name in hop.nodes(upgrade_path.CONTROL_PLANE) for hop in found.hops)
            for pod in facts.get("unmanaged_pods", ())
        ],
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


def table(upgrade: UpgradePlan, batches: Sequence[str] = ()) -> str:
    """The plan as text. It ends with what the operator must do. batches: lines about the batches of workers."""
    return "\n".join(
        [
            *_rule_lines(upgrade),
            *("", judge.support_line(upgrade.support)),
            *("", *judge.path_lines(upgrade.path)),
            *_diff_lines(upgrade.diffs),
            *("", *disruption_lines(upgrade.disruption)),
            *(("", *batches) if batches else ()),
            *obstacles.lines(upgrade.due, upgrade.intended),
            *obstacles.stops(upgrade.due, upgrade.intended, upgrade.commands),
            *("", _conclusion(upgrade)),
        ]
    )


def _rule_lines(upgrade: UpgradePlan) -> Iterator[str]:
    """A line for each rule; a long or empty plan only names those that are ok. Findings come later, by step."""
    short = len(upgrade.intended) > judge.DETAILED_HOPS or is_blocked(upgrade.verdicts) or not upgrade.path.hops
    if short:
        names = ", ".join(entry.rule for entry in upgrade.verdicts if entry.status == OK)
        head = columns.padded((OK, names), WIDTHS[:1])
        yield from textwrap.wrap(head, WIDTH, subsequent_indent=" " * (WIDTHS[0] + 1))
    for entry in upgrade.verdicts:
        if not (short and entry.status == OK):
            yield from judge.rule_lines(entry if entry.status == SKIPPED else replace(entry, findings=()))
            if entry.findings and entry.status != SKIPPED and not short:
                yield f"         Source: {entry.source}"


def _diff_lines(diffs: Mapping[str, Mapping[str, str]]) -> Iterator[str]:
    """Nodes with the same diff share it."""
    nodes: dict[str, list[str]] = {}
    for node, own in diffs.items():
        for text in own.values():
            nodes.setdefault(text, []).append(node)
    for text, names in nodes.items():
        yield f"\nOn {some(names)}:\n{text}"


def disruption_lines(found: Disruption) -> Sequence[str]:
    """The result of disruption() as text."""
    stops = " (too few control plane nodes: the API is unavailable meanwhile)" if found["api_stops"] else ""
    drains = len(found["nodes_drained"])
    lines = [
        "Estimated disruption",
        f"  API servers restarted, one at a time: {found['api_server_restarts']}{stops}",
        f"  Nodes drained: {drains}, pods evicted: {found['pods_evicted']}",
        f"  Time: {duration.estimate(found['seconds'])}" if found["seconds"] else "  Time: none",
    ]
    if saved := found.get("drains_saved_by_last_hop"):
        lines.append(f"  -e plan_upgrade_workers=last_hop saves {counted(saved, 'drain')}: workers then skip steps")
    if alone := found["workloads_interrupted"]:
        more = f" and {len(alone) - SHOWN} more" if len(alone) > SHOWN else ""
        lines.append(f"  Single-replica workloads that will be unavailable: {', '.join(alone[:SHOWN])}{more}")
    if pods := found.get("static_pods_restarted"):
        lines.append(f"  Static pods restarted because they mount renewed credentials: {some(pods)}")
    if found["apis_removed"]:
        lines += textwrap.wrap(
            f"  APIs no longer served: {_apis(found['apis_removed'])}", WIDTH, subsequent_indent="    "
        )
    return lines


def _apis(removed: Sequence[str]) -> str:
    """A long list has only the API versions, without their kinds."""
    if len(removed) <= SHOWN:
        return ", ".join(removed)
    return f"kinds of {', '.join(dict.fromkeys(api.partition(' ')[2] for api in removed))}"


def _conclusion(upgrade: UpgradePlan) -> str:
    if upgrade.errors:
        return f"Refused by {', '.join(entry.rule for entry in upgrade.errors)}. Nothing has been changed."
    if not upgrade.path.hops:
        return "Nothing to do."
    return "The upgrade may go ahead. Nothing has been changed."
