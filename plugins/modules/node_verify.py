#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Verify a node from its own point of view."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_verify
short_description: Verify a node from its own point of view (internal)
version_added: 1.0.0
description:
  - The kubelet, and on control planes kube-controller-manager and kube-scheduler, answer at their local health
    endpoints. Pods on other nodes answer to this node, and cluster DNS resolves its own name.
  - Never changes anything. In check mode, errors are returned as findings only, and a node that is not
    part of a cluster yet has none.
author:
  - kubeops.cluster contributors (@kubeops)
options:
  node_name:
    description: Name of this node.
    type: str
    required: true
  pods:
    description: Pods to probe, as M(kubeops.cluster.verify_pods) returns them. Those of this node are skipped.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: Name of the pod, which it returns in its responses.
        type: str
        required: true
      node:
        description: Node it runs on.
        type: str
        required: true
      address:
        description: Address of the pod.
        type: str
        required: true
  peers:
    description: How many pods to ask at most. Each node asks the pods of the nodes after it, so every pod is asked by
      some node.
    type: int
    default: 10
  pod_to_pod:
    description: Whether this node's pod in O(pods) must reach the other pods, too.
    type: bool
    default: false
  egress:
    description: TCP endpoints on other hosts, as C(address:port). This node's pod in O(pods) must reach one of
      them, unless the node itself reaches none.
    type: list
    elements: str
    default: []
  dns_address:
    description: Address of the cluster's DNS Service. Empty skips the DNS check.
    type: str
    default: ''
  dns_name:
    description: Name that it must resolve.
    type: str
    default: kubernetes.default.svc.cluster.local
  paths:
    description: Options of M(kubeops.cluster.node_paths). They replace those that follow from the other options.
    type: dict
    default: {}
  timeout:
    description: Seconds to wait for errors to go away. Service addresses take a moment to be routed.
    type: int
    default: 30
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import node_verify


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(node_verify.OPTIONS, supports_check_mode=True), node_verify.run)


if __name__ == "__main__":
    main()
