# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the last ready replicas, which a drain keeps until another one is ready."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Sequence
from functools import cache, partial

from ..._core import clock
from ..api import PAGE, ApiClient
from . import model, plan, read
from .down_nodes import Needed
from .read import Spec


class LastReplicas:
    """The last ready replicas of one drain. After patience, only those in needed wait any longer."""

    def __init__(self, api: ApiClient, draining: Collection[str], patience: float) -> None:
        self.needed: dict[str, Needed] = {}
        self._api, self._draining, self._patience = api, draining, patience
        self._spec_of = cache(partial(_spec, api))
        self._several: set[str] = set()
        self._complete: set[str] = set()
        self._judged: set[str] = set()

    def kept(self, here: Sequence[model.Pod], serving: set[str]) -> dict[str, str]:
        """Return the pods that are not evicted now, by key with the reason. serving: workloads that need no wait."""
        pods = _replicas(self._api, here, self._draining, self._spec_of)
        self._several.update(plan.replicated(pods))
        ready = Counter(pod.workload for pod in pods if pod.ready and not pod.deleting)
        wanted = {pod.workload: self._spec_of(pod.namespace, pod.owner)["replicas"] for pod in here if pod.replaceable}
        self._complete.update(name for name, count in wanted.items() if count and ready[name] >= count)
        kept = plan.kept_back(here, pods, self._draining, self._several - serving)
        if clock.monotonic() < self._patience:
            return kept
        # Each is judged once, as if the other ready replicas had left already.
        due = {pod.workload for pod in here if pod.key in kept and pod.key not in self._judged}
        rest = [pod for pod in pods if pod.workload in due and (pod.key in kept or not pod.ready)]
        # If a workload had all its replicas, its terminating pods have been replaced, also on a node that is down.
        found = read.needed_among(
            self._api, [pod for pod in rest if not (pod.deleting and pod.workload in self._complete)]
        )
        self.needed.update({entry.pod: entry for entry in found})
        self._judged.update(kept)
        return {key: f"it {self.needed[key].reason}" for key in kept if key in self.needed}


def _replicas(
    api: ApiClient, pods: Sequence[model.Pod], draining: Collection[str], spec_of: Callable[[str, str], Spec]
) -> list[model.Pod]:
    """Read the pods of these pods' workloads. A ready one on another node ends the search: no pod has to wait then.

    A single replica has nothing to wait for, even if its predecessor is still terminating on a node that is down.
    """
    searches: dict[tuple[str, str], set[str]] = {}
    for pod in pods:
        if pod.workload and (spec := spec_of(pod.namespace, pod.owner)).get("replicas") != 1:
            searches.setdefault((pod.namespace, read.selector(spec)), set()).add(pod.workload)
    found = {pod.uid: pod for pod in pods}
    for (namespace, labels), workloads in searches.items():
        for pod in map(model.pod, api.each(read.selected(namespace, labels), page=read.FEW if labels else PAGE)):
            found[pod.uid] = pod
            if pod.ready and not (pod.deleting or pod.finished or pod.node in draining):
                workloads.discard(pod.workload)
            if not workloads:
                break
    return list(found.values())


def _spec(api: ApiClient, namespace: str, owner: str) -> Spec:
    """Read the number of replicas and the selector of this controller; empty if they are unknown."""
    found = read.owner_object(api, namespace, owner)
    metadata, spec = ((found or {}).get(part, {}) for part in ("metadata", "spec"))
    # During a rollout, a ReplicaSet has only a part of them: SetReplicasAnnotations in pkg/controller/deployment/util.
    desired = str(metadata.get("annotations", {}).get("deployment.kubernetes.io/desired-replicas", ""))
    replicas = int(desired) if desired.isdigit() else spec.get("replicas")
    return {"replicas": replicas, "selector": spec.get("selector", {})}
