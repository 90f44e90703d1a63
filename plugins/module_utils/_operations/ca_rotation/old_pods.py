# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the new CA from signing while a restarted workload has ready pods that trust only the old one.

One broken pod stalls a rolling restart (rollingUpdate in Kubernetes' pkg/controller/daemon/update.go). A DaemonSet's
pods each serve their own node, so they are replaced here. Those of other workloads may form a quorum, and are not.
"""

from __future__ import annotations

import operator
import time
from collections.abc import Callable, Mapping, Sequence

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._core.finding import some
from ..._core.plan import Step
from ..._kube import api_object
from ..._kube.api import MERGE_PATCH, ApiClient, object_path
from ..._kube.daemon_set import DaemonSet, revision_of
from ..._kube.drain import model
from ..._kube.workload import APPS, on_delete, stall_cause
from . import publish
from .publish import Item, Owner, Workload

# Set on a DaemonSet before its first pod is deleted. If new pods do not work, a repeated run deletes no second one.
TRIED_ANNOTATION = "kubeops.io/restart-tried"
POLL_SECONDS = 3.0
Found = dict[Owner, list[model.Pod]]


def find(client: ApiClient, workloads: Sequence[Workload], published: Mapping[str, str]) -> Found:
    """Return the ready pods of these workloads that have read only the old CA.

    A pod with its template's annotation is new, even if its node's clock is late.
    """
    marks = {workload.owner: workload.mark for workload in workloads if not on_delete(workload.item)}
    namespaces = {owner.namespace for owner in marks}
    found: Found = {}
    if not marks:
        return found
    above = publish.by_name(publish.replica_set_owners(client))
    for pod in client.each(object_path("pods", "", namespaces.pop() if len(namespaces) == 1 else "")):
        owner = publish.owner_of(pod, above)
        if owner not in marks or not api_object.is_ready(pod) or pod["metadata"].get("deletionTimestamp"):
            continue
        restarted = marks[owner] and api_object.annotation(pod, publish.ANNOTATION) == marks[owner]
        if not restarted and publish.has_old_cas(pod, published):
            found.setdefault(owner, []).append(model.pod(pod))
    return found


def finish(
    client: ApiClient,
    workloads: Sequence[Workload],
    published: Mapping[str, str],
    timeout: float,
    guard: Callable[[], None],
) -> list[Step]:
    """Wait for the old pods to go, and replace those of stalled DaemonSets. Raises KubeopsError if any remain.

    timeout: seconds without progress. guard: raises if no further pod must be replaced.
    """
    left = list(workloads)

    def look() -> Found:
        found = find(client, left, published)
        left[:] = [workload for workload in left if workload.owner in found]
        return found

    stalled = clock.watch(
        look, operator.not_, timeout, POLL_SECONDS, remaining=lambda found: sum(map(len, found.values()))
    )
    agents = [(owner, pod) for owner, pods in stalled.items() if owner.kind == "DaemonSet" for pod in pods]
    steps = [
        Step("replace", pod.key, "the rolling restart of its DaemonSet has stalled")
        for owner, pod in agents
        if not pod.empty_dirs and _replace(DaemonSet(client, owner.namespace, owner.name), pod.node, timeout, guard)
    ]
    if found := look():
        raise _remain(client, left, found, timeout)
    return steps


def _replace(agents: DaemonSet, node: str, timeout: float, guard: Callable[[], None]) -> bool:
    """Replace a node's pod, unless that could cause an outage."""
    item = agents.read()
    ready = {name: pod for name, pod in agents.pods(item).items() if api_object.is_ready(pod)} if item else {}
    if node not in ready or len(ready) == 1 or _surges(item):
        return False
    guard()
    if agents.revision() not in map(revision_of, ready.values()):
        mark = api_object.annotation(item["spec"]["template"], publish.ANNOTATION)
        if api_object.annotation(item, TRIED_ANNOTATION) == mark or not _same_spec(agents, item, ready[node]):
            return False
        agents.api.patch(agents.path, {"metadata": {"annotations": {TRIED_ANNOTATION: mark}}}, MERGE_PATCH)
    try:
        agents.replace(node, timeout)
    except KubeopsError as error:
        raise KubeopsError(error.what, error.seen, f"repair that pod, {publish.RESUME}", {"changed": True}) from error
    time.sleep(item["spec"].get("minReadySeconds", 0))
    return True


def _surges(item: Item) -> bool:
    """Whether a node must keep its old pod until the new one is ready."""
    rolling = (item["spec"].get("updateStrategy") or {}).get("rollingUpdate") or {}
    return rolling.get("maxSurge", 0) not in (0, "0%")


def _same_spec(agents: DaemonSet, item: Item, pod: Item) -> bool:
    """Whether a new pod would be like this one. If not, the rollout may have stalled on a faulty template."""
    name = f"{agents.name}-{revision_of(pod)}"
    revision = agents.api.get(object_path("controllerrevisions", name, agents.namespace, APPS))
    return bool(revision and revision["data"]["spec"]["template"]["spec"] == item["spec"]["template"]["spec"])


def _remain(client: ApiClient, workloads: Sequence[Workload], found: Found, timeout: float) -> KubeopsError:
    reasons, commands = [], []
    for workload in workloads:
        item = {**(client.get(workload.path) or workload.item), "kind": workload.kind}
        cause = stall_cause(item, client.items(object_path("pods", "", workload.namespace)))
        reasons.append(f"{workload}: {cause.reason}")
        commands.append(f"kubectl -n {workload.namespace} delete pod {found[workload.owner][0].name}")
    names = [pod.key for pods in found.values() for pod in pods]
    return KubeopsError(
        f"these ready pods trust only the old CA, and deleting them could cause an outage: {some(names, 10)}",
        seen=f"no progress for {timeout:g} s (rotate_ca_rollout_timeout); {'; '.join(reasons)}",
        fix=f"repair the pods that are not ready; or delete the old ones, one at a time ({'; '.join(commands)}), "
        f"although a StatefulSet may not recreate a pod while another is not ready; {publish.RESUME}",
        details={"changed": True},
    )
