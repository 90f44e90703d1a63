# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a node offers the extended resources, such as GPUs, that it had before its maintenance (pure).

What a Node shows (GetCapacity and readCheckpoint in pkg/kubelet/cm/devicemanager/manager.go, MachineInfo in
pkg/kubelet/nodestatus/setters.go):

- An unhealthy device counts as capacity, but is not allocatable. So are all devices of a plugin that has stopped.
- Both counts are 0 five minutes later, and after a restart of the kubelet until the plugin registers again.
- The old counts stay until a restarted kubelet has posted a status, and may stay until it is Ready.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from fnmatch import fnmatchcase
from typing import Any, TypedDict

from ..._core import timestamps
from ..._core.errors import KubeopsError
from ..._core.finding import some
from .. import api_object
from . import quantities

Item = Mapping[str, Any]
# An annotation of a Node, such as nvidia.com/gpu=8,rdma/hca=1. It stays until the node offers all of that again.
RECORD = "kubeops.io/extended-resources"
# An annotation that users set, such as example.com/*,a.io/spare: resources whose counts vary by design.
IGNORED = "kubeops.io/ignored-resources"
_ENTRY = re.compile(r"([\w.-]+/[\w.-]+)=(\d+)")
_STARTED = re.compile(r"^process_start_time_seconds (\d[\d.e+]*)$", re.MULTILINE)


class Shortage(TypedDict):
    """One resource of one node. before: the count before its maintenance; 0 if there is no record."""

    resource: str
    before: int
    capacity: int
    allocatable: int


def recorded(node: Item) -> dict[str, int]:
    """What the node offered before a maintenance that has not ended."""
    return _guarded(node, {name: int(count) for name, count in _ENTRY.findall(api_object.annotation(node, RECORD))})


def _guarded(node: Item, counts: Mapping[str, int]) -> dict[str, int]:
    patterns = api_object.annotation(node, IGNORED).replace(",", " ").split()
    return {
        name: count for name, count in counts.items() if not any(fnmatchcase(name, pattern) for pattern in patterns)
    }


def record(node: Item) -> str:
    """The annotation for a maintenance that begins or continues. It never lowers a count, and has none that is 0."""
    before, now = recorded(node), _counts(node, "allocatable")
    counts = {name: max(before.get(name, 0), now.get(name, 0)) for name in sorted({*before, *now})}
    return ",".join(f"{name}={count}" for name, count in counts.items() if count)


def lost(node: Item) -> list[Shortage]:
    """The resources of which the node offers less than its record says."""
    return [shortage for shortage in _resources(node) if shortage["allocatable"] < shortage["before"]]


def missing(node: Item) -> list[Shortage]:
    """What is lost, and what looks lost without a record: unhealthy devices, and resources that have dropped to 0.

    A plugin may offer none of one resource on purpose while it offers another, as NVIDIA's does with MIG.
    """
    found = _resources(node)
    working = {_domain(shortage) for shortage in found if shortage["allocatable"]}
    return [
        shortage
        for shortage in found
        if shortage["allocatable"] < shortage["before"]
        or 0 < shortage["allocatable"] < shortage["capacity"]
        or not (shortage["allocatable"] or _domain(shortage) in working)
    ]


def _resources(node: Item) -> list[Shortage]:
    before, capacity, allocatable = recorded(node), _counts(node, "capacity"), _counts(node, "allocatable")
    return [
        Shortage(
            resource=name,
            before=before.get(name, 0),
            capacity=capacity.get(name, 0),
            allocatable=allocatable.get(name, 0),
        )
        for name in sorted({*before, *capacity})
    ]


def _counts(node: Item, field: str) -> dict[str, int]:
    return _guarded(node, quantities.extended(node.get("status", {}).get(field)))


def _domain(shortage: Shortage) -> str:
    return shortage["resource"].partition("/")[0]


def describe(shortage: Shortage) -> str:
    """The resource, its counts, and what they mean."""
    before = f", but had {shortage['before']} before its maintenance" if shortage["before"] else ""
    unhealthy = shortage["capacity"] - shortage["allocatable"]
    why = f"{unhealthy} unhealthy, or the device plugin has stopped"
    if unhealthy <= 0:
        why = "the device plugin finds no more" if shortage["capacity"] else "no device plugin reports any"
    return f"{shortage['allocatable']} {shortage['resource']}{before} ({why})"


def heartbeat(node: Item) -> str:
    """When the kubelet last posted the status, by the node's clock."""
    return str(api_object.ready_condition(node).get("lastHeartbeatTime") or "")


def start_time(metrics: str) -> float | None:
    """When a kubelet started, by the node's clock; None if its metrics do not say."""
    found = _STARTED.search(metrics)
    return float(found[1]) if found else None


def is_current(node: Item, started: float | None, first_heartbeat: str) -> bool:
    """Whether the status is from the kubelet that runs now: posted after its start, or since the wait began."""
    if not api_object.is_ready(node) or not heartbeat(node):
        return False
    if started is None:
        return heartbeat(node) != first_heartbeat
    return timestamps.moment(heartbeat(node)).timestamp() >= int(started)


def forget(name: str) -> str:
    """The arguments of kubectl that accept what a node offers now."""
    return f"annotate node {name} {RECORD}-"


def error(nodes: Iterable[Item], outcome: str) -> KubeopsError:
    """For nodes that have lost resources, or whose status is not current."""
    found = {node["metadata"]["name"]: "; ".join(map(describe, lost(node))) for node in nodes}
    unknown = "has no current Ready status from its kubelet, so its extended resources are unknown"
    first = next(iter(found))
    return KubeopsError(
        f"extended resources have not returned on {some(list(found))}, so {outcome}",
        seen=some([f"{name} offers {text}" if text else f"{name} {unknown}" for name, text in found.items()]),
        fix="check the driver for the running kernel (journalctl -k -b), the kubelet (journalctl -u kubelet) and the "
        f"log of the device plugin (kubectl get pods -A --field-selector spec.nodeName={first}). Repair it, then run "
        "the same playbook again. If the devices were removed on purpose, accept that first "
        f"(kubectl {forget(' '.join(found))}). List resources whose counts vary in the Node's annotation {IGNORED}",
    )


def stop(nodes: Iterable[Item]) -> KubeopsError | None:
    """Why no other node may begin its maintenance; None if none of these has lost a resource."""
    broken = [node for node in nodes if lost(node)]
    return error(broken, "no other node is taken out of service") if broken else None
