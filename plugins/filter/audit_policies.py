# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the audit policy of the API servers."""

from __future__ import annotations

DOCUMENTATION = r"""
name: audit_policies
short_description: Audit policy of a cluster, and its files (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - A new cluster gets the last policy. A cluster whose API servers use one of the others keeps it, because a change
    would restart them.
  - Each file name contains a hash of the content. All files are copied to the nodes, so that a joining control plane
    node has the one that the cluster uses.
positional: directory, hosts, hostvars
options:
  _input:
    description: Texts of the policies, the oldest first.
    type: list
    elements: str
    required: true
  directory:
    description: Directory on the nodes.
    type: str
    required: true
  hosts:
    description: The control plane hosts.
    type: list
    elements: str
    required: true
  hostvars:
    description: Ansible's C(hostvars), with the facts of M(kubeops.cluster.node_facts) where they were read.
    type: dict
    required: true
extends_documentation_fragment: kubeops.cluster.compatibility
"""

EXAMPLES = r"""
- name: Show the policy that the API servers use
  ansible.builtin.debug:
    msg: >-
      {{ query('ansible.builtin.file', 'first.yaml', 'second.yaml', rstrip=false)
         | kubeops.cluster.audit_policies('/etc/kubernetes/audit', groups['control_plane'], hostvars) }}
"""

RETURN = r"""
_value:
  description:
    - C(file) is the path for the API server, empty without a policy.
    - C(files) are for M(kubeops.cluster.managed_files).
  type: dict
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create.audit_policies import audit_policies


class FilterModule:
    """Filters of this file."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return them by name."""
        return {"audit_policies": audit_policies}
