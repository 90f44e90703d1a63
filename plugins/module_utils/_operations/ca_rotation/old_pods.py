# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the new CA from signing while a restarted workload has ready pods that trust only the old one.

One broken pod stalls a rolling restart (rollingUpdate in Kubernetes' pkg/controller/daemon/update.go). Deleting
the others would exceed the workload's maxUnavailable, and they may form a quorum, so that is left to the user.
"""

from __future__ import annotations

import operator
from collections.abc import Mapping, Sequence

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._core.finding import some
from ..._kube import api_object
from ..._kube.api import ApiClient, object_path
from ..._kube.drain import model
from ..._kube.workload import on_delete, stall_cause
from . import publish
from .publish import Owner, Workload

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


def wait(client: ApiClient, workloads: Sequence[Workload], published: Mapping[str, str], timeout: float) -> None:
    """Wait for the old pods to go. Raises KubeopsError if any remain. timeout: seconds without progress."""
    left = list(workloads)

    def look() -> Found:
        found = find(client, left, published)
        left[:] = [workload for workload in left if workload.owner in found]
        return found

    stalled = clock.watch(
        look, operator.not_, timeout, POLL_SECONDS, remaining=lambda found: sum(map(len, found.values()))
    )
    if stalled:
        raise _remain(client, left, stalled, timeout)


def _remain(client: ApiClient, workloads: Sequence[Workload], found: Found, timeout: float) -> KubeopsError:
    reasons, commands = [], []
    for workload in workloads:
        item = {**(client.get(workload.path) or workload.item), "kind": workload.kind}
        cause = stall_cause(item, client.items(object_path("pods", "", workload.namespace)))
        reasons.append(f"{workload}: {cause.reason}")
        commands.append(f"kubectl -n {workload.namespace} delete pod {found[workload.owner][0].name}")
    names = [pod.key for pods in found.values() for pod in pods]
    return KubeopsError(
        f"these ready pods trust only the old CA, because their rolling restart has stalled: {some(names, 10)}",
        seen=f"no progress for {timeout:g} s (rotate_ca_rollout_timeout); {'; '.join(reasons)}",
        fix=f"repair the pods that are not ready; or delete the old ones, one at a time ({'; '.join(commands)}), "
        f"although a StatefulSet may not recreate a pod while another is not ready. A DaemonSet also goes on with a "
        f"higher maxUnavailable; {publish.RESUME}",
        details={"changed": True},
    )
