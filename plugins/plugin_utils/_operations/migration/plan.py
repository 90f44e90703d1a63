# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of a migration: what each kind of change needs, and whether the run can begin or finish it."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from typing import Any, TypedDict

from ....module_utils._core import clock
from ....module_utils._core.finding import ERROR, Finding, FindingData, some
from ....module_utils._kube import argo_cd
from ....module_utils._operations.migration import record
from ....module_utils._operations.migration.record import BEGIN, FINISH, NODES, Record
from ..._inventory.cluster_nodes import node_names
from ..._run import commands, observed
from ..._run.host import Host
from ..._run.inputs import PerHost, Result
from . import cgroup_driver, cgroup_version, kube_proxy, model, network, runtime, services
from .model import Part, Scene, Work

# In the order in which a node gets them.
KINDS: dict[str, Callable[[Scene], Part]] = {
    "runtime": runtime.plan,
    "cgroup_driver": cgroup_driver.plan,
    "network": network.plan,
    "kube_proxy": kube_proxy.plan,
    "services": services.plan,
    "cgroup_version": cgroup_version.plan,
}
# What a kind wants to know of the cluster, beyond what is always observed.
QUESTIONS: dict[str, Callable[[Host], Mapping[str, Any]]] = {
    "network": network.questions,
    "kube_proxy": kube_proxy.questions,
}


class Plan(TypedDict):
    """records: what to store, by phase; empty without a migration. settings: by kind, for its steps.

    due: the kinds of change of each host. pending: the hosts that an interrupted run has left unfinished.
    begins: the cluster or a node has to be prepared. absent: the Nodes outside this run that it cannot finish without.
    down: the Nodes that are left out because they are down. late, returned: those that have missed the beginning, and
    are outside this run or in it.
    work, before, after, stops_static_pods, findings: for upgrade_plan.
    """

    text: str
    records: dict[str, Record]
    kinds: list[str]
    settings: dict[str, Mapping[str, Any]]
    due: dict[str, list[str]]
    reboots: list[str]
    pending: list[str]
    begins: bool
    absent: list[str]
    down: list[str]
    late: list[str]
    returned: list[str]
    work: dict[str, list[Work]]
    before: list[Work]
    after: list[Work]
    stops_static_pods: bool
    findings: list[FindingData]


def questions(host: Host) -> dict[str, Any]:
    """Options of the observation of the cluster."""
    return {"step": "observe_cluster", "settings": {kind: ask(host) for kind, ask in QUESTIONS.items()}}


def plan(host: Host, *, nodes: PerHost, cluster: Result) -> Plan:
    """nodes, cluster: the results of the observations."""
    states = {name: nodes[name]["state"] for name in host["ansible_play_hosts"] if nodes[name]["state"]["name"]}
    records = [cluster["state"]["record"], *(state["record"] for state in states.values())]
    scene = Scene(host, states, cluster["state"], record.newest(records))
    return combined(scene, {kind: plan_kind(scene) for kind, plan_kind in KINDS.items()})


def combined(scene: Scene, planned: Mapping[str, Part]) -> Plan:
    """The plan for the parts of all kinds."""
    parts = {kind: part for kind, part in planned.items() if part.entry}
    phase = scene.record["phase"] if scene.record else BEGIN
    begins = bool(parts) and (phase == BEGIN or bool(scene.returned))
    absent = sorted({*scene.cluster["nodes"]} - {state["name"] for state in scene.nodes.values()})
    down = [name for name in node_names(observed.down(scene.host.variables), scene.host.hostvars) if name in absent]
    late = [name for name in absent if name in (down if phase == BEGIN else ()) or name in scene.late]
    findings = [finding for part in planned.values() for finding in part.findings]
    findings += _left_out(scene, parts, absent, down) if begins else ()
    findings += _conflicts(scene, parts)
    findings += _of_argo_cd(scene, parts)
    if all(part.per_host for part in parts.values()) and parts:
        absent = [name for name in absent if name not in late]
    due = {
        name: [kind for kind, part in parts.items() if name in part.nodes or kind in state["pending"]]
        for name, state in scene.nodes.items()
    }
    findings += _without_drain(scene.host) if any(due.values()) else ()
    records = _records(scene, parts, late)
    refused = any(finding.level == ERROR for finding in findings)
    return {
        "text": record.describe(records[BEGIN]) if records else "",
        "records": records,
        "kinds": list(parts),
        "settings": {kind: part.settings for kind, part in parts.items()},
        "due": due,
        "reboots": [name for name in due if any(name in part.reboots for part in parts.values())],
        "pending": [name for name, state in scene.nodes.items() if state["pending"] and due[name] and not refused],
        "begins": begins,
        "absent": absent,
        "down": down,
        "late": late,
        "returned": [node["name"] for node in scene.returned.values()],
        "work": {name: [change for part in parts.values() for change in part.nodes.get(name, ())] for name in due},
        "before": list(_before(scene, parts, late)) if begins else [],
        "after": [] if absent else [change for part in parts.values() for change in part.after],
        "stops_static_pods": any(part.stops_static_pods and part.nodes for part in parts.values()),
        "findings": [finding.as_dict() for finding in findings],
    }


def _before(scene: Scene, parts: Mapping[str, Part], late: list[str]) -> Iterator[Work]:
    if late and network.KIND in parts and parts[network.KIND].settings["mixes"]:
        yield model.work(f"cordon {some(late)}", "a worker that returns needs to be prepared for its pods first", 0)
    if scene.returned:
        yield model.work(f"prepare {some(list(scene.returned))}", "it was down when the migration began", 30)
    if not scene.record or scene.record["phase"] == BEGIN:
        yield from (change for part in parts.values() for change in part.before)


def _records(scene: Scene, parts: Mapping[str, Part], late: list[str]) -> dict[str, Record]:
    """late: the Nodes that are still unprepared after this run's beginning."""
    if not parts:
        return {}
    first: Record = {
        "format": record.FORMAT,
        "phase": scene.record["phase"] if scene.record else BEGIN,
        "started": scene.record["started"] if scene.record else f"{clock.now():%Y-%m-%dT%H:%M:%SZ}",
        "kinds": {kind: dict(part.entry) for kind, part in parts.items()},
        "final": scene.record["final"] if scene.record else {},
        "late": sorted({*scene.late, *late}),
    }
    final = {kind: part.wanted for kind, part in parts.items()}
    prepares = all(part.prepares for part in parts.values())
    return {
        BEGIN: first,
        NODES: {**first, "phase": NODES, "late": late} if prepares else first,
        FINISH: {**first, "phase": FINISH, "final": final},
    }


def _without_drain(host: Host) -> Iterator[Finding]:
    if "upgrade_cluster_drain" in host.variables and not host.yes("upgrade_cluster_drain"):
        message = "a migration stops every pod of a node, so it has to evict them first"
        yield Finding("migration.drain", ERROR, message, "remove it", variable="upgrade_cluster_drain", value="false")


def _of_argo_cd(scene: Scene, parts: Mapping[str, Part]) -> Iterator[Finding]:
    """Argo CD would undo a step while nodes depend on it."""
    areas = (area for part in parts.values() for area in part.changes)
    if names := sorted({name for area in areas for name in scene.cluster["argo_cd"].get(area, ())}):
        message = f"Argo CD manages objects that this migration would change or delete: {some(names, argo_cd.SHOWN)}"
        fix = "take them back from Argo CD as docs/argo_cd.md describes, and run migrate_cluster again"
        yield Finding("migration.argo_cd", ERROR, message, fix, ("cluster",))


def _left_out(scene: Scene, parts: Mapping[str, Part], absent: list[str], down: list[str]) -> Iterator[Finding]:
    """Why the cluster cannot be prepared without these Nodes."""
    if others := [name for name in absent if name not in down]:
        message = f"a migration begins on all nodes that are not down, but this run lacks {some(others)}"
        fix = (
            "run without --limit, and make sure that the inventory has these nodes and Ansible can reach them. "
            "Remove nodes that are gone with remove_node. Once all others have been prepared, --limit works"
        )
        yield Finding("migration.left_out", ERROR, message, fix, ("cluster",))
    fix = "start it, or remove it with remove_node"
    for reason in (part.needs_all for part in parts.values() if part.needs_all and down):
        yield Finding("migration.down", ERROR, f"the worker is down, and {reason}", fix, tuple(down))
    versions = scene.cluster["nodes"]
    current = {versions[name] for name in versions if name not in absent} if down else ()
    if behind := tuple(name for name in down if versions[name] not in current):
        message = "the worker is down and has missed an upgrade, which it could not get during the migration"
        yield Finding(
            "migration.down", ERROR, message, "start it and run upgrade_cluster, or remove it with remove_node", behind
        )


def _conflicts(scene: Scene, parts: Mapping[str, Part]) -> Iterator[Finding]:
    if not scene.record:
        return
    begun = record.describe(scene.record)
    again = commands.of_run().playbook("migrate_cluster")
    for kind, part in parts.items():
        if kind not in scene.record["kinds"]:
            message = f"the inventory also asks for {part.entry['text']}, but this migration is unfinished: {begun}"
            fix = f"put that value back until this command has finished: {again}"
            yield Finding("migration.other", ERROR, message, fix, ("cluster",))
        elif scene.record["phase"] == FINISH and part.wanted != scene.record["final"][kind]:
            message = f"every node has been changed, and the removal of the other state has begun: {part.entry['text']}"
            fix = f"put back the values of the last run, and finish it: {again}"
            yield Finding("migration.finishing", ERROR, message, fix, ("cluster",))


def work(_host: Host, *, planned: Result) -> dict[str, Any]:
    """Options of upgrade_plan."""
    return {
        "work": planned["work"],
        "migration": {name: planned[name] for name in ("text", "before", "after", "findings", "stops_static_pods")},
    }


def outcome(host: Host, *, planned: Result) -> dict[str, Any]:
    """finishes: whether every node has been changed and tested. planned: the plan after the run's last node."""
    left = [*(name for name, kinds in planned["due"].items() if kinds), *planned["absent"]]
    if not left:
        return {"finishes": True, "shown": []}
    again = commands.of_run().playbook("migrate_cluster")
    line = f"The migration is unfinished: {some(left)} were left out or are unchanged. To go on, run {again}"
    if down := [name for name in left if name in planned["down"]]:
        line = (
            f"The migration is unfinished: the old state stays for {some(left)}. Start {some(down)}, or remove what "
            f"is gone with remove_node. Then run {again}"
        )
    return {"finishes": False, "shown": [] if host["ansible_check_mode"] else [line]}
