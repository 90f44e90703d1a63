#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module node_hardening."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_hardening
short_description: Set the file permissions and owners of a hardening profile on a node (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - With V(baseline), only their owner can read the kubelet's configuration, its systemd unit and etcd's data.
  - With V(cis), the data directory of etcd's static pod also belongs to the user C(etcd), which is added if necessary.
    The lock file of O(network) gets mode 0600.
  - The profile is recorded in C(/etc/kubernetes/kubeops/hardening). Runs without C(kubeops_hardening) keep it.
  - Nothing is restarted. The role C(control_plane) sets the flags that belong to a profile.
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
options:
  profile:
    description: The profile. Without it, the one that the node has recorded.
    type: str
    choices: [none, baseline, cis]
  network:
    description: >-
      Name of a pod network that uses the CNI plugin C(host-local). With V(cis), only root can open its lock file.
    type: str
    default: ""
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import node_hardening


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(node_hardening.OPTIONS, supports_check_mode=True), node_hardening.run)


if __name__ == "__main__":
    main()
