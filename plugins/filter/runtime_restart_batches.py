# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts restart their container runtime together."""

from __future__ import annotations

DOCUMENTATION = r"""
name: runtime_restart_batches
short_description: Batches in which hosts restart their container runtime (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Hosts that have not joined a cluster come first, all at once. Then each control plane node follows alone, then the
    first worker, so that a broken configuration affects only one node. The other workers follow, O(at_once) at a time.
positional: _input
options:
  _input:
    description: Hosts whose runtime has to be restarted.
    type: list
    elements: str
    required: true
  members:
    description: Those of them that are members of a cluster.
    type: list
    elements: str
    required: true
  control_planes:
    description: Inventory names of the control planes.
    type: list
    elements: str
    required: true
  at_once:
    description: Number of workers in a batch.
    type: int
    default: 10
extends_documentation_fragment: kubeops.cluster.compatibility
"""

EXAMPLES = r"""
- name: Show who restarts together
  ansible.builtin.debug:
    msg: >-
      {{ ansible_play_hosts
         | kubeops.cluster.runtime_restart_batches(members=groups['workers'], control_planes=groups['control_plane']) }}
"""

RETURN = r"""
_value:
  description: Batches of hosts, in their order.
  type: list
  elements: list
  sample: [[w9], [cp1], [cp2], [cp3], [w1], [w2, w3]]
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create.runtime_restart_batches import (
    runtime_restart_batches,
)


class FilterModule:
    """Ansible's registry of filters."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Filters by name."""
        return {"runtime_restart_batches": runtime_restart_batches}
