# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Labels and taints of inventory hosts by the name of their Node."""

from __future__ import annotations

DOCUMENTATION = r"""
name: node_metadata
short_description: Desired labels and taints by Node name (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description: Collects C(kubeops_node_labels) and C(kubeops_node_taints) for M(kubeops.cluster.node_metadata).
positional: hostvars
extends_documentation_fragment:
  - kubeops.cluster.inventory.hosts
  - kubeops.cluster.compatibility
"""

EXAMPLES = r"""
- name: Labels and taints of this play's nodes
  kubeops.cluster.node_metadata:
    nodes: "{{ ansible_play_hosts | kubeops.cluster.node_metadata(hostvars) }}"
  run_once: true
"""

RETURN = r"""
_value:
  description:
    - Node name to C(labels) and C(taints). C(taints) is none where the variable is not set, which is not the same as an
      empty list on a control plane.
  type: dict
  sample: {w1: {labels: {zone: a}, taints: []}}
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.node_metadata import node_metadata


class FilterModule:
    """Filters of this file."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return them by name."""
        return {"node_metadata": node_metadata}
