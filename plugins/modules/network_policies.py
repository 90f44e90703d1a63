#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module network_policies."""

from __future__ import annotations

DOCUMENTATION = r"""
module: network_policies
short_description: Enforce NetworkPolicies for a pod network that does not (internal)
version_added: 1.1.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Manages the DaemonSet C(kubeops-network-policies) in C(kube-system), which runs only the firewall of kube-router.
  - While it is installed, M(kubeops.cluster.pod_network) makes flannel wait for it.
  - It is not added to a cluster in which something else enforces NetworkPolicies.
  - Run it on one control plane node, except with O(state=cleaned).
options:
  state:
    description:
      - V(auto) is V(present) if the cluster has the controller, or has never had a pod network.
      - V(absent) leaves the rules on the nodes. Afterwards, V(cleaned) removes those of the node that it runs on.
      - V(verified) waits for an installed controller, and checks that a policy blocks connections to O(servers).
    type: str
    choices: [auto, present, absent, cleaned, verified]
    required: true
  image:
    description: The image of kube-router.
    type: str
    default: docker.io/cloudnativelabs/kube-router:v2.12.1
  service_subnets:
    description: The cluster's Service CIDRs, followed by any additional ones.
    type: list
    elements: str
    default: [10.96.0.0/12]
  node_ports:
    description: The range of NodePorts.
    type: str
    default: 30000-32767
  nodes:
    description:
      - The Nodes of this run. V(verified) waits for these.
      - V(absent) refuses if the controller runs on other Ready nodes.
    type: list
    elements: str
    default: []
  servers:
    description: The return value C(pods) of M(kubeops.cluster.verify_pods). They stay unreachable afterwards.
    type: list
    elements: dict
    default: []
  clients:
    description: Its return value C(clients). The connections start in the one on this node.
    type: list
    elements: dict
    default: []
  timeout:
    description: Seconds to wait for the controller's pods.
    type: int
    default: 300
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import network_policies


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(network_policies.OPTIONS, supports_check_mode=True), network_policies.run)


if __name__ == "__main__":
    main()
