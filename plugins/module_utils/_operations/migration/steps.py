# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The observations and the steps of the module migration. Each kind of change adds its own to these tables."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any, TypedDict

from ..._core.runner import Runner
from ..._kube import api_object
from ..._kube.api import METADATA, ApiClient, decoded, object_path
from ..._kubeadm.probe import own_node_name
from . import (
    backups,
    cgroup_version,
    network_cluster,
    network_node,
    node_object,
    record,
    runtime_node,
    runtime_probe,
    services,
)
from .record import Record

Settings = Mapping[str, Any]


class NodeState(TypedDict):
    """name: its Node; empty if the host has not joined. kinds: what each kind of change has observed."""

    name: str
    record: Record | None
    pending: list[str]
    kinds: dict[str, Mapping[str, Any]]


class ClusterState(TypedDict):
    """nodes: the names of all Nodes. record: that of the control plane node that was asked."""

    nodes: list[str]
    record: Record | None
    kinds: dict[str, Mapping[str, Any]]


# By kind of change. They get the settings of that kind, and change nothing.
OBSERVED_ON_NODE: dict[str, Callable[[Runner, Settings], Mapping[str, Any]]] = {
    "network": network_node.observe,
    "runtime": runtime_probe.observe,
    "cgroup_version": cgroup_version.observe,
}
OBSERVED_IN_CLUSTER: dict[str, Callable[[Runner, ApiClient, Settings], Mapping[str, Any]]] = {
    "network": network_cluster.observe,
    "cgroup_driver": runtime_probe.observe_cluster,
    "services": services.observe,
}
# By step. Each can be repeated, and returns whether it has changed anything.
ON_NODE: dict[str, Callable[[Runner, Settings], bool]] = {
    "record": lambda _runner, settings: backups.store(settings),
    "mark": lambda _runner, settings: record.mark(settings["kinds"]),
    **network_node.STEPS,
    **runtime_node.STEPS,
    **cgroup_version.STEPS,
}
IN_CLUSTER: dict[str, Callable[[Runner, ApiClient, Settings], bool]] = {
    "restore_nodes": lambda _runner, api, _settings: node_object.restore(api),
    "wait_for_node": lambda _runner, api, settings: node_object.wait(
        api, settings["node"], float(settings["timeout"]), settings["plugin"]
    ),
    **network_cluster.STEPS,
    **runtime_node.CLUSTER_STEPS,
    **services.STEPS,
}


def node_state(runner: Runner, settings: Settings) -> NodeState:
    """Observe this node."""
    name = own_node_name()
    kinds = {kind: observe(runner, settings.get(kind, {})) for kind, observe in OBSERVED_ON_NODE.items() if name}
    return {"name": name, "record": record.read(), "pending": record.pending(), "kinds": kinds}


def cluster_state(runner: Runner, api: ApiClient, settings: Settings) -> ClusterState:
    """Observe the cluster."""
    listed = api.request(object_path("nodes", ""), headers={"Accept": METADATA.format("List")})
    return {
        "nodes": [item["metadata"]["name"] for item in api_object.items(decoded(listed, "GET", "nodes"))],
        "record": record.read(),
        "kinds": {kind: observe(runner, api, settings.get(kind, {})) for kind, observe in OBSERVED_IN_CLUSTER.items()},
    }
