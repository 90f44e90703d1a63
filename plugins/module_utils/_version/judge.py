# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Applies all version rules, and formats the result (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import date
from typing import Any

from .._core import columns
from .._core.finding import ERROR, WARNING, WIDTHS, Finding, abridged, counted, some, table
from . import floors, given, skew, upgrade_path
from .model import APISERVER, COREDNS, ETCD, Observation, observation_from_mapping
from .releases import KNOWN, Catalogue
from .verdict import OK, Verdict, status_of, verdict
from .version import KubeVersion

STAGE_WIDTH = 14
DETAILED_HOPS = 2
WORKERS = (upgrade_path.EVERY_HOP, upgrade_path.LAST_HOP)
# Of judge_mapping.
OPTIONS = ("target", "available", "workers", "release_data", "end_of_life")
ORDER = f"{skew.POLICY}#supported-component-upgrade-order"


@dataclass(frozen=True)
class Judgement:
    """Verdicts in the order of the rules, and the upgrade path if there is a target.

    support: dates of the minor wanted, or of the newest that runs, as Catalogue.support gives them.
    """

    verdicts: tuple[Verdict, ...]
    path: upgrade_path.UpgradePath | None = None
    support: Mapping[str, str] = field(default_factory=dict)

    @property
    def findings(self) -> list[Finding]:
        """Of all verdicts."""
        return [finding for entry in self.verdicts for finding in entry.findings]

    def failing(self, level: str) -> list[Verdict]:
        """Verdicts that are at least that bad: error, or warning, or none for never."""
        bad = {ERROR: (ERROR,), WARNING: (ERROR, WARNING)}.get(level, ())
        return [entry for entry in self.verdicts if status_of(entry.findings) in bad]

    def as_dict(self) -> dict[str, Any]:
        """Plain data: status, verdicts, road, support, table."""
        return {
            "status": status_of(self.findings),
            "verdicts": [entry.as_dict() for entry in self.verdicts],
            "road": self.path.as_dict() if self.path else {},
            "support": dict(self.support),
            "table": as_table(self),
        }


def judge(
    observed: Observation,
    today: date,
    wishes: upgrade_path.UpgradeRequest | None = None,
    catalogue: Catalogue = KNOWN,
    end_of_life: str = WARNING,
) -> Judgement:
    """Check the running cluster and, with a target, plan the upgrade path."""
    newest = max(observed.versions(APISERVER), default=None)
    target = wishes.target if wishes else newest
    wanted = wishes.target if wishes else None
    rules = skew.verdicts(observed, catching_up=wanted is not None and wanted == newest, target=wanted)
    if target is not None:
        etcd_stays = wishes is not None and not wishes.etcd
        new_etcd = _etcd_versions(wishes) if wishes else {}
        patches = wishes.etcd_patches if wishes else ()
        rules += floors.verdicts(observed, target, today, catalogue, end_of_life, etcd_stays, new_etcd, patches)
    support = catalogue.support(target.line, today) if target is not None else {}
    if wishes is None:
        return Judgement(tuple(rules), support=support)
    refused = verdict(
        "road", "there is a supported upgrade path to the target version", ORDER, upgrade_path.why_not(observed, wishes)
    )
    return Judgement((*rules, refused), upgrade_path.build(observed, wishes), support)


def _etcd_versions(wishes: upgrade_path.UpgradeRequest) -> floors.EtcdVersions:
    """The bundled etcd version by minor; the newest patch release wins."""
    known = [(version, bundled.etcd) for version, bundled in sorted(wishes.bundled.items()) if bundled.etcd]
    return {version.line: (etcd.major, etcd.minor, etcd.patch) for version, etcd in known}


def judge_mapping(data: Mapping[str, Any], options: Mapping[str, Any], today: date) -> Judgement:
    """From plain data as the module version_skew and the filter take it.

    options: of OPTIONS, all optional. Raises ValueError.
    """
    unknown = sorted(set(options) - set(OPTIONS))
    if unknown:
        raise ValueError(f"{unknown[0]!r} is not a valid option; use one of {', '.join(OPTIONS)}")
    catalogue = KNOWN.with_overrides(options.get("release_data") or {})
    target, workers = options.get("target"), given.choice("workers", options.get("workers"), WORKERS)
    wishes = None
    if target:
        wishes = upgrade_path.UpgradeRequest(
            target=KubeVersion.parse(target),
            available=tuple(map(KubeVersion.parse, given.items("available", options.get("available")))),
            workers=workers,
            catalogue=catalogue,
        )
    level = given.choice("end_of_life", options.get("end_of_life"), (WARNING, ERROR))
    return judge(observation_from_mapping(data), today, wishes, catalogue, level)


def as_table(judgement: Judgement) -> str:
    """Readable output: a line for each rule with its findings, the support dates, and the upgrade path."""
    lines = [line for entry in judgement.verdicts for line in rule_lines(entry)]
    if judgement.support:
        lines += ["", support_line(judgement.support)]
    if judgement.path is not None:
        lines += ["", *path_lines(judgement.path)]
    return "\n".join(lines)


def rule_lines(entry: Verdict) -> Iterable[str]:
    """A verdict with its findings. A title says what the rule wants."""
    prefix = "" if entry.status == OK else "not met: " if entry.status in (ERROR, WARNING) else "not checked: "
    yield columns.padded((entry.status, entry.rule, prefix + entry.title), WIDTHS)
    if entry.reason:
        yield f"         Reason: {entry.reason}"
    if entry.findings:
        yield table(abridged(entry.findings))
        yield f"         Source: {entry.source}"


def support_line(days: Mapping[str, str]) -> str:
    """days: as from Catalogue.support."""
    known = f"as of {days['as_of']}" + (f", {days['age_days']} days ago" if days["age_days"] else "")
    if not days["released"]:
        return f"Support of {days['minor']}: unknown ({known})"
    return (
        f"Support of {days['minor']}: released {days['released']}, security fixes only after {days['maintenance']}, "
        f"end of life on {days['end_of_life']} ({known})"
    )


def path_lines(found: upgrade_path.UpgradePath) -> list[str]:
    """The upgrade path, with a line for each stage and set of equal steps. A long one has a line for each step."""
    if not found.hops:
        return [f"Upgrade path to {found.target}: no steps"]
    lines = [f"Upgrade path to {found.target}: {len(found.hops)} step{'s'[: len(found.hops) != 1]}"]
    for number, hop in enumerate(found.hops, 1):
        lines.append(f"  {number}. {hop.kind} {hop.origin} -> {hop.to}{' as a trial' if hop.trial else ''}")
        if len(found.hops) > DETAILED_HOPS:
            lines[-1] += _in_short(hop)
        else:
            lines += [f"     {text}" for text in _stages(hop.steps)]
    return lines


def _in_short(hop: upgrade_path.Hop) -> str:
    """The number of drains, and the components that have versions of their own."""
    own = (step for step in hop.steps if step.component in (ETCD, COREDNS))
    parts = [f"{step.stage if step.stage == upgrade_path.ETCD_PATCH else step.component} {step.to}" for step in own]
    return f": {', '.join([*dict.fromkeys(parts), counted(len(hop.nodes(upgrade_path.KUBELETS)), 'drain')])}"


def _stages(steps: Sequence[upgrade_path.ComponentUpgrade]) -> list[str]:
    """Nodes with the same version changes share a line."""
    moves: dict[tuple[str, str], list[str]] = {}
    for step in steps:
        moves.setdefault((step.stage, step.node), []).append(f"{step.component} {step.origin} -> {step.to}")
    ways: dict[tuple[str, str], list[str]] = {}
    for (stage, node), texts in moves.items():
        ways.setdefault((stage, ", ".join(texts)), []).append(node or "cluster")
    return [columns.padded((stage, f"{some(nodes, 12)}: {way}"), [STAGE_WIDTH]) for (stage, way), nodes in ways.items()]
