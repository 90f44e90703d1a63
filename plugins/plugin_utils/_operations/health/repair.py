# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The decisions of repair_cluster, which repairs exactly what the diagnosis has found, and the comparison for both."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any, TypedDict

from ....module_utils._core import clock
from ....module_utils._core.errors import Refusal
from ....module_utils._health.system_objects.model import ADMIN
from ....module_utils._kube import argo_cd
from ....module_utils._operations.repair import model
from ....module_utils._operations.repair.model import APPLY, GENERATE, ISSUE, STEPS_OF
from ..._inventory.live_settings import canonical
from ..._rules.diagnosis import booting, differences, network_objects, rank
from ..._rules.diagnosis.model import Evidence
from ..._run import observed
from ..._run.control_plane import ControlPlanes
from ..._run.host import Host, named
from ..._run.inputs import PerHost, Registered, Result
from ..._run.maintenance import Disruption, DryRun, succeeded
from ..._run.step import COLLECTION, Steps, on_demand, procedure
from ..create import (
    cluster,
    container_runtime,
    control_plane,
    kubernetes_packages,
    load_balancer,
    network_rollout,
    node_prep,
    protection,
)
from . import diagnosis

if TYPE_CHECKING:
    from ....module_utils._core.node_model import NodeFacts

POD_NETWORK = f"{COLLECTION}pod_network"
_CREATION: Steps = {
    name: step
    for file in (cluster, container_runtime, kubernetes_packages, load_balancer, node_prep)
    for name, step in file.STEPS.items()
}


class Plan(TypedDict):
    """nodes: the differences to remove, by host. objects_host: where to restore API objects."""

    nodes: dict[str, list[dict[str, Any]]]
    batches: list[list[str]]
    in_maintenance: list[str]
    left: list[str]
    after_outage: bool
    objects_host: str
    network: list[str]
    restarts: bool
    changes: list[dict[str, Any]]
    shown: list[str]


def suspects(
    host: Host, *, collected: PerHost, probed: PerHost, repairing: bool, waits_until: str = ""
) -> dict[str, Any]:
    """components: what to compare, by host. settings: whether the run needs the settings of the cluster.

    facts: the hosts whose facts a repair needs. peer: the control plane node to take the settings from.
    network: whether to compare the pod network's objects.
    waits_until: empty unless the hosts must be inspected again; the input is that of the previous inspection.
    """
    seen = diagnosis.gathered(host, collected, probed)
    waiting = booting.wait(seen, clock.now(), waits_until)
    if "waits_until" in waiting:
        return waiting
    symptoms = rank.symptoms(seen)
    cases = differences.cases(seen, symptoms)
    components = {name: case.to_compare for name, case in cases.items() if case.to_compare}
    issues = any(difference.remedy in (ISSUE, GENERATE) for case in cases.values() for difference in case.evident)
    lost = any(fault["kind"] == "ConfigMap" for fault in _objects(seen))
    facts = [name for name, own in components.items() if not STEPS_OF.keys().isdisjoint(own)]
    healthy = [node for node in seen.control_planes if node.api_ready and "nodes" in node.cluster]
    best = min(healthy, key=lambda node: len(cases[node.host].failing) if node.host in cases else 0, default=None)
    has_manifest = seen.manages_cni and host.setting("kubeops_cni") != "bridge"
    has_manifest = has_manifest and not (seen.migration and seen.migration.network)  # it edits these objects
    network = bool(best and has_manifest and network_objects.unexplained(seen, symptoms))
    return {
        **waiting,
        "waits_until": "",
        "components": components,
        "settings": bool(components) or network or (repairing and (issues or lost)),
        "network": network,
        "facts": facts if best and not lost else [*facts, *_witnesses(host)],
        "peer": best.host if best else _outside(host),
    }


def _outside(host: Host) -> str:
    """A control plane node to ask if --limit has left out all of them: only they know the cluster's defaults."""
    names = host.group("control_plane")
    return names[0] if names and {*names}.isdisjoint(host["ansible_play_hosts_all"]) else ""


def settings(host: Host) -> dict[str, Any]:
    """What the inventory tells kubeadm; empty without the variables of the roles, or without a version."""
    if not host.get("kubeops_version") or "control_plane_kubelet_extra_args" not in host.variables:
        return {}
    worker = {} if host.name in host.group("control_plane") else {"node": control_plane.node_of(host, "worker")}
    return {**control_plane.documents(host), **worker}


def _witnesses(host: Host) -> list[str]:
    return [*host.group("control_plane"), *host.group("workers")[: protection.WITNESSES]]


def with_facts(host: Host, facts: NodeFacts) -> Host:
    """The host as if node_facts had returned these facts, and the evidence of other nodes.

    Without an API server, only their files tell which defaults the cluster has, such as encryption at rest.
    """
    collected = Registered(host.hostvars, observed.EVIDENCE)
    seen = {name: (collected[name].get("evidence") or {}).get("facts") for name in _witnesses(host)}
    others: dict[str, NodeFacts] = {name: found for name, found in seen.items() if found}
    return replace(host, facts={**others, host.name: observed.stamped(facts)})


def _options(host: Host, step: str) -> Mapping[str, Any] | None:
    """A damaged runtime configuration has lost the line that marks it as this collection's."""
    if step == "bridge" and not host.live.get("pod_subnets"):
        return None
    runtime = host.node.get("runtime") or {}
    if step == "container_runtime_files" and runtime.get("configured") and not runtime.get("managed"):
        host = with_facts(host, {**host.node, "runtime": {**runtime, "managed": True, "drop_ins": "imported"}})
    # A repair restores the inventory's file even if the runtime ignores one of its settings.
    return container_runtime.files(host) if step == "container_runtime_files" else _CREATION[step].options(host)


def parts(host: Host, components: Collection[str]) -> list[dict[str, Any]]:
    """The steps of create_cluster that write these components' files, each with its module and options."""
    names = dict.fromkeys(name for component in components for name in STEPS_OF.get(component, ()))
    found = ({"name": name, "module": _CREATION[name].module, "options": _options(host, name)} for name in names)
    return [part for part in found if part["options"] is not None]


def files(host: Host, *, due: Sequence[Result]) -> dict[str, Any] | None:
    """Options of managed_files for only these files."""
    names = {difference["source"] for difference in due if difference["remedy"] == APPLY}
    wanted = (_options(host, name) or {} for name in sorted(names) if _CREATION[name].module == "managed_files")
    found = [
        file
        for entry in wanted
        for file in entry["files"]
        if any(file["path"] == difference["path"] for difference in due)
    ]
    return {"files": found} if found else None


def _manifest(host: Host) -> dict[str, Any] | None:
    """Options of pod_network; None unless the inventory has a manifest for the pod network that the cluster uses."""
    if "networks" not in host.live:
        raise Refusal("the cluster's settings could not be read", fix="run again", rule="repair.source")
    plugin, running = host["kubeops_cni"], host.live["networks"]
    if running and plugin not in (*running, "manifest"):
        return None
    return network_rollout.pod_network(host)


def compare_network(
    control_planes: ControlPlanes, host: Host, _options: Mapping[str, Any], *, peer: str, collected: PerHost
) -> Result:
    """differences: those of the pod network's objects. msg: why they are unknown."""
    options = _manifest(host)
    if options is None:
        return {}
    used = collected[peer]["evidence"]["facts"]["kubernetes"].get("made_with", {}).get("pod_subnet")
    if used and canonical(used) != canonical(host["kubeops_pod_subnet"]):
        return {"msg": f"kubeops_pod_subnet is {host['kubeops_pod_subnet']}, but the cluster has {used}"}
    found = succeeded(control_planes.run_on(peer, POD_NETWORK, {**options, "compare": True}))
    return {"differences": found["differences"]}


def restore_network(
    control_planes: ControlPlanes, host: Host, _options: Mapping[str, Any], *, peer: str, objects: Sequence[str]
) -> Result:
    """Apply these objects of the pod network, and restart its agents."""
    options = {**(_manifest(host) or {}), "restore": list(objects)}
    return {"changed": succeeded(control_planes.run_on(peer, POD_NETWORK, options))["changed"]}


def _objects(seen: Evidence) -> Sequence[Result]:
    return (seen.cluster.get("job") or {}).get("objects") or ()


def _interrupts(case: differences.Case) -> bool:
    """Whether the repair stops an API server that has clients."""
    stopped = {
        difference.component
        for difference in case.repairable
        if difference.remedy == GENERATE or not difference.damaged
    }
    return case.node.api_ready and not stopped.isdisjoint((model.ETCD, model.API_SERVER))


def plan(host: Host, *, collected: PerHost, probed: PerHost, compared: PerHost) -> Plan:
    """Raises Refusal if there is damage, and none of it can be repaired."""
    seen = diagnosis.gathered(host, collected, probed, compared)
    asked = named(host.get("node"))
    if unknown := [name for name in asked if name not in (node.host for node in seen.reachable)]:
        fix = "set node to a reachable Linux host of this run, or leave it out"
        raise Refusal("node names a host that was not inspected", ", ".join(unknown), fix, rule="repair.node")
    symptoms = rank.symptoms(seen)
    cases = differences.cases(seen, symptoms)
    found = {name: case.differences for name, case in cases.items() if case.differences and name in (asked or cases)}
    due = {name: cases[name].repairable for name in found if cases[name].repairable}
    balancers = any(flaw.component in model.BALANCERS for own in due.values() for flaw in own)
    serving = [name for name in due if _interrupts(cases[name])]
    batches = [[name for name in due if name not in serving], *([name] for name in serving)]
    left = [f"{name}, {flaw.path}: {flaw.obstacle}" for name, own in found.items() for flaw in own if flaw.obstacle]
    objects = () if asked else _objects(seen)
    network = [] if asked else network_objects.blamed(seen, differences.explain(seen, symptoms))
    left += [f"{flaw['object']}: {argo_cd.REPAIR_IN_GIT}" for flaw in (*objects, *network) if flaw["argo_cd"]]
    objects = [flaw for flaw in objects if not flaw["argo_cd"]]
    network = [flaw for flaw in network if not flaw["argo_cd"]]
    if left and not (due or objects or network):
        raise Refusal("the damage cannot be repaired", "; ".join(left), "do what it says there", rule="repair.source")
    changes = [(name, flaw.change, f"it {flaw.problem}") for name, own in due.items() for flaw in own]
    changes += [("cluster", f"restore the {flaw['object']}", f"it {flaw['difference']}") for flaw in objects]
    changes += [("cluster", f"restore the {flaw['object']}", f"it {network_objects.problem(flaw)}") for flaw in network]
    changes += [("cluster", "restart the pod network's agents", "its objects change")] if network else []
    shown = [f"{name}: {change}, because {reason}" for name, change, reason in changes]
    if not changes:
        causes = rank.ranked(seen)
        shown = ["No file or object needs a repair.", *(rank.table(causes, seen.access) if causes else ())]
    return {
        "nodes": {name: [flaw.as_dict() for flaw in own] for name, own in due.items()},
        "batches": [batch for batch in batches if batch],
        # A maintenance ends with requests that need the rights of admin.conf.
        "in_maintenance": [] if any(flaw["area"] == ADMIN for flaw in _objects(seen)) else serving,
        "left": left,
        "after_outage": balancers or not any(node.api_ready for node in seen.control_planes),
        "objects_host": seen.access.api_host if objects else "",
        "network": [flaw["object"] for flaw in network],
        "restarts": any(flaw["restarts"] for flaw in objects),
        "changes": [
            {"stage": "repair_cluster", "host": name, "change": change, "reason": reason, "seconds": 30}
            for name, change, reason in changes
        ],
        "shown": [*shown, *(f"Not repaired: {line}" for line in left), *diagnosis.left_out(host)],
    }


def remaining(host: Host, *, collected: PerHost, probed: PerHost, compared: PerHost) -> dict[str, Any]:
    """The findings after a repair. They do not fail the run, because pods may still be recovering."""
    seen = diagnosis.gathered(host, collected, probed, compared)
    causes = rank.ranked(seen)
    first = ["These findings remain. Pods may need a minute to recover, so diagnose again before you act."]
    return {"shown": [*(first if causes else ()), *rank.table(causes, seen.access), *diagnosis.left_out(host)]}


def restore_objects(host: Host, *, planned: Plan) -> dict[str, Any] | None:
    """Options of node_repair."""
    return {"stage": "objects"} if host.name == planned["objects_host"] else None


def disruption(_host: Host, _dry_run: DryRun, *, planned: Plan) -> Disruption | None:
    """An API server restores the default roles when it starts. Without them, the guard cannot rely on any status."""
    return Disruption([model.API_SERVER], repair=True) if planned["restarts"] else None


STEPS: Steps = {
    "repair_objects": on_demand("repair_cluster", "node_repair", restore_objects, disrupts=disruption),
    "compare_network": procedure("diagnose_cluster", compare_network),
    "repair_network": procedure("repair_cluster", restore_network),
}
