#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Everything of a node that differs from what is wanted, in one call."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_compare
short_description: Compare a node with its desired state in one call (internal)
version_added: 1.0.0
description:
  - Runs other modules of this collection in check mode, in one process. A node without changes then costs one round
    trip instead of one for each module.
  - Nothing is changed. If a part fails, its error becomes its result, and the other parts still run.
author:
  - kubeops.cluster contributors (@kubeops)
options:
  parts:
    description:
      - What to compare.
      - Without it, everything that M(kubeops.cluster.node_step) would change on a host of the cluster.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: Name of the part in the result.
        type: str
        required: true
      module:
        description: Module that compares it.
        type: str
        required: true
        choices:
          - bundle_install
          - cert_issue
          - cluster_dns
          - cluster_verify
          - cni_bridge
          - coredns_spread
          - etcd_backup
          - etcd_instance
          - etcd_verify
          - kube_apply
          - kube_proxy_mode
          - kubeadm_reconfigure
          - kubelet_csr_approve
          - load_balancer
          - managed_files
          - network_policies
          - node_firewall
          - node_hardening
          - node_metadata
          - node_settings
          - node_verify
          - nodelocaldns
          - old_copies
          - packages
          - pod_addresses_info
          - pod_network
          - runtime_classes
          - windows_verify
      options:
        description: Options of that module.
        type: dict
        default: {}
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

RETURN = r"""
not_compared:
  description: Reasons why the roles must run on the host although no part differs.
  returned: without O(parts)
  type: list
  elements: str
cluster:
  description:
    - The cluster-wide results for M(kubeops.cluster.cluster_plan), as C(parts), and the C(hosts) that they cover.
  returned: without O(parts), on one control plane of a cluster that all nodes have joined
  type: dict
differs:
  description: Names of the parts that have something to change.
  returned: success
  type: list
  elements: str
  sample: [kernel]
parts:
  description: The result of each part, without its diff. A part with C(failed) could not be compared; C(msg) says why.
  returned: success
  type: dict
"""

from ..module_utils._core.module_call import run_module
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._modules import node_compare


def main() -> None:
    """Entry point."""
    run_module(PrivateModule(node_compare.OPTIONS, supports_check_mode=True), node_compare.run)


if __name__ == "__main__":
    main()
