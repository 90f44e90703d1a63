# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of the role stop_cluster. The order of pods is in module_utils/_operations/power/order.py."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._host.systemd.hold import HELD
from ..._plan.decide import CLUSTER
from ..._run import commands
from ..._run.host import Host, unique
from ..._run.inputs import PerHost, Result
from ..._run.step import SHOWN
from ..etcd import etcd
from ..nodes.reset import refuse_unconfirmed
from . import machines

STOP = "stop applications, storage, network, control plane and etcd, in this order"


def plan(host: Host, *, cluster: Result, seen: PerHost, checked: PerHost) -> dict[str, Any]:
    """What to stop. Raises Refusal if a part of the cluster would keep running, unless that is accepted."""
    present = machines.reachable(host, seen=seen)["present"]
    _refuse_partial(host, seen)
    refuse_unconfirmed(host, cluster, "Stopping the cluster stops all of its applications, and must be confirmed")
    members = [name for name in present if seen[name]["services"]]
    active = [name for name in members if {*seen[name]["services"].values()} != {HELD}]
    due = bool(active) or any(seen[name]["running"] for name in members)
    # The backup comes before the first kubelet stops. Later, etcd may be gone.
    serving = any(seen[name].get("services", {}).get("kubelet", HELD) != HELD for name in host.group("control_plane"))
    backup = due and host.yes("stop_cluster_backup")
    deadline = start_by([checked[name] for name in present])
    # An interrupted run has the same changes, so that its signed plan stays valid.
    rows = [
        ([CLUSTER] if backup else [], "back up etcd", "a disk may fail" if serving else "skipped: the stop has begun"),
        (members if due else [], STOP, deadline),
        (present if host.yes("stop_cluster_power_off") else [], "power off", "stop_cluster_power_off is set"),
    ]
    return {
        "changed": host["ansible_check_mode"] and any(names for names, __, __ in rows),
        "changes": machines.changes("stop_cluster", rows),
        "due": due,
        "serving": serving and bool(cluster["nodes"]),
        "backup_hosts": _backup_hosts(host, present) if backup and serving else [],
        "driver_namespaces": unique(*(seen[name]["driver_namespaces"] for name in present)),
        "deadline": deadline,
        SHOWN: [f"WARNING: {line}" for line in _warnings(cluster, [seen[name] for name in members])] if due else [],
    }


def start_by(checked: Sequence[Result]) -> str:
    """When the next certificate and the next CA expire (pure)."""

    def first(*, authorities: bool) -> str:
        found = (row for result in checked for row in machines.certificates(result, authorities=authorities))
        dates = [str(row["certificate"]["not_after"]) for row in found if row["seconds_left"] > 0]
        return f"{min(dates)[:16].replace('T', ' ')} UTC" if dates else ""

    leaf, authority = first(authorities=False), first(authorities=True)
    if not leaf or not authority:
        return "No valid certificate could be read, so the date for the start is unknown; run check_certificates."
    if authority <= leaf:
        return f"Start the cluster before {authority}, when a CA expires. start_cluster cannot renew that."
    return (
        f"Start the cluster before {leaf}, when the first certificate expires. With the CA keys on the nodes, "
        f"start_cluster renews expired certificates until {authority}."
    )


def summary(_host: Host, *, deadline: str) -> dict[str, Any]:
    """What the operator needs for the start."""
    command = commands.of_run().playbook("start_cluster")
    return {SHOWN: [f"The cluster stays stopped, also after a reboot, until you run: {command}", deadline]}


def _refuse_partial(host: Host, seen: PerHost) -> None:
    everyone = machines.of_cluster(host)
    if excluded := [name for name in everyone if name not in host["ansible_play_hosts_all"]]:
        raise Refusal(
            "stop_cluster stops the whole cluster",
            f"this run excludes {some(excluded)}",
            "run it without --limit; to reboot single nodes, use patch_nodes",
            rule="power.limit",
        )
    problems = [f"{name}: {text}" for name in everyone if (text := seen[name].get("problem", "unreachable"))]
    if problems and not host.yes("stop_cluster_accept_unreachable"):
        raise Refusal(
            "the pods of some machines cannot be stopped in order",
            some(problems),
            "repair them, or stop what can be stopped with -e stop_cluster_accept_unreachable=true",
            rule="power.unreachable",
        )


def _backup_hosts(host: Host, present: Sequence[str]) -> list[str]:
    found = [name for name in host.group("etcd" if etcd.external(host) else "control_plane") if name in present]
    if not found:
        fix = "start one, or stop without a backup with -e stop_cluster_backup=false"
        raise Refusal("no host of etcd is reachable for the backup", fix=fix, rule="power.unreachable")
    return found


def _warnings(cluster: Result, seen: Sequence[Result]) -> Iterator[str]:
    if others := sorted({*cluster["nodes"]} - {node["node_name"] for node in seen}):
        yield f"These nodes are not stopped, so shut them down yourself: {some(others)}."
    if jobs := [name for node in seen for name in node["jobs"]]:
        yield f"These pods are interrupted, and their restart policy is not Always: {some(jobs)}."
