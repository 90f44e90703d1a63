# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter that selects the snapshots newer than a given one."""

from __future__ import annotations

DOCUMENTATION = r"""
name: etcd_newer_snapshots
short_description: Select the etcd snapshots that are newer than a given one (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Compares the times at which the snapshots were taken. If either time is in the future because a clock was wrong, it
    compares revisions instead. Revisions do not depend on a clock, and a restore raises them.
positional: taken_at, revision, postdated
options:
  _input:
    description: Snapshots as M(kubeops.cluster.etcd_snapshot) lists them, with their manifests.
    type: list
    elements: dict
    required: true
  taken_at:
    description: When the reference snapshot was taken, in the same format as in the list. Empty means unknown, which
      counts as older than all others.
    type: str
    required: true
  revision:
    description: Revision of the reference snapshot.
    type: int
    required: true
  postdated:
    description: Whether the reference snapshot is dated in the future.
    type: bool
    default: false
extends_documentation_fragment: kubeops.cluster.compatibility
"""

EXAMPLES = r"""
- name: Show the newer snapshots
  ansible.builtin.debug:
    msg: >-
      {{ listed.snapshots | kubeops.cluster.etcd_newer_snapshots(verified.origin.taken_at,
      verified.verification.revision, verified.origin.postdated) }}
"""

RETURN = r"""
_value:
  description: The newer snapshots, newest last.
  type: list
  elements: dict
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd.etcd_newer_snapshots import (
    etcd_newer_snapshots,
)


class FilterModule:
    """Ansible's registry of filters."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Filters by name."""
        return {"etcd_newer_snapshots": etcd_newer_snapshots}
