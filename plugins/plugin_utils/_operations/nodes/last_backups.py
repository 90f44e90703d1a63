# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a reset from deleting the newest backup of a cluster."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, TypedDict

from ....module_utils._core import paths
from ....module_utils._core.errors import KubeopsError, Refusal
from ..._run.control_plane import ControlPlanes
from ..._run.host import Host, unique
from ..._run.inputs import Result
from ..._run.step import COLLECTION, SHOWN, Steps, procedure
from ..etcd import etcd
from . import reset


class Backup(TypedDict):
    """A host's newest backup. uid: of kube-system; empty if it is unknown. rebuilds: it has all keys."""

    path: str
    taken_at: str
    uid: str
    rebuilds: bool


def _backup(path: str, manifest: Mapping[str, Any]) -> Backup:
    rebuilds = not (manifest.get("rebuild") or {"missing": True}).get("missing")
    uid = manifest.get("kubernetes_uid", "")
    return {"path": path, "taken_at": manifest.get("taken_at", ""), "uid": uid, "rebuilds": rebuilds}


def unmatched(leaving: Mapping[str, Backup], staying: Sequence[Backup]) -> dict[str, Backup]:
    """The backups for which no remaining one is as new and as complete, and from the same cluster (pure)."""
    return {
        name: backup
        for name, backup in leaving.items()
        if not any(
            backup["uid"] in ("", other["uid"])
            and other["taken_at"] >= backup["taken_at"]
            and other["rebuilds"] >= backup["rebuilds"]
            for other in staying
        )
    }


def _newest(nodes: ControlPlanes, host: Host, name: str) -> Backup | None:
    options = {
        "data_dir": "",
        "directory": host.get("etcd_backup_directory") or f"{paths.STATE}/etcd-snapshots",
        "cluster_name": host.get("etcd_backup_cluster_name") or reset.cluster_name(host),
    }
    result = nodes.run_on(name, f"{COLLECTION}etcd_data_facts", options)
    if result.get("failed"):
        raise KubeopsError(
            f"the backups on {name} cannot be listed", result.get("msg", ""), "correct that, and run again"
        )
    newest = result.get("newest_snapshot")
    return _backup(newest["path"], newest["manifest"]) if newest else None


def compare(
    nodes: ControlPlanes, host: Host, _options: Mapping[str, Any], *, wiped: Sequence[str]
) -> Mapping[str, Any]:
    """only: by host, the backups that would be lost. takers: the remaining hosts that respond."""
    members = unique(host["groups"].get("control_plane", []), host["groups"].get("etcd", []))
    only = {name: backup for name in wiped if name in members and (backup := _newest(nodes, host, name))}
    takers = []
    for name in etcd.hosts(host):
        if only and name not in wiped:
            try:
                backup = _newest(nodes, host, name)
            except KubeopsError:
                continue  # it may be down
            only = unmatched(only, [backup] if backup else [])
            takers.append(name)
    return {"only": only, "takers": takers}


def to_copy(host: Host, *, only: Mapping[str, Backup], taken: Result) -> dict[str, Any]:
    """The backups that must go to the controller, because no remaining host could take one of that cluster."""
    if taken.get("snapshot"):
        new = _backup(taken["snapshot"], taken["manifest"])
        only = unmatched({name: {**backup, "taken_at": ""} for name, backup in only.items()}, [new])
    directory = reset.snapshot_directory(host)
    if only and (lost := reset.lost_with_job(host)):
        raise Refusal(
            f"The newest backup is only on {', '.join(only)}, so nothing was deleted",
            f"no other node could take one ({taken.get('failed_with') or 'none is left in this cluster'}), and a copy "
            f"would be lost with this job's container: {'; '.join(lost)}",
            "repair the cluster and run backup_etcd, or set kubeops_output_directory to a mount (docs/awx.md)",
            rule="reset.snapshot",
        )
    return {
        "paths": {name: backup["path"] for name, backup in only.items()},
        "directory": directory,
        SHOWN: [f"No other node has the newest backup of {name}, so it is copied to {directory}." for name in only],
    }


STEPS: Steps = {"last_backups": procedure("reset_node", compare)}
