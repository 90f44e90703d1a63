# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A system DaemonSet or Deployment lacks pods (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from .....module_utils._core.finding import counted, some
from .....module_utils._health.diagnosis.live.model import Workload
from .....module_utils._health.diagnosis.workloads import OS_LABEL
from .....module_utils._operations.migration.network_model import CILIUM, LABEL
from .. import rules_job
from ..model import CLUSTER, LIKELY, Cause
from ..remedy import CREATE_CLUSTER, Command, Fix, kubectl, patch_call, playbook, query
from ..rules_pods import AGENTS, PROXY
from .scene import ANY, FLANNEL, Scene, configuration

RULE, KIND = "addons.pods", "live.workload"


def causes(scene: Scene) -> Iterator[Cause]:
    """Every node needs kube-proxy and the CNI plugin's agent. Other DaemonSets may be for some nodes only."""
    workloads = scene.seen.cluster.get("workloads") or ()
    for workload in workloads:
        if workload["lacking"] and (workload["rejection"] or workload["event"]):
            yield _not_created(scene, workload)
        if workload["kind"] == "DaemonSet" and workload["app"] in (PROXY, *AGENTS):
            yield from _excluded(scene, workload, workloads)
    hosts = tuple(node.host for node in scene.nodes if FLANNEL in configuration(node))
    installed = any(candidate["app"] in AGENTS for candidate in workloads) or any(map(scene.seen.pods, AGENTS))
    # If the inventory names no pod network, playbooks take that of the cluster, which is none by now.
    unnamed = scene.seen.variables.get("cni_unnamed")
    if hosts and workloads and not installed and (scene.seen.manages_cni or unnamed or scene.fails_anywhere(*ANY)):
        fix = Fix("install flannel again", CREATE_CLUSTER if scene.seen.manages_cni else query("get daemonsets -A"))
        if unnamed:
            risk = "if another tool has installed flannel, use that tool instead"
            fix = Fix(fix.text, playbook("repair_cluster", kubeops_cni=FLANNEL), risk=risk)
        line = f"{some(hosts)} use flannel, but no DaemonSet or pod of it exists in kube-flannel or kube-system"
        yield Cause("addons.missing", (CLUSTER,), "flannel's DaemonSet is missing", (line,), fix, LIKELY, KIND)


def _name(workload: Workload) -> str:
    return f"the {workload['kind']} {workload['namespace']}/{workload['name']}"


def _retry(item: Workload) -> Command:
    """After failures, a controller waits for up to 17 minutes, unless its object changes."""
    target = f"-n {item['namespace']} annotate --overwrite {item['kind'].lower()} {item['name']} kubeops.io/retry"
    return kubectl(f"{target}=now", f"{target}-")


def _not_created(scene: Scene, workload: Workload) -> Cause:
    lacks = f"{_name(workload)} lacks {counted(workload['lacking'], 'pod')}"
    event = workload["event"] and f"event FailedCreate: {workload['event']}"
    if not workload["rejection"]:
        fix = Fix("a dry run of its pod passes now, so let its controller try again", _retry(workload))
        return Cause(RULE, (CLUSTER,), lacks, (event,), fix, LIKELY, "live.lacking")
    what = f"{rules_job.culprit(workload['culprit'])} rejects its pods, so {lacks}"
    fix = rules_job.admit(workload["culprit"], workload["rejection"])
    without = [
        node.host
        for node in scene.nodes
        if workload["kind"] == "DaemonSet" and not scene.seen.pods_on(node, workload["app"])
    ]
    lines = (f"dry run: {workload['rejection']}", event, f"no pod on {some(without)}" if without else "")
    return Cause("job.admission", (CLUSTER,), what, lines, replace(fix, then=fix.then or _retry(workload)), kind=KIND)


def _excluded(scene: Scene, workload: Workload, workloads: Sequence[Workload]) -> Iterator[Cause]:
    """Another DaemonSet of the same application may serve these nodes, even while it replaces its pod there."""
    same = (other for other in workloads if (other["kind"], other["app"]) == (workload["kind"], workload["app"]))
    left_out = set(workload["excluded"]).intersection(
        *(other["excluded"] for other in same if other["selector"].get(OS_LABEL) != "windows")
    )
    nodes = [node for node in scene.nodes if node.name in left_out and not scene.seen.pods_on(node, workload["app"])]
    if scene.seen.migration and LABEL in workload["selector"]:  # the new network starts on each node in its turn
        plugin = CILIUM if CILIUM in workload["app"] else FLANNEL
        nodes = [node for node in nodes if plugin in configuration(node)]
    if not nodes or (workload["app"] == PROXY and not scene.seen.pods(PROXY)):
        return  # rules_objects.py compares kube-proxy's DaemonSet with kubeadm's
    if scene.seen.pods("cilium") and workload["app"] != "cilium" and not scene.fails_anywhere(*ANY):
        return  # a migration
    calls, undo, lines = [], [], []
    for node in nodes:
        found = workload["excluded"][node.name]
        for key in found["labels"]:
            lines.append(f"its nodeSelector has {key}={workload['selector'][key]}, and the Node {node.name} does not")
            if scene.seen.pods(workload["app"]):
                label = f"label node {node.name} {key}"
                calls.append(f"{label}={workload['selector'][key]}")
                undo.append(f"{label}-")
            else:
                calls.append(_patch(workload, nodeSelector={key: None}))
                undo.append(_patch(workload, nodeSelector={key: workload["selector"][key]}))
        lines += [f"it does not tolerate the taint {taint} of the Node {node.name}" for taint in found["taints"]]
    # Without the taint, all other pods could run there too.
    if keys := sorted(
        {re.split("[=:]", taint)[0] for node in nodes for taint in workload["excluded"][node.name]["taints"]}
    ):
        added = ({"key": key, "operator": "Exists"} for key in keys)
        calls.append(_patch(workload, tolerations=[*workload["tolerations"], *added]))
        undo.append(_patch(workload, tolerations=workload["tolerations"]))
    risk = "someone may be keeping it off these nodes on purpose. A label also affects other pods"
    fix = Fix("let its pods run there", kubectl(*dict.fromkeys(calls)), risk=risk, undo=kubectl(*dict.fromkeys(undo)))
    if scene.seen.pods(workload["app"]) and any(
        any(workload["excluded"][node.name]["labels"].values()) for node in nodes
    ):
        text = "correct its nodeSelector, or the Node's label if no other pod needs its present value"
        fix = Fix(text, query("get nodes --show-labels"))
    what = f"{_name(workload)} has no pod on the node, because its selector or tolerations exclude it"
    yield Cause(RULE, tuple(node.host for node in nodes), what, tuple(lines), fix, kind=KIND)


def _patch(workload: Workload, **spec: object) -> str:
    return patch_call(f"daemonset {workload['name']}", {"spec": {"template": {"spec": spec}}}, workload["namespace"])
