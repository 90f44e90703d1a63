#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Verifies Windows nodes through the API server."""

from __future__ import annotations

DOCUMENTATION = r"""
module: windows_verify
short_description: Verify the pod network of Windows nodes (internal)
version_added: 1.1.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Waits until each node is Ready and its flannel and kube-proxy pods have been ready for 30 seconds. Fails otherwise.
  - With O(test_pods), also starts a pod on each node that reads a volume and connects to a pod on a Linux node, by its
    address, through a Service and by DNS name. The pods run in a temporary namespace, and no change is reported.
  - In check mode, it does not wait, fail or start pods.
  - Run it on a control plane.
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
options:
  nodes:
    description: Names of the Windows Nodes.
    type: list
    elements: str
    required: true
  pod_network:
    description: Whether the DaemonSets of flannel and kube-proxy must exist. Those that exist are always checked.
    type: bool
    default: true
  upgraded_to:
    description:
      - Kubelet version that the nodes must report. The 30 seconds then start with this call, because the status of
        the pods may date from before the upgrade.
    type: str
    default: ""
  network:
    description:
      - Identifies the pod network. If set, it is recorded in the annotation C(kubeops.io/verified-network) of the
        Nodes once all have passed.
    type: str
    default: ""
  timeout:
    description: Seconds to wait for pods. With O(test_pods), flannel and kube-proxy get at most 60 seconds.
    type: int
    default: 600
  test_pods:
    description: Start test pods with these settings.
    type: dict
    suboptions:
      image:
        description: Windows image with C(curl.exe) and C(cmd.exe). Empty means the matching Nano Server image.
        type: str
        default: ""
      server_image:
        description: The agnhost image for the pod on a Linux node.
        type: str
        required: true
      dns_domain:
        description: DNS domain of the cluster. Empty skips the DNS check.
        type: str
        default: ""
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import windows_verify


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(windows_verify.OPTIONS, supports_check_mode=True), windows_verify.run)


if __name__ == "__main__":
    main()
