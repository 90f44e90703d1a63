# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of encrypt_secrets that remove unencrypted Secrets from the files of etcd's members."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, cast

from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._core.finding import some
from ....module_utils._operations.encryption.clear_text import Found
from ....module_utils._operations.rebuild.probe import BACKUP_PENDING
from ..._run import cluster_lock
from ..._run.control_plane import ControlPlanes
from ..._run.host import Host
from ..._run.maintenance import lock_of, succeeded
from ..._run.step import COLLECTION, Steps, procedure
from ..etcd import etcd, maintain_etcd

PLAYBOOK, STAGE, MODULE = "encrypt_secrets", "scrub", f"{COLLECTION}etcd_clear_text"
Members = Mapping[str, Found]


def _call(nodes: ControlPlanes, host: Host, name: str, **options: Any) -> dict[str, Any]:
    place = {"data_dir": maintain_etcd.places(host)["data_dir"], "stacked": etcd.stacked(host)}
    return succeeded(nodes.run_on(name, MODULE, {**place, **options}), name)


def observe(nodes: ControlPlanes, host: Host) -> Members:
    """By host. An externally managed etcd has none."""
    names = etcd.hosts(host) if etcd.stacked(host) or etcd.external(host) else []
    return {name: cast(Found, _call(nodes, host, name, state="observed")["found"]) for name in names}


def can_rotate(members: Members) -> bool:
    """All members get the entries, so each needs the room (pure)."""
    return all(found["can_rotate"] for found in members.values())


def due(members: Members) -> list[str]:
    """The hosts with unencrypted Secrets that can be removed (pure)."""
    return [
        name
        for name, found in members.items()
        if found["database"] or found["upgrade_copies"] or (found["segments"] and can_rotate(members))
    ]


def changes(members: Members, in_run: Sequence[str]) -> Iterator[dict[str, Any]]:
    """The changes for submit_plan; raises Refusal if one is not possible (pure)."""
    if left_out := [name for name in due(members) if name not in in_run]:
        what = "unencrypted Secrets must be removed from all etcd members in one run"
        raise Refusal(
            what, f"this run leaves out {some(left_out)}", "run without --limit", rule="encryption_control_planes"
        )
    if full := [name for name, found in members.items() if found["database"] and not found["can_defragment"]]:
        what = f"{some(full)} has too little free disk space to defragment etcd"
        raise Refusal(
            what, "a copy of the database does not fit", "free some space, then run again", rule="etcd_disk_space"
        )
    reason = "they contain unencrypted Secrets"
    for name in due(members):
        change = (
            "compact and defragment etcd's files, and rotate its log"
            if can_rotate(members)
            else "compact and defragment etcd's files"
        )
        yield {"stage": PLAYBOOK, "host": name, "change": change, "reason": reason, "seconds": 60}
        for copy in members[name]["upgrade_copies"]:
            yield {
                "stage": PLAYBOOK,
                "host": name,
                "change": f"remove the files in {copy}",
                "reason": reason,
                "seconds": 1,
            }


def scrub(nodes: ControlPlanes, host: Host, options: Mapping[str, Any]) -> dict[str, Any]:
    """Clean this host's member. options: whether to rotate the log."""
    lock_of(nodes, host).take(cluster_lock.this_holder(host))
    connection = etcd.own_connection(host)
    compacted = _call(nodes, host, host.name, state="compacted", **connection)
    if compacted["changed"]:
        # The newest backup has the old revisions too, even if it has the current keys.
        record = {"files": [{"path": BACKUP_PENDING, "content": "pending\n", "backup": False}]}
        succeeded(nodes.run_on(host.name, f"{COLLECTION}managed_files", record), host.name)
        turn = {"host": host.name, "member": _member_name(nodes, host, connection)}
        maintain_etcd.defragment(nodes, host, {}, turn=turn, alarm=False)
    purged = _call(nodes, host, host.name, state="purged", rotate=options["rotate"], **connection)
    if purged["found"]["database"]:
        raise KubeopsError(
            f"etcd's database on {host.name} still contains unencrypted Secrets",
            seen="it was compacted and defragmented, so they are live data",
            fix="check whether another API server uses this etcd, then run again",
        )
    return {"changed": compacted["changed"] or purged["changed"]}


def _member_name(nodes: ControlPlanes, host: Host, connection: Mapping[str, Any]) -> str:
    """A member of a cluster that another tool made may be named differently from its host."""
    listed = succeeded(nodes.run_on(host.name, maintain_etcd.MODULE, {**connection, "state": "listed"}), host.name)
    names = (member["name"] for member in listed["members"] if connection["endpoints"][0] in member["client_urls"])
    return str(next(names, etcd.own(host)["name"]))


def remains(members: Members, backups: Sequence[str], days: int) -> list[str]:
    """Say where unencrypted Secrets are, and until when (pure). backups: those that may have some."""
    lines = [f"etcd's database on {name} has unencrypted Secrets." for name in members if members[name]["database"]]
    if logs := [name for name, found in members.items() if found["segments"]]:
        lines.append(
            f"etcd's log on {', '.join(logs)} has unencrypted Secrets until etcd has written max-wals (5) more "
            "segments of 64 MB. With enough free memory and disk space on all members, this playbook makes it do so."
        )
    if not members:
        lines.append(
            "etcd is externally managed, so its files were not checked. Compact it, and defragment its members."
        )
    lines = lines or ["The databases and logs of etcd's members have no unencrypted Secret."]
    if copies := [f"  {name}:{path}" for name, found in members.items() for path in found["other_copies"]]:
        lines += [f"These copies have unencrypted Secrets until they are {days} days old:", *copies]
    if backups:
        lines += [
            "These backups, also on backup targets, may have unencrypted Secrets until their retention ends:",
            *(f"  {place}" for place in backups),
        ]
    return lines


STEPS: Steps = {"encryption_scrub": procedure(PLAYBOOK, scrub)}
