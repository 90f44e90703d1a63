# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Drills: selects the hosts, and compares the measured times with their targets."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, TypedDict

from ....module_utils._core import columns
from ....module_utils._core.errors import KubeopsError, Refusal
from ..._inventory.cluster_nodes import cluster_nodes
from ..._rules.inventory import rules_environment
from ..._rules.inventory.rules_environment import VARIABLE
from ..._run.host import Host, named, unique
from ..._run.inputs import Result

ROLE = "drill_node_failure"
RESULT_WIDTH = 7
# Seconds to wait beyond the target, to measure by how much it is missed.
LONGER = 120
# Extra seconds before the node recovers automatically, beyond the longest wait of the run.
SPARE = 60
MEASURED = {
    "leader": "another control plane became leader",
    "move": "a pod from the failed node was running on another node",
    "restart": "a pod was running again on the recovered node",
    "restore": "the API server was ready with the restored data",
    "age": "age of the backup",
}
FASTER = {
    "leader": "check the logs of kube-controller-manager and kube-scheduler on the other control planes",
    "move": "pods stay on a failed node for 300 s unless default-unreachable-toleration-seconds and "
    "default-not-ready-toleration-seconds in kubeops_api_server_extra_args are lower",
    "restart": "check journalctl -u kubelet on the node",
    "restore": "use a faster disk or network, or raise drill_restore_target",
    "age": "take backups more often (docs/etcd.md)",
}


class Plan(TypedDict):
    """host, node: the one to fail. observer: another control plane. patience, longest: timeouts in seconds."""

    host: str
    node: str
    observer: str
    ssh_port: int
    patience: int
    longest: int


def refuse_production(host: Host) -> None:
    """Refuse a drill in production. The playbooks check this too, but the role may be used in another playbook."""
    hosts = unique(host.group("control_plane"), host.group("workers"), host["ansible_play_hosts"])
    given = {name: str(host.hostvars[name].get(VARIABLE) or host.get(VARIABLE) or "") for name in hosts}
    for found in rules_environment.check(given, drill=True):
        raise Refusal(found.message, f"{VARIABLE} is {found.value}", found.fix, rule=found.rule)


def chosen(host: Host) -> Plan:
    """Select the node to fail, a control plane that observes, and the timeouts in seconds."""
    refuse_production(host)
    nodes, name = named(host[f"{ROLE}_node"]), host["kubeops_cluster_name"]
    if len(nodes) != 1 or host["kubeops_confirm"] != name:
        raise Refusal(
            "This drill takes down one node with all its pods, so it needs exactly one node and a confirmation",
            f"node is {', '.join(nodes) or 'empty'}, kubeops_confirm is {host['kubeops_confirm'] or 'empty'}, and the "
            f"cluster is {name}",
            f"run with -e node=HOST and -e kubeops_confirm={name}",
            rule="drill.request",
        )
    present = host["ansible_play_hosts"]
    observers = [peer for peer in host.group("control_plane") if peer in present and peer != nodes[0]]
    if not observers or nodes[0] not in present:
        raise Refusal(
            "The drill needs the node and another reachable control plane",
            f"reachable hosts in this run: {', '.join(present)}",
            "run without --limit, on a cluster that has a control plane other than this node",
            rule="drill.hosts",
        )
    patience = max(targets(host).values()) + LONGER
    return {
        "host": nodes[0],
        "node": cluster_nodes(nodes, host.hostvars)[0]["name"],
        "observer": observers[0],
        "ssh_port": int(host.hostvars[nodes[0]].get("ansible_port") or 22),
        "patience": patience,
        "longest": patience + SPARE,
    }


def result(host: Host, *, plan: Plan, pods: Result, moved: Result, returned: Result) -> dict[str, Any]:
    """Return the measured times; raises KubeopsError if a target was missed."""
    seconds = {**moved["seconds"], **returned["seconds"]}
    wanted = {name: target for name, target in targets(host).items() if name != "leader" or pods["leases"]}
    return judged(f"Failure of {plan['host']}", seconds, wanted, fail=host.yes(f"{ROLE}_fail"))


def targets(host: Host) -> dict[str, int]:
    """Return the target for each measurement, in seconds."""
    names = {"leader": "leader_target", "move": "move_target", "restart": "restart_target"}
    return {measured: int(host[f"{ROLE}_{name}"]) for measured, name in names.items()}


def judged(what: str, seconds: Mapping[str, float], targets: Mapping[str, int], *, fail: bool) -> dict[str, Any]:
    """Lines to print, and what was missed (pure)."""
    missed = [name for name, target in targets.items() if seconds.get(name, target + 1) > target]
    lines = [f"{what}: {f'{len(missed)} of {len(targets)} targets missed' if missed else 'all targets met'}"]
    for name, target in targets.items():
        took = f"{seconds[name]:g} s" if name in seconds else "timed out"
        row = ("MISSED" if name in missed else "ok", f"{MEASURED[name]}: {took}, target {target} s")
        lines.append(columns.padded(row, [RESULT_WIDTH]))
    if missed and fail:
        raise KubeopsError("\n".join(lines), fix="; ".join(FASTER[name] for name in missed))
    return {"shown": lines, "missed": missed, "seconds": dict(seconds)}
