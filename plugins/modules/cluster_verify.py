#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a cluster with its inventory."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_verify
short_description: Verify that a cluster matches its inventory
version_added: 1.0.0
description:
  - Runs on one control plane and checks the whole cluster. Every node is Ready at the expected version, every static
    pod of every control plane is ready, every API server answers C(/readyz) at its own address and through the
    endpoint with the wanted version, the members of a stacked etcd are the control planes, healthy and voting, and
    CoreDNS is available.
  - Retries until there are no errors or O(timeout) has passed, since nodes become Ready a while after they join.
  - Never changes anything, and never reports a change. In check mode, errors are returned as findings only.
author:
  - kubeops.cluster contributors (@kubeops)
options:
  nodes:
    required: true
  version:
    description: Kubernetes version of every kubelet and API server, with or without a leading v. Empty for any.
    type: str
    default: ''
  endpoint:
    description: C(host:port) of the cluster's API. Empty skips this check.
    type: str
    default: ''
  api_port:
    description: Port of every API server on its own address.
    type: int
    default: 6443
  stacked_etcd:
    description: Whether etcd runs on the control planes.
    type: bool
    default: true
  dns:
    description: Whether CoreDNS must be installed.
    type: bool
    default: true
  pod_network:
    description:
      - Whether there should be a pod network. With V(false), nodes that are not Ready because they have none are only a
        warning, and so is CoreDNS as long as there are such nodes.
    type: bool
    default: true
  node_ranges:
    description:
      - Whether the pod network gives pods addresses from the range of their node (C(podCIDR)), as flannel does. Then
        pods with other addresses are errors. Such pods remain if a Node object was deleted and came back.
      - If not given, the addresses of pods that are newer than their node show it.
    type: bool
  whole:
    description:
      - Whether O(nodes) are all nodes that the cluster should have. Then there is a warning about any others. With
        V(false), others are not checked.
    type: bool
    default: true
  network:
    description: What identifies the pod network, as given to M(kubeops.cluster.verify_pods).
    type: str
    default: ''
  timeout:
    description: Seconds to wait for errors to go away.
    type: int
    default: 180
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
  - kubeops.cluster.verification.nodes
"""

EXAMPLES = r"""
- name: The cluster is healthy
  kubeops.cluster.cluster_verify:
    nodes:
      - {name: cp1, address: 192.0.2.11, control_plane: true}
      - {name: w1, address: 192.0.2.21}
    version: 1.36.3
    endpoint: 192.0.2.100:8443
"""

RETURN = r"""
findings:
  description: All findings, including warnings. Errors make the module fail.
  returned: always
  type: list
  elements: dict
  sample:
    - rule: node_not_ready
      level: error
      hosts: [w1]
      message: "the node is not Ready: NetworkPluginNotReady"
      fix: "run journalctl -u kubelet on the node, and check that its CNI plugin is running"
      variable: ""
      value: ""
unverified:
  description:
    - Nodes of O(nodes) that are required and whose pods were never seen to answer in O(network). Empty where the node
      is in no cluster yet.
  returned: always
  type: list
  elements: str
  sample: [w1]
awaits_network:
  description: Whether nodes have no pod network, which O(pod_network) allows. Pods cannot respond on them.
  returned: always
  type: bool
dns_address:
  description: Address of the cluster's DNS service. Empty without one.
  returned: always
  type: str
  sample: 10.96.0.10
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import cluster_verify


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(cluster_verify.OPTIONS, supports_check_mode=True), cluster_verify.run)


if __name__ == "__main__":
    main()
