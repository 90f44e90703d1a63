# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The node name and addresses of each host."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any


def cluster_nodes(hosts: Iterable[str], hostvars: Mapping[str, Mapping[str, Any]]) -> list[dict[str, Any]]:
    """One dictionary for each host; see the filter cluster_nodes."""
    return [_node(host, hostvars[host]) for host in hosts]


def node_names(hosts: Iterable[str], hostvars: Mapping[str, Mapping[str, Any]]) -> list[str]:
    """The names of these hosts as nodes."""
    return [node["name"] for node in cluster_nodes(hosts, hostvars)]


def _node(host: str, variables: Mapping[str, Any]) -> dict[str, Any]:
    written = variables.get("kubeops_node_ip") or variables.get("ansible_host") or host
    addresses = [address.strip() for address in str(written).split(",")]
    name = str(variables.get("kubeops_node_name") or host.lower())
    return {"host": str(host), "name": name, "address": addresses[0], "addresses": addresses}
