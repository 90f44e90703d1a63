# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the newest backup on the targets could rebuild the cluster (pure)."""

from __future__ import annotations

from dataclasses import replace

from ....module_utils._core.finding import WARNING, Finding
from ....module_utils._kubeadm import backup_traits
from .model import Check, Limits, Row, Seen

NAME, TITLE = "rebuild", "Rebuild from backup"
AGAIN = "run backup_etcd; if a timer takes the backups, add -e etcd_backup_timer=present"


def check(seen: Seen, limits: Limits) -> Check:
    """The answer affects the status only if the inventory asks for complete backups."""
    found = _judged(seen, limits)
    return found if "recipients" in seen.backup_settings else replace(found, findings=(), unread="")


def _judged(seen: Seen, limits: Limits) -> Check:
    offsite = next((node["offsite"] for node in seen.nodes.values() if node.get("offsite")), None)
    if not offsite:
        return _not_read(seen)
    newest, unread = offsite["newest"], " ".join(offsite["failed"])
    if not newest:
        unknown = Check(NAME, TITLE, "unknown: a backup target cannot be listed", unread=unread)
        return unknown if unread else _warning("missing", "no", "the backup targets have no snapshot of this cluster")
    return replace(_of_backup(newest, seen, limits), unread=unread)


def _not_read(seen: Seen) -> Check:
    if not any(host in seen.nodes for host in seen.etcd_hosts):
        return Check(NAME, TITLE, "not checked: this run has no etcd host")
    if "targets" not in seen.backup_settings:
        return Check(NAME, TITLE, "no off-site backup is known: etcd_backup_targets is empty")
    errors = (node["notes"]["offsite"] for node in seen.nodes.values() if "offsite" in node["notes"])
    why = next(errors, "etcd_backup_targets is invalid, or uses a variable that this run does not have")
    return Check(NAME, TITLE, "unknown: the backup targets were not read", unread=why)


def _of_backup(newest: Row, seen: Seen, limits: Limits) -> Check:
    keys, hours = newest["rebuild"], round(newest["age_seconds"] / 3600, 1)
    in_use = {ca for node in seen.nodes.values() for ca in node.get("kubernetes_cas") or ()}
    if not newest["intact_on"]:
        return _warning("damaged", "no", f"{newest['name']} is truncated, or has no readable manifest")
    if not keys:
        return _warning("keys", "no", "the newest off-site backup has no keys (etcd_backup_recipients)")
    if keys["missing"]:
        return _warning("keys", "no", f"the newest off-site backup is incomplete: {'; '.join(keys['missing'])}")
    if in_use - {*keys["kubernetes_cas"]}:
        return _warning("ca", "no", "the newest off-site backup lacks a CA that the nodes use now")
    if changed := backup_traits.changed(newest["traits"], (node.get("traits") or {} for node in seen.nodes.values())):
        if backup_traits.SA not in newest["traits"]:
            return _warning("outdated", "unknown", "the newest off-site backup does not record which keys it has")
        return _warning("outdated", "no", f"the newest off-site backup lacks the current {', '.join(changed)}")
    if seen.migration and seen.migration.network:
        return Check(NAME, TITLE, "only from a backup that is older than the unfinished migration, so keep one")
    age = f"the newest off-site backup is {hours:g} hours old ({newest['intact_on'][0]})"
    return _warning("old", "yes", age) if hours > limits.backup_hours else Check(NAME, TITLE, f"yes: {age}")


def _warning(rule: str, answer: str, message: str) -> Check:
    finding = Finding(f"{NAME}.{rule}", WARNING, message, AGAIN, ("cluster",))
    return Check(NAME, TITLE, f"{answer}: {message}", (finding,))
