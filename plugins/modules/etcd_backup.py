#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module etcd_backup."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_backup
short_description: Take a complete backup, and install its timer (internal)
version_added: 1.2.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Runs the same code as the timer C(kubeops-etcd-backup). A backup is an etcd snapshot that has passed a test restore,
    with the keys that a rebuild needs. Copies that leave the node are encrypted.
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
options:
  state:
    description:
      - V(taken) takes a backup, applies the retention, uploads it, and writes the metrics. V(pruned) only applies it.
      - V(asked) returns the member that etcd can best spare. V(listed) returns whether this host has a backup.
      - V(keys_stored) stores this host's keys in an external etcd, encrypted.
      - V(uploaded) uploads O(path). V(exported) writes an encrypted copy of it that the login user can fetch.
      - V(written) writes the private files in C(files) of O(options), which are Base64 by path.
      - V(present) installs the timer, and V(absent) removes it.
    type: str
    choices: [asked, listed, keys_stored, pruned, taken, uploaded, exported, written, present, absent]
    required: true
  options:
    description: The backup's settings, as in C(/etc/kubeops/etcd-backup.json).
    type: dict
    default: {}
  kept:
    description: Settings for which the value of this host's timer takes precedence.
    type: list
    elements: str
    default: []
  path:
    description: An existing snapshot.
    type: path
  program_version:
    description: Identifies the timer's program.
    type: str
    default: ''
  program_content:
    description: That program, in Base64. Check mode does not need it.
    type: str
    default: ''
"""

EXAMPLES = r"""
- name: Remove the timer
  kubeops.cluster.etcd_backup:
    state: absent
"""

RETURN = r"""
snapshot:
  description: Path of the snapshot.
  returned: state is taken or uploaded
  type: str
manifest:
  description: Its manifest, see M(kubeops.cluster.etcd_snapshot).
  returned: state is taken or uploaded
  type: dict
failures:
  description: Errors of the steps after the snapshot, such as an upload.
  returned: state is taken or uploaded
  type: list
  elements: str
backup_due:
  description: Whether this host has a new timer, but no backup.
  returned: state is present or absent
  type: bool
"""

from ..module_utils._core.module_call import run_module
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._modules import etcd_backup


def main() -> None:
    """Entry point."""
    run_module(PrivateModule(etcd_backup.OPTIONS, supports_check_mode=True), etcd_backup.run)


if __name__ == "__main__":
    main()
