#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module nodelocaldns."""

from __future__ import annotations

DOCUMENTATION = r"""
module: nodelocaldns
short_description: Remove Kubespray's DNS cache when nothing uses it (internal)
version_added: 2.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - On a control plane node, it keeps nodelocaldns from forwarding to itself, or deletes it if nothing uses it.
  - With O(address), it removes that nameserver from the node's resolver instead.
  - Replaced files and objects are kept in C(/var/lib/kubeops/kubespray).
options:
  nodes:
    description: The section C(resolver) of the facts, by node name. A node that is missing may still use nodelocaldns.
    type: dict
    default: {}
  replaced:
    description: Whether new pods get the collection's DNS cache. If not, the nodes keep using nodelocaldns.
    type: bool
    default: false
  address:
    description: The nameserver to remove from this node.
    type: str
  instead:
    description: The nameservers that take its place.
    type: list
    elements: str
    default: []
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import nodelocaldns


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(nodelocaldns.OPTIONS, supports_check_mode=True), nodelocaldns.run)


if __name__ == "__main__":
    main()
