# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The keys of a running cluster's settings, from the probe to Host.live. All are missing if there is no cluster."""

from __future__ import annotations

from typing import Any, TypedDict


class NodeSubnets(TypedDict):
    """A Node's addresses and pod subnets."""

    name: str
    addresses: list[str]
    pod_cidrs: list[str]


class WindowsNode(TypedDict):
    """Whether it has the collection's label and a pod of flannel, and whether that pod is ready."""

    labelled: bool
    has_pod: bool
    pod_ready: bool


class ForRoles(TypedDict, total=False):
    """What roles need to know, and has no variable. The action live_settings passes it on unchanged."""

    pod_subnets: list[NodeSubnets]
    idle_windows: bool
    windows_nodes: dict[str, WindowsNode]
    windows_unrestricted: bool
    in_service: bool
    runtime_version: str
    runtime_repository: str
    hardening: str
    kept_unit: str
    etcd_servers: str
    own_autodetection: bool
    proxy_server: str
    networks: list[str]
    cilium_version: str
    cilium_at_pod_sockets: bool
    cilium_port: int
    cilium_endpoints: list[str]
    sandbox_nodes: list[str]
    network_policies: bool
    service_subnets: list[str]
    nvidia_plugins: list[str]
    nvidia_nodes: list[str]
    rotating_ca: bool
    migration: str


class Probed(ForRoles, total=False):
    """What a control plane node has read. cluster, kubelet, kube_proxy and defaults are YAML."""

    cluster: str
    kubelet: str
    kube_proxy: str
    defaults: str
    addons: list[str]
    api_port: int
    runtime: str
    network: str
    vxlan: str
    calico_encapsulation: str
    balanced: bool
    nodes: dict[str, list[str]]
    advertised: dict[str, str]
    manual: dict[str, dict[str, Any]]


class LiveSettings(ForRoles, total=False):
    """The action's result. control_plane: the host that has answered. kept: the variables to keep, by host.

    reference: a healthy peer's files, which only node_repair adds.
    """

    changed: bool
    observed_at: float
    control_plane: str
    kept: dict[str, dict[str, Any]]
    encrypted: list[str]
    manual: dict[str, Any]
    as_stored: dict[str, Any]
    kubelet_config_lost: bool
    shared_kubelet: dict[str, str]
    reference: dict[str, Any] | None
