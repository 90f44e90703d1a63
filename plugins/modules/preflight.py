#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: preflight
short_description: Validate the inventory and the nodes before any change (internal)
version_added: 1.0.0
description:
  - Checks the whole play at once, prints one table of all findings with errors first, and fails if there are errors. It
    changes nothing, so it works the same in check mode.
  - The phase V(playbook) checks whether a playbook has anything to do, and finds hosts in other tools' groups. The
    phase V(given) refuses inventory errors that do not depend on a running cluster's settings. The phase V(inventory)
    checks everything in the inventory. None of these connects to a node.
  - The phase V(arguments) validates every host's variables against the argument spec of the role C(preflight).
  - The phase V(nodes) checks the fact C(kubeops_node) from M(kubeops.cluster.node_facts) for the play's reachable
    hosts.
author:
  - kubeops.cluster contributors (@kubeops)
options:
  phase:
    description: Which rules to apply.
    type: str
    required: true
    choices: [playbook, arguments, given, inventory, nodes]
  requires:
    description: In the phase V(playbook), groups that must have a host in the inventory, regardless of C(--limit).
    type: list
    elements: str
    default: []
  variables:
    description: In the phase V(playbook), names of variables, of which at least one must be set.
    type: list
    elements: str
    default: []
  hosts:
    description:
      - In the phase V(playbook), names of variables that have to name hosts of the groups in O(needs), such as C(node)
        in C(-e node=w3,w4).
    type: list
    elements: str
    default: []
  playbook:
    description: In the phase V(playbook), the playbook whose inputs are checked for two names with different values.
    type: str
    default: ""
  drill:
    description: >-
      In the phase V(playbook), whether the playbook causes a failure on purpose. This is refused in production.
    type: bool
    default: false
  needs:
    description: In the phase V(playbook), groups of which the playbook needs a host in this run.
    type: list
    elements: str
    default: []
  ignore:
    description: Rules to skip, each with a reason, which is printed.
    type: dict
    default: {}
  end_of_life:
    description: Whether an end-of-life Kubernetes version is a warning or an error.
    type: str
    choices: [warning, error]
    default: warning
  thresholds:
    description:
      - Limits for the phase V(nodes). Keys are C(control_plane_cpus), C(control_plane_memory_mib), C(worker_cpus),
        C(worker_memory_mib), C(time_offset) (seconds), C(disk_free_mib) (path to MiB), C(tested_os) (list of
        C(id) or C(id version)).
    type: dict
    default: {}
  reachability:
    description: Name of the variable in which the results of M(kubeops.cluster.reachability) are registered.
    type: str
    default: ""
extends_documentation_fragment:
  - kubeops.cluster.attributes.action
seealso:
  - module: kubeops.cluster.node_facts
  - module: kubeops.cluster.reachability
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""
