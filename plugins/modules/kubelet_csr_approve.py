#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The kubelet_csr_approve module, on a control plane; the action plugin picks a healthy one."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kubelet_csr_approve
short_description: Approve kubelet serving certificate signing requests (CSRs) that match the inventory (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - With C(serverTLSBootstrap), a kubelet requests its serving certificate from the cluster, and Kubernetes does not
    approve such CSRs automatically. This module approves a node's newest CSR if its user, groups, subject, usages,
    names and addresses match the inventory and the Node object.
  - It lists the nodes in the ConfigMap C(kubeops-kubelet-names), with which the control plane approves later CSRs.
  - It waits until each kubelet serves its new certificate. If a kubelet has no CSR,
    has one that does not match, or does not serve its certificate, the other nodes are still handled. The module then
    fails at the end and names the node.
  - This is an action plugin. It runs on any healthy control plane node.
  - See U(https://kubernetes.io/docs/reference/access-authn-authz/kubelet-tls-bootstrapping/).
requirements:
  - The Python library C(cryptography) on the control planes, 36 or newer.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  nodes:
    description: The nodes from the inventory. CSRs of other nodes are ignored.
    type: list
    elements: dict
    required: true
    suboptions:
      name:
        description: Name of the Node.
        type: str
        required: true
      addresses:
        description: Addresses of the node. The first one is used to check the served certificate.
        type: list
        elements: str
        required: true
      host:
        description: Its name in the inventory, for messages.
        type: str
        default: ''
      address:
        description: The first of O(nodes[].addresses), as the filter P(kubeops.cluster.cluster_nodes#filter) has it.
        type: str
        default: ''
      reported:
        description: The addresses are from the Node, not from the inventory. They do not replace those listed before.
        type: bool
        default: false
  extra_names:
    description:
      - Additional DNS names and IP addresses that a kubelet may request, by Node name, for example those assigned by a
        cloud provider.
    type: dict
    default: {}
  timeout:
    description: Seconds to wait for a request, for the certificate, and for the kubelet to serve it.
    type: float
    default: 60.0
  announce:
    description:
      - Only list the nodes, and record that the API servers are to verify kubelets once all of them have certificates.
    type: bool
    default: false
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import kubelet_csr_approve


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(kubelet_csr_approve.OPTIONS, supports_check_mode=True), kubelet_csr_approve.run)


if __name__ == "__main__":
    main()
