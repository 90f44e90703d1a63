# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module pod_addresses_info."""

from __future__ import annotations

from typing import Any

from .._core.module_call import Call
from .._health.verify import probe
from .._kube.api import admin

OPTIONS: dict[str, Any] = {"node_ranges": {"type": "bool"}}


def run(module: Call) -> dict[str, Any]:
    """Return the pods whose addresses are outside the pod network, and the Nodes on which pods were never tested."""
    with admin() as client:
        client.require_healthy()
        nodes = probe.nodes(client)
        return {
            "changed": False,
            "pods": probe.misplaced(client, nodes, module.params["node_ranges"]),
            "unverified": [name for name, node in nodes.items() if not node.verified_network],
        }
