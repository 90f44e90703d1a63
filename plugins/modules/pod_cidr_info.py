#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Addresses and pod subnets of a cluster's nodes."""

from __future__ import annotations

DOCUMENTATION = r"""
module: pod_cidr_info
short_description: Addresses and pod subnets of the nodes (internal)
version_added: 1.0.0
description:
  - Reads the Node objects on a control plane node. Waits until the controller manager has allocated a C(podCIDR) to the
    given nodes, which happens shortly after they join.
author:
  - kubeops.cluster contributors (@kubeops)
options:
  wait_for:
    description: Names of nodes that must have a pod subnet.
    type: list
    elements: str
    default: []
  timeout:
    description: Seconds to wait for them.
    type: int
    default: 60
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from pathlib import Path
from typing import TYPE_CHECKING, Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock, paths
from ..module_utils._core.module_call import run_module
from ..module_utils._kube.api import admin
from ..module_utils._network.cni.bridge import find, from_api

if TYPE_CHECKING:
    from ..module_utils._core.live_model import NodeSubnets

POLL_SECONDS = 0.5
OPTIONS: dict[str, Any] = {
    "wait_for": {"type": "list", "elements": "str", "default": []},
    "timeout": {"type": "int", "default": 60},
}


def run(module: AnsibleModule) -> dict[str, Any]:
    """Read until the nodes that are waited for have their subnets."""
    params = module.params
    if module.check_mode and not Path(paths.ADMIN_CONF).exists():
        return {"changed": False, "nodes": []}

    def look() -> list[NodeSubnets]:
        with admin() as api:
            nodes = from_api({"items": api.items("/api/v1/nodes")})
        for name in params["wait_for"] if not module.check_mode else ():
            find(name, nodes)  # raises where it has no subnet yet
        return [node.as_dict() for node in nodes]

    return {"changed": False, "nodes": clock.watch(look, lambda _nodes: True, params["timeout"], POLL_SECONDS)}


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(OPTIONS, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
