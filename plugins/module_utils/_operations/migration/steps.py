# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The observations and the steps of the module migration."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any, TypedDict

from ..._core.runner import Runner
from ..._kube.api import ApiClient, object_path
from . import record
from .record import Record

# Each call compiles what it imports, and a node gets many. So a step imports only its own code.
# ruff: noqa: PLC0415

Settings = Mapping[str, Any]

CGROUP_VERSION = ("configure_cgroup_version", "require_cgroup_version")
RUNTIME_NODE = ("switch_runtime", "clean_runtime")
NETWORK_NODE = (
    "prepare_network", "leave_network", "join_network", "require_network", "controller_manager", "clean_network",
)  # fmt: skip
PROXY_NODE = ("leave_proxy", "join_proxy", "clean_proxy")
ON_NODE = ("record", "mark", *CGROUP_VERSION, *RUNTIME_NODE, *NETWORK_NODE, *PROXY_NODE)

SERVICES = ("add_service_subnets", "expose_test_pods", "remove_service_subnets")
RUNTIME_CLUSTER = ("annotate_runtime", "store_cgroup_driver")
NETWORK_CLUSTER = (
    "accept_addresses", "wait_for_agents", "switch_node", "require_unused", "remove_network", "keep_addresses",
    "clean_cluster", "wait_for_operator", "remove_policy_controller",
)  # fmt: skip
PROXY_CLUSTER = ("accept_proxies", "switch_proxy", "keep_proxy")
IN_CLUSTER = ("restore_nodes", "wait_for_node", *SERVICES, *RUNTIME_CLUSTER, *NETWORK_CLUSTER, *PROXY_CLUSTER)


class NodeState(TypedDict):
    """name: its Node; empty if the host has not joined. kinds: what each kind of change has observed."""

    name: str
    record: Record | None
    pending: list[str]
    kinds: dict[str, Mapping[str, Any]]


class ClusterState(TypedDict):
    """nodes: the kubelet version of each Node. record: that of the control plane node that was asked.

    argo_cd: see argo_cd_objects.observe.
    """

    nodes: dict[str, str]
    argo_cd: dict[str, list[str]]
    record: Record | None
    kinds: dict[str, Mapping[str, Any]]


def on_node(step: str, runner: Runner, settings: Settings) -> bool:
    """Carry out one of ON_NODE. Like each step, it can be repeated, and returns whether it has changed anything."""
    if step == "mark":
        return record.mark(settings["kinds"])
    if step == "record":
        from . import backups

        return backups.store(settings)
    if step in CGROUP_VERSION:
        from . import cgroup_version

        return cgroup_version.STEPS[step](runner, settings)
    if step in RUNTIME_NODE:
        from . import runtime_node

        return runtime_node.STEPS[step](runner, settings)
    if step in PROXY_NODE:
        from . import kube_proxy

        return kube_proxy.STEPS[step](runner, settings)
    from . import network_node

    return network_node.STEPS[step](runner, settings)


def in_cluster(step: str, runner: Runner, api: ApiClient, settings: Settings) -> bool:
    """Carry out one of IN_CLUSTER."""
    from . import node_object

    if step == "restore_nodes":
        return node_object.restore(api)
    if step == "wait_for_node":
        return node_object.wait(api, settings["node"], float(settings["timeout"]), settings["plugin"])
    if step in SERVICES:
        from . import services

        return services.STEPS[step](runner, api, settings)
    if step in RUNTIME_CLUSTER:
        from . import runtime_node

        return runtime_node.CLUSTER_STEPS[step](runner, api, settings)
    if step in PROXY_CLUSTER:
        from . import kube_proxy

        return kube_proxy.CLUSTER_STEPS[step](runner, api, settings)
    from . import network_cluster

    return network_cluster.STEPS[step](runner, api, settings)


def node_state(runner: Runner, settings: Settings) -> NodeState:
    """Observe this node. Each kind of change gets its own settings."""
    from ..._kubeadm.probe import own_node_name
    from . import cgroup_version, network_node, runtime_probe

    observers: dict[str, Callable[[Runner, Settings], Mapping[str, Any]]] = {
        "network": network_node.observe,
        "runtime": runtime_probe.observe,
        "cgroup_version": cgroup_version.observe,
    }
    name = own_node_name()
    kinds = {kind: observe(runner, settings.get(kind, {})) for kind, observe in observers.items() if name}
    return {"name": name, "record": record.read(), "pending": record.pending(), "kinds": kinds}


def cluster_state(runner: Runner, api: ApiClient, settings: Settings) -> ClusterState:
    """Observe the cluster."""
    from . import argo_cd_objects, kube_proxy, network_cluster, runtime_probe, services

    observers: dict[str, Callable[[Runner, ApiClient, Settings], Mapping[str, Any]]] = {
        "network": network_cluster.observe,
        "kube_proxy": kube_proxy.observe,
        "cgroup_driver": runtime_probe.observe_cluster,
        "services": services.observe,
    }
    kinds = {kind: observe(runner, api, settings.get(kind, {})) for kind, observe in observers.items()}
    nodes = api.each(object_path("nodes", ""), ("metadata.name", "status.nodeInfo.kubeletVersion"))
    return {
        "nodes": {
            item["metadata"]["name"]: item.get("status", {}).get("nodeInfo", {}).get("kubeletVersion", "")
            for item in nodes
        },
        "record": record.read(),
        "kinds": kinds,
        "argo_cd": argo_cd_objects.observe(api, kinds["network"]["flannel"]),
    }
