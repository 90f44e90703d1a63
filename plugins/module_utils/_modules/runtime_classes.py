# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module runtime_classes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from .._core.errors import KubeopsError, Refusal
from .._core.finding import some
from .._core.module_call import Call
from .._core.plan import Plan
from .._health.verify import runtime_pods
from .._host.runtime import classes, handlers
from .._kube import api

OPTIONS: dict[str, Any] = {
    "nodes": {"type": "dict", "required": True},
    "image": {"type": "str", "required": True},
    "timeout": {"type": "int", "default": 120},
}
UNFINISHED_PODS = "/api/v1/pods?fieldSelector=status.phase!%3DSucceeded,status.phase!%3DFailed"
Wanted = Mapping[str, Sequence[handlers.Handler]]


def run(module: Call) -> dict[str, Any]:
    """Observe, plan, act, test."""
    try:
        wanted = {name: handlers.parse(entries) for name, entries in module.params["nodes"].items()}
    except ValueError as error:
        raise KubeopsError(f"a node's list of runtimes {error}", fix="correct kubeops_node_runtimes") from None
    with api.admin() as client:
        nodes, present = (_by_name(client, path) for path in (api.object_path("nodes", ""), _class_path("")))
        changes = classes.decide(wanted, nodes, present)
        _require_unused(client, changes)
        if not module.check_mode:
            _apply(client, changes)
            _test(client, wanted, changes.tests, module.params)
    steps = tuple(changes.steps())
    after = "".join(f"{step.action} {step.target}\n" for step in steps)
    return {**Plan(steps=steps, before="", after=after).as_result(), "warnings": changes.warnings}


def _class_path(name: str) -> str:
    return api.object_path("runtimeclasses", name, "", "node.k8s.io/v1")


def _by_name(client: api.ApiClient, path: str) -> dict[str, dict[str, Any]]:
    return {item["metadata"]["name"]: item for item in client.items(path)}


def _require_unused(client: api.ApiClient, changes: classes.Changes) -> None:
    """This includes pods that wait for a node, which no node's runtime knows."""
    pods = client.each(UNFINISHED_PODS) if changes.unused or changes.dropped else []
    if users := [pod for pod in pods if classes.stranded(pod, changes) and not _is_ours(pod["metadata"])]:
        used = ", ".join(sorted({pod["spec"]["runtimeClassName"] for pod in users}))
        raise Refusal(
            f"pods use the RuntimeClass {used}, whose runtime would be removed",
            some(sorted(f"{pod['metadata']['namespace']}/{pod['metadata']['name']}" for pod in users)),
            "keep it in kubeops_node_runtimes, or delete these pods and change their workloads first",
            rule="runtime.in_use",
        )


def _is_ours(pod: Mapping[str, Any]) -> bool:
    return pod["namespace"] == runtime_pods.NAMESPACE or handlers.is_device_plugin(pod.get("labels", {}))


def _apply(client: api.ApiClient, changes: classes.Changes) -> None:
    for name in changes.classes:
        body = classes.runtime_class(name)
        if not client.patch(_class_path(name), body, api.MERGE_PATCH):
            client.create(_class_path(""), body)
    for name, patch in changes.nodes.items():
        if not client.patch(api.object_path("nodes", name), patch, api.MERGE_PATCH):
            raise KubeopsError(f"the cluster has no Node {name}", fix="join it first, or correct kubeops_node_name")
    for name in changes.unused:
        client.delete(_class_path(name))


def _test(client: api.ApiClient, wanted: Wanted, tests: Mapping[str, Sequence[str]], params: Mapping[str, Any]) -> None:
    """A node loses the label of a runtime that fails, so that it gets no such pods."""
    failed = runtime_pods.failures(client, tests, params["image"], params["timeout"]) if tests else {}
    for node, names in tests.items():
        labels = {handlers.label(name): None for name in names if (node, name) in failed}
        passed = classes.record([handler for handler in wanted[node] if (node, handler.name) not in failed])
        path = api.object_path("nodes", node)
        annotations = {classes.TESTED: passed, classes.TESTED_WITH: classes.container_runtime(client.get(path) or {})}
        client.patch(path, {"metadata": {"labels": labels, "annotations": annotations}}, api.MERGE_PATCH)
    if failed:
        raise KubeopsError(
            f"a test pod did not become ready with {some([f'{name} on {node}' for node, name in failed])}",
            seen=next(iter(failed.values())),
            fix="repair the runtime on these nodes, or remove it from kubeops_node_runtimes, then run again",
        )
