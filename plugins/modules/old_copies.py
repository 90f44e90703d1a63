#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module old_copies."""

from __future__ import annotations

DOCUMENTATION = r"""
module: old_copies
short_description: Remove old copies of replaced files, keys and etcd data
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - This collection keeps backup copies of what it replaces on a node. They contain old CA keys, old passwords, and old
    etcd data with every Secret.
  - This module removes expired copies in C(/var/lib/kubeops/backups) and C(/var/lib/kubeops/replaced-objects), old
    etcd data directories, and kubeadm's backups in C(/etc/kubernetes/tmp).
  - It removes nothing while a kubeadm operation, a CA rotation, a restore, a rescue, a rebuild or a migration is
    unfinished on the node. It removes no etcd data if the member has
    no current data, or was restored and has not started yet.
  - etcd snapshots have their own retention. C(/etc/kubernetes/kubeops/api-server/encryption.json), with the encryption
    at rest keys for current data and old snapshots, is always kept.
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
options:
  days:
    description: Copies that are older than this many days are removed.
    type: int
    default: 90
  keep_newest:
    description: Whether to keep the newest copy of every file, and of etcd's data, whatever its age.
    type: bool
    default: false
  data_dirs:
    description: Data directories of etcd.
    type: list
    elements: path
    default: [/var/lib/etcd]
"""

EXAMPLES = r"""
- name: Remove what was replaced more than a month ago
  kubeops.cluster.old_copies:
    days: 30

- name: Remove every copy, for example after a key was compromised
  kubeops.cluster.old_copies:
    days: 0
    keep_newest: false
"""

RETURN = r"""
plan:
  description: One step for each copy.
  returned: success
  type: list
  elements: dict
  sample:
    - action: remove
      target: /var/lib/kubeops/backups/etc/kubernetes/pki/ca.key.20260321T120000.000000Z
      reason: 245 days old
kept_for:
  description: Why nothing may be removed yet. Empty if removal is allowed.
  returned: success
  type: str
  sample: ""
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import old_copies


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(old_copies.OPTIONS, supports_check_mode=True), old_copies.run)


if __name__ == "__main__":
    main()
