# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The order and the batches of the nodes in one upgrade step."""

from __future__ import annotations

DOCUMENTATION = r"""
name: upgrade_order
short_description: Order and batches of the nodes in one upgrade step (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Turns one step of the upgrade path (an item of C(hops) in RV(kubeops.cluster.upgrade_plan#module:road)) into
    inventory hosts. Control plane nodes go one at a time, and workers in batches.
  - A batch never mixes groups, or canaries with other workers.
positional: _input, nodes
options:
  _input:
    description: One step of the upgrade path.
    type: dict
    required: true
  nodes:
    description: Hosts of this run, as from the filter P(kubeops.cluster.cluster_nodes#filter).
    type: list
    elements: dict
    required: true
  control_planes:
    description: Inventory names of the control planes.
    type: list
    elements: str
    required: true
  at_once:
    description: Workers in a batch, as a number or a percentage of the group's workers, rounded down to at least one.
    type: raw
    default: 1
  max_unavailable:
    description: Maximum size of any batch, as a number or a percentage of all workers. 0 means no limit.
    type: raw
    default: 0
  canary:
    description:
      - Number of workers to upgrade first, in their own batch, or in several batches if O(at_once) is smaller.
    type: int
    default: 0
  groups:
    description: Worker groups with their own batch size, in order, each with C(name), C(hosts) and C(at_once).
    type: list
    elements: dict
    default: []
  capacity:
    description:
      - C(capacity) of RV(kubeops.cluster.upgrade_cluster_facts#module:cluster). With it, O(at_once) may be V(auto), for
        as many workers of one zone as PodDisruptionBudgets and free capacity allow.
    type: dict
    version_added: 1.2.0
extends_documentation_fragment: kubeops.cluster.compatibility
"""

EXAMPLES = r"""
- name: Batches of two, the first worker alone
  ansible.builtin.debug:
    msg: >-
      {{ plan_upgrade_result.road.hops[0]
         | kubeops.cluster.upgrade_order(ansible_play_hosts | kubeops.cluster.cluster_nodes(hostvars),
                                         control_planes=groups['control_plane'], at_once=2, canary=1) }}
"""

RETURN = r"""
_value:
  description:
    - C(control_planes), hosts in order, also those with nothing to do, which come first.
    - C(kubelets), control planes whose kubelet is upgraded, in order.
    - C(batches) of workers, lists of hosts.
    - C(groups), the same batches by group, each with C(name) and C(batches). The others are C(workers), and last.
    - C(most), the maximum number of unavailable workers, 0 for no limit.
    - C(drains), names of nodes that are drained at the same time, in order, control planes alone and then the batches.
    - C(left_out), names of nodes that need an upgrade but are not in this run.
    - With O(capacity), C(reasons) has the zone of each of C(batches), and what limits its size.
  type: dict
  sample:
    control_planes: [cp1, cp2, cp3]
    kubelets: [cp1, cp2, cp3]
    batches: [[w1], [w2, w3]]
    groups: [{name: workers, batches: [[w1], [w2, w3]]}]
    most: 0
    drains: [[cp1], [cp2], [cp3], [w1], [w2, w3]]
    left_out: []
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.upgrade.upgrade_order import upgrade_order


class FilterModule:
    """Ansible's registry of filters."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Filters by name."""
        return {"upgrade_order": upgrade_order}
