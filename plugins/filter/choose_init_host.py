# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter choose_init_host."""

from __future__ import annotations

DOCUMENTATION = r"""
name: choose_init_host
short_description: Choose the host for kubeadm init, if any (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Reads C(ansible_facts.kubeops_node.kubernetes) of the control plane hosts.
  - A cluster is bootstrapped only if every control plane host was checked and none belongs to a cluster, or if
    C(kubeadm init) was interrupted.
positional: hostvars
extends_documentation_fragment:
  - kubeops.cluster.inventory.hosts
  - kubeops.cluster.compatibility
options:
  _input:
    description: The control planes, in inventory order.
"""

EXAMPLES = r"""
- name: Show where kubeadm init would run
  ansible.builtin.debug:
    msg: "{{ (groups['control_plane'] | kubeops.cluster.choose_init_host(hostvars)).init_host }}"
"""

RETURN = r"""
_value:
  description: C(init_host), empty if there is nothing to initialize, and C(refusal), empty if the run may continue.
  type: dict
  sample: {init_host: cp1, refusal: ''}
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create.choose_init_host import (
    choose_init_host,
)


class FilterModule:
    """Filters of this file."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return them by name."""
        return {"choose_init_host": choose_init_host}
