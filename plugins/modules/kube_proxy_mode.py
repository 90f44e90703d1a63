#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes the proxy mode of kube-proxy's pods."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kube_proxy_mode
short_description: Change kube-proxy's mode one node at a time (internal)
version_added: 1.1.0
description:
  - Runs on a control plane node. Until kubeadm has stored the new mode, switched nodes read it from a temporary
    ConfigMap, and the DaemonSet has the update strategy C(OnDelete).
author:
  - kubeops.cluster contributors (@kubeops)
options:
  mode:
    description: The proxy mode.
    type: str
    required: true
    choices: [iptables, ipvs, nftables]
  state:
    description:
      - V(planned) reports the nodes that have another mode, and changes nothing.
      - V(switched) replaces the pod of O(node) with one in this mode.
      - V(finished) removes the temporary settings, if kubeadm's ConfigMap has this mode.
    type: str
    choices: [planned, switched, finished]
    default: planned
  node:
    description: The node to switch.
    type: str
    default: ''
  configuration:
    description: The KubeProxyConfiguration for this mode. If empty, the existing one is used.
    type: str
    default: ''
  timeout:
    description: Seconds to wait for a pod.
    type: int
    default: 180
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import kube_proxy_mode


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(kube_proxy_mode.OPTIONS, supports_check_mode=True), kube_proxy_mode.run)


if __name__ == "__main__":
    main()
