#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: upgrade_plan
short_description: Show the upgrade path, what blocks it, and the expected disruption (internal)
version_added: 1.0.0
description:
  - Combines the facts of M(kubeops.cluster.upgrade_node_facts) for the play's hosts with the result of
    M(kubeops.cluster.upgrade_cluster_facts). Checks the version skew policy and all upgrade gates, computes the upgrade
    path, and prints one table. Changes nothing.
author:
  - kubeops.cluster contributors (@kubeops)
options:
  cluster:
    description:
      - RV(kubeops.cluster.upgrade_cluster_facts#module:cluster).
      - If that failed, an empty mapping. The plan then refuses, and shows what the nodes report, for example expired
        certificates.
    type: dict
    required: true
  cluster_error:
    description: Why O(cluster) is empty.
    type: str
    default: ''
  target:
    description: Target version, such as V(1.36.3). Required without O(work).
    type: str
  work:
    description:
      - Plans this work on nodes instead of an upgrade. By inventory host, a list of mappings with C(change), C(reason)
        and C(seconds). Hosts with an empty list are skipped.
    type: dict
  available:
    description: >-
      Versions that can be installed. If empty, those of O(bundle) are used, or else the newest known patch releases.
    type: list
    elements: str
    default: []
  bundle:
    description: The manifest of a bundle, from which versions of Kubernetes, etcd and CoreDNS are taken.
    type: dict
    default: {}
  down:
    description: Hosts that are down. Those that have left the play are no part of the plan.
    type: list
    elements: str
    default: []
  workers:
    description: Whether workers are upgraded at every step, or as late as the version skew policy allows.
    type: str
    choices: [every_hop, last_hop]
    default: every_hop
  workers_at_once:
    description:
      - Workers in a batch, as a number or a percentage of the group's workers, rounded down to at least one.
      - V(auto) takes as many workers of one zone as PodDisruptionBudgets and free capacity allow.
      - V(gradual) is the same after one canary, for at most a tenth of the workers.
    type: raw
    default: 1
  max_unavailable:
    description: Maximum size of any batch, as a number or a percentage of all workers. 0 means no limit.
    type: raw
    default: 0
  canary:
    description: Number of workers to upgrade first, in batches of their own.
    type: int
    default: 0
  groups:
    description: Worker groups with their own batch size, in order, each with C(name), C(hosts) and C(at_once).
    type: list
    elements: dict
    default: []
  drain:
    description: Whether nodes are drained. Without it, there is no gate V(gate.drain).
    type: bool
    default: true
  drain_timeout:
    description: As O(kubeops.cluster.node_drain#module:timeout).
    type: int
    default: 300
    version_added: 2.0.0
  delete_empty_dir:
    description: As O(kubeops.cluster.node_drain#module:delete_empty_dir).
    type: bool
    default: false
  evict_unmanaged:
    description: As O(kubeops.cluster.node_drain#module:evict_unmanaged).
    type: bool
    default: false
  etcd_upgrade:
    description: Whether kubeadm upgrades a stacked etcd too.
    type: bool
    default: true
  unpin_etcd:
    description: Whether the upgrade removes etcd's image tag from the cluster's configuration.
    type: bool
    default: false
  trial:
    description: Plan a trial of O(target), which changes only API servers, controller managers and schedulers.
    type: bool
    default: false
  skip:
    description:
      - Rules to skip (V(gate.webhooks)), or families of them (V(gate)), each with the reason.
    type: dict
    default: {}
  disk_free_mib:
    description: Minimum free disk space in MiB, by path.
    type: dict
    default: {}
  certificate_hours:
    description: Minimum remaining validity of every certificate, in hours.
    type: float
    default: 24.0
  fail:
    description: Whether to fail if the plan refuses the upgrade.
    type: bool
    default: true
extends_documentation_fragment:
  - kubeops.cluster.attributes.action
  - kubeops.cluster.version_policy
seealso:
  - module: kubeops.cluster.version_skew
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

RETURN = r"""
allowed:
  description: Whether no rule and no gate refuses the upgrade.
  returned: always
  type: bool
verdicts:
  description: For each rule and gate C(rule), C(status), C(title), C(source), C(findings) and C(reason).
  returned: always
  type: list
  elements: dict
obstacles:
  description:
    - The findings of all rules that are not skipped, in the order of the steps. Each also has C(commands) (those in its
      fix) and C(step), the number of the step before which it must be solved, or V(0) for a general warning.
  returned: without O(work)
  type: list
  elements: dict
road:
  description: As RV(kubeops.cluster.version_skew#module:road).
  returned: always
  type: dict
order:
  description:
    - The order of the hosts in the first step of RV(road). Empty if there is no step.
  returned: always
  type: dict
support:
  description: As RV(kubeops.cluster.version_skew#module:support).
  returned: always
  type: dict
disruption:
  description:
    - C(api_server_restarts), C(nodes_drained), C(pods_evicted), C(workloads_interrupted) (the only pods of theirs, on
      nodes that are drained), C(seconds) (an estimate), C(api_stops) and C(apis_removed).
    - For an upgrade also C(drains_saved_by_last_hop), how many drains fewer O(workers=last_hop) needs, and
      C(static_pods_restarted), the unmanaged ones that mount a renewed file.
  returned: always
  type: dict
changes:
  description: What each node gets, as O(kubeops.cluster.submit_plan#module:changes).
  returned: with O(work)
  type: list
  elements: dict
diffs:
  description: Manual changes that the upgrade would overwrite, as a diff by node and component.
  returned: always
  type: dict
table:
  description: The plan as text.
  returned: always
  type: str
run:
  description: >-
    The name of this run, from the host and process of C(ansible-playbook). Other runs use it to see whether it is
    active.
  returned: always
  type: str
  sample: controller 4711 8812345
"""
