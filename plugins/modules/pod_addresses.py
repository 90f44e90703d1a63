# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entry point of the module pod_addresses."""

from __future__ import annotations

DOCUMENTATION = r"""
module: pod_addresses
short_description: Recreate pods whose IP addresses are outside their node's pod CIDR (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - If a Node object is deleted and registers again, it gets a new C(podCIDR). Running pods keep their old addresses, so
    they appear ready but are unreachable.
  - Deletes those that a controller recreates, with their grace period. Others get a new sandbox, in which their
    containers start again. Pods of the pod network itself, such as flannel's, come first.
  - Removes the old address from flannel's bridge, with which no new pod would start.
  - Runs on the node, with its kubelet's identity. Skips static pods and host network pods.
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
options:
  node_ranges:
    description:
      - Whether the pod network assigns addresses from each node's C(podCIDR), as flannel does.
      - If not set, nothing is done if a pod that is newer than the Node has an address outside that range.
    type: bool
  timeout:
    description: Seconds to wait until all pods have an address in the range.
    type: int
    default: 180
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._health.verify import recreate
from ..module_utils._kube.kubelet_api import as_kubelet


def run(module: AnsibleModule) -> dict[str, Any]:
    """Recreate pods until every pod is reachable."""
    with as_kubelet() as client:
        here = recreate.Here(Runner(module), client, module.params["node_ranges"])
        planned = here.plan()
        if planned.changed and not module.check_mode:
            here.act(planned, module.params["timeout"])
        return planned.as_result()


def main() -> None:
    """Entry point."""
    options = {"node_ranges": {"type": "bool"}, "timeout": {"type": "int", "default": 180}}
    run_module(AnsibleModule(options, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
