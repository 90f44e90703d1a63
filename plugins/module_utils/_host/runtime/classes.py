# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""RuntimeClasses for the nodes' extra runtimes: what must change in the cluster (pure).

A label says that a node has a runtime, and the RuntimeClass selects it. An annotation records the node's entries of
kubeops_node_runtimes for adopt_cluster, and another those with which a test pod has run. Another major version of the
container runtime needs a new test.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from ..._core.errors import Refusal
from ..._core.plan import Step
from . import handlers
from .handlers import LABEL, Handler

Object = Mapping[str, Any]

RECORDED, TESTED = "kubeops.io/runtimes", "kubeops.io/tested-runtimes"
TESTED_WITH = "kubeops.io/runtimes-tested-with"
OURS = {"app.kubernetes.io/managed-by": "kubeops", "app.kubernetes.io/component": "node-runtime"}
# The virtual machine counts towards the pod's limits. From the chart kata-deploy, for QEMU, which is Kata's default.
OVERHEAD = {"kata": {"podFixed": {"cpu": "250m", "memory": "320Mi"}}}


@dataclass
class Changes:
    """classes: RuntimeClasses to create or correct. nodes: a merge patch by node. tests: runtimes to test by node.

    dropped: by node, the runtimes that it loses, of those whose RuntimeClass this collection created.
    """

    classes: list[str] = field(default_factory=list)
    nodes: dict[str, dict[str, Any]] = field(default_factory=dict)
    tests: dict[str, list[str]] = field(default_factory=dict)
    dropped: dict[str, set[str]] = field(default_factory=dict)
    unused: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)

    def steps(self) -> Iterator[Step]:
        """In the order in which they are carried out."""
        yield from (Step("apply", f"RuntimeClass {name}", "it is missing or differs") for name in self.classes)
        yield from (Step("label", f"Node {name}", "its runtimes differ") for name in self.nodes)
        for node, names in self.tests.items():
            yield Step("test", f"{', '.join(names)} on {node}", "no test pod has run there")
        yield from (Step("delete", f"RuntimeClass {name}", "no node has this runtime") for name in self.unused)


def runtime_class(name: str) -> dict[str, Any]:
    """The RuntimeClass of a runtime."""
    return {
        "apiVersion": "node.k8s.io/v1",
        "kind": "RuntimeClass",
        "metadata": {"name": name, "labels": OURS},
        "handler": name,
        "scheduling": {"nodeSelector": {LABEL + name: "true"}},
        **({"overhead": OVERHEAD[name]} if name in OVERHEAD else {}),
    }


def record(wanted: Sequence[Handler]) -> str | None:
    """The value of an annotation; None removes it."""
    return json.dumps([handler.entry() for handler in wanted]) if wanted else None


def recorded(node: Object, annotation: str = RECORDED) -> tuple[Handler, ...]:
    """The runtimes in an annotation of the Node."""
    with suppress(ValueError):
        return handlers.parse(json.loads(node["metadata"].get("annotations", {}).get(annotation, "[]")))
    return ()


def container_runtime(node: Object) -> str | None:
    """Its name and major version, such as containerd://2."""
    found = str(node.get("status", {}).get("nodeInfo", {}).get("containerRuntimeVersion", ""))
    return found.partition(".")[0].replace("://v", "://") or None


def labelled(node: Object) -> set[str]:
    """The runtimes that the Node's labels name."""
    return {name.removeprefix(LABEL) for name in node["metadata"].get("labels", {}) if name.startswith(LABEL)}


def decide(
    wanted: Mapping[str, Sequence[Handler]], nodes: Mapping[str, Object], classes: Mapping[str, Object]
) -> Changes:
    """wanted: the runtimes of the nodes in this run. Other nodes keep theirs."""
    changes = Changes()
    needed = {handler.name for own in wanted.values() for handler in own}
    ours = {name for name, item in classes.items() if is_ours(item)}
    for name in sorted(needed):
        _decide_class(changes, name, classes.get(name))
    for name, own in sorted(wanted.items()):
        node = nodes.get(name) or {"metadata": {}}
        if patch := _node_patch(node, own):
            changes.nodes[name] = patch
        if dropped := (labelled(node) & ours) - {handler.name for handler in own}:
            changes.dropped[name] = dropped
        same = node["metadata"].get("annotations", {}).get(TESTED_WITH) == container_runtime(node)
        tested = recorded(node, TESTED) if same else ()
        due = [handler.name for handler in own if handler not in tested or handler.name not in labelled(node)]
        if due and (_is_ready(node) or name not in nodes):
            changes.tests[name] = due
        elif due:
            changes.warnings.append(f"{name} is not Ready, so no pod has tested {', '.join(due)} there.")
    elsewhere = {runtime for name, node in nodes.items() if name not in wanted for runtime in labelled(node)}
    changes.unused = sorted(ours - needed - elsewhere)
    return changes


def stranded(pod: Object, changes: Changes) -> bool:
    """Whether the pod names a runtime that its node, or the whole cluster, would lose."""
    name = pod["spec"].get("runtimeClassName")
    return name in changes.unused or name in changes.dropped.get(pod["spec"].get("nodeName"), ())


def is_ours(found: Object) -> bool:
    """Whether this collection created the RuntimeClass."""
    return bool(OURS.items() <= found["metadata"].get("labels", {}).items())


def _decide_class(changes: Changes, name: str, found: Object | None) -> None:
    if found and found["handler"] != name:
        raise Refusal(
            f"the RuntimeClass {name} exists with another handler",
            f"its handler is {found['handler']}",
            f"remove {name} from kubeops_node_runtimes, or delete that RuntimeClass if no workload uses it",
            rule="runtime.class",
        )
    selector = (found or {}).get("scheduling", {}).get("nodeSelector", {})
    lacks_overhead = name in OVERHEAD and "overhead" not in (found or {})
    if not found or (is_ours(found) and (selector.get(LABEL + name) != "true" or lacks_overhead)):
        changes.classes.append(name)
    elif not selector:
        changes.warnings.append(
            f"The RuntimeClass {name} is externally managed, and schedules pods onto any node. Add the node selector "
            f"{LABEL}{name}=true to it, or delete it and run again."
        )


def _node_patch(node: Object, own: Sequence[Handler]) -> dict[str, Any]:
    present, names = node["metadata"].get("labels", {}), {handler.name for handler in own}
    labels: dict[str, str | None] = {
        LABEL + name: "true" for name in sorted(names) if present.get(LABEL + name) != "true"
    }
    labels.update({LABEL + name: None for name in sorted(labelled(node) - names)})
    if not labels and set(recorded(node)) == set(own):
        return {}
    tested = [handler for handler in recorded(node, TESTED) if handler in own]
    annotations = {RECORDED: record(own), TESTED: record(tested), **({} if own else {TESTED_WITH: None})}
    return {"metadata": {"labels": labels, "annotations": annotations}}


def _is_ready(node: Object) -> bool:
    conditions = node.get("status", {}).get("conditions", ())
    return any(condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions)
