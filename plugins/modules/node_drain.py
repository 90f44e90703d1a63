#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action plugin of the same name runs this module on a healthy control plane node."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_drain
short_description: Predict, drain and uncordon nodes through the Eviction API, never by force
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - An action that runs the module on the first healthy host of the group C(control_plane), whichever host the task is
    for.
  - Before it cordons anything, it refuses PodDisruptionBudgets that never allow an eviction, pods without a controller,
    and pods with data in an emptyDir. A pod accepts these losses with the cluster autoscaler's annotations
    C(cluster-autoscaler.kubernetes.io/safe-to-evict) and
    C(cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes).
  - It never evicts a pod with a loss that is not accepted, even if the pod arrives after this check. If the pod's
    C(restartPolicy) is not C(Always) and it is not older than O(timeout), the module does not refuse. It cordons the
    node and waits for the pod to finish.
  - The drain continues after O(timeout) while a pod terminates within a grace period that ends in at most an hour.
  - A budget is not refused if a custom resource owns it or its pod, as with Longhorn, CloudNativePG and Rook. Such
    operators release the pod after the cordon, so the module cordons the node and waits.
  - A drain ends when the pods that it began with are gone. A replacement that returns to the node, because it tolerates
    the cordon, is named in a warning and is not evicted again.
  - If pods remain after O(timeout), the module uncordons the node and fails.
  - Records its cordon in the annotation C(kubeops.io/cordoned-by), and uncordons only nodes with the same O(reason). A
    node that someone else has cordoned stays cordoned.
  - Before a drain, it records the node's allocatable extended resources, such as GPUs, in the annotation
    C(kubeops.io/extended-resources). It uncordons the node only when its kubelet offers them again, and drains no other
    node while they are lost. Remove the annotation to accept the loss.
  - Uses the Eviction API, which respects PodDisruptionBudgets. Static pods and DaemonSet pods are not evicted.
  - The last ready replica of a workload is evicted only after another one is ready on a node that is not being drained,
    even without a budget. This wait takes at most half of O(timeout), and is skipped if no other node is schedulable.
  - If another replica is on a node that is down, the last ready one is never evicted. Nor is a pod that its StatefulSet
    would not recreate while that node is down. A PodDisruptionBudget that requires no pod, or that an operator manages,
    turns this off. Pods of a custom resource have this protection only if they have PersistentVolumeClaims.
  - If the node in the way has been down for less than six minutes, the action says so, and waits for the rest of that
    time before it cordons anything. Check mode only warns. A node that goes down during the drain extends O(timeout)
    once, by the rest of its six minutes and half of O(timeout).
  - See U(https://kubernetes.io/docs/tasks/administer-cluster/safely-drain-node/).
extends_documentation_fragment: kubeops.cluster.attributes.changes
options:
  batches:
    description:
      - Node names in drain order. The nodes of one inner list are drained at the same time.
      - Only O(state=drainable) uses the grouping. The other states process all nodes one at a time.
    type: list
    elements: list
    required: true
  state:
    description:
      - C(drainable) changes nothing and fails if a drain would be blocked, with every reason for every node.
      - C(cordoned) marks the nodes unschedulable and evicts nothing. Use it before draining several nodes in turn, so
        that no pod moves twice.
      - C(drained) cordons the nodes and evicts their pods.
      - C(recorded) only records the extended resources, for maintenance without a drain. Added in 1.3.0.
      - C(schedulable) waits for the recorded resources, and uncordons the nodes that this module cordoned.
      - C(settled) only waits for O(wait_for), warns of missing devices, and ignores O(batches). Added in 1.2.0.
    type: str
    choices: [drainable, cordoned, drained, recorded, schedulable, settled]
    default: drained
  beside:
    description: Names of Node objects that other tasks drain at the same time. Pods there do not count as ready
      elsewhere.
    type: list
    elements: str
    default: []
  reason:
    description:
      - Value of the annotation on the Node. O(state=schedulable) uncordons only nodes with this value.
    type: str
    default: kubeops.cluster
  delete_empty_dir:
    description: Whether to evict pods that have an emptyDir volume, whose data is then lost.
    type: bool
    default: false
  evict_unmanaged:
    description: Whether to evict pods that no controller recreates.
    type: bool
    default: false
  grace_period:
    description: Termination grace period in seconds. -1 uses the pod's own.
    type: int
    default: -1
  timeout:
    description: Seconds to wait for the pods of one node to leave, including the wait for PodDisruptionBudgets.
    type: int
    default: 300
  settle_timeout:
    description:
      - Seconds to wait for blockers that may clear, such as a replica that is not Ready yet, with O(state=drainable).
      - A PodDisruptionBudget that is used up only for a part of this time does not block.
    type: int
    default: 60
  removing:
    description:
      - Names of all nodes that will be removed from the cluster, including those that are down and are not drained.
      - The module refuses if a bound PersistentVolume can only be mounted on these nodes.
    type: list
    elements: str
    default: []
    version_added: 1.1.0
  abandon_local_volumes:
    description: Whether to only warn about the PersistentVolumes that O(removing) would refuse.
    type: bool
    default: false
    version_added: 1.1.0
  wait_for:
    description:
      - Conditions to wait for with O(state=drainable), and before each drain. Every selected object must meet them.
      - By default, no Longhorn volume may be degraded or faulted, and every Rook CephCluster must report C(HEALTH_OK).
        A list replaces these defaults, and an empty list disables the wait.
      - There is no wait while the node itself, or one in O(beside), is already being drained. Check mode only warns.
    type: list
    elements: dict
    version_added: 1.1.0
    suboptions:
      api_version:
        description: API group and version, such as C(v1) or C(postgresql.cnpg.io/v1).
        type: str
        required: true
      resource:
        description: Plural resource name, as C(kubectl api-resources) shows it.
        type: str
        required: true
      field:
        description: Path of the field, such as C(status.phase) or C(status.conditions[type=Ready].status).
        type: str
        required: true
      expected:
        description: Accepted values. An empty string matches a missing field.
        type: list
        elements: raw
        required: true
      namespace:
        description: Namespace of the objects. The default is all namespaces.
        type: str
        default: ""
      name:
        description: Name of one object. The default is all objects.
        type: str
        default: ""
      heartbeat_field:
        description: Path of a field that changes with each status update. Before a drain, the module waits for it to
          change, so that it does not trust a stale status.
        type: str
        default: ""
      optional:
        description: Whether the condition is met if the cluster does not have the resource or the named object.
        type: bool
        default: false
  wait_timeout:
    description: Seconds to wait for O(wait_for), and for extended resources with O(state=schedulable).
    type: int
    default: 600
    version_added: 1.1.0
  pod_network:
    description:
      - With O(state=schedulable), uncordon a Ready node only after its pods of the pod network and of kube-proxy are
        ready, and fail if that takes longer than O(wait_timeout).
    type: bool
    default: false
    version_added: 2.0.0
  report_offline:
    description:
      - With O(pod_network), wait only 30 seconds, and return the nodes that stay cordoned in RV(offline) instead of
        failing. Check mode never fails for them.
    type: bool
    default: false
    version_added: 2.0.0
  extended_resources:
    description: Whether to record and require extended resources. Turn it off for nodes that leave the cluster.
    type: bool
    default: true
    version_added: 1.3.0
"""

EXAMPLES = r"""
- name: Check that the nodes can be drained
  kubeops.cluster.node_drain:
    batches: [[w1], [w2, w3]]
    state: drainable
  run_once: true

- name: Drain this node
  kubeops.cluster.node_drain:
    batches: [["{{ inventory_hostname }}"]]

- name: Drain it only after all PostgreSQL clusters are ready
  kubeops.cluster.node_drain:
    batches: [["{{ inventory_hostname }}"]]
    wait_for:
      - api_version: postgresql.cnpg.io/v1
        resource: clusters
        field: status.conditions[type=Ready].status
        expected: ["True"]

- name: Uncordon this node
  kubeops.cluster.node_drain:
    batches: [["{{ inventory_hostname }}"]]
    state: schedulable
"""

RETURN = r"""
plan:
  description: The steps, each with its reason.
  returned: success
  type: list
  elements: dict
  sample:
    - {action: cordon, target: w1, reason: it is schedulable}
    - {action: evict, target: shop/web-5d8f7-x2x9k, reason: it runs on w1}
blockers:
  description: Everything that blocks, each with C(rule), C(node), C(pod), C(evidence), C(fix) and C(passing).
  returned: when something blocks
  type: list
  elements: dict
evicted:
  description: Evicted pods, by node.
  returned: when nodes were drained
  type: dict
returned:
  description: Pods that came to a node in spite of its cordon and are still there, by node.
  returned: when nodes were drained
  type: dict
  version_added: 1.3.0
offline:
  description: What is wrong with the pod network or kube-proxy, for each node that stays cordoned because of it.
  returned: with O(state=schedulable)
  type: dict
  version_added: 2.0.0
control_plane:
  description: The control plane node that ran the module.
  returned: success
  type: str
"""

from dataclasses import asdict
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock
from ..module_utils._core.errors import KubeopsError, Refusal
from ..module_utils._core.finding import some
from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import Plan, Step
from ..module_utils._kube import api, conditions
from ..module_utils._kube.drain import act, extended, extended_guard, plan, predict, read, storage
from ..module_utils._network import agents

BLOCKERS_SHOWN = 10
CONDITION: dict[str, Any] = {
    "api_version": {"type": "str", "required": True},
    "resource": {"type": "str", "required": True},
    "field": {"type": "str", "required": True},
    "expected": {"type": "list", "elements": "raw", "required": True},
    "namespace": {"type": "str", "default": ""},
    "name": {"type": "str", "default": ""},
    "heartbeat_field": {"type": "str", "default": ""},
    "optional": {"type": "bool", "default": False},
}


def main() -> None:
    """Parse options and run."""
    module = AnsibleModule(
        argument_spec={
            "batches": {"type": "list", "elements": "list", "required": True},
            "state": {
                "type": "str",
                "choices": ["drainable", "cordoned", "drained", "recorded", "schedulable", "settled"],
                "default": "drained",
            },
            "beside": {"type": "list", "elements": "str", "default": []},
            "reason": {"type": "str", "default": "kubeops.cluster"},
            "delete_empty_dir": {"type": "bool", "default": False},
            "evict_unmanaged": {"type": "bool", "default": False},
            "grace_period": {"type": "int", "default": -1},
            "timeout": {"type": "int", "default": 300},
            "settle_timeout": {"type": "int", "default": 60},
            "removing": {"type": "list", "elements": "str", "default": []},
            "abandon_local_volumes": {"type": "bool", "default": False},
            "wait_for": {"type": "list", "elements": "dict", "options": CONDITION},
            "wait_timeout": {"type": "int", "default": 600},
            "pod_network": {"type": "bool", "default": False},
            "report_offline": {"type": "bool", "default": False},
            "extended_resources": {"type": "bool", "default": True},
        },
        supports_check_mode=True,
    )
    run_module(module, ensure)


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Observe, plan, refuse or act."""
    batches = [[str(name) for name in batch] for batch in module.params["batches"]]
    names = [name for batch in batches for name in batch]
    with api.admin() as client:
        client.require_healthy()
        if module.params["state"] == "schedulable":
            return _schedulable(module, client, names)
        if module.params["state"] == "settled":
            return _settled(module, client)
        if module.params["state"] == "cordoned":
            return _cordoned(module, client, names)
        if module.params["state"] == "recorded":
            return Plan(_record(module, client, names)).as_result()
        if module.params["state"] == "drained":
            wait: list[str] = []
            # Removals need every volume. Otherwise the whole cluster is read only if there is a doubt.
            if module.params["removing"] or not read.surely_drainable(client, names, _accepted(module.params)):
                wait = _require_drainable(module, client, batches, transient=False)[1]
            return _drained(module, client, names, wait)
        warnings = _require_drainable(module, client, batches, transient=False)[0]
        # Budgets of degraded storage recover with it, so they are judged after the wait.
        waits = _await_conditions(module, client, names, fresh=False) if names else []
        waits += _require_drainable(module, client, batches, transient=True)[1]
        return Plan(warnings=(*warnings, *waits)).as_result()


def _accepted(params: dict[str, Any]) -> predict.Accepted:
    return predict.Accepted(params["delete_empty_dir"], params["evict_unmanaged"], params["timeout"])


def _require_drainable(
    module: AnsibleModule, client: api.ApiClient, batches: list[list[str]], *, transient: bool
) -> tuple[list[str], list[str]]:
    """Raise Refusal with all blockers; returns warnings about the pods, and in check mode about a wait.

    transient: whether blockers that may clear count too, after settle_timeout. During a drain they do not: the
    eviction waits for them, and another node of the same batch may be what uses up a budget.

    The action waits for a node that has just gone down, because a module cannot print anything until it ends.
    """
    params = module.params
    accepted = _accepted(params)
    protected = () if params["abandon_local_volumes"] else params["removing"]

    used_up: list[set[str]] = []

    def predicted() -> tuple[predict.Seen, list[predict.Blocker]]:
        seen = read.observe(client)
        found = [*predict.blockers(seen, batches, accepted), *predict.stranded(seen, protected)]
        # In a busy cluster, some budget is used up at any moment. Only one that is used up in every read blocks.
        used_up.append({blocker.used_up for blocker in found})
        always = used_up[0].intersection(*used_up)
        return seen, [
            blocker for blocker in found if not blocker.used_up or blocker.used_up in always or blocker.awaited
        ]

    def decided(result: tuple[predict.Seen, list[predict.Blocker]]) -> bool:
        return not result[1] or any(blocker.awaited or not blocker.passing for blocker in result[1])

    seen, found = clock.watch(predicted, lambda result: decided(result) or not transient, params["settle_timeout"])
    wait = predict.wait(seen, found)
    if wait and not module.check_mode:
        raise _refusal(found, wait=asdict(wait))
    if not wait and any(transient or not blocker.passing for blocker in found):
        raise _refusal(found)
    abandoned = [blocker.message for blocker in predict.stranded(seen, params["removing"])]
    warnings = predict.warnings(seen, [name for batch in batches for name in batch], params["removing"])
    return [*abandoned, *warnings], [f"the drain would wait {wait.what}. It fails if that lasts"] if wait else []


def _refusal(found: list[predict.Blocker], **details: object) -> Refusal:
    lasting = next((blocker for blocker in found if not blocker.passing), found[0])
    shown = predict.by_variety(found)[:BLOCKERS_SHOWN]
    more = f"; and {len(found) - len(shown)} more" if len(found) > len(shown) else ""
    only_volumes = all(blocker.rule == predict.LOCAL_VOLUME for blocker in found)
    what = "removing the node would strand local volumes" if only_volumes else "draining would be blocked"
    return Refusal(
        f"{what}, so nothing was cordoned",
        seen="; ".join(blocker.message for blocker in shown) + more,
        fix="; ".join(dict.fromkeys(blocker.fix for blocker in shown)),
        details={"blockers": [blocker.as_entry() for blocker in found], **details},
        rule=lasting.rule,
    )


def _await_conditions(module: AnsibleModule, client: api.ApiClient, names: list[str], *, fresh: bool) -> list[str]:
    """Wait for wait_for, or raise Refusal; returns warnings in check mode.

    Storage cannot recover while one of its nodes is out of service, so a drain that has begun does not wait.
    """
    params = module.params
    seconds = 0 if module.check_mode else params["wait_timeout"]
    unmet = conditions.wait(
        client,
        _conditions(params["wait_for"]),
        seconds,
        fresh=fresh and not module.check_mode,
        unless=lambda: read.in_progress(client, names, params["beside"]),
    )
    if unmet and not module.check_mode:
        what = "storage is not healthy" if params["wait_for"] is None else "the conditions of wait_for are not met"
        raise Refusal(
            f"{some(names)} cannot be drained: {what}{conditions.waited(unmet, seconds)}",
            seen=some(unmet, 10),
            fix="repair it or let it recover, then run again. To wait longer or to accept this state, set "
            "upgrade_cluster_wait_timeout or upgrade_cluster_wait_for (for removals: remove_node_wait_timeout or "
            "remove_node_wait_for)",
            rule="drain.wait_for",
        )
    return [f"the drain would wait up to {params['wait_timeout']} s, because of {some(unmet, 10)}"] if unmet else []


def _settled(module: AnsibleModule, client: api.ApiClient) -> dict[str, Any]:
    """Check mode does not wait, and only warns."""
    seconds, wanted = 0 if module.check_mode else module.params["wait_timeout"], _conditions(module.params["wait_for"])
    unmet = conditions.wait(client, wanted, seconds, fresh=not module.check_mode, unless=lambda: False)
    if unmet and not module.check_mode:
        raise Refusal(
            f"storage or applications are not healthy{conditions.waited(unmet, seconds)}",
            seen=some(unmet, 10),
            fix="repair them or let them recover, then run again",
            rule="drain.wait_for",
        )
    missing = extended_guard.warnings(client, min(seconds, extended_guard.STEADY_SECONDS))
    found = {"Not healthy": unmet, "Devices are missing": missing}
    return Plan(warnings=tuple(f"{what}: {some(lines, 10)}" for what, lines in found.items() if lines)).as_result()


def _conditions(given: list[dict[str, Any]] | None) -> list[conditions.Condition]:
    if given is None:
        return list(storage.HEALTHY)
    return [conditions.Condition(**{**entry, "expected": conditions.texts(entry["expected"])}) for entry in given]


def _record(module: AnsibleModule, client: api.ApiClient, names: list[str]) -> tuple[Step, ...]:
    records = (
        extended_guard.begin(client, names, module.params["beside"]) if module.params["extended_resources"] else {}
    )
    for name in () if module.check_mode else records:
        extended_guard.write(client, name, records[name])
    return tuple(Step("record", name, f"it offers {text}") for name, text in records.items())


def _drained(module: AnsibleModule, client: api.ApiClient, names: list[str], waits: list[str]) -> dict[str, Any]:
    params = module.params
    pods = {node: read.to_evict(client, node) for node in (read.node(client, name) for name in names)}
    accepted = _accepted(params)
    spared = {pod.key for leaving in pods.values() for pod in leaving if predict.losses(pod, accepted)}
    plans = {node.name: plan.drain(node, leaving, spared) for node, leaving in pods.items()}
    warnings = waits + _await_conditions(module, client, names, fresh=True)
    recorded = _record(module, client, names)
    limits = act.Limits(params["grace_period"], float(params["timeout"]), accepted)
    due = () if module.check_mode else names
    drained = {name: act.drain(client, name, params["reason"], limits, params["beside"]) for name in due}
    warnings += [predict.came_back(name, result.returned) for name, result in drained.items() if result.returned]
    if module.check_mode:
        warnings += filter(None, (predict.may_return(pod) for leaving in pods.values() for pod in leaving))
    return {
        **_joined(plans, before=recorded),
        "evicted": {name: result.evicted for name, result in drained.items()},
        "returned": {name: result.returned for name, result in drained.items()},
        "warnings": warnings,
    }


def _cordoned(module: AnsibleModule, client: api.ApiClient, names: list[str]) -> dict[str, Any]:
    plans = {name: plan.drain(read.node(client, name), ()) for name in names}
    if not module.check_mode:
        for name in [name for name, planned in plans.items() if planned.changed]:
            act.cordon(client, name, module.params["reason"])
    return _joined(plans)


def _schedulable(module: AnsibleModule, client: api.ApiClient, names: list[str]) -> dict[str, Any]:
    """A node that lacks resources or its pod network keeps its cordon and its record. The others return to service."""
    params = module.params
    recorded = extended_guard.with_record(client, names) if params["extended_resources"] else {}
    broken = {name: node for name, node in recorded.items() if extended.lost(node)}
    if recorded and not module.check_mode:
        broken = extended_guard.wait(client, recorded, params["wait_timeout"])
    nodes = [read.node(client, name) for name in names if name not in broken]
    cordoned = [node.name for node in nodes if node.unschedulable and node.cordoned_by == params["reason"]]
    seconds = 0 if module.check_mode else params["wait_timeout"]
    seconds = agents.RECHECK_SECONDS if params["report_offline"] else seconds
    offline = agents.wait(client, cordoned, seconds) if params["pod_network"] else {}
    nodes = [node for node in nodes if node.name not in offline]
    plans = {node.name: plan.uncordon(node, params["reason"]) for node in nodes}
    ended = [node.name for node in nodes if node.name in recorded and node.cordoned_by in ("", params["reason"])]
    if not module.check_mode:
        for name in [name for name, planned in plans.items() if planned.changed]:
            act.uncordon(client, name)
        for name in ended:
            extended_guard.write(client, name, "")
    if broken:
        raise extended.error(broken.values(), "the run stops and does not uncordon")
    # Check mode has not made the change, which may repair the node.
    if offline and not (params["report_offline"] or module.check_mode):
        raise KubeopsError(
            f"the pod network does not work on {some(list(offline))} after the change, so it stays cordoned",
            seen=some([line for lines in offline.values() for line in lines]),
            fix="find the cause with diagnose_cluster, repair it, then run again. If the change is not the cause and "
            f"you want to go on, first run: kubectl uncordon {' '.join(offline)}",
        )
    verified = tuple(Step("verify", name, "it offers its extended resources") for name in ended)
    return {**_joined(plans, before=verified), "offline": offline}


def _joined(plans: dict[str, Plan], before: tuple[Step, ...] = ()) -> dict[str, Any]:
    return Plan(
        steps=(*before, *(step for planned in plans.values() for step in planned.steps)),
        before={name: planned.before for name, planned in plans.items()},
        after={name: planned.after for name, planned in plans.items()},
    ).as_result()


if __name__ == "__main__":
    main()
