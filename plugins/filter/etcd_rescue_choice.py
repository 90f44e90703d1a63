# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter that selects the newest data saved from an etcd cluster without quorum."""

from __future__ import annotations

DOCUMENTATION = r"""
name: etcd_rescue_choice
short_description: Select the newest data of an etcd cluster that lost quorum (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Compares the revisions of the snapshots that the hosts saved from a running member or from disk. All members share
    one raft log, although some have only its beginning. So the highest revision contains every write of the others.
  - A restore raises the revision. So restored data that etcd has not yet started on counts with its snapshot's
    revision.
  - A member that was started on an empty disk may have bootstrapped a new cluster. So data that lists fewer members
    than a quorum of the largest known cluster is ignored.
  - Salvaging a disk adds entries to the raft log, so its raft index is not comparable with a running member's. At the
    same revision, the running member is preferred.
options:
  _input:
    description:
      - One entry for each host. C(host) is its name, C(running) and C(salvaged) are results of
        M(kubeops.cluster.etcd_snapshot) and M(kubeops.cluster.etcd_salvage), and C(disk) that of
        M(kubeops.cluster.etcd_data_facts). All but C(host) may be missing. If C(disk) failed, the disk counts as
        damaged.
    type: list
    elements: dict
    required: true
extends_documentation_fragment: kubeops.cluster.compatibility
"""

EXAMPLES = r"""
- name: Show which host has the newest data
  ansible.builtin.debug:
    msg: "{{ [{'host': 'cp1', 'salvaged': salvaged, 'disk': on_disk}] | kubeops.cluster.etcd_rescue_choice }}"
"""

RETURN = r"""
_value:
  description:
    - C(host) has the newest data, in the file C(snapshot) at C(revision). They are empty if nothing was saved.
    - C(failed) maps the hosts that have data but saved nothing to the reason. C(ahead) lists the hosts with a higher
      revision on disk, because they saved nothing or accepted writes afterwards.
    - C(begun_anew) lists the hosts whose data belongs to a different, smaller cluster and was ignored.
  type: dict
  sample:
    host: cp1
    snapshot: /var/lib/kubeops/etcd-snapshots/etcd-prod-20261121T010000Z-manual.db
    revision: 1301
    failed: {cp2: the database is damaged}
    ahead: []
    begun_anew: [cp3]
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd.etcd_rescue_choice import (
    etcd_rescue_choice,
)


class FilterModule:
    """Ansible's registry of filters."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Filters by name."""
        return {"etcd_rescue_choice": etcd_rescue_choice}
