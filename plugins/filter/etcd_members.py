# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter that maps inventory hosts to etcd members."""

from __future__ import annotations

DOCUMENTATION = r"""
name: etcd_members
short_description: etcd member names and URLs of inventory hosts (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - For hosts in the C(etcd) group, applies C(etcd_name), C(etcd_address), C(etcd_client_port) and C(etcd_peer_port),
    with the defaults of the C(etcd) role. For control planes (stacked etcd), applies kubeadm's defaults.
  - Needs no facts, so it also works for hosts outside C(--limit).
positional: hostvars
extends_documentation_fragment:
  - kubeops.cluster.inventory.hosts
  - kubeops.cluster.compatibility
"""

EXAMPLES = r"""
- name: Client URL of every member
  ansible.builtin.debug:
    msg: "{{ groups['etcd'] | kubeops.cluster.etcd_members(hostvars) | map(attribute='client_url') }}"
"""

RETURN = r"""
_value:
  description: One entry for each host, in the order given. C(host) is the inventory name, C(name) the member's.
  type: list
  elements: dict
  sample:
    - host: e1
      name: e1
      address: 192.0.2.41
      client_url: https://192.0.2.41:2379
      peer_url: https://192.0.2.41:2380
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.etcd_members import etcd_members


class FilterModule:
    """Ansible's registry of filters."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Filters by name."""
        return {"etcd_members": etcd_members}
