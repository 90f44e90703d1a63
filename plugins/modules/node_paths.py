#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module node_paths: tests network connectivity from a node and one of its pods."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_paths
short_description: Test DNS, Service and pod connectivity without creating pods (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Probes the DNS Service, each DNS pod (also with large packets), the Service C(kubernetes) and the control plane
    endpoint. Probes run from the node and, with O(pod), also from that pod's network namespace.
  - With the results of M(kubeops.cluster.verify_pods), it also probes test pods and their new Service.
  - Creates no pods and changes nothing.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  dns_address:
    description: ClusterIP of the DNS Service. If empty, it is not tested.
    type: str
    default: ''
  dns_name:
    description: DNS name to resolve.
    type: str
    default: kubernetes.default.svc.cluster.local
  dns_pods:
    description: Pods that serve DNS.
    type: list
    elements: dict
    default: []
    suboptions: &pod
      name:
        description: Name of the pod.
        type: str
        required: true
      node:
        description: Name of its node.
        type: str
        required: true
      address:
        description: IP address of the pod.
        type: str
        required: true
  api_address:
    description: ClusterIP of the Service C(kubernetes). If empty, it is not tested.
    type: str
    default: ''
  endpoint:
    description: Control plane endpoint as C(host:port). If empty, it is not tested.
    type: str
    default: ''
  pod:
    description: A pod on this node to probe from. It must not use the host network.
    type: dict
    suboptions: *pod
  dns_only_for_pods:
    description: Whether DNS is probed only from O(pod), because a NetworkPolicy may reject nodes.
    type: bool
    default: false
  api_servers:
    description: The endpoints of the Service C(kubernetes), as C(address:port).
    type: list
    elements: str
    default: []
  test_pods:
    description: Test pods to probe. With these, large packets go to them instead of to O(dns_pods).
    type: list
    elements: dict
    default: []
    suboptions: *pod
  restricted_pods:
    description: Pods on this node that a policy seems to cut off from DNS. Each asks its own nameserver.
    type: list
    elements: dict
    default: []
    suboptions: *pod
  services:
    description: The Service of the test pods, as C(address:port).
    type: list
    elements: str
    default: []
  patience:
    description: Seconds during which a failed probe is repeated.
    type: int
    default: 5
  service_name:
    description: A Service in the namespace of O(pod), which that pod must resolve with its own C(resolv.conf).
    type: str
    default: ''
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._health.verify import paths


def observe(module: AnsibleModule) -> dict[str, Any]:
    """Return the module's result."""
    return {"changed": False, "paths": paths.look(module.params)}


def main() -> None:
    """Parse options and run."""
    run_module(AnsibleModule(argument_spec=paths.OPTIONS, supports_check_mode=True), observe)


if __name__ == "__main__":
    main()
