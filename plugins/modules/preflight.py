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
  - The phase V(reminder) repeats the warnings of earlier phases at the end of a long run.
  - The phase V(nodes) checks the fact C(kubeops_node) from M(kubeops.cluster.node_facts) for the play's reachable
    hosts.
author:
  - kubeops.cluster contributors (@kubeops)
options:
  phase:
    description: Which rules to apply.
    type: str
    required: true
    choices: [playbook, arguments, given, inventory, nodes, reminder]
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
    version_added: 1.2.0
  drill:
    description: >-
      In the phase V(playbook), whether the playbook causes a failure on purpose. This is refused in production.
    type: bool
    default: false
  reports:
    description: In the phase V(reminder), names of variables in which results of this module are registered.
    type: list
    elements: str
    default: []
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
- name: Check the inventory
  kubeops.cluster.preflight:
    phase: inventory

- name: Check the nodes, and accept one finding
  kubeops.cluster.preflight:
    phase: nodes
    ignore:
      nodes.product_uuid: the hypervisor gives all machines the same
"""

RETURN = r"""
findings:
  description: Everything found, errors first.
  returned: always
  type: list
  elements: dict
  contains:
    rule:
      description: Id of the rule, which O(ignore) takes.
      type: str
      returned: always
      sample: endpoint.missing
    level:
      description: V(error) or V(warning).
      type: str
      returned: always
    hosts:
      description: The affected hosts; empty for a finding about the inventory.
      type: list
      elements: str
      returned: always
    variable:
      description: The variable at fault, empty where none is.
      type: str
      returned: always
    value:
      description: Its value, shortened; secrets are not shown.
      type: str
      returned: always
    message:
      description: What is wrong.
      type: str
      returned: always
    fix:
      description: What to do.
      type: str
      returned: always
errors:
  description: Number of errors.
  returned: always
  type: int
warnings_count:
  description: Number of warnings.
  returned: always
  type: int
ignored:
  description: Rules that found something and were ignored, with the reason.
  returned: always
  type: list
  elements: str
targets:
  description: For each host, the options peers, names and sources of M(kubeops.cluster.reachability).
  returned: in the phase V(inventory), without errors
  type: dict
for_later:
  description: The C(findings) about variables that differ between hosts. The phase V(inventory) shows them.
  returned: in the phase V(given)
  type: dict
  version_added: 1.2.0
joining:
  description:
    - Hosts that the groups of Kubespray, kubekey or k3s-ansible, or C(kubeops_groups), put into a group of this
      collection, with the variables that they get. Kubespray's nodes also join its group C(k8s_cluster).
  returned: in the phase V(playbook)
  type: list
  elements: dict
  sample: [{host: node1, group: control_plane, kubeops_node_ip: 192.0.2.11}]
report:
  description: C(file) and C(cluster) of the report that C(kubeops_report) asks for; empty without one.
  returned: in the phase V(playbook)
  type: dict
  sample: {file: report.html, cluster: production}
refuses_stopped:
  description: Whether the playbook must refuse a cluster that C(stop_cluster) has stopped.
  type: bool
  returned: in the phase V(playbook)
refuses_too_old:
  description: Whether the playbook must refuse a cluster whose Kubernetes version is too old to be managed.
  type: bool
  returned: in the phase V(playbook)
  version_added: 1.3.0
release_data:
  description: The date of the collection's Kubernetes release data, and its age.
  returned: in the phase V(inventory)
  type: dict
  sample: {as_of: "2026-11-21", age_days: 31}
without_role:
  description: Hosts of the inventory that are in no group of this collection.
  returned: in the phase V(inventory)
  type: list
  elements: str
left_out:
  description: Hosts of the inventory that are not part of this run.
  returned: in the phase V(nodes)
  type: list
  elements: str
"""
