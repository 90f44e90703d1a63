#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The reference bridge plugin and static routes."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cni_bridge
short_description: Configure a node's pod network with the CNI bridge plugin and static routes (internal)
version_added: 1.0.0
description:
  - For nodes in one flat network. Pods of a node are on a bridge with the node's pod subnet, and every other
    node's pod subnet is routed to that node's address.
  - Writes the CNI configuration list, a file with the routes and a unit that sets them at boot, and updates the
    kernel's routes. The routes have their own protocol number (147). Only such routes are removed when their node is
    gone.
  - Traffic that leaves a node's pod subnet has the node's address as its source (C(ipMasq) of the bridge plugin), so
    pods on other nodes see the node, not the pod. Network policies are not enforced.
author:
  - kubeops.cluster contributors (@kubeops)
requirements:
  - plugins bridge, host-local and portmap (U(https://www.cni.dev/plugins/current/)), systemd, iproute2
options:
  node_name:
    description: Name of this node in O(nodes).
    type: str
    required: true
  nodes:
    description:
      - All nodes of the cluster, as M(kubeops.cluster.pod_cidr_info) returns them.
      - Empty in check mode, where there is no cluster yet.
    type: list
    elements: dict
    required: true
    suboptions:
      name:
        description: Name of the Node object.
        type: str
        required: true
      addresses:
        description: Addresses at which the other nodes reach it. The first of each family counts.
        type: list
        elements: str
        required: true
      pod_cidrs:
        description: C(spec.podCIDRs) of the Node object. Nodes without any get no route.
        type: list
        elements: str
        default: []
  mtu:
    description: MTU of the bridge and the pods. 0 leaves it to the plugin.
    type: int
    default: 0
  only_routes:
    description: Whether the CNI configuration is left as it is.
    type: bool
    default: false
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import cni_bridge


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(cni_bridge.OPTIONS, supports_check_mode=True), cni_bridge.run)


if __name__ == "__main__":
    main()
