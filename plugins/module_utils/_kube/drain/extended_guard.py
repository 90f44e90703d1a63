# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records a node's extended resources before its maintenance, and waits for them afterwards, through the API."""

from __future__ import annotations

from collections.abc import Collection

from ..._core import clock
from ..._core.errors import KubeopsError
from .. import api_object
from ..api import MERGE_PATCH, ApiClient, object_path
from . import extended
from .extended import Item

POLL_SECONDS = 2.0
# A kubelet posts changes every 10 s (nodeStatusUpdateFrequency), so a status may be that much behind.
STEADY_SECONDS = 12.0
KUBELET_SECONDS = 5.0


def begin(api: ApiClient, names: Collection[str], beside: Collection[str]) -> dict[str, str]:
    """Return the records to write, by node. Raises KubeopsError if a node outside this batch has lost resources."""
    due = dict.fromkeys((*in_maintenance(api), *names))
    nodes = {name: node for name in due if (node := api.get(object_path("nodes", name)))}
    if error := extended.stop(node for name, node in nodes.items() if name not in names and name not in beside):
        raise error
    records = {name: extended.record(nodes[name]) for name in names if name in nodes}
    return {name: text for name, text in records.items() if text != api_object.annotation(nodes[name], extended.RECORD)}


def in_maintenance(api: ApiClient) -> list[str]:
    """Read the names of the nodes that have a record."""
    nodes = api.each(object_path("nodes", ""), (f"metadata.annotations[{extended.RECORD}]",))
    return [_name(node) for node in nodes if api_object.annotation(node, extended.RECORD)]


def write(api: ApiClient, name: str, record: str) -> None:
    """Set a node's record; an empty one is removed."""
    api.patch(object_path("nodes", name), {"metadata": {"annotations": {extended.RECORD: record or None}}}, MERGE_PATCH)


def with_record(api: ApiClient, names: Collection[str]) -> dict[str, Item]:
    """Read those of these nodes whose maintenance has not ended."""
    nodes = (api.get(object_path("nodes", name)) for name in names)
    return {_name(node): node for node in nodes if node and extended.recorded(node)}


def wait(api: ApiClient, nodes: dict[str, Item], seconds: float) -> dict[str, Item]:
    """Wait until these nodes steadily offer what their records say. Returns those that do not."""
    first = {name: extended.heartbeat(node) for name, node in nodes.items()}
    since: dict[str, float] = {}

    def look() -> dict[str, Item]:
        found = with_record(api, nodes)
        for name, node in found.items():
            if not extended.lost(node) and extended.is_current(node, _started(api, name), first[name]):
                since.setdefault(name, clock.monotonic())
            else:
                since.pop(name, None)
        return found

    def steady(found: dict[str, Item]) -> bool:
        return all(name in since and clock.monotonic() - since[name] >= STEADY_SECONDS for name in found)

    found = clock.watch(look, steady, max(seconds, STEADY_SECONDS), POLL_SECONDS)
    return {name: node for name, node in found.items() if name not in since}


def _started(api: ApiClient, name: str) -> float | None:
    """When the node's kubelet started; None if the API server cannot reach it."""
    try:
        answer = api.within(KUBELET_SECONDS).request(f"{object_path('nodes', name)}/proxy/metrics/slis")
    except KubeopsError:
        return None
    return extended.start_time(answer.text)


def warnings(api: ApiClient, seconds: float) -> list[str]:
    """Name the nodes that seem to lack devices, after a wait for their plugins."""

    def look() -> list[str]:
        found = ((node, shortage) for node in api.each(object_path("nodes", "")) for shortage in extended.missing(node))
        return [f"{_name(node)} offers {extended.describe(shortage)}" for node, shortage in found]

    return clock.watch(look, lambda found: not found, seconds, POLL_SECONDS)


def _name(node: Item) -> str:
    return str(node["metadata"]["name"])
