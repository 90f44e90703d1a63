# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The types of the evidence that node_evidence returns (pure). live/model.py has those of the live state."""

from __future__ import annotations

from typing import Any, TypedDict

from .live.model import Ruleset


class Peer(TypedDict):
    """A connection that was tried. result: open, refused, filtered or unreachable."""

    host: str
    address: str
    port: int
    result: str
    detail: str


class NodeNetwork(TypedDict, total=False):
    """The part network. ends: the source and destination address of a connection to each peer."""

    configurations: list[str]
    network_name: str
    mtus: dict[str, int]
    filters: list[str]
    lost_resolver: dict[str, str]
    nameservers: list[str]
    upstreams: list[str]
    leaked_addresses: int
    address: str
    interfaces: dict[str, str]
    ends: dict[str, list[str]]
    listening: list[int]
    rulesets: list[Ruleset]
    routes: dict[str, str]
    own_ports: list[Peer]


class LargeFile(TypedDict):
    """A file on a full file system."""

    path: str
    mib: int


class NodeObject(TypedDict, total=False):
    """A Node. addresses: its InternalIPs."""

    ready: bool
    reason: str
    pressures: list[str]
    taints: list[str]
    unschedulable: bool
    missing_resources: list[Any]
    addresses: list[str]
    pod_cidrs: list[str]


class SystemPod(TypedDict):
    """A pod in a system namespace. unscheduled: the scheduler's message."""

    name: str
    namespace: str
    app: str
    node: str
    address: str
    ready: bool
    reason: str
    unscheduled: str
