# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses a rotation whose restarts and evictions would lose data (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from ..._core.plan import Refused
from ..._kube.drain import model
from ..._kube.workload import on_delete
from . import publish
from .publish import Item, Owner, Workload


def restarted(
    due: Iterable[Workload], mark: str, pods: Iterable[Item], replica_sets: Iterable[Item]
) -> list[model.Pod]:
    """Return the pods that the rolling restarts would replace. A restart that has begun goes on without the run."""
    owners = {
        Owner(workload.kind, workload.namespace, workload.name)
        for workload in due
        if not (on_delete(workload.item) or (mark and workload.mark == mark))
    }
    above = publish.by_name(replica_sets)
    return [model.pod(pod) for pod in pods if publish.owner_of(pod, above) in owners]


def refusals(replaced: Sequence[model.Pod]) -> list[Refused]:
    """Return one refusal that names every pod with data in an emptyDir."""
    losing = [pod for pod in replaced if pod.empty_dirs and not (pod.finished or pod.deleting)]
    if not losing:
        return []
    evidence = "; ".join(
        f"restarting pod {pod.key} would lose the data in its emptyDir {', '.join(pod.empty_dirs)}" for pod in losing
    )
    fixes = "; ".join(dict.fromkeys(pod.acceptance for pod in losing))
    by_hand = publish.BY_HAND.format(scope="none")
    return [Refused("workload_loses_data", evidence, publish.VARIABLE, f"{fixes}. To keep the data, {by_hand}")]
