# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Resets: when they are refused, and the final etcd snapshot that is required before a cluster is deleted."""

from __future__ import annotations

import json
from collections.abc import Mapping
from datetime import timedelta
from pathlib import Path
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from ....module_utils._core import clock
from ....module_utils._core.errors import Refusal
from ....module_utils._etcd import snapshot_store
from ..._inventory.cluster_nodes import cluster_nodes
from ..._inventory.schema import LEFT_ALONE
from ..._run.host import Host
from ..._run.inputs import PerHost, Result
from ..._run.output_path import output_path
from ..etcd import etcd

LAST_SNAPSHOTS = "~/kubeops-last-snapshots"
# The snapshot of an interrupted run stays valid this long, because etcd may have lost quorum since.
STILL_THE_LAST = timedelta(days=1)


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


def _membership(markers: Mapping[str, Any], text: str, listed: bool) -> str:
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


def last_snapshot(host: Host, *, resets: PerHost) -> dict[str, Any]:
    """Whether there is etcd data to save, and where it goes."""
    plans = [resets[name].get("plan") or () for name in etcd.hosts(host)]
    data = any(step["target"].endswith("/member") for plan in plans for step in plan)
    return {
        "needed": data and boolean(host.get("reset_cluster_snapshot", True)),
        "directory": snapshot_directory(host),
    }


def refuse_unsaved(host: Host, *, failures: PerHost, disks: PerHost) -> dict[str, Any]:
    """Require a snapshot on the controller, from this run or from a recent interrupted one.

    disks: the results of etcd_data_facts. Another cluster may have the same name, so an earlier snapshot must have the
    same UID. With encrypted namespaces, both have none.
    """
    directory, name, members = snapshot_directory(host), cluster_name(host), host["ansible_play_hosts_all"]
    reasons = [f"{one}: {failures[one]['msg']}" for one in members if failures[one]]
    reasons += [f"{one} is unreachable or has failed" for one in members if one not in host["ansible_play_hosts"]]
    uids = {disks[one].get("data", {}).get("kubernetes_uid", "") for one in members} - {""} or {""}
    present = snapshot_store.with_manifests(str(Path(directory).expanduser()), name)
    recent = [entry for entry in present if clock.now() - entry.taken_at < STILL_THE_LAST]
    own = [entry for entry in recent if entry.uid in uids] if reasons else recent
    if own:
        return {"line": f"The last snapshot of {name} is {own[-1].path} on the controller"}
    if recent:
        reasons.append(f"{recent[-1].path} may be from another cluster with this name")
    raise Refusal(
        "The final etcd snapshot could not be saved, so nothing was deleted",
        "; ".join(reasons) or f"{directory} has no snapshot from the last 24 hours",
        "fix that error; to delete the cluster without a snapshot, add -e reset_cluster_snapshot=false",
        rule="reset.snapshot",
    )


def skipped_hosts(host: Host) -> dict[str, Any]:
    """Report the machines that were not reset."""
    names = [name for name in host["ansible_play_hosts_all"] if name not in host["ansible_play_hosts"]]
    lines = []
    if names:
        lines.append(f"Not reset, because they were unreachable or failed: {', '.join(names)}.")
        lines.append("Run the same playbook again for them.")
    if skipped := host.group(LEFT_ALONE):
        lines.append(f"Not reset, because they have no connection variables: {', '.join(skipped)}.")
    return {"line": " ".join(lines) or "All machines have been reset."}
