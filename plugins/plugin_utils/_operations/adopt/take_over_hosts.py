# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The hosts of a take-over, and what it has read from them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ....module_utils._network.load_balancer import kind
from ..._inventory.schema import CONTROL_PLANE, WORKERS
from ..._run.host import Host, unique
from ..._run.inputs import PerHost
from . import etcd_hosts


def linux_nodes(host: Host) -> list[str]:
    """The control plane nodes and workers."""
    return unique(host.group(CONTROL_PLANE), host.group(WORKERS))


def of_nodes(host: Host, read: PerHost) -> dict[str, Mapping[str, Any]]:
    """Each node's result of the module take_over."""
    return {name: read[name]["found"] for name in linux_nodes(host)}


def of_machines(host: Host, read: PerHost) -> dict[str, Mapping[str, Any]]:
    """The same, with the dedicated hosts of etcd."""
    return {name: read[name]["found"] for name in etcd_hosts.machines(host)}


def behind_nginx(host: Host) -> list[str]:
    """The nodes that have nginx-proxy."""
    return [name for name in linux_nodes(host) if host.node_of(name).get("load_balancer") == kind.STATIC_POD]
