#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module runtime_classes."""

from __future__ import annotations

DOCUMENTATION = r"""
module: runtime_classes
short_description: Create and test the RuntimeClasses of the nodes' extra runtimes (internal)
version_added: 1.3.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Labels each node with C(runtime.kubeops.io/NAME=true), and creates a RuntimeClass C(NAME) that selects this label.
    A RuntimeClass that others created is left unchanged.
  - Runs a test pod with each runtime that is new on a node. If it fails, the node loses that label.
  - Deletes its RuntimeClass when no node has the runtime. Removing a runtime is refused while pods use it.
  - Run it on one control plane.
options:
  nodes:
    description: The value of C(kubeops_node_runtimes) by the name of each Node. Other nodes keep their runtimes.
    type: dict
    required: true
  image:
    description: Image of the test pods. It must support C(netexec --http-port=8080) and C(GET /hostname).
    type: str
    required: true
  timeout:
    description: Seconds to wait for the test pods.
    type: int
    default: 120
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import runtime_classes


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(runtime_classes.OPTIONS, supports_check_mode=True), runtime_classes.run)


if __name__ == "__main__":
    main()
