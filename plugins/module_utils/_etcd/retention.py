# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Snapshot retention by count and age per class (pure). The newest verified snapshot is never removed."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Any

CLASSES = ("manual", "hourly", "daily", "weekly")
# Tolerated skew between synchronized clocks.
CLOCK_TOLERANCE = timedelta(minutes=5)
# A snapshot's flaws. UNPROVEN: its test restore could not run, which does not mean that it is bad. INCOMPLETE: it is
# not enough for a rebuild. MIGRATING, which manifests list as missing: it is not even with keys from elsewhere.
UNPROVEN, INCOMPLETE = "unproven", "incomplete"
MIGRATING = "it was taken in the middle of a migration of the pod network"
# Whoever has taken a CA's key off the nodes does not want it to stay in their old backups.
_OFFLINE_CA = re.compile(r"it lacks \S*ca\.key(, \S*ca\.key)*")


@dataclass(frozen=True)
class Rule:
    """How many snapshots of a class to keep, and for how many days; None: no limit."""

    count: int | None = None
    days: float | None = None


def rules(options: Mapping[str, Mapping[str, Any] | None]) -> dict[str, Rule]:
    """Build the rules for the classes in the options."""
    return {name: Rule(rule.get("count"), rule.get("days")) for name, rule in options.items() if rule is not None}


def longer(own: Mapping[str, Any], of_timer: Mapping[str, Any]) -> dict[str, Any]:
    """Return the options of a retention that keeps all that the timer keeps, and more where its own limit is higher."""
    found: dict[str, Any] = {}
    for name in CLASSES:
        asked, least = own.get(name) or {}, of_timer.get(name) or {}
        limits: dict[str, list[Any]] = {key: [asked.get(key), least.get(key)] for key in ("count", "days")}
        found[name] = {key: None if None in both else max(both) for key, both in limits.items()}
        # A count and an age cannot be compared, and together they must not mean that nothing is ever pruned.
        if any(asked.values()) and not any(found[name].values()):
            found[name] = {key: least.get(key) for key in limits}
    return found


@dataclass(frozen=True)
class Entry:
    """A snapshot in a directory.

    uid: of kube-system, which survives a restore, unlike etcd's cluster ID; empty if it is unknown.
    """

    path: str
    schedule: str
    taken_at: datetime
    cluster_name: str
    flaws: frozenset[str] = frozenset()
    uid: str = ""

    def with_manifest(self, manifest: Mapping[str, Any]) -> Entry:
        """Add what the file name does not tell."""
        return replace(self, flaws=flaws(manifest), uid=str(manifest.get("kubernetes_uid") or ""))


def is_unproven(manifest: Mapping[str, Any]) -> bool:
    """Whether a test restore was requested for this snapshot, but could not run."""
    return manifest.get("proof", {}) is None


def flaws(manifest: Mapping[str, Any]) -> frozenset[str]:
    """What a snapshot lacks. It never displaces one that has what it lacks."""
    missing = (manifest.get("rebuild") or {"missing": ["keys"]}).get("missing") or ()
    missing = [reason for reason in missing if not _OFFLINE_CA.fullmatch(reason)]
    found = {UNPROVEN: is_unproven(manifest), INCOMPLETE: bool(missing), MIGRATING: MIGRATING in missing}
    return frozenset(flaw for flaw, applies in found.items() if applies)


def supersedes(new: Mapping[str, Any], old: Mapping[str, Any]) -> bool:
    """Whether the manifests show that a snapshot is from the same cluster as another, and at least as good."""
    same = bool(old.get("kubernetes_uid")) and old["kubernetes_uid"] == new.get("kubernetes_uid")
    return same and new.get("revision", 0) >= old.get("revision", 0) and flaws(new) <= flaws(old)


def without_namesakes(entries: Sequence[Entry], uid: str) -> list[Entry]:
    """Leave out the snapshots of other clusters with the same name. entries: oldest first.

    uid: of the cluster; empty if it is unknown. A snapshot without a UID counts as this cluster's only if it is newer
    than all those of other clusters.
    """
    last_other = max((at for at, entry in enumerate(entries) if entry.uid not in ("", uid)), default=-1)
    return [entry for at, entry in enumerate(entries) if (uid and entry.uid == uid) or at > last_other]


def of_cluster(entries: Sequence[Entry], cluster_name: str) -> list[Entry]:
    """Return one cluster's snapshots, so that clusters that share a location never prune each other's."""
    return [entry for entry in entries if entry.cluster_name == cluster_name]


def is_postdated(taken_at: datetime, now: datetime) -> bool:
    """Whether this time is in the future. The clock was or is wrong, so the time cannot be used for ordering."""
    return taken_at > now + CLOCK_TOLERANCE


def surplus(
    entries: Sequence[Entry], rules: Mapping[str, Rule], now: datetime, verified: Entry
) -> list[tuple[Entry, str]]:
    """Return the snapshots to prune, oldest first, each with the reason.

    entries: one cluster's snapshots, including verified, which was just checked. Only older ones that have all
    of its flaws are pruned. A snapshot counts only against those that have all of its flaws. Future-dated snapshots are
    neither pruned nor counted.
    """
    found: list[tuple[Entry, str]] = []
    dated = (entry for entry in entries if not is_postdated(entry.taken_at, now))
    newer: Counter[tuple[str, frozenset[str]]] = Counter()
    for entry in sorted(dated, key=lambda entry: entry.taken_at, reverse=True):
        position = sum(newer[name, lacks] for name, lacks in newer if name == entry.schedule and lacks <= entry.flaws)
        newer[entry.schedule, entry.flaws] += 1
        reason = _why(entry, position, rules.get(entry.schedule, Rule()), now)
        if reason and entry.taken_at < verified.taken_at and verified.flaws <= entry.flaws:
            found.append((entry, reason))
    return found[::-1]


def _why(entry: Entry, position: int, rule: Rule, now: datetime) -> str:
    if rule.count is not None and position >= rule.count:
        return f"more than {rule.count} {entry.schedule} snapshots"
    if rule.days is not None and now - entry.taken_at > timedelta(days=rule.days):
        return f"older than {rule.days:g} days"
    return ""
