#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module node_evidence: collects evidence for a diagnosis."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_evidence
short_description: Collect troubleshooting evidence on a node (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Collects evidence for C(diagnose_cluster). This includes facts of M(kubeops.cluster.node_facts), errors from logs,
    exited containers, invalid or expiring certificates, etcd members and alarms, cgroup drivers, firewall rules and the
    CNI configuration.
  - On a control plane node whose API server is ready, it also reads Nodes, system pods, certificate signing requests
    and Services without endpoints.
  - Every check has a timeout of a few seconds. The module returns no secrets and changes nothing.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  peers:
    description: Hosts to test TCP connections to, as in M(kubeops.cluster.reachability).
    type: list
    elements: dict
    default: []
    suboptions:
      host:
        description: Name of the peer in the result.
        type: str
        required: true
      address:
        description: IP address or DNS name of the peer.
        type: str
        required: true
      ports:
        description: TCP ports to connect to.
        type: list
        elements: int
        required: true
  reference_time:
    description: The time on the controller, in seconds since the epoch. V(0) skips the clock check.
    type: float
    default: 0
  group:
    description: The node's inventory group, which says what files it should have. Without it, they are not checked.
    type: str
    choices: [control_plane, workers]
    version_added: 1.2.0
  endpoint:
    description: The control plane endpoint, as C(HOST:PORT).
    type: str
    default: ""
    version_added: 1.2.0
  earlier:
    description: URLs of other API servers. If one of them works, the checks of the whole cluster are left to its node.
    type: list
    elements: str
    default: []
    version_added: 1.2.0
"""

EXAMPLES = r"""
- name: Collect evidence
  kubeops.cluster.node_evidence:
    reference_time: "{{ now().timestamp() }}"
  register: result
"""

RETURN = r"""
evidence:
  description:
    - C(facts), C(logs) (lines by service), C(containers), C(certificates), C(etcd), C(cgroup_drivers), C(network),
      C(memory), C(peers), C(unfinished), C(cluster), C(clock_offset), C(large_files), C(set_aside), C(survey),
      C(uptime), C(held). A part
      that cannot be read is V(null), with the reason in C(notes).
  returned: always
  type: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._health.diagnosis import node
from ..module_utils._operations.repair import survey

PEER: dict[str, Any] = {
    "host": {"type": "str", "required": True},
    "address": {"type": "str", "required": True},
    "ports": {"type": "list", "elements": "int", "required": True},
}
OPTIONS: dict[str, Any] = {
    "peers": {"type": "list", "elements": "dict", "default": [], "options": PEER},
    "reference_time": {"type": "float", "default": 0.0},
    "group": {"type": "str", "choices": ["control_plane", "workers"]},
    "endpoint": {"type": "str", "default": ""},
    "earlier": {"type": "list", "elements": "str", "default": []},
}


def observe(module: AnsibleModule) -> dict[str, Any]:
    """Return the module's result."""
    runner, options = Runner(module), module.params
    found = node.collect(runner, options, survey=lambda: survey.collect(runner, options["group"], options["endpoint"]))
    return {"changed": False, "evidence": found}


def main() -> None:
    """Parse options and run."""
    run_module(AnsibleModule(argument_spec=OPTIONS, supports_check_mode=True), observe)


if __name__ == "__main__":
    main()
