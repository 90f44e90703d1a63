# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Resets: when they are refused, and the final backup that is required before a cluster is deleted."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Mapping
from datetime import timedelta
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypedDict

from ansible.module_utils.parsing.convert_bool import boolean

from ....module_utils._core import clock, paths
from ....module_utils._core.errors import Refusal
from ....module_utils._etcd import snapshot_store
from ....module_utils._health.check import backups
from ..._inventory.cluster_nodes import cluster_nodes
from ..._inventory.schema import LEFT_ALONE
from ..._run import commands
from ..._run.host import Host
from ..._run.inputs import PerHost, Result
from ..._run.output_path import lost, output_path
from ..._run.step import SHOWN
from ..etcd import backup_key, etcd

if TYPE_CHECKING:
    from ....module_utils._core.node_model import MarkerData

LAST_SNAPSHOTS = "~/kubeops-last-snapshots"
# The snapshot of an interrupted run stays valid this long, because etcd may have lost quorum since.
STILL_THE_LAST = timedelta(days=1)
WITHOUT = "to delete the cluster without a backup, add -e reset_cluster_snapshot=false"
EXTERNAL_CA = re.compile(r"it lacks \S*ca\.key(, \S*ca\.key)*")


class Saved(TypedDict, total=False):
    """lines: how to rebuild the cluster from the final backup."""

    lines: list[str]


def cluster_name(host: Host) -> str:
    """The cluster name from the inventory."""
    return str(host.setting("kubeops_cluster_name"))


def refuse_unconfirmed(host: Host, identity: Result, what: str) -> None:
    """Check mode needs no confirmation."""
    name, confirm = cluster_name(host), host.get("kubeops_confirm") or ""
    if confirm != name and not host["ansible_check_mode"]:
        raise Refusal(
            what,
            f"this is {identity['text']}; kubeops_confirm is {json.dumps(confirm)}",
            f"check that these are the right machines, then run with -e kubeops_confirm={name}",
        )


def refuse_node(host: Host, *, cluster: Result, etcd_status: Result) -> None:
    """Refuse to reset a node that is still a member of a cluster."""
    refuse_unconfirmed(
        host, cluster, "A reset deletes all Kubernetes state on the machine, including etcd data, and must be confirmed"
    )
    kubernetes = host.node["kubernetes"]
    markers = kubernetes["markers"]
    own = {cluster_nodes([host.name], host.hostvars)[0]["name"], kubernetes["node_name"]}
    others = [name for name in cluster["nodes"] if name not in own]
    listed = len(others) < len(cluster["nodes"])
    if listed or markers["node_registered"] or markers["etcd_member"]:
        way = "remove_node" if others or not listed else "reset_cluster"
        raise Refusal(
            f"{host.name} is still a node of a running cluster",
            _membership(markers, cluster["text"], listed),
            f"run the playbook {way} instead, which also resets the machine"
            + (": it is the cluster's only node" if way == "reset_cluster" else ""),
            rule="reset.member",
        )
    if markers["etcd_data"] and markers["etcd_member"] is None and not cluster["nodes"]:
        raise Refusal(
            f"{host.name} may have etcd data that its cluster needs",
            "it has an etcd data directory, and no API server is responding",
            "recover the cluster first (playbook rescue_etcd); to delete the cluster, run the playbook reset_cluster",
            rule="reset.etcd_data",
        )
    _refuse_etcd(host, etcd_status)
    if cluster["nodes"] and host.group("load_balancers") == [host.name]:
        raise Refusal(
            f"{host.name} cannot be reset: it is the only load balancer of a running cluster",
            f"this is {cluster['text']}",
            "add another host to the group load_balancers and run create_cluster first",
            rule="reset.member",
        )


def _membership(markers: MarkerData, text: str, listed: bool) -> str:
    seen = {
        f"it is in {text}": listed,
        "its Node object exists in the cluster that its kubelet connects to": bool(markers["node_registered"])
        and not listed,
        "it is an etcd member": bool(markers["etcd_member"]),
    }
    return "; ".join(words for words, true in seen.items() if true)


def _refuse_etcd(host: Host, status: Result) -> None:
    """Refuse to reset a host of the group etcd that is still a member of a working etcd cluster."""
    member = etcd.own(host)
    others = [name for name in status.get("members") or () if name != member.get("name")]
    if host.name in host.group("etcd") and not status.get("quorum_lost", True) and others:
        raise Refusal(
            f"{host.name} is still a member of a running etcd cluster",
            f"the other members are {', '.join(others)}",
            f"remove it first: ansible {host.name} -b -m kubeops.cluster.etcd_member -a 'state=absent "
            f"name={member['name']}', with the endpoint and the certificates of another member",
            rule="reset.member",
        )


def refuse_cluster(host: Host, *, cluster: Result) -> None:
    """Require the cluster name as confirmation, and refuse --limit."""
    refuse_unconfirmed(
        host, cluster, "This deletes the cluster, its data and the snapshots on its machines, and must be confirmed"
    )
    groups = ("control_plane", "workers", "windows_workers", "etcd", "load_balancers")
    left_out = [name for group in groups for name in host.group(group) if name not in host["ansible_play_hosts_all"]]
    if left_out:
        raise Refusal(
            "reset_cluster cannot reset only part of a cluster",
            f"this run excludes {', '.join(dict.fromkeys(left_out))}",
            "run without --limit; to remove individual nodes, use the playbook remove_node",
        )


def snapshot_directory(host: Host) -> str:
    """The directory on the controller for the final snapshot."""
    given = host.get("reset_cluster_snapshot_directory") or host.get("etcd_backup_controller_directory")
    return str(given or output_path(host.variables, "snapshots") or LAST_SNAPSHOTS)


def lost_with_job(host: Host) -> list[str]:
    """What a backup on the controller needs, and would be deleted with this job's container."""
    places = {"the final backup": snapshot_directory(host)}
    if not host.get("etcd_backup_recipients"):
        places["its only key"] = str(backup_key.directory(host))
    return [f"{what} would be in {path}" for what, path in places.items() if lost(Path(path).expanduser(), os.environ)]


def last_snapshot(host: Host, *, resets: PerHost) -> dict[str, Any]:
    """Whether there is etcd data to save, and where it goes. Refuses a directory that does not outlive the run."""
    plans = [resets[name].get("plan") or () for name in etcd.hosts(host)]
    data = any(step["target"].endswith("/member") for plan in plans for step in plan)
    wanted, directory = boolean(host.get("reset_cluster_snapshot", True)), snapshot_directory(host)
    keys = any(
        step["target"] == paths.KUBERNETES
        for name in host.group("control_plane")
        for step in resets[name].get("plan") or ()
    )
    if wanted and keys and not any(resets[name] for name in etcd.hosts(host)):
        raise Refusal(
            "The final backup cannot be taken, so nothing was deleted",
            "no host of etcd is reachable",
            f"start one; {WITHOUT}",
            rule="reset.snapshot",
        )
    if data and wanted and (vanishing := lost_with_job(host)):
        raise Refusal(
            "The final backup would be lost with this job's container, so nothing was deleted",
            "; ".join(vanishing),
            f"mount a directory into the job, and set kubeops_output_directory to it (docs/awx.md); {WITHOUT}",
            rule="reset.snapshot",
        )
    return {"needed": data and wanted, "without_data": wanted and not data, "directory": directory}


def refuse_unsaved(host: Host, *, taken: Result, disks: PerHost) -> Saved:
    """Require a backup on the controller that can rebuild the cluster, from this run or a recent interrupted one.

    disks: the results of etcd_data_facts. Another cluster may have the same name, so an earlier backup must have the
    same UID. With encrypted namespaces, both have none.
    """
    directory, members = snapshot_directory(host), host["ansible_play_hosts_all"]
    reasons = [reason for reason in (taken.get("failed_with"), *taken.get("failures", ())) if reason]
    uids = {disks[member].get("data", {}).get("kubernetes_uid", "") for member in members} - {""} or {""}
    name = host.get("etcd_backup_cluster_name") or cluster_name(host)
    for entry in reversed(snapshot_store.with_manifests(str(Path(directory).expanduser()), name)):
        if clock.now() - entry.taken_at >= STILL_THE_LAST:
            break
        manifest = snapshot_store.describe(entry)["manifest"] or {}
        ours = entry.uid in uids or Path(entry.path).name == Path(taken.get("file") or "").name
        flaw = _flaw(host, entry.path, manifest) if ours else "may be from another cluster with this name"
        if not flaw:
            return {"lines": _way_back(host, entry.path, manifest)}
        reasons.append(f"{entry.path} {flaw}")
    raise Refusal(
        "The final backup could not be saved, so nothing was deleted",
        "; ".join(reasons) or f"{directory} has no backup from the last 24 hours",
        f"fix that error; {WITHOUT}",
        rule="reset.snapshot",
    )


def _flaw(host: Host, path: str, manifest: Mapping[str, Any]) -> str:
    """Why the backup would not rebuild the cluster. With an external CA, the nodes never had the CAs' keys."""
    keys = backups.keys(manifest, path)
    if not keys:
        return "has no keys"
    if missing := [reason for reason in keys["missing"] if not EXTERNAL_CA.fullmatch(reason)]:
        return f"is incomplete: {', '.join(missing)}"
    if keys["cluster_keys"] and backup_key.saved(host).isdisjoint(keys["cluster_keys"]):
        return f"needs the cluster's backup key, which is not in {backup_key.directory(host)}"
    return ""


def _way_back(host: Host, path: str, manifest: Mapping[str, Any]) -> list[str]:
    """Where the backup and its key are, and the command that rebuilds the cluster from them."""
    variables = {"kubeops_confirm": cluster_name(host), "kubeops_snapshot": path}
    # The inventory may have only the minor version, which then means the newest release.
    for version in manifest["rebuild"].get("traits", {}).get("version", ()):
        variables["kubeops_version"] = version.removeprefix("v")
    if manifest.get("cluster_key"):
        key = f"Keep it together with its key in {backup_key.directory(host)}."
    else:
        key, variables["kubeops_backup_key"] = "KEY_FILE is the file with your private key.", "KEY_FILE"
    if manifest.get("stored", {}).get("encryption") == "openssl":
        variables["rebuild_cluster_decryption_file"] = "PASSPHRASE_FILE"
    return [
        f"The final backup of {cluster_name(host)} is {path} on the controller. {key} To rebuild the cluster:",
        commands.of_run().playbook("rebuild_cluster", **variables),
    ]


def summary(host: Host, *, saved: Mapping[str, Saved]) -> dict[str, Any]:
    """Report the machines that were not reset, and how to get the cluster back."""
    names = [name for name in host["ansible_play_hosts_all"] if name not in host["ansible_play_hosts"]]
    lines = []
    if names:
        lines.append(f"Not reset, because they were unreachable or failed: {', '.join(names)}.")
        lines.append("Run the same playbook again for them.")
    if skipped := host.group(LEFT_ALONE):
        lines.append(f"Not reset, because they have no connection variables: {', '.join(skipped)}.")
    way_back: list[str] = next((saved[name]["lines"] for name in etcd.hosts(host) if "lines" in saved[name]), [])
    return {SHOWN: [" ".join(lines) or "All machines have been reset.", *way_back]}
