# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Labels and taints of inventory hosts by the name of their Node."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any


def node_metadata(hosts: Sequence[str], hostvars: Mapping[str, Mapping[str, Any]]) -> dict[str, dict[str, Any]]:
    """Labels and taints by Node name, for the option nodes of the module node_metadata."""
    wanted = {}
    for host in hosts:
        variables = hostvars[host]
        name, taints = str(variables.get("kubeops_node_name") or host.lower()), variables.get("kubeops_node_taints")
        # kubeadm taints only control plane nodes, so an empty list has no meaning for other nodes.
        if not taints and "control_plane" not in variables.get("group_names", ()):
            taints = None
        wanted[name] = {
            "labels": dict(variables.get("kubeops_node_labels") or {}),
            "taints": None if taints is None else list(taints),
        }
    return wanted
