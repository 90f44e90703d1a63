# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter that summarizes a backup in one line."""

from __future__ import annotations

DOCUMENTATION = r"""
name: etcd_backup_line
short_description: Summarize an etcd backup in one line (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Shows the snapshot's path, revision, size and source member, its test restore, and the number of targets it was
    uploaded to. Also shows whether quorum was lost.
positional: manifest, shipped
options:
  _input:
    description: RV(kubeops.cluster.etcd_snapshot#module:snapshot).
    type: str
    required: true
  manifest:
    description: RV(kubeops.cluster.etcd_snapshot#module:manifest).
    type: dict
    required: true
  shipped:
    description: Number of backup targets that the snapshot was uploaded to.
    type: int
    default: 0
extends_documentation_fragment: kubeops.cluster.compatibility
"""

EXAMPLES = r"""
- name: Show the line
  ansible.builtin.debug:
    msg: "{{ taken.snapshot | kubeops.cluster.etcd_backup_line(taken.manifest) }}"
"""

RETURN = r"""
_value:
  description: The line.
  type: str
"""

from typing import Any, Callable

from ..module_utils._etcd.ship import status


class FilterModule:
    """Ansible's registry of filters."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Filters by name."""
        return {"etcd_backup_line": status.line}
