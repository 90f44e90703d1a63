# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a reset from deleting the newest backup of a cluster."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, TypedDict

from ....module_utils._core import paths
from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._etcd import retention
from ..._run.control_plane import ControlPlanes
from ..._run.host import Host, unique
from ..._run.inputs import Result
from ..._run.step import COLLECTION, SHOWN, Steps, procedure
from ..etcd import etcd
from . import reset


class Backup(TypedDict):
    """uid: of kube-system; empty if it is unknown. flaws: see retention.flaws."""

    path: str
    taken_at: str
    uid: str
    flaws: list[str]


Backups = Mapping[str, Sequence[Backup]]


def _backup(path: str, manifest: Mapping[str, Any]) -> Backup:
    uid, flaws = manifest.get("kubernetes_uid", ""), sorted(retention.flaws(manifest))
    return {"path": path, "taken_at": manifest.get("taken_at", ""), "uid": uid, "flaws": flaws}


def _is_matched(backup: Backup, others: Sequence[Backup]) -> bool:
    return any(
        backup["uid"] in ("", other["uid"])
        and other["taken_at"] >= backup["taken_at"]
        and {*other["flaws"]} <= {*backup["flaws"]}
        for other in others
    )


def unmatched(leaving: Backups, staying: Sequence[Backup]) -> Backups:
    """By host, the backups for which no remaining one is as new and as complete, and from the same cluster (pure)."""
    found = {name: [backup for backup in leaving[name] if not _is_matched(backup, staying)] for name in leaving}
    return {name: backups for name, backups in found.items() if backups}


def _best(nodes: ControlPlanes, host: Host, name: str) -> list[Backup]:
    """A host's newest backup, and older ones of its cluster that are better, such as the last before a migration."""
    directory = host.get("etcd_backup_directory") or f"{paths.STATE}/etcd-snapshots"
    result = nodes.run_on(name, f"{COLLECTION}etcd_snapshot", {"state": "listed", "directory": directory})
    if result.get("failed"):
        raise KubeopsError(
            f"the backups on {name} cannot be listed", result.get("msg", ""), "correct that, and run again"
        )
    cluster_name = host.get("etcd_backup_cluster_name") or reset.cluster_name(host)
    best: list[Backup] = []
    for row in reversed(result["snapshots"]):
        is_usable = row["condition"] == "complete" and not row["postdated"]
        if is_usable and row["manifest"].get("cluster_name") == cluster_name:
            backup = _backup(row["path"], row["manifest"])
            if not best or (best[0]["uid"] in ("", backup["uid"]) and not _is_matched(backup, best)):
                best.append(backup)
    return best


def compare(
    nodes: ControlPlanes, host: Host, _options: Mapping[str, Any], *, wiped: Sequence[str]
) -> Mapping[str, Any]:
    """only: by host, the backups that would be lost. takers: the remaining hosts that respond."""
    members = unique(host["groups"].get("control_plane", []), host["groups"].get("etcd", []))
    only: Backups = {name: backups for name in wiped if name in members and (backups := _best(nodes, host, name))}
    takers = []
    for name in etcd.hosts(host):
        if only and name not in wiped:
            try:
                only = unmatched(only, _best(nodes, host, name))
            except KubeopsError:
                continue  # it may be down
            takers.append(name)
    return {"only": only, "takers": takers}


def to_copy(host: Host, *, only: Backups, taken: Result) -> dict[str, Any]:
    """The backups that must go to the controller, because no remaining host could take one that replaces them."""
    if taken.get("snapshot"):
        new = _backup(taken["snapshot"], taken["manifest"])
        only = unmatched({name: [{**backup, "taken_at": ""} for backup in only[name]] for name in only}, [new])
    directory = reset.snapshot_directory(host)
    if only and (lost := reset.lost_with_job(host)):
        raise Refusal(
            f"The newest backup is only on {', '.join(only)}, so nothing was deleted",
            f"no other node could take one ({taken.get('failed_with') or 'none that is as complete'}), and a copy "
            f"would be lost with this job's container: {'; '.join(lost)}",
            "repair the cluster and run backup_etcd, or set kubeops_output_directory to a mount (docs/awx.md)",
            rule="reset.snapshot",
        )
    return {
        "paths": {name: [backup["path"] for backup in backups] for name, backups in only.items()},
        "directory": directory,
        SHOWN: [f"No other node has the newest backup of {name}, so it is copied to {directory}." for name in only],
    }


STEPS: Steps = {"last_backups": procedure("reset_node", compare)}
