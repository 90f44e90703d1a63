#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entry point of the module node_outage."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_outage
short_description: Simulate a temporary power failure of a node (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Isolates the node from the network, stops its kubelet, and kills its containers. Only SSH stays reachable.
  - Even if the run is interrupted, systemd ends the outage after O(seconds). A reboot ends it too.
  - Refuses if another node is not Ready, or if etcd or the API cannot do without this node.
options:
  state:
    description: V(present) starts the outage, V(absent) ends it.
    type: str
    choices: [present, absent]
    required: true
  seconds:
    description: Maximum duration of the outage.
    type: int
    default: 480
  ssh_port:
    description: Port of the node's SSH server.
    type: int
    default: 22
  nodes:
    description: For O(state=present) - the nodes of the cluster, each with whether it is Ready.
    type: dict
    default: {}
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock
from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._host import static_pods
from ..module_utils._kubeadm import guard, probe
from ..module_utils._operations.drill import outage

OPTIONS: dict[str, Any] = {
    "state": {"type": "str", "choices": ["present", "absent"], "required": True},
    "seconds": {"type": "int", "default": 480},
    "ssh_port": {"type": "int", "default": 22},
    "nodes": {"type": "dict", "default": {}},
}


def run(module: AnsibleModule) -> dict[str, Any]:
    """Check that the cluster can spare the node, then act."""
    options, runner = module.params, Runner(module)
    if options["state"] == "absent":
        there = outage.under_way(runner)
        at = clock.now()
        if there and not module.check_mode:
            outage.end(runner)
        return {"changed": there, "at": at.isoformat()}
    name = probe.own_node_name()
    outage.require_left(list(options["nodes"]), [node for node, ready in options["nodes"].items() if ready], name)
    if static_pods.active():
        guard.require_spare(guard.WHOLE_NODE)
    if module.check_mode:
        return {"changed": True}
    outage.begin(runner, options["seconds"], options["ssh_port"])
    return {"changed": True, "at": clock.now().isoformat()}


def main() -> None:
    """Parse options and run."""
    run_module(AnsibleModule(OPTIONS, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
