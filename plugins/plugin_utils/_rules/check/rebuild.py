# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a backup on the nodes, the controller or the targets could rebuild the cluster (pure)."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from ....module_utils._core.finding import WARNING, Finding, merge
from ....module_utils._kubeadm import backup_traits
from .model import Check, Limits, Row, Seen

NAME, TITLE = "rebuild", "Rebuild from backup"
CONTROLLER, DIRECTORY = "the controller", "~/kubeops-backups"
TIMER = {
    "missing": "the backup timer is not installed",
    "stopped": "the backup timer is stopped or disabled",
    "failing": "the timer's last backup failed",
}


@dataclass(frozen=True)
class Copy:
    """One copy of a backup. offsite: it is not on the cluster's machines. keys: see _health/check/backups.py."""

    place: str
    offsite: bool
    age_seconds: float
    intact: bool
    verified: bool
    keys: Row | None

    @property
    def hours(self) -> float:
        """Its age."""
        return round(self.age_seconds / 3600, 1)


def check(seen: Seen, limits: Limits) -> Check:
    """It is ok only if a verified and complete backup has the cluster's current keys and settings."""
    found = _judged(seen, limits)
    return replace(found, findings=(*found.findings, *merge(_timers(seen))))


def _judged(seen: Seen, limits: Limits) -> Check:
    if not any(node.get("kubernetes_cas") for node in seen.nodes.values()):
        why = "no control plane node was read, so the current keys are not known"
        return Check(NAME, TITLE, f"unknown: {why}", unread=why)
    copies, unread = sorted(_copies(seen), key=lambda copy: copy.age_seconds), _unread(seen)
    usable = [copy for copy in copies if not _flaw(copy, seen)]
    if not usable and unread:
        return Check(NAME, TITLE, "unknown: no usable backup was found, but not every place was read", unread=unread)
    if not usable:
        rule, flaw = next(filter(None, (_flaw(copy, seen) for copy in copies)), ("missing", ""))
        message = f"the newest backup ({copies[0].place}) {flaw}" if copies else "there is no backup"
        return _warning(rule, "no", message, _again(seen))
    newest = usable[0]
    age = f"the newest backup is {newest.hours:g} hours old ({newest.place})"
    if _is_migrating(seen):
        found = _after_a_loss(copies, age, seen, replace(limits, backup_hours=math.inf))
        summary = f"{found.summary}. Only a backup that is older than the unfinished migration can rebuild, so keep one"
        return replace(found, summary=summary, unread=unread)
    if newest.hours > limits.backup_hours:
        return _warning("old", "yes", age, _again(seen))
    return replace(_after_a_loss(copies, age, seen, limits), unread=unread)


def _is_migrating(seen: Seen) -> bool:
    return bool(seen.migration and (seen.migration.network or seen.migration.replaces_proxy))


def _after_a_loss(copies: Sequence[Copy], age: str, seen: Seen, limits: Limits) -> Check:
    """A backup on the nodes rebuilds the cluster only while one of their disks survives."""
    offsite = [copy for copy in copies if copy.offsite]
    usable = [copy for copy in offsite if not _flaw(copy, seen)]
    safe = [copy for copy in usable if _has_key(copy, seen)]
    if safe and safe[0].hours <= limits.backup_hours:
        return Check(NAME, TITLE, f"yes: the newest off-site backup is {safe[0].hours:g} hours old ({safe[0].place})")
    sound = [copy for copy in copies if not _flaw(copy, seen)]
    if locked := [] if any(_has_key(copy, seen) for copy in usable or sound) else usable or sound:
        message = f"the only known key to the backup on {locked[0].place} is on the cluster's own machines"
        fix = f"{_again(seen)} saves the key on this controller. In AWX, set kubeops_output_directory first"
        return _warning("key", "yes", message, fix)
    if _unread_offsite(seen):
        return Check(NAME, TITLE, f"yes: {age}, but off-site backups were not read")
    if offsite:
        newest = safe[0] if safe else offsite[0]
        rule, flaw = _flaw(newest, seen) or ("old", f"is {newest.hours:g} hours old")
        message, fix = f"the newest off-site backup ({newest.place}) {flaw}", _again(seen)
    else:
        rule, message = "on_nodes", "all copies are on the cluster's own machines"
        copy = seen.commands.playbook("backup_etcd", etcd_backup_controller_directory=DIRECTORY)
        fix = _again(seen) if "targets" in seen.backup_settings else f"set etcd_backup_targets, or run {copy}"
    fix = f"finish the migration, then: {fix}" if _is_migrating(seen) else fix
    if {"targets", "production"} & {*seen.backup_settings}:
        return _warning(rule, "yes", f"{age}, but {message}", fix)
    return Check(NAME, TITLE, f"yes: {age}, but {message}. Fix: {fix}")


def _copies(seen: Seen) -> Iterator[Copy]:
    places = {**{host: node.get("backups") for host, node in seen.nodes.items()}, "": seen.controller.get("backups")}
    for host, rows in places.items():
        for row in rows or ():
            yield Copy(
                host or CONTROLLER, not host, row["age_seconds"], row["complete"], row["proven"], row.get("rebuild")
            )
    for newest in filter(None, map(_targets(seen).get, ("newest", "before_migration"))):
        place = next(iter(newest["intact_on"]), newest["name"])
        yield Copy(place, True, newest["age_seconds"], bool(newest["intact_on"]), newest["proven"], newest["rebuild"])


def _flaw(copy: Copy, seen: Seen) -> tuple[str, str] | None:
    """The rule and the reason, if this copy cannot rebuild the cluster."""
    if not copy.intact:
        return "damaged", "is truncated, or has no readable manifest"
    if not copy.keys:
        return "keys", "has no keys"
    if copy.keys["missing"]:
        return "keys", f"is incomplete: {'; '.join(copy.keys['missing'])}"
    if {ca for node in seen.nodes.values() for ca in node.get("kubernetes_cas") or ()} - {*copy.keys["kubernetes_cas"]}:
        return "ca", "lacks a CA that the nodes use now"
    traits = copy.keys["traits"]
    if changed := backup_traits.changed(traits, (node.get("traits") or {} for node in seen.nodes.values())):
        known = backup_traits.SA in traits
        return "outdated", f"lacks the current {', '.join(changed)}" if known else "does not record which keys it has"
    return None if copy.verified else ("unverified", "has not been verified by a test restore")


def _has_key(copy: Copy, seen: Seen) -> bool:
    """The user's own private key cannot be looked for."""
    needed = (copy.keys or {}).get("cluster_keys")
    return not needed or bool({*needed} & {*seen.controller.get("keys", ())})


def _targets(seen: Seen) -> Row:
    return next((node["offsite"] for node in seen.nodes.values() if node.get("offsite")), {})


def _unread(seen: Seen) -> str:
    notes = [
        f"{host}: {node['notes'][part]}"
        for host, node in seen.nodes.items()
        for part in ("backups", "traits", *(["backup_timer"] if host in seen.etcd_hosts else []))
        if part in node["notes"]
    ]
    return " ".join([*notes, *_unread_offsite(seen)])


def _unread_offsite(seen: Seen) -> list[str]:
    errors = [*_targets(seen).get("failed", ()), *seen.controller.get("failed", ())]
    if "targets" in seen.backup_settings and not _targets(seen):
        notes = (node["notes"]["offsite"] for node in seen.nodes.values() if "offsite" in node["notes"])
        errors.append(next(notes, "etcd_backup_targets is invalid, or this run lacks its variables or an etcd host"))
    return errors


def _timers(seen: Seen) -> Iterator[Finding]:
    """Kubespray's clusters get their timers when they are taken over."""
    install = seen.commands.playbook("take_over_cluster" if seen.kubespray else "create_cluster")
    for host in () if "no_timer" in seen.backup_settings else seen.etcd_hosts:
        state = seen.nodes.get(host, {}).get("backup_timer")
        if state in TIMER:
            again = seen.commands.shell([host], "systemctl start kubeops-etcd-backup")
            log = f"correct the error in journalctl -u kubeops-etcd-backup, then run {again}"
            yield Finding(f"{NAME}.timer", WARNING, TIMER[state], log if state == "failing" else install, (host,))


def _again(seen: Seen) -> str:
    return seen.commands.playbook("backup_etcd")


def _warning(rule: str, answer: str, message: str, fix: str) -> Check:
    return Check(NAME, TITLE, f"{answer}: {message}", (Finding(f"{NAME}.{rule}", WARNING, message, fix, ("cluster",)),))
