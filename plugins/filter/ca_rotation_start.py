# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter ca_rotation_start."""

from __future__ import annotations

DOCUMENTATION = r"""
name: ca_rotation_start
short_description: Choose the CAs to rotate, and the control plane node that holds the new ones (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Reads what M(kubeops.cluster.ca_rotation) observed on the control planes. A rotation that has begun on one of them
    is finished first. Otherwise the CAs that are due are rotated. As long as no node trusts the new CAs, further CAs
    that are due are added.
positional: hostvars, variable
extends_documentation_fragment:
  - kubeops.cluster.inventory.hosts
  - kubeops.cluster.compatibility
options:
  variable:
    description: Variable that holds the result of M(kubeops.cluster.ca_rotation) on each control plane.
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Show the CAs to rotate
  ansible.builtin.debug:
    msg: "{{ groups['control_plane'] | kubeops.cluster.ca_rotation_start(hostvars, 'observed') }}"
"""

RETURN = r"""
_value:
  description: C(authorities), names of the CAs to rotate, C(holder), a host, and C(left), those due in a later run.
  type: dict
  sample: {authorities: [ca], holder: cp1, left: []}
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.certificates.ca_rotation_start import (
    ca_rotation_start,
)


class FilterModule:
    """Ansible's registry of filters."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Filters by name."""
        return {"ca_rotation_start": ca_rotation_start}
