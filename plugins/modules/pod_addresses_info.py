# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entry point of the module pod_addresses_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: pod_addresses_info
short_description: Find pods whose IP addresses are outside their node's pod CIDR (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - If a Node object is deleted and registers again, it gets a new C(podCIDR). Running pods keep their old addresses.
    M(kubeops.cluster.pod_addresses) recreates them.
  - An action that queries one control plane node for the whole cluster. In check mode, it returns no pods if the
    cluster does not exist yet.
options:
  node_ranges:
    description:
      - Whether the pod network assigns addresses from each node's C(podCIDR), as flannel does.
      - If not set, nothing is reported if a pod that is newer than its Node has an address outside that range.
    type: bool
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import pod_addresses_info


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(pod_addresses_info.OPTIONS, supports_check_mode=True), pod_addresses_info.run)


if __name__ == "__main__":
    main()
