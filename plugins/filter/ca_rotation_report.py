# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter ca_rotation_report."""

from __future__ import annotations

DOCUMENTATION = r"""
name: ca_rotation_report
short_description: Report the stage of each host in a CA rotation, and what prevents the next one (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Combines the results of M(kubeops.cluster.ca_rotation) on every host with the nodes from
    M(kubeops.cluster.cluster_facts).
positional: hostvars, variable, groups, took_part, nodes
options:
  _input:
    description: What P(kubeops.cluster.ca_rotation_start#filter) returned.
    type: dict
    required: true
  hostvars:
    description: Ansible's C(hostvars).
    type: dict
    required: true
  variable:
    description: Variable that holds the result of M(kubeops.cluster.ca_rotation) on each host.
    type: str
    required: true
  groups:
    description: Ansible's C(groups).
    type: dict
    required: true
  took_part:
    description: Hosts that the run can still reach (C(ansible_play_hosts)).
    type: list
    elements: str
    required: true
  nodes:
    description: Nodes of the cluster, C(name) and C(ready) of each.
    type: list
    elements: dict
    required: true
extends_documentation_fragment: kubeops.cluster.compatibility
"""

EXAMPLES = r"""
- name: Show the progress of the rotation
  ansible.builtin.debug:
    msg: >-
      {{ (started | kubeops.cluster.ca_rotation_report(hostvars, 'seen', groups, ansible_play_hosts, nodes)).table }}
"""

RETURN = r"""
_value:
  description: C(table), the lines to print, and C(refusals), the reasons why the rotation cannot continue.
  type: dict
  sample: {table: ["ca to rotate"], refusals: []}
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.certificates.ca_rotation_report import (
    ca_rotation_report,
)


class FilterModule:
    """Ansible's registry of filters."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Filters by name."""
        return {"ca_rotation_report": ca_rotation_report}
