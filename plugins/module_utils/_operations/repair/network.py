# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the pod network's API objects with its manifest, restores them, and restarts its agents."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._kube import api_object
from ..._kube.api import MERGE_PATCH, ApiClient, object_path
from ..._kube.apply import differences, plan
from ..._kube.apply.kubectl import Kubectl
from ..._kube.apply.objects import Object, key
from ..._kube.daemon_set import DaemonSet
from . import kept

START_SECONDS = 120.0
RETRY = "kubeops.io/retry"


def compare(kubectl: Kubectl, items: Sequence[Object]) -> list[differences.Difference]:
    """The objects that are missing or differ. Stores nothing."""
    live = kubectl.live(items, managed_fields=True)
    predicted = kubectl.dry_run(item for item in items if key(item) in live)
    return list(differences.find(items, live, predicted, kubectl.field_manager, clock.now()))


def restore(kubectl: Kubectl, api: ApiClient, items: Sequence[Object], names: Sequence[str]) -> None:
    """Apply the named objects. Agents read their settings and their token only when they start."""
    due = [item for item in items if str(key(item)) in names]
    keys = [key(item) for item in items if key(item).kind == "DaemonSet"]
    agents = [DaemonSet(api, reference.namespace, reference.name) for reference in keys]
    before = [agent.pods(item) if (item := agent.read()) else {} for agent in agents]
    for name, replaced in kubectl.live(due).items():
        kept.keep(name, replaced)
    kubectl.apply(due)
    if left := plan.make(due, kubectl.live(due), kubectl.dry_run(due)).steps:
        raise KubeopsError(
            "objects of the pod network differ from the manifest right after their repair",
            seen=", ".join(step.target for step in left),
            fix="find the operator or admission webhook that changes these objects",
        )
    nodes = [node for node in api.items(object_path("nodes", "")) if not api_object.is_lost(node)]
    for agent, pods in zip(agents, before):
        _restart(agent, pods, {node["metadata"]["name"] for node in nodes})


def _restart(agents: DaemonSet, before: dict[str, Object], nodes: set[str]) -> None:
    """Failing pods together, then the others one at a time. A rolling update would stop at a node that is down."""
    if not agents.read():
        return
    # After failures, the controller waits for up to 17 minutes, unless its object changes.
    for value in ("now", None):
        agents.api.patch(agents.path, {"metadata": {"annotations": {RETRY: value}}}, MERGE_PATCH)
    agents.revision()  # until the controller has seen the template, it would create pods from the old one
    old = {node: pod for node, pod in before.items() if node in nodes}
    working = [node for node, pod in old.items() if api_object.is_ready(pod)]
    failing = old.keys() - working
    for node in failing:
        agents.api.delete(object_path("pods", old[node]["metadata"]["name"], agents.namespace))
    if failing or (not old and agents.read()["status"].get("desiredNumberScheduled")):
        _require_one(agents, failing or nodes)
    for node in working:
        now = agents.pods(agents.read(), node).get(node)
        if now and now["metadata"]["uid"] == old[node]["metadata"]["uid"]:
            agents.replace(node, START_SECONDS, always=True)


def _require_one(agents: DaemonSet, nodes: set[str]) -> None:
    """One ready pod shows that the objects work. Other nodes may have faults of their own."""

    def own() -> list[Any]:
        return [pod for node, pod in agents.pods(agents.read()).items() if node in nodes]

    pods = clock.watch(own, lambda found: any(map(api_object.is_ready, found)), START_SECONDS)
    if not any(map(api_object.is_ready, pods)):
        raise KubeopsError(
            f"the pod network's objects were restored, but no new pod of {agents.namespace}/{agents.name} is ready",
            seen=f"{api_object.unready_reason(pods[0])}{agents.log(pods[0])}" if pods else "no pod was scheduled",
            fix="run diagnose_cluster",
        )
