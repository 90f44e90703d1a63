#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Applies the manifest of the pod network."""

from __future__ import annotations

DOCUMENTATION = r"""
module: pod_network
short_description: Apply the pod network and prepare the rollout of its agents (internal)
version_added: 1.1.0
description:
  - Applies a manifest as M(kubeops.cluster.kube_apply) does.
  - If the pod template of a running Calico or Cilium changes, its DaemonSet gets the update strategy C(OnDelete).
    M(kubeops.cluster.network_rollout) then replaces its pods.
author:
  - kubeops.cluster contributors (@kubeops)
options:
  content:
    description: The manifest, as one JSON object of kind C(List).
    type: str
    required: true
  plugin:
    description: The pod network, as in C(kubeops_cni).
    type: str
    required: true
  calico:
    description: Settings of Calico. Those that are not given keep the cluster's value.
    type: dict
    suboptions:
      encapsulation:
        description: Encapsulation of the default IP pools.
        type: str
        choices: [vxlan, vxlan-cross-subnet, ipip, ipip-cross-subnet, none]
      mtu:
        description: MTU of pods and tunnels. V(0) detects it.
        type: int
      as_number:
        description: AS number of the nodes.
        type: int
      bgp_peers:
        description: BGP peers, each with C(address), C(as_number) and optionally C(node_selector).
        type: list
        elements: dict
  force_conflicts:
    description: Take over fields that another field manager has set to a different value.
    type: bool
    default: false
  finish:
    description: Restore the manifest's update strategy after a rollout.
    type: bool
    default: false
  compare:
    description: Change nothing, and return RV(differences).
    type: bool
    default: false
  restore:
    description:
      - Apply only these objects, named as in RV(differences), whoever owns their fields. Their previous state is saved.
      - Then restart the pods of the manifest's DaemonSets, those that are ready one at a time.
    type: list
    elements: str
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

RETURN = r"""
differences:
  description: Each C(object) that is C(missing) or differs, with the C(fields), their other C(managers), their C(age)
    in seconds, and whether the difference is a C(pending) change of the manifest.
  returned: if O(compare) is set
  type: list
  elements: dict
rollout:
  description: The DaemonSet's C(namespace) and C(name), the C(nodes) to update in order, the nodes that are C(skipped)
    because they are not Ready, and the node that an unfinished rollout updated C(last).
  returned: if pods must be replaced, except in check mode
  type: dict
"""

from ..module_utils._core.module_call import run_module
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._modules import pod_network


def main() -> None:
    """Entry point."""
    run_module(PrivateModule(pod_network.OPTIONS, supports_check_mode=True), pod_network.run)


if __name__ == "__main__":
    main()
