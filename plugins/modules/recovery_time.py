#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible module that measures recovery times after a node failure."""

from __future__ import annotations

DOCUMENTATION = r"""
module: recovery_time
short_description: Measure how fast a cluster recovers from a node failure (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Run it on a control plane other than the failing node. It uses two test pods in the namespace C(kubeops-drill). The
    first belongs to a Deployment, and is rescheduled when the node fails. The second is bound to the node.
options:
  state:
    description:
      - V(present) starts the test pods on O(node).
      - V(lost) waits until new leaders have replaced those on O(node), and the first pod runs on another node.
      - V(returned) waits until the second pod runs on the node again, and the node and its control plane pods are
        Ready.
      - V(absent) removes the test pods.
    type: str
    choices: [present, lost, returned, absent]
    required: true
  node:
    description: Name of the node.
    type: str
    default: ""
  since:
    description: When the node failed or began to recover, as returned by M(kubeops.cluster.node_outage).
    type: str
    default: ""
  leases:
    description: For O(state=lost), the leader leases that the node held, as returned by O(state=present).
    type: list
    elements: str
    default: []
  toleration:
    description:
      - Seconds that the first pod stays on a node that is not Ready (C(tolerationSeconds)). -1 means the cluster
        default, which is 300 unless API server flags change it.
    type: int
    default: -1
  image:
    description: Image of the test pods. It must accept the argument C(pause).
    type: str
    default: registry.k8s.io/e2e-test-images/agnhost:2.53
  timeout:
    description: Seconds to wait.
    type: int
    default: 120
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from datetime import datetime
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock
from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import run_module
from ..module_utils._kube.api import admin
from ..module_utils._operations.drill import recovery

OPTIONS: dict[str, Any] = {
    "state": {"type": "str", "choices": ["present", "lost", "returned", "absent"], "required": True},
    "node": {"type": "str", "default": ""},
    "since": {"type": "str", "default": ""},
    "leases": {"type": "list", "elements": "str", "default": []},
    "toleration": {"type": "int", "default": -1},
    "image": {"type": "str", "default": "registry.k8s.io/e2e-test-images/agnhost:2.53"},
    "timeout": {"type": "int", "default": 120},
}


def run(module: AnsibleModule) -> dict[str, Any]:
    """Apply the requested state."""
    options = module.params
    state, node, timeout = options["state"], options["node"], options["timeout"]
    with admin() as api:
        if state == "present":
            nodes = recovery.readiness(api)
            if module.check_mode:
                return {"changed": False, "nodes": nodes}
            leases = recovery.prepare(api, node, options["image"], options["toleration"], timeout)
            return {"changed": False, "nodes": nodes, "leases": leases}
        if module.check_mode:
            return {"changed": False}
        if state == "absent":
            recovery.remove(api, timeout)
            return {"changed": False}
        since = datetime.fromisoformat(options["since"]) if options["since"] else clock.now()
        if state == "lost":
            return {"changed": False, "seconds": recovery.measure(api, node, since, options["leases"], timeout)}
        seconds = recovery.restart(api, node, since, timeout)
        if not clock.until(lambda: recovery.is_back(api, node), timeout):
            raise KubeopsError(
                f"{node} is not ready {timeout} s after its outage",
                fix="check journalctl -u kubelet on the node; the kubelet was started again, and the network was "
                "restored",
            )
        return {"changed": False, "seconds": seconds}


def main() -> None:
    """Parse options and run."""
    run_module(AnsibleModule(OPTIONS, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
