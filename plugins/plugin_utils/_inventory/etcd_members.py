# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The etcd member of each host."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ...module_utils._etcd.access import CLIENT_PORT, PEER_PORT, url
from .cluster_nodes import cluster_nodes


def etcd_members(hosts: Iterable[str], hostvars: Mapping[str, Mapping[str, Any]]) -> list[dict[str, Any]]:
    """Name and URLs of each host's member. It needs no facts, so it also works for hosts outside --limit."""
    return [_member(node, hostvars[node["host"]]) for node in cluster_nodes(hosts, hostvars)]


def _member(node: Mapping[str, Any], variables: Mapping[str, Any]) -> dict[str, Any]:
    external = "etcd" in variables.get("group_names", ())
    given = variables if external else {}
    address = str(given.get("etcd_address") or node["address"])
    return {
        "host": node["host"],
        "name": str(given.get("etcd_name") or node["host"]) if external else node["name"],
        "address": address,
        "client_url": url(address, given.get("etcd_client_port", CLIENT_PORT)),
        "peer_url": url(address, given.get("etcd_peer_port", PEER_PORT)),
    }
