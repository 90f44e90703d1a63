#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module node_metadata."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_metadata
short_description: Set labels and taints of many nodes in one call (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - An action that runs the module on the first healthy host of the group C(control_plane).
  - Sets the given labels and taints, and removes those that it set earlier and that are no longer listed. Others are
    kept.
  - kubeadm's control plane taint is removed if C(taints) is given without it, even as an empty list.
  - What was set last is kept in the Node's annotations C(kubeops.io/managed-labels) and C(kubeops.io/managed-taints).
extends_documentation_fragment: kubeops.cluster.attributes.changes
options:
  nodes:
    description:
      - Node name to C(labels) (name to value) and C(taints) (list of C(key), C(value), C(effect)).
      - C(unverified=true) adds the taint C(kubeops.io/unverified), which only the role C(cluster_verify) removes.
      - Nodes that are not named are not touched.
    type: dict
    required: true
attributes:
  check_mode:
    details: Nodes that have not joined yet count as changed when something is wanted of them.
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import node_metadata


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(node_metadata.OPTIONS, supports_check_mode=True), node_metadata.run)


if __name__ == "__main__":
    main()
