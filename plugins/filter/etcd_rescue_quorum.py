# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter that decides whether etcd has quorum."""

from __future__ import annotations

DOCUMENTATION = r"""
name: etcd_rescue_quorum
short_description: Decide whether etcd has quorum from the reports of all its hosts (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - A member that was started on an empty disk may have bootstrapped a single-member cluster, which has its own quorum.
    So only a quorum of the largest cluster known to any member or disk counts.
  - A running member that could not be queried may be part of a quorum, unless its metrics show that it has no leader.
  - The same applies to members whose hosts are not in the input, for example because they were removed from the
    inventory.
options:
  _input:
    description:
      - One entry for each host. C(host) is its name, C(name) its member's name, C(asked) the result of
        M(kubeops.cluster.etcd_snapshot) for its own member, and C(disk) is
        RV(kubeops.cluster.etcd_data_facts#module:data). All but C(host) may be missing.
      - With C(peer_url), members that have no name on a disk are compared and listed by their peer URLs.
    type: list
    elements: dict
    required: true
extends_documentation_fragment: kubeops.cluster.compatibility
"""

EXAMPLES = r"""
- name: Show whether etcd has quorum
  ansible.builtin.debug:
    msg: "{{ [{'host': 'cp1', 'asked': asked, 'disk': on_disk.data}] | kubeops.cluster.etcd_rescue_quorum }}"
"""

RETURN = r"""
_value:
  description:
    - C(answering) lists the hosts whose member responded, and C(quorum) those of them with a valid quorum. C(unasked)
      maps the hosts whose etcd is running, did not respond, and may have a leader to the reason.
    - C(elsewhere) lists the known members that are on none of these hosts, if they are enough to form a quorum.
  type: dict
  sample:
    answering: [cp1]
    quorum: []
    unasked: {cp2: "etcd at https://192.0.2.12:2379 refused the client certificate: it has expired"}
    elsewhere: []
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd.etcd_rescue_quorum import (
    etcd_rescue_quorum,
)


class FilterModule:
    """Ansible's registry of filters."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Filters by name."""
        return {"etcd_rescue_quorum": etcd_rescue_quorum}
