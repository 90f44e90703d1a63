# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds stale nodes and phantom pods after an etcd restore, and data of another Kubernetes version."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._core.errors import KubeopsError
from ....module_utils._version.version import KubeVersion
from ..._inventory.cluster_nodes import node_names
from ..._inventory.schema import LEFT_ALONE
from ..._run.host import WINDOWS, Host, unique
from ..._run.inputs import PerHost, Result
from ..._run.step import SHOWN, Steps, on_demand
from .etcd import listed


def awaited(host: Host) -> dict[str, Any]:
    """Return all node names, the nodes whose kubelets must reconnect, and the control plane to query.

    Windows nodes are in no play of a restore, so they are checked through the API. With --limit they are not awaited,
    because their kubelets may be stopped. The first control plane may be the one that was lost.
    """
    control_planes, windows = host.group("control_plane"), unique(host.group(WINDOWS), host.group(LEFT_ALONE))
    here = host["ansible_play_hosts"]
    back = unique(here, windows if host.get("ansible_limit") is None else [])
    return {
        "names": node_names(unique(control_planes, host.group("workers"), windows), host.hostvars),
        "awaited": node_names(back, host.hostvars),
        "asked": next((name for name in control_planes if name in here), control_planes[0]),
    }


def summary(host: Host, *, nodes: Result, wanted: Sequence[str], pods: PerHost) -> dict[str, Any]:
    """Return the summary line, and the nodes that have not reconnected."""
    phantoms = listed(pod["name"] for name in host["ansible_play_hosts"] for pod in pods[name]["phantoms"])
    line = (
        f"nodes: {len(nodes['alive'])} alive, not reporting: {listed(nodes['silent'])}, "
        f"without a Node object: {listed(nodes['missing'])}, stale: {listed(nodes['stale'])}; phantom pods: {phantoms}"
        f"{' (cleared)' if host.yes('etcd_aftermath_clear') else ''}"
    )
    return {"line": line, "absent": [name for name in nodes["silent"] + nodes["missing"] if name in wanted]}


def readiness(host: Host, *, wanted: Sequence[str]) -> dict[str, Any]:
    """Options of nodes_ready."""
    return {"nodes": wanted, "timeout": host["etcd_aftermath_timeout"]}


def require_ready(host: Host, found: Mapping[str, Any]) -> None:
    """Raise KubeopsError if nodes_ready has found any node that is not Ready."""
    if found["not_ready"]:
        raise KubeopsError(
            f"some nodes are not Ready after {host['etcd_aftermath_timeout']} s",
            "; ".join(f"{name}: {reason}" for name, reason in found["not_ready"].items()),
            "check the kubelet's log on those nodes, or run diagnose_cluster",
        )


def versions(_host: Host, *, seen: Result) -> dict[str, list[str]]:
    """Compare the restored ClusterConfiguration with the API server. In a trial, its previous version counts."""
    server = seen.get("components", {}).get("kube-apiserver", {})
    return {SHOWN: version_warning(seen.get("configured", ""), server.get("previous") or server.get("version", ""))}


def version_warning(data: str, running: str, *, planned: bool = False) -> list[str]:
    """What a snapshot of another Kubernetes version means, and what to run next; nothing for the same (pure).

    planned: the restore is still to come, and will update the add-ons and kubeadm's configuration.
    """
    try:
        old, new = KubeVersion.parse(data), KubeVersion.parse(running)
    except ValueError:
        return []  # a manifest need not name a version
    if old == new:
        return []
    found = f"WARNING: The snapshot is from Kubernetes {old}, but the cluster's version is {new}."
    if old > new:
        unreadable = "The API server may be unable to read objects that the newer version has stored."
        return [f"{found} {unreadable}", f"  After the restore, run: upgrade_cluster -e kubeops_version={old}"]
    found += " A restore does not undo an upgrade."
    if old.line.plus(1) < new.line:
        return [
            f"{found} Kubernetes does not support data that is more than one minor version old.",
            f"  Restore a newer snapshot, or create the cluster with {old} and restore this one there.",
        ]
    return [found] if planned else [found, f"  After the restore, run: upgrade_cluster -e kubeops_version={new}"]


STEPS: Steps = {
    "etcd_aftermath_readiness": on_demand("etcd", "nodes_ready", readiness, refuse=require_ready),
}
