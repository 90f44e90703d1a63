# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The types of the evidence about Cilium (pure)."""

from __future__ import annotations

from typing import Any, TypedDict

from ..model import Peer

NAMESPACE, AGENT, OPERATOR, CONFIG_MAP = "kube-system", "cilium", "cilium-operator", "cilium-config"
CONTAINER = "cilium-agent"
HOST_VARIABLE, PORT_VARIABLE = "KUBERNETES_SERVICE_HOST", "KUBERNETES_SERVICE_PORT"
CLUSTER_POLICY, POLICY = "CiliumClusterwideNetworkPolicy", "CiliumNetworkPolicy"
# What DNS needs: queries leave a pod and enter CoreDNS, and CoreDNS watches the API.
EGRESS, INGRESS, API = "egress", "ingress", "api"
DNS_PORT = 53


class Pool(TypedDict):
    """A node's pod CIDR without a free address. leaked: the addresses that no process on the node has."""

    cidr: str
    size: int
    leaked: int


class Agent(TypedDict, total=False):
    """What a node's agent reports. problem: why it is unhealthy, or does not respond.

    server: a connection to the API server at the address that the agent was given.
    """

    problem: str
    full_pools: list[Pool]
    server: Peer


class Setting(TypedDict):
    """A key that was changed. value, before: None if it is or was not set.

    origin: what has changed it. node_config: the name of its CiliumNodeConfig; empty if it is in the ConfigMap.
    nodes: those that the CiliumNodeConfig selects.
    """

    key: str
    value: str | None
    before: str | None
    origin: str
    node_config: str
    nodes: list[str]


class ApiAddress(TypedDict):
    """What the containers of a workload are told about the API server.

    containers: their names, by the list that has them. variables: the entries of env; none for the Service kubernetes.
    """

    containers: dict[str, list[str]]
    variables: list[dict[str, Any]]


class Operator(TypedDict):
    """Its Deployment. replicas: those that it should have."""

    replicas: int
    ready: int


class Source(TypedDict):
    """A pod to probe from."""

    name: str
    node: str
    address: str


class Policy(TypedDict):
    """selector: the endpointSelector of the rule, which is limited to the policy's namespace.

    denies: a deny rule matches; otherwise the policy only turns default deny on.
    """

    kind: str
    namespace: str
    name: str
    selector: dict[str, Any]
    denies: bool


class Block(TypedDict):
    """Policies that, by their text, stop one of the flows that DNS needs.

    pods: how many they cut off. widespread: most of them, and not for their own labels or namespace.
    needs_dns: why one of these pods seems to need DNS. source: such a pod, or else any of them, as NAMESPACE/NAME.
    """

    flow: str
    policies: list[Policy]
    pods: int
    widespread: bool
    needs_dns: str
    source: Source | None


class Objects(TypedDict, total=False):
    """Cilium's API objects; empty without its DaemonSet. operator: None without its Deployment.

    Only while an agent is not ready: settings, api_addresses by KIND/NAME, and the operator's pool_errors by Node.
    accepted: an agent that has started since the ConfigMap's last change is ready.
    ignores_address: the agents find the API by a list of URLs or a kubeconfig, and not by their variables.
    filters_dns: a policy limits the names that pods may resolve.
    """

    operator: Operator | None
    blocks: list[Block]
    settings: list[Setting]
    api_addresses: dict[str, ApiAddress]
    pool_errors: dict[str, str]
    accepted: bool
    ignores_address: bool
    filters_dns: bool
