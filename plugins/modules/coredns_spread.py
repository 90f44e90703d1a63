#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module coredns_spread."""

from __future__ import annotations

DOCUMENTATION = r"""
module: coredns_spread
short_description: Spread CoreDNS over the nodes (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - kubeadm starts CoreDNS while the cluster has one node, so that all replicas tend to run there.
  - If they share one node and another node can take a replica, it evicts one of them, and checks that the replacement
    runs elsewhere. Nodes that are not Ready, cordoned, or have a taint that CoreDNS does not tolerate do not count.
    See U(https://kubernetes.io/docs/setup/production-environment/tools/kubeadm/high-availability/).
  - Run it on one control plane. A cluster without CoreDNS is left alone.
options:
  nodes:
    description: Names of nodes to wait for, until they are Ready or O(timeout) has passed.
    type: list
    elements: str
    default: []
  timeout:
    description: Seconds to wait for the nodes.
    type: int
    default: 60
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import coredns_spread


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(coredns_spread.OPTIONS, supports_check_mode=True), coredns_spread.run)


if __name__ == "__main__":
    main()
